import { runHubControllers } from './hub-controllers.js';
import { findReachableHubs, installKlusterlet, runKlusterlet, type Klusterlet } from './klusterlet.js';
import { parseDelay } from './delays.js';
import {
  acceptsKlusterlet,
  HUB_TYPES,
  isImportDisabled,
  MANAGED_ACCOUNT,
  type SimulatedHub,
  type SimulatedObject,
  type SimulatorWorld,
} from './world.js';

/** The namespace in which the add-on creates ServiceAccounts on a hub. */
export const ACCOUNT_NAMESPACE = 'open-cluster-management-agent-addon';

/**
 * All simulated clusters and hubs. Each call does the work that is due and is idempotent. Calls for the same name must
 * not overlap.
 */
export interface Fleet {
  klusterlets: ReadonlyMap<string, Klusterlet>;
  reconcileCluster(name: string): Promise<void>;
  /**
   * Simulates the add-on that serves ManagedServiceAccounts.
   *
   * @returns whether it must be called again
   */
  reconcileAccount(hub: SimulatedHub, name: string): Promise<boolean>;
}

/** Creates a fleet. An accepted ManagedCluster without a klusterlet gets one, as with automatic import. */
export function createFleet(world: SimulatorWorld): Fleet {
  const klusterlets = new Map<string, Klusterlet>();

  async function runCluster(name: string): Promise<void> {
    const importer = world.hubs.find((hub) => {
      const cluster = hub.cached('cluster', name);
      return cluster !== undefined && acceptsKlusterlet(cluster) && !isImportDisabled(cluster);
    });
    const klusterlet = klusterlets.get(name) ?? (importer && installKlusterlet(name, importer));
    if (klusterlet === undefined) return;
    klusterlets.set(name, klusterlet);
    await runKlusterlet(world, klusterlet);
    if (
      klusterlet.hub === undefined &&
      world.hubs.every((hub) => hub.cached('cluster', name) === undefined)
    ) {
      world.violation(name, 'it no longer exists on any hub');
      klusterlets.delete(name);
    }
  }

  return {
    klusterlets,
    async reconcileCluster(name) {
      // An unavailable hub must not block the other hubs or the klusterlet.
      const controllers = world.hubs.map((hub) =>
        runHubControllers(world, hub, name, klusterlets.get(name)?.hub === hub),
      );
      await Promise.allSettled(controllers);
      await runCluster(name);
      await Promise.all(controllers);
    },
    async reconcileAccount(hub, name) {
      const managed = await world.global.get<SimulatedObject>({
        ...MANAGED_ACCOUNT,
        namespace: hub.name,
        name,
      });
      if (managed !== undefined) return !(await issueToken(world, hub, managed));
      await hub.api.delete(accountKey(name));
      await world.global.delete({ ...HUB_TYPES.secret, namespace: hub.name, name });
      for (const klusterlet of klusterlets.values()) {
        const hasToken = klusterlet.bootstraps.some(
          ({ server, token }) => server === hub.url && token !== undefined,
        );
        if (hasToken && klusterlet.isUninstalled !== true) await findReachableHubs(world, klusterlet);
      }
      return false;
    },
  };
}

const accountKey = (name: string): { apiVersion: string; kind: string; namespace: string; name: string } => ({
  apiVersion: 'v1',
  kind: 'ServiceAccount',
  namespace: ACCOUNT_NAMESPACE,
  name,
});

/** @returns whether the token exists */
async function issueToken(
  world: SimulatorWorld,
  hub: SimulatedHub,
  { metadata }: SimulatedObject,
): Promise<boolean> {
  const { name, uid = '', creationTimestamp = '' } = metadata;
  if (world.now() < Date.parse(creationTimestamp) + (parseDelay(world.delays(hub.name).token) ?? 0))
    return false;
  const key = { ...HUB_TYPES.secret, namespace: hub.name, name };
  const secret = await world.global.get<SimulatedObject>(key);
  if (secret?.metadata.ownerReferences?.[0]?.uid === uid) return true;
  if (secret !== undefined) await world.global.delete(key);
  const { apiVersion, kind, ...account } = accountKey(name);
  if ((await hub.api.get(accountKey(name))) === undefined)
    await hub.api.create({ apiVersion, kind, metadata: account });
  const { token, ca } = await hub.issueToken(account);
  await world.global.create({
    ...HUB_TYPES.secret,
    metadata: { namespace: hub.name, name, ownerReferences: [{ ...MANAGED_ACCOUNT, name, uid }] },
    data: { token: btoa(token), 'ca.crt': btoa(ca) },
  });
  return true;
}
