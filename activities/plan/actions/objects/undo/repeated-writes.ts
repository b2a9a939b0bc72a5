/**
 * Newer runs leave the undo of a repeated write to the first attempt (S5.65). What they found is restored first, so that
 * a value which someone has set between the attempts is a conflict, as it would be without the newer runs.
 */
import { idempotencyKey } from '../../../../../api/plan/naming.js';
import { effectOwnerOf } from '../../../../../workflows/plan/contract.js';
import { describeKey } from '../../../../../kube/object.js';
import type { ObjectKey } from '../../../../../kube/object.js';
import { isSameKey } from '../../../objects/objects.js';
import type { PriorState } from '../../../objects/prior.js';
import { restoreObject } from '../object-undo.js';
import { conflictEffect, conflictPolicyOf } from '../undo-conflict.js';
import type { UndoContext, UndoEffect } from '../undo-conflict.js';

export interface RepeatedWrite {
  key: ObjectKey;
  undo: () => Promise<UndoEffect>;
  /** The newer run. */
  by: string;
  isUnknown?: true;
}

/** Newest first. Without the record of a newer run, each object of the attempt is in doubt. */
export async function listRepeatedWrites(
  own: PriorState | undefined,
  context: UndoContext,
): Promise<RepeatedWrite[]> {
  const { task, priors } = context.attempt;
  const { run, at, forward } = task;
  // Only the step of a revert is sealed with this list.
  const repeats = run.operation === 'Revert' && forward?.ranIn === undefined ? (forward?.repeats ?? []) : [];
  const writes: RepeatedWrite[] = [];
  for (const { execution, round = 0, priorRef } of repeats) {
    const by = execution.name;
    const found = await priors.find(
      { namespace: run.namespace, execution: effectOwnerOf(execution), at },
      priorRef,
      {
        byDigest: true,
      },
    );
    if (!found.ok) {
      writes.push(...(own?.documents ?? []).map(({ key }) => asUnknown({ key, by }, found.message, context)));
      continue;
    }
    const forwardKey = idempotencyKey({ uid: execution.uid, at, direction: 'forward', round });
    for (const { object, ...document } of found.state?.documents ?? []) {
      if (object === null) continue;
      const after = found.state?.after.find(({ key }) => isSameKey(key, document.key));
      const undo = (): Promise<UndoEffect> =>
        restoreObject({ ...document, object }, after, { ...context, forwardKey });
      writes.push({ key: document.key, by, undo });
    }
  }
  return writes;
}

function asUnknown(
  { key, by }: Omit<RepeatedWrite, 'undo'>,
  why: string,
  context: UndoContext,
): RepeatedWrite {
  const problem = `${describeKey(key)} may have been changed before execution "${by}", whose prior state is unavailable (${why})`;
  const effect = conflictEffect(problem, context, { key, canOverwrite: true, remedy: 'restore that state' });
  return { key, by, undo: () => Promise.resolve(effect), isUnknown: true };
}

/** Undoes the newer runs' writes of an object, and then the attempt's own, which has the last word. */
export async function undoAfterRepeats(
  repeated: readonly RepeatedWrite[],
  undoOwn: () => Promise<UndoEffect>,
  { attempt }: UndoContext,
): Promise<UndoEffect> {
  let restored: { by: string; effect: UndoEffect } | undefined;
  for (const { by, undo, isUnknown } of conflictPolicyOf(attempt) === 'Overwrite' ? [] : repeated) {
    const effect = await undo();
    if (isUnknown === true || effect.kind === 'retry') return effect;
    if (effect.kind === 'undone') restored = { by, effect };
  }
  const own = await undoOwn();
  if (restored === undefined || own.kind === 'undone') return own;
  if (own.kind === 'already') return restored.effect;
  return { ...own, message: `with the values that execution "${restored.by}" found, ${own.message}` };
}
