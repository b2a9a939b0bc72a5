/** Finds in a status the actions whose objects can be read back (S14.1). */
import type { ActionStatus, StageStatus } from '../types.js';
import { isPassive, mayHaveEffect } from '../undo/action-effect.js';
import { positionOf } from '../undo/undo.js';
import type { WritingAction } from './types.js';

/** A Job and a placement also record objects, but what they do is not in those. */
const OBJECT_TYPES: ReadonlySet<string | undefined> = new Set([
  'KubernetesResource',
  'Localization',
  'Globalization',
  'HelmChart',
  'Subscription',
  'Workloads',
]);

export const isObjectType = (type: string | undefined): boolean => OBJECT_TYPES.has(type);

export const writesObjects = (action: ActionStatus): boolean =>
  OBJECT_TYPES.has(action.type) && mayHaveEffect(action);

/** A request, Job, command or the like. A nested execution has actions of its own. */
export const hasUnreadableEffect = (action: ActionStatus): boolean =>
  mayHaveEffect(action) && !isPassive(action) && action.type !== 'Plan' && !OBJECT_TYPES.has(action.type);

/** @param stages with their outputs expanded */
export function listWritingActions(
  execution: string,
  stages: readonly StageStatus[],
  undone: readonly string[] = [],
): { action: WritingAction; status: ActionStatus }[] {
  const undonePositions = new Set(undone);
  return stages.flatMap(({ workflowExecutions = [], finally: isFinally }, stage) =>
    workflowExecutions.flatMap(({ actionStatuses = [], paramOverrides }, workflow) =>
      actionStatuses.flatMap((status, index) => {
        if (!writesObjects(status)) return [];
        const at = positionOf({ stage, workflow, action: index });
        const action: WritingAction = {
          execution,
          at,
          name: status.name,
          priorRef: status.outputs?.priorRef,
          created: status.outputs?.created,
          overrides: paramOverrides?.slice(0, status.overrides ?? 0),
          isUnfinished: status.phase !== 'Succeeded' || undefined,
          staysInEffect: isFinally === true || undefined,
          isUndone: undonePositions.has(at) || undefined,
        };
        return [{ action, status }];
      }),
    ),
  );
}
