/** Simulates a hub's registration and import controllers for one cluster. */
import { isDeepStrictEqual } from 'node:util';
import {
  acceptsKlusterlet,
  ADDON_CONFIG,
  approvesAutomatically,
  HUB_TYPES,
  isImportDisabled,
  CLUSTER_LEASE_NAME,
  leaseDurationMs,
  toMicroTime,
  setSimulatedConditions,
} from './world.js';
import type { SimulatedHub, SimulatedObjects, SimulatorWorld } from './world.js';

const ACCEPTED_ON = 'open-cluster-management.io/automatically-accepted-on';
/** A label on the ClusterManager. */
export const IMPORT_CONTROLLER = 'simulator.drover.dev/import-controller';
/** A cluster stays Available for this many lease periods after its last heartbeat. */
const GRACE_PERIODS = 5;

/**
 * @param isConnected whether the klusterlet is connected to this hub. A busy simulator must not make it appear
 *   unresponsive.
 */
export async function runHubControllers(
  world: SimulatorWorld,
  hub: SimulatedHub,
  name: string,
  isConnected: boolean,
): Promise<void> {
  const cluster = hub.cached('cluster', name);
  if (cluster === undefined || cluster.metadata.deletionTimestamp !== undefined)
    return cleanUpNamespace(hub, name);
  const { annotations = {} } = cluster.metadata;
  if (
    !acceptsKlusterlet(cluster) &&
    !(ACCEPTED_ON in annotations) &&
    approvesAutomatically(hub.cached('manager', 'cluster-manager'))
  ) {
    const metadata = {
      ...cluster.metadata,
      annotations: { ...annotations, [ACCEPTED_ON]: new Date(world.now()).toISOString() },
    };
    await hub.api.replace({ ...cluster, metadata, spec: { ...cluster.spec, hubAcceptsClient: true } });
    return;
  }
  const namespace = hub.cached('namespace', name);
  if (
    namespace === undefined ? !acceptsKlusterlet(cluster) : namespace.metadata.deletionTimestamp !== undefined
  )
    return;
  if (namespace === undefined) await hub.api.create({ ...HUB_TYPES.namespace, metadata: { name } });
  await renderKlusterletWork(hub, cluster);
  // Rejecting a cluster does not clear this condition while the cluster has ManifestWorks.
  if (acceptsKlusterlet(cluster))
    await setSimulatedConditions(hub, cluster, { HubAcceptedManagedCluster: 'True' });
  const lease = hub.cached('lease', CLUSTER_LEASE_NAME, name);
  if (lease === undefined) {
    // The hub creates the Lease with the current time, even though no klusterlet has renewed it.
    await hub.api.create({
      ...HUB_TYPES.lease,
      metadata: { namespace: name, name: CLUSTER_LEASE_NAME },
      spec: { renewTime: toMicroTime(world.now()) },
    });
  } else if (!isConnected) {
    const remainingMs =
      Date.parse(lease.spec.renewTime) + GRACE_PERIODS * leaseDurationMs(cluster) - world.now();
    if (remainingMs > 0) world.requeueAfter(name, remainingMs);
    else await setSimulatedConditions(hub, cluster, { ManagedClusterConditionAvailable: 'Unknown' });
  }
}

/**
 * With import disabled, the ManifestWork keeps its content but becomes read-only, unless the hub has the earlier import
 * controller (M12.4).
 */
async function renderKlusterletWork(hub: SimulatedHub, cluster: SimulatedObjects['cluster']): Promise<void> {
  const metadata = { namespace: cluster.metadata.name, name: `${cluster.metadata.name}-klusterlet` };
  const work = hub.cached('work', metadata.name, metadata.namespace);
  const manifests = bootstrapSecrets(hub, cluster);
  const { labels = {} } = hub.cached('manager', 'cluster-manager')?.metadata ?? {};
  const isFrozen = isImportDisabled(cluster) && labels[IMPORT_CONTROLLER] !== 'earlier';
  const workload = (isFrozen ? work?.spec.workload : undefined) ?? (manifests && { manifests });
  if (workload === undefined) return;
  const readOnly = {
    resourceIdentifier: { resource: 'secrets', name: '*' },
    updateStrategy: { type: 'ReadOnly' },
  };
  const spec = { workload, ...(isFrozen && { manifestConfigs: [readOnly] }) };
  if (work === undefined) await hub.api.create({ ...HUB_TYPES.work, metadata, spec });
  else if (!isDeepStrictEqual(work.spec, spec)) await hub.api.replace({ ...work, spec });
}

/** Returns undefined if a Secret named by the KlusterletConfig is missing. */
function bootstrapSecrets(hub: SimulatedHub, cluster: SimulatedObjects['cluster']): object[] | undefined {
  const secret = (
    name: string,
    data: object | undefined,
  ): { data: object | undefined; metadata: object } => ({
    ...HUB_TYPES.secret,
    metadata: { name, namespace: 'open-cluster-management-agent' },
    data,
  });
  const own = secret('bootstrap-hub-kubeconfig', {
    kubeconfig: btoa(JSON.stringify({ clusters: [{ cluster: { server: hub.url } }] })),
  });
  const multipleHubs = hub.cached(
    'config',
    cluster.metadata.annotations?.['agent.open-cluster-management.io/klusterlet-config'] ?? '',
  )?.spec.multipleHubsConfig;
  if (multipleHubs === undefined) return [own];
  const named = (multipleHubs.bootstrapKubeConfigs?.localSecretsConfig?.kubeConfigSecrets ?? []).map(
    ({ name }) => secret(name, hub.cached('secret', name, 'multicluster-engine')?.data),
  );
  if (named.some(({ data }) => data === undefined)) return undefined;
  return multipleHubs.genBootstrapKubeConfigStrategy === 'IncludeCurrentHub' ? [...named, own] : named;
}

/** Empties the namespace of a deleted cluster. */
async function cleanUpNamespace(hub: SimulatedHub, namespace: string): Promise<void> {
  const work = hub.cached('work', `${namespace}-klusterlet`, namespace);
  if (work === undefined) return;
  await hub.api.delete({ ...ADDON_CONFIG, namespace, name: namespace });
  await hub.api.delete({ ...HUB_TYPES.lease, namespace, name: CLUSTER_LEASE_NAME });
  await hub.api.delete({ ...HUB_TYPES.work, namespace, name: work.metadata.name });
}
