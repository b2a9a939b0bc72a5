import { isObject } from '../../../../api/core/json.js';
import { parseQuantity } from '../../../../api/core/quantity.js';
import type { KubeObject } from '../../../../kube/object.js';

/** Maximum number of drifted paths to report. */
const MAX_PATHS = 5;
/** Top-level fields that the server manages or that are not deployed. */
const IGNORED = new Set(['status', 'apiVersion', 'kind']);

/**
 * Returns the dotted paths at which a live object differs from what was deployed. Values are omitted because they may
 * be secret. Only deployed fields are compared, so defaults and fields added by others are not drift, and absent equals
 * empty.
 */
export function findDriftedPaths(deployed: KubeObject, live: KubeObject): string[] {
  const paths: string[] = [];
  const wanted: Record<string, unknown> = { ...deployed };
  const actual: Record<string, unknown> = { ...live };
  if (deployed.kind === 'Secret' && isObject(deployed.stringData)) {
    const encoded = Object.entries(deployed.stringData).map(([key, value]) => [
      key,
      Buffer.from(String(value)).toString('base64'),
    ]);
    wanted.data = { ...(isObject(deployed.data) ? deployed.data : {}), ...Object.fromEntries(encoded) };
    delete wanted.stringData;
  }
  for (const [key, value] of Object.entries(wanted)) {
    if (IGNORED.has(key)) continue;
    if (key === 'metadata') compare(deployed.metadata.labels, live.metadata.labels, 'metadata.labels', paths);
    else compare(value, actual[key], key, paths);
  }
  return paths.slice(0, MAX_PATHS);
}

function compare(wanted: unknown, actual: unknown, path: string, paths: string[]): void {
  if (paths.length >= MAX_PATHS || isEmptyValue(wanted)) return;
  // Typed objects omit fields that are zero or false.
  if ((wanted === 0 || wanted === false) && actual === undefined) return;
  if (isObject(wanted) && isObject(actual)) {
    for (const [key, value] of Object.entries(wanted)) compare(value, actual[key], `${path}.${key}`, paths);
    return;
  }
  if (Array.isArray(wanted) && Array.isArray(actual) && wanted.length === actual.length) {
    wanted.forEach((value, index) => compare(value, actual[index], `${path}[${index}]`, paths));
    return;
  }
  if (!isSameScalar(wanted, actual)) paths.push(path);
}

/** Whether a value is empty or contains only empty values, and is therefore left to the defaults. */
function isEmptyValue(value: unknown): boolean {
  if (value === undefined || value === null || value === '') return true;
  if (isObject(value)) return Object.values(value).every((one) => isEmptyValue(one));
  return Array.isArray(value) && value.length === 0;
}

function isSameScalar(wanted: unknown, actual: unknown): boolean {
  const isScalar = (value: unknown): value is string | number | boolean =>
    typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean';
  if (!isScalar(wanted) || !isScalar(actual)) return false;
  if (String(wanted) === String(actual)) return true;
  const [a, b] = [parseQuantity(wanted), parseQuantity(actual)];
  return a !== undefined && b !== undefined && Math.abs(a - b) <= Math.abs(a) * 1e-9;
}
