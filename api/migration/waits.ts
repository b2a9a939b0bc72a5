/** What a migration waits for. Its conditions are the source, and an annotation holds a copy (M1.2). */
import { parseCancelAnnotation } from '../core/cancel.js';
import type { ViewWait } from '../core/view/model.js';
import { toWaitRecords } from '../core/view/parts.js';
import type { WaitRecord } from '../core/wait.js';
import { MIGRATION_ANNOTATIONS } from './names.js';
import { reasonToIgnoreRequest } from './requests.js';
import { findMigrationCondition } from './run-record.js';
import type { Migration } from './schema.js';
import {
  clusterNamesWhere,
  formatFirstFive,
  hasPendingWork,
  isMigrationEndPhase,
  type ClusterResults,
} from './stages.js';

type Repair = 'rollback' | 'clean';

const listRepairs = (migration: Migration, results: ClusterResults): Repair[] =>
  describeOpenRequest(migration) !== undefined
    ? []
    : (['rollback', 'clean'] as const).filter(
        (one) => reasonToIgnoreRequest(one, migration, results) === undefined,
      );

/** The bridge removes a request's annotation when it acts on it. A cancel stays until the next request. */
export function describeOpenRequest({
  metadata: { annotations = {} },
  status,
}: Migration): string | undefined {
  const isCancelled = parseCancelAnnotation(annotations) !== undefined && !isMigrationEndPhase(status?.phase);
  return annotations[MIGRATION_ANNOTATIONS.request] ?? (isCancelled ? 'cancel' : undefined);
}

/** Rollbacking and Cleaning continue after a cancel (M6.1). */
export const canCancel = (migration: Migration): boolean =>
  !['Rollbacking', 'Cleaning', 'Completed', 'Failed'].includes(migration.status?.phase ?? '') &&
  describeOpenRequest(migration) === undefined;

export function listRepairWaits(
  migration: Migration,
  results: ClusterResults,
): (ViewWait & { requests: Repair[] })[] {
  const requests = listRepairs(migration, results);
  if (requests.length === 0) return [];
  const subjects = clusterNamesWhere(results, hasPendingWork);
  const left = `the migration ended with work left${subjects.length === 0 ? '' : ` for ${formatFirstFive(subjects)}`}`;
  const [kind, repair] = requests[0] === 'rollback' ? ['Rollback', 'rollback'] : ['CleanUp', 'clean-up'];
  const since = findMigrationCondition(migration, 'Finished')?.lastTransitionTime;
  return [{ kind, message: `${left}; fix the cause, then request a ${repair}`, since, subjects, requests }];
}

export function listMigrationWaitRecords(migration: Migration): WaitRecord[] {
  const { phase: step, conditions = [] } = migration.status ?? {};
  if (isMigrationEndPhase(step)) return toWaitRecords(listRepairWaits(migration, {}));
  const requests = canCancel(migration) ? ['cancel'] : [];
  return conditions
    .filter(({ type, status }) => type === (status === 'True' ? 'SendBlocked' : 'Progressing'))
    .map(({ reason, lastTransitionTime: since }) => ({ reason, step, since, requests }));
}
