/** Helpers shared by the run, undo and settle steps of actions on Kubernetes objects. */
import type { Refusal } from '../../../../api/core/refusal.js';
import type { ObjectReference } from '../../../../api/core/schema.js';
import type { ActionOutputs } from '../../../../api/plan/types.js';
import { undoneUid, effectOwnerOf } from '../../../../workflows/plan/contract.js';
import type { Attempt, AttemptResult } from '../../attempt/handler.js';
import type { ObjectTask } from '../../objects/object-task.js';
import type { PriorOwner } from '../../objects/prior-secret.js';
import type { EffectBounds } from './object-effect.js';

export type ObjectHandlerOptions = EffectBounds;

/** Default timeout when waiting for finalizers (S5.55). */
export const FINALIZER_WAIT_MS = 300_000;

/** Builds an action's outputs from its object references. */
export type OutputsBuilder = (references: ObjectReference[], created: ObjectReference[]) => ActionOutputs;

/** The result for invalid input. */
export const refusalResult = (refusal: Refusal): Extract<AttemptResult, { kind: 'failed' }> => ({
  kind: 'failed',
  ...refusal,
  effect: 'None',
});

/**
 * Whether the run was started by a release without seals. Its records are verified by the digest that the run holds.
 */
export const isUnsealedRun = ({ task }: Attempt): boolean => task.run.seal === undefined;

/** The result of settling an automatic undo. The undo is idempotent, so there is nothing to find out. */
export const interruptedUndoResult = (): AttemptResult => ({
  kind: 'failed',
  reason: 'Interrupted',
  message:
    'the undo was interrupted; revert again to finish it (objects that are already undone are skipped)',
  effect: 'Unknown',
});

/** Whether an attempt is an automatic undo rather than a custom rollback. */
export const isAutomaticUndo = ({ task, custom }: Attempt): boolean =>
  task.direction === 'undo' && custom !== true;

/** The owner of the prior state that a forward run records. */
export function forwardOwner({ task }: Attempt): PriorOwner {
  const { namespace, name, uid } = task.run;
  const first = effectOwnerOf(task.run);
  return { namespace, execution: { name: first.name, uid: first.uid }, writer: { name, uid }, at: task.at };
}

/** The owner of the prior state that an undo reads. */
export function undoneOwner({ task }: Attempt): PriorOwner {
  const { namespace, target } = task.run;
  return {
    namespace,
    execution: { name: effectOwnerOf(target ?? task.run).name, uid: undoneUid(task.run) },
    at: task.at,
  };
}

/** A pod that is deleted without a grace period is gone from the API before its kubelet has stopped it. */
export function describeForcedPods(
  tasks: readonly ObjectTask[],
  deleted: readonly ObjectReference[],
): Pick<ActionOutputs, 'stopUnconfirmed'> {
  if (!tasks.some(({ operation, gracePeriodSeconds }) => operation === 'Delete' && gracePeriodSeconds === 0))
    return {};
  const pods = deleted.filter(({ kind, uid }) => kind === 'Pod' && uid !== undefined);
  return pods.length === 0
    ? {}
    : { stopUnconfirmed: pods.map(({ namespace, name }) => `pod ${namespace}/${name}`) };
}
