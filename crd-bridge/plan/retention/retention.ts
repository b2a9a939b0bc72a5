/**
 * Decides which finished executions can be deleted: those that exceed the age or count limit and are no longer needed.
 * The functions are pure, and use only the cached executions and the status of their plan.
 */
import { isTerminalExecution } from '../../../api/core/phase.js';
import type { RunGraph } from '../../../api/plan/runs/graph.js';
import { byNewestStart, isOpenRun, isPreview } from '../../../api/plan/runs/links.js';
import {
  findSuccessor,
  followChain,
  listFamily,
  listNestingLevels,
} from '../../../api/plan/runs/relations.js';
import type { DRPlan } from '../../../api/plan/types.js';
import { findHistoryEntry } from '../lock/history.js';
import { findExecutionInEffect } from '../lock/plan-state.js';
import type { CachedExecution, DrDeps } from '../types.js';
import { listLockHolders } from '../lock/drill-lock.js';
import { isFencedDrill } from '../drill/result.js';
import { hasRecovered } from '../../../api/plan/runs/owed-steps.js';
import { runsWholePlan } from '../effects/attempts.js';
import { isRevertedOrReversed } from '../../../api/plan/runs/reversal.js';

/** The limits that apply if neither the execution nor the plan sets one. An absent limit keeps executions forever. */
export interface RetentionDefaults {
  /** Number of executions to keep per plan. */
  historyLimit?: number;
  /** How long to keep an execution after it finishes, in milliseconds. */
  ttlMs?: number;
}

/** The lookups that a retention decision needs. */
export interface RetentionView {
  graph: RunGraph<CachedExecution>;
  /** By `namespace/name`. */
  plan(plan: string): DRPlan | undefined;
}

export const createRetentionView = ({ graph, plans }: DrDeps['caches']): RetentionView => ({
  graph,
  plan(key) {
    const [namespace, name = ''] = key.split('/');
    return plans.get(namespace, name);
  },
});

/** Returns the `namespace/name` of an execution's plan. */
export const planKeyOf = ({ metadata, spec }: CachedExecution): string =>
  `${metadata.namespace ?? ''}/${spec.planRef}`;

function listRunsOfPlan({ graph }: RetentionView, planKey: string): CachedExecution[] {
  const [namespace, ...name] = planKey.split('/');
  return graph.ofPlan(namespace, name.join('/'));
}

/**
 * Returns the executions of a plan that have expired and are no longer needed, oldest first.
 *
 * @param now milliseconds since the Unix epoch
 */
export function findRemovableExecutions(
  view: RetentionView,
  planKey: string,
  defaults: RetentionDefaults,
  now: number,
): CachedExecution[] {
  const executions = listRunsOfPlan(view, planKey);
  const due = [
    ...executions.filter((one) => isPreview(one) && hasPreviewExpired(one, now)),
    ...findExpired(view, planKey, defaults, now),
  ];
  if (due.length === 0) return due;
  const expired = new Map<string, ReadonlySet<CachedExecution>>();
  const isExpired = (other: CachedExecution): boolean => {
    const key = planKeyOf(other);
    if (!expired.has(key)) expired.set(key, new Set(findExpired(view, key, defaults, now)));
    return expired.get(key)?.has(other) === true;
  };
  const isNeeded = createIsNeeded(view, isExpired);
  return due.filter((execution) => !isNeeded(execution));
}

/** A preview is no record of a recovery, so the plan's limits neither count nor keep it (O4.9). */
const PREVIEW_TTL_SECONDS = 3600;
const hasPreviewExpired = (preview: CachedExecution, now: number): boolean =>
  isFinished(preview) &&
  completedAt(preview) + (preview.spec.ttlSecondsAfterFinished ?? PREVIEW_TTL_SECONDS) * 1000 <= now;

