/**
 * Member cluster control planes. Each is a real kube-apiserver that uses the local environment's etcd under its own
 * prefix.
 */
import { randomUUID } from 'node:crypto';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { lookupPrograms } from '../../local/index.js';
import { CertificateAuthority, ensureServiceAccountKeys } from '../../local/control-plane/certificates.js';
import { renderKubeconfig } from '../../local/kubeconfig.js';
import { dataPaths } from '../../local/data/paths.js';
import { choosePorts } from '../../local/network/ports.js';
import { startDetached, stopProcess, waitReady } from '../../local/processes/processes.js';
import type { ProcessSpec } from '../../local/processes/processes.js';
import { readState, writePrivateFileAtomically } from '../../local/data/state.js';
import type { KubeClient } from '../../kube/client.js';
import { connect } from '../support/attempts.js';
import { recordServer } from '../support/leftovers.js';

/** A running member cluster. */
export interface TestChildCluster {
  name: string;
  server: string;
  /** The CA certificate, in PEM format. */
  ca: string;
  /** An admin client. */
  kube: KubeClient;
  /** The token of a cluster-admin ServiceAccount, like that of Clusternet's deployer. */
  token: string;
  stop(): Promise<void>;
}

const DEPLOYER = 'clusternet-app-deployer';

/**
 * Starts the API server of a member cluster. It has no controllers, so nothing updates statuses or removes namespaces,
 * and tests must write statuses themselves.
 *
 * @param dataDir the data directory of the running local environment
 */
export async function startChildCluster(name: string, dataDir: string): Promise<TestChildCluster> {
  const stack = dataPaths(dataDir);
  const etcdPort = (await readState(stack.state))?.ports.etcd;
  if (etcdPort === undefined) throw new Error(`${dataDir} is not up`);
  const { found } = await lookupPrograms([
    'kube-apiserver',
    'kube-controller-manager',
    'kube-scheduler',
    'etcd',
  ]);
  const binary = found['kube-apiserver'];
  if (binary === undefined) throw new Error('no kube-apiserver; the stack should have found or built one');

  const folder = await mkdtemp(join(tmpdir(), `drover-child-${name}-`));
  const { api: port } = await choosePorts({ names: ['api'], remembered: {}, keep: () => false });
  const server = `https://127.0.0.1:${port}`;
  const ca = await CertificateAuthority.open(folder, 'ca');
  await ca.issue({
    name: 'apiserver',
    commonName: 'kube-apiserver',
    hosts: ['localhost', '127.0.0.1'],
    usage: ['server'],
  });
  const admin = await ca.issue({
    name: 'admin',
    commonName: 'admin',
    organizations: ['system:masters'],
    usage: ['client'],
  });
  const keys = await ensureServiceAccountKeys(folder);
  const own = (file: string): string => join(folder, file);
  const ofStack = (file: string): string => join(stack.pki, file);
  const file = own('kubeconfig');
  await writePrivateFileAtomically(
    file,
    renderKubeconfig({ name, server, ca: ca.certificate, user: 'admin', ...admin }),
  );
  const kube = connect(file);
  const spec: ProcessSpec = {
    name: 'apiserver',
    command: binary.path,
    args: [
      ...['--bind-address', '127.0.0.1', '--secure-port', String(port), '--advertise-address', '127.0.0.1'],
      ...['--endpoint-reconciler-type', 'none', '--service-cluster-ip-range', '10.0.0.0/24'],
      ...['--tls-cert-file', own('apiserver.crt'), '--tls-private-key-file', own('apiserver.key')],
      ...['--client-ca-file', own('ca.crt'), '--authorization-mode', 'RBAC', '--anonymous-auth=false'],
      ...['--etcd-servers', `https://127.0.0.1:${etcdPort}`, '--etcd-prefix', `/${name}-${randomUUID()}`],
      ...['--etcd-cafile', ofStack('etcd-ca.crt')],
      ...['--etcd-certfile', ofStack('etcd-client.crt'), '--etcd-keyfile', ofStack('etcd-client.key')],
      ...['--service-account-issuer', `https://${name}.invalid`],
      ...[
        '--service-account-key-file',
        keys.publicKey,
        '--service-account-signing-key-file',
        keys.privateKey,
      ],
      '--profiling=false',
    ],
    env: { KUBECONFIG: undefined },
    log: own('apiserver.log'),
    ready: async () => {
      await kube.text({ method: 'GET', path: '/readyz', timeoutMs: 2000 }, 1000);
      return true;
    },
    readyTimeoutMs: 60_000,
  };
  const record = await startDetached(spec);
  await recordServer(folder, 'apiserver', record);
  const stop = async (): Promise<void> => {
    await stopProcess(record, 5000);
    await rm(folder, { recursive: true, force: true });
  };
  try {
    await waitReady(spec, record);
    return {
      name,
      server,
      ca: await readFile(own('ca.crt'), 'utf8'),
      kube,
      token: await deployerToken(kube),
      stop,
    };
  } catch (error) {
    await stop();
    throw error;
  }
}

async function deployerToken(kube: KubeClient): Promise<string> {
  const namespace = 'kube-system';
  await kube.create({
    apiVersion: 'v1',
    kind: 'ServiceAccount',
    metadata: { name: DEPLOYER, namespace },
  });
  await kube.create({
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'ClusterRoleBinding',
    metadata: { name: DEPLOYER },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'cluster-admin' },
    subjects: [{ kind: 'ServiceAccount', name: DEPLOYER, namespace }],
  });
  const { status } = await kube.raw<{ status: { token: string } }>({
    method: 'POST',
    path: `/api/v1/namespaces/${namespace}/serviceaccounts/${DEPLOYER}/token`,
    body: { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec: {} },
  });
  return status.token;
}
