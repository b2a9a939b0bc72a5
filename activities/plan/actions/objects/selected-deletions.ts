/**
 * Tells the selected objects that a Delete has deleted from those that another client has, because an undo creates only
 * the former again (S8.13). A deleted object has no marks, so this relies on two facts: the action adds to its record
 * before its first deletion, and it deletes in the order of that record.
 */
import type { KubeObject, ObjectKey } from '../../../../kube/object.js';
import { undoesRestoredRun } from '../../../../workflows/plan/contract.js';
import type { Attempt } from '../../attempt/handler.js';
import { getObjectIfServed, isSameKey } from '../../objects/objects.js';
import type { AfterDocument, PriorState } from '../../objects/prior.js';

/** Whether an earlier attempt may have deleted objects. A restored record may be older than the first deletion. */
export const hasBegunDeleting = ({ after }: PriorState, task: Attempt['task']): boolean =>
  after.length > 0 ||
  (task.direction === 'undo' ? undoesRestoredRun(task.run) : task.resume?.mayLackRecord === true);

/** The entry that an action records before its first deletion. No object has the stand-in name of the key. */
export const beginningEntry = (key: ObjectKey): AfterDocument => ({ key, object: null, untouched: true });

/**
 * Finds the selected objects that have gone although the action cannot have reached them. One that has gone just when
 * a lost attempt would have deleted it counts as the action's, so that nothing that the action deleted is lost.
 */
export async function findDeletedByOthers(
  state: PriorState,
  { kube, signal, task }: Pick<Attempt, 'kube' | 'signal' | 'task'>,
): Promise<AfterDocument[]> {
  const deleted: AfterDocument[] = [];
  let isUnreached = !hasBegunDeleting(state, task);
  for (const { key, object, operation, selectedBy } of state.documents) {
    if (selectedBy === undefined || operation !== 'Delete' || object === null) continue;
    if (state.after.some((one) => isSameKey(one.key, key))) continue;
    if (isIntact(await getObjectIfServed(kube, key, signal), object)) isUnreached = true;
    else if (isUnreached) deleted.push({ key, object: null, untouched: true });
  }
  return deleted;
}

const isIntact = (current: KubeObject | undefined, { metadata }: KubeObject): boolean =>
  current?.metadata.uid === metadata.uid && current?.metadata.deletionTimestamp === undefined;
