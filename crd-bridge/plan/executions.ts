/** The two ways to read executions: from the cache with its graph, and from the API server. */
import { API_VERSION } from '../../api/core/group.js';
import { createRunGraph } from '../../api/plan/runs/graph.js';
import type { Informer } from '../../kube/informer.js';
import type { CachedExecution, DrDeps } from './types.js';

/** Call it before anything else subscribes to the cache, so that every handler sees a graph that has the change. */
export function withRunGraph(
  executions: Informer<CachedExecution>,
): Pick<DrDeps['caches'], 'executions' | 'graph'> {
  const graph = createRunGraph<CachedExecution>();
  executions.onChange(({ kind, object }) => (kind === 'gone' ? graph.delete(object) : graph.set(object)));
  return { executions, graph };
}

/** The cache may lag, and drops the stages of finished executions. */
export const readLiveExecution = (
  kube: DrDeps['kube'],
  namespace: string | undefined,
  name: string,
): Promise<CachedExecution | undefined> =>
  kube.get({ apiVersion: API_VERSION, kind: 'DRPlanExecution', namespace, name });
