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
import { HUB_KINDS, type HubObject } from '../../api/migration/hub-kinds.js';
import { linksOf, type Links } from '../../api/migration/hub-link.js';
import { MIGRATION_FINALIZERS } from '../../api/migration/names.js';
import { whyIgnored } from '../../api/migration/requests.js';
import { recordOf, type RunRecord } from '../../api/migration/run-record.js';
import type { Migration } from '../../api/migration/schema.js';
import { isEndPhase } from '../../api/migration/stages.js';
import { validateMigration } from '../../api/migration/validate.js';
import { isKindMissing } from '../../components/migration/shared/step-errors.js';
import { restoreKey } from '../core/foreign-marks.js';
import type { StartDecision } from '../core/kind.js';
import { keyOf, refOf } from '../core/object-ref.js';
import type { MigrationDeps } from './deps.js';
import { preparedRun } from './prepared-run.js';
import { resourcesOf, waitsFor, type Contender } from './queue.js';
import { dropRequest } from './requests.js';
import { isResultNameTaken, loadResults } from './result-map.js';
import { epochOf, hasEnded, isAtRest, isLive, objectRefOf, pairOf, requestOf } from './state.js';
import { begun, stageCondition, withConditions } from './status.js';
import { foreignFinalizers, refuse, writeStatus } from './write.js';

/**
 * Queued migrations are enqueued when another migration ends. This delay covers locks that are released in any other
 * way.
 */
const WAIT: StartDecision = { kind: 'wait', ms: 5000 };
const MAX_PROBLEMS = 5;

/** Does everything that must happen before an epoch starts. */
export async function prepareStart(deps: MigrationDeps, migration: Migration): Promise<StartDecision> {
  if (!isLive(migration) && (await turnDown(deps, migration))) return { kind: 'refused' };
  const links = await readLinks(deps, migration);
  const live = isLive(migration) ? migration : await begin(deps, migration, links);
  const record = live && isLive(live) ? recordOf(live) : undefined;
  if (live === undefined || record === undefined) return WAIT;
  if (record.epoch > 1) await dropRequest(deps, live);
  return { kind: 'start', prepared: await preparedRun(deps, live, { record, links }) };
}

/**
 * Rejects an invalid new migration, or ignores a request that does not apply.
 *
 * @returns whether it did either
 */
async function turnDown(deps: MigrationDeps, migration: Migration): Promise<boolean> {
  if (hasEnded(migration)) {
    const why = whyIgnored(requestOf(migration), migration, await loadResults(deps.kube, migration));
    if (why !== undefined) await dropRequest(deps, migration, why);
    return why !== undefined;
  }
  const message = await objectionTo(deps, migration);
  if (message !== undefined) await refuse(deps, migration, { reason: 'ResourceInvalid', message });
  return message !== undefined;
}

async function objectionTo({ kube }: MigrationDeps, migration: Migration): Promise<string | undefined> {
  const { metadata, spec, status } = migration;
  if (
    (metadata.annotations?.[ANNOTATIONS.stamp] ?? metadata.uid) !== metadata.uid ||
    restoreKey(metadata) !== undefined
  )
    return 'RestoredCopy: this is a copy of an earlier migration; if that migration had not ended and its run is lost, clusters may be partly migrated: see "Manual recovery" under "Troubleshoot hub migrations" in the Drover manual; otherwise create a new migration without its labels and annotations';
  if ((status?.phase ?? 'Pending') !== 'Pending')
    return `AbandonedByPreviousController: another controller left this migration in ${status?.phase}; check hubAcceptsClient of its clusters on both hubs, then remove its KlusterletConfig, bootstrap Secret, bindings and ManagedServiceAccount; see "Manual recovery" under "Troubleshoot hub migrations" in the Drover manual`;
  const errors = errorsOf(validateMigration(spec));
  if (errors.length > 0) return describeProblems(errors.slice(0, MAX_PROBLEMS));
  return (await isResultNameTaken(kube, migration))
    ? `ConfigMap ${keyOf(migration)} already exists, and the results need that name; use a different name for the migration`
    : undefined;
}

async function readLinks({ kube }: MigrationDeps, migration: Migration): Promise<Links> {
  const { from, to } = pairOf(migration);
  try {
    return linksOf(
      await Promise.all([from, to].map((name) => kube.get<HubObject>({ ...HUB_KINDS.cluster, name }))),
    );
  } catch (error) {
    // The Validating stage reports that this cluster is not a global hub.
    if (isKindMissing(error)) return linksOf([]);
    throw error;
  }
}

/**
 * Begins the next epoch if it is the migration's turn.
 *
 * @returns the updated migration
 */
async function begin(
  deps: MigrationDeps,
  migration: Migration,
  links: Links,
): Promise<Migration | undefined> {
  const epoch = epochOf(migration);
  const isAsJudged = (current: Migration): boolean =>
    epochOf(current) === epoch &&
    !isLive(current) &&
    !isAtRest(current) &&
    current.metadata.deletionTimestamp === undefined &&
    canonicalJson(current.spec) === canonicalJson(migration.spec);
  await deps.writer.metadata(deps.migrations, refOf(migration), (current) =>
    isAsJudged(current)
      ? { finalizers: [...foreignFinalizers(current), MIGRATION_FINALIZERS.own] }
      : undefined,
  );
  const obstacle = await takeTurn(deps, migration, links);
  return writeStatus(deps, migration, (current, now) => {
    if (!isAsJudged(current)) return undefined;
    if (obstacle === undefined) return begun(current.status, nextRecord(migration), now);
    const waiting = stageCondition('Pending', { reason: 'Waiting', message: `waiting for ${obstacle}` });
    return withConditions(
      current.status,
      [hasEnded(current) ? { ...waiting, type: 'Progressing' } : waiting],
      now,
    );
  });
}

function nextRecord(migration: Migration): RunRecord {
  const phase = migration.status?.phase;
  const record = { uid: objectRefOf(migration).uid, epoch: epochOf(migration), ...pairOf(migration) };
  if (!isEndPhase(phase)) return { ...record, operation: 'Migrate' };
  return { ...record, operation: requestOf(migration) === 'clean' ? 'Clean' : 'Rollback', endsIn: phase };
}

/** @returns what the migration is waiting for, or undefined once it holds its locks */
async function takeTurn(
  { config, locks, migrations }: MigrationDeps,
  migration: Migration,
  links: Links,
): Promise<string | undefined> {
  const contender = (one: Migration): Contender => ({
    key: keyOf(one),
    created: one.metadata.creationTimestamp ?? '',
    isLive: isLive(one),
    ...pairOf(one),
  });
  const waits = ({ metadata }: Migration): boolean =>
    metadata.deletionTimestamp === undefined &&
    config['migration-namespaces'].includes(metadata.namespace ?? '');
  const others = migrations
    .list()
    .filter(
      (other) => keyOf(other) !== keyOf(migration) && !isAtRest(other) && (isLive(other) || waits(other)),
    );
  // An agent that uses CloudEvents serves only one migration at a time in each role.
  const scope =
    config['migration-queue'] === 'pair' && links.events !== undefined ? 'roles' : config['migration-queue'];
  const holder = { ...objectRefOf(migration), epoch: epochOf(migration) };
  const ahead = waitsFor(contender(migration), others.map(contender), {
    scope,
    maxLive: config['max-migrations'],
  });
  if (ahead !== undefined && !(await locks.holdsAny(holder))) return ahead;
  return locks.acquire(resourcesOf(pairOf(migration), scope), holder);
}
