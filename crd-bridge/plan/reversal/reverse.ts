/**
 * Records on runs and plans that a failback has reversed them (S5.66). The end of the failback does so at once. The plan's
 * reconciler derives the same from the runs, which covers a crash, a restore, and a `reversedBy` that is added later.
 */
import type { DRPlan } from '../../../api/plan/types.js';
import { createCacheIndex } from '../../../kube/cache-index.js';
import { objectStoreKey } from '../../../kube/object-store.js';
import { enqueueOn, type WatchHandler } from '../../core/controller.js';
import { keyOf, refOf } from '../../core/object-ref.js';
import type { CachedExecution, DrDeps } from '../types.js';
import {
  canReverse,
  findNewestFailback,
  listRunsToReverse,
  projectReversal,
  type Failback,
} from './rules.js';
import type { Problem } from '../../../api/core/problem.js';
import { warningEvent } from '../../../api/core/warning.js';
import { REVERSING_PLAN_NOT_FOUND } from '../../../api/plan/validate/reversed-by.js';

type Deps = Pick<DrDeps, 'caches' | 'events' | 'writer'>;

/** Two plans that name each other are created one after the other. */
const PAIRING_MS = 10_000;

const listFailbackKeys = ({ metadata, spec }: DRPlan): string[] =>
  (spec.reversedBy ?? [])
    .filter((name) => name !== metadata.name)
    .map((name) => objectStoreKey(metadata.namespace, name));

/** Call it before the status of a successful run shows its end, so that a script can run the other plan next. */
export async function reverseAtFinish(
  deps: Deps,
  run: CachedExecution,
  completionTime: string,
): Promise<void> {
  if (!canReverse(run)) return;
  const { name, uid = '' } = run.metadata;
  const failback = { name, uid, startTime: run.status?.startTime, completionTime };
  const own = objectStoreKey(run.metadata.namespace, run.spec.planRef);
  const reversed = deps.caches.plans.list().filter((plan) => listFailbackKeys(plan).includes(own));
  for (const plan of reversed) await reconcileReversal(deps, plan, failback);
}

export async function reconcileReversal(
  deps: Deps,
  plan: DRPlan,
  failback = findNewestFailback(deps.caches.graph, plan),
): Promise<void> {
  const { graph, plans } = deps.caches;
  const marked = failback === undefined ? [] : await markRuns(deps, plan, failback);
  const nested = new Set(
    marked.map(({ spec }) => spec.planRef).filter((name) => name !== plan.metadata.name),
  );
  const now = new Date().toISOString();
  for (const one of [...nested].flatMap((name) => plans.get(plan.metadata.namespace, name) ?? []))
    await deps.writer.status(plans, refOf(one), (current) =>
      projectReversal(graph, current, { failback: undefined, now }),
    );
  await deps.writer.status(
    plans,
    refOf(plan),
    (current) => current.status && projectReversal(graph, current, { failback, now }),
  );
}

async function markRuns(
  { caches, events, writer }: Deps,
  plan: DRPlan,
  failback: Failback,
): Promise<CachedExecution[]> {
  const runs = listRunsToReverse(caches.graph, plan, failback);
  const reversedBy = { name: failback.name, uid: failback.uid };
  for (const run of runs) {
    const result = await writer.status(
      caches.executions,
      refOf(run),
      ({ status }) => status && { reversedBy, ...status },
    );
    if (result.kind !== 'written') continue;
    const message = `execution "${failback.name}" has reversed this run, so its effects have ended`;
    events.record(result.object, { type: 'Normal', reason: 'Reversed', action: 'Finish', message });
  }
  return runs;
}

/** @returns the time until a new plan is due for the warning */
export function warnAboutUnknownFailbacks(
  { events }: Deps,
  plan: DRPlan,
  problems: readonly Problem[],
): number | undefined {
  const unknown = problems.filter(({ reason }) => reason === REVERSING_PLAN_NOT_FOUND);
  const delay = Date.parse(plan.metadata.creationTimestamp ?? '') + PAIRING_MS - Date.now();
  if (unknown.length > 0 && delay > 0) return delay;
  for (const { reason, path, message } of unknown)
    events.record(plan, {
      type: warningEvent('ReversingPlanNotFound'),
      reason,
      action: 'Check',
      message: `${path} ${message}`,
      key: message,
    });
  return undefined;
}

/** Reconciles a plan when one of its runs is reversed, and when its failback starts, ends or is reverted. */
export function watchReversals({ caches }: Pick<DrDeps, 'caches'>): WatchHandler {
  const listReversedPlans = createCacheIndex(caches.plans, listFailbackKeys);
  return enqueueOn(caches.executions, (change) => {
    const { object } = change;
    const before = change.kind === 'set' ? change.previous : undefined;
    if (!canReverse(object) && object.status?.reversedBy === undefined) return [];
    if (before !== undefined && describeState(before) === describeState(object)) return [];
    const own = objectStoreKey(object.metadata.namespace, object.spec.planRef);
    return [...(object.status?.reversedBy === undefined ? [] : [own]), ...listReversedPlans(own).map(keyOf)];
  });
}

const describeState = ({ status, stub }: CachedExecution): string =>
  [
    status?.phase,
    status?.temporal?.workflowId,
    status?.revertedBy?.name,
    status?.reversedBy?.name,
    stub?.hasEffects,
  ].join();
