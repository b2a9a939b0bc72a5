import { API_VERSION } from '../../../api/core/group.js';
import type { DRPlan } from '../../../api/plan/types.js';
import type { DrDeps } from '../types.js';

type Deps = Pick<DrDeps, 'kube' | 'caches'>;

/** Also brings the cache up to date. */
export async function readLivePlan(deps: Deps, namespace: string, name: string): Promise<DRPlan | undefined> {
  const live = await deps.kube.get<DRPlan>({ apiVersion: API_VERSION, kind: 'DRPlan', namespace, name });
  if (live !== undefined) deps.caches.plans.learn(live);
  return live;
}

/** A plan that a lagging watch has not delivered yet must not be treated as deleted. */
export const findPlan = async (deps: Deps, namespace: string, name: string): Promise<DRPlan | undefined> =>
  deps.caches.plans.get(namespace, name) ?? readLivePlan(deps, namespace, name);
