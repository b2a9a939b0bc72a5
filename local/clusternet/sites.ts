import { join } from 'node:path';
import { readObjects } from '../apply.js';
import type { KubeClient } from '../../kube/client.js';
import type { TypedObject } from '../../kube/object.js';
import { packageRoot } from '../../runtime/package-root.js';
import { type DataPaths } from '../data/paths.js';
import type { ProcessSpec } from '../processes/processes.js';
import { clusternetNames, simulatorAnnotations } from './labels.js';
import { clusternetResources, type ManagedCluster } from './world.js';

/** The member clusters that exist from the start. */
const sites = [
  { site: 'a', id: 'a1f0c2d4-0001-4b6e-8a52-51e0a0000001' },
  { site: 'b', id: 'b1f0c2d4-0002-4b6e-8a52-51e0a0000002' },
] as const;
type Site = (typeof sites)[number];

/** The namespace that holds Manifests. */
export const manifestNamespace = 'clusternet-reserved';

/** Loads Drover's minimal CRDs for Clusternet's kinds. */
export async function loadClusternetCrds(): Promise<TypedObject[]> {
  return readObjects(join(packageRoot(), 'local', 'clusternet', 'crds'));
}

/** Builds the Namespaces and ManagedClusters of the two sites, in apply order. */
export function clusternetSites(): TypedObject[] {
  const namespace = (name: string): TypedObject => ({
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name },
  });
  return [
    namespace(manifestNamespace),
    ...sites.flatMap((site): TypedObject[] => [namespace(namespaceOf(site)), buildManagedCluster(site)]),
  ];
}

const namespaceOf = ({ site }: Site): string => `clusternet-site-${site}`;

const buildManagedCluster = (one: Site): TypedObject => ({
  apiVersion: clusternetResources.managedclusters.group,
  kind: clusternetResources.managedclusters.kind,
  metadata: {
    name: `site-${one.site}`,
    namespace: namespaceOf(one),
    labels: {
      [clusternetNames.cluster.id]: one.id,
      [clusternetNames.cluster.name]: `site-${one.site}`,
      site: one.site,
    },
  },
  spec: { clusterId: one.id, syncMode: 'Dual' },
});

/** The process spec of the Clusternet simulator, which runs as a separate Node.js process. */
export function simulatorSpec(paths: DataPaths, kubeconfigFile: string, admin: KubeClient): ProcessSpec {
  return {
    name: 'clusternet',
    command: process.execPath,
    args: [join(packageRoot(), 'dist', 'programs', 'clusternet.js'), kubeconfigFile],
    env: { KUBECONFIG: undefined },
    log: join(paths.logs, 'clusternet.log'),
    ready: () => hasHeartbeat(admin),
    readyTimeoutMs: 30_000,
  };
}

/** The simulator is ready when the first site has a recent heartbeat. It sends one every 30 s. */
async function hasHeartbeat(admin: KubeClient): Promise<boolean> {
  const { apiVersion, kind, metadata: of } = buildManagedCluster(sites[0]);
  const { name, namespace = '' } = of;
  const found = await admin.get<ManagedCluster>({ apiVersion, kind, namespace, name });
  if (found === undefined) return false;
  const { metadata, status } = found;
  if (metadata.annotations?.[simulatorAnnotations.notReady] !== undefined) return true;
  return Date.now() - Date.parse(status?.lastObservedTime ?? '1970-01-01T00:00:00Z') < 90_000;
}
