import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';

interface Schema {
  type?: string;
  enum?: unknown[];
  properties?: Record<string, Schema>;
  items?: Schema;
  additionalProperties?: Schema | boolean;
  'x-kubernetes-int-or-string'?: boolean;
  'x-kubernetes-preserve-unknown-fields'?: boolean;
}

interface Crd {
  kind: string;
  metadata: { name: string };
  spec: {
    scope: string;
    names: { kind: string; singular?: string; shortNames?: string[]; categories?: string[] };
    versions: { name: string; served: boolean; subresources?: object; schema: { openAPIV3Schema: Schema } }[];
  };
}

/** The names of every CRD below a folder, and its fields with their types and enum values. */
export function listCrdFields(folder: string): string[] {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.yaml'))
    .map((file) => parse(readFileSync(join(folder, file), 'utf8')) as Crd)
    .filter(({ kind }) => kind === 'CustomResourceDefinition')
    .flatMap(listCrd);
}

function listCrd({ metadata, spec: { scope, names, versions } }: Crd): string[] {
  const { kind, singular = kind.toLowerCase(), shortNames = [], categories = [] } = names;
  const crd = `crd ${metadata.name}`;
  return [
    `${crd} kind ${kind}`,
    `${crd} scope ${scope}`,
    ...[singular, ...shortNames, ...categories].map((name) => `${crd} name ${name}`),
    ...versions
      .filter(({ served }) => served)
      .flatMap(({ name, subresources = {}, schema }) => [
        ...Object.keys(subresources).map((subresource) => `${crd}/${name} subresource ${subresource}`),
        ...listChildren(`${crd}/${name} `, schema.openAPIV3Schema),
      ]),
  ];
}

const listField = (path: string, schema: Schema): string[] => [
  `${path} ${schema.type ?? (schema['x-kubernetes-int-or-string'] === true ? 'int-or-string' : 'any')}`,
  ...(schema['x-kubernetes-preserve-unknown-fields'] === true ? [`${path} preserves unknown fields`] : []),
  ...(schema.enum ?? []).map((value) => `${path} value ${JSON.stringify(value)}`),
  ...listChildren(path, schema),
];

const listChildren = (path: string, { properties = {}, items, additionalProperties }: Schema): string[] => [
  ...Object.entries(properties).flatMap(([name, child]) => listField(`${path}.${name}`, child)),
  ...(items === undefined ? [] : listField(`${path}[]`, items)),
  ...(typeof additionalProperties === 'object' ? listField(`${path}.*`, additionalProperties) : []),
];
