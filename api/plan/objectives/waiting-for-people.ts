import { listActionStatuses } from '../status-actions.js';
import type { DRPlanExecutionStatus } from '../types.js';

/** Unix milliseconds. A wait that has not ended has no valid `end`. */
interface Interval {
  start: number;
  end: number;
}

const interval = (start = '', end = ''): Interval => ({ start: Date.parse(start), end: Date.parse(end) });

/**
 * Returns how many milliseconds of a window the run spent waiting for a user: the union of its pauses, waiting
 * failures and approvals (O6.2).
 */
export function sumWaitingForPeople(status: DRPlanExecutionStatus, window: Interval): number {
  const { approval, interventions = [] } = status;
  const waits = [
    ...(approval === undefined ? [] : [{ ...interval('', approval.decisionTime), start: window.start }]),
    ...interventions
      .filter(({ result }) => result === 'Applied')
      .map(({ waitingSince, time }) => interval(waitingSince, time)),
    ...listPauses(status),
    ...listApprovals(status),
  ].filter(({ start }) => !Number.isNaN(start));
  let [total, covered] = [0, window.start];
  for (const { start, end } of waits.sort((a, b) => a.start - b.start)) {
    const until = Number.isNaN(end) ? window.end : Math.min(end, window.end);
    total += Math.max(0, until - Math.max(start, covered));
    covered = Math.max(covered, until);
  }
  return total;
}

function listPauses({ interventions = [] }: DRPlanExecutionStatus): Interval[] {
  const pauses: Interval[] = [];
  let since: string | undefined;
  for (const { verb, result, time } of interventions) {
    if (result !== 'Applied') continue;
    if (verb === 'pause') since ??= time;
    if (verb !== 'resume') continue;
    pauses.push(interval(since, time));
    since = undefined;
  }
  return [...pauses, interval(since)];
}

const listApprovals = ({ stageStatuses = [] }: DRPlanExecutionStatus): Interval[] =>
  listActionStatuses(stageStatuses)
    .filter(({ type }) => type === 'Approval')
    .flatMap((action) => [...(action.earlierAttempts ?? []), action])
    .map(({ startTime, completionTime }) => interval(startTime, completionTime));
