/** Annotations and labels of the kit. */
import type { Resource } from './kind.js';

/** The label on an operator's CRDs, with the value `flows` or `rescue`. The CLI uses it to discover kinds. */
export const KIT_LABEL = 'drover.dev/task-flow';

/** The name of an annotation, without the operator's API group prefix. */
export type Mark =
  | 'pause-reconciling'
  | 'ignore-deletion'
  | 'requested-at'
  /** Set by the admission webhook. */
  | 'requested-by'
  /** On a rescue: the uid of the object that its target name resolved to. */
  | 'target-uid'
  /** `<kind>/<name>/<uid>` of the run that has locked the object. */
  | 'taken-by'
  /** On a copied object: its uid, set after the copied status has been cleared. */
  | 'begun'
  /** The object's own uid, set when a rescue abandons it. */
  | 'abandoned';

export const markKey = ({ group }: { group: string }, mark: Mark): string => `${group}/${mark}`;

export const markOf = (
  kind: { group: string },
  object: Resource | undefined,
  mark: Mark,
): string | undefined => object?.metadata.annotations?.[markKey(kind, mark)];

/** Whether a rescue has abandoned the object. A copy of an abandoned object does not count as abandoned. */
export const isAbandoned = (kind: { group: string }, object: Resource): boolean =>
  markOf(kind, object, 'abandoned') === object.metadata.uid;

/** A run or rescue that does not start within this time of its request never starts. */
export const MAX_REQUEST_AGE_MS = 900_000;

/** When a run or a rescue was requested. */
export const requestedAt = (kind: { group: string }, object: Resource): string =>
  markOf(kind, object, 'requested-at') ?? object.metadata.creationTimestamp ?? '';

/** The run that has locked an object, if any. */
export function holderOf(
  group: { group: string },
  object: Resource,
): { kind: string; name: string; uid: string } | undefined {
  const value = markOf(group, object, 'taken-by');
  if (value === undefined) return undefined;
  const [kind = '', name = '', uid = ''] = value.split('/');
  return { kind, name, uid };
}
