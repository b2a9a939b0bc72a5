/** The actions in a run's status, in the order of the plan. Workflow code imports this file. */
import type { ActionStatus, StageStatus } from './types.js';

export const flatMapActions = <T>(
  stages: readonly StageStatus[],
  map: (action: ActionStatus, position: string, stage: StageStatus) => T | T[],
): T[] =>
  stages.flatMap((stage, s) =>
    (stage.workflowExecutions ?? []).flatMap(({ actionStatuses = [] }, w) =>
      actionStatuses.flatMap((action, a) => map(action, `${s}/${w}/${a}`, stage)),
    ),
  );

export const listActionStatuses = (stages: readonly StageStatus[] = []): ActionStatus[] =>
  stages.flatMap((stage) => stage.workflowExecutions ?? []).flatMap((use) => use.actionStatuses ?? []);

export const listActiveActions = (stages: readonly StageStatus[] = []): ActionStatus[] =>
  listActionStatuses(stages.filter(isRunning)).filter(isRunning);

const isRunning = ({ phase }: { phase: string }): boolean => phase === 'Running';

export const mapStageActions = (
  stage: StageStatus,
  change: (action: ActionStatus, at: { workflow: number; action: number }) => ActionStatus,
): StageStatus => ({
  ...stage,
  ...(stage.workflowExecutions && {
    workflowExecutions: stage.workflowExecutions.map((use, workflow) => {
      const actionStatuses = use.actionStatuses?.map((own, action) => change(own, { workflow, action }));
      return actionStatuses === undefined ? use : { ...use, actionStatuses };
    }),
  }),
});
