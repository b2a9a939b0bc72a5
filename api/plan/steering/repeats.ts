/** The rules for running an action again that has succeeded. A retry and a continuation share them (O2.11, S9.8). */
import type { Refusal } from '../../core/refusal.js';
import type { ActionInput } from '../snapshot/run.js';
import type { ActionStatus, WorkflowExecutionStatus } from '../types.js';
import { isPassive, mayHaveEffect } from '../undo/action-effect.js';
import type { SteerArguments } from './request.js';
import { undoNeedsOutputsOf } from '../undo/needed-outputs.js';

export const isHarmlessInput = (input: ActionInput): boolean => input.harmless === true || isPassive(input);

/** Completes the sentence `is "promote", …` if an action cannot run again after its success. */
export function refuseRepeat(input: ActionInput): string | undefined {
  if (input.type === 'Approval') return 'an Approval, which only its approvers can pass';
  return input.perCluster === undefined || isHarmlessInput(input)
    ? undefined
    : 'which has succeeded, and a per-cluster action never runs twice in a cluster; leave it out';
}

export interface RetriedWorkflow {
  inputs: readonly ActionInput[];
  status: WorkflowExecutionStatus;
  usesParameter: (action: number, name: string) => boolean;
}

/** Checks what only the snapshot shows about the actions that a retry repeats. `findSteerTarget` checks their state. */
export function checkRetryRepeats(
  workflow: RetriedWorkflow,
  args: SteerArguments,
): { hasWrite: boolean } | Refusal {
  const repeated = [...workflow.inputs.entries()].filter(([, { name }]) => args.repeat?.includes(name));
  for (const [, input] of repeated) {
    const why = refuseRepeat(input);
    if (why !== undefined) return { reason: 'InvalidRequest', message: `repeat has "${input.name}", ${why}` };
  }
  const writes = repeated.filter(([, input]) => !isHarmlessInput(input));
  for (const [index, { name }] of writes) {
    const doubt = findUndoDoubt(workflow, name, args) ?? findParameterDoubt(workflow, index, args);
    if (doubt !== undefined) return { reason: 'EffectInDoubt', message: `action "${name}" ${doubt}` };
  }
  if (writes.length > 0 && args.reason === undefined)
    return {
      reason: 'InvalidRequest',
      message: 'reason is missing; repeating a write needs a reason for the audit trail',
    };
  return { hasWrite: writes.length > 0 };
}

function findUndoDoubt(
  { inputs, status: { actionStatuses = [] } }: RetriedWorkflow,
  source: string,
  { repeat = [] }: SteerArguments,
): string | undefined {
  const isKept = (action: ActionStatus | undefined): boolean =>
    action !== undefined &&
    action.phase !== 'Failed' &&
    !repeat.includes(action.name) &&
    mayHaveEffect(action);
  const reader = inputs.find(
    (input, index) => isKept(actionStatuses[index]) && undoNeedsOutputsOf(input, source),
  );
  return (
    reader &&
    `cannot be repeated alone, because the undo of "${reader.name}" needs its outputs; repeat that too`
  );
}

/** The changes of earlier retries also apply to an action that runs again. */
function findParameterDoubt(
  { status: { paramOverrides = [], actionStatuses }, usesParameter }: RetriedWorkflow,
  index: number,
  { params = {}, force }: SteerArguments,
): string | undefined {
  const missed = paramOverrides.slice(actionStatuses?.[index]?.overrides ?? 0).map((one) => one.params);
  const changed = [params, ...missed].flatMap(Object.keys).find((name) => usesParameter(index, name));
  return changed === undefined || force === true
    ? undefined
    : `took effect with another value of parameter "${changed}", and an undo covers only the last attempt; check what it did, then repeat the request with --force, or "force": true in the annotation`;
}
