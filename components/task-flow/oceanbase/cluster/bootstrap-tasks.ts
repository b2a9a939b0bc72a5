/** Tasks that bootstrap a new cluster into a usable database. */
import { createHash, randomBytes } from 'node:crypto';
import {
  builders,
  describePodStatus,
  failed,
  Job,
  pending,
  PersistentVolumeClaim,
  Pod,
  refOf,
  Secret,
  Service,
} from 'drover/operator';
import type { Attempt, ObjectOf, Pending } from 'drover/operator';
import { readPassword } from '../database/login.js';
import { connectToCluster, isBootstrapped } from '../database/session.js';
import { ensurePassword, ensureUser } from '../database/users.js';
import { ignoreFailures } from '../failures.js';
import {
  allHaveStatus,
  getOceanbaseAnnotation,
  isStandalone,
  isViableServer,
  serverAddress,
  STANDALONE_ADDRESS,
} from '../relations.js';
import { OBCluster, OBServer, OBZone } from '../kinds/cluster.js';
import { PORTS } from '../server/containers.js';
import { claimSpec } from '../server/manifests.js';
import { userSecretsOf } from './defaults.js';
import { findVersionGap } from './mode.js';

const { task, wait } = builders(OBCluster);
const USERS = ['operator', 'monitor', 'proxyro'] as const;

interface Check {
  command: string[];
  /** Mounts a volume like that of the redo log. */
  mountPath?: string;
  /** The exit code of an image that does not have the check. */
  unsupportedCode?: number;
}

function exitCodeOf(pod: ObjectOf<typeof Pod> | undefined): number | undefined {
  const { containerStatuses = [] } = (pod?.status ?? {}) as {
    containerStatuses?: { name: string; state?: { terminated?: { exitCode: number } } }[];
  };
  return containerStatuses.find(({ name }) => name === 'check')?.state?.terminated?.exitCode;
}

/**
 * Runs a command in the cluster's image. The Job's name is derived from the idempotency key, so a repeated attempt
 * finds the same Job and a retry creates a new one.
 */
async function runCheckJob(
  c: Attempt<typeof OBCluster>,
  { command, mountPath, unsupportedCode }: Check,
): Promise<Pending | undefined> {
  const { image, storage, podFields } = c.spec.observer;
  const name = `${c.name}-check-${createHash('sha256').update(c.key).digest('hex').slice(0, 8)}`;
  const labels = { 'ref-obcluster': c.name };
  const volumeMounts = mountPath === undefined ? [] : [{ name: 'checked', mountPath }];
  const pod = {
    restartPolicy: 'Never',
    serviceAccountName: c.spec.serviceAccount,
    schedulerName: podFields?.schedulerName,
    // This policy puts the end of the log into the pod's status, so the operator needs no access to logs.
    containers: [
      { name: 'check', image, command, volumeMounts, terminationMessagePolicy: 'FallbackToLogsOnError' },
    ],
    volumes: volumeMounts.map((mount) => ({ name: mount.name, persistentVolumeClaim: { claimName: name } })),
  };
  // A restore would run an unfinished Job again.
  const metadata = { labels: { ...labels, 'velero.io/exclude-from-backup': 'true' } };
  const job = await c.ensure(Job, {
    metadata: { name, ...metadata },
    spec: { backoffLimit: 0, ttlSecondsAfterFinished: 600, template: { metadata, spec: pod } },
  });
  const end = job.status?.conditions?.find(
    ({ type, status }) => status === 'True' && ['Complete', 'Failed'].includes(type),
  );
  const [jobPod] = await c.list(Pod, { 'batch.kubernetes.io/job-name': name });
  const state = jobPod === undefined ? 'it has no pod; see its Events' : describePodStatus(jobPod);
  if (end === undefined) {
    if (mountPath !== undefined)
      await c.ensure(PersistentVolumeClaim, {
        metadata: { name, labels },
        // A smaller claim may be below the minimum of the storage class.
        spec: claimSpec(storage.redoLogStorage.storageClass, storage.redoLogStorage.size),
      });
    return pending(`Job ${name} has not finished: ${state}`);
  }
  for (const claim of await c.children(PersistentVolumeClaim))
    await c.remove(PersistentVolumeClaim, refOf(claim));
  if (unsupportedCode !== undefined && exitCodeOf(jobPod) === unsupportedCode)
    c.log.warn(`image ${image} does not support "${command.join(' ')}", so that check is skipped: ${state}`);
  else if (end.type === 'Failed')
    throw failed('CheckFailed', `Job ${name} with image ${image} failed: ${state}`);
  return undefined;
}

