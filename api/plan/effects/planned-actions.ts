/** The actions that a run may execute, with what is known of their parameters before it has run. */
import { rollbackOf } from '../actions/action-defaults.js';
import { drillModeOf, drillSpecOf } from '../drill/fenced.js';
import { hookOf, hookRunsInMode, isRollbackHook, modeText } from '../order/hooks.js';
import { hasNoItems, workflowSpecOf } from '../snapshot/references.js';
import { parametersAt } from '../snapshot/snapshot.js';
import type { Snapshot } from '../snapshot/snapshot-types.js';
import { collectWhenReferences } from '../template/references.js';
import type { RenderScope } from '../template/render.js';
import type { Action, Scalar, StageStatus } from '../types.js';
import { positionOf } from '../undo/undo.js';
import { evaluateWhen } from '../when/when.js';
import { UNKNOWN } from './targets.js';

export interface ComparedRun {
  name: string;
  snapshot: Snapshot;
  /** Whether to consider the action at a position. By default, all are. */
  includes?: ((position: string) => boolean) | undefined;
  /** Its rollback hooks have run. */
  isReverted?: boolean;
  /** Has the parameters that retries have changed, and the objects that the run has created. */
  stageStatuses?: readonly StageStatus[] | undefined;
}

/** An action is listed once for each set of parameters that it was tried with. */
export interface PlannedAction {
  position: string;
  action: Action;
  scope: RenderScope;
  isFinally: boolean;
}

export const hasCustomUndo = (action: Action): boolean =>
  rollbackOf(action) !== undefined || isRollbackHook(action);

export function listPlannedActions({
  name,
  snapshot,
  includes,
  isReverted,
  stageStatuses,
}: ComparedRun): PlannedAction[] {
  const { plan, mode } = snapshot;
  const names = {
    planName: plan.name,
    executionName: name,
    operation: 'Execute',
    mode: mode && modeText(mode),
  };
  return plan.spec.stages.flatMap(({ workflows, when, finally: isFinally = false }, stage) =>
    workflows.flatMap((reference, workflow) => {
      if (hasNoItems(reference) || isNeverTrue(when, snapshot)) return [];
      const { values, passed } = parametersAt(snapshot, { stage, workflow });
      const variants = [
        { ...values, ...Object.fromEntries([...passed.keys()].map((param) => [param, UNKNOWN])) },
      ];
      for (const { params } of stageStatuses?.[stage]?.workflowExecutions?.[workflow]?.paramOverrides ?? [])
        variants.push({ ...variants.at(-1), ...(params as Record<string, Scalar>) });
      const own = (workflowSpecOf(snapshot, reference)?.actions ?? [])
        .map((action, index) => ({ position: positionOf({ stage, workflow, action: index }), action }))
        .filter(({ action }) => mayRun(action, snapshot));
      const included = own.filter(({ position }) => includes?.(position) !== false);
      // A rollback hook undoes something of its whole workflow.
      const hasHooks = included.length > 0 && isReverted !== true;
      return own
        .filter((one) => included.includes(one) || (hasHooks && isRollbackHook(one.action)))
        .flatMap((one) =>
          variants.map((params) => ({ ...one, isFinally, scope: { ...names, params, outputs: {} } })),
        );
    }),
  );
}

function mayRun(action: Action, snapshot: Snapshot): boolean {
  const [drill, hook] = [drillSpecOf(snapshot), hookOf(action)];
  if (drill !== undefined && drillModeOf(action, drill) !== 'Run') return false;
  if (isRollbackHook(action)) return true;
  return (hook === undefined || hookRunsInMode(hook, snapshot.mode)) && !isNeverTrue(action.when, snapshot);
}

/** Decides only conditions on the modes, such as `runMode == "Drill"`. */
function isNeverTrue(when: string | undefined, { mode, runMode }: Snapshot): boolean {
  if (when === undefined) return false;
  const { params, outputs, phases, dynamic } = collectWhenReferences(when, '');
  if (params.size + outputs.size + phases.size + dynamic.size > 0) return false;
  const result = evaluateWhen(when, {
    params: {},
    outputs: {},
    phases: {},
    mode,
    runMode,
    operation: 'Execute',
  });
  return 'value' in result && !result.value;
}
