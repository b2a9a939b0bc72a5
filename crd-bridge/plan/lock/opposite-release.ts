/** Finds out whether an opposite run still needs a plan's lock, and removes the entries of those that do not. */
import { isOpenRun } from '../../../api/plan/runs/links.js';
import type { DRPlan } from '../../../api/plan/types.js';
import { createCacheIndex } from '../../../kube/cache-index.js';
import { enqueueOn, type WatchHandler } from '../../core/controller.js';
import { keyOf, refOf } from '../../core/object-ref.js';
import { findPlan } from '../start/find-plan.js';
import type { DrDeps } from '../types.js';
import { inspectLockHolder } from './lock-holder.js';
import type { HolderLink } from './opposite-lock.js';
import type { LockHolderState } from './rules.js';

export type HolderDeps = Parameters<typeof inspectLockHolder>[0];

/** The history of the holder's own plan names the Temporal of its run. */
export async function inspectOppositeHolder(
  deps: HolderDeps,
  locked: DRPlan,
  { name, uid, plan }: HolderLink,
): Promise<LockHolderState> {
  const own = await findPlan(deps, locked.metadata.namespace ?? 'default', plan);
  return inspectLockHolder(deps, own ?? locked, { name, uid });
}

/** @returns the states of the holders that remain */
export async function releaseOppositeLocks(deps: DrDeps, plan: DRPlan): Promise<LockHolderState[]> {
  const entries = plan.status?.oppositeRuns ?? [];
  const states = await Promise.all(entries.map((entry) => inspectOppositeHolder(deps, plan, entry)));
  const ended = new Set(entries.filter((_, index) => states[index]?.kind === 'over').map(({ uid }) => uid));
  if (ended.size > 0)
    await deps.writer.status(deps.caches.plans, refOf(plan), (current) => {
      const { oppositeRuns = [], ...status } = current.status ?? {};
      const rest = oppositeRuns.filter(({ uid }) => !ended.has(uid));
      return rest.length === 0 ? status : { ...status, oppositeRuns: rest };
    });
  return states.filter(({ kind }) => kind === 'live');
}

/** Reconciles a plan when an opposite run that holds its lock has ended. */
export function watchOppositeHolders({ caches }: Pick<DrDeps, 'caches'>): WatchHandler {
  const listHeldPlans = createCacheIndex(caches.plans, ({ status }) =>
    (status?.oppositeRuns ?? []).map(({ uid }) => uid),
  );
  return enqueueOn(caches.executions, ({ kind, object }) =>
    kind === 'set' && isOpenRun(object) ? [] : listHeldPlans(object.metadata.uid ?? '').map(keyOf),
  );
}
