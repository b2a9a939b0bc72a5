import { v5 } from 'uuid';
import { HUB_KINDS } from '../../../api/migration/hub-kinds.js';
import { readLease, type Holder, type Lease } from '../../../api/migration/lease.js';
import { MARK } from '../../../api/migration/names.js';
import type { KubeClient } from '../../../kube/client.js';
import { MAX_ROUNDS } from '../../../workflows/migration/contract-events.js';

/** The global hub, as the gateway reads it. */
export interface GlobalHub {
  kube: Pick<KubeClient, 'get' | 'list' | 'now'>;
  /** Of the installation. */
  namespace: string;
}

/** An epoch that holds the lock of its hubs. */
export type LiveRun = Holder & { from: string; to: string };

/** The runs that are live. The locks know them even where the migration was deleted, so the gateway keeps no state. */
export async function liveRuns({ kube, namespace }: GlobalHub): Promise<LiveRun[]> {
  const { items } = await kube.list<Lease>(HUB_KINDS.lease, { namespace, labelSelector: MARK });
  return items
    .map(readLease)
    .flatMap(({ holder, pair }) => (pair === undefined ? [] : [{ ...holder, ...pair }]));
}

/** The migration ids of an epoch's rounds. The very first is the uid, as agents expect (M9.7). */
export const migrationIds = ({ uid, epoch }: Holder): string[] =>
  Array.from({ length: MAX_ROUNDS }, (_, round) =>
    epoch === 1 && round === 0 ? uid : v5(`${epoch}/${round}`, uid),
  );
