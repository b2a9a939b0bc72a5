/** The steps that an Emergency run has tolerated, and that are still to be done (S9.9). */
import { hasUndoBegun } from '../continuation.js';
import { withoutFinally } from '../progress.js';
import { TOLERATED } from '../reasons/properties.js';
import type { ActionStatus, DRPlanExecution, DRPlanExecutionStatus } from '../types.js';
import { isFinished, isPassive } from '../undo/action-effect.js';
import { listPlacedActions } from '../undo/placed-actions.js';

/** The entry of `repeatActions` for `--owed`. Only the bridge has the snapshot, which shows the steps that it stands for. */
export const OWED_STOPS = '*';

/** Follows a printed `--owed`, where the snapshot is not at hand. */
export const OTHER_WRITES = 'it lists any other write, for which you add --repeat or --skip';

/** The command that does the stops which an execution owes, in quotes. */
export const formatOwedCommand = ({ name, namespace }: DRPlanExecution['metadata']): string =>
  `"drover continue ${name} --owed --reason TEXT -n ${namespace}"`;

export const repeatsOwedStops = ({ repeatActions }: DRPlanExecution['spec']): boolean =>
  repeatActions?.includes(OWED_STOPS) === true;

export interface OwedStep {
  /** `drover continue --repeat` takes this or the position. */
  path: string;
  position: string;
  /** Why the step is not done, as a phrase. */
  reason: string;
}

/** Whether the execution continues a recovery that had already succeeded. */
export const isCatchUp = ({ continues }: DRPlanExecutionStatus = {}): boolean =>
  continues?.parts.some(({ phase }) => phase === 'Succeeded') === true;

/** A catch-up that fails leaves its recovery in service. */
export const hasRecovered = ({ status }: DRPlanExecution): boolean =>
  status?.phase === 'Succeeded' || isCatchUp(status);

/**
 * Only the last execution of a recovery owes steps, also if it is a catch-up that is running or has failed. A nested
 * execution lists its own.
 *
 * @param execution the whole object, because a stub has no stages
 */
export function listOwedSteps(execution: DRPlanExecution): OwedStep[] {
  const { spec, status = {} } = execution;
  if (spec.operationType !== 'Execute' || spec.runMode !== 'Emergency') return [];
  if (status.phase !== 'Succeeded' && !isCatchUp(status)) return [];
  if ((status.continuedBy ?? status.reversedBy) !== undefined || hasUndoBegun(execution)) return [];
  return listPlacedActions(status.stageStatuses ?? [])
    .filter((action) => isOwed(action.status))
    .map(({ path, position, status: { message, reason, phase } }) => ({
      path,
      position,
      reason: message ?? reason ?? `it is ${phase}`,
    }));
}

/** A Wait, a message, a clean-up and a deletion that lacked consent are no stops (S9.24). */
export function summarizeOwedSteps(execution: DRPlanExecution): 'stops' | 'others' | undefined {
  if (listOwedSteps(execution).length === 0) return undefined;
  const hasStop = listPlacedActions(withoutFinally(execution.status?.stageStatuses ?? [])).some(
    ({ status }) => isOwed(status) && !isPassive(status) && status.outputs?.unaccepted === undefined,
  );
  return hasStop ? 'stops' : 'others';
}

/** In a recovery that has succeeded, only a catch-up leaves an action unfinished. */
export const isOwed = (action: ActionStatus): boolean => action.reason === TOLERATED || !isFinished(action);
