/**
 * Checks whether a Localization or Globalization will have its intended effect. Clusternet reports nothing: it silently
 * skips a JSONPatch whose path does not exist, and it applies overrides of equal priority in arbitrary order (S3.34,
 * S3.35).
 */
import { isObject } from '../../core/json.js';
import { applyJsonPatch, mergePatch, findNearestValue } from '../../core/documents/json-patch.js';
import type { JsonPatchResult } from '../../core/documents/json-patch.js';
import { readYaml } from '../../core/documents/yaml.js';

export type OverrideKind = 'Localization' | 'Globalization';

/** A Localization or Globalization as it will be after the write. */
export interface OverrideObject {
  kind: OverrideKind;
  name: string;
  /** Absent for a Globalization. */
  namespace?: string | undefined;
  spec: Record<string, unknown>;
}

/** The parts of a Clusternet object that are needed here. */
export interface OverrideDocument {
  metadata: { name: string; namespace?: string; deletionTimestamp?: string };
  [field: string]: unknown;
}

/** The objects that an override is evaluated against. */
export interface OverrideSources {
  /** The object that the override's feed refers to. Absent if it does not exist yet. */
  target?: { name: string; document: unknown };
  /** Localizations in the override's namespace, for any feed. */
  local: readonly OverrideDocument[];
  /** Globalizations for any feed. */
  global: readonly OverrideDocument[];
}

/** A patch operation that will not have its intended effect. */
export interface OverrideFault {
  /** Index in the list of overrides. */
  override: number;
  /** Name of the override; may be empty. */
  name: string;
  /** Index of the operation in the patch. */
  operation: number;
  message: string;
  /** The operation, its value and what the target contains instead. Only for users who may read the target. */
  detail: string;
}

export interface OverrideEvaluation {
  /** Warnings, such as other overrides that may take precedence. */
  notes: string[];
  /** The operation that makes the override ineffective or harmful. */
  fault?: OverrideFault;
  /** Operations that other Clusternet versions may skip. */
  doubts: OverrideFault[];
}

const DEFAULT_PRIORITY = 500;
const MAX_VALUE_LENGTH = 40;
const MAX_KEYS = 8;

/** Whether evaluating the override requires its target object. */
export const needsOverrideTarget = (spec: Record<string, unknown>): boolean =>
  overridesOf(spec).some(({ type }) => type === 'JSONPatch');

/**
 * Evaluates an override against its target, after applying earlier overrides, and against other overrides of the same
 * priority.
 */
export function evaluateOverride(object: OverrideObject, sources: OverrideSources): OverrideEvaluation {
  const { spec } = object;
  const feed = isObject(spec.feed) ? spec.feed : undefined;
  if (feed === undefined || feed.kind === 'HelmChart') return { notes: [], doubts: [] };
  const others = findOverridesOnFeed(object, feed, sources);
  const notes = warnAboutEqualPriority(object, others);
  if (!needsOverrideTarget(spec)) return { notes, doubts: [] };
  const { target } = sources;
  if (target === undefined) {
    const what = `${String(feed.kind)} ${feedName(feed)}`;
    return {
      notes: [...notes, `no Manifest exists yet for its feed ${what}, so it has no effect until one does`],
      doubts: [],
    };
  }
  const before = findEarlierOverrides(object, others).reduce<unknown>(
    (document, one) => applyOverrides(document, overridesOf(one.spec)),
    target.document,
  );
  return { notes, ...dryRunOverrides(before, overridesOf(spec)) };
}

interface Override {
  name: string;
  type: unknown;
  content: unknown;
}

function overridesOf(spec: unknown): Override[] {
  const list = isObject(spec) && Array.isArray(spec.overrides) ? (spec.overrides as unknown[]) : [];
  return list.filter(isObject).map(({ name, type, value }) => ({
    name: typeof name === 'string' ? name : '',
    type,
    content: parseOverrideValue(value),
  }));
}

function parseOverrideValue(value: unknown): unknown {
  const read = typeof value === 'string' ? readYaml(value) : undefined;
  return read?.ok === true ? read.value : undefined;
}

/** Applies overrides the way Clusternet does, skipping those that fail. */
function applyOverrides(document: unknown, overrides: readonly Override[]): unknown {
  let result = document;
  for (const { type, content } of overrides) {
    if ((type === 'MergePatch' || type === 'Helm') && isObject(content)) result = mergePatch(result, content);
    if (type !== 'JSONPatch' || !Array.isArray(content)) continue;
    const patched = applyJsonPatch(result, content);
    if (patched.ok) result = patched.document;
  }
  return result;
}

