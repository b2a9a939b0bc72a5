import { ANNOTATIONS, FIELD_MANAGER, LABELS } from '../../../../api/core/group.js';
import { MAX_ACCEPT_ENTRIES } from '../../../../api/plan/consent.js';
import {
  isMarkedWithoutUndo,
  isRequestKind,
  ROLLBACK_ADVICE,
  WORK_NOT_UNDONE,
} from '../../../../api/plan/undo/job-work.js';
import { positionOf } from '../../../../api/plan/undo/undo.js';
import { describeKey } from '../../../../kube/object.js';
import { idempotencyKey } from '../../../../api/plan/naming.js';
import { keyOf } from '../../../../kube/client.js';
import type { KubeObject, ObjectKey } from '../../../../kube/object.js';
import { undoesRestoredRun } from '../../../../workflows/plan/contract.js';
import type { Attempt, AttemptResult } from '../../attempt/handler.js';
import { isMarkedBy, isMarkedSince } from '../../objects/marks.js';
import type { ObjectTask } from '../../objects/object-task.js';
import { isSameKey, keyFromReference, getObjectIfServed } from '../../objects/objects.js';
import type { PriorState } from '../../objects/prior.js';
import { refusalResult, undoneOwner } from './object-action.js';
import type { EffectBounds } from './object-effect.js';
import { objectErrorToResult } from './object-errors.js';
import { restoreObject } from './object-undo.js';
import { deleteCreatedObject } from './undo/delete-created.js';
import { waitForDeletedWorkloads } from './undo/deleted-workloads.js';
import { withOwnersLast } from './undo/recreate.js';
import { listRepeatedWrites, undoAfterRepeats, type RepeatedWrite } from './undo/repeated-writes.js';
import { verifyUndo } from './undo/verify-undo.js';
import { isEffectUnknown, leaveToOtherRun, unmarkedEffect } from './undo-conflict.js';
import type { UndoContext, UndoEffect } from './undo-conflict.js';
import { restoreFieldOwners } from './owner-restore.js';
import { findDeletedByOthers } from './selected-deletions.js';
import { inOtherCluster } from '../../attempt/other-cluster.js';
import { nameBatch, runInBatches } from './batches.js';

export interface UndoOptions {
  bounds: EffectBounds;
  /** Renders the forward action's tasks. Called only if the action ended without reporting what it did. */
  forwardTasks: () => Promise<ObjectTask[]>;
  beforeDelete?: (object: KubeObject) => Promise<string | undefined>;
  /** Called with the prior object before an undo restores it. Returning an effect blocks the restore. */
  beforeRestore?: (object: KubeObject) => Promise<UndoEffect | undefined>;
}

type Step = (() => Promise<UndoEffect>) & { batch?: string | undefined };

/** Undoes the forward run in reverse order, stopping at the first object that cannot be undone. */
export async function undoObjectTasks(attempt: Attempt, options: UndoOptions): Promise<AttemptResult> {
  const { task } = attempt;
  const { ranIn, leftIn } = task.forward ?? {};
  // The objects from before a repeat have the same mark, but the prior state is that of the new ones.
  if (ranIn !== undefined && leftIn !== undefined)
    return inOtherCluster(ranIn, `nothing was changed, because it also ran in cluster ${leftIn.join(', ')}`);
  const recorded = await loadRecordedState(attempt);
  if (!recorded.ok) return refusalResult(recorded);
  // The other site may come back, and an object that is created here would be a second copy of what ran there.
  if (
    ranIn !== undefined &&
    recorded.state?.documents.some(({ operation }) => operation === 'Delete') === true
  )
    return inOtherCluster(ranIn, 'nothing was created');
  const context: UndoContext = {
    attempt,
    forwardKey: idempotencyKey({
      uid: undoneOwner(attempt).execution.uid,
      at: task.at,
      direction: 'forward',
      round: task.forward?.round ?? 0,
    }),
    finalizerWaitMs: options.bounds.finalizerWaitMs,
    beforeDelete: options.beforeDelete,
    deletedWorkloads: [],
    awaitedPods: [],
  };
  const repeated = await listRepeatedWrites(recorded.state, context);
  const isOwn = ({ key }: RepeatedWrite): boolean =>
    recorded.state?.documents.some((one) => isSameKey(one.key, key)) === true;
  const steps: Step[] = [
    ...buildRestoreSteps(await withDeletedByOthers(recorded.state, attempt), repeated, context, options),
    ...withWaitForPods(await buildDeleteSteps(recorded.state, context, options), context),
    // A selector can find more objects in a newer run.
    ...repeated.flatMap((one) => (isOwn(one) ? [] : one.undo)).reverse(),
  ];
  const isRecordMissing =
    recorded.state === undefined && !forwardSucceeded(attempt) && undoesRestoredRun(task.run);
  const doubt = isRecordMissing ? await findUnrecordedWrite(attempt, options) : undefined;
  if (doubt !== undefined) {
    const message = `not undone: ${doubt}, and the backup has no prior state of it; restore it by hand`;
    return { kind: 'skipped', reason: 'MayHaveRun', message };
  }
  if (steps.length === 0) {
    return {
      kind: 'skipped',
      reason: 'NothingToUndo',
      message: 'the action left nothing to undo',
    };
  }
  return withVerification(
    withWorkNotUndone(await runUndoSteps(steps.reverse(), context), attempt),
    recorded.state,
    attempt,
  );
}

