/** A plan may go on after a failure, but not past an approval that nobody has given (O2.4). */
import { isTerminalItem } from '../../../api/core/phase.js';
import { endsWorkflow, needsApprovers } from '../../../api/plan/steering/targets.js';
import type { ActionStatus, WorkflowExecutionStatus } from '../../../api/plan/types.js';
import { isFinished } from '../../../api/plan/undo/action-effect.js';
import type { Cause } from '../../core/outcome.js';
import { isPatched } from '../../core/patches.js';

export const lacksApproval = (action: ActionStatus): boolean =>
  needsApprovers(action) &&
  isTerminalItem(action.phase) &&
  !isFinished(action) &&
  isPatched('approvals-bind');

/** Whether a workflow has failed without an approval that the steps after it rely on. */
export const isClosedGate = ({ actionStatuses = [] }: WorkflowExecutionStatus): boolean =>
  actionStatuses.some(
    (action, index) => needsApprovers(action) && endsWorkflow(actionStatuses, index) && lacksApproval(action),
  );

export const WITHOUT_APPROVAL: Cause = {
  reason: 'DependencyFailed',
  message: 'an earlier approval was not given',
};
