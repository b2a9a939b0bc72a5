/** Resolves what a task runs: the action or its custom rollback, the placeholder values, and the result of `when`. */
import { rollbackOf } from './action-defaults.js';
import { modeText } from '../order/hooks.js';
import type { RenderScope } from '../template/render.js';
import type { ActionBody, OutputViews, PassedValues } from '../snapshot/run.js';
import type { Action, ParamOverride } from '../types.js';
import { evaluateWhen } from '../when/when.js';
import { resolvePassedParams } from './passed-params.js';
import { RenderError } from '../template/render-scope.js';
import { readsPassedParameter } from '../template/references.js';
import { renderString } from '../template/render.js';

/** The fields of a task that determine how its action is rendered. */
export interface ActionView {
  run: {
    plan: { name: string };
    name: string;
    operation: 'Execute' | 'Revert';
    mode?: string;
    runMode: string;
    chain?: { name: string };
    target?: { name: string; mode?: string; chain?: { name: string } };
  };
  direction: 'forward' | 'undo';
  outputs: OutputViews;
  phases: Record<string, string>;
  overrides?: readonly ParamOverride[];
  passed?: PassedValues | undefined;
  runPhase?: string | undefined;
}

/** An action and the values for its placeholders. */
export interface ActionInScope {
  /** When undoing an action that has a custom rollback, this is the rollback as a standalone action. */
  action: Action;
  scope: RenderScope;
  custom: boolean;
  /** The action that the custom rollback undoes. */
  undoneAction?: Action;
}

/**
 * Returns the action to run (the custom rollback, if one undoes it) and the values for its placeholders.
 *
 * @throws RenderError if the action needs an output that an earlier stage has not supplied
 */
export function resolveActionScope(view: ActionView, body: ActionBody): ActionInScope {
  const { run, direction, outputs } = view;
  const rollback = direction === 'undo' ? rollbackOf(body.action) : undefined;
  const inverse = direction === 'undo' && rollback === undefined;
  const mode = modeOf(view, inverse);
  const { params, untyped, problems } = resolvePassedParams(
    withOverrides(body, view.overrides ?? []),
    view.passed,
  );
  const owner = direction === 'undo' ? (run.target ?? run) : run;
  const scope: RenderScope = {
    // The execution's mode is also a parameter. A custom rollback sees it as Rollback.
    params: rollback !== undefined && isModeGiven(view) ? { ...params, mode: modeText('Rollback') } : params,
    ...(untyped !== undefined && { untyped }),
    ...(rollback !== undefined && { insertsStructures: true }),
    ...(body.passed && { passed: body.passed }),
    ...(body.finally && { runPhase: view.runPhase ?? null }),
    planName: run.plan.name,
    // Objects being undone were named after the execution that created them, not the one that undoes them.
    executionName: (owner.chain ?? owner).name,
    // The automatic inverse renders the action as it was executed.
    operation: inverse ? 'Execute' : run.operation,
    ...(mode !== undefined && { mode: modeText(mode) }),
    outputs,
  };
  const problem = problems.find(({ isAbsent }) => !isExcused(view, body.action, scope, isAbsent));
  if (problem !== undefined) throw new RenderError('UndefinedOutput', problem.message);
  return rollback === undefined
    ? { action: body.action, scope, custom: false }
    : { action: rollback, scope, custom: true, undoneAction: body.action };
}

/** An action that its condition skips needs no values. But `has()` must not take an unusable value for an absent one. */
function isExcused(view: ActionView, { when }: Action, scope: RenderScope, isAbsent: boolean): boolean {
  if (view.direction === 'undo') return isAbsent;
  if (when === undefined || (!isAbsent && readsPassedParameter(when, scope))) return false;
  return evaluateActionWhen(when, view, scope)?.kind === 'skipped';
}

/** Applies the parameters that retries changed (O2.3). The bridge has converted them to their types. */
export const withOverrides = (body: ActionBody, overrides: readonly ParamOverride[]): ActionBody =>
  overrides.reduce(
    (merged, { params }): ActionBody => ({
      ...merged,
      params: { ...merged.params, ...params } as ActionBody['params'],
    }),
    body,
  );

/** The automatic inverse uses the mode that the action ran in. A custom rollback uses mode Rollback. */
function modeOf({ run, direction }: ActionView, inverse: boolean): string | undefined {
  if (direction === 'forward') return run.mode;
  if (!inverse) return 'Rollback';
  return run.target === undefined ? run.mode : run.target.mode;
}

/** Whether the execution being undone had a mode. */
const isModeGiven = ({ run }: ActionView): boolean =>
  (run.target === undefined ? run.mode : run.target.mode) !== undefined;

/** Evaluates an action's `when`. Returns the outcome if that ends the action, or undefined if the action should run. */
export function evaluateActionWhen(
  expression: string,
  { run, outputs, phases, runPhase }: ActionView,
  scope: RenderScope,
):
  | { kind: 'failed'; reason: string; message: string }
  | { kind: 'skipped'; reason: string; message: string }
  | undefined {
  const result = evaluateWhen(expression, {
    params: scope.params,
    untyped: scope.untyped,
    outputs,
    phases,
    ...(run.mode !== undefined && { mode: run.mode }),
    runMode: run.runMode,
    runPhase,
    operation: run.operation,
  });
  if ('error' in result)
    return { kind: 'failed', reason: result.reason ?? 'InvalidExpression', message: result.error };
  if (result.value) return undefined;
  return { kind: 'skipped', reason: 'WhenFalse', message: `when is false: ${expression.slice(0, 200)}` };
}

/** The risks that the execution accepts, and those that the plan accepts for the action. The latter also cover its undo. */
export function listAcceptedRisks(
  { accept = [] }: { accept?: readonly string[] },
  { action, undoneAction, scope }: { action: Action; undoneAction?: Action | undefined; scope: RenderScope },
): string[] {
  const planned = [...(action.accept ?? []), ...(undoneAction?.accept ?? [])];
  return [...accept, ...planned.map((entry) => renderString(entry, scope))];
}