export const checkImage = task('check image ready', {
  deadline: '2h',
  run: (c) => runCheckJob(c, { command: ['true'] }),
});

export const checkEnvironment = task('check environment', {
  deadline: '2h',
  run: (c) =>
    runCheckJob(c, {
      command: ['/home/admin/oceanbase/bin/oceanbase-helper', 'env-check', 'storage', '/home/admin/data-log'],
      mountPath: '/home/admin/data-log',
      // The helper exits with 1 for an unknown command, and with 10 for an unsuitable file system.
      unsupportedCode: 1,
    }),
});

export const checkMode = wait('check cluster mode', {
  until({ object, spec }) {
    const mode = getOceanbaseAnnotation(object, 'mode') ?? '';
    const gap = findVersionGap(spec.observer.image, mode);
    if (gap === undefined) return true;
    throw failed(
      'VersionTooOld',
      `spec.observer.image has version ${gap.version}; mode ${mode} needs ${gap.needed} or later`,
    );
  },
});

export const createSecrets = task('check and create user secrets', {
  async run(c) {
    const { userSecrets } = c.spec;
    for (const name of USERS.flatMap((user) => userSecrets[user] ?? [])) {
      const secret = await c.get(Secret, name);
      // The garbage collector is about to delete it, and the password would be lost.
      const isOfEarlierCluster = secret?.metadata.ownerReferences?.some(
        (owner) =>
          owner.kind === OBCluster.kind && owner.name === c.name && owner.uid !== c.object.metadata.uid,
      );
      if (isOfEarlierCluster)
        return pending(`Secret "${name}" of an earlier OBCluster has not been deleted yet`);
      if (secret === undefined)
        await c.ensure(Secret, {
          metadata: { name },
          stringData: { password: randomBytes(18).toString('base64url') },
        });
    }
    for (const [user, name] of Object.entries(userSecrets)) {
      if ((await ignoreFailures(['SecretNotFound'], readPassword(c, name))) === undefined)
        return pending(`spec.userSecrets.${user} is "${name}"; create that Secret with the key "password"`, {
          reason: 'SecretNotFound',
        });
    }
    return undefined;
  },
});

export const waitZonesBootstrapReady = wait('wait obzone bootstrap ready', {
  until: async (c) => allHaveStatus(await c.children(OBZone), 'bootstrap ready', 'running'),
});

export const bootstrap = task('bootstrap', {
  deadline: '35m',
  timeout: '32m',
  async run(c) {
    const db = await connectToCluster(c, c.name);
    if (await isBootstrapped(db)) return undefined;
    const servers = [];
    for (const { metadata, spec } of await c.children(OBZone)) {
      const first = (await c.list(OBServer, { 'ref-uid': metadata.uid ?? '' })).find(
        (server) => isViableServer(server) && server.status?.ready === true && serverAddress(server) !== '',
      );
      if (first === undefined) return pending(`${metadata.name} has no ready server`);
      servers.push({ zone: spec.topology.zone, address: serverAddress(first) });
    }
    // The server that receives the statement must be among those that it names.
    return db.at(servers[0]?.address ?? '').run(c, 'bootstrap', {
      servers: isStandalone(c.object)
        ? servers.map(({ zone }) => ({ zone, address: STANDALONE_ADDRESS }))
        : servers,
    });
  },
});

export const createUsers = task('create users', {
  async run(c) {
    const db = await connectToCluster(c, c.name);
    const secrets = userSecretsOf(c.spec);
    await ensurePassword(c, db, { user: 'root', tenant: 'sys', secret: secrets.root });
    for (const user of USERS) {
      const account = { user, tenant: 'sys', secret: secrets[user] };
      await ensureUser(c, db, { ...account, grant: user === 'operator' ? 'all' : 'select' });
      await ensurePassword(c, db, account);
    }
  },
});

export const createService = task('create obcluster service', {
  async run(c) {
    if (!isStandalone(c.object)) return;
    await c.ensure(Service, {
      metadata: { name: `${c.name}-standalone-svc` },
      spec: { selector: { 'ref-obcluster': c.name }, ports: PORTS },
    });
  },
});
