/** Reads what `drover init --from-namespace` needs to know of one cluster. It reads no Secret and no ConfigMap. */
import { errorMessage } from '../../../../api/core/errors.js';
import { WORKLOAD_TYPES } from '../../../../api/plan/workloads.js';
import type { KubeClient } from '../../../../kube/client.js';
import { isForbidden, isKindNotFound } from '../../../../kube/error.js';
import type { KubeObject } from '../../../../kube/object.js';
import { listPages } from '../../../../kube/pages.js';
import { CliError } from '../../core/cli-error.js';
import { findGitOps, type GitOps, type GitOpsReader, type LiveWorkload } from './gitops.js';

export type Autoscaler = KubeObject & {
  spec?: {
    scaleTargetRef?: { kind?: string; name?: string };
    minReplicas?: number;
    maxReplicas?: number;
    minReplicaCount?: number;
    maxReplicaCount?: number;
  };
};

export interface Site {
  /** Names the kubeconfig Secret, and is part of a plan's name. */
  name: string;
  context: string;
  workloads: LiveWorkload[];
  /** Only their metadata, which shows what else runs in the namespace. */
  pods: KubeObject[];
  replicaSets: KubeObject[];
  autoscalers: Autoscaler[];
  scaledObjects: Autoscaler[];
  claims: KubeObject[];
  entryPoints: KubeObject[];
  gitOps: GitOps;
}

type Type = { apiVersion: string; kind: string };

export const SCALED_OBJECT = { apiVersion: 'keda.sh/v1alpha1', kind: 'ScaledObject' } as const;
const ROUTE_TYPES = [
  { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress' },
  { apiVersion: 'gateway.networking.k8s.io/v1', kind: 'HTTPRoute' },
  { apiVersion: 'route.openshift.io/v1', kind: 'Route' },
];
const REQUEST_MS = 30_000;

/** @throws CliError that names every kind that the user may not read, because a plan without it would be incomplete */
export async function readSite(
  kube: KubeClient,
  namespace: string,
  identity: Pick<Site, 'name' | 'context'>,
): Promise<Site> {
  const forbidden = new Set<string>();
  const reader = createReader(kube, identity.context, forbidden);
  const list = <T = KubeObject>(type: Type, metadataOnly = false): Promise<T[]> =>
    reader.list<T>(type, { namespace, metadataOnly });
  const listEach = async <T = KubeObject>(types: readonly Type[]): Promise<T[]> =>
    (await Promise.all(types.map((type) => list<T>(type)))).flat();
  const [workloads, pods, replicaSets, autoscalers, scaledObjects, claims, services, routes] =
    await Promise.all([
      listEach<LiveWorkload>(WORKLOAD_TYPES),
      list({ apiVersion: 'v1', kind: 'Pod' }, true),
      list({ apiVersion: 'apps/v1', kind: 'ReplicaSet' }, true),
      list<Autoscaler>({ apiVersion: 'autoscaling/v2', kind: 'HorizontalPodAutoscaler' }),
      list<Autoscaler>(SCALED_OBJECT),
      list({ apiVersion: 'v1', kind: 'PersistentVolumeClaim' }, true),
      list<KubeObject & { spec?: { type?: string } }>({ apiVersion: 'v1', kind: 'Service' }),
      listEach(ROUTE_TYPES),
    ]);
  const gitOps = await findGitOps(reader, workloads);
  if (forbidden.size > 0)
    throw new CliError(`context "${identity.context}" may not read ${[...forbidden].sort().join(', ')}`, {
      hints: [
        'use a context that may get and list them, because the plan would leave them out; nothing was written',
      ],
    });
  const exposed = services.filter(({ spec }) => spec?.type === 'LoadBalancer' || spec?.type === 'NodePort');
  const entryPoints = [...routes, ...exposed];
  return {
    ...identity,
    workloads,
    pods,
    replicaSets,
    autoscalers,
    scaledObjects,
    claims,
    entryPoints,
    gitOps,
  };
}

/** A kind that the cluster does not serve has no objects. */
function createReader(kube: KubeClient, context: string, forbidden: Set<string>): GitOpsReader {
  const tolerate =
    ({ kind }: Type, namespace: string | undefined) =>
    (error: unknown): undefined => {
      if (isForbidden(error))
        forbidden.add(`${kind} in ${namespace === undefined ? 'all namespaces' : `namespace ${namespace}`}`);
      else if (!isKindNotFound(error))
        throw new CliError(`cannot read ${kind} from context "${context}": ${errorMessage(error)}`, {
          cause: error,
        });
      return undefined;
    };
  async function readPages<T>(
    type: Type,
    options: { namespace?: string; metadataOnly?: boolean },
  ): Promise<T[]> {
    const all: KubeObject[] = [];
    for await (const { items } of listPages<KubeObject>(kube, type, { ...options, timeoutMs: REQUEST_MS }))
      all.push(...items.filter(({ metadata }) => metadata.deletionTimestamp === undefined));
    return all.map((item) => ({ ...item, ...type }) as T);
  }
  return {
    get: (key) => kube.get<never>(key, { timeoutMs: REQUEST_MS }).catch(tolerate(key, key.namespace)),
    list: async <T>(type: Type, options: Parameters<typeof readPages>[1]) =>
      (await readPages<T>(type, options).catch(tolerate(type, options.namespace))) ?? [],
  };
}
