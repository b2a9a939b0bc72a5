/** What the bridge reads from a migration. All of it is pure. */
import { ANNOTATIONS } from '../../api/core/group.js';
import { MIGRATION_ANNOTATIONS } from '../../api/migration/names.js';
import { recordOf } from '../../api/migration/run-record.js';
import type { Migration } from '../../api/migration/schema.js';
import { isEndPhase } from '../../api/migration/stages.js';
import type { ObjectRef } from '../../workflows/core/contract.js';
import { migrationWorkflowId } from '../../workflows/migration/contract.js';

/** Names a migration towards its run. */
export const objectRefOf = ({ metadata: { namespace = '', name, uid = '' } }: Migration): ObjectRef => ({
  namespace,
  name,
  uid,
});

/** The request on a migration, as it was written (M6.4). */
export const requestOf = ({ metadata }: Migration): string | undefined =>
  metadata.annotations?.[MIGRATION_ANNOTATIONS.request];

/** Whether it is Completed or Failed. */
export const hasEnded = ({ status }: Migration): boolean => isEndPhase(status?.phase);

/** Whether it has ended and no further epoch is asked for. */
export const isAtRest = (migration: Migration): boolean =>
  hasEnded(migration) &&
  (requestOf(migration) === undefined || migration.metadata.deletionTimestamp !== undefined);

/** Whether an epoch has begun and not ended. */
export const isLive = (migration: Migration): boolean =>
  !hasEnded(migration) && recordOf(migration) !== undefined;

/** The epoch that is live, or else the one that would begin next. */
export const epochOf = (migration: Migration): number =>
  (recordOf(migration)?.epoch ?? 0) + (isLive(migration) ? 0 : 1);

/** Workflow id of {@link epochOf}. */
export const workflowIdOf = (cluster: string, migration: Migration): string =>
  migrationWorkflowId(cluster, objectRefOf(migration), epochOf(migration));

/** Its hubs. From the start on the record says them, whatever is done to the spec. */
export function pairOf(migration: Migration): { from: string; to: string } {
  // Global Hub's own definition lets an object in without a spec.
  const { from, to } = { ...migration.spec, ...recordOf(migration) };
  return { from, to };
}

/** The annotations that repeat its record, as far as they are missing or were changed (M1.2). */
export function staleAnnotations(cluster: string, migration: Migration): Record<string, string> {
  const record = recordOf(migration);
  if (record?.runId === undefined) return {};
  const wanted = {
    [ANNOTATIONS.stamp]: record.uid,
    [MIGRATION_ANNOTATIONS.epoch]: String(record.epoch),
    [MIGRATION_ANNOTATIONS.workflowId]: migrationWorkflowId(cluster, objectRefOf(migration), record.epoch),
    [MIGRATION_ANNOTATIONS.runId]: record.runId,
    [MIGRATION_ANNOTATIONS.temporal]: `${record.clusterId ?? ''}/${record.namespaceId ?? ''}`,
  };
  return Object.fromEntries(
    Object.entries(wanted).filter(([key, value]) => migration.metadata.annotations?.[key] !== value),
  );
}
