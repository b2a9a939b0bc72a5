/** Renders templates with sample values, so that their structure can be validated before the real values are known. */
import { findPlaceholders } from '../template/placeholders.js';
import type { Problem } from '../../core/problem.js';
import { RenderError } from '../template/render.js';
import type { RenderScope } from '../template/render.js';
import { error } from '../../core/schemas/fields.js';

/** Marks a sample value. A string that contains it cannot be validated yet. */
const MARK = 'sample-of-';
/** The sample value of {@link blankScope}: a private-use character, which no name may contain. */
const BLANK = '\ue000';

/** Whether a rendered value comes from a placeholder and therefore cannot be validated. */
export function isSample(value: unknown): boolean {
  return typeof value === 'string' && value.includes(MARK);
}

/** Whether a string contains a placeholder. */
export function isTemplated(text: string): boolean {
  return findPlaceholders(text).placeholders.length > 0;
}

/** A scope that gives each placeholder in `texts` its own sample value. */
export function sampleScope(texts: readonly string[]): RenderScope {
  return scopeOf(texts, (what) => `${MARK}${what}`);
}

/** A scope that shows each placeholder as its name in angle brackets. */
export const namingScope = (texts: readonly string[]): RenderScope => scopeOf(texts, (what) => `<${what}>`);

/** A scope whose values {@link withoutBlanks} can remove again, which leaves only the literal text. */
export function blankScope(texts: readonly string[]): RenderScope {
  return { ...scopeOf(texts, () => BLANK), operation: BLANK };
}

/** The literal part of a string rendered with {@link blankScope}. */
export const withoutBlanks = (text: string): string => text.replaceAll(BLANK, '');

function scopeOf(texts: readonly string[], sample: (what: string) => string): RenderScope {
  const params = Object.create(null) as RenderScope['params'];
  const outputs = Object.create(null) as Record<string, Record<string, unknown>>;
  for (const { reference } of texts.flatMap((text) => findPlaceholders(text).placeholders)) {
    if (reference.kind === 'param') params[reference.name] = sample(reference.name);
    if (reference.kind === 'output') {
      const view = (outputs[reference.action] ??= { phase: 'Succeeded' });
      setPath(view, reference.path, sample(reference.action));
    }
  }
  return {
    params,
    planName: sample('plan'),
    executionName: sample('execution'),
    operation: 'Execute',
    mode: sample('mode'),
    runPhase: sample('phase'),
    outputs,
  };
}

/** Deeper paths win, so that a string with both `a.b` and `a.b.c` does not block the remaining checks. */
function setPath(view: Record<string, unknown>, path: readonly string[], value: string): void {
  let node = view;
  for (const [index, key] of path.entries()) {
    if (index === path.length - 1) {
      if (!(Object.hasOwn(node, key) && typeof node[key] === 'object')) define(node, key, value);
      return;
    }
    const next = Object.hasOwn(node, key) ? node[key] : undefined;
    if (typeof next === 'object' && next !== null) {
      node = next as Record<string, unknown>;
    } else {
      const child = {};
      define(node, key, child);
      node = child;
    }
  }
}

/** Assignment would call a setter for a key such as `__proto__`. */
function define(node: Record<string, unknown>, key: string, value: unknown): void {
  Object.defineProperty(node, key, { value, enumerable: true, configurable: true, writable: true });
}

/** Placeholder errors are reported once, by the reference check. */
const REPORTED_ELSEWHERE = new Set<string>([
  'InvalidPlaceholder',
  'UndefinedParameter',
  'UndefinedOutput',
  'UndefinedName',
]);

/** Renders with sample values and converts a template error into a problem. */
export function tryRenderSample<T>(
  path: string,
  texts: readonly string[],
  render: (scope: RenderScope) => T,
): { value: T } | { problems: Problem[] } {
  try {
    return { value: render(sampleScope(texts)) };
  } catch (thrown) {
    if (!(thrown instanceof RenderError)) throw thrown;
    return {
      problems: REPORTED_ELSEWHERE.has(thrown.reason) ? [] : [error(path, thrown.reason, thrown.message)],
    };
  }
}

/** Renders with sample values. Returns undefined if rendering fails, which other checks report. */
export function renderSample<T>(texts: readonly string[], render: (scope: RenderScope) => T): T | undefined {
  const sample = tryRenderSample('', texts, render);
  return 'value' in sample ? sample.value : undefined;
}

/** All strings in a JSON value, including keys. */
export function collectStrings(value: unknown): string[] {
  if (typeof value === 'string') return [value];
  if (Array.isArray(value)) return value.flatMap(collectStrings);
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([key, item]) => [key, ...collectStrings(item)]);
}
