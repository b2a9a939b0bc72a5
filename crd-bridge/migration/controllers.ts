import { MIGRATION } from '../../api/migration/names.js';
import { reasonToIgnoreRequest } from '../../api/migration/requests.js';
import type { Migration } from '../../api/migration/schema.js';
import { findGlobalHubManager } from '../../activities/migration/shared/global-hub-manager.js';
import { ownNamespace } from '../../kube/own-namespace.js';
import { readMigrationTokenKeys } from '../../activities/migration/shared/token-keys.js';
import { sleepUnlessAborted } from '../../runtime/poll.js';
import { keyOf } from '../core/object-ref.js';
import { enqueueOn, type Controller } from '../core/controller.js';
import { createRunController } from '../core/run/controller.js';
import type { Services } from '../core/services.js';
import { createDeadHolderCheck } from './dead-holders.js';
import { holdDeletion } from './deletion.js';
import type { MigrationControllerDeps } from './deps.js';
import { createMigrationKind } from './kind.js';
import { createMigrationLocks } from './locks.js';
import { createMigrationMirror } from './mirror.js';
import { removeRequestAnnotation } from './requests.js';
import { createMigrationReview } from './review.js';
import {
  hasMigrationEnded,
  hasOwnFinalizer,
  isMigrationIdle,
  isMigrationLive,
  isStartingRequest,
  migrationRequestOf,
} from './state.js';
import { createUsedRequests } from './used-requests.js';
import { syncMigrationMetadata, recordMigrationWarning } from './write.js';
import { FAILURE_EVENT } from '../../api/core/warning.js';

const RETRY_MS = 5000;
/** No watch reports that the namespace of a held migration has started to terminate. */
const HELD_DELETION_POLL_MS = 10_000;

/** Creates the migration controller if `--systems` includes `migration`. */
export function createMigrationControllers(services: Services): Controller[] {
  const { config, kube } = services;
  if (!config.systems.includes('migration')) return [];
  const namespace = ownNamespace(config.namespace);
  const migrations = services.cache<Migration>(MIGRATION);
  const deps: MigrationControllerDeps = {
    ...services,
    migrations,
    locks: createMigrationLocks({ kube, namespace, isDead: createDeadHolderCheck(services) }),
    usedRequests: createUsedRequests(kube),
    tokenKeys: async () => readMigrationTokenKeys(kube, { namespace: await namespace, create: true }),
  };
  const enqueueWaiting = enqueueOn(migrations, (change) => {
    const hasLeft =
      change.kind === 'gone' ||
      (isMigrationIdle(change.object) && change.previous !== undefined && !isMigrationIdle(change.previous));
    return hasLeft
      ? migrations
          .list()
          .filter((one) => !isMigrationIdle(one) && !isMigrationLive(one))
          .map(keyOf)
      : [];
  });
  return [
    createRunController(services, {
      cache: migrations,
      kind: createMigrationKind(deps),
      mirror: createMigrationMirror(deps),
      review: () => createMigrationReview(deps),
      around: (migration, reconcile) => guardReconcile(deps, migration, reconcile),
      quietMs: () => 0,
      rank: (migration) => (isMigrationLive(migration) ? 1 : 2),
      deleteWaitMs: config['migration-delete-wait'] ?? Infinity,
      watches: [enqueueWaiting],
      sweeps: [{ run: (signal) => ensureTokenKeys(deps, signal) }],
    }),
  ];
}

/**
 * Skips migrations that this bridge must not start (M2.6), and keeps annotations up to date. A migration that has
 * already started is always finished.
 */
async function guardReconcile(
  deps: MigrationControllerDeps,
  migration: Migration,
  reconcile: () => Promise<number | undefined>,
): Promise<number | undefined> {
  const { config, kube } = deps;
  const { namespace = '', deletionTimestamp } = migration.metadata;
  const needsRelease = deletionTimestamp !== undefined && hasOwnFinalizer(migration);
  if (needsRelease && isMigrationIdle(migration) && (await holdDeletion(deps, migration)))
    return HELD_DELETION_POLL_MS;
  if (!isMigrationLive(migration) && !needsRelease) {
    if (!config['migration-namespaces'].includes(namespace)) return undefined;
    const message = await findGlobalHubManager(kube, namespace);
    if (message !== undefined) {
      recordMigrationWarning(
        deps,
        migration,
        { reason: 'OriginalControllerRunning', message },
        FAILURE_EVENT,
      );
      return config['previous-controller-check'];
    }
  }
  // A failure here must not delay a cancellation. The next reconcile tries again.
  if (deps.usedRequests.isUnrecorded(migration))
    await deps.usedRequests
      .record(migration)
      .catch((error: unknown) =>
        deps.log.warn({ err: error, migration: keyOf(migration) }, 'cannot record the use of a migration'),
      );
  if (!hasMigrationEnded(migration)) {
    await syncMigrationMetadata(deps, migration);
    if (!isStartingRequest(migration))
      await removeRequestAnnotation(
        deps,
        migration,
        reasonToIgnoreRequest(migrationRequestOf(migration), migration, {}),
      );
  }
  return reconcile();
}

/** Agents are installed with the public key, so it must exist before the first migration. */
async function ensureTokenKeys(
  { tokenKeys, log }: MigrationControllerDeps,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    try {
      await tokenKeys();
      return;
    } catch (error) {
      log.warn({ err: error }, 'cannot read or create the token signing key; retrying');
      await sleepUnlessAborted(RETRY_MS, signal);
    }
  }
}
