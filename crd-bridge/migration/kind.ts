/** Implements the run controller's hooks for migrations. */
import { cancelAsked } from '../../api/core/cancel.js';
import { ANNOTATIONS } from '../../api/core/group.js';
import { MIGRATION_FINALIZERS } from '../../api/migration/names.js';
import { recordOf } from '../../api/migration/run-record.js';
import type { Migration } from '../../api/migration/schema.js';
import { firstFive, isPending, namesWhere } from '../../api/migration/stages.js';
import type { RunDescription } from '../../client/runs/runs.js';
import {
  gatewayQueue,
  hubQueues,
  MIGRATION_WORKFLOWS,
  migrationIdPrefix,
  type Warning,
} from '../../workflows/migration/contract.js';
import type { ReleaseCause, RunKind, RunState, RunView } from '../core/kind.js';
import { keyOf, refOf } from '../core/object-ref.js';
import { cutShort } from './cut-short.js';
import { hasOpenBatch } from './dead-holders.js';
import type { MigrationDeps } from './deps.js';
import { loadResults } from './result-map.js';
import { prepareStart } from './start.js';
import {
  epochOf,
  hasEnded,
  isAtRest,
  isLive,
  objectRefOf,
  pairOf,
  staleAnnotations,
  workflowIdOf,
} from './state.js';
import { PROGRESSING } from './status.js';
import { foreignFinalizers, isHeldInVain, refuse, showCondition, tidy, warn } from './write.js';

const SETTLING_MS = 2000;

export function createMigrationKind(deps: MigrationDeps): RunKind<Migration> {
  const { cluster } = deps;
  const held = (migration: Migration, reason: string, message: string): Promise<void> =>
    showCondition(deps, migration, { type: 'Progressing', status: 'False', reason, message });
  return {
    words: { one: 'migration', several: 'migrations' },
    workflowType: MIGRATION_WORKFLOWS.run,
    idPrefix: migrationIdPrefix(cluster),
    logFields: (migration) => ({ migration: keyOf(migration) }),
    state: (migration) => stateOf(cluster, migration),
    view: (migration) => viewOf(cluster, migration),
    workflowId: (migration) => workflowIdOf(cluster, migration),
    prepareStart: (migration) => prepareStart(deps, migration),
    // Starting writes the run record first, and that write fails if the object has changed.
    isStarting: (migration) => Promise.resolve(isLive(migration)),
    cancelBeforeStart: (migration) =>
      refuse(deps, migration, {
        reason: 'Cancelled',
        message: 'canceled before the migration started; nothing was changed',
      }),
    async alive(migration, run) {
      const obstacle = obstacleOf(deps, migration, run);
      if (obstacle === undefined) await showCondition(deps, migration, PROGRESSING);
      else await held(migration, obstacle.reason, obstacle.message);
      if (obstacle?.reason === 'AgentUnreachable') warn(deps, migration, obstacle);
      return undefined;
    },
    async closed(migration, { workflowId, state }) {
      if (await hasOpenBatch(deps, workflowId)) {
        await held(migration, 'RunTerminated', 'the run has ended; waiting for its batches to stop');
        return SETTLING_MS;
      }
      await cutShort(deps, migration, `RunTerminated: workflow ${workflowId} is ${state}`);
      return undefined;
    },
    lost: (migration) =>
      cutShort(
        deps,
        migration,
        `RunLost: workflow ${workflowIdOf(cluster, migration)} was not found in Temporal`,
      ),
    mismatch: (migration, connected) =>
      held(
        migration,
        'TemporalMismatch',
        `the run is in Temporal namespace ${recordOf(migration)?.namespaceId}, but the bridge is connected to ${connected.namespaceId}; connect it to the former, or set annotation ${ANNOTATIONS.cancel}=temporal-lost`,
      ),
    held,
    blocked: (migration, reason, message) =>
      held(
        migration,
        reason,
        `${message}; set annotation ${ANNOTATIONS.forceDelete}=true to delete the object immediately`,
      ),
    beforeRelease: (migration, cause) => beforeRelease(deps, migration, cause),
    disown: (migration) => tidy(deps, migration),
    async release(migration) {
      await deps.writer.metadata(deps.migrations, refOf(migration), (current) => ({
        finalizers: foreignFinalizers(current),
      }));
    },
  };
}

const stateOf = (cluster: string, migration: Migration): RunState => ({
  ended: isAtRest(migration),
  deleting: migration.metadata.deletionTimestamp !== undefined,
  inherited: isHeldInVain(migration) || Object.keys(staleAnnotations(cluster, migration)).length > 0,
});

function viewOf(cluster: string, migration: Migration): RunView {
  const { annotations, finalizers = [] } = migration.metadata;
  const record = isLive(migration) ? recordOf(migration) : undefined;
  const isUnconfirmed = record !== undefined && record.runId === undefined;
  // An epoch that already has a run record is started first and then canceled. A later epoch starts without the
  // annotation.
  const asked = hasEnded(migration) || isUnconfirmed ? undefined : cancelAsked(annotations);
  return {
    ...stateOf(cluster, migration),
    ...(record?.runId !== undefined && { run: { ...record, workflowId: workflowIdOf(cluster, migration) } }),
    // Migrations have their own queue and bypass the start limiter.
    goesOn: true,
    spoken: true,
    ...(asked !== undefined && { cancel: { via: 'Annotation' } }),
    ...(asked === 'terminate' && { terminate: { reason: `annotation ${ANNOTATIONS.cancel}=terminate` } }),
    ...(asked === 'temporalLost' && { isTemporalLost: true }),
    deliveries: [],
    cancelKnown: false,
    held: finalizers.includes(MIGRATION_FINALIZERS.own),
    forceRelease: annotations?.[ANNOTATIONS.forceDelete] === 'true',
  };
}

function obstacleOf(
  { cluster, config }: MigrationDeps,
  migration: Migration,
  { failing, waiting }: RunDescription,
): Warning | undefined {
  if (failing !== undefined)
    return {
      reason: 'WorkflowTaskFailing',
      message: `workflow ${failing.workflowId} cannot continue: ${failing.message}`,
    };
  if (waiting === undefined || Date.now() - waiting.since.getTime() < config['task-wait']) return undefined;
  const since = `has not picked up a task since ${waiting.since.toISOString()}`;
  const hub = Object.values(pairOf(migration)).find((name) =>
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

/** A run that continues without its object keeps its locks and releases them when it ends (M6.2). */
async function beforeRelease(deps: MigrationDeps, migration: Migration, cause: ReleaseCause): Promise<void> {
  const goesOn = (cause === 'late' || cause === 'forced') && isLive(migration);
  if (!goesOn) await deps.locks.release({ ...objectRefOf(migration), epoch: epochOf(migration) });
  const open = namesWhere(await loadResults(deps.kube, migration), isPending);
  if (!goesOn && open.length === 0) return;
  const message = `deleted in phase ${migration.status?.phase}${goesOn ? '; its run continues' : ''}; unfinished clusters: ${firstFive(open) || 'none'}`;
  warn(deps, migration, { reason: 'CompensationIncomplete', message });
}
