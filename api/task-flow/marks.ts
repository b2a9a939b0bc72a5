/** Annotations and labels of the kit. */
import type { Resource } from './kind.js';

/** The label of the CRDs of an operator: `flows` or `rescue`. The command line finds kinds by it. */
export const KIT_LABEL = 'drover.dev/task-flow';

/** An annotation below the group of the operator. */
export type Mark =
  | 'pause-reconciling'
  | 'ignore-deletion'
  | 'requested-at'
  /** Written by admission. */
  | 'requested-by'
  /** On a rescue: the object that it was found to mean. */
  | 'target-uid'
  /** `<kind>/<name>/<uid>` of the run that needs the object to itself. */
  | 'taken-by'
  /** The uid of a copy, once its old status has been cleared. */
  | 'begun'
  /** The object's own uid, once a rescue has given it up. */
  | 'abandoned';

/** The full name of an annotation. */
export const markKey = ({ group }: { group: string }, mark: Mark): string => `${group}/${mark}`;

/** The value of an annotation. */
export const markOf = (
  kind: { group: string },
  object: Resource | undefined,
  mark: Mark,
): string | undefined => object?.metadata.annotations?.[markKey(kind, mark)];

/** Whether a rescue has given the object up. A copy of it is not. */
export const isAbandoned = (kind: { group: string }, object: Resource): boolean =>
  markOf(kind, object, 'abandoned') === object.metadata.uid;

/** A run or a rescue begins within this time of its request, or never. */
export const MAX_REQUEST_AGE_MS = 900_000;

/** When a run or a rescue was requested. */
export const requestedAt = (kind: { group: string }, object: Resource): string =>
  markOf(kind, object, 'requested-at') ?? object.metadata.creationTimestamp ?? '';

/** The run that has taken an object. */
export function holderOf(
  group: { group: string },
  object: Resource,
): { kind: string; name: string; uid: string } | undefined {
  const value = markOf(group, object, 'taken-by');
  if (value === undefined) return undefined;
  const [kind = '', name = '', uid = ''] = value.split('/');
  return { kind, name, uid };
}