/** Applies overrides in order. Returns the first failure, and warnings about the overrides before it. */
function dryRunOverrides(
  document: unknown,
  overrides: readonly Override[],
): Pick<OverrideEvaluation, 'fault' | 'doubts'> {
  let result = document;
  const doubts: OverrideFault[] = [];
  for (const [index, one] of overrides.entries()) {
    const { name, type, content } = one;
    if (type === 'JSONPatch' && Array.isArray(content)) {
      const patched = applyJsonPatch(result, content);
      const fault = (operation: number, path: string, message: string, at: unknown): OverrideFault => ({
        override: index,
        name,
        operation,
        message,
        detail: `operation ${operation + 1} (${describeOperation(content[operation])}) at ${path || '/'}, where ${describeNearestValue(at, path)}`,
      });
      if (!patched.ok) {
        return {
          fault: fault(patched.operation, patched.path, describePatchFailure(patched), patched.document),
          doubts,
        };
      }
      for (const { operation, path } of patched.added) {
        const message = `replaces ${path}, which Clusternet v0.18 adds but other versions may skip, because it does not exist in`;
        doubts.push(fault(operation, path, message, result));
      }
    }
    result = applyOverrides(result, [one]);
  }
  return { doubts };
}

function describeOperation(operation: unknown): string {
  if (!isObject(operation)) return '';
  const { op, value, from } = operation;
  const what = value === undefined ? from : value;
  const text = what === undefined ? '' : JSON.stringify(what);
  const shown = text.length > MAX_VALUE_LENGTH ? `${text.slice(0, MAX_VALUE_LENGTH)}…` : text;
  return [String(op), shown].filter((part) => part !== '').join(' ');
}

/** Describes the deepest existing value along a path. Lists only keys, because values may be secret. */
function describeNearestValue(document: unknown, path: string): string {
  const { path: reached, value } = findNearestValue(document, path);
  const where = reached === '' ? 'the object' : reached;
  if (Array.isArray(value)) return `${where} is a list of ${value.length}`;
  if (!isObject(value)) return `${where} is ${value === null ? 'null' : `a ${typeof value}`}`;
  const keys = Object.keys(value);
  const more = keys.length > MAX_KEYS ? `, and ${keys.length - MAX_KEYS} more` : '';
  return keys.length === 0
    ? `${where} is empty`
    : `${where} has ${keys.slice(0, MAX_KEYS).join(', ')}${more}`;
}

function describePatchFailure({ why, path }: Extract<JsonPatchResult, { ok: false }>): string {
  const consequence = 'so Clusternet would deploy none of this Subscription to the cluster';
  switch (why) {
    case 'missing':
      return `refers to path ${path}, which does not exist, so Clusternet would silently skip the whole patch`;
    case 'test':
      return `tests ${path}, which has a different value, ${consequence}`;
    case 'index':
      return `refers to ${path}, a list index that is out of range, ${consequence}`;
  }
}

/**
 * Finds the other overrides on the same feed. Localizations are irrelevant to a Globalization because they are applied
 * after it.
 */
function findOverridesOnFeed(
  object: OverrideObject,
  feed: Record<string, unknown>,
  sources: OverrideSources,
): Record<'local' | 'global', OverrideDocument[]> {
  const of = (kind: OverrideKind, list: readonly OverrideDocument[]): OverrideDocument[] =>
    list.filter(
      ({ spec, metadata }) =>
        isObject(spec) &&
        isObject(spec.feed) &&
        feedKey(spec.feed) === feedKey(feed) &&
        metadata.deletionTimestamp === undefined &&
        !(kind === object.kind && metadata.name === object.name),
    );
  return {
    local: object.kind === 'Localization' ? of('Localization', sources.local) : [],
    global: of('Globalization', sources.global),
  };
}

type OverridesOnFeed = ReturnType<typeof findOverridesOnFeed>;

const sameKind = ({ kind }: OverrideObject, others: OverridesOnFeed): OverrideDocument[] =>
  kind === 'Localization' ? others.local : others.global;

/** The overrides applied before this one, in order: Globalizations first, and each kind by ascending priority. */
function findEarlierOverrides(object: OverrideObject, others: OverridesOnFeed): OverrideDocument[] {
  const byPriority = (a: OverrideDocument, b: OverrideDocument): number =>
    priorityOf(a.spec) - priorityOf(b.spec);
  const lower = sameKind(object, others).filter((one) => priorityOf(one.spec) <= priorityOf(object.spec));
  const before = object.kind === 'Localization' ? [...others.global].sort(byPriority) : [];
  return [...before, ...lower.sort(byPriority)];
}

/** Warns about other overrides on the same feed with the same priority. */
function warnAboutEqualPriority(object: OverrideObject, others: OverridesOnFeed): string[] {
  const priority = priorityOf(object.spec);
  const equal = sameKind(object, others)
    .filter((one) => priorityOf(one.spec) === priority)
    .map(({ metadata }) => metadata.name);
  if (equal.length === 0) return [];
  const where = object.namespace === undefined ? '' : ` in namespace ${object.namespace}`;
  return [
    `${object.kind} ${equal.slice(0, 5).join(', ')}${where} changes the same feed at the same priority ${priority}, so the result is unpredictable; give them different priorities`,
  ];
}

function priorityOf(spec: unknown): number {
  return isObject(spec) && typeof spec.priority === 'number' ? spec.priority : DEFAULT_PRIORITY;
}

/** Key of the object that a feed refers to. */
export const feedKey = ({ apiVersion, kind, namespace, name }: Record<string, unknown>): string =>
  JSON.stringify([apiVersion, kind, namespace ?? '', name]);

const feedName = ({ namespace, name }: Record<string, unknown>): string =>
  [namespace, name].filter((part) => typeof part === 'string' && part !== '').join('/');
