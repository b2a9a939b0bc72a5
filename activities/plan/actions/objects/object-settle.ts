import type { ObjectReference } from '../../../../api/core/schema.js';
import { keyOf } from '../../../../kube/client.js';
import { describeKey } from '../../../../kube/object.js';
import type { KubeObject } from '../../../../kube/object.js';
import type { Attempt, AttemptResult } from '../../attempt/handler.js';
import { isMarkedBy, isMarkedSince } from '../../objects/marks.js';
import type { ObjectTask } from '../../objects/object-task.js';
import {
  CONCURRENT_REQUESTS,
  isDeepSubset,
  isSameKey,
  getObjectIfServed,
  matchesManifest,
  referenceTo,
  withoutServerFields,
} from '../../objects/objects.js';
import type { AfterDocument, PriorDocument } from '../../objects/prior.js';
import { describeForcedPods, forwardOwner, isUnsealedRun } from './object-action.js';
import type { OutputsBuilder } from './object-action.js';
import { withObjectSource } from './object-source.js';
import { describeGoneObject } from './selected-effect.js';
import { partOf, readSubresourcePart } from './subresource.js';
import { mapWithLimit } from '../../../../runtime/concurrency.js';

/** What became of one task. */
type SettledTask =
  | {
      kind: 'done';
      reference: ObjectReference;
      stored: KubeObject | null;
      after: AfterDocument;
      created: boolean;
    }
  /** Another client has deleted the selected object. */
  | { kind: 'gone'; after: AfterDocument }
  /** `isUnsure`: the task may have had an effect that left no trace. */
  | { kind: 'notDone'; shown: string; isUnsure: boolean };

/**
 * Determines from the objects' marks whether the tasks were executed. Nothing is running, so there is nothing to stop.
 */
export async function settleObjectTasks(
  tasks: ObjectTask[],
  attempt: Attempt,
  outputsOf: OutputsBuilder,
): Promise<AttemptResult> {
  const { task } = attempt;
  const store = attempt.priors;
  const owner = forwardOwner(attempt);
  const ref = task.direction === 'forward' ? task.prior : undefined;
  const found =
    ref === undefined ? undefined : await store.find(owner, ref, { byDigest: isUnsealedRun(attempt) });
  const state = found?.ok === true ? found.state : undefined;

  const settled = await mapWithLimit(tasks, CONCURRENT_REQUESTS, (one) => {
    const prior = state?.documents.find(({ key }) => isSameKey(key, keyOf(one.object)));
    return settleTask(one, prior, attempt);
  });
  const done = settled.filter((one) => one.kind === 'done');
  const notDone = settled.filter((one) => one.kind === 'notDone');
  const gone = settled.filter((one) => one.kind === 'gone');
  const isNew = (one: AfterDocument): boolean =>
    state?.after.every((other) => !isSameKey(other.key, one.key)) === true;
  const missing = [...done, ...gone].map(({ after }) => after).filter(isNew);
  if (missing.length > 0 && ref !== undefined) await store.addAfter(owner, ref, missing);

  const references = done.map(({ reference }) => reference);
  const created = done.filter((one) => one.created).map(({ reference }) => reference);
  const outputs = {
    ...outputsOf(references, created),
    ...(ref !== undefined && { priorRef: ref }),
    ...describeForcedPods(tasks, references),
  };
  if (notDone.length === 0) {
    const message = [
      done.length === 0
        ? 'there was nothing to write'
        : 'the write took effect, although its response was lost',
      ...gone.map(({ after }) => describeGoneObject(after.key)),
    ].join('; ');
    return withObjectSource({ kind: 'succeeded', outputs, message }, done, attempt);
  }
  const isUnsure = notDone.some((one) => one.isUnsure);
  return {
    kind: 'failed',
    reason: 'Interrupted',
    message:
      done.length === 0 && !isUnsure
        ? 'it had no effect'
        : `not done: ${notDone.map(({ shown }) => shown).join(', ')}`,
    outputs,
    effect: done.length > 0 ? 'Done' : isUnsure ? 'Unknown' : 'None',
  };
}

async function settleTask(
  { object, operation, subresource, selected }: ObjectTask,
  prior: PriorDocument | undefined,
  { kube, signal, key: mark }: Attempt,
): Promise<SettledTask> {
  const key = keyOf(object);
  const current = await getObjectIfServed(kube, key, signal);
  const notDone = (isUnsure: boolean): SettledTask => ({
    kind: 'notDone',
    shown: describeKey(key),
    isUnsure,
  });
  const isGone =
    operation === 'Delete'
      ? selected?.isGone === true
      : current?.metadata.uid !== selected?.object.metadata.uid;
  if (selected !== undefined && isGone)
    return { kind: 'gone', after: { key, object: null, untouched: true } };
  if (operation === 'Delete') {
    const uid = (selected ?? prior)?.object?.metadata.uid;
    const isDone =
      current === undefined ||
      prior?.object === null ||
      (uid !== undefined && current.metadata.uid !== uid) ||
      current.metadata.deletionTimestamp !== undefined;
    if (!isDone) return notDone(false);
    return {
      kind: 'done',
      reference: referenceTo(key, uid),
      stored: null,
      after: { key, object: null },
      created: false,
    };
  }
  // A Replace that deletes first may have stopped right after the delete.
  if (current === undefined)
    return notDone(operation !== 'Create' && prior !== undefined && prior.object !== null);
  const done = { kind: 'done', reference: referenceTo(key, current.metadata.uid), stored: current } as const;
  const after = { key, object: withoutServerFields(current) };
  if (subresource !== undefined) {
    const part = await readSubresourcePart(kube, key, { subresource, signal }, current);
    return part !== undefined && isDeepSubset(partOf(object, subresource), part)
      ? { ...done, after: { ...after, part }, created: false }
      : notDone(true);
  }
  if (!isMarkedBy(current, mark)) return notDone(mayHaveLostMark(object, prior?.object, current));
  return { ...done, after, created: operation === 'Create' || prior?.object === null };
}

/** A later write can replace or remove the mark. `before` is undefined if nothing was recorded. */
function mayHaveLostMark(
  wanted: KubeObject,
  before: KubeObject | null | undefined,
  current: KubeObject,
): boolean {
  if (isMarkedSince(current, before)) return true;
  if (before === undefined || !matchesManifest(wanted, current)) return false;
  return before === null || !matchesManifest(wanted, before);
}
