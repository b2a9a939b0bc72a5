/** Removes what `spec.driftIgnore` lists from the values of a resource (T13.4). */
import { isObject } from '../../core/json.js';
import type { EngineOptions } from '../engine/options.js';
import { parseJsonExactly } from '../json/values.js';

const PATH_STEP = /\["([^"]*)"\]|[^.[\]]+/g;

export function withoutIgnored(
  json: string,
  address: string,
  ignored: EngineOptions['driftIgnore'] = [],
): string {
  const entries = ignored.filter(
    ({ resource }) => address === resource || ['.', '['].some((next) => address.startsWith(resource + next)),
  );
  if (entries.length === 0 || json === 'null') return json;
  const paths = entries
    .flatMap(({ attributes = [''] }) => attributes)
    .map((path) => [...path.matchAll(PATH_STEP)].map(([step, key = step]) => key));
  // The wrapper keeps an object without attributes apart from a deleted one.
  return JSON.stringify([paths.reduce(withoutPath, parseJsonExactly(json))]);
}

function withoutPath(value: unknown, [step, ...rest]: readonly string[]): unknown {
  if (step === undefined) return undefined;
  if (Array.isArray(value))
    return value.map((item: unknown, index) => (String(index) === step ? withoutPath(item, rest) : item));
  return isObject(value) && Object.hasOwn(value, step)
    ? { ...value, [step]: withoutPath(value[step], rest) }
    : value;
}
