/**
 * Starts the run for a migration.
 *
 * | A crash after | leaves | and the next reconcile |
 * |---|---|---|
 * | the finalizer and locks | a queued migration that holds its locks | finds its own locks and does not queue again |
 * | the phase and record (one write) | a live migration with no run, possibly with its request | removes the request and starts the run |
 * | the workflow start | an unconfirmed run, whose updates are retried | adopts the run after verifying its signed token |
 */
import { ANNOTATIONS } from '../../api/core/group.js';
import { canonicalJson } from '../../api/core/json.js';
import { describeProblems, errorsOf } from '../../api/core/problem.js';
import { FAILURE_EVENT } from '../../api/core/warning.js';
import { HUB_KINDS, type HubObject } from '../../api/migration/hub-kinds.js';
import { readHubLinks, type HubLinks } from '../../api/migration/hub-link.js';
import { MIGRATION_FINALIZERS, USED_REQUESTS_NAME } from '../../api/migration/names.js';
import { isHeldAsRepeated, reasonToIgnoreRequest, REQUEST_TOO_OLD } from '../../api/migration/requests.js';
import { readMigrationRunRecord, type MigrationRunRecord } from '../../api/migration/run-record.js';
import type { Migration } from '../../api/migration/schema.js';
import { isMigrationEndPhase } from '../../api/migration/stages.js';
import { readAcceptedRisks, validateMigration } from '../../api/migration/validate.js';
import { isKindNotFound } from '../../kube/error.js';
import { findRestoreKey } from '../../api/core/foreign-marks.js';
import type { StartDecision } from '../core/kind.js';
import { keyOf, refOf } from '../core/object-ref.js';
import type { MigrationControllerDeps } from './deps.js';
import { prepareMigrationRun } from './prepared-run.js';
import { lockResourcesFor, findQueueBlocker, type QueuedMigration } from './queue.js';
import { removeRequestAnnotation } from './requests.js';
import { isResultNameTaken, loadClusterResults } from './result-map.js';
import {
  currentMigrationEpoch,
  hasMigrationEnded,
  isMigrationIdle,
  isMigrationLive,
  isStartingRequest,
  migrationObjectRef,
  hubPairOf,
  migrationRequestOf,
} from './state.js';
import { buildEpochStartStatus, buildStageCondition, withMigrationConditions } from './status.js';
import {
  nonMigrationFinalizers,
  recordMigrationWarning,
  rejectMigration,
  writeMigrationStatus,
} from './write.js';

/**
 * Queued migrations are enqueued when another migration ends. This delay covers locks that are released in any other
 * way.
 */
const WAIT: StartDecision = { kind: 'wait', ms: 5000 };
/** The annotation that releases a held migration also enqueues it. */
const HOLD: StartDecision = { kind: 'wait', ms: 300_000 };
const MAX_PROBLEMS = 5;

/** Does everything that must happen before an epoch starts. */
export async function prepareMigrationStart(
  deps: MigrationControllerDeps,
  migration: Migration,
): Promise<StartDecision> {
  if (!isMigrationLive(migration) && (await rejectIfInvalid(deps, migration))) return { kind: 'refused' };
  if (readMigrationRunRecord(migration) === undefined && (await holdIfRepeated(deps, migration))) return HOLD;
  const links = await loadHubLinks(deps, migration);
  const live = isMigrationLive(migration) ? migration : await beginEpoch(deps, migration, links);
  const record = live && isMigrationLive(live) ? readMigrationRunRecord(live) : undefined;
  if (live === undefined || record === undefined) return WAIT;
  if (record.epoch > 1) await removeRequestAnnotation(deps, live);
  return { kind: 'start', prepared: await prepareMigrationRun(deps, live, { record, links }) };
}

/**
 * Rejects an invalid new migration, or ignores a request that does not apply.
 *
 * @returns whether it did either
 */
async function rejectIfInvalid(deps: MigrationControllerDeps, migration: Migration): Promise<boolean> {
  if (hasMigrationEnded(migration)) {
    const reason = reasonToIgnoreRequest(
      migrationRequestOf(migration),
      migration,
      await loadClusterResults(deps.kube, migration),
    );
    if (reason !== undefined) await removeRequestAnnotation(deps, migration, reason);
    return reason !== undefined;
  }
  const message = await findRejectionReason(deps, migration);
  if (message !== undefined) await rejectMigration(deps, migration, { reason: 'ResourceInvalid', message });
  return message !== undefined;
}

/** @returns whether the migration is held */
async function holdIfRepeated(deps: MigrationControllerDeps, migration: Migration): Promise<boolean> {
  const message = await deps.usedRequests.findHold(migration);
  if (message === undefined && !isHeldAsRepeated(migration)) return false;
  await writeMigrationStatus(deps, migration, (current, now) => {
    if (isMigrationLive(current) || hasMigrationEnded(current)) return undefined;
    const { status } = current;
    return message === undefined
      ? { ...status, conditions: status?.conditions?.filter(({ type }) => type !== 'Progressing') }
      : withMigrationConditions(
          status,
          [{ type: 'Progressing', status: 'False', reason: REQUEST_TOO_OLD, message }],
          now,
        );
  });
  if (message !== undefined)
    recordMigrationWarning(deps, migration, { reason: REQUEST_TOO_OLD, message }, FAILURE_EVENT);
  return message !== undefined;
}

