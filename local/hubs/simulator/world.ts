// The simulator is an independent test oracle, so this folder shares no code or constants with the migration code that
// it checks.
import type { KubeClient } from '../../../kube/client.js';
import type { KubeMeta } from '../../../kube/object.js';
import type { DelaySettings } from './delays.js';

const OCM = 'open-cluster-management.io';

/** The kinds that the simulator watches on a hub. */
export const HUB_TYPES = {
  cluster: { apiVersion: `cluster.${OCM}/v1`, kind: 'ManagedCluster' },
  work: { apiVersion: `work.${OCM}/v1`, kind: 'ManifestWork' },
  config: { apiVersion: `config.${OCM}/v1alpha1`, kind: 'KlusterletConfig' },
  manager: { apiVersion: `operator.${OCM}/v1`, kind: 'ClusterManager' },
  secret: { apiVersion: 'v1', kind: 'Secret' },
  lease: { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease' },
  namespace: { apiVersion: 'v1', kind: 'Namespace' },
} as const;

/** Other kinds that the simulator writes. */
export const ADDON_CONFIG = { apiVersion: `agent.${OCM}/v1`, kind: 'KlusterletAddonConfig' };
export const MANAGED_ACCOUNT = { apiVersion: `authentication.${OCM}/v1beta1`, kind: 'ManagedServiceAccount' };

export interface SimulatedObject<Spec = object> {
  metadata: KubeMeta;
  spec: Spec;
  data?: Record<string, string>;
  status?: { conditions?: { type: string; status: string; observedGeneration?: number }[] };
  [field: string]: unknown;
}

/** The object type of each watched kind. */
export interface SimulatedObjects {
  cluster: SimulatedObject<{ hubAcceptsClient?: boolean; leaseDurationSeconds?: number }>;
  work: SimulatedObject<{
    workload?: { manifests: { data?: Record<string, string> }[] };
    manifestConfigs?: object[];
  }>;
  config: SimulatedObject<{
    multipleHubsConfig?: {
      genBootstrapKubeConfigStrategy?: string;
      bootstrapKubeConfigs?: { localSecretsConfig?: { kubeConfigSecrets?: { name: string }[] } };
    };
  }>;
  manager: SimulatedObject<{
    registrationConfiguration?: {
      featureGates?: { feature: string; mode: string }[];
      autoApproveUsers?: string[];
    };
  }>;
  secret: SimulatedObject;
  lease: SimulatedObject<{ renewTime: string }>;
  namespace: SimulatedObject;
}

export type SimulatorApi = Pick<KubeClient, 'get' | 'create' | 'replace' | 'delete'>;

export interface SimulatedHub {
  name: string;
  url: string;
  api: SimulatorApi;
  /** Reads from a cache, as controllers do, so the result may be stale. */
  cached<K extends keyof SimulatedObjects>(
    type: K,
    name: string,
    namespace?: string,
  ): SimulatedObjects[K] | undefined;
  issueToken(account: { namespace: string; name: string }): Promise<{ token: string; ca: string }>;
  /** Returns the token's user if the hub accepts the token and lets it register this cluster. */
  authenticate(token: string, cluster: string): Promise<string | undefined>;
}

/** The complete simulated environment. */
export interface SimulatorWorld {
  global: SimulatorApi;
  hubs: readonly SimulatedHub[];
  /** Returns the delay settings of a cluster or hub. */
  delays(name: string): DelaySettings;
  now(): number;
  requeueAfter(cluster: string, ms: number): void;
  /** Reports that an invariant was violated for a cluster. */
  violation(cluster: string, description: string): void;
}

/** Name of a cluster's Lease in its namespace. */
export const CLUSTER_LEASE_NAME = 'managed-cluster-lease';

export const acceptsKlusterlet = (cluster: SimulatedObjects['cluster'] | undefined): boolean =>
  cluster?.spec.hubAcceptsClient === true && cluster.metadata.deletionTimestamp === undefined;

export const isImportDisabled = ({ metadata }: SimulatedObject): boolean =>
  `import.${OCM}/disable-auto-import` in (metadata.annotations ?? {});

/** The interval between renewals of a cluster's Lease. */
export const leaseDurationMs = ({ spec }: SimulatedObjects['cluster']): number =>
  (spec.leaseDurationSeconds ?? 60) * 1000;

/** Formats a time as a Kubernetes MicroTime, as used in Leases. */
export const toMicroTime = (ms: number): string => new Date(ms).toISOString().replace('Z', '000Z');

export const approvesAutomatically = (manager: SimulatedObjects['manager'] | undefined): boolean =>
  manager?.spec.registrationConfiguration?.featureGates?.some(
    ({ feature, mode }) => feature === 'ManagedClusterAutoApproval' && mode === 'Enable',
  ) === true;

/** Writes the conditions that differ from the desired status for their type. */
export async function setSimulatedConditions(
  { api }: Pick<SimulatedHub, 'api'>,
  object: SimulatedObject,
  desired: Record<string, string>,
  observedGeneration?: number,
): Promise<void> {
  const known = object.status?.conditions ?? [];
  const changed = Object.entries(desired).filter(
    ([type, status]) =>
      !known.some(
        (one) => one.type === type && one.status === status && one.observedGeneration === observedGeneration,
      ),
  );
  if (changed.length === 0) return;
  const lastTransitionTime = new Date().toISOString();
  const conditions = [
    ...known.filter((one) => !changed.some(([type]) => type === one.type)),
    ...changed.map(([type, status]) => ({
      type,
      status,
      observedGeneration,
      reason: 'Simulated',
      message: '',
      lastTransitionTime,
    })),
  ];
  await api.replace({ ...object, status: { ...object.status, conditions } }, { subresource: 'status' });
}
