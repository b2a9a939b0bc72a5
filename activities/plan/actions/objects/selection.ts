/**
 * Finds the objects of an action with a label selector (S8.13). They are listed once and recorded, so every attempt, and
 * the undo, acts on the same objects even if the labels have changed since.
 */
import { keyOf } from '../../../../kube/client.js';
import type { KubeObject } from '../../../../kube/object.js';
import type { Attempt, PlannedWrites } from '../../attempt/handler.js';
import type { ObjectTask } from '../../objects/object-task.js';
import { isSameKey } from '../../objects/objects.js';
import type { PriorDocument, PriorState } from '../../objects/prior.js';
import { MAX_OBJECTS } from './documents.js';
import { forwardOwner, isUnsealedRun } from './object-action.js';
import { readPriorDocuments } from './object-capture.js';
import { loadRecordedState } from './object-undo-all.js';
import { renewsPriorState } from './prior-record.js';
import { beginningEntry, findDeletedByOthers, hasBegunDeleting } from './selected-deletions.js';

/** A selector, and the write for each object that it matches. */
export interface Selection {
  selector: string;
  /** Its object has the kind and namespace to list, and a stand-in name. */
  template: ObjectTask;
  allowEmpty: boolean;
}

/**
 * Returns one task for each selected object. Before the prior state is recorded, that lists the objects.
 *
 * @param purpose `act` if the caller may go on to execute the tasks
 */
export async function selectObjects(
  selection: Selection,
  attempt: Attempt,
  purpose: 'act' | 'find',
): Promise<PlannedWrites> {
  const { task, priors } = attempt;
  if (task.direction === 'undo') return selectForRollback(selection, attempt);
  if (renewsPriorState(task)) return listSelected(selection, attempt);
  const owner = forwardOwner(attempt);
  const found = await priors.find(owner, task.prior, { byDigest: isUnsealedRun(attempt) });
  if (!found.ok) return found;
  const { state } = found;
  if (state === undefined) return listSelected(selection, attempt);
  if (selection.template.operation !== 'Delete' || task.prior === undefined)
    return recordedTasks(selection, state);
  const gone = await findDeletedByOthers(state, attempt);
  const mayBeDeleted = hasBegunDeleting(state, task);
  const entries = state.after.length > 0 ? gone : [beginningEntry(keyOf(selection.template.object)), ...gone];
  if (purpose === 'act' && entries.length > 0)
    await priors.addAfter(owner, task.prior, entries, { isIntent: true });
  return recordedTasks(selection, { ...state, after: [...state.after, ...gone] }, { mayBeDeleted });
}

/** The record of a selection without objects. It keeps the selector, which a rollback compares with its own. */
export function recordOfEmptySelection({
  selector,
  template: { object, operation },
}: Selection): PriorDocument {
  return { key: keyOf(object), operation, object: null, intent: object, selectedBy: selector };
}

/** A rollback with the action's own selector acts on the objects that the action selected. Any other records its own. */
async function selectForRollback(selection: Selection, attempt: Attempt): Promise<PlannedWrites> {
  const forward = await loadRecordedState(attempt);
  if (!forward.ok) return forward;
  if (forward.state?.documents.every((document) => isOfSelection(document, selection)) === true)
    return recordedTasks(selection, forward.state);
  const own = forwardOwner(attempt);
  // A rollback within a run has the action's own position, so the record needs another.
  const owner = { ...own, at: { ...own.at, cluster: 'rollback' } };
  const found = await attempt.priors.find(owner, undefined, { byDigest: false });
  if (!found.ok) return found;
  if (found.state !== undefined) return recordedTasks(selection, found.state);
  const listed = await listSelected(selection, attempt);
  if (!listed.ok) return listed;
  const documents = await readPriorDocuments(listed.tasks, attempt);
  const recorded = await attempt.priors.record(owner, documents, { isRepeated: attempt.isRepeated });
  return recorded.ok ? listed : recorded;
}

const isOfSelection = ({ selectedBy, key }: PriorDocument, { selector, template }: Selection): boolean =>
  selectedBy === selector && isSameKey(key, { ...keyOf(template.object), name: key.name });

function recordedTasks(
  selection: Selection,
  { documents, after }: PriorState,
  { mayBeDeleted = false } = {},
): PlannedWrites {
  const tasks = documents.flatMap(({ key, object }) => {
    const isGone = after.some((one) => one.untouched === true && isSameKey(one.key, key));
    return object === null ? [] : [toTask(selection, object, { isGone, mayBeDeleted })];
  });
  return { ok: true, tasks };
}

async function listSelected(selection: Selection, { kube, signal }: Attempt): Promise<PlannedWrites> {
  const { apiVersion, kind, namespace } = keyOf(selection.template.object);
  const objects: KubeObject[] = [];
  let page: string | undefined;
  do {
    const { items, metadata } = await kube.list(
      { apiVersion, kind },
      { namespace, labelSelector: selection.selector, limit: MAX_OBJECTS + 1, continue: page, signal },
    );
    objects.push(...items.filter((item) => item.metadata.deletionTimestamp === undefined));
    page = metadata.continue || undefined;
  } while (page !== undefined && objects.length <= MAX_OBJECTS);
  if (objects.length > MAX_OBJECTS) {
    const message = `more than ${describeSelection(selection, MAX_OBJECTS)}, but an action can change at most ${MAX_OBJECTS}; nothing was changed: narrow resource.selector, or split the action`;
    return { ok: false, reason: 'TooManySelected', message };
  }
  if (objects.length === 0 && !selection.allowEmpty) {
    const message = `${describeSelection(selection, 0)}; correct resource.selector, or set resource.allowEmpty`;
    return { ok: false, reason: 'NothingSelected', message, object: { kind, namespace } };
  }
  return { ok: true, tasks: objects.map((object) => toTask(selection, object)) };
}

function toTask(
  { selector, template }: Selection,
  found: KubeObject,
  known?: { isGone: boolean; mayBeDeleted: boolean },
): ObjectTask {
  const { object } = template;
  return {
    ...template,
    object: { ...object, metadata: { ...object.metadata, name: found.metadata.name } },
    selected: { by: selector, object: found, ...known },
  };
}

/** A clause such as "3 objects of kind Pod in namespace shop match tier=web". */
export function describeSelection({ selector, template }: Selection, count: number): string {
  const { kind, namespace } = keyOf(template.object);
  const [objects, match] = count === 1 ? ['object', 'matches'] : ['objects', 'match'];
  const where = namespace === undefined ? '' : ` in namespace ${namespace}`;
  return `${count === 0 ? 'no' : count} ${objects} of kind ${kind}${where} ${match} ${selector}`;
}
