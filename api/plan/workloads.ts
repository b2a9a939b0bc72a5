/** The kinds that make up an application, as `drover init`, the coverage check and the Workloads action read them. */
import { API_VERSION } from '../core/group.js';
import type { ObjectMeta } from '../core/schema.js';

export const WORKLOAD_TYPES = [
  { apiVersion: 'apps/v1', kind: 'StatefulSet' },
  { apiVersion: 'apps/v1', kind: 'Deployment' },
  { apiVersion: 'apps/v1', kind: 'DaemonSet' },
  { apiVersion: 'batch/v1', kind: 'CronJob' },
] as const;

export interface ObjectType {
  apiVersion: string;
  kind: string;
}

export const CRON_JOB = { apiVersion: 'batch/v1', kind: 'CronJob' };
export const ROLLOUT = { apiVersion: 'argoproj.io/v1alpha1', kind: 'Rollout' };
export const SCALED_OBJECT = { apiVersion: 'keda.sh/v1alpha1', kind: 'ScaledObject' };
export const SCALED_JOB = { apiVersion: 'keda.sh/v1alpha1', kind: 'ScaledJob' };

/** The kinds with a scale that are known without discovery. Their count is in `spec.replicas`, and is 1 by default. */
export const SCALABLE_TYPES: readonly ObjectType[] = [
  ...['Deployment', 'StatefulSet', 'ReplicaSet'].map((kind) => ({ apiVersion: 'apps/v1', kind })),
  { apiVersion: 'v1', kind: 'ReplicationController' },
  ROLLOUT,
];

/** The kinds that are suspended or paused. */
export const SWITCHED_TYPES: readonly ObjectType[] = [CRON_JOB, SCALED_OBJECT, SCALED_JOB];

/** The kinds that Stop and Start only read, besides pods. */
export const OBSERVED_TYPES: readonly ObjectType[] = [
  { apiVersion: 'batch/v1', kind: 'Job' },
  { apiVersion: 'autoscaling/v2', kind: 'HorizontalPodAutoscaler' },
];

export const ENTRY_POINT_TYPES: readonly ObjectType[] = [
  { apiVersion: 'v1', kind: 'Service' },
  { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress' },
  ...['HTTPRoute', 'GRPCRoute'].map((kind) => ({ apiVersion: 'gateway.networking.k8s.io/v1', kind })),
  { apiVersion: 'route.openshift.io/v1', kind: 'Route' },
];

export const applicationKeyOf = (
  namespace: string,
  name: string,
): ObjectType & { namespace: string; name: string } => ({
  apiVersion: API_VERSION,
  kind: 'DRApplication',
  namespace,
  name,
});

export interface Reference {
  name?: string | undefined;
  optional?: boolean | undefined;
}

export interface Container {
  name?: string;
  image?: string;
  restartPolicy?: string;
  resources?: { requests?: Record<string, string>; limits?: Record<string, string> };
  env?: { valueFrom?: { secretKeyRef?: Reference; configMapKeyRef?: Reference } }[];
  envFrom?: { secretRef?: Reference; configMapRef?: Reference }[];
}

export interface PodSpec {
  serviceAccountName?: string;
  imagePullSecrets?: Reference[];
  initContainers?: Container[];
  containers?: Container[];
  volumes?: {
    secret?: { secretName?: string; optional?: boolean };
    configMap?: Reference;
    persistentVolumeClaim?: { claimName?: string };
    projected?: { sources?: { secret?: Reference; configMap?: Reference }[] };
  }[];
}

interface WithTemplate {
  template?: { spec?: PodSpec };
}

export interface Workload {
  apiVersion?: string;
  kind?: string;
  metadata: ObjectMeta;
  spec?: WithTemplate & {
    replicas?: number;
    suspend?: boolean;
    startingDeadlineSeconds?: number;
    selector?: { matchLabels?: Record<string, string> };
    jobTemplate?: { spec?: WithTemplate };
    volumeClaimTemplates?: { metadata?: { name?: string } }[];
  };
}

export const nameWorkload = ({ kind, metadata }: Pick<Workload, 'kind' | 'metadata'>): string =>
  `${kind}/${metadata.name}`;

export const hasReplicas = ({ kind }: Pick<Workload, 'kind'>): boolean =>
  kind === 'Deployment' || kind === 'StatefulSet';

export const isRunning = (workload: Workload): boolean =>
  hasReplicas(workload) ? (workload.spec?.replicas ?? 1) > 0 : workload.spec?.suspend !== true;

export const podSpecOf = ({ spec }: Workload): PodSpec =>
  (spec?.jobTemplate?.spec ?? spec)?.template?.spec ?? {};

export const listContainers = ({ initContainers = [], containers = [] }: PodSpec): Container[] => [
  ...initContainers,
  ...containers,
];

/** An operator would put back whatever a plan changes in such an object. Some do not mark themselves as its controller. */
export function nameOwner({ ownerReferences = [] }: ObjectMeta): string | undefined {
  const owner = ownerReferences.find(({ controller }) => controller) ?? ownerReferences[0];
  return owner && `${owner.kind}/${owner.name}`;
}

/** The objects of the core API without which a pod does not start. */
export function listPodReferences(pod: PodSpec): { kind: string; name: string }[] {
  const { serviceAccountName, volumes = [] } = pod;
  const values = listContainers(pod).flatMap(({ env = [] }) => env.map(({ valueFrom }) => valueFrom));
  const sources = listContainers(pod).flatMap(({ envFrom = [] }) => envFrom);
  const projected = volumes.flatMap((volume) => volume.projected?.sources ?? []);
  const byKind: Record<string, (Reference | undefined)[]> = {
    ServiceAccount: [{ name: serviceAccountName }],
    Secret: [
      ...values.map((value) => value?.secretKeyRef),
      ...sources.map(({ secretRef }) => secretRef),
      ...volumes.map(({ secret }) => ({ ...secret, name: secret?.secretName })),
      ...projected.map(({ secret }) => secret),
    ],
    ConfigMap: [
      ...values.map((value) => value?.configMapKeyRef),
      ...sources.map(({ configMapRef }) => configMapRef),
      ...[...volumes, ...projected].map(({ configMap }) => configMap),
    ],
    PersistentVolumeClaim: volumes.map(({ persistentVolumeClaim }) => ({
      name: persistentVolumeClaim?.claimName,
    })),
  };
  return Object.entries(byKind).flatMap(([kind, references]) => {
    const names = new Set(references.flatMap((one) => (one?.optional === true ? [] : (one?.name ?? []))));
    return [...names].map((name) => ({ kind, name }));
  });
}

export const POD_REFERENCE_KINDS = [
  'ServiceAccount',
  'Secret',
  'ConfigMap',
  'PersistentVolumeClaim',
] as const;

/** Those that an application's standby must have. A data entry brings the claims. */
export const DEPENDENCY_KINDS: readonly string[] = ['ServiceAccount', 'Secret', 'ConfigMap'];

/** Sites often pull from registries of their own, so only the last part of the name and the tag or digest count. */
export const withoutRegistry = (image = 'no image'): string => image.slice(image.lastIndexOf('/') + 1);
