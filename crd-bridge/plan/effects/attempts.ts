/** Finds the runs of a plan that have failed or have been repeated, and that are still in effect (S5.63). */
import { drillSpecOf } from '../../../api/plan/drill/fenced.js';
import {
  ATTEMPT_REASON,
  ATTEMPTS_CONDITION,
  adviseOnAttempts,
  listOpenAttempts,
  takesAllAttempts,
  toAdmissionWarning,
  warnBeforeRevert,
  warnBeforeRun,
} from '../../../api/plan/effects/attempts.js';
import {
  isObjectKey,
  planKeyOf,
  summarizeWrites,
  type WriteRoute,
} from '../../../api/plan/effects/recorded.js';
import type { Write } from '../../../api/plan/effects/writes.js';
import { hasRecovered } from '../../../api/plan/runs/owed-steps.js';
import { listPartLinks, nestingOf, parentLinkOf, startedAt } from '../../../api/plan/runs/links.js';
import { listFamily } from '../../../api/plan/runs/relations.js';
import { MAX_ATTEMPTS, type UnrevertedAttempt } from '../../../api/plan/schema/attempts.js';
import type { DRPlan, DRPlanExecution, DRPlanStatus } from '../../../api/plan/types.js';
import { KubeError } from '../../../kube/error.js';
import { setCondition } from '../../core/status/conditions.js';
import { isFencedDrill } from '../drill/result.js';
import { readLiveExecution } from '../executions.js';
import type { CachedExecution } from '../types.js';
import type { EffectDeps } from './load.js';
import { hasWorkloadMoved, readWritesInEffect } from './query.js';
import { findExecutionInEffect } from '../../../crd-bridge/plan/lock/plan-state.js';
import { isRevertedOrReversed } from '../../../api/plan/runs/reversal.js';
import type { Warning } from '../../../api/core/warning.js';

/** Those since the last successful run, and those that this run has repeated. Newest first. */
export async function listUnrevertedAttempts(
  deps: EffectDeps,
  { metadata, status }: DRPlan,
): Promise<UnrevertedAttempt[]> {
  const since: CachedExecution[] = [];
  let success: CachedExecution | undefined;
  for (const run of deps.caches.writes.walk(planKeyOf(metadata.namespace, metadata.name))) {
    // A successful run stays an attempt when the run that repeated it has been reverted.
    const isAttempt = isNamedIn(status, run) && findExecutionInEffect(status)?.uid !== run.metadata.uid;
    if (hasRecovered(run) && !isAttempt) success = run;
    else since.push(run);
    if (success !== undefined || since.length === MAX_ATTEMPTS) break;
  }
  const before = success === undefined ? [] : await listUnreversedRuns(deps, success);
  const describe = ({ metadata: { name, uid }, status: own }: CachedExecution): UnrevertedAttempt => ({
    name,
    uid,
    startTime: own?.startTime,
  });
  const repeatedBy = success?.metadata.name;
  return [
    ...(await keepInEffect(deps, since)).map(describe),
    ...(await keepInEffect(deps, before)).map((run) => ({ ...describe(run), repeatedBy })),
  ].slice(0, MAX_ATTEMPTS);
}

/**
 * The attempts that are in effect beneath a run, newest first.
 *
 * @param isNested an outer run undoes it, and reverts the other rounds of its action and its own earlier attempts itself
 */
export async function listAttemptsBeneath(
  deps: EffectDeps,
  run: CachedExecution,
  isNested: boolean,
): Promise<CachedExecution[]> {
  const repeated = isFencedDrill(run.status) ? [] : await listUnreversedRuns(deps, run);
  const end = isNested ? repeated.findIndex((one) => parentLinkOf(one) !== undefined) : -1;
  return keepInEffect(deps, end < 0 ? repeated : repeated.slice(0, end));
}

