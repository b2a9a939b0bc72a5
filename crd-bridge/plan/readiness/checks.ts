/** Turns the facts of an evaluation into the checks of `status.readiness` (O5.2). */
import { formatDuration, parseDuration } from '../../../api/core/duration.js';
import { cutText, countOf } from '../../../api/core/text.js';
import { isWithinTarget } from '../../../api/plan/objectives/measured.js';
import type { Coverage } from '../../../api/plan/schema/coverage.js';
import type { DrillRecord } from '../../../api/plan/schema/plan.js';
import type { ReadinessCheck, StepCounts } from '../../../api/plan/schema/readiness.js';
import type { DRPlan } from '../../../api/plan/types.js';
import type { PreflightOutcome } from '../../../workflows/plan/contract/preflight.js';
import { describeReplicationLag } from '../objectives/projection.js';
import type { NestedReadiness } from './nested.js';
import { DATA_WITHIN_RPO, EMERGENCY_READY, WORKLOADS_COVERED } from '../../../api/plan/readiness/names.js';
import { checkCoverage, checkEmergency } from './application-checks.js';
import type { ReadinessFacts, Result } from './facts.js';
import { keepKnownGaps } from './known-gaps.js';

const MAX_MESSAGE_CHARACTERS = 2000;
const NOT_CHECKED: Result = ['Unknown', 'not checked, because a run would not start'];

/** @param now Unix milliseconds */
export function buildReadinessChecks(plan: DRPlan, facts: ReadinessFacts, now: number): ReadinessCheck[] {
  const { readiness, objectives, drill } = plan.spec;
  const { maxDrillAge, assumeDown, protects } = readiness ?? {};
  const { rto, rpo } = objectives ?? {};
  const lastDrill = findLastSuccessfulDrill(plan);
  const coverage = findCoverage(plan, facts);
  const covered = checkCoverage(coverage);
  const results: [name: string, required: boolean, result: Result | false][] = [
    ['PlanValid', true, checkPlanValid(facts)],
    ['ActionsAccepted', true, facts.kind === 'tried' ? checkActions(facts.outcome) : NOT_CHECKED],
    ['SurvivesOutage', true, assumeDown !== undefined && checkOutage(facts)],
    ['NestedPlansReady', false, facts.kind === 'tried' && checkNestedPlans(facts.nested ?? [])],
    ['NewestDrill', false, checkNewestDrill(findNewestDrill(plan))],
    ['DrillRecent', false, maxDrillAge !== undefined && checkDrillAge(lastDrill, maxDrillAge, now)],
    ['DrillCurrent', false, facts.kind === 'tried' && checkDrillIsCurrent(lastDrill, facts.actionsDigest)],
    ['DrillWithinRTO', false, rto !== undefined && drill !== undefined && checkDrillTime(lastDrill, rto)],
    [
      DATA_WITHIN_RPO,
      findCheckedOutcome(facts)?.provesFinalSync !== true,
      rpo !== undefined && checkLag(facts),
    ],
    [
      'OldStepsDone',
      true,
      facts.kind === 'tried' && facts.owed?.[0] !== undefined && ['False', facts.owed[0]],
    ],
    // A namespace without workloads is a mistake in the check, and no reason to hold up a run.
    [WORKLOADS_COVERED, covered[0] !== 'False' || coverage?.gaps !== 0, protects !== undefined && covered],
    [EMERGENCY_READY, false, checkEmergency(facts, coverage)],
  ];
  return results.flatMap(([name, required, result]) =>
    result === false
      ? []
      : [{ name, status: result[0], required, message: cutText(result[1], MAX_MESSAGE_CHARACTERS, '…') }],
  );
}

export const findCheckedOutcome = (
  facts: ReadinessFacts,
): Extract<PreflightOutcome, { kind: 'checked' }> | undefined =>
  facts.kind === 'tried' && facts.outcome.kind === 'checked' ? facts.outcome : undefined;

export const findCoverage = (plan: DRPlan, facts: ReadinessFacts): Coverage | undefined =>
  keepKnownGaps(plan, findCheckedOutcome(facts)?.coverage);

/** A cancelled drill says nothing about the plan. */
const listDecidedDrills = ({ status }: DRPlan): DrillRecord[] =>
  (status?.drillHistory ?? []).filter(
    ({ operationType, phase }) =>
      operationType === 'Execute' && (phase === 'Succeeded' || phase === 'Failed'),
  );

export const findNewestDrill = (plan: DRPlan): DrillRecord | undefined => listDecidedDrills(plan)[0];

/** The rows of older releases have only the coverage. */
const hasRunNothing = ({ ranNothing, coverage }: DrillRecord): boolean =>
  ranNothing === true || coverage?.ran === 0;

