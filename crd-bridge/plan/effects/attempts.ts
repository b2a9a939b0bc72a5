/** Finds the failed and cancelled runs of a plan that are still in effect (S5.63). */
import { drillSpecOf } from '../../../api/plan/drill/fenced.js';
import {
  ATTEMPT_REASON,
  ATTEMPTS_CONDITION,
  adviseOnAttempts,
  listOpenAttempts,
  toAdmissionWarning,
  warnBeforeRevert,
  warnBeforeRun,
} from '../../../api/plan/effects/attempts.js';
import { planKeyOf } from '../../../api/plan/effects/recorded.js';
import { listPartLinks, parentLinkOf, startedAt } from '../../../api/plan/runs/links.js';
import { listFamily } from '../../../api/plan/runs/relations.js';
import { MAX_ATTEMPTS, type UnrevertedAttempt } from '../../../api/plan/schema/attempts.js';
import type { DRPlan, DRPlanExecution, DRPlanStatus } from '../../../api/plan/types.js';
import { KubeError } from '../../../kube/error.js';
import type { RunIdentity } from '../../../workflows/plan/contract.js';
import { setCondition } from '../../core/status/conditions.js';
import type { CachedExecution } from '../types.js';
import type { EffectDeps } from './load.js';
import { readWritesInEffect } from './query.js';

/** Those since the last successful run, and those that this run has repeated. Newest first. */
export async function listUnrevertedAttempts(
  deps: EffectDeps,
  { metadata }: DRPlan,
): Promise<UnrevertedAttempt[]> {
  const [since, before]: [CachedExecution[], CachedExecution[]] = [[], []];
  let success: string | undefined;
  for (const run of deps.caches.writes.walk(planKeyOf(metadata.namespace, metadata.name))) {
    const hasSucceeded = run.status?.phase === 'Succeeded';
    if ((hasSucceeded && success !== undefined) || since.length + before.length === MAX_ATTEMPTS) break;
    if (hasSucceeded) success = run.metadata.name;
    else (success === undefined ? since : before).push(run);
  }
  const describe = ({ metadata: { name, uid }, status }: CachedExecution): UnrevertedAttempt => ({
    name,
    uid,
    startTime: status?.startTime,
  });
  return [
    ...(await keepInEffect(deps, since)).map(describe),
    ...(await keepInEffect(deps, before)).map((run) => ({ ...describe(run), repeatedBy: success })),
  ];
}

/** The names of the attempts that a revert leaves in effect, newest first. */
export async function listAttemptsLeftBy(
  deps: EffectDeps,
  { namespace, plan, target, fence, nesting }: RunIdentity,
): Promise<string[]> {
  const reverted = target && fence === undefined ? deps.caches.graph.find(namespace, target) : undefined;
  if (reverted === undefined) return [];
  const attempts: CachedExecution[] = [];
  for (const run of deps.caches.writes.walk(planKeyOf(namespace, plan.name))) {
    if (startedAt(run) >= startedAt(reverted)) continue;
    if (run.status?.phase === 'Succeeded' || attempts.length === MAX_ATTEMPTS) break;
    // The outer run reverts the other rounds of its action, and names its own earlier attempts.
    if (nesting === undefined || parentLinkOf(run) === undefined) attempts.push(run);
  }
  return (await keepInEffect(deps, attempts)).map(({ metadata }) => metadata.name);
}

/** Reverts go newest first, so every attempt after the oldest one in effect counts too. */
async function keepInEffect(deps: EffectDeps, newestFirst: CachedExecution[]): Promise<CachedExecution[]> {
  for (const [index, attempt] of [...newestFirst.entries()].reverse())
    if (await isInEffect(deps, attempt)) return newestFirst.slice(0, index + 1);
  return [];
}

/** A later run of the same plan does not end an attempt, because its revert brings the attempt's values back. */
async function isInEffect(deps: EffectDeps, attempt: CachedExecution): Promise<boolean> {
  const { namespace = '' } = attempt.metadata;
  const family = listFamily(deps.caches.graph, namespace, listPartLinks(attempt), 'chain').filter(
    ({ stub, status }) => stub?.writes !== undefined && status?.revertedBy === undefined,
  );
  const plans = new Set([attempt, ...family].map(({ spec }) => spec.planRef));
  const isOfOtherPlan = ({ metadata, spec }: CachedExecution): boolean =>
    metadata.namespace !== namespace || !plans.has(spec.planRef);
  try {
    for (const run of family) {
      const found = await readWritesInEffect(deps, run, namespace, isOfOtherPlan);
      if (found === undefined) continue;
      if (!found.hasSnapshot || found.writes.some(({ isUndo, isFinally }) => !isUndo && !isFinally))
        return true;
    }
    return false;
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
): string[] {
  const { runMode, continueExecutionRef } = spec;
  if (target !== undefined) return warnBeforeRevert(plan.status, target).map(toAdmissionWarning);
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
