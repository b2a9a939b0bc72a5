/** Finds the prior state that the revert of a restored execution would be missing. */
import { ANNOTATIONS, LABELS } from '../../../../api/core/group.js';
import { formatTruncatedList } from '../../../../api/core/text.js';
import { listActionStatuses } from '../../../../api/plan/status-actions.js';
import type { DRPlanExecution } from '../../../../api/plan/types.js';
import type { KubeClient } from '../../../../kube/client.js';
import { ignoring, isForbidden } from '../../../../kube/error.js';

/** Where a restored execution ran, and a sentence that describes any prior state that its revert is missing. */
export interface RestoredFrom {
  /** The cluster ID. */
  cluster: string;
  missing?: string;
}

const MAX_NAMED = 3;

/**
 * Checks whether an execution is a restored copy, and whether the prior state of its actions was restored with it.
 *
 * @returns undefined if the execution ran in this cluster, or is the complete copy of a deleted run
 */
export async function inspectRestoredExecution(
  kube: KubeClient,
  { metadata, status }: DRPlanExecution,
): Promise<RestoredFrom | undefined> {
  const stamp = metadata.annotations?.[ANNOTATIONS.stamp];
  const [, cluster] = /^dr\/([^/]+)\//.exec(status?.temporal?.workflowId ?? '') ?? [];
  if (cluster === undefined || stamp === undefined || stamp === metadata.uid) return undefined;
  const isKept = metadata.annotations?.[ANNOTATIONS.keptFor]?.includes(stamp) === true;
  const referenced = new Set(listPriorStateSecretRefs(status));
  const existing = await listExecutionSecrets(kube, metadata.namespace, status?.continues?.origin ?? stamp);
  const missing = existing === undefined ? [] : [...referenced].filter((name) => !existing.has(name));
  if (missing.length === 0) return isKept ? undefined : { cluster };
  const named = formatTruncatedList(missing, MAX_NAMED);
  return {
    cluster,
    missing: `the changes of ${missing.length} of its actions cannot be reverted (PriorStateMissing): the backup was restored without Secrets ${named}; first restore an archive that includes them, with --merge`,
  };
}

function listPriorStateSecretRefs(status: DRPlanExecution['status']): string[] {
  return listActionStatuses(status?.stageStatuses)
    .flatMap(({ outputs, clusterStatuses = [] }) => [
      outputs?.priorRef,
      ...clusterStatuses.map(({ priorRef }) => priorRef),
    ])
    .flatMap((ref) => (ref === undefined || /^(-|$)/.test(ref.name) ? [] : [ref.name]));
}

/** Returns the names of the execution's Secrets, or undefined if the user is not allowed to list them. */
async function listExecutionSecrets(
  kube: KubeClient,
  namespace: string | undefined,
  stamp: string,
): Promise<Set<string> | undefined> {
  const listed = await kube
    .list(
      { apiVersion: 'v1', kind: 'Secret' },
      {
        labelSelector: `${LABELS.execution}=${stamp}`,
        metadataOnly: true,
        ...(namespace !== undefined && { namespace }),
      },
    )
    .catch(ignoring(isForbidden));
  return listed && new Set(listed.items.map(({ metadata }) => metadata.name));
}
