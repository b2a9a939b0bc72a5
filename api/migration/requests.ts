import { parseLegacyInterruption } from './legacy.js';
import { findMigrationCondition, readMigrationRunRecord } from './run-record.js';
import type { Migration } from './schema.js';
import {
  isMigrationEndPhase,
  hasPendingWork,
  MIGRATION_STAGES,
  type ClusterResults,
  type MigrationStage,
} from './stages.js';

/** The only reason for ignoring a request that is not an error. */
export const NOTHING_LEFT = 'nothing is left to do';

/** The reason of `Progressing` while a repeated migration is held (M2.7). Task flows use the same reason. */
export const REQUEST_TOO_OLD = 'RequestTooOld';

export const isHeldAsRepeated = (migration: Pick<Migration, 'status'>): boolean =>
  findMigrationCondition(migration, 'Progressing')?.reason === REQUEST_TOO_OLD;

/** Whether the migration failed because its run was terminated or lost, so that status may lag behind the hubs. */
export const wasInterrupted = (migration: Pick<Migration, 'status'>): boolean =>
  findMigrationCondition(migration, 'Interrupted') !== undefined ||
  parseLegacyInterruption(findMigrationCondition(migration, 'Succeeded')?.message) !== undefined;

/** Returns the reason why a request does not start another epoch (M6.4), or undefined if it does. */
export function reasonToIgnoreRequest(
  request: string | undefined,
  migration: Migration,
  results: ClusterResults,
): string | undefined {
  const phase = migration.status?.phase ?? 'Pending';
  if (request !== 'rollback' && request !== 'clean') return 'the allowed values are "rollback" and "clean"';
  if (!isMigrationEndPhase(phase)) return `the migration is ${phase}; cancel it or wait for it to finish`;
  if (readMigrationRunRecord(migration) === undefined) return 'Drover has not run this migration';
  if (request === 'rollback' && phase === 'Completed')
    return 'the migration is Completed; to move the clusters back, create a new one';
  const hasFailed = (stage: MigrationStage): boolean =>
    findMigrationCondition(migration, MIGRATION_STAGES[stage].type)?.status === 'False';
  const clusters = Object.values(results);
  if (hasFailed('Cleaning') || clusters.some(({ result }) => result === 'CleanupPending')) return undefined;
  const isUnsettled =
    wasInterrupted(migration) &&
    findMigrationCondition(migration, MIGRATION_STAGES.Rollbacking.type) === undefined;
  return request === 'rollback' && (isUnsettled || hasFailed('Rollbacking') || clusters.some(hasPendingWork))
    ? undefined
    : NOTHING_LEFT;
}

/**
 * Returns the request that would finish what an ended migration has left on the hubs (M6.3). Only status decides,
 * because a foreground deletion removes the results first.
 */
export const findOpenRepair = (migration: Migration): 'rollback' | 'clean' | undefined =>
  (['rollback', 'clean'] as const).find((one) => reasonToIgnoreRequest(one, migration, {}) === undefined);
