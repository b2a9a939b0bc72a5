/** Reads and writes a migration's result ConfigMap (M1.7). */
import { isObject, parseJson } from '../core/json.js';
import { hasMoved, clusterNamesWhere, CLUSTER_OUTCOMES, type ClusterResults } from './stages.js';

/** Parses the results in the ConfigMap's data. Invalid entries are skipped, because users can edit the ConfigMap. */
export function parseClusterResults(data: Record<string, string> | undefined): ClusterResults {
  const value = parseJson(data?.clusters ?? '');
  const entries = Object.entries(isObject(value) ? value : {});
  return Object.fromEntries(
    entries.filter(
      ([, entry]) => isObject(entry) && CLUSTER_OUTCOMES.some((result) => result === entry.result),
    ),
  ) as ClusterResults;
}

/** Whether {@link parseClusterResults} skips any entry. Drover never writes the ConfigMap without at least one result. */
export function areResultsDamaged(data: Record<string, string> | undefined): boolean {
  const read = Object.keys(parseClusterResults(data)).length;
  const all = parseJson(data?.['all-clusters'] ?? '');
  return read === 0 || (Array.isArray(all) && read < all.length);
}

/** Merges newer results into the data. No cluster is dropped, and none returns to Pending. */
export function mergeClusterResults(
  data: Record<string, string> | undefined,
  newer: ClusterResults,
): Record<string, string> {
  const results = parseClusterResults(data);
  for (const [name, result] of Object.entries(newer)) {
    if (result.result !== 'Pending' || !Object.hasOwn(results, name)) results[name] = result;
  }
  return {
    ...data,
    'all-clusters': JSON.stringify(Object.keys(results)),
    success: JSON.stringify(clusterNamesWhere(results, hasMoved)),
    failure: JSON.stringify(clusterNamesWhere(results, (one) => !hasMoved(one) && one.result !== 'Pending')),
    clusters: JSON.stringify(results),
  };
}
