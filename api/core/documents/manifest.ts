import { isObject } from '../json.js';

/**
 * Returns the objects in rendered documents, expanding each `List` into its items as kubectl does. An item of a typed
 * list (`ConfigMapList`) that has no kind gets the kind of the list.
 */
export function flattenManifests(documents: readonly unknown[]): unknown[] {
  return documents.flatMap((document): unknown[] => {
    if (!isObject(document) || !isList(document)) return [document];
    const { apiVersion } = document;
    const kind = document.kind.slice(0, -LIST.length);
    const own = kind === '' ? {} : { apiVersion, kind };
    return flattenManifests(document.items.map((item) => (isObject(item) ? { ...own, ...item } : item)));
  });
}

const LIST = 'List';

const isList = (
  document: Record<string, unknown>,
): document is Record<string, unknown> & { kind: string; items: unknown[] } =>
  typeof document.kind === 'string' && document.kind.endsWith(LIST) && Array.isArray(document.items);
