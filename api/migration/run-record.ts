/**
 * Records which run executes a migration (M1.2). The schema has no field for this, so the record is stored in a
 * condition's message. There it is updated atomically with the phase, and users who can edit only the object, not its
 * status, cannot change it. Annotations hold a copy.
 */
import { ANNOTATIONS } from '../core/group.js';
import { MIGRATION_ANNOTATIONS } from './names.js';
import type { Migration, MigrationCondition } from './schema.js';
import type { MigrationEndPhase } from './stages.js';
import type { MigrationOperation } from './signed-token.js';

/** The run of one epoch. */
export interface MigrationRunRecord {
  /** UID of the migration that the record was written for. A restored copy has a different UID. */
  uid: string;
  epoch: number;
  operation: MigrationOperation;
  from: string;
  to: string;
  /** The phase that the migration returns to when a later epoch ends. */
  endsIn?: MigrationEndPhase;
  /** Absent until the start is confirmed, as are the Temporal cluster and namespace IDs. */
  runId?: string;
  clusterId?: string;
  namespaceId?: string;
}

const TYPE = 'RunRecorded';

/** Annotations that only the bridge writes. */
export const RECORD_ANNOTATIONS = [
  ANNOTATIONS.stamp,
  MIGRATION_ANNOTATIONS.workflowId,
  MIGRATION_ANNOTATIONS.runId,
  MIGRATION_ANNOTATIONS.temporal,
  MIGRATION_ANNOTATIONS.epoch,
] as const;

export const findMigrationCondition = (
  { status }: Pick<Migration, 'status'>,
  type: string,
): MigrationCondition | undefined => status?.conditions?.find((condition) => condition.type === type);

/** Builds the condition that stores a record. */
export function buildRunRecordCondition({
  operation,
  ...fields
}: MigrationRunRecord): Pick<MigrationCondition, 'type' | 'status' | 'reason' | 'message'> {
  const pairs = Object.entries(fields).flatMap(([key, value]) =>
    value === undefined ? [] : [`${key}=${value}`],
  );
  return { type: TYPE, status: 'True', reason: operation, message: pairs.join(' ') };
}

/**
 * Reads a migration's run record. Returns undefined before the migration starts, and for a copy of another migration.
 */
export function readMigrationRunRecord(migration: Migration): MigrationRunRecord | undefined {
  const condition = findMigrationCondition(migration, TYPE);
  if (condition === undefined) return readRecordFromAnnotations(migration);
  const fields = Object.fromEntries(
    condition.message.split(' ').map((pair) => pair.split('=') as [string, string]),
  );
  const record = {
    ...fields,
    epoch: Number(fields.epoch),
    operation: condition.reason,
  } as MigrationRunRecord;
  return record.uid === migration.metadata.uid && record.epoch >= 1 ? record : undefined;
}

/**
 * Recovers the record from annotations if the condition was removed. The annotations count only after Pending, so that
 * users who cannot write status cannot make a migration appear to be running. The operation is inferred, because it
 * matters only for starting the run, which has already happened.
 */
function readRecordFromAnnotations({ metadata, spec, status }: Migration): MigrationRunRecord | undefined {
  const { uid, annotations = {} } = metadata;
  const phase = status?.phase ?? 'Pending';
  if (phase === 'Pending' || uid === undefined || annotations[ANNOTATIONS.stamp] !== uid) return undefined;
  const epoch = Number(annotations[MIGRATION_ANNOTATIONS.epoch]);
  const runId = annotations[MIGRATION_ANNOTATIONS.runId];
  if (!Number.isInteger(epoch) || epoch < 1 || runId === undefined) return undefined;
  const [clusterId, namespaceId] = (annotations[MIGRATION_ANNOTATIONS.temporal] ?? '')
    .split('/')
    .map((id) => id || undefined);
  // Global Hub's own CRD admits objects without a spec.
  const { from, to } = { ...spec };
  return {
    uid,
    epoch,
    operation: epoch === 1 ? 'Migrate' : 'Rollback',
    from,
    to,
    runId,
    clusterId,
    namespaceId,
  };
}
