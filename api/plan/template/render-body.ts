import type { Scalar } from '../schema/common.js';
import { positionOf } from './placeholders.js';
import type { Placeholder } from './placeholders.js';
import {
  parseTemplate,
  readsDeclaredOutput,
  RenderError,
  resolvePlaceholder,
  readsSecret,
  resolveWholeValue,
} from './render-scope.js';
import type { RenderScope, Template } from './render-scope.js';
import { renderYamlText } from './render-yaml.js';

/**
 * Renders a request body, or any text of unknown format (such as the value of an override).
 *
 * - JSON (an object or array regardless of `contentType`, or any JSON if `contentType` is JSON): preserved byte for
 *   byte except for the values. A value inside a string is escaped. Elsewhere it becomes the JSON form of its YAML
 *   type.
 * - YAML, if `contentType` is YAML: also preserved, with scalars that contain placeholders rewritten in double quotes.
 * - A form (`application/x-www-form-urlencoded`): values are percent-encoded.
 * - XML: declared outputs are escaped. With `escape: 'XML'`, which a snapshot sets by default, all
 *   values are, regardless of `contentType`.
 * - A body that is a single placeholder, other than a declared output, becomes the value itself. If `contentType` is JSON and the value is not valid
 *   JSON, it becomes a JSON string.
 * - Anything else: plain text.
 *
 * Throws a {@link RenderError} with reason `InvalidBody` if `contentType` is JSON or YAML and the template is not, or
 * with a placeholder's reason.
 */
export function renderBody(
  text: string,
  scope: RenderScope,
  contentType = '',
  escape?: 'XML' | 'None',
): string {
  const template = parseTemplate(text, scope);
  if (template.placeholders.length === 0) return template.texts.join('');
  if (escape === 'XML' || isXmlBody(text, contentType)) return fillXml(template, scope, escape === 'XML');
  const mediaType = mediaTypeOf(contentType);
  const isJsonType = JSON_TYPE.test(mediaType);
  const [only] = template.placeholders;
  if (
    only !== undefined &&
    only.text === text.trim() &&
    (only.isJson === true || !readsDeclaredOutput(only, scope))
  ) {
    const value = resolvePlaceholder(template, only, scope);
    const raw = String(value);
    return isJsonType && parseJson(raw) === undefined ? JSON.stringify(value) : raw;
  }
  const slots = findSlots(template);
  const shape = parseShape(template, slots);
  if (shape !== undefined && (isJsonType || (typeof shape.value === 'object' && shape.value !== null))) {
    return fillJson(template, slots, shape.value, scope);
  }
  if (isJsonType) throw new RenderError('InvalidBody', `the body ${describeNotJson(template, mediaType)}`);
  if (/[/+.-]yaml$/.test(mediaType)) return renderYamlText(text, scope);
  const form = mediaType === 'application/x-www-form-urlencoded';
  return join(template, (index) => {
    const value = String(valueOf(template, index, scope));
    return form ? encodeForm(value) : value;
  });
}

const JSON_TYPE = /[/+]json$/;

const describeNotJson = (template: Template, mediaType: string): string =>
  `is declared as ${mediaType} but is not valid JSON${describeJsonErrorPosition(template, findSlots(template))}; correct it, or change the Content-Type`;

/** Explains why a body with a JSON content type is not JSON, whatever values its placeholders get. */
export function checkJsonBody(template: Template, contentType = ''): string | undefined {
  const mediaType = mediaTypeOf(contentType);
  if (!JSON_TYPE.test(mediaType) || parseShape(template, findSlots(template)) !== undefined) return undefined;
  return describeNotJson(template, mediaType);
}

const mediaTypeOf = (contentType: string): string =>
  (contentType.split(';', 1)[0] ?? '').trim().toLowerCase();

/** Some XML APIs, such as Route 53, need no content type. */
export const isXmlBody = (text: string, contentType = ''): boolean =>
  contentType === '' ? /^\s*</.test(text) : /[/+]xml$/.test(mediaTypeOf(contentType));

/** Whether a body is a JSON object or array once its placeholders have values. */
export function isJsonBody(template: Template): boolean {
  const value = parseShape(template, findSlots(template))?.value;
  return typeof value === 'object' && value !== null;
}

