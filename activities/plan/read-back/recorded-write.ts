/** One action's write of one object, and the fields that it requested. */
import { isDeepStrictEqual } from 'node:util';
import type { WritingAction } from '../../../api/plan/read-back/types.js';
import type { Action } from '../../../api/plan/types.js';
import type { KubeObject, ObjectKey } from '../../../kube/object.js';
import { listRequestedFields, listWrittenFields } from '../actions/objects/requested-fields.js';
import type { WrittenField } from '../actions/objects/requested-fields.js';
import type { RecordedObject } from '../actions/objects/written-fields.js';
import { isSameKey, keyFromReference } from '../objects/objects.js';
import type { AfterDocument, PriorState } from '../objects/prior.js';

export type RecordedWrite = { key: ObjectKey; source: WritingAction; action: Action } & (
  | { kind: 'Created'; uid: string | undefined; intent: KubeObject | undefined }
  | { kind: 'Changed'; prior: RecordedObject; after: AfterDocument | undefined }
  | { kind: 'Deleted'; prior: RecordedObject }
);

export type WriteOf<Kind> = Extract<RecordedWrite, { kind: Kind }>;

/** An object as it is now. */
export interface LiveObject {
  object: KubeObject;
  /** Read if an action has written it, because a custom resource can keep its count in any field. */
  scale?: KubeObject | undefined;
  /** An autoscaler may take it to zero. Read only if a started workload is there. */
  scalesToZero?: boolean;
}

export const REPLICAS = 'spec.replicas';

export function listRecordedWrites(
  source: WritingAction,
  action: Action,
  { documents, after }: PriorState = { documents: [], after: [] },
): RecordedWrite[] {
  const created = (source.created ?? []).flatMap((reference): RecordedWrite[] => {
    const key = keyFromReference(reference);
    if (key === undefined) return [];
    const intent = documents.find((one) => isSameKey(one.key, key))?.intent;
    return [{ kind: 'Created', key, source, action, uid: reference.uid, intent }];
  });
  const existing = documents.flatMap(({ object, ...document }): RecordedWrite[] => {
    const { key, operation } = document;
    const stored = after.find((one) => isSameKey(one.key, key));
    if (object === null || stored?.untouched === true) return [];
    const write = { key, source, action, prior: { ...document, object } };
    return [
      operation === 'Delete' ? { ...write, kind: 'Deleted' } : { ...write, kind: 'Changed', after: stored },
    ];
  });
  // A Replace that deletes first has both records.
  return [...existing, ...created.filter(({ key }) => !existing.some((one) => isSameKey(one.key, key)))];
}

const viewFor = ({ prior }: WriteOf<'Changed'>, live: LiveObject): KubeObject =>
  (prior.part?.subresource === 'scale' ? live.scale : undefined) ?? live.object;

/** The fields that the write changed, with the values that the server stored. */
export const listChanges = (write: WriteOf<'Changed'>, live: LiveObject): WrittenField[] =>
  listWrittenFields(write.prior, viewFor(write, live), write.after);

/** Also the fields that had the requested value already. */
export const listRequested = (
  write: WriteOf<'Changed'>,
  live: LiveObject,
): ReturnType<typeof listRequestedFields> =>
  listRequestedFields(write.prior, viewFor(write, live), write.after);

export const isSame: (a: unknown, b: unknown) => boolean = isDeepStrictEqual;

export const isTerminating = ({ object }: LiveObject): boolean =>
  object.metadata.deletionTimestamp !== undefined;