function findExpired(
  view: RetentionView,
  planKey: string,
  defaults: RetentionDefaults,
  now: number,
): CachedExecution[] {
  const executions = listRunsOfPlan(view, planKey).filter((one) => !isPreview(one));
  const plan = view.plan(planKey);
  const limit = plan?.spec.historyLimit ?? defaults.historyLimit;
  const planTtl = plan?.spec.ttlSecondsAfterFinished;
  const hasLimit =
    limit !== undefined ||
    planTtl !== undefined ||
    defaults.ttlMs !== undefined ||
    executions.some(({ spec }) => spec.ttlSecondsAfterFinished !== undefined);
  if (!hasLimit) return [];
  const isOfDrill = createIsOfDrill(executions);
  const counts = { drills: 0, real: 0 };
  return (
    executions
      // A nested execution is garbage-collected with its parent.
      .filter((execution) => isFinished(execution) && !hasOwner(execution))
      .sort((a, b) => completedAt(b) - completedAt(a))
      .filter((execution) => {
        const kind = isOfDrill(execution) ? 'drills' : 'real';
        counts[kind] += 1;
        if (limit !== undefined && counts[kind] > limit) return true;
        const seconds = execution.spec.ttlSecondsAfterFinished ?? planTtl;
        const ttl = seconds === undefined ? defaults.ttlMs : seconds * 1000;
        return ttl !== undefined && completedAt(execution) + ttl <= now;
      })
      .reverse()
  );
}

/**
 * Drills and their reverts are counted apart, so that they displace no real run. A revert outlives its drill, so in a
 * plan that is drilled it counts as real only while its real run exists.
 */
function createIsOfDrill(executions: readonly CachedExecution[]): (execution: CachedExecution) => boolean {
  const real = executions.filter(({ spec }) => spec.runMode !== 'Drill');
  if (real.length === executions.length) return () => false;
  const names = new Set(real.map(({ metadata }) => metadata.name));
  return ({ spec }) =>
    spec.runMode === 'Drill' ||
    (spec.revertExecutionRef !== undefined && !names.has(spec.revertExecutionRef));
}

/** Whether the execution is terminal, has a completion time and is not already being deleted. */
const isFinished = ({ status, metadata, stub }: CachedExecution): boolean =>
  isTerminalExecution(status?.phase) &&
  stub !== undefined &&
  metadata.deletionTimestamp === undefined &&
  !Number.isNaN(Date.parse(status?.completionTime ?? ''));

const completedAt = ({ status }: CachedExecution): number => Date.parse(status?.completionTime ?? '');
const hasOwner = ({ metadata }: CachedExecution): boolean =>
  metadata.ownerReferences?.some(({ controller }) => controller === true) === true;

/** Returns a predicate for executions that may still be needed. These are kept regardless of the limits. */
function createIsNeeded(
  view: RetentionView,
  isExpired: (execution: CachedExecution) => boolean,
): (execution: CachedExecution) => boolean {
  const plans = new Map<string, { isBusy: boolean; inEffectUids: ReadonlySet<string> }>();

  function factsOf(key: string): { isBusy: boolean; inEffectUids: ReadonlySet<string> } {
    let facts = plans.get(key);
    if (facts === undefined) {
      // While an execution is running on the plan, none of the plan's executions are deleted, because it is not yet
      // known which ones it builds on or reverts.
      const isBusy =
        listLockHolders(view.plan(key)?.status).length > 0 || listRunsOfPlan(view, key).some(isOpenRun);
      facts = { isBusy, inEffectUids: findExecutionsInEffect(view, key) };
      plans.set(key, facts);
    }
    return facts;
  }

  function isNeededItself(execution: CachedExecution): boolean {
    const { metadata, stub } = execution;
    const { uid = '', name } = metadata;
    if (!isFinished(execution) || stub?.kept !== undefined) return true;
    const key = planKeyOf(execution);
    const facts = factsOf(key);
    if (facts.isBusy || facts.inEffectUids.has(uid) || isPartlyUndone(execution)) return true;
    if (isNeededBySuccessor(execution, view)) return true;
    const plan = view.plan(key)?.status;
    const row = findHistoryEntry(plan?.executionHistory, uid);
    if (row !== undefined && !isTerminalExecution(row.phase)) return true;
    const inEffect = findExecutionInEffect(plan);
    return (
      inEffect !== undefined && (inEffect.uid === undefined ? inEffect.name === name : inEffect.uid === uid)
    );
  }

  // A user's continuation of a nested execution has no owner, but the revert of the outer run needs it.
  const isNeededByOuterRun = (execution: CachedExecution): boolean =>
    !hasOwner(execution) &&
    listNestingLevels(view.graph, execution, 'chain')
      // An earlier part is needed as long as its successor exists, and that may in turn wait for this execution.
      .flatMap(({ outer }) => (outer ? followChain(view.graph, outer).last : []))
      .some(
        (outer) =>
          isNeededItself(outer) || (!hasOwner(outer) && !isRevertedOrReversed(outer) && !isExpired(outer)),
      );

  // Deleting an execution also deletes all of its nested executions.
  return ({ metadata }) =>
    listFamily(view.graph, metadata.namespace, [metadata]).some(
      (one) => isNeededItself(one) || isNeededByOuterRun(one),
    );
}

