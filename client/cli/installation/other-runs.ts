/**
 * Finds open runs of other clusters in this cluster's Temporal namespace. This installation neither sweeps nor executes
 * them.
 */
import type { Runs } from '../../../temporal/runs.js';
import { WORKFLOW_TYPES } from '../../../workflows/plan/contract.js';

/** The open runs of one other cluster. */
export interface OtherClusterRuns {
  /** The first eight characters of the cluster's kube-system UID. */
  cluster: string;
  workflowIds: string[];
}

const ID = /^dr\/([^/]+)\/[^/]+\/[^/]+\/[0-9a-f]{8}$/;

/** Lists the open runs of other clusters, grouped by cluster and sorted. */
export async function findOtherClusterRuns(
  runs: Pick<Runs, 'listOpen'>,
  ownId: string,
): Promise<OtherClusterRuns[]> {
  const found = new Map<string, string[]>();
  for await (const { workflowId } of runs.listOpen({
    workflowType: WORKFLOW_TYPES.execution,
    idPrefix: 'dr/',
  })) {
    const cluster = ID.exec(workflowId)?.[1];
    if (cluster === undefined || cluster === ownId) continue;
    found.set(cluster, [...(found.get(cluster) ?? []), workflowId]);
  }
  return [...found]
    .map(([cluster, workflowIds]) => ({ cluster, workflowIds: workflowIds.sort() }))
    .sort((a, b) => a.cluster.localeCompare(b.cluster));
}

/** Formats the command that terminates the runs of a cluster that no longer exists. */
export const formatTerminateRunsCommand = (cluster: string, namespace: string): string =>
  `temporal workflow terminate --namespace ${namespace} --query 'WorkflowId STARTS_WITH "dr/${cluster}/"' --reason "cluster ${cluster} is gone"`;
