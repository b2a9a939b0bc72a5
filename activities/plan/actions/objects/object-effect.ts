/** The results of an operation on one object, and their messages. */
import { ANNOTATIONS, LABELS } from '../../../../api/core/group.js';
import {
  describeLosses,
  KEEP_OMITTED_ITEMS_HINT,
  type LostItems,
} from '../../../../api/core/documents/named-lists.js';
import type { ObjectReference } from '../../../../api/core/schema.js';
import type { ActionOutputs } from '../../../../api/plan/types.js';
import { keyOf } from '../../../../kube/client.js';
import { describeKey, type KubeObject, type ObjectKey } from '../../../../kube/object.js';
import { refuseAction } from '../../attempt/failure.js';
import type { Attempt } from '../../attempt/handler.js';
import { isMarkedBy } from '../../objects/marks.js';
import { timeLeftToWait, waitUntilGone } from '../../objects/object-wait.js';
import { matchesManifest, referenceTo } from '../../objects/objects.js';
import { isCreatedByDrill } from './drill-objects.js';
import { checkStaleClaim, decideReuse } from './losses/kept-objects.js';

/** The result of one operation. `KubeError`s are thrown instead. */
export type ObjectEffect =
  | {
      kind: 'done';
      reference: ObjectReference;
      /** Whether the object did not exist before. */
      created: boolean;
      /** The object as stored by the server, or null if it was deleted. */
      stored: KubeObject | null;
      /** Set if no other write happened between recording the prior state and this write. */
      exact?: true;
      /** For a write to a subresource: the part that it now has. */
      part?: Record<string, unknown>;
      /** The selected object was gone, so nothing was written. */
      untouched?: true;
      /** Additional information for the user. */
      note?: string;
    }
  | { kind: 'failed'; reason: string; message: string; effect: 'Done' | 'None'; outputs?: ActionOutputs }
  | { kind: 'retry'; reason: string; message: string; effect: 'Done' | 'None' };

export interface EffectBounds {
  /** Timeout when waiting for a deleted object's finalizers. */
  finalizerWaitMs: number;
}

/**
 * Returns why an existing object blocks a Create, or undefined if it does not. An object created by this action is
 * adopted, and so is one that a revert keeps, or an equal one that a run has created which this run has preempted.
 */
export function checkCreateCollision(
  found: KubeObject,
  wanted: KubeObject,
  attempt: Attempt,
): ObjectEffect | undefined {
  const key = keyOf(wanted);
  if (isCreatedByDrill(found, attempt)) return undefined;
  if (found.metadata.deletionTimestamp !== undefined) return stillTerminating(found, 'None');
  if (isMarkedBy(found, attempt.key) || decideReuse(found, wanted, attempt) !== undefined) return undefined;
  const isOfPreempted = attempt.task.run.supersedes?.includes(
    found.metadata.labels?.[LABELS.execution] ?? '',
  );
  if (isOfPreempted === true && matchesManifest(wanted, found)) return undefined;
  const stale = checkStaleClaim(found, { operation: 'Create', object: wanted });
  if (stale !== undefined) return refuseAction(stale.reason, stale.message);
  return refuseAction(
    'AlreadyExists',
    `${describeKey(key)} already exists and does not belong to this action (${describeOrigin(found)}); it was not changed. Remove or rename it, or use operation Apply to take it over`,
  );
}

/** The message for fields that an apply removes. */
export const formatRemovedFields = (verb: string, fields: string): string =>
  `${verb} fields that this action set earlier and no longer specifies: ${fields}`;

/** The message for list items that a merge patch removes. */
export const formatLostListItems = (losses: readonly LostItems[]): string =>
  `a merge patch replaces whole lists, so omitted items are removed: ${describeLosses(losses)}; ${KEEP_OMITTED_ITEMS_HINT}`;

export function doneEffect(
  key: ObjectKey,
  stored: KubeObject,
  more: { created: boolean; exact?: boolean; notes?: readonly (string | undefined)[] },
): Extract<ObjectEffect, { kind: 'done' }> {
  const notes = (more.notes ?? []).filter((note) => note !== undefined);
  return {
    kind: 'done',
    reference: referenceTo(key, stored.metadata.uid),
    created: more.created,
    stored,
    ...(more.exact === true && { exact: true }),
    ...(notes.length > 0 && { note: `${describeKey(key)}: ${notes.join('; ')}` }),
  };
}

export function withNotes(effect: ObjectEffect, notes: readonly (string | undefined)[]): ObjectEffect {
  if (effect.kind !== 'done' || notes.every((note) => note === undefined)) return effect;
  return { ...effect, note: [...notes, effect.note].filter(Boolean).join('; ') };
}

/** Waits within the attempt's timeout until a terminating object is gone. Returns a result if it is not. */
export async function waitForDeletion(
  object: KubeObject,
  effect: 'Done' | 'None',
  attempt: Attempt,
): Promise<ObjectEffect | undefined> {
  const key = keyOf(object);
  attempt.reportProgress(
    `waiting until ${describeKey(key)} is deleted${describeFinalizers(object)}, to create it again`,
  );
  const result = await waitUntilGone(
    attempt.kube,
    { key, uid: object.metadata.uid ?? '' },
    { signal: attempt.signal, timeoutMs: timeLeftToWait(attempt) },
  );
  return result.gone ? undefined : stillTerminating({ ...object, metadata: result.left.metadata }, effect);
}

const stillTerminating = (object: KubeObject, effect: 'Done' | 'None'): ObjectEffect => ({
  kind: 'retry',
  reason: 'StillTerminating',
  message: `${describeKey(keyOf(object))} is still being deleted${describeFinalizers(object)}; it can be created when it is gone`,
  effect,
});

export function notFoundEffect(key: ObjectKey, verb: string, instead: string): ObjectEffect {
  return refuseAction(
    'NotFound',
    `${describeKey(key)} does not exist, so it cannot be ${verb}; correct kind, namespace and name, or use operation ${instead}`,
  );
}

function describeOrigin(found: KubeObject): string {
  const execution = found.metadata.labels?.[LABELS.execution];
  if (execution !== undefined) {
    return `created by execution ${execution}, key ${found.metadata.annotations?.[ANNOTATIONS.key] ?? 'unknown'}`;
  }
  const manager = found.metadata.managedFields?.[0]?.manager;
  return `created ${found.metadata.creationTimestamp ?? 'at an unknown time'}${manager === undefined ? '' : ` by "${manager}"`}`;
}

export function describeFinalizers(object: KubeObject): string {
  const { finalizers } = object.metadata;
  return finalizers === undefined || finalizers.length === 0 ? '' : ` (finalizers: ${finalizers.join(', ')})`;
}
