/** One-line descriptions of a run's measurements. Each is undefined if the run has no such measurement. */
import { parseRequestRecords } from '../../core/request-records.js';
import { printable } from '../../core/text.js';
import { REQUESTS_ANNOTATION } from '../steering/request.js';
import type { DRPlanExecution, DRPlanExecutionStatus, DrillFence } from '../types.js';

export function describeRecoveryPoint({ objectives }: DRPlanExecutionStatus): string | undefined {
  if (objectives?.rpo === undefined) return undefined;
  const { state, target, measured, message = 'the lag is unknown' } = objectives.rpo;
  return `${state}: ${measured === undefined ? message : `replication lag ${measured}`}${target === undefined ? '' : `, target ${target}`}`;
}

export const describeDrillCoverage = ({
  drillCoverage: coverage,
}: DRPlanExecutionStatus): string | undefined =>
  coverage && `${coverage.ran} ran, ${coverage.dryRun} checked by dry run, ${coverage.skipped} skipped`;

export function describeCleanUp({ conditions, holdUntil }: DRPlanExecutionStatus): string | undefined {
  if (holdUntil !== undefined) return `starts at ${holdUntil}`;
  const condition = conditions?.find(({ type }) => type === 'CleanedUp');
  return condition && [condition.reason, condition.message].filter((part) => part !== '').join(': ');
}

export const describePreflight = ({ preflight }: DRPlanExecutionStatus): string | undefined =>
  preflight &&
  `${preflight.accepted} accepted, ${preflight.warnings} with warnings, ${preflight.problems} would fail, ${preflight.untried} not tried`;

/** Names the requests that admission has accepted and the run has not answered, so that they are not made twice (O1.5). */
export function describeOpenRequests({ metadata, status }: DRPlanExecution): string {
  const answered = new Set(status?.interventions?.map(({ id }) => id));
  return parseRequestRecords(metadata.annotations?.[REQUESTS_ANNOTATION])
    .filter(({ id }) => !answered.has(id))
    .map(({ verb, user }) => `${verb} by ${user}`)
    .join(', ');
}

/** Lists what a fence allows, on one line. */
export function describeFence(fence: DrillFence): string {
  const parts = Object.entries(fence).flatMap(([field, entries]) =>
    entries.length === 0 ? [] : [`${field} ${entries.join(', ')}`],
  );
  return parts.length === 0 ? 'allows no writes' : printable(parts.join('; '));
}
