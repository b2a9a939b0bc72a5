import { v5 } from 'uuid';
import { HUB_KINDS } from '../../../api/migration/hub-kinds.js';
import { readLease, type Holder, type Lease } from '../../../api/migration/lease.js';
import { MARK } from '../../../api/migration/names.js';
import type { KubeClient } from '../../../kube/client.js';
import { MAX_ROUNDS } from '../../../workflows/migration/contract-events.js';

/** The gateway's read access to the global hub. */
export interface GlobalHub {
  kube: Pick<KubeClient, 'get' | 'list' | 'now'>;
  /** The namespace that Drover is installed in. */
  namespace: string;
}

/** An epoch that holds the lock on its pair of hubs. */
export type LiveRun = Holder & { from: string; to: string };

/**
 * Lists the live runs from their locks. The locks outlive a deleted migration, so the gateway needs no state of its
 * own.
 */
export async function liveRuns({ kube, namespace }: GlobalHub): Promise<LiveRun[]> {
  const { items } = await kube.list<Lease>(HUB_KINDS.lease, { namespace, labelSelector: MARK });
  return items
    .map(readLease)
    .flatMap(({ holder, pair }) => (pair === undefined ? [] : [{ ...holder, ...pair }]));
}

/**
 * Returns the migration ID of each round of an epoch. The first round of the first epoch uses the UID, as agents expect
 * (M9.7).
 */
export const migrationIds = ({ uid, epoch }: Holder): string[] =>
  Array.from({ length: MAX_ROUNDS }, (_, round) =>
    epoch === 1 && round === 0 ? uid : v5(`${epoch}/${round}`, uid),
  );
