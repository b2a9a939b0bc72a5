/** Reads the managed resources of a state with their attributes, and finds out which attributes are sensitive. */
import { isObject, textOf } from '../../core/json.js';
import { listScalarTexts, parseJsonExactly, readJsonValues } from '../json/values.js';
import { instanceKey, type InstanceName } from './state.js';
import { toHclString } from '../variables.js';

/** The keys and list indexes that lead to a value. */
export type AttributePath = readonly string[];

export interface StateResource extends InstanceName {
  address: string;
  /** The source address, such as `registry.terraform.io/hashicorp/aws`. */
  provider: string;
  /** Set for an object that was replaced and has not been destroyed yet. */
  deposed?: string;
  attributes: Record<string, unknown>;
  sensitive: AttributePath[];
}

/** @param options.withData also report data sources */
export function readStateResources(
  state: AsyncIterable<Uint8Array>,
  onResource: (resource: StateResource) => void,
  { withData = false } = {},
): Promise<void> {
  return readJsonValues(state, { resource: ['resources', '[]'] }, ({ json }) => {
    const resource = parseJsonExactly(json);
    if (!isObject(resource) || (resource.mode !== 'managed' && !withData)) return;
    for (const instance of listOf(resource.instances).filter(isObject))
      onResource(toStateResource(resource, instance));
  });
}

function toStateResource(
  { module, type, name, provider }: Record<string, unknown>,
  instance: Record<string, unknown>,
): StateResource {
  const named = toInstanceName({ module, type, name, index: instance.index_key });
  // States that were upgraded from old formats can have flat attributes.
  const attributes = instance.attributes ?? instance.attributes_flat;
  // OpenTofu records the provider on the instance if the provider has for_each.
  const configuration = textOf(provider ?? instance.provider);
  return {
    ...named,
    address: formatAddress(named),
    provider: /provider\["([^"]+)"\]/.exec(configuration)?.[1] ?? configuration,
    ...(typeof instance.deposed === 'string' && { deposed: instance.deposed }),
    attributes: isObject(attributes) ? unwrapFields(attributes) : {},
    sensitive: listOf(instance.sensitive_attributes).map(parseStatePath),
  };
}

const toInstanceName = ({ module, type, name, index }: Record<string, unknown>): InstanceName => ({
  ...(typeof module === 'string' && { module }),
  type: textOf(type),
  name: textOf(name),
  ...((typeof index === 'string' || typeof index === 'number') && { index }),
});

function formatAddress({ module, type, name, index }: InstanceName): string {
  const key = index === undefined ? '' : `[${typeof index === 'string' ? toHclString(index) : index}]`;
  return `${module === undefined ? '' : `${module}.`}${type}.${name}${key}`;
}

const TYPE_NAMES = new Set(['string', 'number', 'bool', 'dynamic', 'list', 'set', 'map', 'object', 'tuple']);

/** An attribute that can have any type is stored as `{value, type}`. Paths to sensitive values omit that level. */
function unwrapDynamicValues(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(unwrapDynamicValues);
  if (!isObject(value)) return value;
  const typeName: unknown = Array.isArray(value.type) ? value.type[0] : value.type;
  const isWrapped = Object.keys(value).length === 2 && 'value' in value && TYPE_NAMES.has(textOf(typeName));
  return isWrapped ? unwrapDynamicValues(value.value) : unwrapFields(value);
}

const unwrapFields = (fields: Record<string, unknown>): Record<string, unknown> =>
  Object.fromEntries(Object.entries(fields).map(([key, value]) => [key, unwrapDynamicValues(value)]));

/** Stops at a step that is neither a name nor an index, so that everything below it counts as sensitive. */
function parseStatePath(steps: unknown): AttributePath {
  const path: string[] = [];
  for (const step of listOf(steps)) {
    const key = isObject(step) ? unwrapDynamicValues(step.value) : undefined;
    if (typeof key !== 'string' && typeof key !== 'number') break;
    path.push(String(key));
  }
  return path;
}

/**
 * Reads the sensitive paths of each resource from a plan's JSON. Unlike the states of older engines, it also marks the
 * attributes that the provider declares sensitive.
 *
 * @returns the paths by {@link instanceKey}
 */
export async function readPlannedSensitivePaths(
  plan: AsyncIterable<Uint8Array>,
): Promise<Map<string, AttributePath[]>> {
  const found = new Map<string, AttributePath[]>();
  await readJsonValues(plan, { change: ['resource_changes', '[]'] }, ({ json }) => {
    const entry: unknown = JSON.parse(json);
    if (!isObject(entry) || !isObject(entry.change)) return;
    const { before_sensitive: before, after_sensitive: after } = entry.change;
    const key = instanceKey(toInstanceName({ ...entry, module: entry.module_address }));
    found.set(key, [...(found.get(key) ?? []), ...listMarkedPaths(before), ...listMarkedPaths(after)]);
  });
  return found;
}

function listMarkedPaths(marks: unknown): AttributePath[] {
  if (marks === true) return [[]];
  if (!Array.isArray(marks) && !isObject(marks)) return [];
  return Object.entries(marks).flatMap(([key, each]) => listMarkedPaths(each).map((path) => [key, ...path]));
}

/** Returns the value at a path, or undefined if there is none. */
export const getAttribute = (value: unknown, path: AttributePath): unknown =>
  path.reduce<unknown>(
    (parent, key) =>
      typeof parent === 'object' && parent !== null && Object.prototype.propertyIsEnumerable.call(parent, key)
        ? (parent as Record<string, unknown>)[key]
        : undefined,
    value,
  );

/** Lists the strings and numbers in the sensitive attributes of a resource. */
export const listSensitiveTexts = ({
  attributes,
  sensitive,
}: Pick<StateResource, 'attributes' | 'sensitive'>): string[] =>
  sensitive.flatMap((path) => listScalarTexts(getAttribute(attributes, path)));

const listOf = (value: unknown): unknown[] => (Array.isArray(value) ? value : []);
