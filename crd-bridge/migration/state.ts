/** Pure functions that derive state from a migration. */
import { ANNOTATIONS } from '../../api/core/group.js';
import { MIGRATION_ANNOTATIONS, MIGRATION_FINALIZERS } from '../../api/migration/names.js';
import { readMigrationRunRecord } from '../../api/migration/run-record.js';
import type { Migration } from '../../api/migration/schema.js';
import { isMigrationEndPhase } from '../../api/migration/stages.js';
import type { ObjectRef } from '../../workflows/core/contract.js';
import { migrationWorkflowId } from '../../workflows/migration/contract.js';

/** The reference by which a run identifies its migration. */
export const migrationObjectRef = ({
  metadata: { namespace = '', name, uid = '' },
}: Migration): ObjectRef => ({
  namespace,
  name,
  uid,
});

/** Returns the unvalidated value of the request annotation (M6.4). */
export const migrationRequestOf = ({ metadata }: Migration): string | undefined =>
  metadata.annotations?.[MIGRATION_ANNOTATIONS.request];

export const hasMigrationEnded = ({ status }: Migration): boolean => isMigrationEndPhase(status?.phase);

export const hasOwnFinalizer = ({ metadata }: Migration): boolean =>
  metadata.finalizers?.includes(MIGRATION_FINALIZERS.own) === true;

export const isDeletionForced = ({ metadata }: Migration): boolean =>
  metadata.annotations?.[ANNOTATIONS.forceDelete] === 'true';

/** A terminating migration takes requests for as long as its finalizer keeps it (M6.3). */
const takesRequests = (migration: Migration): boolean =>
  migration.metadata.deletionTimestamp === undefined ||
  (hasOwnFinalizer(migration) && !isDeletionForced(migration));

/** Whether the migration has ended and no further epoch is requested. */
export const isMigrationIdle = (migration: Migration): boolean =>
  hasMigrationEnded(migration) && (migrationRequestOf(migration) === undefined || !takesRequests(migration));

/** Whether the next step is to start the run of a rollback or clean request. */
export function isStartingRequest(migration: Migration): boolean {
  if (hasMigrationEnded(migration)) return !isMigrationIdle(migration);
  const record = readMigrationRunRecord(migration);
  return record !== undefined && record.epoch > 1 && record.runId === undefined && takesRequests(migration);
}

/** Whether an epoch is in progress. */
export const isMigrationLive = (migration: Migration): boolean =>
  !hasMigrationEnded(migration) && readMigrationRunRecord(migration) !== undefined;

/** Returns the epoch in progress, or else the one that would start next. */
export const currentMigrationEpoch = (migration: Migration): number =>
  (readMigrationRunRecord(migration)?.epoch ?? 0) + (isMigrationLive(migration) ? 0 : 1);

/** Returns the workflow ID for {@link currentMigrationEpoch}. */
export const currentMigrationWorkflowId = (cluster: string, migration: Migration): string =>
  workflowIdOfEpoch(cluster, migration, currentMigrationEpoch(migration));

function workflowIdOfEpoch(cluster: string, migration: Migration, epoch: number): string {
  const recorded = migration.metadata.annotations?.[MIGRATION_ANNOTATIONS.workflowId];
  return migrationWorkflowId(cluster, migrationObjectRef(migration), epoch, recorded);
}

/**
 * Returns the source and target hubs. Once the migration has started, they come from the run record, regardless of
 * later changes to the spec.
 */
export function hubPairOf(migration: Migration): { from: string; to: string } {
  // Global Hub's own CRD admits objects without a spec.
  const { from, to } = { ...migration.spec, ...readMigrationRunRecord(migration) };
  return { from, to };
}

/** Returns the correct values of any run record annotations that are missing or were changed (M1.2). */
export function staleRecordAnnotations(cluster: string, migration: Migration): Record<string, string> {
  const record = readMigrationRunRecord(migration);
  if (record?.runId === undefined) return {};
  const desired = {
    [ANNOTATIONS.stamp]: record.uid,
    [MIGRATION_ANNOTATIONS.epoch]: String(record.epoch),
    [MIGRATION_ANNOTATIONS.workflowId]: workflowIdOfEpoch(cluster, migration, record.epoch),
    [MIGRATION_ANNOTATIONS.runId]: record.runId,
    [MIGRATION_ANNOTATIONS.temporal]: `${record.clusterId ?? ''}/${record.namespaceId ?? ''}`,
  };
  return Object.fromEntries(
    Object.entries(desired).filter(([key, value]) => migration.metadata.annotations?.[key] !== value),
  );
}
