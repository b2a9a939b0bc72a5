/** Validates a spec that partly fails its schema, so that its other problems are reported too. */
import type { z } from 'zod';
import { getOwn, isObject } from '../../core/json.js';
import { dedupeProblems } from '../../core/problem.js';
import type { Problem } from '../../core/problem.js';
import { childPath, readSpec } from '../../core/schemas/fields.js';
import { MAX_NAME_LENGTH } from './names.js';

/** A spec's schema, and how to validate the rest of the spec when a part is invalid. */
export interface LenientSpecSchema<T> {
  schema: z.ZodType<T>;
  kind: string;
  /** A list whose entries refer to each other. An entry that cannot be parsed is replaced with a stand-in. */
  entries?: { field: string; standIn: (name: string) => unknown };
}

/**
 * Parses and validates the spec of an untyped object. If the schema rejects a part, the rest is still validated, and
 * only problems that do not depend on the rejected part are reported.
 */
export function validateSpecLeniently<T>(
  read: LenientSpecSchema<T>,
  object: unknown,
  check: (spec: T) => Problem[],
): Problem[] {
  const whole = readSpec(read.schema, object, read.kind);
  if (whole.ok) return check(whole.value);
  const { problems } = whole;
  if (!isObject(object) || problems.some(({ reason }) => reason === 'TooComplex')) return problems;
  const part = parseValidParts(read, object.spec);
  if (part === undefined) return problems;
  return dedupeProblems([
    ...problems,
    ...check(part.value).filter((problem) => isIndependentProblem(problem, part.leftOut)),
  ]);
}

type Path = readonly PropertyKey[];

/** Removing a field can cause a new error, such as a missing required field, so parsing takes several rounds. */
const MAX_ROUNDS = 6;

/**
 * Returns the spec without the parts that its schema rejects, and the paths of those parts. Returns undefined if no
 * valid spec remains.
 */
function parseValidParts<T>(
  { schema, entries }: LenientSpecSchema<T>,
  spec: unknown,
): { value: T; leftOut: Path[] } | undefined {
  const root = { spec: structuredClone(spec) };
  const leftOut: Path[] = [];
  for (let round = 0; round < MAX_ROUNDS; round += 1) {
    const result = schema.safeParse(root.spec);
    if (result.success) return { value: result.data, leftOut };
    for (const issue of result.error.issues) {
      const cut = removeInvalidField(root, ['spec', ...issue.path], entries);
      if (cut === undefined) return undefined;
      leftOut.push(cut);
    }
  }
  return undefined;
}

/**
 * Removes a field, or its nearest removable ancestor. A missing field cannot be removed, and neither can a list entry,
 * because the other entries would shift. Returns the removed path, or undefined if the whole spec would have to go.
 */
function removeInvalidField(
  root: unknown,
  path: Path,
  entries: LenientSpecSchema<unknown>['entries'],
): Path | undefined {
  for (let length = path.length; length > 1; length -= 1) {
    const cut = path.slice(0, length);
    const holder = cut.slice(0, -1).reduce<unknown>(getOwn, root);
    const key = cut.at(-1)!;
    if (Array.isArray(holder) && typeof key === 'number') {
      if (entries === undefined || length !== 3 || cut[1] !== entries.field) continue;
      const entry: unknown = holder[key];
      const name = isObject(entry) && typeof entry.name === 'string' ? entry.name : '';
      // The fallback is a name that no user would write.
      const isName = name !== '' && name.length <= MAX_NAME_LENGTH.subdomain;
      holder[key] = entries.standIn(isName ? name : `?${key}`);
      return cut;
    }
    if (!isObject(holder) || !Object.hasOwn(holder, key)) continue;
    delete holder[String(key)];
    return cut;
  }
  return undefined;
}

/** The fields that determine the names and order of entries. */
const ORDER_FIELDS: ReadonlySet<PropertyKey> = new Set(['name', 'dependsOn', 'hookType']);
const ORDER_REASONS = ['UnknownDependency', 'DependencyCycle', 'UndefinedOutput', 'DuplicateName'];
const PARAMETER_FIELDS: ReadonlySet<PropertyKey> = new Set(['parameters', 'globalParams', 'params']);
const PARAMETER_REASONS = ['UndeclaredParameter', 'UndefinedParameter', 'MissingParameter'];
/** Reasons that do not depend on a field's siblings. */
const FIELD_LOCAL_REASONS: readonly string[] = [
  ...ORDER_REASONS,
  ...PARAMETER_REASONS,
  'InvalidName',
  'InvalidWhen',
  'SuspectName',
];
/** Whether a parameter is used or a stage is reachable is unknown while any part of the spec is invalid. */
const WHOLE_SPEC_REASONS = ['UnusedParameter', 'UnknownParameter', 'UnreachableStage'];

/** Whether a problem remains valid regardless of what the removed parts contain. */
function isIndependentProblem({ path, reason }: Problem, leftOut: readonly Path[]): boolean {
  if (WHOLE_SPEC_REASONS.includes(reason)) return false;
  return leftOut.every((cut) => {
    if (ORDER_REASONS.includes(reason) && affectsOrder(cut)) return false;
    if (PARAMETER_REASONS.includes(reason) && cut.some((key) => PARAMETER_FIELDS.has(key))) return false;
    const at = pathOf(cut);
    if (isWithin(path, at) || isWithin(at, path)) return false;
    // A problem in a sibling field may be caused by the removal. Top-level fields are independent of each other.
    const isBelow = typeof cut.at(-1) === 'string' && cut.length > 2;
    return !isBelow || FIELD_LOCAL_REASONS.includes(reason) || parentOf(path) !== pathOf(cut.slice(0, -1));
  });
}

/** Whether the removed part is a whole list entry or one of its {@link ORDER_FIELDS}. */
const affectsOrder = (cut: Path): boolean =>
  typeof cut[2] === 'number' && (cut.length === 3 || (cut.length === 4 && ORDER_FIELDS.has(cut[3] ?? '')));

const pathOf = (path: Path): string => path.reduce<string>(childPath, '');
const parentOf = (path: string): string => path.replace(/(\.[^.[\]]+|\[[^[\]]*\])$/, '');

/** Whether `path` equals `into` or is nested under it. */
const isWithin = (path: string, into: string): boolean =>
  path === into || path.startsWith(`${into}.`) || path.startsWith(`${into}[`);
