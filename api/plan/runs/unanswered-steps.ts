/** Finds the steps that a run went past without an answer from their targets (O2.12). Workflow code imports this file. */
import { TOLERATED } from '../reasons/properties.js';
import { listActionStatuses } from '../status-actions.js';
import type { ActionStatus, StageStatus } from '../types.js';

/** A Wait, a Job or a Subscription reaches a dead site through a healthy API server, so it only runs out of time. */
const NO_ANSWER: ReadonlySet<string | undefined> = new Set([
  'Unreachable',
  'Timeout',
  'TotalTimeout',
  'NotReady',
  'NoReadyCluster',
]);

/** A gateway sends these for a backend that is down. */
export const isGatewayError = (status: number | undefined): boolean => (status ?? 0) >= 502;

export const metDeadBackend = ({ outputs }: ActionStatus): boolean =>
  isGatewayError(outputs?.httpResponse?.statusCode);

export const hasFailedUnanswered = (action: ActionStatus): boolean =>
  action.phase === 'Failed' &&
  (action.unreachable !== undefined ||
    metDeadBackend(action) ||
    action.outputs?.planExecutionRef?.unanswered !== undefined ||
    [action, ...(action.clusterStatuses ?? [])].some(({ reason }) => NO_ANSWER.has(reason)));

/** Lists the actions that were tolerated or given up in an emergency, or whose nested plan has one. */
export const listPassedUnanswered = (
  stages: readonly StageStatus[] | undefined,
  runMode: string | undefined,
): ActionStatus[] =>
  listActionStatuses(stages).filter(
    (action) =>
      action.outputs?.planExecutionRef?.unanswered === 'Passed' ||
      (runMode === 'Emergency' &&
        (action.reason === TOLERATED || action.reason === 'SkippedByUser') &&
        (action.unanswered === true || action.unreachable !== undefined || metDeadBackend(action))),
  );

/** The value of `planExecutionRef.unanswered` for a nested execution. */
export function summarizeUnanswered(
  stages: readonly StageStatus[] | undefined,
  runMode: string | undefined,
): 'Passed' | 'Failed' | undefined {
  if (listPassedUnanswered(stages, runMode).length > 0) return 'Passed';
  return listActionStatuses(stages).some(hasFailedUnanswered) ? 'Failed' : undefined;
}
