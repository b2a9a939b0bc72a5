/**
 * Simulates one cluster's klusterlet. It knows only the bootstrap Secrets that a ManifestWork has delivered. It stays
 * with its hub while that hub accepts it, and otherwise uses the first valid Secret.
 */
import { parseDelay, type DelaySettings } from './delays.js';
import {
  acceptsKlusterlet,
  approvesAutomatically,
  HUB_TYPES,
  CLUSTER_LEASE_NAME,
  leaseDurationMs,
  toMicroTime,
  setSimulatedConditions,
} from './world.js';
import type { SimulatedHub, SimulatedObjects, SimulatorWorld } from './world.js';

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
  owningHub: SimulatedHub;
  bootstraps: Bootstrap[];
  isUninstalled?: boolean;
  /** The time at which each delayed action became due. */
  due: Map<keyof DelaySettings, number>;
}

const RETRY_MS = 2000;

/** Creates a klusterlet as installed by a hub. */
export const installKlusterlet = (name: string, hub: SimulatedHub): Klusterlet => ({
  name,
  hub,
  owningHub: hub,
  bootstraps: [{ server: hub.url }],
  due: new Map(),
});

const readCluster = ({ api }: SimulatedHub, name: string): Promise<SimulatedObjects['cluster'] | undefined> =>
  api.get({ ...HUB_TYPES.cluster, name });

/** Whether a setting's delay has elapsed. */
function isDue(world: SimulatorWorld, { name, due }: Klusterlet, setting: keyof DelaySettings): boolean {
  const since = due.get(setting) ?? world.now();
  due.set(setting, since);
  const remainingMs = since + (parseDelay(world.delays(name)[setting]) ?? 0) - world.now();
  if (remainingMs > 0 && remainingMs < Infinity) world.requeueAfter(name, remainingMs);
  return remainingMs <= 0;
}

/** Runs the klusterlet's next action. */
export async function runKlusterlet(world: SimulatorWorld, klusterlet: Klusterlet): Promise<void> {
  const { name, hub } = klusterlet;
  if (klusterlet.isUninstalled === true) return;
  if (hub === undefined) return bootstrap(world, klusterlet);
  const cached = hub.cached('cluster', name);
  const cluster = acceptsKlusterlet(cached) ? cached : await readCluster(hub, name);
  if (cluster === undefined || cluster.metadata.deletionTimestamp !== undefined) {
    if (klusterlet.due.has('notice')) return disconnect(world, klusterlet);
    klusterlet.isUninstalled = true;
    klusterlet.hub = undefined;
    return world.violation(name, `uninstalled: ${hub.name} deleted it while it was connected`);
  }
  if (acceptsKlusterlet(cluster)) return serve(world, klusterlet, hub, cluster);
  if (isDue(world, klusterlet, 'notice')) disconnect(world, klusterlet);
}

function disconnect(world: SimulatorWorld, klusterlet: Klusterlet): void {
  klusterlet.hub = undefined;
  klusterlet.due.clear();
  world.requeueAfter(klusterlet.name, 0);
}

async function bootstrap(world: SimulatorWorld, klusterlet: Klusterlet): Promise<void> {
  const reachable = await findReachableHubs(world, klusterlet);
  const { name, owningHub } = klusterlet;
  const chosen = reachable.find((hub) =>
    isDue(world, klusterlet, hub === owningHub ? 'return' : 'reconnect'),
  );
  if (chosen !== undefined && (await readCluster(chosen, name)) === undefined)
    await chosen.api.create({ ...HUB_TYPES.cluster, metadata: { name }, spec: { hubAcceptsClient: true } });
  klusterlet.hub = chosen;
  world.requeueAfter(klusterlet.name, klusterlet.hub === undefined ? RETRY_MS : 0);
}

/**
 * Returns the hubs that would accept the klusterlet if it had to register now. Reports a violation if there are none.
 */
