import type { ObjectReference } from '../../../../api/core/schema.js';
import { keyOf } from '../../../../kube/client.js';
import { describeKey } from '../../../../kube/object.js';
import type { Attempt, AttemptResult } from '../../attempt/handler.js';
import { isMarkedBy } from '../../objects/marks.js';
import type { ObjectTask } from '../../objects/object-task.js';
import { isSameKey, getObjectIfServed, referenceTo, withoutServerFields } from '../../objects/objects.js';
import type { AfterDocument } from '../../objects/prior.js';
import { forwardOwner, isUnsealedRun } from './object-action.js';
import type { OutputsBuilder } from './object-action.js';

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

  const references: ObjectReference[] = [];
  const created: ObjectReference[] = [];
  const after: AfterDocument[] = [];
  const notDone: string[] = [];
  let lost = false;
  for (const { object, operation } of tasks) {
    const key = keyOf(object);
    const prior = state?.documents.find((document) => isSameKey(document.key, key));
    const current = await getObjectIfServed(attempt.kube, key, attempt.signal);
    if (operation === 'Delete') {
      const uid = prior?.object?.metadata.uid;
      const isDone =
        current === undefined ||
        prior?.object === null ||
        (uid !== undefined && current.metadata.uid !== uid) ||
        current.metadata.deletionTimestamp !== undefined;
      if (!isDone) {
        notDone.push(describeKey(key));
        continue;
      }
      references.push(referenceTo(key, uid));
      after.push({ key, object: null });
      continue;
    }
    if (current === undefined || !isMarkedBy(current, attempt.key)) {
      notDone.push(describeKey(key));
      // A Replace that deletes first may have stopped right after the delete.
      lost ||=
        operation !== 'Create' && current === undefined && prior !== undefined && prior.object !== null;
      continue;
    }
    const reference = referenceTo(key, current.metadata.uid);
    references.push(reference);
    if (operation === 'Create' || prior?.object === null) created.push(reference);
    after.push({ key, object: withoutServerFields(current) });
  }
  const isNew = (one: AfterDocument): boolean =>
    state?.after.every((other) => !isSameKey(other.key, one.key)) === true;
  const missing = after.filter(isNew);
  if (missing.length > 0 && ref !== undefined) await store.addAfter(owner, ref, missing);

  const outputs = { ...outputsOf(references, created), ...(ref !== undefined && { priorRef: ref }) };
  if (notDone.length === 0) {
    return { kind: 'succeeded', outputs, message: 'the write took effect, although its response was lost' };
  }
  return {
    kind: 'failed',
    reason: 'Interrupted',
    message: references.length === 0 && !lost ? 'it had no effect' : `not done: ${notDone.join(', ')}`,
    outputs,
    effect: references.length > 0 ? 'Done' : lost ? 'Unknown' : 'None',
  };
}