const findLastSuccessfulDrill = (plan: DRPlan): DrillRecord | undefined =>
  listDecidedDrills(plan).find(
    (drill) => drill.phase === 'Succeeded' && drill.incomplete !== true && !hasRunNothing(drill),
  );

function checkNewestDrill(drill: DrillRecord | undefined): Result | false {
  if (drill?.phase === 'Failed')
    return ['False', `the newest drill, "${drill.name}", failed; fix the cause and run another`];
  if (drill?.incomplete === true)
    return [
      'Unknown',
      `the newest drill, "${drill.name}", left out actions whose targets a real run has in effect`,
    ];
  return (
    drill !== undefined &&
    hasRunNothing(drill) && [
      'Unknown',
      `the newest drill, "${drill.name}", ran no action that changes something`,
    ]
  );
}

function checkNestedPlans(plans: readonly NestedReadiness[]): Result | false {
  if (plans.length === 0) return false;
  const open = plans.filter(({ status }) => status !== 'True');
  const status =
    open.length === 0 ? 'True' : open.some((plan) => plan.status === 'False') ? 'False' : 'Unknown';
  return [
    status,
    (open.length === 0 ? plans : open).map(({ name, message }) => `plan "${name}": ${message}`).join('; '),
  ];
}

export const describeStepCounts = ({ passed, failed, notChecked }: StepCounts): string =>
  `${countOf(passed, 'step')} passed, ${failed} failed, ${notChecked} not checked`;

const checkPlanValid = (facts: ReadinessFacts): Result =>
  facts.kind === 'invalid'
    ? ['False', `${facts.refusal.reason}: ${facts.refusal.message}`]
    : ['True', 'the plan is valid, and its values resolve'];

function checkActions(outcome: PreflightOutcome): Result {
  if (outcome.kind === 'failed') return ['False', `${outcome.reason}: ${outcome.message}`];
  const { report, steps, notChecked } = outcome;
  const { actions, problems, findings: [first] = [] } = report;
  const total = countOf(actions, 'action');
  if (problems === 0 || first === undefined)
    return ['True', [steps && describeStepCounts(steps), notChecked].filter(Boolean).join('; ')];
  const cause = `"${first.action}" (${first.at}) with ${first.reason}: ${first.message}`;
  return ['False', `${problems} of ${total} would fail${problems === 1 ? ':' : ', first'} ${cause}`];
}

function checkOutage(facts: ReadinessFacts): Result {
  if (facts.kind === 'invalid' || facts.outcome.kind === 'failed') return NOT_CHECKED;
  const { verdict = 'Unknown', message = 'not checked' } = facts.outcome.report.outage ?? {};
  return [verdict === 'Recovers' ? 'True' : verdict === 'Unknown' ? 'Unknown' : 'False', message];
}

function checkDrillAge(drill: DrillRecord | undefined, maxAge: string, now: number): Result {
  if (drill === undefined)
    return ['False', 'no fenced drill in status.drillHistory has run actions and succeeded; run one'];
  const ageMs = now - Date.parse(drill.completionTime ?? '');
  const fact = `drill "${drill.name}" succeeded ${formatDuration(ageMs)} before this check (maxDrillAge ${maxAge})`;
  return ageMs <= (parseDuration(maxAge) ?? 0) ? ['True', fact] : ['False', `${fact}; run another`];
}

/** The drills of older releases have no digest. */
const checkDrillIsCurrent = (
  drill: DrillRecord | undefined,
  actionsDigest: string | undefined,
): Result | false =>
  drill?.actionsDigest !== undefined &&
  drill.actionsDigest !== actionsDigest && [
    'False',
    `the plan's stages or actions have changed since drill "${drill.name}" succeeded; run another`,
  ];

function checkDrillTime(drill: DrillRecord | undefined, rto: string): Result {
  if (drill === undefined) return ['Unknown', 'no successful fenced drill has measured the recovery time'];
  if (drill.measured === undefined)
    return [
      'Unknown',
      `drill "${drill.name}" has no recovery time; see its condition ObjectiveMet, and run another`,
    ];
  const fact = `drill "${drill.name}" recovered in ${drill.measured} (RTO ${rto})`;
  return [isWithinTarget(drill.measured, rto) ? 'True' : 'False', fact];
}

function checkLag(facts: ReadinessFacts): Result {
  const rpo = facts.kind === 'tried' ? facts.rpo : undefined;
  if (rpo === undefined) return NOT_CHECKED;
  const status = rpo.state === 'Met' ? 'True' : rpo.state === 'Missed' ? 'False' : 'Unknown';
  return [status, describeReplicationLag(rpo)];
}
