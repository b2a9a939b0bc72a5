/** Reads the paths that `listWrittenFields` formats. */
import { FIELD_MANAGER } from '../../../api/core/group.js';
import { isObject } from '../../../api/core/json.js';
import type { FieldPath } from '../../../api/plan/effects/fields.js';
import type { KubeObject } from '../../../kube/object.js';

/** A quoted name in brackets, the keys of a list item in brackets, or a plain name. */
const PATH_ELEMENT = /\[("(?:[^"\\]|\\.)*")\]|\[(?:name=([\w./-]+)(?=\]))?[^\]]*\]|([^.[]+)/g;

const parsePath = (field: string): { name: string | undefined; item: string | undefined }[] =>
  [...field.matchAll(PATH_ELEMENT)].map(([, quoted, item, name]) => ({
    name: quoted === undefined ? name : (JSON.parse(quoted) as string),
    item,
  }));

export const toFieldPath = (field: string): FieldPath =>
  parsePath(field).map(({ name, item }) => name ?? item ?? '');

/** Names the client that owns a field now, if that is not Drover. Scaling to zero leaves the count without an owner. */
export function findFieldManager({ metadata }: KubeObject, field: string): string | undefined {
  const path = parsePath(field);
  const owners = (metadata.managedFields ?? []).filter(
    ({ manager = '', fieldsV1 }) => manager.split('/', 1)[0] !== FIELD_MANAGER && owns(fieldsV1, path),
  );
  return new Set(owners.map(({ manager }) => manager)).size === 1 ? owners[0]?.manager : undefined;
}

/** The HorizontalPodAutoscaler writes under the name of its binary, which differs in k3s and GKE. */
export const isAutoscaler = (manager: string | undefined): boolean =>
  ['kube-controller-manager', 'k3s', 'vpa-recommender'].includes(manager ?? '');

function owns(fields: unknown, [first, ...rest]: ReturnType<typeof parsePath>): boolean {
  if (!isObject(fields) || first === undefined) return isObject(fields);
  const { name, item } = first;
  if (name !== undefined) return owns(fields[`f:${name}`], rest);
  const items = item === undefined ? Object.values(fields) : [fields[`k:${JSON.stringify({ name: item })}`]];
  return items.some((inner) => owns(inner, rest));
}
