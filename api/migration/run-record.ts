/**
 * Which run works for a migration (M1.2). The schema has no field for that, so the record is the message of a condition: there
 * it changes in one write with the phase, and those who may only edit the object cannot touch it. Annotations repeat it.
 */
import { ANNOTATIONS } from '../core/group.js';
import { MIGRATION_ANNOTATIONS } from './names.js';
import type { Migration, MigrationCondition } from './schema.js';
import type { EndPhase } from './stages.js';
import type { Operation } from './voucher.js';

/** The run of one epoch. */
export interface RunRecord {
  /** Of the migration that it was written for: a restored copy has another one. */
  uid: string;
  epoch: number;
  operation: Operation;
  from: string;
  to: string;
  /** The phase that a further epoch returns to. */
  endsIn?: EndPhase;
  /** Absent until the start is confirmed; likewise the two ids of its Temporal. */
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

/** A condition of a migration. */
export const conditionOf = (
  { status }: Pick<Migration, 'status'>,
  type: string,
): MigrationCondition | undefined => status?.conditions?.find((condition) => condition.type === type);

/** The condition that keeps a record. */
export function recordCondition({
  operation,
  ...fields
}: RunRecord): Pick<MigrationCondition, 'type' | 'status' | 'reason' | 'message'> {
  const pairs = Object.entries(fields).flatMap(([key, value]) =>
    value === undefined ? [] : [`${key}=${value}`],
  );
  return { type: TYPE, status: 'True', reason: operation, message: pairs.join(' ') };
}

/** The record of a migration; undefined before its start, and in a copy of another one. */
export function recordOf(migration: Migration): RunRecord | undefined {
  const condition = conditionOf(migration, TYPE);
  if (condition === undefined) return repeatedRecord(migration);
  const fields = Object.fromEntries(
    condition.message.split(' ').map((pair) => pair.split('=') as [string, string]),
  );
  const record = { ...fields, epoch: Number(fields.epoch), operation: condition.reason } as RunRecord;
  return record.uid === migration.metadata.uid && record.epoch >= 1 ? record : undefined;
}

/**
 * The record from its annotations, where somebody has erased the condition. They count only past Pending, so that those who cannot
 * write status cannot make a migration live. The operation matters only for a start, which is over: it is inferred.
 */
function repeatedRecord({ metadata, spec, status }: Migration): RunRecord | undefined {
  const { uid, annotations = {} } = metadata;
  const phase = status?.phase ?? 'Pending';
  if (phase === 'Pending' || uid === undefined || annotations[ANNOTATIONS.stamp] !== uid) return undefined;
  const epoch = Number(annotations[MIGRATION_ANNOTATIONS.epoch]);
  const runId = annotations[MIGRATION_ANNOTATIONS.runId];
  if (!Number.isInteger(epoch) || epoch < 1 || runId === undefined) return undefined;
  const [clusterId, namespaceId] = (annotations[MIGRATION_ANNOTATIONS.temporal] ?? '')
    .split('/')
    .map((id) => id || undefined);
  // Global Hub's own definition lets an object in without a spec.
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
