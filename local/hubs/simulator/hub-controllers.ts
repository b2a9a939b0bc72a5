/** What the registration and import controllers of a hub do for one cluster. */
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
/** A silent cluster stays Available for this many periods of its Lease. */
const GRACE_PERIODS = 5;

/** @param isConnected whether its klusterlet is on this hub; a busy simulator must not make it look silent */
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
  // A refusal does not take this condition back while the cluster has works.
  if (accepts(cluster)) await setConditions(hub, cluster, { HubAcceptedManagedCluster: 'True' });
  const lease = hub.cached('lease', LEASE, name);
  if (lease === undefined) {
    // The hub makes it with the present time, although no klusterlet has spoken.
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

/** With import disabled, the work keeps its content and only becomes read-only. */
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

/** Undefined while a Secret that the KlusterletConfig names is missing. */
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
