/**
 * The subset of kubectl's JSONPath that selects values, such as `{.status.conditions[?(@.type=="Ready")].status}`. It
 * supports fields, indexes, `*` and filters that compare one field with one value. It has no scripts and no recursion,
 * so evaluation is always bounded.
 */
import { isObject } from '../json.js';

export type JsonPathStep =
  | { kind: 'field'; name: string }
  | { kind: 'index'; at: number }
  | { kind: 'all' }
  | { kind: 'filter'; path: string[]; equal: boolean; value: string };

/** A parsed path, or the parse error. */
export type JsonPath = { ok: true; steps: JsonPathStep[] } | { ok: false; problem: string };

/** As in kubectl, a backslash escapes the next character, such as a dot in the key of a label. */
const NAME = String.raw`(?:[A-Za-z0-9_/:-]|\\.)+`;
const QUOTED = `'([^']*)'|"([^"]*)"`;
const STEP = new RegExp(
  [
    String.raw`\.(${NAME})`,
    String.raw`\[\s*(?:${QUOTED})\s*\]`,
    String.raw`\[\s*(-?\d+)\s*\]`,
    String.raw`\.\*|\[\s*\*\s*\]`,
    String.raw`\[\?\(\s*@((?:\.${NAME})+)\s*(==|!=)\s*(?:${QUOTED}|([A-Za-z0-9_.-]+))\s*\)\]`,
  ].join('|'),
  'y',
);

const withoutEscapes = (name: string): string => name.replace(/\\(.)/g, '$1');

/** Parses a path. The surrounding braces and the leading `$` are optional. */
export function readJsonPath(text: string): JsonPath {
  let path = text.trim();
  if (path.startsWith('{') && path.endsWith('}')) path = path.slice(1, -1).trim();
  if (path.startsWith('$')) path = path.slice(1);
  if (path !== '' && !path.startsWith('.') && !path.startsWith('[')) path = `.${path}`;
  const steps: JsonPathStep[] = [];
  let at = 0;
  while (at < path.length) {
    STEP.lastIndex = at;
    const match = STEP.exec(path);
    if (match === null) {
      return {
        ok: false,
        problem: `cannot be parsed at ${JSON.stringify(path.slice(at, at + 40))}; use .field, ['field'], [0], [*] or [?(@.field=="value")]`,
      };
    }
    steps.push(parseStep(match));
    at = STEP.lastIndex;
  }
  return steps.length === 0 ? { ok: false, problem: 'does not select a field' } : { ok: true, steps };
}

function parseStep(match: RegExpExecArray): JsonPathStep {
  const [all, field, single, double, index, filterPath, operator, ...values] = match;
  const name = field ?? single ?? double;
  if (name !== undefined) return { kind: 'field', name };
  if (index !== undefined) return { kind: 'index', at: Number(index) };
  if (filterPath === undefined) return { kind: 'all' };
  return {
    kind: 'filter',
    path: filterPath.match(new RegExp(NAME, 'g')) ?? [],
    equal: operator === '==',
    value: values.find((value) => value !== undefined) ?? all,
  };
}

/** Returns all values that a path selects, in order. */
export function findByPath(steps: readonly JsonPathStep[], value: unknown): unknown[] {
  return steps.reduce<unknown[]>((found, step) => found.flatMap((item) => applyStep(step, item)), [value]);
}

function applyStep(step: JsonPathStep, value: unknown): unknown[] {
  switch (step.kind) {
    case 'field': {
      if (!isObject(value)) return [];
      const name = Object.hasOwn(value, step.name) ? step.name : withoutEscapes(step.name);
      return Object.hasOwn(value, name) ? [value[name]] : [];
    }
    case 'index':
      return Array.isArray(value) && value.at(step.at) !== undefined ? [value.at(step.at)] : [];
    case 'all':
      return Array.isArray(value) ? (value as unknown[]) : isObject(value) ? Object.values(value) : [];
    case 'filter':
      return (Array.isArray(value) ? (value as unknown[]) : []).filter((item) => {
        const [own] = findByPath(
          step.path.map((name) => ({ kind: 'field', name })),
          item,
        );
        return (toComparableText(own) === step.value) === step.equal;
      });
  }
}

/** Converts a value for comparison: strings stay unchanged, and everything else becomes JSON. */
export const toComparableText = (value: unknown): string =>
  typeof value === 'string' ? value : (JSON.stringify(value) ?? '');