/** The first deletion runs last. The wait follows it, because the steps that restore objects may start another workload. */
function withWaitForPods([first, ...rest]: readonly Step[], context: UndoContext): Step[] {
  if (first === undefined) return [];
  const deleteAndWait: Step = async () => {
    const effect = await first();
    if (effect.kind === 'failed' || effect.kind === 'retry') return effect;
    return (await waitForDeletedWorkloads(context)) ?? effect;
  };
  return [deleteAndWait, ...rest];
}

/** The requests of a fenced drill work only on what the drill discards. */
function withWorkNotUndone(result: AttemptResult, { task, action }: Attempt): AttemptResult {
  const request = isMarkedWithoutUndo(action)
    ? undefined
    : task.forward?.outputs?.created?.find(isRequestKind);
  if (result.kind !== 'succeeded' || request === undefined || task.run.fence !== undefined) return result;
  const message = `${result.message}, but the work of the ${request.kind} is not undone; ${ROLLBACK_ADVICE}`;
  return { ...result, reason: WORK_NOT_UNDONE, message };
}

/** Objects in another cluster cannot be verified from here. */
async function withVerification(
  result: AttemptResult,
  state: PriorState | undefined,
  attempt: Attempt,
): Promise<AttemptResult> {
  if (state === undefined || (result.kind !== 'succeeded' && result.kind !== 'skipped')) return result;
  if (attempt.task.forward?.ranIn !== undefined) return result;
  try {
    return await verifyUndo(result, state, attempt);
  } catch (error) {
    return objectErrorToResult(error, undefined, attempt, 'Done');
  }
}

/** A backup lacks what was recorded after it. Only a write that leaves a mark can then be ruled out. */
async function findUnrecordedWrite(
  attempt: Attempt,
  { forwardTasks }: UndoOptions,
): Promise<string | undefined> {
  if (attempt.action.resource?.selector !== undefined) return 'a selected object may have been changed';
  for (const { object, operation, subresource } of await forwardTasks()) {
    if (operation === 'Create') continue;
    const found = await getObjectIfServed(attempt.kube, keyOf(object), attempt.signal);
    const isMarked = found?.metadata.labels?.[LABELS.execution] !== undefined;
    if (isMarked || operation === 'Delete' || subresource !== undefined)
      return `${describeKey(keyOf(object))} may have been changed`;
  }
  return undefined;
}

/**
 * After a custom rollback, returns the fields that it set back to their former managers.
 *
 * @returns notes on the objects for which that was not possible
 */
export async function restoreOwnersAfterRollback(
  tasks: readonly ObjectTask[],
  attempt: Attempt,
): Promise<string[]> {
  if (attempt.custom !== true || attempt.task.forward?.outputs?.priorRef === undefined) return [];
  const recorded = await loadRecordedState(attempt);
  if (!recorded.ok)
    return [`the former field managers are unknown (${recorded.reason}), so Drover owns these fields`];
  const notes: string[] = [];
  for (const document of recorded.state?.documents ?? []) {
    if (!tasks.some(({ object }) => isSameKey(keyOf(object), document.key))) continue;
    const note = await restoreFieldOwners(document, attempt);
    if (note !== undefined) notes.push(note);
  }
  return notes;
}

