import { mistake, type Problem } from '../../core/problem.js';
import type { Scalar } from '../schema/common.js';
import { ESCAPE, findIntendedPlaceholder } from './near-miss.js';

/** The names other than `params` and `outputs` that a placeholder may use (S2.7). */
export type BuiltIn = 'planName' | 'executionName' | 'operation' | 'mode' | 'runPhase';

/** What a placeholder refers to. */
export type Reference =
  | { kind: 'param'; name: string }
  | { kind: 'output'; action: string; path: string[] }
  | { kind: 'secret'; name: string }
  | { kind: 'builtIn'; name: BuiltIn };

/** A placeholder found in a string. */
export interface Placeholder {
  /** Offset of its first character. */
  start: number;
  /** Offset after its last character. */
  end: number;
  /** The placeholder's source text. */
  text: string;
  reference: Reference;
  /** Value of `| default …`. */
  fallback?: Scalar;
  /** Set by `| toJson`. */
  isJson?: true;
}

/** The result of scanning a string for placeholders. */
export interface FoundPlaceholders {
  /** In source order. They never overlap. */
  placeholders: Placeholder[];
  /**
   * The error `InvalidPlaceholder` or the mistake `SuspectPlaceholder`. Paths are empty, because only the caller knows
   * the field.
   */
  problems: Problem[];
}

const NAME = String.raw`[A-Za-z0-9_][A-Za-z0-9_-]*`;
const ROOTS = 'params|outputs|planName|executionName|operation|mode';
const REFERENCE = `(?:params\\.(?<param>${NAME})|outputs\\.(?<action>${NAME})(?<path>(?:\\.${NAME})+)|(?<builtIn>planName|executionName|operation|mode|runPhase))`;
// Inside a JSON or YAML string, the quotes around the default may be backslash-escaped.
const LITERAL =
  String.raw`"(?:[^"\\\n]|\\.)*"|\\"[^"\\\n]*\\"|` +
  '`[^`\\n]*`' +
  String.raw`|-?[0-9]+(?:\.[0-9]+)?|true|false`;
const BRACES = new RegExp(
  String.raw`\{\{[ \t]*\.${REFERENCE}(?:[ \t]*\|[ \t]*(?:default[ \t]+(?<fallback>${LITERAL})|(?<toJson>toJson)))?[ \t]*\}\}`,
  'y',
);
const SECRET = new RegExp(
  String.raw`\{\{[ \t]*\.secrets\.(?<secret>${NAME})(?:[ \t]*\|[ \t]*(?<toJson>toJson))?[ \t]*\}\}`,
  'y',
);
const PARENTHESES = new RegExp(String.raw`\$\(${REFERENCE}\)`, 'y');
const BEGINS_LIKE_OURS = new RegExp(String.raw`\{\{-?[ \t]*\.(?:${ROOTS})(?![A-Za-z0-9_])`, 'y');
// `.Values.params` and `$x.mode` belong to other template languages. A Drover reference has nothing before its leading
// dot.
const NAMES_OURS = new RegExp(String.raw`(?<![\w)\]$.-])\.(?:${ROOTS})(?![\w-])`);
/** Limits the problems reported per string. More would not be read, and each requires counting lines. */
const MAX_PROBLEMS = 50;
const QUOTED = /"(?:[^"\\]|\\.)*"|`[^`]*`/g;

/**
 * Finds the placeholders in a string: `{{ .params.x }}`, `{{ .params.x | default "3" }}`, `$(params.x)`, and the same
 * forms for `planName`, `executionName`, `operation`, `mode` and `outputs.<action>.<field>…` (S2.7).
 *
 * Any other `{{ }}` that uses one of these names is an error, so that nothing is silently left unrendered. All
 * remaining `{{ }}` and `$( )` are literal text. Runs in time linear in the length of the string.
 *
 * @param secrets its keys are the names for which `{{ .secrets.NAME }}` is a placeholder
 */
