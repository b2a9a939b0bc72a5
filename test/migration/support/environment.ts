/** A global hub with managed hubs, agents and simulated clusters, all running as real processes. */
import { randomBytes } from 'node:crypto';
import { Client, Connection } from '@temporalio/client';
import { poll } from '../../support/poll.js';
import { ANNOTATIONS } from '../../../api/core/group.js';
import { HUB_KINDS } from '../../../api/migration/hub-kinds.js';
import {
  GLOBAL_HUB_NAMESPACE,
  MIGRATION_MARK,
  MIGRATION,
  MIGRATION_ANNOTATIONS,
} from '../../../api/migration/names.js';
import { findOpenRepair } from '../../../api/migration/requests.js';
import { parseClusterResults } from '../../../api/migration/results.js';
import { findMigrationCondition } from '../../../api/migration/run-record.js';
import type { Migration, MigrationSpec } from '../../../api/migration/schema.js';
import { isMigrationEndPhase, type ClusterResults } from '../../../api/migration/stages.js';
import { readAcceptedRisks } from '../../../api/migration/validate.js';
import type { KubeMeta } from '../../../kube/object.js';
import { readObjects } from '../../../local/apply.js';
import { openSimulatedHubs, type HubControl } from '../../../local/hubs/control.js';
import { hubPaths } from '../../../local/hubs/records.js';
import type { DelaySettings } from '../../../local/hubs/simulator/delays.js';
import { down } from '../../../local/index.js';
import { dataPaths } from '../../../local/data/paths.js';
import {
  isRecordedProcessAlive,
  readState,
  type HubsOptions,
  type ProcessName,
} from '../../../local/data/state.js';
import { compressingConverter } from '../../../runtime/compression.js';
import { upWithShippedRbac } from '../../support/shipped-rbac.js';
import { auditMigration } from './audit.js';

export type MigrationTestEnvironment = Awaited<ReturnType<typeof startMigrationTestEnvironment>>;
export type MigrationHandle = ReturnType<typeof createMigrationHandle>;

/** Namespaces served in addition to the default one: one without admission, and one that a test deletes. */
export const NO_ADMISSION_NAMESPACE = 'unadmitted';
export const DISPOSABLE_NAMESPACE = 'doomed';

const SETTINGS = {
  DROVER_MIGRATION_NAMESPACES: [GLOBAL_HUB_NAMESPACE, NO_ADMISSION_NAMESPACE, DISPOSABLE_NAMESPACE].join(','),
  DROVER_SILENCE: '2s',
  DROVER_ORPHAN_INTERVAL: '2s',
  DROVER_ORPHAN_CONFIRM: '1s',
  DROVER_PREVIOUS_CONTROLLER_CHECK: '2s',
};

export const randomName = (prefix: string): string => `${prefix}-${randomBytes(3).toString('hex')}`;

/** @param options.durable keeps Temporal's data on disk, so that Temporal can be killed */
export async function startMigrationTestEnvironment(
  dataDir: string,
  options: { hubs?: Partial<HubsOptions>; bridge?: Record<string, string>; durable?: boolean } = {},
) {
  const paths = dataPaths(dataDir);
  /** Starts the processes that are not running. */
  const restartDead = (hubs = options.hubs) =>
    upWithShippedRbac({
      dataDir,
      ephemeral: options.durable !== true,
      crdDir: 'deploy/crds',
      bridge: {
        command: process.execPath,
        args: ['dist/programs/crd-bridge.js'],
        env: { ...SETTINGS, ...options.bridge },
      },
      worker: { command: process.execPath, args: ['dist/programs/worker.js'] },
      hubs: { names: ['hub-a', 'hub-b'], ...hubs },
      progress: () => undefined,
    });
  const { endpoints } = await restartDead();
  const hubs = await openSimulatedHubs(dataDir);
  const connection = await Connection.connect({ address: endpoints.temporal });
  const processOf = async (name: ProcessName, hub?: string) => {
    const record = (await readState((hub === undefined ? paths : hubPaths(paths, hub)).state))?.processes[
      name
    ];
    if (record === undefined) throw new Error(`${name} was never started`);
    return record;
  };
  return {
    ...hubs,
    dataDir,
    endpoints,
    restartDead,
    processOf,
    temporal: new Client({ connection, dataConverter: compressingConverter() }),
    /** Creates a namespace for migrations, with the RoleBinding that deploy/migration/rbac.yaml asks for. */
    async createNamespace(name: string, labels?: Record<string, string>): Promise<void> {
      await hubs.global.create({ ...HUB_KINDS.namespace, metadata: { name, labels } });
      for (const { metadata, ...object } of await readObjects('deploy/migration'))
        if (metadata.namespace === GLOBAL_HUB_NAMESPACE)
          await hubs.global.create({ ...object, metadata: { ...metadata, namespace: name } });
    },
    /** Creates clusters and returns their names. */
    async clusters(
      count: number,
      { on = 'hub-a', ...delays }: DelaySettings & { on?: string } = {},
    ): Promise<[string, ...string[]]> {
      const names = Array.from({ length: count }, () => randomName('c'));
      const isHeld = Object.keys(delays).length > 0;
      await hubs.addClusters(on, names, { leaseSeconds: isHeld ? 3 : 15 });
      if (isHeld) await hubs.setDelays(names, delays);
      return names as [string, ...string[]];
    },
    /** Waits until the clusters have left their hub. */
    waitUntilFlipped: (...names: string[]) =>
      poll(
        () => hubs.oracle(),
        ({ clusters }) => names.every((name) => clusters[name] === null),
      ),
    async migrate(
      clusters: string[] | undefined,
      spec: Partial<MigrationSpec> = {},
      metadata: Partial<KubeMeta> = {},
    ): Promise<MigrationHandle> {
      const created = await hubs.global.create<Migration>({
        ...MIGRATION,
        metadata: { namespace: GLOBAL_HUB_NAMESPACE, name: randomName('m'), ...metadata },
        spec: { from: 'hub-a', to: 'hub-b', includedManagedClusters: clusters, ...spec },
      });
      return createMigrationHandle(hubs, created);
    },
    async kill(name: ProcessName, hub?: string): Promise<void> {
      const record = await processOf(name, hub);
      if (await isRecordedProcessAlive(record)) process.kill(record.pid, 'SIGKILL');
      await poll(
        () => isRecordedProcessAlive(record),
        (alive) => !alive,
      );
    },
    async close(): Promise<void> {
      await connection.close();
      await down({ dataDir, progress: () => undefined, graceMs: 0 });
    },
  };
}

