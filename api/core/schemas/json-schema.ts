/** JSON Schemas for editors and linters, converted from CRDs so that the two cannot disagree. */
import type { StructuralSchema } from './structural.js';

/** A JSON Schema, draft 7: the newest draft that all YAML editors support. */
export type JsonSchema = Record<string, unknown>;

/** The parts of a CustomResourceDefinition that the conversion reads. */
export interface CrdWithSchemas {
  spec: {
    group: string;
    names: { kind: string };
    versions: { name: string; schema: { openAPIV3Schema: StructuralSchema } }[];
  };
}

const DRAFT = 'http://json-schema.org/draft-07/schema#';
const STRING = { type: 'string' };
const STRING_MAP = { type: 'object', additionalProperties: STRING };
const OBJECT_LIST = { type: 'array', items: { type: 'object' } };

/** A CRD leaves `metadata` open, because the API server knows its fields. An editor does not. */
const METADATA = {
  type: 'object',
  description: 'Standard object metadata.',
  properties: {
    name: { ...STRING, maxLength: 253 },
    generateName: STRING,
    namespace: { ...STRING, maxLength: 63 },
    labels: STRING_MAP,
    annotations: STRING_MAP,
    finalizers: { type: 'array', items: STRING },
    ownerReferences: OBJECT_LIST,
    managedFields: OBJECT_LIST,
    uid: STRING,
    resourceVersion: STRING,
    selfLink: STRING,
    generation: { type: 'integer' },
    creationTimestamp: { type: ['string', 'null'] },
    deletionTimestamp: STRING,
    deletionGracePeriodSeconds: { type: 'integer' },
  },
  additionalProperties: false,
};

/** The file of a kind below `deploy/schemas`: `<group>/<kind>_<version>.json`, in lower case. */
export function schemaFileOf(apiVersion: string, kind: string): string {
  const [group, version] = apiVersion.split('/');
  return `${group}/${kind.toLowerCase()}_${version}.json`;
}

/** The schema of each kind by its file, and `all.json`, which selects one of them by `apiVersion` and `kind`. */
export function buildSchemaFiles(crds: readonly CrdWithSchemas[]): Map<string, JsonSchema> {
  const kinds = crds.flatMap(({ spec: { group, names, versions } }) =>
    versions.map(({ name, schema }) => ({
      apiVersion: `${group}/${name}`,
      kind: names.kind,
      root: schema.openAPIV3Schema,
    })),
  );
  const files = new Map<string, JsonSchema>();
  const choices = kinds.map(({ apiVersion, kind, root }) => {
    const file = schemaFileOf(apiVersion, kind);
    const identity = { apiVersion: { const: apiVersion }, kind: { const: kind } };
    files.set(file, convertRoot(root, kind, identity));
    return { if: { required: ['apiVersion', 'kind'], properties: identity }, then: { $ref: file } };
  });
  const description = 'Any object of Drover. Objects of other kinds are not checked.';
  return files.set('all.json', {
    $schema: DRAFT,
    title: 'Drover',
    description,
    type: 'object',
    allOf: choices,
  });
}

function convertRoot(root: StructuralSchema, kind: string, identity: JsonSchema): JsonSchema {
  const schema = toJsonSchema(root);
  return {
    $schema: DRAFT,
    title: kind,
    ...schema,
    required: [...new Set(['apiVersion', 'kind', 'metadata', ...(root.required ?? [])])],
    properties: { ...(schema['properties'] as JsonSchema), ...identity, metadata: METADATA },
  };
}

/** Converts one node of a structural schema. Fields that the API server would prune become errors; CEL rules are dropped. */
export function toJsonSchema(node: StructuralSchema): JsonSchema {
  const { properties, items, additionalProperties, format, nullable, type: _type, ...rest } = node;
  const isOpen = node['x-kubernetes-preserve-unknown-fields'] === true;
  const types =
    node['x-kubernetes-int-or-string'] === true ? ['integer', 'string'] : [node.type ?? []].flat();
  if (nullable === true && types.length > 0) types.push('null');
  const children = Object.entries(properties ?? {}).map(([name, child]) => [name, toJsonSchema(child)]);
  return {
    ...(types.length > 0 && { type: types.length === 1 ? types[0] : types }),
    ...Object.fromEntries(Object.entries(rest).filter(([keyword]) => !keyword.startsWith('x-kubernetes-'))),
    // The other formats, such as int32, exist only in OpenAPI.
    ...(format === 'date-time' && { format }),
    ...(items !== undefined && { items: toJsonSchema(items) }),
    ...(properties !== undefined && { properties: Object.fromEntries(children) as JsonSchema }),
    ...(node.type === 'object' && {
      additionalProperties: additionalProperties === undefined ? isOpen : toJsonSchema(additionalProperties),
    }),
  };
}
