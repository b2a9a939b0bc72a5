// An independent oracle: this folder shares no code, and no constant, with the migration that it judges.
import type { KubeClient } from '../../../kube/client.js';
import type { KubeMeta } from '../../../kube/object.js';
import type { Knobs } from './knobs.js';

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

/** Further kinds that it writes. */
export const ADDON_CONFIG = { apiVersion: `agent.${OCM}/v1`, kind: 'KlusterletAddonConfig' };
export const MANAGED_ACCOUNT = { apiVersion: `authentication.${OCM}/v1beta1`, kind: 'ManagedServiceAccount' };

/** Any object. */
export interface Thing<Spec = object> {
  metadata: KubeMeta;
  spec: Spec;
  data?: Record<string, string>;
  status?: { conditions?: { type: string; status: string; observedGeneration?: number }[] };
  [field: string]: unknown;
}

/** The objects of each watched kind. */
export interface Things {
  cluster: Thing<{ hubAcceptsClient?: boolean; leaseDurationSeconds?: number }>;
  work: Thing<{ workload?: { manifests: { data?: Record<string, string> }[] }; manifestConfigs?: object[] }>;
  config: Thing<{
    multipleHubsConfig?: {
      genBootstrapKubeConfigStrategy?: string;
      bootstrapKubeConfigs?: { localSecretsConfig?: { kubeConfigSecrets?: { name: string }[] } };
    };
  }>;
  manager: Thing<{
    registrationConfiguration?: {
      featureGates?: { feature: string; mode: string }[];
      autoApproveUsers?: string[];
    };
  }>;
  secret: Thing;
  lease: Thing<{ renewTime: string }>;
  namespace: Thing;
}

/** What the simulator needs of an API server. */
export type Api = Pick<KubeClient, 'get' | 'create' | 'replace' | 'delete'>;

/** One hub. */
export interface SimulatedHub {
  name: string;
  url: string;
  api: Api;
  /** From a cache, as controllers read: it may be late. */
  cached<K extends keyof Things>(type: K, name: string, namespace?: string): Things[K] | undefined;
  issueToken(account: { namespace: string; name: string }): Promise<{ token: string; ca: string }>;
  /** Whose token this is, if the hub honours it and lets it register this cluster. */
  authenticate(token: string, cluster: string): Promise<string | undefined>;
}

/** All that is simulated. */
export interface World {
  global: Api;
  hubs: readonly SimulatedHub[];
  /** Of a cluster or a hub. */
  knobs(name: string): Knobs;
  now(): number;
  /** Asks for another look at a cluster. */
  later(cluster: string, ms: number): void;
  /** Something has happened to a cluster that must never happen. */
  violation(cluster: string, what: string): void;
}

/** Name of a cluster's Lease in its namespace. */
export const LEASE = 'managed-cluster-lease';

/** Whether a hub lets a klusterlet in. */
export const accepts = (cluster: Things['cluster'] | undefined): boolean =>
  cluster?.spec.hubAcceptsClient === true && cluster.metadata.deletionTimestamp === undefined;

/** Whether automatic import is switched off for a cluster. */
export const isImportDisabled = ({ metadata }: Thing): boolean =>
  `import.${OCM}/disable-auto-import` in (metadata.annotations ?? {});

/** Time between two renewals of a cluster's Lease. */
export const leaseMs = ({ spec }: Things['cluster']): number => (spec.leaseDurationSeconds ?? 60) * 1000;

/** A moment as a Lease holds it. */
export const microTime = (ms: number): string => new Date(ms).toISOString().replace('Z', '000Z');

/** Whether automatic approval is switched on. */
export const approvesAutomatically = (manager: Things['manager'] | undefined): boolean =>
  manager?.spec.registrationConfiguration?.featureGates?.some(
    ({ feature, mode }) => feature === 'ManagedClusterAutoApproval' && mode === 'Enable',
  ) === true;

/** Writes conditions, as status by type, where they differ. */
export async function setConditions(
  { api }: Pick<SimulatedHub, 'api'>,
  thing: Thing,
  wanted: Record<string, string>,
  observedGeneration?: number,
): Promise<void> {
  const known = thing.status?.conditions ?? [];
  const changed = Object.entries(wanted).filter(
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
  await api.replace({ ...thing, status: { ...thing.status, conditions } }, { subresource: 'status' });
}
