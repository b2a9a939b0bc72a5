/** The bridge's writes to a migration, including its Events. */
import { MIGRATION_FINALIZERS } from '../../api/migration/names.js';
import { recordOf } from '../../api/migration/run-record.js';
import type { Migration, MigrationStatus } from '../../api/migration/schema.js';
import { isEndPhase, type Failure } from '../../api/migration/stages.js';
import type { MigrationUpdate, Warning } from '../../workflows/migration/contract.js';
import type { ConditionUpdate } from '../core/conditions.js';
import { refOf } from '../core/object-ref.js';
import type { MigrationDeps } from './deps.js';
import { saveResults } from './result-map.js';
import { epochOf, isAtRest, objectRefOf, staleAnnotations } from './state.js';
import { merged, withConditions } from './status.js';

/**
 * Writes a status computed from the current object.
 *
 * @returns the updated migration, or undefined if it is gone
 */
export async function writeStatus(
  { writer, migrations }: MigrationDeps,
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
export async function showCondition(
  deps: MigrationDeps,
  migration: Migration,
  condition: ConditionUpdate,
): Promise<void> {
  await writeStatus(deps, migration, (current, now) =>
    isAtRest(current) ? undefined : withConditions(current.status, [condition], now),
  );
}

/** Records a Warning Event, once per epoch and message. */
export function warn({ events }: MigrationDeps, migration: Migration, warning: Warning): void {
  events.record(migration, {
    type: 'Warning',
    action: 'Migrate',
    key: `${epochOf(migration)} ${warning.message}`,
    ...warning,
  });
}

/**
 * Writes a run's update. For a final update, the order is ConfigMap, locks, status, and the finalizer last. After a
 * crash between any two, the migration is still live or still has its finalizer, so a retry of this call or the next
 * reconcile does the rest.
 */
export async function applyUpdate(
  deps: MigrationDeps,
  migration: Migration,
  update: MigrationUpdate,
): Promise<void> {
  const epoch = epochOf(migration);
  const { phase, clusters = {}, warnings } = update;
  if (Object.keys(clusters).length > 0) await saveResults(deps.kube, migration, clusters);
  if (isEndPhase(phase)) await deps.locks.release({ ...objectRefOf(migration), epoch });
  for (const warning of warnings) warn(deps, migration, warning);
  if (phase !== migration.status?.phase) announce(deps, migration, phase);
  await writeStatus(deps, migration, (current, now) =>
    epochOf(current) === epoch ? merged(current.status, update, now) : undefined,
  );
  // For a terminating migration, the controller removes the finalizer after reporting any unfinished work.
  if (isEndPhase(phase) && migration.metadata.deletionTimestamp === undefined) await tidy(deps, migration);
}

/** Records the Event for a phase, or for the start of the migration. */
export function announce({ events }: MigrationDeps, migration: Migration, reason: string): void {
  const message = reason === 'MigrationStarted' ? 'the migration has started' : `the migration is ${reason}`;
  events.record(migration, {
    type: reason === 'Failed' ? 'Warning' : 'Normal',
    action: 'Migrate',
    key: String(epochOf(migration)),
    reason,
    message,
  });
}

/** Fails a migration that has no run, unless another replica has just started one. */
export async function refuse(deps: MigrationDeps, migration: Migration, failure: Failure): Promise<void> {
  const end = {
    phase: 'Failed',
    stages: { Pending: { reason: 'Waiting', message: 'the migration was not started' }, Validating: failure },
  } as const;
  const written = await writeStatus(deps, migration, (current, now) =>
    recordOf(current) === undefined ? merged(current.status, end, now) : undefined,
  );
  if (written === undefined || recordOf(written) !== undefined) return;
  warn(deps, migration, { reason: 'ValidatingFailed', message: failure.message });
  await deps.locks.release({ ...objectRefOf(migration), epoch: 1 });
}

/** Returns the finalizers that belong to other controllers. */
export const foreignFinalizers = ({ metadata }: Migration): string[] =>
  (metadata.finalizers ?? []).filter(
    (name) => name !== MIGRATION_FINALIZERS.own && name !== MIGRATION_FINALIZERS.inherited,
  );

/** Whether an idle migration still has a finalizer that only the bridge would remove. */
export const isHeldInVain = (migration: Migration): boolean =>
  isAtRest(migration) && foreignFinalizers(migration).length < (migration.metadata.finalizers?.length ?? 0);

/** Restores the run record annotations, and removes the finalizer from an idle migration. */
export async function tidy(
  { cluster, writer, migrations }: MigrationDeps,
  migration: Migration,
): Promise<void> {
  await writer.metadata(migrations, refOf(migration), (current) => {
    const stale = staleAnnotations(cluster, current);
    return {
      ...(Object.keys(stale).length > 0 && { annotations: { ...current.metadata.annotations, ...stale } }),
      ...(isHeldInVain(current) && { finalizers: foreignFinalizers(current) }),
    };
  });
}
