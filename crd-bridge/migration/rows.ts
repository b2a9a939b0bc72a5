import { MIGRATION, MIGRATION_FINALIZERS } from '../../api/migration/names.js';
import { whyIgnored } from '../../api/migration/requests.js';
import { recordOf } from '../../api/migration/run-record.js';
import type { Migration } from '../../api/migration/schema.js';
import { findGlobalHubManager } from '../../components/migration/shared/global-hub-manager.js';
import { ownNamespace } from '../../kube/own-namespace.js';
import { readVoucherKeys } from '../../components/migration/shared/voucher-keys.js';
import { keyOf } from '../core/object-ref.js';
import { pause } from '../core/pause.js';
import { wakeOn, type Row } from '../core/row.js';
import { runRow } from '../core/run-row.js';
import type { Services } from '../core/services.js';
import { createDeathCheck } from './dead-holders.js';
import type { MigrationDeps } from './deps.js';
import { createMigrationKind } from './kind.js';
import { createLocks } from './locks.js';
import { createMigrationMirror } from './mirror.js';
import { dropRequest } from './requests.js';
import { createMigrationReview } from './review.js';
import { hasEnded, isAtRest, isLive, requestOf } from './state.js';
import { tidy, warn } from './write.js';

const RETRY_MS = 5000;

/** Creates the migration controller if `--systems` includes `migration`. */
export function migrationRows(services: Services): Row[] {
  const { config, kube } = services;
  if (!config.systems.includes('migration')) return [];
  const namespace = ownNamespace(config.namespace);
  const migrations = services.cache<Migration>(MIGRATION);
  const deps: MigrationDeps = {
    ...services,
    migrations,
    locks: createLocks({ kube, namespace, isDead: createDeathCheck(services) }),
    voucherKeys: async () => readVoucherKeys(kube, { namespace: await namespace, create: true }),
  };
  const queueMoves = wakeOn(migrations, (change) => {
    const hasLeft =
      change.kind === 'gone' ||
      (isAtRest(change.object) && change.previous !== undefined && !isAtRest(change.previous));
    return hasLeft
      ? migrations
          .list()
          .filter((one) => !isAtRest(one) && !isLive(one))
          .map(keyOf)
      : [];
  });
  return [
    runRow(services, {
      cache: migrations,
      kind: createMigrationKind(deps),
      mirror: createMigrationMirror(deps),
      review: () => createMigrationReview(deps),
      around: (migration, reconcile) => around(deps, migration, reconcile),
      quietMs: () => 0,
      rank: (migration) => (isLive(migration) ? 1 : 2),
      deleteWaitMs: config['migration-delete-wait'],
      wakes: [queueMoves],
      sweeps: [{ run: (signal) => createKeys(deps, signal) }],
    }),
  ];
}

/**
 * Skips migrations that this bridge must not start (M2.6), and keeps annotations up to date. A migration that has
 * already started is always finished.
 */
async function around(
  deps: MigrationDeps,
  migration: Migration,
  reconcile: () => Promise<number | undefined>,
): Promise<number | undefined> {
  const { config, kube } = deps;
  const { namespace = '', deletionTimestamp, finalizers = [] } = migration.metadata;
  const needsRelease = deletionTimestamp !== undefined && finalizers.includes(MIGRATION_FINALIZERS.own);
  if (!isLive(migration) && !needsRelease) {
    if (!config['migration-namespaces'].includes(namespace)) return undefined;
    const message = await findGlobalHubManager(kube, namespace);
    if (message !== undefined) {
      warn(deps, migration, { reason: 'OriginalControllerRunning', message });
      return config['previous-controller-check'];
    }
  }
  if (!hasEnded(migration)) {
    await tidy(deps, migration);
    const record = recordOf(migration);
    const isTakingRequest = record !== undefined && record.epoch > 1 && record.runId === undefined;
    if (!isTakingRequest) await dropRequest(deps, migration, whyIgnored(requestOf(migration), migration, {}));
  }
  return reconcile();
}

/** Agents are installed with the public key, so it must exist before the first migration. */
async function createKeys({ voucherKeys, log }: MigrationDeps, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    try {
      await voucherKeys();
      return;
    } catch (error) {
      log.warn({ err: error }, 'cannot read or create the token signing key; retrying');
      await pause(RETRY_MS, signal);
    }
  }
}