/** An action that stopped early has recorded nothing about the objects that it did not reach. */
async function withDeletedByOthers(
  state: PriorState | undefined,
  attempt: Attempt,
): Promise<PriorState | undefined> {
  return state && { ...state, after: [...state.after, ...(await findDeletedByOthers(state, attempt))] };
}

/** If the forward run succeeded, its outputs list everything it did. */
const forwardSucceeded = ({ task: { forward } }: Attempt): boolean => forward?.phase === 'Succeeded';

/** Loads the state recorded before the effect. The state is undefined if none was recorded and none is needed. */
export async function loadRecordedState(
  attempt: Attempt,
): Promise<{ ok: true; state: PriorState | undefined } | { ok: false; reason: string; message: string }> {
  const { task, priors } = attempt;
  const ref = task.prior ?? task.forward?.outputs?.priorRef;
  if (ref === undefined && forwardSucceeded(attempt)) return { ok: true, state: undefined };
  // The reference is authenticated: it comes from the run itself, or from the status that the bridge maintains.
  const keyId = task.run.target?.sealKey ?? task.run.seal?.split('.', 1)[0];
  const found = await priors.find(undoneOwner(attempt), ref, { byDigest: true, keyId });
  if (!found.ok || found.state?.documents.some(({ isLate }) => isLate) !== true) return found;
  const message = `the action was repeated after its prior state had been lost; restore its objects by hand, then revert with --skip ${positionOf(task.at)}`;
  return { ok: false, reason: 'PriorStateMissing', message };
}

/**
 * Builds the steps that delete what the forward run created: the objects it reported and, if its report may be
 * incomplete, those with its mark.
 */
async function buildDeleteSteps(
  recorded: PriorState | undefined,
  context: UndoContext,
  options: UndoOptions,
): Promise<Step[]> {
  const { attempt, forwardKey } = context;
  const created = (attempt.task.forward?.outputs?.created ?? []).flatMap((reference) => {
    const key = keyFromReference(reference);
    return key === undefined || reference.uid === undefined ? [] : [{ key, uid: reference.uid }];
  });
  const steps = created.map(
    (one): Step =>
      () =>
        deleteCreatedObject(one, context),
  );
  if (forwardSucceeded(attempt)) return steps;
  const isKnown = (key: ObjectKey): boolean => created.some((one) => isSameKey(one.key, key));
  // Objects created by a lost attempt have its mark. Any object recorded as absent is a candidate.
  const candidates = (recorded?.documents ?? [])
    .filter(({ object, selectedBy }) => object === null && selectedBy === undefined)
    .map(({ key }) => key);
  if (recorded === undefined) {
    for (const { object, operation } of await options.forwardTasks()) {
      if (operation === 'Create') candidates.push(keyOf(object));
    }
  }
  for (const key of candidates.filter((one) => !isKnown(one))) {
    const found = await getObjectIfServed(attempt.kube, key, attempt.signal);
    const uid = found?.metadata.uid;
    if (found === undefined || uid === undefined) continue;
    if (isMarkedBy(found, forwardKey)) steps.push(() => deleteCreatedObject({ key, uid }, context));
    else if (mayHaveCreated(found, recorded !== undefined, context))
      steps.push(() =>
        Promise.resolve(
          leaveToOtherRun(found, undefined, context) ?? unmarkedEffect(key, 'created', context),
        ),
      );
  }
  return steps;
}

/** A Create records nothing, so an object without its mark may be a hook's leftover. A drill's is recorded as absent. */
function mayHaveCreated(found: KubeObject, wasAbsent: boolean, context: UndoContext): boolean {
  if (
    found.metadata.annotations?.[ANNOTATIONS.createdByDrill] !== undefined &&
    context.attempt.task.run.fence === undefined
  )
    return false;
  if (wasAbsent) return isEffectUnknown(context) || isMarkedSince(found, null);
  const isOfDrover =
    found.metadata.managedFields?.some(({ manager }) => manager?.split('/', 1)[0] === FIELD_MANAGER) === true;
  return isEffectUnknown(context) && isOfDrover && context.attempt.action.hookCleanup?.beforeCreate !== true;
}

