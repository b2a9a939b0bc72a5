/**
 * The undo of a step after a Failover, such as a DNS change, sends clients to the old site. It must not begin before the
 * applications can return there (S14.8). Workflow code imports this file.
 */
import type { UndoStageInput, UndoStep } from '../snapshot/run.js';
import type { ActionOutputs } from '../types.js';
import { restoresState } from './missing-undo.js';
import { positionOf } from './undo.js';

/** A Failover action, or without `priorRef` a Plan action, whose run may have one. */
export interface AwaitedStep extends Pick<ActionOutputs, 'priorRef'> {
  at: string;
  /** Another step is undone before it. */
  isPreceded: boolean;
}

/** The undo of a move waits for its own peer, and takes no clients away from other applications. */
export const mayRedirectClients = (step: UndoStep): boolean =>
  restoresState(step) && !['Failover', 'Relocate'].includes((step.input.rollback ?? step.input).type);

/** @param isPreceded whether a parent run or a newer attempt undoes something before this run */
export function listAwaitedSteps(undo: readonly UndoStageInput[], isPreceded: boolean): AwaitedStep[] {
  const steps = undo.flatMap((stage) => stage.steps);
  const first = steps.findIndex(mayRedirectClients);
  return steps.flatMap(({ at, input, forward, hook }, index): AwaitedStep[] => {
    if (hook === true || input.rollback !== undefined) return [];
    const own = { at: positionOf(at), isPreceded: isPreceded || (first !== -1 && first < index) };
    if (input.type === 'Plan') return [own];
    const { priorRef } = forward.outputs ?? {};
    return input.type === 'Failover' && own.isPreceded && priorRef !== undefined
      ? [{ ...own, priorRef }]
      : [];
  });
}
