import type { StageStatus } from '../../../api/plan/types.js';
import type { StageUpdate, WorkflowChange } from '../contract/updates.js';

/**
 * Tracks a stage's changes since its last update. An update carries only the changes, because sending the whole status
 * would make the history grow quadratically with the number of actions.
 */
export interface StageChanges {
  /** Marks a workflow as changed, and optionally one of its actions. */
  mark: (workflow: number, action?: number) => void;
  /** Returns and clears the changes. Nothing is lost, because an update is retried until it is in status. */
  take: () => StageUpdate;
}

/** @param status the stage's status, which the caller mutates in place */
export function trackStageChanges(index: number, status: StageStatus): StageChanges {
  const changed = new Map<number, Set<number>>();
  return {
    mark: (workflow, action) => {
      const actions = changed.get(workflow) ?? new Set<number>();
      if (action !== undefined) actions.add(action);
      changed.set(workflow, actions);
    },
    take: () => {
      const changes = [...changed].flatMap(([w, actions]): WorkflowChange[] => {
        const workflow = status.workflowExecutions?.[w];
        if (workflow === undefined) return [];
        const { actionStatuses, ...shell } = workflow;
        return [
          {
            index: w,
            status: shell,
            actions: [...actions].flatMap((a) => {
              const action = actionStatuses?.[a];
              return action === undefined ? [] : [{ index: a, status: action }];
            }),
          },
        ];
      });
      changed.clear();
      return { index, status: withoutWorkflows(status), changes };
    },
  };
}

export function withoutWorkflows(status: StageStatus): StageStatus {
  const { workflowExecutions: _, ...shell } = status;
  return shell;
}
