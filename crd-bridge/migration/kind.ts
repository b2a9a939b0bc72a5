/** Implements the run controller's hooks for migrations. */
import { parseCancelAnnotation } from '../../api/core/cancel.js';
import { ANNOTATIONS } from '../../api/core/group.js';
import { FAILURE_EVENT } from '../../api/core/warning.js';
import { readMigrationRunRecord } from '../../api/migration/run-record.js';
import type { Migration } from '../../api/migration/schema.js';
import type { RunDescription } from '../../temporal/runs.js';
import {
  gatewayQueue,
  hubQueues,
  MIGRATION_WORKFLOWS,
  migrationIdPrefix,
  type MigrationNotice,
} from '../../workflows/migration/contract.js';
import type { RunKind, RunState, RunView } from '../core/kind.js';
import { keyOf } from '../core/object-ref.js';
import { endInterruptedMigration } from './interrupted.js';
import { hasOpenBatch } from './dead-holders.js';
import { releaseMigration } from './deletion.js';
import type { MigrationControllerDeps } from './deps.js';
import { prepareMigrationStart } from './start.js';
import {
  currentMigrationEpoch,
  hasMigrationEnded,
  hasOwnFinalizer,
  isDeletionForced,
  isMigrationIdle,
  isMigrationLive,
  isStartingRequest,
  migrationObjectRef,
  hubPairOf,
  staleRecordAnnotations,
  currentMigrationWorkflowId,
} from './state.js';
import { PROGRESSING_CONDITION } from './status.js';
import {
  correctIdleFinalizers,
  rejectMigration,
  setMigrationCondition,
  syncMigrationMetadata,
  recordMigrationWarning,
} from './write.js';

const BATCH_POLL_MS = 2000;

export function createMigrationKind(deps: MigrationControllerDeps): RunKind<Migration> {
  const { cluster } = deps;
  const showBlocked = (migration: Migration, reason: string, message: string): Promise<void> =>
    setMigrationCondition(deps, migration, { type: 'Progressing', status: 'False', reason, message });
  const endLostRun = (migration: Migration): Promise<void> =>
    endInterruptedMigration(
      deps,
      migration,
      'RunLost',
      `workflow ${currentMigrationWorkflowId(cluster, migration)} was not found in Temporal`,
    );
  return {
    words: { one: 'migration', several: 'migrations' },
    workflowType: MIGRATION_WORKFLOWS.run,
    idPrefix: migrationIdPrefix(cluster),
    logFields: (migration) => ({ migration: keyOf(migration) }),
    state: (migration) => buildRunState(deps, migration),
    view: (migration) => buildRunView(deps, migration),
    workflowId: (migration) => currentMigrationWorkflowId(cluster, migration),
    prepareStart: (migration) => prepareMigrationStart(deps, migration),
    // Starting writes the run record first, and that write fails if the object has changed.
    isStarting: (migration) => Promise.resolve(isMigrationLive(migration)),
    cancelBeforeStart: (migration) =>
      rejectMigration(deps, migration, {
        reason: 'Cancelled',
        message: 'cancelled before the migration started; nothing was changed',
      }),
    async alive(migration, run) {
      const blocker = findBlocker(deps, migration, run);
      if (blocker === undefined) await setMigrationCondition(deps, migration, PROGRESSING_CONDITION);
      else await showBlocked(migration, blocker.reason, blocker.message);
      if (blocker?.reason === 'AgentUnreachable')
        recordMigrationWarning(deps, migration, blocker, FAILURE_EVENT);
      return undefined;
    },
    async closed(migration, { workflowId, state }) {
      if (await hasOpenBatch(deps, workflowId)) {
        await showBlocked(migration, 'RunTerminated', 'the run has ended; waiting for its batches to stop');
        return BATCH_POLL_MS;
      }
      await endInterruptedMigration(deps, migration, 'RunTerminated', `workflow ${workflowId} is ${state}`);
      return undefined;
    },
    lost: endLostRun,
    mismatch: (migration, connected) =>
      showBlocked(
        migration,
        'TemporalMismatch',
        `the run is in Temporal namespace ${readMigrationRunRecord(migration)?.namespaceId}, but the bridge is connected to ${connected.namespaceId}; connect it to the former, or set annotation ${ANNOTATIONS.cancel}=temporal-lost`,
      ),
    held: showBlocked,
    blocked: (migration, reason, message) =>
      showBlocked(
        migration,
        reason,
        `${message}; set annotation ${ANNOTATIONS.forceDelete}=true to delete the object immediately`,
      ),
    async beforeRelease(migration, cause) {
      if (cause === 'lost') await endLostRun(migration);
      // A run that continues without its object keeps its locks and releases them when it ends (M6.2).
      if ((cause === 'late' || cause === 'forced') && isMigrationLive(migration)) return;
      await deps.locks.release({ ...migrationObjectRef(migration), epoch: currentMigrationEpoch(migration) });
    },
    disown: (migration) => syncMigrationMetadata(deps, migration),
    release: (migration) => releaseMigration(deps, migration),
  };
}