const hasEnded = (migration: Migration): boolean =>
  isMigrationEndPhase(migration.status?.phase) &&
  (!migration.metadata.finalizers?.length || findOpenRepair(migration) !== undefined) &&
  !migration.metadata.annotations?.[MIGRATION_ANNOTATIONS.request];

function createMigrationHandle(hubs: HubControl, created: Migration) {
  const { global } = hubs;
  const { namespace, name, uid } = created.metadata;
  const { from, to } = created.spec;
  const key = { ...MIGRATION, namespace, name };
  const read = async (): Promise<Migration> => (await global.get<Migration>(key)) ?? created;
  const data = async () =>
    (await global.get<{ data: Record<string, string> }>({ ...key, ...HUB_KINDS.configMap }))?.data;
  const annotate = (annotations: Record<string, string>) =>
    global.patch(key, { metadata: { annotations } }, { kind: 'merge' });
  const locks = async () =>
    (await global.list(HUB_KINDS.lease, { labelSelector: `${MIGRATION_MARK}=${uid}` })).items;
  const events = async () =>
    (
      await global.list<{ reason: string; message: string }>(
        { apiVersion: 'v1', kind: 'Event' },
        { namespace, fieldSelector: `involvedObject.uid=${uid}` },
      )
    ).items;
  const ended = () => poll(read, hasEnded);
  return {
    name,
    key,
    read,
    data,
    annotate,
    locks,
    events,
    ended,
    results: async () => parseClusterResults(await data()),
    waitForMessage: (type: string, text: string) =>
      poll(read, (now) => findMigrationCondition(now, type)?.message.includes(text), { isFinal: hasEnded }),
    cancel: () => annotate({ [ANNOTATIONS.cancel]: 'true' }),
    request: (what: string) => annotate({ [MIGRATION_ANNOTATIONS.request]: what }),
    gone: () =>
      poll(
        () => global.get(key),
        (now) => now === undefined,
      ),
    /** Waits for `count` Events with this reason, and returns their messages. */
    event: (reason: string, count = 1) =>
      poll(
        async () => (await events()).filter((event) => event.reason === reason).map(({ message }) => message),
        (found) => found.length >= count,
      ),
    workflowId: async () =>
      (await poll(
        async () => (await read()).metadata.annotations?.[MIGRATION_ANNOTATIONS.workflowId],
        Boolean,
      )) ?? '',
    /** @param expected the results to check, for a migration that was deleted along with its own */
    async audit(expected?: ClusterResults): Promise<string[]> {
      const results = expected ?? parseClusterResults(await data());
      const findings = await auditMigration({
        name,
        from,
        to,
        global,
        source: hubs.hub(from),
        target: hubs.hub(to),
        oracle: await hubs.oracle(),
        results,
        accept: readAcceptedRisks(created),
      });
      return [
        ...findings,
        ...(await locks()).map(({ metadata }) => `Lease ${metadata.name} was left behind`),
      ];
    },
  };
}

/** Returns a migration's phase and the reasons of its conditions, keyed by type. */
export const reasonsOf = ({ status }: Migration): Record<string, string | undefined> => ({
  phase: status?.phase,
  ...Object.fromEntries((status?.conditions ?? []).map(({ type, reason }) => [type, reason])),
});
