import { v5 } from 'uuid';
import { HUB_KINDS } from '../../../api/migration/hub-kinds.js';
import {
  parseMigrationLease,
  type MigrationLockHolder,
  type MigrationLease,
} from '../../../api/migration/lease.js';
import { MIGRATION_MARK } from '../../../api/migration/names.js';
import type { KubeClient } from '../../../kube/client.js';
import { MAX_EVENT_ROUNDS } from '../../../workflows/migration/contract-events.js';

/** The gateway's read access to the global hub. */
export interface GlobalHubReader {
  kube: Pick<KubeClient, 'get' | 'list' | 'now'>;
  /** The namespace that Drover is installed in. */
  namespace: string;
}

/** An epoch that holds the lock on its pair of hubs. */
export type LiveMigrationRun = MigrationLockHolder & { from: string; to: string };

/**
 * Lists the live runs from their locks. The locks outlive a deleted migration, so the gateway needs no state of its
 * own.
 */
export async function listLiveMigrationRuns({
  kube,
  namespace,
}: GlobalHubReader): Promise<LiveMigrationRun[]> {
  const { items } = await kube.list<MigrationLease>(HUB_KINDS.lease, {
    namespace,
    labelSelector: MIGRATION_MARK,
  });
  return items
    .map(parseMigrationLease)
    .flatMap(({ holder, pair }) => (pair === undefined ? [] : [{ ...holder, ...pair }]));
}

/**
 * Returns the migration ID of each round of an epoch. The first round of the first epoch uses the UID, as agents expect
 * (M9.7).
 */
export const migrationIdsByRound = ({ uid, epoch }: MigrationLockHolder): string[] =>
  Array.from({ length: MAX_EVENT_ROUNDS }, (_, round) =>
    epoch === 1 && round === 0 ? uid : v5(`${epoch}/${round}`, uid),
  );
