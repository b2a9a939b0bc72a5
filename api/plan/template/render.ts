/**
 * Template rendering parses the structure first and inserts values second. Placeholders are opaque during parsing, and
 * values then go into the leaves in a single pass. A value therefore cannot inject a key, a document, a header or
 * another placeholder (S2.11, S2.12).
 *
 * The functions throw only {@link RenderError}, for errors that the user must correct.
 */
import { parseTemplate, RenderError, resolvePlaceholder, resolveWholeValue } from './render-scope.js';
import type { RenderScope } from './render-scope.js';

export { RenderError, tryRender } from './render-scope.js';
export type { RenderReason, RenderScope } from './render-scope.js';
export { renderBody } from './render-body.js';
export { isHostOf, renderHeaderValue, renderUrl, userInfoProblem, withoutUserInfo } from './render-http.js';
export { renderDocuments } from './render-yaml.js';

/** Renders a standalone string, such as a name, a namespace, a method or an operation. */
export function renderString(text: string, scope: RenderScope): string {
  const template = parseTemplate(text, scope);
  return template.texts.reduce((before, after, index) => {
    const placeholder = template.placeholders[index - 1];
    return placeholder === undefined
      ? after
      : before + String(resolvePlaceholder(template, placeholder, scope)) + after;
  });
}

/**
 * Fields whose members Kubernetes always treats as strings, so a number parameter must be converted to a string there.
 */
const STRING_MEMBERS = new Set([
  'annotations',
  'args',
  'command',
  'labels',
  'matchLabels',
  'nodeSelector',
  'values',
]);

/**
 * Renders already parsed JSON (a Job template, a nested spec), including its keys.
 *
 * The original YAML quoting of a string is no longer known. A string that is exactly one placeholder becomes a number
 * or boolean only if the value is one (its parameter is declared `number` or `boolean`). A string value always stays a
 * string. Where Kubernetes accepts only strings (labels, annotations, selectors, `command`, `args`, `value` in `env`),
 * the result is always a string.
 */
export function renderValue(json: unknown, scope: RenderScope): unknown {
  try {
    return renderNode(json, [], scope);
  } catch (error) {
    if (error instanceof RangeError) {
      throw new RenderError('InvalidManifest', 'the value is nested too deeply; flatten it');
    }
    throw error;
  }
}

function renderNode(value: unknown, path: readonly (string | number)[], scope: RenderScope): unknown {
  if (typeof value === 'string') return renderLeaf(value, path, scope);
  if (Array.isArray(value)) return value.map((item, index) => renderNode(item, [...path, index], scope));
  if (typeof value !== 'object' || value === null) return value;
  const entries: [string, unknown][] = [];
  const keys = new Set<string>();
  for (const [written, item] of Object.entries(value)) {
    const key = withPathInError([...path, written], () => renderString(written, scope));
    if (keys.has(key)) {
      throw new RenderError(
        'InvalidManifest',
        `${formatPath([...path, written])}: the key renders to "${key}", which is a duplicate; keys must be unique`,
      );
    }
    keys.add(key);
    entries.push([key, renderNode(item, [...path, written], scope)]);
  }
  // Object.fromEntries defines own properties, so a key named __proto__ is safe.
  return Object.fromEntries(entries);
}

function renderLeaf(text: string, path: readonly (string | number)[], scope: RenderScope): unknown {
  return withPathInError(path, () => {
    const template = parseTemplate(text, scope);
    const [placeholder] = template.placeholders;
    if (placeholder?.text !== text || isStringField(path)) return renderString(text, scope);
    return (placeholder.isJson === true ? resolveWholeValue : resolvePlaceholder)(
      template,
      placeholder,
      scope,
    );
  });
}

function isStringField(path: readonly (string | number)[]): boolean {
  const parent = path.at(-2);
  if (typeof parent === 'string' && STRING_MEMBERS.has(parent)) return true;
  return path.at(-1) === 'value' && typeof parent === 'number' && path.at(-3) === 'env';
}

function withPathInError<T>(path: readonly (string | number)[], render: () => T): T {
  try {
    return render();
  } catch (error) {
    if (!(error instanceof RenderError) || path.length === 0) throw error;
    throw new RenderError(error.reason, `${formatPath(path)}: ${error.message}`);
  }
}

export function formatPath(path: readonly (string | number)[]): string {
  return path.reduce<string>(
    (text, part) => (typeof part === 'number' ? `${text}[${part}]` : text === '' ? part : `${text}.${part}`),
    '',
  );
}
