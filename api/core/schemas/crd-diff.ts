/**
 * Checks whether the installed CRDs match this release. Older CRDs lack fields, which the API server silently prunes.
 * Newer CRDs have fields that this release does not know.
 */
import { z } from 'zod';
import { isObject } from '../json.js';
import type { KindDescriptor } from '../kind-descriptor.js';

/** The difference between a kind's installed CRD and the CRD of this release. */
export interface CrdDifference {
  kind: string;
  state: 'same' | 'older' | 'newer' | 'other' | 'missing';
  /** Field paths, and enum values as `path=value`, that this release has and the installed CRD lacks. */
  lacks: string[];
  /** Field paths and enum values that the installed CRD has and this release lacks. */
  beyond: string[];
}

type Node = Record<string, unknown>;

const PRESERVE_UNKNOWN_FIELDS = 'x-kubernetes-preserve-unknown-fields';

/**
 * Compares each kind with the schema that the cluster serves.
 *
 * @param schemas `components.schemas` of the cluster's OpenAPI v3 document for that group and version
 */
export function diffCrds(
  kinds: readonly KindDescriptor[],
  schemas: Record<string, unknown>,
): CrdDifference[] {
  return kinds.map((descriptor) => {
    const { kind, spec, status } = descriptor;
    const live = findSchema(descriptor, schemas);
    if (live === undefined) return { kind, state: 'missing', lacks: [], beyond: [] };
    const own = {
      properties: {
        spec: z.toJSONSchema(spec, { io: 'input' }),
        ...(status !== undefined && { status: z.toJSONSchema(status, { io: 'input' }) }),
      },
    };
    const parts = propertiesOf(live);
    const theirs = { properties: { spec: parts.spec, status: parts.status } };
    const lacks = findExtraPaths(own, theirs, '');
    const beyond = findExtraPaths(theirs, own, '');
    return { kind, state: classifyDifference(lacks, beyond), lacks, beyond };
  });
}

/**
 * Returns the missing status fields. Drover writes these itself, and without them status would lose data that a revert
 * needs.
 */
export const missingStatusFields = ({ lacks }: CrdDifference): string[] =>
  lacks.filter((path) => path === 'status' || path.startsWith('status.'));

function classifyDifference(lacks: readonly string[], beyond: readonly string[]): CrdDifference['state'] {
  if (lacks.length === 0) return beyond.length === 0 ? 'same' : 'newer';
  return beyond.length === 0 ? 'older' : 'other';
}

function findSchema(
  { group, version, kind }: KindDescriptor,
  schemas: Record<string, unknown>,
): Node | undefined {
  return Object.values(schemas)
    .filter(isObject)
    .find((schema) => {
      const named = schema['x-kubernetes-group-version-kind'];
      return (Array.isArray(named) ? (named as unknown[]) : []).some(
        (gvk) => isObject(gvk) && gvk.group === group && gvk.version === version && gvk.kind === kind,
      );
    });
}

/** Lists what one schema allows and the other does not. The children of a missing field are not listed. */
function findExtraPaths(one: unknown, other: unknown, path: string): string[] {
  if (!isObject(one)) return [];
  if (!isObject(other)) return [path];
  if (one[PRESERVE_UNKNOWN_FIELDS] === true || other[PRESERVE_UNKNOWN_FIELDS] === true) return [];
  const fields = propertiesOf(other);
  return [
    ...enumValuesOf(one)
      .filter((value) => isEnumeration(other) && !enumValuesOf(other).includes(value))
      .map((value) => `${path}=${String(value)}`),
    ...Object.entries(propertiesOf(one)).flatMap(([name, inner]) =>
      findExtraPaths(inner, fields[name], path === '' ? name : `${path}.${name}`),
    ),
    ...findExtraPaths(one.items, one.items === undefined ? {} : other.items, `${path}[]`),
    ...findExtraPaths(mapValues(one), mapValues(other) ?? {}, `${path}{}`),
  ];
}

const propertiesOf = ({ properties }: Node): Node => (isObject(properties) ? properties : {});

/** Returns the schema of a map's values. */
const mapValues = ({ properties, additionalProperties }: Node): unknown =>
  properties === undefined ? additionalProperties : undefined;

const isEnumeration = (node: Node): boolean => Array.isArray(node.enum);
const enumValuesOf = (node: Node): unknown[] => (isEnumeration(node) ? (node.enum as unknown[]) : []);
