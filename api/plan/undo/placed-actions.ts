import { workflowLabel } from '../progress.js';
import type { ActionStatus, StageStatus } from '../types.js';
import { positionOf } from './undo.js';

/** An action of a run. */
export interface PlacedAction {
  position: string;
  name: string;
  type: string | undefined;
  /** The names of its stage, workflow and action. */
  path: string;
  status: ActionStatus;
}

export const listPlacedActions = (stages: readonly StageStatus[]): PlacedAction[] =>
  stages.flatMap(({ name: stageName, workflowExecutions = [] }, stage) =>
    workflowExecutions.flatMap((use, workflow) =>
      (use.actionStatuses ?? []).map((status, action) => ({
        position: positionOf({ stage, workflow, action }),
        name: status.name,
        type: status.type,
        status,
        path: `${stageName}/${workflowLabel(use)}/${status.name}`,
      })),
    ),
  );
