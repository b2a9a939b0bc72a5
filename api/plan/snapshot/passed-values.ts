/** Reads the outputs that stages pass on from the status of a run (S12.2, S12.4). Workflow code imports this file. */
import { isRollbackHook } from '../order/hooks.js';
import { findActionStatus } from '../progress.js';
import type { ActionStatus, StageStatus } from '../types.js';
import { mayHaveSucceeded } from '../undo/action-effect.js';
import type { ActionInput, PassedValues, StageInput } from './run.js';

/** @param own the status of the reader. The values that it has recorded take precedence. */
export function readPassedValues(
  { passedFrom = [], runPhase, hookType }: Pick<ActionInput, 'passedFrom' | 'runPhase' | 'hookType'>,
  own: ActionStatus | undefined,
  stages: readonly StageStatus[],
): PassedValues {
  // A source that was repeated without success still shows its earlier values. Only a clean-up may act on those.
  const cleansUp = runPhase !== undefined || isRollbackHook({ hookType });
  const current = passedFrom.flatMap(({ param, at, name }): [string, PassedValues[string]][] => {
    const source = at && findActionStatus(stages, at);
    const { values = {} } = source?.outputs ?? {};
    const mayHaveResult = source !== undefined && mayHaveSucceeded(source);
    if (Object.hasOwn(values, name) && (mayHaveResult || cleansUp))
      return [[param, { value: values[name] ?? undefined }]];
    return mayHaveResult ? [] : [[param, {}]];
  });
  return { ...Object.fromEntries(current), ...(own?.passed as PassedValues | undefined) };
}

/** Gives the actions of a stage what they read from the rest of the run, to run them or to undo them. */
export function withPassedValues(stage: StageInput, stages: readonly StageStatus[]): StageInput {
  const { runPhase, workflowExecutions } = stages[stage.index] ?? {};
  const ending = runPhase === undefined ? {} : { runPhase };
  const workflows = stage.workflows.map((use, workflow) => ({
    ...use,
    actions: use.actions.map((input, action) => ({
      ...input,
      ...ending,
      ...(input.passedFrom && {
        passed: readPassedValues(
          { ...input, ...ending },
          workflowExecutions?.[workflow]?.actionStatuses?.[action],
          stages,
        ),
      }),
    })),
  }));
  return { ...stage, ...ending, workflows };
}
