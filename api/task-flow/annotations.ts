/** Annotations and labels of the kit. */
import { MAX_REQUEST_AGE_MS } from '../core/request-age.js';
import type { Resource } from './kind.js';

/** The label on an operator's CRDs, with the value `flows` or `rescue`. The CLI uses it to discover kinds. */
export const KIT_LABEL = 'drover.dev/task-flow';

/** The name of an annotation, without the operator's API group prefix. */
export type FlowAnnotation =
  | 'pause-reconciling'
  /** `true` protects the object. `false` ends that, and an operator may take it as consent to lose the object's data. */
  | 'ignore-deletion'
  | 'requested-at'
  /** Set by the admission webhook. */
  | 'requested-by'
  /** On a rescue: the uid of the object that its target name resolved to. */
  | 'target-uid'
  /** `<kind>/<name>/<uid>` of the run that has locked the object. */
  | 'taken-by'
  /** On a run: `<kind>/<name>/<uid>` of the run that has taken one of its locks. */
  | 'superseded-by'
  /** On a run: who has cancelled it before its first flow. */
  | 'withdrawn-by'
  /** On a copied object: its uid, set after the copied status has been cleared. */
  | 'begun'
  /** The object's own uid, set when a rescue abandons it. */
  | 'abandoned';

export const flowAnnotationKey = ({ group }: { group: string }, annotation: FlowAnnotation): string =>
  `${group}/${annotation}`;

export const getFlowAnnotation = (
  kind: { group: string },
  object: Resource | undefined,
  annotation: FlowAnnotation,
): string | undefined => object?.metadata.annotations?.[flowAnnotationKey(kind, annotation)];

/** Whether a rescue has abandoned the object. A copy of an abandoned object does not count as abandoned. */
export const isAbandoned = (kind: { group: string }, object: Resource): boolean =>
  getFlowAnnotation(kind, object, 'abandoned') === object.metadata.uid;

export const isProtected = (kind: { group: string }, object: Resource | undefined): boolean =>
  getFlowAnnotation(kind, object, 'ignore-deletion') === 'true';

/** The step that allows an object's deletion, for the end of a message. */
export const describeDeletionConsent = (
  kind: { group: string; kind: string },
  { metadata: { name, namespace = 'default' } }: Resource,
): string =>
  `run "drover flow protect ${kind.kind.toLowerCase()}/${name} -n ${namespace} --off", which sets the annotation ${flowAnnotationKey(kind, 'ignore-deletion')} to "false"`;

export const describeProtection = (kind: { group: string; kind: string }, object: Resource): string =>
  `${kind.kind} "${object.metadata.name}" is protected; to delete it, ${describeDeletionConsent(kind, object)}`;

/** When a run or a rescue was requested. */
export const requestedAt = (kind: { group: string }, object: Resource): string =>
  getFlowAnnotation(kind, object, 'requested-at') ?? object.metadata.creationTimestamp ?? '';

export const isRequestTooOld = (kind: { group: string }, object: Resource, now: number): boolean =>
  now - Date.parse(requestedAt(kind, object)) > MAX_REQUEST_AGE_MS;

/** A run, as an annotation names it. */
export interface RunReference {
  kind: string;
  name: string;
  uid: string;
}

function parseRunReference(value: string | undefined): RunReference | undefined {
  if (value === undefined) return undefined;
  const [kind = '', name = '', uid = ''] = value.split('/');
  return { kind, name, uid };
}

/** The run that has locked an object, if any. */
export const getLockHolder = (group: { group: string }, object: Resource): RunReference | undefined =>
  parseRunReference(getFlowAnnotation(group, object, 'taken-by'));

/** The run that has superseded this one, if any. */
export const getSupersedingRun = (group: { group: string }, run: Resource): RunReference | undefined =>
  parseRunReference(getFlowAnnotation(group, run, 'superseded-by'));
