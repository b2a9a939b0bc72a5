/** Writes to an object that a selector found, and to no other object with its name (S8.13). */
import { keyOf } from '../../../../kube/client.js';
import { KubeError } from '../../../../kube/error.js';
import { describeKey } from '../../../../kube/object.js';
import type { KubeObject, ObjectKey } from '../../../../kube/object.js';
import { retryOnConflict } from '../../../../kube/retry-on-conflict.js';
import type { Attempt } from '../../attempt/handler.js';
import type { ObjectTask, SelectedObject } from '../../objects/object-task.js';
import { getObjectIfServed, referenceTo } from '../../objects/objects.js';
import { withResourceVersion } from './object-body.js';
import type { ObjectEffect } from './object-effect.js';

type SelectedTask = ObjectTask & { selected: SelectedObject };
type Execute = (task: ObjectTask) => Promise<ObjectEffect>;

export const describeGoneObject = (key: ObjectKey): string =>
  `${describeKey(key)} is left out, because it has been deleted since it was selected`;

/** Executes a task. That of a selected object neither recreates the object nor changes another with the same name. */
export async function performOnSelected(
  task: ObjectTask,
  attempt: Attempt,
  execute: Execute,
): Promise<ObjectEffect> {
  const { selected } = task;
  if (selected === undefined) return execute(task);
  const key = keyOf(task.object);
  const perform = task.operation === 'Delete' ? remove : task.subresource === undefined ? write : writePart;
  const effect =
    selected.isGone === true ? undefined : await perform({ ...task, selected }, attempt, execute);
  return (
    effect ?? {
      kind: 'done',
      reference: referenceTo(key, selected.object.metadata.uid),
      created: false,
      stored: null,
      untouched: true,
      note: describeGoneObject(key),
    }
  );
}

/** Like the functions below, returns undefined if the selected object has gone. */
async function readSelected(
  { object, selected }: SelectedTask,
  { kube, signal }: Attempt,
): Promise<KubeObject | undefined> {
  const current = await getObjectIfServed(kube, keyOf(object), signal);
  return current?.metadata.uid === selected.object.metadata.uid ? current : undefined;
}

async function remove(
  task: SelectedTask,
  attempt: Attempt,
  execute: Execute,
): Promise<ObjectEffect | undefined> {
  const { object, selected } = task;
  // After a lost attempt, the action itself may have deleted it.
  const isFirst = !attempt.isRepeated && selected.mayBeDeleted !== true;
  if (isFirst && (await readSelected(task, attempt)) === undefined) return undefined;
  const prior = task.prior ?? {
    key: keyOf(object),
    operation: 'Delete',
    object: selected.object,
    intent: object,
  };
  return execute({ ...task, prior });
}

/** The UID in the body makes the API server reject the write if the object has gone. */
async function write(
  task: SelectedTask,
  attempt: Attempt,
  execute: Execute,
): Promise<ObjectEffect | undefined> {
  const { object, selected } = task;
  const { uid } = selected.object.metadata;
  const isGone = async (): Promise<boolean> => (await readSelected(task, attempt)) === undefined;
  try {
    const effect = await execute({ ...task, object: { ...object, metadata: { ...object.metadata, uid } } });
    return effect.kind !== 'done' && (await isGone()) ? undefined : effect;
  } catch (error) {
    const isRejected = error instanceof KubeError && [404, 409, 422].includes(error.code);
    if (isRejected && (await isGone())) return undefined;
    throw error;
  }
}

/** Most subresources ignore a UID in the body, so the write is limited to a version that has the right one. */
async function writePart(
  task: SelectedTask,
  attempt: Attempt,
  execute: Execute,
): Promise<ObjectEffect | undefined> {
  // A Workloads action has just listed the object, so that version is usually still current.
  const listed =
    task.selected.replicas === undefined || task.onlyIfStopped === true ? [] : [task.selected.object];
  return retryOnConflict(async () => {
    const current = listed.pop() ?? (await readSelected(task, attempt));
    if (current === undefined) return undefined;
    const object = withResourceVersion(task.object, current.metadata.resourceVersion);
    return write({ ...task, object }, attempt, execute);
  });
}
