/** What an edit of each field of a running object does (F1.11). */
import { canonicalJson, isObject } from '../core/json.js';
import { sha256 } from '../core/sha256.js';
import { ANNOTATION_PATH, isWithinField, listLeafFields, specSchemaOf, withoutItemKeys } from './fields.js';
import type { Kind, ObjectOf, Resource, SpecOf } from './kind.js';

export interface AppliedEdit {
  rule: 'applied';
  /** For a field that starts no flow: when it is read, such as `the next backup`. */
  at?: string;
}

export interface RefusedEdit<K extends Kind = Kind> {
  rule: 'refused';
  /** Default: always. */
  when?: (status: ObjectOf<K>['status']) => boolean;
}

export interface CreationEdit<K extends Kind = Kind, Facts = unknown> {
  rule: 'atCreation';
  /** What to do instead. It ends the warning and the condition's message. */
  advice?: string;
  /**
   * Whether the running object has the field's value, or a flow is about to apply it. This also finds edits that an
   * earlier version ignored. If it is undefined, the value is compared with the one at creation. In a list, `item`
   * identifies the item.
   */
  matches?: (now: { spec: SpecOf<K>; facts: Facts; item?: string }) => boolean | undefined;
  /** For a field such as a credential, which users rely on being in effect: an ignored edit clears `Ready`. */
  clearsReady?: boolean;
  /** Exempts an edit from the warning, because a flow applies it or it needs no work. */
  allows?: (spec: SpecOf<K>, old: SpecOf<K>) => boolean;
}

export type DetailedEditRule<K extends Kind = Kind, Facts = unknown> =
  | AppliedEdit
  | RefusedEdit<K>
  | CreationEdit<K, Facts>;

export type EditRule<K extends Kind = Kind, Facts = unknown> =
  | DetailedEditRule['rule']
  | DetailedEditRule<K, Facts>;

/**
 * Rules by path, such as `spec.image`, `spec.pools[zone].priority` for list items that `zone` identifies, or
 * `metadata.annotations.mode` for the annotation `<group>/mode`. A rule covers the fields below it that have none.
 */
export type EditRules<K extends Kind = Kind, Facts = unknown> = Readonly<Record<string, EditRule<K, Facts>>>;

/** A field of one object. */
export interface RuledField {
  /** With the identity of its list item, as in `spec.pools[z1].priority`. */
  path: string;
  rule: DetailedEditRule;
  value: unknown;
  digest: string;
}

const detail = (rule: EditRule): DetailedEditRule => (typeof rule === 'string' ? { rule } : rule);

/** The part of a definition that the rules need. */
interface Ruled {
  kind: Kind;
  edits?: EditRules;
  run?: unknown;
}

/** Returns the most specific rule for a path in the form of {@link listLeafFields}. */
export function findEditRule({ edits = {} }: Ruled, path: string): DetailedEditRule | undefined {
  const [closest] = Object.entries(edits)
    .filter(([ruled]) => isWithinField(path, withoutItemKeys(ruled)))
    .toSorted(([a], [b]) => b.length - a.length);
  return closest && detail(closest[1]);
}

/** The names of the annotations that have a rule, without the API group. */
export const listRuledAnnotations = ({ edits = {} }: Ruled): string[] =>
  Object.keys(edits).flatMap((path) =>
    path.startsWith(ANNOTATION_PATH) ? path.slice(ANNOTATION_PATH.length) : [],
  );

export function* checkEditRules(definition: Ruled): Generator<string> {
  const { edits, kind, run } = definition;
  if (edits === undefined) return;
  if (run !== undefined) yield 'the spec of a run cannot be changed; remove edits';
  const fields = listLeafFields(specSchemaOf(kind)).map(([path]) => path);
  for (const field of fields)
    if (findEditRule(definition, field) === undefined)
      yield `edits has no rule for ${field}; allowed: applied, refused, atCreation`;
  for (const [path, rule] of Object.entries(edits)) {
    if (!path.startsWith(ANNOTATION_PATH) && !fields.some((one) => isWithinField(one, withoutItemKeys(path))))
      yield `edits has a rule for ${path}, but the spec has no such field`;
    if (path.includes('[]') && detail(rule).rule !== 'applied')
      yield `edits has a rule for ${path}; name the field that identifies an item, as in [name]`;
  }
}

/** Reads the values that the rules of a definition cover. */
export function readRuledFields(
  { edits = {}, kind }: Ruled,
  { spec, metadata }: Resource & { spec: unknown },
): RuledField[] {
  const paths = Object.keys(edits).map(withoutItemKeys);
  return Object.entries(edits).flatMap(([ruled, rule]) => {
    const own = withoutItemKeys(ruled);
    const found: [string, unknown][] = ruled.startsWith(ANNOTATION_PATH)
      ? [[ruled, metadata.annotations?.[`${kind.group}/${ruled.slice(ANNOTATION_PATH.length)}`]]]
      : readPath({ spec }, ruled.split('.'), []);
    const others = paths.filter((path) => path !== own);
    return found.map(([path, whole]) => {
      const value = withoutFields(whole, own, others);
      const digest = value === undefined ? '' : sha256(canonicalJson(value)).slice(0, 8);
      return { path, rule: detail(rule), value, digest };
    });
  });
}

function readPath(value: unknown, [step, ...rest]: string[], walked: string[]): [string, unknown][] {
  if (step === undefined) return [[walked.join('.'), value]];
  const [, name = step, key] = /^(.*)\[(.*)\]$/.exec(step) ?? [];
  const child = isObject(value) ? value[name] : undefined;
  if (key === undefined) return readPath(child, rest, [...walked, name]);
  return (Array.isArray(child) ? child : [])
    .filter(isObject)
    .flatMap((item) => readPath(item, rest, [...walked, `${name}[${String(item[key])}]`]));
}

/** Also drops empty values, because a client may write or omit them as it likes. */
function withoutFields(value: unknown, path: string, dropped: readonly string[]): unknown {
  if (dropped.includes(path) || value === '' || value === null) return undefined;
  if (Array.isArray(value))
    return value.length === 0 ? undefined : value.map((item) => withoutFields(item, `${path}[]`, dropped));
  if (!isObject(value)) return value;
  const entries = Object.entries(value)
    .map(([name, child]) => [name, withoutFields(child, `${path}.${name}`, dropped)] as const)
    .filter(([, child]) => child !== undefined);
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}
