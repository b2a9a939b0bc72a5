/** The bridge's writes to a migration, including its Events. */
import { ANNOTATIONS } from '../../api/core/group.js';
import { FAILURE_EVENT, RELAYED_EVENT, type EventType } from '../../api/core/warning.js';
import { MIGRATION_FINALIZERS } from '../../api/migration/names.js';
import { findOpenRepair } from '../../api/migration/requests.js';
import { readMigrationRunRecord } from '../../api/migration/run-record.js';
import type { Migration, MigrationStatus } from '../../api/migration/schema.js';
import { isMigrationEndPhase, type MigrationFailure } from '../../api/migration/stages.js';
import { listMigrationWaitRecords } from '../../api/migration/waits.js';
import type { MigrationNotice, MigrationUpdate } from '../../workflows/migration/contract.js';
import type { ConditionUpdate } from '../core/status/conditions.js';
import { refOf } from '../core/object-ref.js';
import type { MigrationControllerDeps } from './deps.js';
import { saveClusterResults } from './result-map.js';
import {
  currentMigrationEpoch,
  hasOwnFinalizer,
  isMigrationIdle,
  migrationObjectRef,
  staleRecordAnnotations,
} from './state.js';
import { mergeMigrationStatus, withMigrationConditions } from './status.js';

/**
 * Writes a status computed from the current object.
 *
 * @returns the updated migration, or undefined if it is gone
 */
export async function writeMigrationStatus(
  { writer, migrations }: MigrationControllerDeps,
  migration: Migration,
  project: (current: Migration, now: string) => MigrationStatus | undefined,
): Promise<Migration | undefined> {
  const written = await writer.status(
    migrations,
    refOf(migration),
    (current) => project(current, new Date().toISOString()),
    { confirm: true },
  );
  return written.kind === 'gone' ? undefined : written.object;
}

/** Sets one condition, unless the migration is idle. */
export async function setMigrationCondition(
  deps: MigrationControllerDeps,
  migration: Migration,
  condition: ConditionUpdate,
): Promise<void> {
  await writeMigrationStatus(deps, migration, (current, now) =>
    isMigrationIdle(current) ? undefined : withMigrationConditions(current.status, [condition], now),
  );
}

/** Records a Warning Event, once per epoch and message. */
export function recordMigrationWarning(
  { events }: MigrationControllerDeps,
  migration: Migration,
  warning: MigrationNotice,
  type: EventType,
): void {
  events.record(migration, {
    type,
    action: 'Migrate',
    key: `${currentMigrationEpoch(migration)} ${warning.message}`,
    ...warning,
  });
}

/**
 * Writes a run's update. For a final update, the order is ConfigMap, locks, status, and the finalizer last. After a
 * crash between any two, the migration is still live or still has its finalizer, so a retry of this call or the next
 * reconcile does the rest.
 */
export async function applyMigrationUpdate(
  deps: MigrationControllerDeps,
  migration: Migration,
  update: MigrationUpdate,
): Promise<void> {
  const epoch = currentMigrationEpoch(migration);
  const { phase, clusters = {}, warnings } = update;
  if (Object.keys(clusters).length > 0) await saveClusterResults(deps.kube, migration, clusters);
  if (isMigrationEndPhase(phase)) await deps.locks.release({ ...migrationObjectRef(migration), epoch });
  for (const warning of warnings) recordMigrationWarning(deps, migration, warning, RELAYED_EVENT);
  if (phase !== migration.status?.phase) recordPhaseEvent(deps, migration, phase);
  await writeMigrationStatus(deps, migration, (current, now) =>
    currentMigrationEpoch(current) === epoch ? mergeMigrationStatus(current.status, update, now) : undefined,
  );
  // For a terminating migration, the controller removes the finalizer after reporting any unfinished work.
  if (isMigrationEndPhase(phase) && migration.metadata.deletionTimestamp === undefined)
    await syncMigrationMetadata(deps, migration);
}

/** Records the Event for a phase, or for the start of the migration. */
export function recordPhaseEvent(
  { events }: MigrationControllerDeps,
  migration: Migration,
  reason: string,
): void {
  const message = reason === 'MigrationStarted' ? 'the migration has started' : `the migration is ${reason}`;
  events.record(migration, {
    type: reason === 'Failed' ? FAILURE_EVENT : 'Normal',
    action: 'Migrate',
    key: String(currentMigrationEpoch(migration)),
    reason,
    message,
  });
}

/** Fails a migration that has no run, unless another replica has just started one. */
export async function rejectMigration(
  deps: MigrationControllerDeps,
  migration: Migration,
  failure: MigrationFailure,
): Promise<void> {
  const end = {
    phase: 'Failed',
    stages: { Pending: { reason: 'Waiting', message: 'the migration was not started' }, Validating: failure },
  } as const;
  const written = await writeMigrationStatus(deps, migration, (current, now) =>
    readMigrationRunRecord(current) === undefined
      ? mergeMigrationStatus(current.status, end, now)
      : undefined,
  );
  if (written === undefined || readMigrationRunRecord(written) !== undefined) return;
  recordMigrationWarning(
    deps,
    migration,
    { reason: 'ValidatingFailed', message: failure.message },
    FAILURE_EVENT,
  );
  await deps.locks.release({ ...migrationObjectRef(migration), epoch: 1 });
}

/** Returns the finalizers that belong to other controllers. */
export const nonMigrationFinalizers = ({ metadata }: Migration): string[] =>
  (metadata.finalizers ?? []).filter(
    (name) => name !== MIGRATION_FINALIZERS.own && name !== MIGRATION_FINALIZERS.inherited,
  );

/** Returns the finalizers that an idle migration should have, if they differ. It keeps ours while work is left (M6.3). */
export function correctIdleFinalizers(migration: Migration): string[] | undefined {
  if (!isMigrationIdle(migration)) return undefined;
  const { finalizers = [], deletionTimestamp } = migration.metadata;
  // The API server rejects a new finalizer on a terminating object.
  const keepsOwn =
    findOpenRepair(migration) !== undefined &&
    (deletionTimestamp === undefined || hasOwnFinalizer(migration));
  const desired = [...nonMigrationFinalizers(migration), ...(keepsOwn ? [MIGRATION_FINALIZERS.own] : [])];
  return desired.toSorted().join() === finalizers.toSorted().join() ? undefined : desired;
}

/** Copies the run record and the waits into annotations, and corrects the finalizers of an idle migration. */
export async function syncMigrationMetadata(
  { cluster, writer, migrations }: MigrationControllerDeps,
  migration: Migration,
): Promise<void> {
  await writer.metadata(migrations, refOf(migration), (current) => {
    const stale = staleRecordAnnotations(cluster, current);
    const waits = JSON.stringify(readMigrationRunRecord(current) ? listMigrationWaitRecords(current) : []);
    if (waits !== (current.metadata.annotations?.[ANNOTATIONS.waits] ?? '[]'))
      stale[ANNOTATIONS.waits] = waits;
    const finalizers = correctIdleFinalizers(current);
    return {
      ...(Object.keys(stale).length > 0 && { annotations: { ...current.metadata.annotations, ...stale } }),
      ...(finalizers !== undefined && { finalizers }),
    };
  });
}
