/** Tasks that reconcile a cluster's zones and parameters with its spec. */
import { builders, failed, goTo, isTerminating, pending, refOf } from 'drover/operator';
import type { Attempt, GoTo, ObjectOf, ReadContext, Pending, Ref, Step } from 'drover/operator';
import { connectToCluster, noneBeforeBootstrap } from '../database/session.js';
import { allHaveStatus, FINALIZERS, listZonePools } from '../relations.js';
import { OBCluster, OBParameter, OBServer, OBZone } from '../kinds/cluster.js';
import { MOVES_DATA } from '../tenant/replicas.js';
import { isOutdated } from '../zone/plans.js';
import { parameterDifferences, zoneDifferences } from './differences.js';
import type { ZoneDifferences, ZonePair } from './differences.js';
import { buildZoneAnnotations } from './mode.js';
import { placeSysReplicas } from './sys-replicas.js';

type Zone = ObjectOf<typeof OBZone>;
type Context = ReadContext<typeof OBCluster>;
const { task, wait, each } = builders(OBCluster);

const differences = async (c: Context): Promise<ZoneDifferences> =>
  zoneDifferences(c.spec, await c.children(OBZone));

/** Leaves out a new zone that was removed from the spec before it came up. The next flow deletes it. */
async function remainingZones(c: Context): Promise<Zone[]> {
  const { pairs, surplus } = await differences(c);
  const kept = surplus.filter((zone) => !isTerminating(zone) && !isNewZone(zone));
  return [...pairs.map(({ zone }) => zone), ...kept];
}

const isNewZone = ({ status }: Zone): boolean => (status?.status || 'new') === 'new';

/** A zone that is not up yet holds no units, so it can follow the spec at once. */
const listResizedNewZones = async (c: Context): Promise<ZonePair[]> =>
  (await differences(c)).resized.filter(({ zone }) => isNewZone(zone));

const resize = (c: Attempt<typeof OBCluster>, { zone, wanted }: ZonePair): Promise<void> =>
  c.patch(OBZone, refOf(zone), { spec: { topology: { replica: wanted.topology.replica } } });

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

/** Each unit of a pool needs a server of its own, so the database would never let go of the last ones. */
export async function findHeldScaleIn(c: Context, { zone, wanted }: ZonePair): Promise<Pending | undefined> {
  const { zone: name, replica } = wanted.topology;
  if (replica >= zone.spec.topology.replica) return undefined;
  const pools = await noneBeforeBootstrap(listZonePools(await connectToCluster(c, c.name)));
  const pool = pools.find((one) => one.zone === name && one.unitNum > replica);
  return (
    pool &&
    pending(
      `zone ${name} cannot shrink to ${replica} servers while the pool ${pool.name} has ${pool.unitNum} units; lower the unitNum of its OBTenant first`,
      { reason: 'ServersInUse' },
    )
  );
}

/** Checks the servers directly, because a zone reports `running` until it has observed its new spec. */
async function findUnsettledZone(c: Context): Promise<{ name: string; state: Pending } | undefined> {
  for (const { metadata, spec } of await remainingZones(c)) {
    const servers = await c.list(OBServer, { 'ref-uid': metadata.uid ?? '' });
    const upToDate = servers.filter(
      (server) => server.status?.status === 'running' && !isOutdated(server, spec),
    ).length;
    const state = `${metadata.name} has ${servers.length} servers, of which ${upToDate} are running and up to date; ${spec.topology.replica} are desired`;
    if (upToDate !== spec.topology.replica || servers.length !== upToDate)
      return { name: metadata.name, state: pending(state) };
  }
  return undefined;
}

/**
 * Waits until the zones have the servers of their own specs, unless the cluster's spec has since withdrawn what a zone is
 * working on (F7.29).
 */
async function waitForServers(c: Step<typeof OBCluster>): Promise<true | Pending | GoTo<'running'>> {
  const unsettled = await findUnsettledZone(c);
  if (unsettled === undefined) return true;
  const { resized, moved, surplus } = await differences(c);
  const isIn = (zones: readonly Zone[]): boolean =>
    zones.some(({ metadata }) => metadata.name === unsettled.name);
  const reason = { reason: 'SpecChanged', message: `the spec of ${unsettled.name} has changed again` };
  if (c.status === 'modify obzone replica')
    return isIn([...surplus, ...[...resized, ...moved].map(({ zone }) => zone)])
      ? goTo('running', reason)
      : unsettled.state;
  if (c.status === 'rolling update observers' && isIn(moved.map(({ zone }) => zone)))
    return c.item === unsettled.name || goTo('running', reason);
  return unsettled.state;
}

export const createZones = task('create obzone', {
  async run(c) {
    const zones = await c.children(OBZone);
    for (const spec of zoneDifferences(c.spec, zones).missing) {
      const name = `${spec.clusterName}-${spec.clusterId}-${spec.topology.zone}`;
      await c.ensure(OBZone, {
        metadata: {
          name,
          labels: { 'ref-obcluster': c.name },
          annotations: buildZoneAnnotations(c, zones),
          finalizers: [FINALIZERS.zone],
        },
        spec,
      });
    }
    for (const pair of await listResizedNewZones(c)) await resize(c, pair);
  },
});

export const waitZonesRunning = wait('wait obzone running', {
  async until(c) {
    // A wait cannot write, so the flow has to start over.
    if (c.status === 'add obzone' && (await listResizedNewZones(c)).length > 0)
      throw failed('SpecChanged', 'the size of a new zone has changed; the retry applies it');
    const servers = await waitForServers(c);
    return servers === true ? allHaveStatus(await remainingZones(c), 'running') : servers;
  },
});

/** Moving `sys` takes long enough for a user to put a zone back into the spec. */
async function requireStillLeaving(c: Context, planned: readonly Ref[]): Promise<void> {
  const { pairs } = await differences(c);
  if (planned.some(({ uid }) => pairs.some(({ zone }) => zone.metadata.uid === uid)))
    throw failed('SpecChanged', 'a zone is in the spec again; the retry gives it back its replica of sys');
}

export const modifySysReplicas = task<{ delete: Ref[] }>('modify sys tenant replica', {
  ...MOVES_DATA,
  async run(c) {
    // The next task relies on sys having left every planned zone, even if the spec changes again.
    await requireStillLeaving(c, c.plan.delete);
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
    await requireStillLeaving(c, c.plan.delete);
    for (const zone of c.plan.delete) await c.remove(OBZone, zone);
  },
});

export const waitZonesDeleted = wait('wait obzone deleted', {
  deadline: '168h',
  until: async (c) => allHaveStatus((await c.children(OBZone)).filter(isTerminating)),
});

export const modifyReplicas = task('modify obzone replica', {
  async run(c) {
    for (const pair of (await differences(c)).resized)
      if ((await findHeldScaleIn(c, pair)) === undefined) await resize(c, pair);
  },
});

export const waitTopologyMatch = wait('wait obzone topology match', {
  deadline: '1h',
  until: waitForServers,
});

export const rollZones = each('rolling update obzones', {
  async items(c) {
    const first = (await findUnsettledZone(c))?.name;
    const names = (await differences(c)).moved.map(({ zone }) => zone.metadata.name);
    return names.toSorted((a, b) => Number(b === first) - Number(a === first));
  },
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