/** The attempts that a revert undoes after its target, newest first and with their whole status. */
export async function readAttemptsToRevert(
  deps: EffectDeps,
  revert: DRPlanExecution,
  target: DRPlanExecution | undefined,
): Promise<DRPlanExecution[]> {
  if (target === undefined || !takesAllAttempts(revert)) return [];
  const attempts = await listAttemptsBeneath(deps, target, nestingOf(revert) !== undefined);
  return readExecutions(
    deps,
    target.metadata.namespace,
    attempts.map(({ metadata }) => metadata.name),
  );
}

/** Leaves out those that have been deleted. */
export async function readExecutions(
  { kube }: Pick<EffectDeps, 'kube'>,
  namespace: string | undefined,
  names: readonly string[],
): Promise<DRPlanExecution[]> {
  const found = await Promise.all(names.map((name) => readLiveExecution(kube, namespace, name)));
  return found.filter((run) => run !== undefined);
}

/**
 * The unreverted runs whose values a run has found and recorded as its prior state, newest first. A successful one counts
 * if the run has written one of its objects again. An upgrade builds on earlier runs instead.
 */
export function listRepeatedRuns(
  { caches }: Pick<EffectDeps, 'caches'>,
  run: CachedExecution,
): CachedExecution[] {
  const { namespace } = run.metadata;
  let own: ReadonlySet<string> | undefined;
  const isRewritten = (earlier: CachedExecution): boolean =>
    // The index forgets a run's objects as they are undone.
    isNamedIn(caches.plans.get(namespace, run.spec.planRef)?.status, earlier) ||
    listObjectKeys(caches, earlier).some((key) => (own ??= new Set(listObjectKeys(caches, run))).has(key));
  const repeated: CachedExecution[] = [];
  for (const earlier of caches.writes.walk(planKeyOf(namespace, run.spec.planRef))) {
    if (startedAt(earlier) >= startedAt(run)) continue;
    const isRepeated =
      !hasRecovered(earlier) ||
      ([earlier, run].every(runsWholePlan) && parentLinkOf(earlier) === undefined && isRewritten(earlier));
    if (!isRepeated) break;
    repeated.push(earlier);
    if (repeated.length === MAX_ATTEMPTS) break;
  }
  return repeated;
}

/** A run does not repeat a successful one that was moved back in between, even if the failback has left some of its objects. */
async function listUnreversedRuns(deps: EffectDeps, run: CachedExecution): Promise<CachedExecution[]> {
  const repeated = listRepeatedRuns(deps, run);
  for (const [index, earlier] of repeated.entries())
    if (hasRecovered(earlier) && (await wasMovedBack(deps, earlier, startedAt(run))))
      return repeated.slice(0, index);
  return repeated;
}

/** Without `reversedBy`, only another plan's write to a workload shows a failback. Any plan may write a ConfigMap. */
async function wasMovedBack(deps: EffectDeps, run: CachedExecution, before = Infinity): Promise<boolean> {
  const family = listUnrevertedFamily(deps.caches, run);
  const isOfOtherPlan = selectOtherPlans([run, ...family]);
  const counts = (later: CachedExecution): boolean => isOfOtherPlan(later) && startedAt(later) < before;
  try {
    for (const one of family) if (await hasWorkloadMoved(deps, one, counts)) return true;
  } catch (error) {
    // Nothing shows that it has ended.
    if (!(error instanceof KubeError)) throw error;
  }
  return false;
}

/** Selects the runs of all plans but those of these runs. */
function selectOtherPlans(runs: readonly CachedExecution[]): (other: CachedExecution) => boolean {
  const keyOf = ({ metadata, spec }: CachedExecution): string => planKeyOf(metadata.namespace, spec.planRef);
  const plans = new Set(runs.map(keyOf));
  return (other) => !plans.has(keyOf(other));
}

export const runsWholePlan = ({ spec: { mode = 'Install' } }: DRPlanExecution): boolean => mode === 'Install';

const isNamedIn = (plan: DRPlanStatus | undefined, { metadata }: DRPlanExecution): boolean =>
  plan?.unrevertedAttempts?.some(({ uid }) => uid === metadata.uid) === true;