const buildRunState = (
  { cluster, usedRequests }: MigrationControllerDeps,
  migration: Migration,
): RunState => ({
  ended: isMigrationIdle(migration),
  deleting: migration.metadata.deletionTimestamp !== undefined && !isStartingRequest(migration),
  inherited:
    usedRequests.isUnrecorded(migration) ||
    correctIdleFinalizers(migration) !== undefined ||
    Object.keys(staleRecordAnnotations(cluster, migration)).length > 0,
});

function buildRunView(deps: MigrationControllerDeps, migration: Migration): RunView {
  const { annotations } = migration.metadata;
  const record = isMigrationLive(migration) ? readMigrationRunRecord(migration) : undefined;
  const isUnconfirmed = record !== undefined && record.runId === undefined;
  // An epoch that already has a run record is started first and then cancelled. A later epoch starts without the
  // annotation.
  const cancelRequest =
    hasMigrationEnded(migration) || isUnconfirmed ? undefined : parseCancelAnnotation(annotations);
  return {
    ...buildRunState(deps, migration),
    ...(record?.runId !== undefined && {
      run: { ...record, workflowId: currentMigrationWorkflowId(deps.cluster, migration) },
    }),
    // Migrations have their own queue and bypass the start limiter.
    isContinuation: true,
    hasReported: true,
    ...(cancelRequest !== undefined && { cancel: { via: 'Annotation' } }),
    ...(cancelRequest === 'terminate' && {
      terminate: { reason: `annotation ${ANNOTATIONS.cancel}=terminate` },
    }),
    ...(cancelRequest === 'temporalLost' && { isTemporalLost: true }),
    deliveries: [],
    cancelKnown: false,
    held: hasOwnFinalizer(migration),
    forceRelease: isDeletionForced(migration),
  };
}

function findBlocker(
  { cluster, config }: MigrationControllerDeps,
  migration: Migration,
  { failing, failingActivity, waiting }: RunDescription,
): MigrationNotice | undefined {
  if (failing !== undefined)
    return {
      reason: 'WorkflowTaskFailing',
      message: `workflow ${failing.workflowId} cannot continue: ${failing.message}`,
    };
  if (waiting === undefined || Date.now() - waiting.since.getTime() < config['task-wait'])
    return failingActivity === undefined
      ? undefined
      : { reason: 'ActivityFailing', message: failingActivity };
  const since = `has not picked up a task since ${waiting.since.toISOString()}`;
  const hub = Object.values(hubPairOf(migration)).find((name) =>
    Object.values(hubQueues(cluster, name)).includes(waiting.queue ?? ''),
  );
  if (hub !== undefined)
    return {
      reason: 'AgentUnreachable',
      message: `the agent of ${hub} ${since}; check that it is running with --global ${cluster} and can reach Temporal`,
    };
  return {
    reason: 'NoWorker',
    message: `the ${waiting.queue === gatewayQueue(cluster) ? 'gateway' : 'worker'} ${since}; check that it is running`,
  };
}
