/** The automatic undo of a Job deletes it, which does not reverse what it did. Workflow code imports this file. */
import type { Action } from '../types.js';

/** The reason of such an undo step. Also that of `FullyReverted` and `RolledBack`, if nothing else remains. */
export const WORK_NOT_UNDONE = 'WorkNotUndone';

export const JOB_WORK_ADVICE = 'add a rollback to the action, or set job.readOnly if the Job changes nothing';

export const leavesJobWork = ({ type, job, rollback }: Action): boolean =>
  type === 'Job' && job !== undefined && job.readOnly !== true && (rollback ?? undefined) === undefined;
