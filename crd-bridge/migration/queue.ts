/** Decides which migration starts next (M2.1). The queue only orders migrations; the locks provide mutual exclusion. */
import { hubPairResource } from '../../api/migration/lease.js';

/** A migration that is running or queued. */
export interface QueuedMigration {
  /** `namespace/name` */
  key: string;
  /** creationTimestamp */
  created: string;
  from: string;
  to: string;
  isLive: boolean;
}

/** What a migration needs exclusive use of: its pair of hubs, each hub in its role, or everything. */
export type MigrationLockScope = 'pair' | 'roles' | 'global';

/** Returns the resources that a migration locks while it runs. Two migrations conflict if they share one. */
export function lockResourcesFor(
  { from, to }: Pick<QueuedMigration, 'from' | 'to'>,
  scope: MigrationLockScope,
): string[] {
  // Always lock the pair too, so that changing the scope never lets two migrations of one pair run together.
  const pair = hubPairResource({ from, to });
  switch (scope) {
    case 'pair':
      return [pair];
    case 'roles':
      return [pair, `source ${from}`, `target ${to}`];
    case 'global':
      return ['all', pair];
  }
}

const byAge = (a: QueuedMigration, b: QueuedMigration): number =>
  `${a.created} ${a.key}` < `${b.created} ${b.key}` ? -1 : 1;

/**
 * Describes what a migration is waiting for, or returns undefined if it may start.
 *
 * @param others all other running or queued migrations
 */
export function findQueueBlocker(
  own: QueuedMigration,
  others: readonly QueuedMigration[],
  { scope, maxLive }: { scope: MigrationLockScope; maxLive: number },
): string | undefined {
  const conflict = (a: QueuedMigration, b: QueuedMigration): boolean =>
    lockResourcesFor(a, scope).some((resource) => lockResourcesFor(b, scope).includes(resource));
  const live = others.filter(({ isLive }) => isLive);
  const older = others.filter((other) => !other.isLive && byAge(other, own) < 0).sort(byAge);
  const ahead = [...live, ...older];
  const blocker = ahead.findLast((other) => conflict(own, other));
  if (blocker !== undefined) return `migration ${blocker.key}`;
  // Older migrations that could start keep their slots, or a stream of new ones would starve them.
  const ready = older.filter((one) => ahead.find((other) => conflict(one, other)) === one);
  return live.length + ready.length >= maxLive
    ? `a free slot: at most ${maxLive} migrations run concurrently`
    : undefined;
}
