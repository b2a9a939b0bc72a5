/** Generic output for kinds that have no dedicated renderer, based on their printer columns and fields. */
import { isObject } from '../../../api/core/json.js';
import { findByPath, readJsonPath } from '../../../api/core/json-path.js';
import type { PrinterColumn } from '../../../api/core/kind-descriptor.js';
import type { KubeObject } from '../../../kube/object.js';
import { fieldLines, timeWithAge } from './render/fields.js';
import type { Style } from './render/style.js';
import { oneLine } from './render/text.js';
import { age } from './render/time.js';

/** Describes an object: its name, all printer columns, and its conditions. */
export function describeGenericObject(
  { word, columns }: { word: string; columns: readonly PrinterColumn[] },
  object: KubeObject,
  { style, now }: { style: Style; now: number },
): string[] {
  const { metadata } = object;
  const title = `${word.slice(0, 1).toUpperCase()}${word.slice(1)}`;
  const lines = fieldLines(
    [
      [title, style.bold(oneLine(metadata.name))],
      ['Namespace', metadata.namespace === undefined ? undefined : oneLine(metadata.namespace)],
      ...columns
        .filter(({ jsonPath }) => jsonPath !== '.metadata.creationTimestamp')
        .map((column) => [column.name, formatPrinterCell(column, object, now)] as const),
      ['Created', timeWithAge(metadata.creationTimestamp, age(metadata.creationTimestamp, now))],
    ],
    style,
  );
  const conditions = conditionsOf(object);
  return conditions.length === 0
    ? lines
    : [
        ...lines,
        '',
        style.dim('Conditions:'),
        ...conditions.map(
          ({ type, status, reason, message }) => `  ${oneLine(`${type} ${status} ${reason}: ${message}`)}`,
        ),
      ];
}

function conditionsOf({ status }: KubeObject & { status?: unknown }): Record<string, string>[] {
  const list = isObject(status) && Array.isArray(status.conditions) ? (status.conditions as unknown[]) : [];
  return list.filter(isObject).map(({ type, status: is, reason, message }) => ({
    type: textOf(type),
    status: textOf(is),
    reason: textOf(reason),
    message: textOf(message),
  }));
}

export function formatPrinterCell(
  { type, jsonPath }: PrinterColumn,
  object: KubeObject,
  now: number,
): string {
  const path = readJsonPath(jsonPath);
  const [value] = path.ok ? findByPath(path.steps, object) : [];
  return type === 'date' ? age(textOf(value) || undefined, now) : oneLine(textOf(value));
}

function textOf(value: unknown): string {
  if (value === undefined || value === null) return '';
  return typeof value === 'string' ? value : JSON.stringify(value);
}
