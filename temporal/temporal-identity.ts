import type { Connection } from '@temporalio/client';
import { isRefusedByTemporal } from '../runtime/temporal/refused-by-temporal.js';

/** Distinguishes one Temporal from another. An unknown ID is ignored in comparisons. */
export interface TemporalIdentity {
  clusterId?: string | undefined;
  namespaceId?: string | undefined;
}

/**
 * Reads the identity of the connected server. The address is not enough, because a server can be reinstalled behind it.
 * If the server does not disclose its cluster ID, only the namespace ID is returned.
 *
 * @throws the Temporal client's error if the server is unreachable or the namespace does not exist
 */
export async function readTemporalIdentity(
  service: Pick<Connection['workflowService'], 'describeNamespace' | 'getClusterInfo'>,
  namespace: string,
): Promise<TemporalIdentity & { namespaceId: string }> {
  const clusterInfo = service.getClusterInfo({}).catch((error: unknown) => {
    if (isRefusedByTemporal(error)) return undefined;
    throw error;
  });
  const [described, cluster] = await Promise.all([service.describeNamespace({ namespace }), clusterInfo]);
  return {
    namespaceId: described.namespaceInfo?.id ?? '',
    ...(cluster !== undefined && cluster.clusterId !== '' && { clusterId: cluster.clusterId }),
  };
}
