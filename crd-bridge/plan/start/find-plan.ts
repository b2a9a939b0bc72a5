import { API_VERSION } from '../../../api/core/group.js';
import type { DRPlan } from '../../../api/plan/types.js';
import type { DrDeps } from '../types.js';

/** Returns a plan from the cache, or from the API server on a cache miss. */
export async function findPlan(
  deps: Pick<DrDeps, 'kube' | 'caches'>,
  namespace: string,
  name: string,
): Promise<DRPlan | undefined> {
  const cached = deps.caches.plans.get(namespace, name);
  if (cached !== undefined) return cached;
  // A plan that a lagging watch has not delivered yet must not be treated as deleted.
  const live = await deps.kube.get<DRPlan>({ apiVersion: API_VERSION, kind: 'DRPlan', namespace, name });
  if (live !== undefined) deps.caches.plans.learn(live);
  return live;
}
