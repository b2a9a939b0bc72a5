/** A global hub with managed hubs, agents and simulated clusters, all running as real processes. */
import { randomBytes } from 'node:crypto';
import { Client, Connection } from '@temporalio/client';
import { poll } from '../../support/poll.js';
import { ANNOTATIONS } from '../../../api/core/group.js';
import { HUB_KINDS } from '../../../api/migration/hub-kinds.js';
import {
  GLOBAL_HUB_NAMESPACE,
  MARK,
  MIGRATION,
  MIGRATION_ANNOTATIONS,
} from '../../../api/migration/names.js';
import { readResults } from '../../../api/migration/results.js';
import { conditionOf } from '../../../api/migration/run-record.js';
import type { Migration, MigrationSpec } from '../../../api/migration/schema.js';
import { isEndPhase, type ClusterResults } from '../../../api/migration/stages.js';
import type { KubeMeta } from '../../../kube/object.js';
import { openHubs, type HubControl } from '../../../local/hubs/control.js';
import { hubPaths } from '../../../local/hubs/records.js';
import type { Knobs } from '../../../local/hubs/simulator/knobs.js';
import { down, up } from '../../../local/index.js';
import { dataPaths } from '../../../local/paths.js';
import { isAlive, readState, type HubsOptions, type ProcessName } from '../../../local/state.js';
import { compressingConverter } from '../../../runtime/compression.js';
import { audit } from './audit.js';

export type Stand = Awaited<ReturnType<typeof openStand>>;
export type Handle = ReturnType<typeof handleOf>;

/** Namespaces served in addition to the default one: one without admission, and one that a test deletes. */
export const UNADMITTED = 'unadmitted';
export const DOOMED = 'doomed';

const SETTINGS = {
  DROVER_MIGRATION_NAMESPACES: [GLOBAL_HUB_NAMESPACE, UNADMITTED, DOOMED].join(','),
  DROVER_SILENCE: '2s',
  DROVER_ORPHAN_INTERVAL: '2s',
  DROVER_ORPHAN_CONFIRM: '1s',
  DROVER_PREVIOUS_CONTROLLER_CHECK: '2s',
};

export const fresh = (prefix: string): string => `${prefix}-${randomBytes(3).toString('hex')}`;

/** @param options.durable keeps Temporal's data on disk, so that Temporal can be killed */
export async function openStand(
  dataDir: string,
  options: { hubs?: Partial<HubsOptions>; bridge?: Record<string, string>; durable?: boolean } = {},
) {
  const paths = dataPaths(dataDir);
  /** Starts the processes that are not running. */
  const revive = (hubs = options.hubs) =>
    up({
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
  const { endpoints } = await revive();
  const hubs = await openHubs(dataDir);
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
    revive: revive,
    processOf,
    temporal: new Client({ connection, dataConverter: compressingConverter() }),
    /** Creates clusters and returns their names. */
    async clusters(
      count: number,
      { on = 'hub-a', ...knobs }: Knobs & { on?: string } = {},
    ): Promise<[string, ...string[]]> {
      const names = Array.from({ length: count }, () => fresh('c'));
      const isHeld = Object.keys(knobs).length > 0;
      await hubs.addClusters(on, names, { leaseSeconds: isHeld ? 3 : 15 });
      if (isHeld) await hubs.setKnobs(names, knobs);
      return names as [string, ...string[]];
    },
    /** Waits until the clusters have left their hub. */
    flipped: (...names: string[]) =>
      poll(
        () => hubs.oracle(),
        ({ clusters }) => names.every((name) => clusters[name] === null),
      ),
    async migrate(
      clusters: string[] | undefined,
      spec: Partial<MigrationSpec> = {},
      metadata: Partial<KubeMeta> = {},
    ): Promise<Handle> {
      const created = await hubs.global.create<Migration>({
        ...MIGRATION,
        metadata: { namespace: GLOBAL_HUB_NAMESPACE, name: fresh('m'), ...metadata },
        spec: { from: 'hub-a', to: 'hub-b', includedManagedClusters: clusters, ...spec },
      });
      return handleOf(hubs, created);
    },
    async kill(name: ProcessName, hub?: string): Promise<void> {
      const record = await processOf(name, hub);
      if (await isAlive(record)) process.kill(record.pid, 'SIGKILL');
      await poll(
        () => isAlive(record),
        (alive) => !alive,
      );
    },
    async close(): Promise<void> {
      await connection.close();
      await down({ dataDir, progress: () => undefined, graceMs: 0 });
    },
  };
}

function handleOf(hubs: HubControl, created: Migration) {
  const { global } = hubs;
  const { namespace, name, uid } = created.metadata;
  const { from, to } = created.spec;
  const key = { ...MIGRATION, namespace, name };
  const read = async (): Promise<Migration> => (await global.get<Migration>(key)) ?? created;
  const data = async () =>
    (await global.get<{ data: Record<string, string> }>({ ...key, ...HUB_KINDS.configMap }))?.data;
  const annotate = (annotations: Record<string, string>) =>
    global.patch(key, { metadata: { annotations } }, { kind: 'merge' });
  const locks = async () => (await global.list(HUB_KINDS.lease, { labelSelector: `${MARK}=${uid}` })).items;
  const events = async () =>
    (
      await global.list<{ reason: string; message: string }>(
        { apiVersion: 'v1', kind: 'Event' },
        { namespace, fieldSelector: `involvedObject.uid=${uid}` },
      )
    ).items;
  const ended = () =>
    poll(
      read,
      ({ metadata, status }) =>
        isEndPhase(status?.phase) &&
        !metadata.finalizers?.length &&
        !metadata.annotations?.[MIGRATION_ANNOTATIONS.request],
    );
  return {
    name,
    key,
    read,
    data,
    annotate,
    locks,
    events,
    ended,
    results: async () => readResults(await data()),
    says: (type: string, text: string) => poll(read, (now) => conditionOf(now, type)?.message.includes(text)),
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
      const results = expected ?? readResults(await data());
      const findings = await audit({
        name,
        from,
        to,
        global,
        source: hubs.hub(from),
        target: hubs.hub(to),
        oracle: await hubs.oracle(),
        results,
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