async function findRejectionReason(
  { kube }: MigrationControllerDeps,
  migration: Migration,
): Promise<string | undefined> {
  const { metadata, spec, status } = migration;
  if (
    (metadata.annotations?.[ANNOTATIONS.stamp] ?? metadata.uid) !== metadata.uid ||
    findRestoreKey(metadata) !== undefined
  )
    return 'RestoredCopy: this is a copy of an earlier migration; if that migration had not ended and its run is lost, clusters may be partly migrated: see "Manual recovery" under "Troubleshoot hub migrations" in the Drover manual; otherwise create a new migration without its labels and annotations';
  if ((status?.phase ?? 'Pending') !== 'Pending')
    return `AbandonedByPreviousController: another controller left this migration in ${status?.phase}; check hubAcceptsClient of its clusters on both hubs, then remove its KlusterletConfig, bootstrap Secret, bindings and ManagedServiceAccount; see "Manual recovery" under "Troubleshoot hub migrations" in the Drover manual`;
  const errors = errorsOf(validateMigration(spec, readAcceptedRisks(migration)));
  if (errors.length > 0) return describeProblems(errors.slice(0, MAX_PROBLEMS));
  return metadata.name === USED_REQUESTS_NAME || (await isResultNameTaken(kube, migration))
    ? `ConfigMap ${keyOf(migration)} already exists, and the results need that name; use a different name for the migration`
    : undefined;
}

async function loadHubLinks({ kube }: MigrationControllerDeps, migration: Migration): Promise<HubLinks> {
  const { from, to } = hubPairOf(migration);
  try {
    return readHubLinks(
      await Promise.all([from, to].map((name) => kube.get<HubObject>({ ...HUB_KINDS.cluster, name }))),
    );
  } catch (error) {
    // The Validating stage reports that this cluster is not a global hub.
    if (isKindNotFound(error)) return readHubLinks([]);
    throw error;
  }
}

/**
 * Begins the next epoch if it is the migration's turn.
 *
 * @returns the updated migration
 */
async function beginEpoch(
  deps: MigrationControllerDeps,
  migration: Migration,
  links: HubLinks,
): Promise<Migration | undefined> {
  const epoch = currentMigrationEpoch(migration);
  const isUnchanged = (current: Migration): boolean =>
    currentMigrationEpoch(current) === epoch &&
    !isMigrationLive(current) &&
    !isMigrationIdle(current) &&
    (current.metadata.deletionTimestamp === undefined || isStartingRequest(current)) &&
    canonicalJson(current.spec) === canonicalJson(migration.spec);
  await deps.writer.metadata(deps.migrations, refOf(migration), (current) =>
    isUnchanged(current)
      ? { finalizers: [...nonMigrationFinalizers(current), MIGRATION_FINALIZERS.own] }
      : undefined,
  );
  const blocker = await acquireTurn(deps, migration, links);
  return writeMigrationStatus(deps, migration, (current, now) => {
    if (!isUnchanged(current)) return undefined;
    if (blocker === undefined) return buildEpochStartStatus(current.status, nextRecord(migration), now);
    const waiting = buildStageCondition('Pending', { reason: 'Waiting', message: `waiting for ${blocker}` });
    return withMigrationConditions(
      current.status,
      [hasMigrationEnded(current) ? { ...waiting, type: 'Progressing' } : waiting],
      now,
    );
  });
}

function nextRecord(migration: Migration): MigrationRunRecord {
  const phase = migration.status?.phase;
  const record = {
    uid: migrationObjectRef(migration).uid,
    epoch: currentMigrationEpoch(migration),
    ...hubPairOf(migration),
  };
  if (!isMigrationEndPhase(phase)) return { ...record, operation: 'Migrate' };
  return {
    ...record,
    operation: migrationRequestOf(migration) === 'clean' ? 'Clean' : 'Rollback',
    endsIn: phase,
  };
}

/** @returns what the migration is waiting for, or undefined once it holds its locks */
async function acquireTurn(
  { config, locks, migrations }: MigrationControllerDeps,
  migration: Migration,
  links: HubLinks,
): Promise<string | undefined> {
  const toQueued = (one: Migration): QueuedMigration => ({
    key: keyOf(one),
    created: one.metadata.creationTimestamp ?? '',
    isLive: isMigrationLive(one),
    ...hubPairOf(one),
  });
  const isQueued = ({ metadata, status }: Migration): boolean =>
    !isHeldAsRepeated({ status }) &&
    metadata.deletionTimestamp === undefined &&
    config['migration-namespaces'].includes(metadata.namespace ?? '');
  const others = migrations
    .list()
    .filter(
      (other) =>
        keyOf(other) !== keyOf(migration) &&
        !isMigrationIdle(other) &&
        (isMigrationLive(other) || isQueued(other)),
    );
  // An agent that uses CloudEvents serves only one migration at a time in each role.
  const scope =
    config['migration-queue'] === 'pair' && links.events !== undefined ? 'roles' : config['migration-queue'];
  const holder = { ...migrationObjectRef(migration), epoch: currentMigrationEpoch(migration) };
  const ahead = findQueueBlocker(toQueued(migration), others.map(toQueued), {
    scope,
    maxLive: config['max-migrations'],
  });
  if (ahead !== undefined && !(await locks.holdsAny(holder))) return ahead;
  return locks.acquire(lockResourcesFor(hubPairOf(migration), scope), holder);
}