export async function findReachableHubs(
  world: SimulatorWorld,
  { name, bootstraps }: Klusterlet,
): Promise<SimulatedHub[]> {
  // Check twice, because between the reads of one pass, one hub may start accepting the klusterlet while the other
  // stops.
  for (let pass = 0; pass < 2; pass += 1) {
    const results = await Promise.allSettled(bootstraps.map((one) => resolveBootstrapHub(world, name, one)));
    const reachable = results.flatMap((result) =>
      result.status === 'fulfilled' ? (result.value ?? []) : [],
    );
    if (reachable.length > 0 || results.some(({ status }) => status === 'rejected')) return reachable;
  }
  world.violation(name, 'stranded: none of its bootstrap Secrets leads to a hub that accepts it');
  return [];
}

async function resolveBootstrapHub(
  world: SimulatorWorld,
  name: string,
  { server, token }: Bootstrap,
): Promise<SimulatedHub | undefined> {
  const hub = world.hubs.find(({ url }) => url === server);
  if (hub === undefined) return undefined;
  const cluster = await readCluster(hub, name);
  if (token === undefined) return acceptsKlusterlet(cluster) ? hub : undefined;
  // Only an explicit rejection stops the klusterlet. If there is no ManagedCluster, it creates one, which automatic
  // approval accepts.
  if (cluster !== undefined && !acceptsKlusterlet(cluster)) return undefined;
  const user = await hub.authenticate(token, name);
  const manager = await hub.api.get<SimulatedObjects['manager']>({
    ...HUB_TYPES.manager,
    name: 'cluster-manager',
  });
  return user !== undefined &&
    approvesAutomatically(manager) &&
    manager?.spec.registrationConfiguration?.autoApproveUsers?.includes(user)
    ? hub
    : undefined;
}

async function serve(
  world: SimulatorWorld,
  klusterlet: Klusterlet,
  hub: SimulatedHub,
  cluster: SimulatedObjects['cluster'],
): Promise<void> {
  const { name, due } = klusterlet;
  due.delete('notice');
  await setSimulatedConditions(hub, cluster, {
    ManagedClusterJoined: 'True',
    ManagedClusterConditionAvailable: isDue(world, klusterlet, 'available') ? 'True' : 'False',
  });
  const work = hub.cached('work', `${name}-klusterlet`, name);
  if (work !== undefined) await applyWork(world, klusterlet, hub, work);
  const lease = hub.cached('lease', CLUSTER_LEASE_NAME, name);
  if (lease === undefined) return;
  const remainingMs = Date.parse(lease.spec.renewTime) + leaseDurationMs(cluster) - world.now();
  if (remainingMs > 0) world.requeueAfter(name, remainingMs);
  else await hub.api.replace({ ...lease, spec: { renewTime: toMicroTime(world.now()) } });
}

async function applyWork(
  world: SimulatorWorld,
  klusterlet: Klusterlet,
  hub: SimulatedHub,
  work: SimulatedObjects['work'],
): Promise<void> {
  const { generation } = work.metadata;
  const isReadOnly = work.spec.manifestConfigs !== undefined;
  const isKnown =
    work.status?.conditions?.some(({ observedGeneration }) => observedGeneration === generation) === true;
  const otherHubSetting = isReadOnly ? 'apply' : 'secure';
  const setting = hub === klusterlet.owningHub ? 'prepare' : otherHubSetting;
  if (!isKnown && !isDue(world, klusterlet, setting)) return;
  if (!isReadOnly) {
    klusterlet.owningHub = hub;
    klusterlet.bootstraps = (work.spec.workload?.manifests ?? []).map(({ data }) => {
      const { clusters, users } = JSON.parse(atob(data?.kubeconfig ?? '')) as {
        clusters: { cluster: { server: string } }[];
        users?: { user: { token: string } }[];
      };
      return { server: clusters[0]?.cluster.server ?? '', token: users?.[0]?.user.token };
    });
  }
  await setSimulatedConditions(hub, work, { Applied: 'True', Available: 'True' }, generation);
  klusterlet.due.delete(setting);
}