/** Builds the steps that restore objects to their recorded state. */
function buildRestoreSteps(
  recorded: PriorState | undefined,
  repeated: readonly RepeatedWrite[],
  context: UndoContext,
  { beforeRestore }: UndoOptions,
): Step[] {
  return withOwnersLast(recorded?.documents ?? []).flatMap((document): Step[] => {
    const { object, key } = document;
    if (object === null) return [];
    const after = recorded?.after.find((one) => isSameKey(one.key, key));
    const undoOwn: Step = () => restoreObject({ ...document, object }, after, context);
    const newer = repeated.filter((one) => isSameKey(one.key, key));
    const step: Step = async () =>
      (await beforeRestore?.(object)) ?? undoAfterRepeats(newer, undoOwn, context);
    const { operation, intent, part, selectedBy } = document;
    step.batch = nameBatch(
      { operation, object: intent, subresource: part?.subresource },
      selectedBy !== undefined,
    );
    return [step];
  });
}

type StepResult = UndoEffect | { kind: 'threw'; error: unknown };

const hasFailed = ({ kind }: StepResult): boolean => ['threw', 'failed', 'retry'].includes(kind);

/** The failures of a batch come last, so that its other results count. */
async function* runSteps(steps: readonly Step[], { signal }: Attempt): AsyncGenerator<StepResult> {
  async function run(step: Step): Promise<StepResult> {
    try {
      signal.throwIfAborted();
      return await step();
    } catch (error) {
      return { kind: 'threw', error };
    }
  }
  for await (const results of runInBatches(steps, {
    batchOf: ({ batch }) => batch,
    run,
    endsBatch: hasFailed,
  }))
    yield* [...results.filter((one) => !hasFailed(one)), ...results.filter(hasFailed)];
}

/** Stops at the first failure. */
async function runUndoSteps(steps: readonly Step[], context: UndoContext): Promise<AttemptResult> {
  const { attempt, deletedWorkloads } = context;
  const messages: string[] = [];
  const skipped: string[] = [];
  let undone = 0;
  let reason: string | undefined;
  const entries = new Set<string>();
  const listUnaccepted = (): { unaccepted: string[] } | undefined =>
    entries.size === 0 ? undefined : { unaccepted: [...entries].slice(0, MAX_ACCEPT_ENTRIES) };
  for await (const effect of runSteps(steps, attempt)) {
    if (effect.kind === 'threw') {
      const stopped = objectErrorToResult(effect.error, undefined, attempt, undone > 0 ? 'Done' : 'Unknown');
      return 'message' in stopped && stopped.message !== undefined
        ? { ...stopped, message: [stopped.message, ...messages].join('; ') }
        : stopped;
    }
    if ('unaccepted' in effect) for (const entry of effect.unaccepted ?? []) entries.add(entry);
    switch (effect.kind) {
      case 'undone':
      case 'already':
        messages.push(effect.message);
        undone += effect.kind === 'undone' ? 1 : 0;
        break;
      case 'skipped':
        skipped.push(effect.message);
        reason ??= effect.reason ?? 'ConflictSkipped';
        break;
      case 'failed':
      case 'retry': {
        const message = [effect.message, ...skipped, ...messages].join('; ');
        const effectSoFar = undone > 0 || deletedWorkloads.length > 0 ? 'Done' : 'None';
        return effect.kind === 'failed'
          ? {
              kind: 'failed',
              reason: effect.reason,
              message,
              effect: effectSoFar,
              ...(effect.conflict && { outputs: { conflict: effect.conflict, ...listUnaccepted() } }),
            }
          : { kind: 'retry', reason: effect.reason, message, round: 'Unclear', effect: effectSoFar };
      }
    }
  }
  const message = [...skipped, ...messages].join('; ');
  const ranIn = attempt.task.forward?.ranIn;
  if (ranIn !== undefined && undone < steps.length) return inOtherCluster(ranIn, message);
  if (reason === undefined) return { kind: 'succeeded', message };
  return { kind: 'skipped', reason, message, ...(entries.size > 0 && { outputs: listUnaccepted() }) };
}
