/** The two ways to read executions: from the cache with its indexes, and from the API server. */
import { API_VERSION } from '../../api/core/group.js';
import { awaitsDeletion } from './deleted/copies.js';
import { nameCopyOf } from '../../api/plan/runs/copy-name.js';
import { createWriteIndex } from '../../api/plan/effects/write-index.js';
import { askLive, createRunGraph } from '../../api/plan/runs/graph.js';
import { listNestingLevels } from '../../api/plan/runs/relations.js';
import type { Informer } from '../../kube/informer.js';
import type { CachedExecution, DrDeps } from './types.js';

/** Call it before anything else subscribes to the cache, so that every handler sees indexes that have the change. */
export function withRunGraph(
  executions: Informer<CachedExecution>,
): Pick<DrDeps['caches'], 'executions' | 'graph' | 'writes'> {
  const graph = createRunGraph<CachedExecution>();
  const writes = createWriteIndex<CachedExecution>();
  const update = (run: CachedExecution, isGone = false): void => {
    for (const index of [graph, writes])
      if (isGone || awaitsDeletion(executions, run)) index.delete(run);
      else index.set(run);
  };
  executions.onChange((change) => {
    update(change.object, change.kind === 'gone');
    for (const source of [change.object, change.kind === 'set' ? change.previous : undefined]) {
      const copy = source && executions.get(source.metadata.namespace, nameCopyOf(source.metadata));
      if (copy !== undefined) update(copy);
    }
  });
  return { executions, graph, writes };
}

/** The cache may lag, and drops the stages of finished executions. */
export const readLiveExecution = (
  kube: DrDeps['kube'],
  namespace: string | undefined,
  name: string,
): Promise<CachedExecution | undefined> =>
  kube.get({ apiVersion: API_VERSION, kind: 'DRPlanExecution', namespace, name });

/** Returns the execution of a run, or undefined if it was deleted. */
export async function findExecutionByUid(
  { caches, kube }: Pick<DrDeps, 'caches' | 'kube'>,
  { namespace, name, uid }: Record<'namespace' | 'name' | 'uid', string>,
): Promise<CachedExecution | undefined> {
  const cached = caches.executions.get(namespace, name);
  if (cached?.metadata.uid === uid) return cached;
  // An execution that is missing from a stale cache must not be treated as deleted.
  const live = await readLiveExecution(kube, namespace, name);
  return live?.metadata.uid === uid ? live : undefined;
}

/** Reads from the API server, and brings the cache up to date. */
export async function learnExecution(
  { kube, caches }: Pick<DrDeps, 'kube' | 'caches'>,
  namespace: string | undefined,
  name: string,
): Promise<CachedExecution | undefined> {
  const live = await readLiveExecution(kube, namespace, name);
  if (live !== undefined) caches.executions.learn(live);
  return live;
}

/** The same for the executions that one is nested in, innermost first. */
export const learnOuterRuns = (
  deps: Pick<DrDeps, 'kube' | 'caches'>,
  namespace: string | undefined,
  run: CachedExecution,
): Promise<CachedExecution[]> =>
  askLive(
    (name) => learnExecution(deps, namespace, name),
    (runs) => listNestingLevels(runs, run).flatMap(({ outer }) => outer ?? []),
  );
