/** Turns the facts of an evaluation into the checks of `status.readiness` (O5.2). */
import { formatDuration, parseDuration } from '../../../api/core/duration.js';
import type { Refusal } from '../../../api/core/refusal.js';
import { cutText } from '../../../api/core/text.js';
import { isWithinTarget } from '../../../api/plan/objectives/measured.js';
import type { DrillRecord } from '../../../api/plan/schema/plan.js';
import type { ReadinessCheck } from '../../../api/plan/schema/readiness.js';
import type { DRPlan } from '../../../api/plan/types.js';
import type { PreflightOutcome } from '../../../workflows/plan/contract-preflight.js';
import { describeReplicationLag } from '../objectives/projection.js';
import type { RpoStatus } from '../objectives/replication-lag.js';

/** What an evaluation has found out. */
export type ReadinessFacts =
  /** A run would not start. */
  | { kind: 'invalid'; refusal: Refusal }
  | { kind: 'tried'; outcome: PreflightOutcome; rpo: RpoStatus | undefined };

type Result = [status: ReadinessCheck['status'], message: string];

const MAX_MESSAGE_CHARACTERS = 2000;
const NOT_CHECKED: Result = ['Unknown', 'not checked, because a run would not start'];

/** @param now Unix milliseconds */
export function buildReadinessChecks(plan: DRPlan, facts: ReadinessFacts, now: number): ReadinessCheck[] {
  const { readiness, objectives, drill } = plan.spec;
  const { maxDrillAge, assumeDown } = readiness ?? {};
  const { rto, rpo } = objectives ?? {};
  const lastDrill = findLastSuccessfulDrill(plan);
  const results: [name: string, required: boolean, result: Result | false][] = [
    ['PlanValid', true, checkPlanValid(facts)],
    ['ActionsAccepted', true, facts.kind === 'tried' ? checkActions(facts.outcome) : NOT_CHECKED],
    ['SurvivesOutage', true, assumeDown !== undefined && checkOutage(facts)],
    ['DrillRecent', false, maxDrillAge !== undefined && checkDrillAge(lastDrill, maxDrillAge, now)],
    ['DrillWithinRTO', false, rto !== undefined && drill !== undefined && checkDrillTime(lastDrill, rto)],
    ['DataWithinRPO', false, rpo !== undefined && checkLag(facts)],
  ];
  return results.flatMap(([name, required, result]) =>
    result === false
      ? []
      : [{ name, status: result[0], required, message: cutText(result[1], MAX_MESSAGE_CHARACTERS, '…') }],
  );
}

export const findLastSuccessfulDrill = ({ status }: DRPlan): DrillRecord | undefined =>
  status?.drillHistory?.find(
    ({ operationType, phase }) => operationType === 'Execute' && phase === 'Succeeded',
  );

const checkPlanValid = (facts: ReadinessFacts): Result =>
  facts.kind === 'invalid'
    ? ['False', `${facts.refusal.reason}: ${facts.refusal.message}`]
    : ['True', 'a Planned run would start'];

function checkActions(outcome: PreflightOutcome): Result {
  if (outcome.kind === 'failed') return ['False', `${outcome.reason}: ${outcome.message}`];
  const { actions, problems, warnings, untried, findings: [first] = [] } = outcome.report;
  const total = `${actions} ${actions === 1 ? 'action' : 'actions'}`;
  if (problems === 0 || first === undefined)
    return ['True', `no problem in ${total}; ${warnings} with a warning, ${untried} not tried`];
  const cause = `"${first.action}" (${first.at}) with ${first.reason}: ${first.message}`;
  return ['False', `${problems} of ${total} would fail${problems === 1 ? ':' : ', first'} ${cause}`];
}

function checkOutage(facts: ReadinessFacts): Result {
  if (facts.kind === 'invalid' || facts.outcome.kind === 'failed') return NOT_CHECKED;
  const { verdict = 'Unknown', message = 'not checked, because the worker is of an older release' } =
    facts.outcome.report.outage ?? {};
  return [verdict === 'Recovers' ? 'True' : verdict === 'Unknown' ? 'Unknown' : 'False', message];
}

function checkDrillAge(drill: DrillRecord | undefined, maxAge: string, now: number): Result {
  if (drill === undefined) return ['False', 'no fenced drill in status.drillHistory has succeeded; run one'];
  const ageMs = now - Date.parse(drill.completionTime ?? '');
  const fact = `drill "${drill.name}" succeeded ${formatDuration(ageMs)} before this check (maxDrillAge ${maxAge})`;
  return ageMs <= (parseDuration(maxAge) ?? 0) ? ['True', fact] : ['False', `${fact}; run another`];
}

function checkDrillTime(drill: DrillRecord | undefined, rto: string): Result {
  if (drill?.measured === undefined)
    return ['Unknown', 'no successful fenced drill has measured the recovery time'];
  const fact = `drill "${drill.name}" recovered in ${drill.measured} (RTO ${rto})`;
  return [isWithinTarget(drill.measured, rto) ? 'True' : 'False', fact];
}

function checkLag(facts: ReadinessFacts): Result {
  const rpo = facts.kind === 'tried' ? facts.rpo : undefined;
  if (rpo === undefined) return NOT_CHECKED;
  const status = rpo.state === 'Met' ? 'True' : rpo.state === 'Missed' ? 'False' : 'Unknown';
  return [status, describeReplicationLag(rpo)];
}
