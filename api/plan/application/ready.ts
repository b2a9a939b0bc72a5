/** Decides whether a failover of an application would work now (O13.8). The functions are pure. */
import type { Refusal } from '../../core/refusal.js';
import type { Condition } from '../../core/schema.js';
import { countOf } from '../../core/text.js';
import { findRecoveryReady } from '../readiness/names.js';
import type { PlanRefusal } from '../reasons.js';
import type { DRPlan } from '../types.js';
import { judgeSurveyedAge } from './data-age.js';
import { findOtherSite, findSiteState, movePlanName, runsWholeApplication } from './moves.js';
import type { DRApplication, SiteGap, SiteStatus } from './schema.js';
import { isRecent } from './sites.js';
import { INCOMPLETE_REASONS } from './survey.js';

export type ReadyVerdict = Pick<Condition, 'status' | 'reason' | 'message'>;

const MAX_NAMED = 3;

/** Of two applications with one namespace in the same cluster, only the newer is at fault. */
export function checkNamespaceClaim(
  application: DRApplication,
  all: readonly DRApplication[],
): PlanRefusal | undefined {
  const orderOf = ({ metadata }: DRApplication): string =>
    `${metadata.creationTimestamp} ${metadata.namespace}/${metadata.name}`;
  const servers = new Set(application.status?.sites?.flatMap(({ server }) => server ?? []));
  for (const other of all) {
    const namespace = other.spec.namespaces.find((name) => application.spec.namespaces.includes(name));
    if (namespace === undefined || orderOf(other) >= orderOf(application)) continue;
    if (other.status?.sites?.some(({ server = '' }) => servers.has(server)) !== true) continue;
    return {
      reason: 'NamespaceClaimed',
      message: `namespace ${namespace} belongs to the older application "${other.metadata.namespace}/${other.metadata.name}"; remove it from one of the two`,
    };
  }
  return undefined;
}

function describeGaps(gaps: readonly SiteGap[]): string {
  const more = gaps.length > MAX_NAMED ? [`and ${gaps.length - MAX_NAMED} more in status.gaps`] : [];
  return [...gaps.slice(0, MAX_NAMED).map(({ message }) => message), ...more].join('; ');
}

/**
 * @param context.fault why the application has no usable plans
 * @param context.now Unix milliseconds
 */
export function judgeApplication(
  application: DRApplication,
  { plans, fault, now }: { plans: readonly DRPlan[]; fault: Refusal | undefined; now: number },
): ReadyVerdict {
  const { move, surveyedAt, activeSite = '', inventory, held = [] } = application.status ?? {};
  const unknown = (reason: string, message: string): ReadyVerdict => ({ status: 'Unknown', reason, message });
  if (fault !== undefined) return { status: 'False', ...fault };
  if (move?.running === true) return unknown('Moving', `execution "${move.execution}" is running`);
  const problem = findInvalidPlan(plans) ?? (surveyedAt === undefined ? undefined : findProblem(application));
  if (problem !== undefined) return { status: 'False', ...problem };
  if (surveyedAt === undefined)
    return unknown('NotEvaluated', 'the sites have not been read yet, which needs Temporal and a worker');
  if (!isRecent(surveyedAt, now))
    return unknown(
      'Stale',
      `the sites have not been read since ${surveyedAt}; check that a worker is running`,
    );
  const standby = findOtherSite(application, activeSite);
  const age = judgeSurveyedAge(application, standby);
  if (age?.state === 'Missed') return { status: 'False', reason: 'RPOMissed', message: age.message };
  const name = movePlanName(application.metadata.name, standby);
  const plan = plans.find(({ metadata }) => metadata.name === name);
  const checks = plan && findRecoveryReady(plan);
  // A failure from before the last move may be about the state that it has ended, and a new evaluation is due.
  const isOutdated =
    Date.parse(plan?.status?.readiness?.evaluatedAt ?? '') < Date.parse(move?.startTime ?? '');
  if (checks?.status === 'False' && !isOutdated)
    return { status: 'False', reason: 'ChecksFailed', message: `plan "${name}": ${checks.message}` };
  // An Executed plan is not checked, which must not leave an application that was moved by hand without a verdict.
  if (
    checks?.reason !== 'PlanExecuted' &&
    (checks?.status !== 'True' || checks.observedGeneration !== plan?.metadata.generation)
  )
    return unknown('NotEvaluated', `the steps of plan "${name}" have no current readiness result`);
  if (age?.state === 'Unknown' && age.target !== undefined) return unknown('RPOUnknown', age.message);
  const kept =
    held.length === 0
      ? ''
      : `; the inventory keeps ${countOf(held.length, 'recently lost object')} for up to an hour (status.held)`;
  const workloads = countOf(inventory?.workloads.length ?? 0, 'workload');
  return {
    status: 'True',
    reason: 'ChecksPassed',
    message: `${workloads} can move from ${activeSite} to ${standby}${age === undefined ? '' : `; ${age.message}`}${kept}`,
  };
}

function findInvalidPlan(plans: readonly DRPlan[]): Refusal | undefined {
  const plan = plans.find(
    ({ metadata, status }) =>
      status?.phase === 'Invalid' && status.observedGeneration === metadata.generation,
  );
  const cause = plan?.status?.conditions?.find(({ type }) => type === 'Ready')?.message;
  return plan && { reason: 'PlanInvalid', message: `plan "${plan.metadata.name}" is Invalid: ${cause}` };
}

const describeRunning = ({ name, running = [] }: SiteStatus): string =>
  `${name} (such as ${running.join(', ')})`;

/** Two running sites come first, because they may both take writes. */
function findProblem(application: DRApplication): Refusal | undefined {
  const { metadata, spec, status: { move, activeSite, sites = [], gaps = [] } = {} } = application;
  const running = spec.sites.filter((site) => findSiteState(application, site) === 'Running');
  const either = spec.sites.map((site) => `"${movePlanName(metadata.name, site)}"`).join(' or ');
  if (running.length === 2)
    return {
      reason: 'RunsOnBoth',
      message: `it runs at both ${sites.map(describeRunning).join(' and ')}; stop the site that must not run, or add what belongs on both to spec.exclude`,
    };
  if (move?.unfinished === true)
    return {
      reason: 'MoveUnfinished',
      message: `a move has stopped halfway; continue or revert execution "${move.execution}", or run plan ${either}`,
    };
  // It comes before the outage that has caused it, so that it has an alert of its own.
  const suspended = gaps.filter(({ reason }) => reason === 'GitOpsSuspended');
  if (suspended.length > 0) return { reason: 'GitOpsSuspended', message: describeGaps(suspended) };
  const incomplete = gaps.filter(({ reason }) => INCOMPLETE_REASONS.includes(reason));
  if (incomplete[0] !== undefined) return { reason: incomplete[0].reason, message: describeGaps(incomplete) };
  if (!running.some((site) => site === activeSite || runsWholeApplication(application, site)))
    return {
      reason: 'RunsNowhere',
      message: `it runs at neither ${spec.sites.join(' nor ')}; run plan ${either}, for the site with the current data`,
    };
  if (activeSite !== undefined && running[0] !== activeSite)
    return {
      reason: 'ActiveSiteContradicted',
      message: `it runs at ${running[0]}, but its active site is ${activeSite}; run plan "${movePlanName(metadata.name, activeSite)}" or, if it is meant to stay, delete the application and create it again`,
    };
  return gaps.length === 0 ? undefined : { reason: 'HasGaps', message: describeGaps(gaps) };
}