export function findPlaceholders(text: string, secrets?: object): FoundPlaceholders {
  const placeholders: Placeholder[] = [];
  const problems: Problem[] = [];
  const warnings: Problem[] = [];
  // Unlike errors, warnings must not end the scan: the text is still rendered.
  const warn = (create: () => Problem): void => {
    if (warnings.length < MAX_PROBLEMS) warnings.push(create());
  };
  const opener = /\{\{|\$\(/g;
  let close = -2;

  for (let found = opener.exec(text); found !== null; found = opener.exec(text)) {
    if (problems.length >= MAX_PROBLEMS) break;
    const start = found.index;
    if (text.startsWith(ESCAPE, start + 2)) continue;
    const pattern = found[0] === '{{' ? BRACES : PARENTHESES;
    pattern.lastIndex = start;
    const match = pattern.exec(text) ?? matchSecret(text, start, secrets);
    if (match !== null) {
      const placeholder = parsePlaceholderMatch(match, start);
      if (placeholder === undefined) problems.push(invalidPlaceholderProblem(text, start, match[0]));
      else placeholders.push(placeholder);
      opener.lastIndex = start + match[0].length;
      continue;
    }
    const nearMiss = findIntendedPlaceholder(text, start);
    if (nearMiss !== undefined) warn(() => nearMissProblem(text, start, nearMiss));
    if (found[0] === '$(') continue;
    if (text[start + 2] === '{') {
      opener.lastIndex = start + 1;
      continue;
    }
    if (close !== -1 && close < start + 2) close = text.indexOf('}}', start + 2);
    const next = text.indexOf('{{', start + 2);
    if (close === -1 || (next !== -1 && next < close)) {
      BEGINS_LIKE_OURS.lastIndex = start;
      if (BEGINS_LIKE_OURS.test(text)) {
        problems.push(
          invalidPlaceholderProblem(text, start, text.slice(start, start + 60).split('\n', 1)[0] ?? ''),
        );
      }
      continue;
    }
    if (NAMES_OURS.test(text.slice(start + 2, close).replace(QUOTED, '""'))) {
      problems.push(invalidPlaceholderProblem(text, start, text.slice(start, close + 2)));
    }
  }
  return { placeholders, problems: [...problems, ...warnings] };
}

/** The parameters and outputs that a value refers to. */
export interface References {
  /** The referenced parameters. */
  params: Set<string>;
  /** The parameters referenced at least once without a default. They must have a value. */
  requiredParams: Set<string>;
  /** The actions whose outputs are referenced. */
  outputs: Set<string>;
  /** The referenced output paths, such as `httpResponse.statusCode`, by action. */
  outputPaths: Map<string, Set<string>>;
  /** Placeholder problems, each with the field path of its string. */
  problems: Problem[];
}

/**
 * Collects the references in all strings of a JSON value, including object keys. `path` is the field path of the value,
 * for reporting problems.
 */
export function collectReferences(value: unknown, path = ''): References {
  const references: References = {
    params: new Set(),
    requiredParams: new Set(),
    outputs: new Set(),
    outputPaths: new Map(),
    problems: [],
  };
  collect(value, path, references);
  return references;
}

/** The 1-based line and column of an offset. */
export function positionOf(text: string, offset: number): { line: number; column: number } {
  const before = text.slice(0, offset);
  const lineStart = before.lastIndexOf('\n') + 1;
  let line = 1;
  for (let at = before.indexOf('\n'); at !== -1; at = before.indexOf('\n', at + 1)) line += 1;
  return { line, column: offset - lineStart + 1 };
}

function collect(value: unknown, path: string, into: References): void {
  if (typeof value === 'string') {
    const { placeholders, problems } = findPlaceholders(value);
    for (const { reference, fallback } of placeholders) {
      if (reference.kind === 'output') {
        into.outputs.add(reference.action);
        const paths = into.outputPaths.get(reference.action) ?? new Set();
        into.outputPaths.set(reference.action, paths.add(reference.path.join('.')));
      }
      if (reference.kind !== 'param') continue;
      into.params.add(reference.name);
      if (fallback === undefined) into.requiredParams.add(reference.name);
    }
    into.problems.push(...problems.map((problem) => ({ ...problem, path })));
    return;
  }
  if (Array.isArray(value)) {
    for (const [index, item] of value.entries()) collect(item, `${path}[${index}]`, into);
    return;
  }
  if (typeof value !== 'object' || value === null) return;
  for (const [key, item] of Object.entries(value)) {
    const inner = path === '' ? key : `${path}.${key}`;
    collect(key, inner, into);
    collect(item, inner, into);
  }
}

function matchSecret(text: string, start: number, declared: object | undefined): RegExpExecArray | null {
  if (!declared) return null;
  SECRET.lastIndex = start;
  const match = SECRET.exec(text);
  return Object.hasOwn(declared, match?.groups?.secret ?? '') ? match : null;
}

function parsePlaceholderMatch(match: RegExpExecArray, start: number): Placeholder | undefined {
  const { param, action, path, builtIn, secret, fallback, toJson } = match.groups ?? {};
  const [text] = match;
  let reference: Reference;
  if (param !== undefined) reference = { kind: 'param', name: param };
  else if (secret !== undefined) reference = { kind: 'secret', name: secret };
  else if (action !== undefined)
    reference = { kind: 'output', action, path: (path ?? '').slice(1).split('.') };
  else reference = { kind: 'builtIn', name: builtIn as BuiltIn };
  const placeholder: Placeholder = { start, end: start + text.length, text, reference };
  if (toJson !== undefined) return { ...placeholder, isJson: true };
  if (fallback === undefined) return placeholder;
  const value = parseLiteral(fallback);
  return value === undefined ? undefined : { ...placeholder, fallback: value };
}

function parseLiteral(written: string): Scalar | undefined {
  if (written.startsWith('`')) return written.slice(1, -1);
  if (written.startsWith('\\"')) return written.slice(2, -2);
  try {
    return JSON.parse(written) as Scalar;
  } catch {
    return undefined;
  }
}

function invalidPlaceholderProblem(text: string, start: number, written: string): Problem {
  const { line } = positionOf(text, start);
  const shown = written.length > 80 ? `${written.slice(0, 80)}…` : written;
  return {
    severity: 'error',
    path: '',
    reason: 'InvalidPlaceholder',
    message: `line ${line}: ${shown} is not a valid placeholder; use {{ .params.NAME }}, {{ .params.NAME | default "VALUE" }}, {{ .outputs.ACTION.FIELD }}, {{ .planName }}, {{ .executionName }}, {{ .operation }} or {{ .mode }}, with names of letters, digits, "_" and "-"`,
  };
}

function nearMissProblem(
  text: string,
  start: number,
  { written, intended }: { written: string; intended: string },
): Problem {
  const escaped = `${written.slice(0, 2)}${ESCAPE}${written.slice(2)}`;
  const message = `line ${positionOf(text, start).line}: ${written} is not a placeholder; did you mean ${intended}? To keep it as text, write ${escaped}`;
  return mistake('', 'SuspectPlaceholder', message);
}
