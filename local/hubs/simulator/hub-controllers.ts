/** Simulates a hub's registration and import controllers for one cluster. */
import { isDeepStrictEqual } from 'node:util';
import {
  accepts,
  ADDON_CONFIG,
  approvesAutomatically,
  HUB_TYPES,
  isImportDisabled,
  LEASE,
  leaseMs,
  microTime,
  setConditions,
} from './world.js';
import type { SimulatedHub, Things, World } from './world.js';

const ACCEPTED_ON = 'open-cluster-management.io/automatically-accepted-on';
/** A cluster stays Available for this many lease periods after its last heartbeat. */
const GRACE_PERIODS = 5;

/**
 * @param isConnected whether the klusterlet is connected to this hub. A busy simulator must not make it appear
 *   unresponsive.
 */
export async function runHubControllers(
  world: World,
  hub: SimulatedHub,
  name: string,
  isConnected: boolean,
): Promise<void> {
  const cluster = hub.cached('cluster', name);
  if (cluster === undefined || cluster.metadata.deletionTimestamp !== undefined) return sweep(hub, name);
  const { annotations = {} } = cluster.metadata;
  if (
    !accepts(cluster) &&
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
  if (namespace === undefined ? !accepts(cluster) : namespace.metadata.deletionTimestamp !== undefined)
    return;
  if (namespace === undefined) await hub.api.create({ ...HUB_TYPES.namespace, metadata: { name } });
  await renderKlusterletWork(hub, cluster);
  // Rejecting a cluster does not clear this condition while the cluster has ManifestWorks.
  if (accepts(cluster)) await setConditions(hub, cluster, { HubAcceptedManagedCluster: 'True' });
  const lease = hub.cached('lease', LEASE, name);
  if (lease === undefined) {
    // The hub creates the Lease with the current time, even though no klusterlet has renewed it.
    await hub.api.create({
      ...HUB_TYPES.lease,
      metadata: { namespace: name, name: LEASE },
      spec: { renewTime: microTime(world.now()) },
    });
  } else if (!isConnected) {
    const left = Date.parse(lease.spec.renewTime) + GRACE_PERIODS * leaseMs(cluster) - world.now();
    if (left > 0) world.later(name, left);
    else await setConditions(hub, cluster, { ManagedClusterConditionAvailable: 'Unknown' });
  }
}

/** With import disabled, the ManifestWork keeps its content but becomes read-only. */
async function renderKlusterletWork(hub: SimulatedHub, cluster: Things['cluster']): Promise<void> {
  const metadata = { namespace: cluster.metadata.name, name: `${cluster.metadata.name}-klusterlet` };
  const work = hub.cached('work', metadata.name, metadata.namespace);
  const manifests = bootstrapSecrets(hub, cluster);
  const workload =
    (isImportDisabled(cluster) ? work?.spec.workload : undefined) ?? (manifests && { manifests });
  if (workload === undefined) return;
  const readOnly = {
    resourceIdentifier: { resource: 'secrets', name: '*' },
    updateStrategy: { type: 'ReadOnly' },
  };
  const spec = { workload, ...(isImportDisabled(cluster) && { manifestConfigs: [readOnly] }) };
  if (work === undefined) await hub.api.create({ ...HUB_TYPES.work, metadata, spec });
  else if (!isDeepStrictEqual(work.spec, spec)) await hub.api.replace({ ...work, spec });
}

/** Returns undefined if a Secret named by the KlusterletConfig is missing. */
function bootstrapSecrets(hub: SimulatedHub, cluster: Things['cluster']): object[] | undefined {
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
  const several = hub.cached(
    'config',
    cluster.metadata.annotations?.['agent.open-cluster-management.io/klusterlet-config'] ?? '',
  )?.spec.multipleHubsConfig;
  if (several === undefined) return [own];
  const named = (several.bootstrapKubeConfigs?.localSecretsConfig?.kubeConfigSecrets ?? []).map(({ name }) =>
    secret(name, hub.cached('secret', name, 'multicluster-engine')?.data),
  );
  if (named.some(({ data }) => data === undefined)) return undefined;
  return several.genBootstrapKubeConfigStrategy === 'IncludeCurrentHub' ? [...named, own] : named;
}

/** Empties the namespace of a deleted cluster. */
async function sweep(hub: SimulatedHub, namespace: string): Promise<void> {
  const work = hub.cached('work', `${namespace}-klusterlet`, namespace);
  if (work === undefined) return;
  await hub.api.delete({ ...ADDON_CONFIG, namespace, name: namespace });
  await hub.api.delete({ ...HUB_TYPES.lease, namespace, name: LEASE });
  await hub.api.delete({ ...HUB_TYPES.work, namespace, name: work.metadata.name });
}
