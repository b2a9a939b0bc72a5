import { kindSchema } from './schemas/crd.js';
import type { KindDescriptor } from './kind-descriptor.js';
import { DURATION } from './schema.js';
import type { StructuralSchema } from './schemas/structural.js';

/** An object type in the field reference, rendered as one heading and one table. */
interface Section {
  name: string;
  schema: StructuralSchema;
}

/** Renders the field reference as Markdown, with one section per kind and one table per object type. */
export function renderFieldReference(kinds: readonly KindDescriptor[], title = 'Field reference'): string {
  const typeNames = new TypeNames();
  const parts = kinds.map((descriptor) => renderKind(descriptor, typeNames));
  return [
    `# ${title}`,
    '',
    '<!-- Generated from the CRD schemas. Do not edit. -->',
    '',
    'This page lists every field of every kind with its type, default and limits. `kubectl explain` shows',
    'the same descriptions. Only controllers write the fields under `status`.',
    ...(kinds.some(({ foreign }) => foreign !== undefined)
      ? []
      : ['All kinds belong to the category `dr` (`kubectl get dr`).']),
    '',
    ...kinds.map(
      (descriptor) => `- [${descriptor.kind}](#${descriptor.kind.toLowerCase()}): ${descriptor.description}`,
    ),
    '',
    ...parts,
  ].join('\n');
}

/** Assigns one name to each distinct object type, so that a shared type is documented once. */
class TypeNames {
  readonly #byContent = new Map<string, string>();
  readonly #names = new Set<string>();

  /** Returns the type's name and whether this is its first occurrence. */
  register(schema: StructuralSchema, wanted: string, owner: string): { name: string; isNew: boolean } {
    // Two uses of the same type differ only in the field's description.
    const content = JSON.stringify({ ...schema, description: undefined });
    const known = this.#byContent.get(content);
    if (known !== undefined) return { name: known, isNew: false };
    const name = this.#names.has(wanted) ? `${owner}${wanted}` : wanted;
    this.#names.add(name);
    this.#byContent.set(content, name);
    return { name, isNew: true };
  }
}

function renderKind(descriptor: KindDescriptor, typeNames: TypeNames): string {
  const schema = kindSchema(descriptor);
  const queue: Section[] = [];
  const topLevel: string[] = [];
  for (const field of ['spec', 'status']) {
    const child = schema.properties?.[field];
    if (child === undefined) continue;
    const { name } = typeNames.register(child, `${descriptor.kind}${capitalize(field)}`, descriptor.kind);
    queue.push({ name, schema: child });
    topLevel.push(
      tableRow(`\`${field}\``, link(name), field === 'spec' ? 'yes' : '', '', child.description ?? ''),
    );
  }
  const lines = [
    `## ${descriptor.kind}`,
    '',
    `${descriptor.description} \`kubectl get ${descriptor.shortName ?? `${descriptor.plural}.${descriptor.group}`}\` (\`${descriptor.plural}\`, \`${descriptor.group}/${descriptor.version}\`, ${descriptor.scope === 'Cluster' ? 'cluster-scoped' : 'namespaced'}).`,
    '',
    `| Field | Type | Required | Default | Description |`,
    `| --- | --- | --- | --- | --- |`,
    ...topLevel,
    '',
  ];
  for (let section = queue.shift(); section !== undefined; section = queue.shift()) {
    lines.push(...renderSection(section, typeNames, queue));
  }
  return lines.join('\n');
}

function renderSection(section: Section, typeNames: TypeNames, queue: Section[]): string[] {
  const { name, schema } = section;
  const fields = Object.entries(schema.properties ?? {});
  const rules = schema['x-kubernetes-validations'] ?? [];
  return [
    `### ${name}`,
    '',
    `${schema.description ?? ''}`,
    '',
    '| Field | Type | Required | Default | Description |',
    '| --- | --- | --- | --- | --- |',
    ...fields.map(([field, child]) =>
      tableRow(
        `\`${field}\``,
        describeType(child, field, section, typeNames, queue),
        schema.required?.includes(field) === true ? 'yes' : '',
        parseDefault(child.description ?? ''),
        describeField(child),
      ),
    ),
    '',
    ...(rules.length === 0 ? [] : [...rules.map((rule) => `- Validation: ${rule.message}.`), '']),
  ];
}

function describeType(
  schema: StructuralSchema,
  field: string,
  section: Section,
  typeNames: TypeNames,
  queue: Section[],
): string {
  if (schema.type === undefined) return 'string, number or boolean';
  if (schema.type === 'array' && schema.items !== undefined) {
    return `list of ${describeType(schema.items, singular(field), section, typeNames, queue)}`;
  }
  if (schema.type === 'object') {
    if (schema.additionalProperties !== undefined) {
      return `map of ${describeType(schema.additionalProperties, field, section, typeNames, queue)}`;
    }
    if (schema.properties === undefined) return 'object';
    const { name, isNew } = typeNames.register(schema, capitalize(field), section.name);
    if (isNew) queue.push({ name, schema });
    return link(name);
  }
  const values = listEnumValues(schema);
  if (values !== undefined) return values.map((value) => `\`${value}\``).join(', ');
  if (schema.format === 'date-time') return 'time (RFC 3339)';
  if (schema.pattern === DURATION.source) return 'duration';
  return schema.type;
}

/** Lists a field's non-empty enum values. For `anyOf`, only the first alternative counts. */
function listEnumValues({ enum: own, anyOf }: StructuralSchema): string[] | undefined {
  const [first] = Array.isArray(anyOf) ? (anyOf as StructuralSchema[]) : [];
  const values = own ?? first?.enum;
  return Array.isArray(values) ? values.map(String).filter((value) => value !== '') : undefined;
}

/** Extracts the default from a description, which states it as `(default 5m)` or `Native (default)`. */
function parseDefault(text: string): string {
  const match = /\(default(?: and maximum)?:? ([^)]+)\)/.exec(text) ?? /\b([\w.]+) \(default\)/.exec(text);
  return match?.[1] ?? '';
}

function describeField(schema: StructuralSchema): string {
  const bounds: string[] = [];
  if (schema.maxItems !== undefined) bounds.push(`at most ${schema.maxItems} items`);
  if (schema.maxLength !== undefined) bounds.push(`at most ${schema.maxLength} characters`);
  if (schema.minimum !== undefined && schema.maximum !== undefined) {
    bounds.push(`${schema.minimum} to ${schema.maximum}`);
  } else if (schema.minimum !== undefined) {
    bounds.push(`at least ${schema.minimum}`);
  }
  const text = schema.description ?? '';
  return bounds.length === 0 ? text : `${text} (${bounds.join(', ')})`;
}

const tableRow = (...cells: string[]): string =>
  `| ${cells.map((cell) => cell.replaceAll('|', '\\|').replaceAll('\n', ' ')).join(' | ')} |`;
const link = (name: string): string => `[${name}](#${name.toLowerCase()})`;
const capitalize = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);
const singular = (text: string): string => {
  if (text.endsWith('Statuses')) return text.slice(0, -2);
  return text.endsWith('s') && !text.endsWith('ss') ? text.slice(0, -1) : text;
};
