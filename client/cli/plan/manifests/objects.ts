/** Selects the objects of Drover kinds from parsed files. */
import { findSimilarNames } from '../../../../api/core/similar-names.js';
import { isObject } from '../../../../api/core/json.js';
import type { KindDescriptor } from '../../../../api/core/kind-descriptor.js';
import { KINDS } from '../../../../api/kinds.js';
import { DR_KINDS } from '../../../../api/plan/kinds.js';
import type { PlanKind } from '../resources.js';
import type { ManifestObject } from './parse.js';
import type { SourceFault } from './sources.js';

export interface FileObject {
  descriptor: KindDescriptor;
  kind: string;
  /** Empty for cluster-scoped kinds. */
  namespace: string;
  name: string;
  source: ManifestObject;
  /** The object, with its namespace defaulted if the kind is namespaced. */
  object: Record<string, unknown> & { metadata: Record<string, unknown> };
}

/** A file object of one of the DR plan kinds. */
export interface DrObject extends FileObject {
  kind: PlanKind;
}

export const isDrObject = (entry: FileObject): entry is DrObject =>
  (DR_KINDS as readonly KindDescriptor[]).includes(entry.descriptor);

/**
 * Selects the objects of Drover kinds, and counts the others by kind. An unknown kind in a Drover API group is an
 * error: the API server would reject it, and skipping it would suggest that it passed validation.
 *
 * @param kinds the known kinds (default: all)
 */
export function selectDroverObjects(
  sources: readonly ManifestObject[],
  defaultNamespace: string,
  kinds: readonly KindDescriptor[] = KINDS,
): { objects: FileObject[]; others: Map<string, number>; faults: SourceFault[] } {
  const objects: FileObject[] = [];
  const faults: SourceFault[] = [];
  const others = new Map<string, number>();
  for (const source of sources) {
    const { kind, apiVersion } = source.value;
    const group = groupOf(apiVersion);
    // A Drover kind without a group is probably a mistake. In another group, it is an unrelated kind.
    const inGroup = kinds.filter((one) => group === undefined || one.group === group);
    const descriptor = inGroup.find((one) => one.kind === kind);
    if (descriptor !== undefined) {
      objects.push(fileObject(source, descriptor, defaultNamespace));
    } else if (group !== undefined && inGroup.length > 0) {
      const message = describeUnknownKind(kind, group, inGroup);
      faults.push({ file: source.file, ...source.locate('kind'), reason: 'UnknownKind', message });
    } else {
      const name = typeof kind === 'string' && kind !== '' ? kind : 'without a kind';
      others.set(name, (others.get(name) ?? 0) + 1);
    }
  }
  return { objects, others, faults };
}

function fileObject(
  source: ManifestObject,
  descriptor: KindDescriptor,
  defaultNamespace: string,
): FileObject {
  const value = withoutNulls(source.value) as Record<string, unknown>;
  const metadata = isObject(value.metadata) ? value.metadata : {};
  const namespace = descriptor.scope === 'Namespaced' ? textOr(metadata.namespace, defaultNamespace) : '';
  return {
    descriptor,
    kind: descriptor.kind,
    namespace,
    name: textOr(metadata.name, textOr(metadata.generateName, '')),
    source,
    object: { ...value, metadata: { ...metadata, ...(namespace !== '' && { namespace }) } },
  };
}

/** `kubectl apply` drops keys without a value, so admission never receives them. */
function withoutNulls(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutNulls);
  if (!isObject(value)) return value;
  return Object.fromEntries(
    Object.entries(value).flatMap(([key, item]) => (item === null ? [] : [[key, withoutNulls(item)]])),
  );
}

/** Returns undefined if the apiVersion has no group. */
const groupOf = (apiVersion: unknown): string | undefined =>
  typeof apiVersion === 'string' && apiVersion.includes('/') ? apiVersion.split('/', 1)[0] : undefined;

function describeUnknownKind(kind: unknown, group: string, kinds: readonly KindDescriptor[]): string {
  const names = kinds.map((one) => one.kind);
  if (typeof kind !== 'string' || kind === '') return `kind is missing; ${group} has ${names.join(', ')}`;
  const [near] = findSimilarNames(kind, names, 1);
  const hint = near === undefined ? `it has ${names.join(', ')}` : `did you mean ${near}?`;
  return `kind ${JSON.stringify(kind.slice(0, 100))} does not exist in ${group}; ${hint}`;
}

const textOr = (value: unknown, fallback: string): string =>
  typeof value === 'string' && value !== '' ? value : fallback;
