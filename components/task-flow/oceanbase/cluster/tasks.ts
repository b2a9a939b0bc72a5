/** Tasks that reconcile a cluster's zones and parameters with its spec. */
import { builders, isTerminating, pending, refOf } from 'drover/operator';
import type { ReadContext, Pending, Ref } from 'drover/operator';
import { connectToCluster } from '../database/session.js';
import { allHaveStatus, FINALIZERS, inheritedAnnotations, listZonePools } from '../relations.js';
import { OBCluster, OBParameter, OBServer, OBZone } from '../kinds/cluster.js';
import { MOVES_DATA } from '../tenant/replicas.js';
import { isOutdated } from '../zone/plans.js';
import { parameterDifferences, zoneDifferences } from './differences.js';
import type { ZoneDifferences } from './differences.js';
import { placeSysReplicas } from './sys-replicas.js';

type Context = ReadContext<typeof OBCluster>;
const { task, wait, each } = builders(OBCluster);

const differences = async (c: Context): Promise<ZoneDifferences> =>
  zoneDifferences(c.spec, await c.children(OBZone));
const remainingZones = async (c: Context) =>
  (await c.children(OBZone)).filter((zone) => !isTerminating(zone));

/**
 * Excludes zones that have a pool, because they could never be emptied. `select` checks this too, but the spec may have
 * changed since then.
 */
export async function planDeletion(c: Context): Promise<{ delete: Ref[] }> {
  const inUse = (await listZonePools(await connectToCluster(c, c.name))).map(({ zone }) => zone);
  return {
    delete: (await differences(c)).surplus
      .filter(({ spec }) => !inUse.includes(spec.topology.zone))
      .map(refOf),
  };
}

/** Checks the servers directly, because a zone reports `running` until it has observed its new spec. */
async function serversMatch(c: Context): Promise<true | Pending> {
  for (const { metadata, spec } of await remainingZones(c)) {
    const servers = await c.list(OBServer, { 'ref-uid': metadata.uid ?? '' });
    const upToDate = servers.filter(
      (server) => server.status?.status === 'running' && !isOutdated(server, spec),
    ).length;
    if (upToDate !== spec.topology.replica || servers.length !== upToDate)
      return pending(
        `${metadata.name} has ${servers.length} servers, of which ${upToDate} are running and up to date; ${spec.topology.replica} are desired`,
      );
  }
  return true;
}

export const createZones = task('create obzone', {
  async run(c) {
    for (const spec of (await differences(c)).missing) {
      const name = `${spec.clusterName}-${spec.clusterId}-${spec.topology.zone}`;
      await c.ensure(OBZone, {
        metadata: {
          name,
          labels: { 'ref-obcluster': c.name },
          annotations: inheritedAnnotations(c.object),
          finalizers: [FINALIZERS.zone],
        },
        spec,
      });
    }
  },
});

export const waitZonesRunning = wait('wait obzone running', {
  async until(c) {
    const running = allHaveStatus(await remainingZones(c), 'running');
    return running === true ? serversMatch(c) : running;
  },
});

export const modifySysReplicas = task<{ delete: Ref[] }>('modify sys tenant replica', {
  ...MOVES_DATA,
  async run(c) {
    const zones = (await remainingZones(c)).filter(
      ({ metadata }) => !c.plan.delete.some(({ uid }) => uid === metadata.uid),
    );
    return placeSysReplicas(
      c,
      await connectToCluster(c, c.name),
      zones.map(({ spec }) => spec.topology.zone),
    );
  },
});

export const deleteZones = task<{ delete: Ref[] }>('delete obzone', {
  async run(c) {
    for (const zone of c.plan.delete) await c.remove(OBZone, zone);
  },
});

export const waitZonesDeleted = wait('wait obzone deleted', {
  deadline: '168h',
  until: async (c) => allHaveStatus((await c.children(OBZone)).filter(isTerminating)),
});

export const modifyReplicas = task('modify obzone replica', {
  async run(c) {
    for (const { zone, wanted } of (await differences(c)).resized)
      await c.patch(OBZone, refOf(zone), { spec: { topology: { replica: wanted.topology.replica } } });
  },
});

export const waitTopologyMatch = wait('wait obzone topology match', { deadline: '1h', until: serversMatch });

export const rollZones = each('rolling update obzones', {
  items: async (c) => (await differences(c)).moved.map(({ zone }) => zone.metadata.name),
  tasks: [
    // Never update two zones at once, even if the flow was resumed in the middle of one.
    waitTopologyMatch,
    task('modify obzone storage', {
      async run(c) {
        const pair = (await differences(c)).moved.find(({ zone }) => zone.metadata.name === c.item);
        if (pair === undefined) return;
        const classes = Object.entries(pair.wanted.observerTemplate.storage).map(
          ([volume, { storageClass = null }]) => [volume, { storageClass }] as const,
        );
        await c.patch(OBZone, refOf(pair.zone), {
          spec: { observerTemplate: { storage: Object.fromEntries(classes) } },
        });
      },
    }),
    waitTopologyMatch,
  ],
});

export const maintainParameters = task('maintain obparameter', {
  async run(c) {
    const { clusterName, clusterId } = c.spec;
    const { unset, surplus } = parameterDifferences(c.spec, await c.children(OBParameter));
    for (const parameter of unset) {
      const metadata = {
        name: `${clusterName}-${clusterId}-${parameter.name.replaceAll('_', '-')}`,
        labels: { 'ref-obcluster': c.name },
      };
      const present = await c.ensure(OBParameter, { metadata, spec: { clusterName, clusterId, parameter } });
      if (present.spec.parameter.value !== parameter.value)
        await c.patch(OBParameter, refOf(present), { spec: { parameter } });
    }
    for (const parameter of surplus) await c.remove(OBParameter, refOf(parameter));
  },
});
