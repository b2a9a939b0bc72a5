/** Compares a fenced drill with the real runs of other plans, which share no lock with it (O4.11). */
import { matchDrillWrites, type Overlap } from '../../../api/plan/drill/overlap.js';
import { nameWithin } from '../../../api/plan/effects/ends.js';
import { UNKNOWN } from '../../../api/plan/effects/targets.js';
import type { Write } from '../../../api/plan/effects/writes.js';
import { nestingOf } from '../../../api/plan/runs/links.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import type { EffectDeps } from '../effects/load.js';
import { listPossibleWriters, readWritesInEffect } from '../effects/query.js';
import type { CachedExecution } from '../types.js';

/**
 * Whether a drill must keep away from a real run of another plan. A nested run also belongs to the plans around it.
 *
 * @param compared plans whose runs the caller compares itself
 */
export function isProtectedFrom(
  { plan }: Snapshot,
  real: DRPlanExecution,
  compared: readonly string[] = [],
): boolean {
  const exempt = [...compared, ...(plan.spec.drill?.mayOverlap ?? [])].map((entry) =>
    entry.includes('/') ? entry : `${plan.namespace}/${entry}`,
  );
  return ![real.spec.planRef, ...(nestingOf(real)?.plans ?? [])].some((name) =>
    exempt.includes(`${real.metadata.namespace}/${name}`),
  );
}

/** The real runs that may be in effect on what a drill writes, oldest first. */
export const listOtherPlansRuns = (
  deps: EffectDeps,
  drill: Snapshot,
  writes: readonly Write[],
  compared?: readonly string[],
): CachedExecution[] =>
  listPossibleWriters(deps, writes, {
    namespace: drill.plan.namespace,
    reach: drill.plan.spec.drill?.fence.namespaces,
  })
    .filter((real) => isProtectedFrom(drill, real, compared))
    .reverse();

/** @param since only what the run has written since then, or may yet write, counts */
export async function findOtherPlanOverlaps(
  deps: EffectDeps,
  drill: Snapshot,
  writes: readonly Write[],
  real: CachedExecution,
  since = 0,
): Promise<Overlap[]> {
  const found = await readWritesInEffect(deps, real, drill.plan.namespace);
  // What a finally stage has written stays after a revert, and would otherwise block drills for ever.
  const isReverted = real.status?.revertedBy !== undefined;
  const inEffect = (found?.writes ?? []).filter(
    ({ at, isFinally }) => at >= since && !(isFinally && isReverted),
  );
  return matchOtherPlanWrites(drill, writes, inEffect);
}

/**
 * A drill can write no object outside its fence. A manifest that cannot be rendered would match every drill of the
 * namespace, so it counts only once its objects are recorded.
 */
export function matchOtherPlanWrites(
  drill: Snapshot,
  own: readonly Write[],
  real: readonly Write[],
): Overlap[] {
  const reach = [UNKNOWN, ...(drill.plan.spec.drill?.fence.namespaces ?? [])];
  return matchDrillWrites(
    own,
    real.filter(
      ({ via, target }) => via !== 'object' || (target.kind !== UNKNOWN && reach.includes(target.namespace)),
    ),
  );
}

export function describeOtherPlanRun(namespace: string | undefined, real: DRPlanExecution): string {
  const name = nameWithin(namespace, real);
  return name === undefined
    ? 'a real run in another namespace'
    : `execution "${name}" of plan "${real.spec.planRef}"`;
}
