/** Validates maps in which Kubernetes accepts only strings but YAML easily produces another type. */
import { QUOTE_STRING_HINT } from '../../core/documents/yaml-hints.js';
import { isObject } from '../../core/json.js';
import type { Problem } from '../../core/problem.js';
import { error, childPath, formatFieldValue } from '../../core/schemas/fields.js';

const IN_METADATA = ['labels', 'annotations'] as const;
/** API groups whose specs embed metadata and selectors, and contain nothing that could be mistaken for those. */
const WITH_TEMPLATES: ReadonlySet<string> = new Set(['', 'apps', 'batch', 'policy', 'networking.k8s.io']);
const SELECTORS: ReadonlySet<string> = new Set(['matchLabels', 'nodeSelector']);
/** Top-level string maps, by kind. */
const BY_KIND: Record<string, readonly string[]> = {
  'v1/ConfigMap': ['data', 'binaryData'],
  'v1/Secret': ['data', 'stringData'],
};

/**
 * Finds non-string values in labels, annotations, selectors and the data of ConfigMaps and Secrets. The API server
 * rejects the whole object for one of these. Null is allowed, because it removes a key in a patch.
 */
export function findNonStringValues(object: Record<string, unknown>): { path: string; value: unknown }[] {
  const { apiVersion, kind, metadata } = object;
  const maps: [at: string, map: unknown][] = metadataMaps(metadata, 'metadata');
  for (const field of BY_KIND[`${String(apiVersion)}/${String(kind)}`] ?? [])
    maps.push([field, object[field]]);
  const group = typeof apiVersion === 'string' ? apiVersion.split('/').slice(0, -1).join('/') : undefined;
  if (group !== undefined && WITH_TEMPLATES.has(group)) maps.push(...mapsWithin(object.spec, 'spec'));
  return maps.flatMap(([at, map]) =>
    Object.entries(isObject(map) ? map : {}).flatMap(([key, value]) =>
      typeof value === 'string' || value === null ? [] : [{ path: childPath(at, key), value }],
    ),
  );
}

/**
 * Reports the values that {@link findNonStringValues} finds as errors.
 *
 * @param which the message prefix
 * @param path the path of the field that contains the object
 */
export const checkStringMaps = (object: Record<string, unknown>, which: string, path: string): Problem[] =>
  findNonStringValues(object).map(({ path: at, value }) => {
    const found = object.kind === 'Secret' ? 'not a string' : formatFieldValue(value);
    return error(
      path,
      'InvalidManifest',
      `${which}${at} is ${found}; must be a string: ${QUOTE_STRING_HINT}`,
    );
  });

function metadataMaps(metadata: unknown, at: string): [at: string, map: unknown][] {
  return isObject(metadata) ? IN_METADATA.map((field) => [`${at}.${field}`, metadata[field]]) : [];
}

function mapsWithin(value: unknown, at: string): [at: string, map: unknown][] {
  if (Array.isArray(value)) return value.flatMap((item, index) => mapsWithin(item, childPath(at, index)));
  if (!isObject(value)) return [];
  return Object.entries(value).flatMap(([key, inner]) => {
    const where = childPath(at, key);
    if (SELECTORS.has(key)) return [[where, inner] as [string, unknown]];
    return key === 'metadata' ? metadataMaps(inner, where) : mapsWithin(inner, where);
  });
}
