/** Lists the fields that an action requested, with their values before it, after it and now. */
import { isDeepStrictEqual } from 'node:util';
import { memberPath } from '../../../../api/core/documents/named-lists.js';
import { isObject } from '../../../../api/core/json.js';
import type { KubeObject } from '../../../../kube/object.js';
import { withoutMarks } from '../../objects/marks.js';
import { matchesManifest, withoutServerFields } from '../../objects/objects.js';
import type { AfterDocument } from '../../objects/prior.js';
import { findListKeys, hasMapDirective, LIST_DIRECTIVE } from './field-mask.js';
import { formatItemKey, isRequestedItem } from './list-items.js';
import type { MergeKeys } from './list-items.js';
import { partOf } from './subresource.js';
import { findMergedLists, intendedBody } from './written-fields.js';
import type { RecordedObject } from './written-fields.js';

/** One requested field. An absent value is undefined. */
export interface WrittenField {
  /** Such as `spec.template.spec.containers[name=app].env[name=DB_HOST].value`. */
  field: string;
  prior: unknown;
  written: unknown;
  found: unknown;
}

/**
 * Lists the requested leaf fields that differed from their prior values. A list that the write replaced is one field.
 * A Delete requests none.
 *
 * @param current for a write to `scale`, the Scale, because a custom resource can keep its count in any field
 * @param after pass it if it was recorded: it has the values as the server stored them, such as `500m` for `0.5`
 */
export function listWrittenFields(
  recorded: RecordedObject,
  current: KubeObject,
  after?: AfterDocument,
): WrittenField[] {
  const isStoredKnown = isObject(recorded.part === undefined ? after?.object : after?.part);
  return listRequestedFields(recorded, current, after).flatMap(
    ({ field, requested, prior, stored, found }) => {
      // Without the stored value, any value that has the requested fields counts, because the server adds defaults.
      const matching = [prior, found].find((value) => matchesManifest(requested, value));
      const written = isStoredKnown ? stored : (matching ?? requested);
      return isDeepStrictEqual(prior, written) ? [] : [{ field, prior, written, found }];
    },
  );
}

/** A leaf of the request, and the values at its path. */
export interface RequestedField {
  field: string;
  /** Undefined if the request removes the field. */
  requested: unknown;
  prior: unknown;
  stored: unknown;
  found: unknown;
}

/** Lists every leaf field that the plan names, whether or not the write changed it. */
export function listRequestedFields(
  recorded: RecordedObject,
  current: KubeObject,
  after?: AfterDocument,
): RequestedField[] {
  const { operation, part, intent, object } = recorded;
  if (operation === 'Delete') return [];
  if (part !== undefined) {
    const [requested, found] = [intent, current].map((one) => partOf(one, part.subresource));
    return listLeaves({ field: '', requested, prior: part.value, stored: after?.part, found }, undefined);
  }
  const [prior, stored, found] = [object, after?.object, current].map(
    (one) => one && withoutMarks(withoutServerFields(one)),
  );
  const requested = intendedBody({ ...recorded, intent: withoutServerFields(intent) });
  return listLeaves({ field: '', requested, prior, stored, found }, findMergedLists(recorded, current));
}

function listLeaves(node: RequestedField, merged: MergeKeys | undefined): RequestedField[] {
  const { field, requested } = node;
  const descend = (path: string, inner: unknown, pick: (value: unknown) => unknown): RequestedField => ({
    field: path,
    requested: inner,
    prior: pick(node.prior),
    stored: pick(node.stored),
    found: pick(node.found),
  });
  if (Array.isArray(requested)) {
    const keys = findListKeys(requested, merged);
    if (keys === undefined) return [node];
    return (requested as unknown[]).flatMap((item) => {
      const find = (list: unknown): unknown =>
        Array.isArray(list) ? (list as unknown[]).find((one) => isRequestedItem(item, one, keys)) : undefined;
      const inner = descend(
        field + formatItemKey(find(node.prior) ?? find(node.found) ?? item, keys),
        item,
        find,
      );
      const leaves = keys.length === 0 ? [inner] : listLeaves(inner, merged);
      // The path already has the keys, so they count only for an item that has nothing else.
      const keyPaths = keys.map((key) => memberPath(inner.field, key));
      const others = leaves.filter((leaf) => !keyPaths.includes(leaf.field));
      return others.length > 0 ? others : leaves;
    });
  }
  if (!isObject(requested)) return [{ ...node, requested: requested ?? undefined }];
  if (requested.$patch === 'delete') return [{ ...node, requested: undefined }];
  const entries = Object.entries(requested).filter(
    ([key]) => !LIST_DIRECTIVE.test(key) && !hasMapDirective({ [key]: true }),
  );
  return entries.flatMap(([key, inner]) => {
    const pick = (map: unknown): unknown => (isObject(map) && Object.hasOwn(map, key) ? map[key] : undefined);
    return listLeaves(descend(memberPath(field, key), inner, pick), merged?.fields.get(key));
  });
}
