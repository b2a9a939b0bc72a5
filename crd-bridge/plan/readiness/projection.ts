/** Projects readiness results onto a plan's status (O5.3). The functions are pure. */
import {
  DATA_WITHIN_RPO,
  EMERGENCY_READY,
  findRecoveryReady,
  hasReadinessChecks,
  isRoutineFinding,
  RECOVERY_READY,
  WORKLOADS_COVERED,
} from '../../../api/plan/readiness/names.js';
import { MAX_READINESS_FINDINGS } from '../../../api/plan/schema/readiness.js';
import type { ReadinessCheck, ReadinessStatus } from '../../../api/plan/schema/readiness.js';
import type { DRPlan, DRPlanStatus } from '../../../api/plan/types.js';
import { setCondition } from '../../core/status/conditions.js';
import type { ConditionUpdate } from '../../core/status/conditions.js';
import type { EventNote } from '../../core/status/events.js';
import { isPlanExecuted } from '../lock/plan-state.js';
import { buildReadinessChecks, describeStepCounts, findCheckedOutcome, findCoverage } from './checks.js';
import type { ReadinessFacts } from './facts.js';
import { findStaleTime, readRequest } from './schedule.js';
import { FAILURE_EVENT } from '../../../api/core/warning.js';

type Verdict = Pick<ConditionUpdate, 'status' | 'reason' | 'message'>;

/** @param now Unix milliseconds */
export function buildReadinessStatus(
  plan: DRPlan,
  { facts, inputDigest }: { facts: ReadinessFacts; inputDigest: string },
  now: number,
): ReadinessStatus {
  const outcome = findCheckedOutcome(facts);
  const report = outcome?.report;
  const coverage = findCoverage(plan, facts);
  const request = readRequest(plan);
  return {
    evaluatedAt: new Date(now).toISOString(),
    checks: buildReadinessChecks(plan, facts, now),
    ...(outcome?.steps !== undefined && { steps: outcome.steps }),
    ...(report?.findings !== undefined && { findings: report.findings.slice(0, MAX_READINESS_FINDINGS) }),
    ...(report?.outage !== undefined && { outage: report.outage }),
    ...(coverage !== undefined && { coverage }),
    inputDigest,
    ...(request !== undefined && { request }),
  };
}

/**
 * Returns the plan's status with `RecoveryReady` as of `now`, or without any readiness if the checks are disabled.
 *
 * @param options.result a new result, for the plan's current generation
 */
export function projectReadiness(
  plan: DRPlan,
  now: number,
  { result, isStandby = false }: { result?: ReadinessStatus; isStandby?: boolean },
): DRPlanStatus | undefined {
  if (plan.status === undefined) return undefined;
  if (!hasReadinessChecks(plan.spec)) {
    const { readiness: _, conditions, ...rest } = plan.status;
    return {
      ...rest,
      ...(conditions && { conditions: conditions.filter(({ type }) => type !== RECOVERY_READY) }),
    };
  }
  const status = { ...plan.status, ...(result !== undefined && { readiness: result }) };
  // `kubectl wait` ignores a condition of an older generation, so it waits for the result after an edit.
  const observedGeneration =
    (result === undefined ? findRecoveryReady(plan)?.observedGeneration : undefined) ??
    plan.metadata.generation;
  const condition = {
    type: RECOVERY_READY,
    ...decideVerdict({ ...plan, status }, now, isStandby),
    ...(observedGeneration !== undefined && { observedGeneration }),
  };
  return { ...status, conditions: setCondition(status.conditions, condition, new Date(now).toISOString()) };
}

function decideVerdict(plan: DRPlan, now: number, isStandby: boolean): Verdict {
  const { readiness, currentExecution } = plan.status ?? {};
  const unknown = (reason: string, message: string): Verdict => ({ status: 'Unknown', reason, message });
  const cause =
    currentExecution === undefined
      ? 'the checks need Temporal and a worker, and wait while runs are queued'
      : `the checks wait until execution "${currentExecution.name}" has ended`;
  if (isPlanExecuted(plan.status) && !isStandby)
    return unknown(
      'PlanExecuted',
      'the plan is executed; the checks continue once it is reverted or reversed',
    );
  if (readiness === undefined) return unknown('NotEvaluated', `no result yet; ${cause}`);
  if (now >= findStaleTime(plan))
    return unknown('Stale', `no result since ${readiness.evaluatedAt}; ${cause}`);
  return judgeResult(readiness);
}

function judgeResult(readiness: ReadinessStatus): Verdict {
  const { steps, checks = [], findings = [] } = readiness;
  const counts = steps === undefined ? '' : ` (${describeStepCounts(steps)})`;
  const failed = listFailedRequired(readiness);
  if (failed.length > 0)
    return { status: 'False', reason: 'ChecksFailed', message: `${describeChecks(failed)}${counts}` };
  const open = checks.filter(isOpen);
  if (open.some(isUndecided))
    return { status: 'Unknown', reason: 'NotEvaluated', message: describeChecks(open) };
  const warnings = findings
    .filter((finding) => !isRoutineFinding(finding))
    .slice(0, 1)
    .map(({ action, at, reason, message }) => ({ name: `"${action}" (${at}) with ${reason}`, message }));
  if (open.length + warnings.length > 0)
    return {
      status: 'True',
      reason: 'Warnings',
      message: `the required checks passed; ${describeChecks([...open, ...warnings])}${counts}`,
    };
  const headline =
    steps?.notChecked === 0 && steps.failed === 0 && checks.every(({ status }) => status === 'True')
      ? 'all checks passed'
      : 'no check failed';
  return { status: 'True', reason: 'ChecksPassed', message: `${headline}${counts}` };
}

/** These two are Unknown for a plan that is as it should be, such as one that may not read Secrets. */
const isOpen = ({ name, status }: ReadinessCheck): boolean =>
  status === 'False' || (status === 'Unknown' && name !== EMERGENCY_READY && name !== WORKLOADS_COVERED);

/** The plan may lack the permission to read its lag or its workloads, and can be ready all the same. */
const isUndecided = ({ name, required, status }: ReadinessCheck): boolean =>
  required && status === 'Unknown' && name !== DATA_WITHIN_RPO && name !== WORKLOADS_COVERED;

const listFailedRequired = (readiness: ReadinessStatus | undefined): ReadinessCheck[] =>
  (readiness?.checks ?? []).filter(({ required, status }) => required && status === 'False');

const describeChecks = (checks: readonly Pick<ReadinessCheck, 'name' | 'message'>[]): string =>
  checks.map(({ name, message }) => `${name}: ${message}`).join('; ');

/**
 * Returns the Event for a new result (O5.6). It compares results and not conditions, so that a time in which the
 * condition was Unknown neither repeats nor hides an Event.
 */
export function findReadinessEvent(
  before: ReadinessStatus | undefined,
  after: ReadinessStatus | undefined,
): EventNote | undefined {
  const failed = listFailedRequired(after);
  if (after === undefined || failed.length > 0 === listFailedRequired(before).length > 0) return undefined;
  const common = { action: 'Check', key: before?.evaluatedAt ?? after.inputDigest ?? '' };
  if (failed.length === 0 && after.checks?.some(isUndecided) === true) return undefined;
  return failed.length > 0
    ? { ...common, type: FAILURE_EVENT, reason: 'ReadinessRegressed', message: describeChecks(failed) }
    : { ...common, type: 'Normal', reason: 'ReadinessRestored', message: 'the required checks pass again' };
}
