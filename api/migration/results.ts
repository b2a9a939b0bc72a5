/** The result ConfigMap of a migration (M1.7). */
import { isObject, parseJson } from '../core/json.js';
import { hasMoved, namesWhere, RESULTS, type ClusterResults } from './stages.js';

/** Reads the results from the data of the ConfigMap. What is not a result is left out: people can edit it. */
export function readResults(data: Record<string, string> | undefined): ClusterResults {
  const value = parseJson(data?.clusters ?? '');
  const entries = Object.entries(isObject(value) ? value : {});
  return Object.fromEntries(
    entries.filter(([, entry]) => isObject(entry) && RESULTS.some((result) => result === entry.result)),
  ) as ClusterResults;
}

/** Whether {@link readResults} leaves something out. Drover writes no ConfigMap without a result. */
export function areResultsDamaged(data: Record<string, string> | undefined): boolean {
  const read = Object.keys(readResults(data)).length;
  const all = parseJson(data?.['all-clusters'] ?? '');
  return read === 0 || (Array.isArray(all) && read < all.length);
}

/** The data with newer results laid over it. No cluster is dropped, and none goes back to Pending. */
export function withResults(
  data: Record<string, string> | undefined,
  newer: ClusterResults,
): Record<string, string> {
  const results = readResults(data);
  for (const [name, result] of Object.entries(newer)) {
    if (result.result !== 'Pending' || !Object.hasOwn(results, name)) results[name] = result;
  }
  return {
    ...data,
    'all-clusters': JSON.stringify(Object.keys(results)),
    success: JSON.stringify(namesWhere(results, hasMoved)),
    failure: JSON.stringify(namesWhere(results, (one) => !hasMoved(one) && one.result !== 'Pending')),
    clusters: JSON.stringify(results),
  };
}