/** Parts that are nested in the same execution are deleted together. */
function isNeededBySuccessor(execution: CachedExecution, view: RetentionView): boolean {
  const successor = execution.status?.continuedBy && findSuccessor(view.graph, execution);
  const [own, other] = [execution, successor].map((one) => one?.metadata.ownerReferences?.[0]?.uid);
  return successor !== undefined && (own === undefined || own !== other);
}

/** Whether a revert of the execution stopped partway and can be run again. */
export const isPartlyUndone = (run: CachedExecution): boolean =>
  run.stub?.isTouched === true && run.stub.hasEffects && !isRevertedOrReversed(run);

/**
 * Returns the UIDs of the executions that are in effect and can be reverted one by one: the newest run that is not
 * reverted and the earlier runs it builds on, back to the last successful run of the whole plan. Before that run, only
 * the attempts that it repeated count, because they hold the original state. Of successful ones, the oldest does.
 */
export function findExecutionsInEffect(view: RetentionView, planKey: string): Set<string> {
  const found = new Set<string>();
  const runs = listRunsOfPlan(view, planKey)
    .filter((run) => run.spec.operationType === 'Execute' && !isRevertedOrReversed(run))
    .filter((execution) => !isPreview(execution) && !isFencedDrill(execution.status))
    .sort(byNewestStart);
  let fullRuns = 0;
  for (const run of runs) {
    const { metadata, status, stub } = run;
    const hasSucceeded = hasRecovered(run);
    const isInEffect =
      status?.continuedBy === undefined
        ? hasSucceeded || stub?.hasEffects === true
        : hasLostSuccessor(run, view);
    if (!isInEffect) continue;
    if (!hasSucceeded || fullRuns === 0) found.add(metadata.uid ?? '');
    if (hasSucceeded && runsWholePlan(run)) fullRuns += 1;
    if (fullRuns === 2) break;
  }
  const named = new Set(view.plan(planKey)?.status?.unrevertedAttempts?.map(({ uid }) => uid));
  const attempts = runs.filter(({ metadata }) => named.has(metadata.uid));
  const oldestSuccess = attempts.findLast(hasRecovered);
  for (const attempt of attempts)
    if (!hasRecovered(attempt) || attempt === oldestSuccess) found.add(attempt.metadata.uid ?? '');
  return found;
}

/** Its effects are its own again, unless the successor was reverted before its deletion. */
function hasLostSuccessor(run: CachedExecution, view: RetentionView): boolean {
  const link = run.status?.continuedBy;
  if (link === undefined || view.graph.find(run.metadata.namespace, link) !== undefined) return false;
  return !(view.plan(planKeyOf(run))?.status?.executionHistory ?? []).some(
    ({ phase, revertOf }) => revertOf === link.uid && phase === 'Succeeded',
  );
}