/** A finished run and the runs that are nested in it, as far as they are in effect. */
export const listUnrevertedFamily = (
  { graph }: EffectDeps['caches'],
  run: CachedExecution,
): CachedExecution[] =>
  listFamily(graph, run.metadata.namespace, listPartLinks(run), 'chain').filter(
    (one) => one.stub?.writes !== undefined && !isRevertedOrReversed(one),
  );

/** Includes the objects of nested runs. */
export const listWriteKeys = (caches: EffectDeps['caches'], run: CachedExecution): string[] =>
  [run, ...listUnrevertedFamily(caches, run)].flatMap(
    (one) => (one.stub === undefined ? summarizeWrites(one) : one.stub.writes)?.keys ?? [],
  );

export const listObjectKeys = (caches: EffectDeps['caches'], run: CachedExecution): string[] =>
  listWriteKeys(caches, run).filter(isObjectKey);

/** Reverts go newest first, so every attempt after the oldest one in effect counts too. */
async function keepInEffect(deps: EffectDeps, newestFirst: CachedExecution[]): Promise<CachedExecution[]> {
  for (const [index, attempt] of [...newestFirst.entries()].reverse())
    if (await isInEffect(deps, attempt)) return newestFirst.slice(0, index + 1);
  return [];
}

/** A later run of the same plan does not end an attempt, because its revert brings the attempt's values back. */
export async function isInEffect(
  deps: EffectDeps,
  attempt: CachedExecution,
  lasting: readonly WriteRoute[] = ['object'],
): Promise<boolean> {
  const { namespace = '' } = attempt.metadata;
  const family = listUnrevertedFamily(deps.caches, attempt);
  const routes: readonly WriteRoute[] = hasRecovered(attempt)
    ? lasting
    : [...lasting, 'controller', 'request'];
  const counts = ({ isUndo, isFinally, via }: Write): boolean =>
    !isUndo && !isFinally && routes.includes(via);
  const isOfOtherPlan = selectOtherPlans([attempt, ...family]);
  let hasRequests = false;
  try {
    for (const run of family) {
      const found = await readWritesInEffect(deps, run, namespace, isOfOtherPlan);
      if (found === undefined) continue;
      const writes = found.writes.filter(counts);
      if (!found.hasSnapshot || writes.some(({ via }) => via !== 'request')) return true;
      hasRequests ||= writes.length > 0;
    }
    // No later write ends a request, so it lasts until the run is moved back.
    return hasRequests && !(await wasMovedBack(deps, attempt));
  } catch (error) {
    // Its status shows effects, and nothing shows that they have ended.
    if (error instanceof KubeError) return true;
    throw error;
  }
}

/** Admission's warnings. `target` is the execution that a revert undoes. */
export function warnAboutAttempts(
  { spec }: DRPlanExecution,
  plan: DRPlan,
  target?: DRPlanExecution,
): Warning[] {
  const { runMode, continueExecutionRef } = spec;
  if (target !== undefined)
    return spec.allAttempts === false ? warnBeforeRevert(plan.status, target).map(toAdmissionWarning) : [];
  const isNewRealRun =
    continueExecutionRef === undefined &&
    runMode !== 'Preview' &&
    drillSpecOf({ plan, runMode }) === undefined;
  return isNewRealRun ? warnBeforeRun(plan.status).map(toAdmissionWarning) : [];
}

/** The condition exists only while an attempt is the newest thing in effect. */
export function withAttempts(
  { unrevertedAttempts: _, ...status }: DRPlanStatus,
  attempts: UnrevertedAttempt[],
  now: string,
): DRPlanStatus {
  const open = listOpenAttempts(attempts);
  const conditions =
    open.length === 0
      ? status.conditions?.filter(({ type }) => type !== ATTEMPTS_CONDITION)
      : setCondition(
          status.conditions,
          {
            type: ATTEMPTS_CONDITION,
            status: 'True',
            reason: ATTEMPT_REASON,
            message: adviseOnAttempts(open),
          },
          now,
        );
  return { ...status, conditions, ...(attempts.length > 0 && { unrevertedAttempts: attempts }) };
}
