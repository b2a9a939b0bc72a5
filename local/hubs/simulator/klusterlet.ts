/**
 * Simulates one cluster's klusterlet. It knows only the bootstrap Secrets that a ManifestWork has delivered. It stays
 * with its hub while that hub accepts it, and otherwise uses the first valid Secret.
 */
import { delayOf, type Knobs } from './knobs.js';
import {
  accepts,
  approvesAutomatically,
  HUB_TYPES,
  LEASE,
  leaseMs,
  microTime,
  setConditions,
} from './world.js';
import type { SimulatedHub, Things, World } from './world.js';

/** A bootstrap kubeconfig. One without a token is the hub's own, which is always valid. */
interface Bootstrap {
  server: string;
  token?: string;
}

/** The state that a klusterlet stores in its cluster. */
export interface Klusterlet {
  name: string;
  /** The hub that it is connected to. */
  hub: SimulatedHub | undefined;
  /** The hub whose ManifestWork it last applied in full. */
  home: SimulatedHub;
  bootstraps: Bootstrap[];
  isUninstalled?: boolean;
  /** The time at which each delayed action became due. */
  due: Map<keyof Knobs, number>;
}

const RETRY_MS = 2000;

/** Creates a klusterlet as installed by a hub. */
export const installKlusterlet = (name: string, hub: SimulatedHub): Klusterlet => ({
  name,
  hub,
  home: hub,
  bootstraps: [{ server: hub.url }],
  due: new Map(),
});

const readCluster = ({ api }: SimulatedHub, name: string): Promise<Things['cluster'] | undefined> =>
  api.get({ ...HUB_TYPES.cluster, name });

/** Whether a setting's delay has elapsed. */
function isDue(world: World, { name, due }: Klusterlet, knob: keyof Knobs): boolean {
  const since = due.get(knob) ?? world.now();
  due.set(knob, since);
  const left = since + (delayOf(world.knobs(name)[knob]) ?? 0) - world.now();
  if (left > 0 && left < Infinity) world.later(name, left);
  return left <= 0;
}

/** Runs the klusterlet's next action. */
export async function runKlusterlet(world: World, klusterlet: Klusterlet): Promise<void> {
  const { name, hub } = klusterlet;
  if (klusterlet.isUninstalled === true) return;
  if (hub === undefined) return bootstrap(world, klusterlet);
  const cached = hub.cached('cluster', name);
  const cluster = accepts(cached) ? cached : await readCluster(hub, name);
  if (cluster === undefined || cluster.metadata.deletionTimestamp !== undefined) {
    if (klusterlet.due.has('notice')) return disconnect(world, klusterlet);
    klusterlet.isUninstalled = true;
    klusterlet.hub = undefined;
    return world.violation(name, `uninstalled: ${hub.name} deleted it while it was connected`);
  }
  if (accepts(cluster)) return serve(world, klusterlet, hub, cluster);
  if (isDue(world, klusterlet, 'notice')) disconnect(world, klusterlet);
}

function disconnect(world: World, klusterlet: Klusterlet): void {
  klusterlet.hub = undefined;
  klusterlet.due.clear();
  world.later(klusterlet.name, 0);
}

async function bootstrap(world: World, klusterlet: Klusterlet): Promise<void> {
  const open = await checkWayToHub(world, klusterlet);
  const { name, home } = klusterlet;
  const chosen = open.find((hub) => isDue(world, klusterlet, hub === home ? 'return' : 'reconnect'));
  if (chosen !== undefined && (await readCluster(chosen, name)) === undefined)
    await chosen.api.create({ ...HUB_TYPES.cluster, metadata: { name }, spec: { hubAcceptsClient: true } });
  klusterlet.hub = chosen;
  world.later(klusterlet.name, klusterlet.hub === undefined ? RETRY_MS : 0);
}

/**
 * Returns the hubs that would accept the klusterlet if it had to register now. Reports a violation if there are none.
 */
export async function checkWayToHub(world: World, { name, bootstraps }: Klusterlet): Promise<SimulatedHub[]> {
  // Check twice, because between the reads of one pass, one hub may start accepting the klusterlet while the other
  // stops.
  for (let pass = 0; pass < 2; pass += 1) {
    const answers = await Promise.allSettled(bootstraps.map((one) => hubBehind(world, name, one)));
    const open = answers.flatMap((answer) => (answer.status === 'fulfilled' ? (answer.value ?? []) : []));
    if (open.length > 0 || answers.some(({ status }) => status === 'rejected')) return open;
  }
  world.violation(name, 'stranded: none of its bootstrap Secrets leads to a hub that accepts it');
  return [];
}

async function hubBehind(
  world: World,
  name: string,
  { server, token }: Bootstrap,
): Promise<SimulatedHub | undefined> {
  const hub = world.hubs.find(({ url }) => url === server);
  if (hub === undefined) return undefined;
  const cluster = await readCluster(hub, name);
  if (token === undefined) return accepts(cluster) ? hub : undefined;
  // Only an explicit rejection stops the klusterlet. If there is no ManagedCluster, it creates one, which automatic
  // approval accepts.
  if (cluster !== undefined && !accepts(cluster)) return undefined;
  const user = await hub.authenticate(token, name);
  const manager = await hub.api.get<Things['manager']>({ ...HUB_TYPES.manager, name: 'cluster-manager' });
  return user !== undefined &&
    approvesAutomatically(manager) &&
    manager?.spec.registrationConfiguration?.autoApproveUsers?.includes(user)
    ? hub
    : undefined;
}

async function serve(
  world: World,
  klusterlet: Klusterlet,
  hub: SimulatedHub,
  cluster: Things['cluster'],
): Promise<void> {
  const { name, due } = klusterlet;
  due.delete('notice');
  await setConditions(hub, cluster, {
    ManagedClusterJoined: 'True',
    ManagedClusterConditionAvailable: isDue(world, klusterlet, 'available') ? 'True' : 'False',
  });
  const work = hub.cached('work', `${name}-klusterlet`, name);
  if (work !== undefined) await applyWork(world, klusterlet, hub, work);
  const lease = hub.cached('lease', LEASE, name);
  if (lease === undefined) return;
  const left = Date.parse(lease.spec.renewTime) + leaseMs(cluster) - world.now();
  if (left > 0) world.later(name, left);
  else await hub.api.replace({ ...lease, spec: { renewTime: microTime(world.now()) } });
}

async function applyWork(
  world: World,
  klusterlet: Klusterlet,
  hub: SimulatedHub,
  work: Things['work'],
): Promise<void> {
  const { generation } = work.metadata;
  const isReadOnly = work.spec.manifestConfigs !== undefined;
  const isKnown =
    work.status?.conditions?.some(({ observedGeneration }) => observedGeneration === generation) === true;
  const abroad = isReadOnly ? 'apply' : 'secure';
  const knob = hub === klusterlet.home ? 'prepare' : abroad;
  if (!isKnown && !isDue(world, klusterlet, knob)) return;
  if (!isReadOnly) {
    klusterlet.home = hub;
    klusterlet.bootstraps = (work.spec.workload?.manifests ?? []).map(({ data }) => {
      const { clusters, users } = JSON.parse(atob(data?.kubeconfig ?? '')) as {
        clusters: { cluster: { server: string } }[];
        users?: { user: { token: string } }[];
      };
      return { server: clusters[0]?.cluster.server ?? '', token: users?.[0]?.user.token };
    });
  }
  await setConditions(hub, work, { Applied: 'True', Available: 'True' }, generation);
  klusterlet.due.delete(knob);
}
