import { findByPath, readJsonPath } from '../../../api/core/expressions/json-path.js';
import type { PrinterColumn } from '../../../api/core/kind-descriptor.js';
import type { KubeObject } from '../../../kube/object.js';
import { oneLine } from './render/text.js';
import { age } from './render/time.js';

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