/** Other values are inserted as they are unless `escapesAll` is set, because a plan may pass XML fragments. */
function fillXml(template: Template, scope: RenderScope, escapesAll: boolean): string {
  const [only] = template.placeholders;
  if (only?.text === template.source.trim() && !escapesAll && !readsDeclaredOutput(only, scope))
    return String(resolvePlaceholder(template, only, scope));
  return join(template, (index) => {
    const value = String(valueOf(template, index, scope));
    const placeholder = template.placeholders[index];
    if (placeholder === undefined) return value;
    const isUntrusted = readsSecret(placeholder) || readsDeclaredOutput(placeholder, scope);
    if (!escapesAll && !isUntrusted) return value;
    if (/[^\t\n\r\x20-\ud7ff\ue000-\ufffd\u{10000}-\u{10ffff}]/u.test(value)) {
      const message = `${placeholder.text} contains a character that XML does not allow; correct the value`;
      throw new RenderError('InvalidBody', message);
    }
    const before = template.source.slice(0, placeholder.start);
    // A CDATA section has no entities, so only its end needs care.
    if (!isUntrusted && before.lastIndexOf('<![CDATA[') > before.lastIndexOf(']]>'))
      return value.replaceAll(']]>', ']]]]><![CDATA[>');
    return value.replaceAll(/[&<>"'\r]/g, (character) => XML_ENTITIES[character] ?? character);
  });
}

const XML_ENTITIES: Record<string, string> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&apos;',
  '\r': '&#13;',
};

const parseShape = (template: Template, slots: readonly Slot[]): { value: unknown } | undefined =>
  parseJson(join(template, (index) => (slots[index] === 'string' ? token(index) : `"${token(index)}"`)));

/** The syntactic position of a placeholder in JSON text. */
type Slot = 'string' | 'key' | 'value';

function findSlots(template: Template): Slot[] {
  let inString = false;
  return template.texts.slice(0, -1).map((text, index) => {
    for (let at = 0; at < text.length; at += 1) {
      if (text[at] === '\\' && inString) at += 1;
      else if (text[at] === '"') inString = !inString;
    }
    if (inString) return 'string';
    return /^\s*:/.test(template.texts[index + 1] ?? '') ? 'key' : 'value';
  });
}

function fillJson(template: Template, slots: Slot[], shape: unknown, scope: RenderScope): string {
  let keys = countKeys(shape);
  const body = join(template, (index) => {
    if (slots[index] === 'value') {
      const value = resolveWholeValue(template, placeholderAt(template, index), scope);
      keys += countKeys(value);
      return JSON.stringify(value);
    }
    const quoted = JSON.stringify(String(valueOf(template, index, scope)));
    return slots[index] === 'key' ? quoted : quoted.slice(1, -1);
  });
  const result = parseJson(body);
  if (result === undefined || countKeys(result.value) !== keys) {
    throw new RenderError(
      'InvalidBody',
      'a placeholder renders to a duplicate key in the JSON body; keys must be unique',
    );
  }
  return body;
}

function countKeys(value: unknown): number {
  let count = 0;
  const open: unknown[] = [value];
  for (let next = open.pop(); next !== undefined; next = open.pop()) {
    if (typeof next !== 'object' || next === null) continue;
    const inner = Object.values(next);
    if (!Array.isArray(next)) count += inner.length;
    for (const item of inner) open.push(item);
  }
  return count;
}

function parseJson(text: string): { value: unknown } | undefined {
  try {
    return { value: JSON.parse(text) as unknown };
  } catch {
    return undefined;
  }
}

function describeJsonErrorPosition(template: Template, slots: Slot[]): string {
  // Each token is as long as the placeholder that it replaces, so that error positions stay accurate.
  const text = join(template, (index) => {
    const length = template.placeholders[index]?.text.length ?? 0;
    return slots[index] === 'string' ? 'x'.repeat(length) : `"${'x'.repeat(Math.max(0, length - 2))}"`;
  });
  try {
    JSON.parse(text);
    return '';
  } catch (error) {
    const offset = /position (\d+)/.exec(error instanceof Error ? error.message : '')?.[1];
    if (offset === undefined) return '';
    const { line, column } = positionOf(template.source, Number(offset));
    return ` at line ${line}, column ${column}`;
  }
}

function join(template: Template, fill: (index: number) => string): string {
  return template.texts.reduce((before, after, index) => before + fill(index - 1) + after);
}

const valueOf = (template: Template, index: number, scope: RenderScope): Scalar =>
  resolvePlaceholder(template, placeholderAt(template, index), scope);

function placeholderAt(template: Template, index: number): Placeholder {
  const placeholder = template.placeholders[index];
  if (placeholder === undefined) throw new RangeError(`placeholder ${index} of a template does not exist`);
  return placeholder;
}

const token = (index: number): string => `placeholder ${index}`;

function encodeForm(value: string): string {
  try {
    return encodeURIComponent(value);
  } catch {
    throw new RenderError(
      'InvalidBody',
      'a form value contains an unpaired surrogate and is not valid Unicode; correct the value',
    );
  }
}
