import { builders, failed, isTerminating, pending, refOf } from 'drover/operator';
import type { Attempt, ReadContext } from 'drover/operator';
import { noneBeforeBootstrap } from '../database/session.js';
import {
  allHaveStatus,
  clusterNameOf,
  connectToOwnCluster,
  FINALIZERS,
  inheritedAnnotations,
  isViableServer,
  listSiblings,
  listZonePools,
  zoneInUse,
} from '../relations.js';
import { OBServer, OBZone } from '../kinds/cluster.js';
import { isOutdated, isStarting } from './plans.js';
import type { ScaleUpPlan, ReplacementPlan, ScaleDownPlan } from './plans.js';

const { task, wait, each } = builders(OBZone);

/** Returns the zone's state in the database, or undefined if the database does not have the zone. */
export const stateInDatabase = async (c: ReadContext<typeof OBZone>): Promise<string | undefined> =>
  (await noneBeforeBootstrap((await connectToOwnCluster(c)).read('zones'))).find(
    ({ name }) => name === c.spec.topology.zone,
  )?.status;

/** Creates a task that sends a zone statement if the zone's state requires it. */
const zoneTask = (
  name: string,
  statement: `${'add' | 'start' | 'stop' | 'delete'} zone`,
  isDue: (state: string | undefined) => boolean,
) =>
  task(name, {
    async run(c) {
      if (!isDue(await stateInDatabase(c))) return undefined;
      const db = await connectToOwnCluster(c);
      const { zone } = c.spec.topology;
      if (c.status === 'deleting') {
        // If another OBZone exists for the same zone, deleting this one removes only its own servers.
        if ((await listSiblings(c, OBZone)).some(({ spec }) => spec.topology.zone === zone)) return undefined;
        const pool = (await listZonePools(db)).find((one) => one.zone === zone);
        if (pool !== undefined) return zoneInUse(pool);
        if ((await db.read('pools')).some(({ zones }) => zones.includes(zone)))
          return pending(`the OBCluster has not moved the tenant sys out of zone ${zone} yet`);
      }
      return db.run(c, statement, { zone });
    },
  });

export const addZone = zoneTask('add zone', 'add zone', (state) => state === undefined);
export const startZone = zoneTask('start obzone', 'start zone', (state) => state !== 'ACTIVE');
export const stopZone = zoneTask('stop obzone', 'stop zone', (state) => state === 'ACTIVE');
export const deleteZone = zoneTask('delete obzone in cluster', 'delete zone', (state) => state !== undefined);

async function ensureServer(c: Attempt<typeof OBZone>, name: string): Promise<void> {
  const { topology, ...shared } = c.spec;
  const { zone, nodeSelector, affinity, tolerations } = topology;
  await c.ensure(OBServer, {
    metadata: {
      name,
      labels: { 'ref-obcluster': clusterNameOf(c.object), 'ref-obzone': c.name },
      annotations: inheritedAnnotations(c.object),
      finalizers: [FINALIZERS.server],
    },
    spec: { ...shared, zone, nodeSelector, affinity, tolerations },
  });
}

export const createServers = task<ScaleUpPlan>('create observer', {
  async run(c) {
    for (const name of c.plan.create) await ensureServer(c, name);
  },
});

export const waitBootstrapReady = wait('wait observer bootstrap ready', {
  async until(c) {
    const servers = (await c.children(OBServer)).filter(isViableServer);
    if (servers.length === 0) throw failed('NoServer', 'the zone has no server to bootstrap with');
    return allHaveStatus(servers, 'bootstrap ready', 'running');
  },
});

/**
 * Does not wait for a server that breaks in the meantime, or that the spec no longer asks for. The next flow replaces or
 * deletes it (F7.29).
 */
export const waitRunning = wait('wait observer running', {
  async until(c) {
    const servers = (await c.children(OBServer)).filter(
      (server) => isViableServer(server) && !(isStarting(server) && isOutdated(server, c.spec)),
    );
    const running = servers.filter(
      (server) => server.status?.status === 'running' && !isOutdated(server, c.spec),
    );
    return running.length >= c.spec.topology.replica || allHaveStatus(servers, 'running');
  },
});

export const deleteServers = task<ScaleDownPlan>('delete observer', {
  async run(c) {
    for (const server of c.plan.delete) await c.remove(OBServer, server);
  },
});

export const waitReplicaMatch = wait('wait replica match', {
  deadline: '168h',
  async until(c) {
    const servers = await c.children(OBServer);
    // Units cannot migrate to missing servers, so those must be added first.
    return (
      servers.filter(isViableServer).length < c.spec.topology.replica ||
      allHaveStatus(servers.filter(isTerminating))
    );
  },
});

export const deleteAllServers = task('delete all observer', {
  async run(c) {
    for (const server of await c.children(OBServer)) await c.remove(OBServer, refOf(server));
  },
});

export const waitServersDeleted = wait('wait observer deleted', {
  deadline: '168h',
  until: async (c) => allHaveStatus(await c.children(OBServer)),
});

/** The spec may have returned to the storage classes that the server has. */
async function needsReplacement(c: Attempt<typeof OBZone>): Promise<boolean> {
  const server = await c.get(OBServer, c.item);
  return server === undefined || isOutdated(server, c.spec);
}

export const replaceServers = each<ReplacementPlan>('rolling replace observers', {
  items: (c) => c.plan.replace.map(({ name }) => name),
  tasks: [
    task('create new observer', {
      async run(c) {
        const successor = c.plan.replace.find(({ name }) => name === c.item)?.by;
        if (successor !== undefined && (await needsReplacement(c))) await ensureServer(c, successor);
      },
    }),
    waitRunning,
    task('delete old observer', {
      async run(c) {
        const old = c.plan.replace.find(({ name }) => name === c.item);
        const others = (await c.children(OBServer)).filter(
          (server) => isViableServer(server) && !isStarting(server) && server.metadata.name !== c.item,
        );
        // If the replacement server has broken, keep the old one. A later flow tries again.
        if (old !== undefined && others.length >= c.spec.topology.replica && (await needsReplacement(c)))
          await c.remove(OBServer, old);
      },
    }),
    waitReplicaMatch,
  ],
});
