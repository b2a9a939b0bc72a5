/** Pure functions that reconstruct an action's intended write for its undo. */
import { mergePatch } from '../../../../api/core/documents/json-patch.js';
import { isObject } from '../../../../api/core/json.js';
import type { KubeObject } from '../../../../kube/object.js';
import { recordedFields } from './managed-fields.js';
import { patchBody } from './object-body.js';
import type { PriorDocument } from '../../objects/prior.js';
import { fieldMaskOf, hasMapDirective, joinMasks, LIST_DIRECTIVE, ListMask } from './field-mask.js';
import type { FieldMask } from './field-mask.js';
import { findMergeKeys } from './list-items.js';
import type { MergeKeys } from './list-items.js';

/** The record of an object that existed before the action. */
export type RecordedObject = PriorDocument & { object: KubeObject };

/** The lists that an operation merged item by item. A JSON merge patch and a Replace merge none. */
export function findMergedLists(prior: RecordedObject, current?: KubeObject): MergeKeys | undefined {
  if (prior.operation !== 'Apply' && prior.patchType !== 'strategic') return undefined;
  const entries = [prior.owners, prior.object.metadata.managedFields, current?.metadata.managedFields];
  return findMergeKeys(entries.flatMap((some) => some ?? []));
}

/** The fields that an operation specifies or may have removed. Undefined means all fields. */
export function writtenFields(prior: RecordedObject, current?: KubeObject): FieldMask | undefined {
  switch (prior.operation) {
    case 'Patch':
      return fieldMaskOf(intendedBody(prior), findMergedLists(prior, current));
    case 'Apply': {
      const written = fieldMaskOf(intendedBody(prior), findMergedLists(prior, current));
      const before = recordedFields(prior.object);
      return before === undefined ? written : joinMasks(written, before);
    }
    default:
      return undefined;
  }
}

/**
 * The state that the action should have produced, for when its result was never observed. Values that depend on more
 * than the request body are taken from the current object, which is safe because it has the action's mark.
 */
export function intendedResult(prior: RecordedObject, current: KubeObject): KubeObject {
  switch (prior.operation) {
    case 'Replace':
      return asStored(prior.intent);
    case 'Patch':
      return (
        prior.patchType === 'strategic'
          ? overlayBody(prior.object, intendedBody(prior), current)
          : mergePatch(prior.object, intendedBody(prior))
      ) as KubeObject;
    default: {
      const applied = overlayBody(prior.object, intendedBody(prior), current);
      const removed = recordedFields(prior.object);
      return (
        removed === undefined ? applied : withRemovedFields(applied, removed, intendedBody(prior), current)
      ) as KubeObject;
    }
  }
}

/** The request without the fields that identify the object. */
export const intendedBody = (prior: RecordedObject): Record<string, unknown> =>
  patchBody(asStored(prior.intent));

/** The server stores a Secret's `stringData` in `data`. */
function asStored(object: KubeObject): KubeObject {
  const { stringData, ...rest } = object;
  if (object.apiVersion !== 'v1' || object.kind !== 'Secret' || !isObject(stringData)) return object;
  const encoded = Object.entries(stringData).map(([key, value]) => [
    key,
    typeof value === 'string' ? Buffer.from(value).toString('base64') : value,
  ]);
  return {
    ...rest,
    data: { ...(isObject(rest.data) ? rest.data : {}), ...(Object.fromEntries(encoded) as object) },
  };
}

/** Applies a body's fields to a map. */
function overlayBody(target: unknown, body: unknown, current: unknown): unknown {
  if (Array.isArray(body)) return current;
  if (!isObject(body)) return body;
  if (hasMapDirective(body)) return current;
  const result: Record<string, unknown> = isObject(target) ? { ...target } : {};
  const now = isObject(current) ? current : {};
  for (const [key, value] of Object.entries(body)) {
    const list = LIST_DIRECTIVE.exec(key)?.[1];
    const name = list ?? key;
    const next = list === undefined ? overlayBody(result[name], value, now[name]) : now[name];
    if (next === undefined || next === null) delete result[name];
    else result[name] = next;
  }
  return result;
}

/** Sets the fields that were owned but are no longer specified to their current values. */
function withRemovedFields(target: unknown, owned: FieldMask, body: unknown, current: unknown): unknown {
  if (owned === true || owned instanceof ListMask) return body === undefined ? current : target;
  const result: Record<string, unknown> = isObject(target) ? { ...target } : {};
  const [named, now] = [isObject(body) ? body : {}, isObject(current) ? current : {}];
  for (const [key, inner] of Object.entries(owned)) {
    const value = withRemovedFields(result[key], inner, named[key], now[key]);
    if (value === undefined) delete result[key];
    else result[key] = value;
  }
  return Object.keys(result).length === 0 && target === undefined ? undefined : result;
}
