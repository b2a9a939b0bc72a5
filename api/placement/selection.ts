/** What the CLI and plan actions share when they select the applications of a cluster (P28.1). Pure. */
import { describeListScope } from '../core/text.js';
import { primaryClusterOf } from './control.js';
import { OCM_APIS } from './names.js';
import { recordedPlanOf } from './recorded-plan.js';
import type { DRPlacementControl } from './types.js';

export interface PlacementScope {
  /** Undefined for all namespaces. */
  namespace?: string;
  labelSelector?: string;
}

/** Few enough that the requests arrive nearly in their order. */
export const MAX_CONCURRENT_REQUESTS = 4;

export const placementNameOf = ({ metadata }: DRPlacementControl): string =>
  `${metadata.namespace}/${metadata.name}`;

export const listPlacementClusters = (controls: readonly DRPlacementControl[]): string[] =>
  [
    ...new Set(
      controls.flatMap(
        (one) => recordedPlanOf(one)?.clusters ?? primaryClusterOf(one) ?? one.spec.preferredCluster ?? [],
      ),
    ),
  ].sort();

export const managedClusterKey = (name: string): { apiVersion: string; kind: string; name: string } => ({
  apiVersion: OCM_APIS.cluster,
  kind: 'ManagedCluster',
  name,
});

/** A misspelled label or cluster must not look like a cluster that is already empty. */
export function explainEmptySelection(
  controls: readonly DRPlacementControl[],
  scope: PlacementScope,
  from: string,
): string | undefined {
  const [where, clusters] = [describeListScope(scope), listPlacementClusters(controls)];
  if (controls.length === 0) return `there is no placement ${where}`;
  return clusters.includes(from)
    ? undefined
    : `no placement ${where} uses the cluster "${from}"; their clusters are ${clusters.join(', ')}`;
}
