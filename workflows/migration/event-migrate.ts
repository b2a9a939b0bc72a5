/** The sequence of stages for agents that use CloudEvents, and how such a migration ends (M9.8). */
import type { EndPhase, Failure, Stage } from '../../api/migration/stages.js';
import { failCleaning } from './cleaning.js';
import { startDeadline } from './deadline.js';
import { ask, reportsOn, spanOf, type EventPorts, type EventRun, type Question } from './event-exchange.js';
import {
  askInTurn,
  deployByEvents,
  initializeByEvents,
  registerByEvents,
  validateByEvents,
} from './event-moving.js';
import { failing, without } from './ports.js';
import { askGlobal, type Run } from './run.js';
import { remedy } from './shared-objects.js';
import { asValidationFailure } from './validating.js';

const FORWARD = [
  { stage: 'Validating', work: validateByEvents, done: 'validated' },
  { stage: 'Initializing', work: initializeByEvents, done: 'initialized' },
  { stage: 'Deploying', work: deployByEvents, done: 'deployed' },
  { stage: 'Registering', work: registerByEvents, done: 'registered' },
] as const;

/**
 * Runs one epoch.
 *
 * @returns the phase in which it ends
 */
export async function migrateByEvents(plain: Run, events: EventPorts): Promise<EndPhase> {
  const run: EventRun = { ...plain, events, rounds: { source: 0, target: 0 }, sentAt: 0 };
  const { ledger, input } = run;
  if (input.earlier !== undefined) {
    await resume(run, input.earlier.failedIn ?? 'Registering');
    return input.earlier.phase;
  }
  const failedIn = await moveForward(run);
  if (failedIn === 'Validating') return 'Failed';
  if (failedIn !== undefined) await rollBack(run, failedIn);
  void ledger.record();
  if (ledger.having('CleanupPending').length > 0) await clean(run);
  return failedIn === undefined ? 'Completed' : 'Failed';
}

/** @returns the stage that failed, if any */
async function moveForward(run: EventRun): Promise<Stage | undefined> {
  const { ledger, input } = run;
  for (const { stage, work, done } of FORWARD) {
    ledger.show(stage, `waiting for reports from ${input.spec.from} and ${input.spec.to}`);
    const failure = await work(run, ledger.having('Pending'));
    if (failure === undefined) {
      ledger.pass(`${Object.keys(ledger.clusters).length} clusters ${done}`);
      continue;
    }
    const named = reportsOn(run, { role: 'target', stage }).at(-1)?.clusterErrors ?? {};
    for (const name of ledger.having('Pending'))
      if (Object.hasOwn(named, name)) ledger.blame({ [name]: { ...failure, message: named[name] ?? '' } });
    ledger.fail(stage === 'Validating' ? asValidationFailure(failure) : failure);
    return stage;
  }
  return undefined;
}

async function resume(run: EventRun, failedIn: Stage): Promise<void> {
  const isRollback = run.input.voucher.value.operation === 'Rollback';
  run.ledger.show(isRollback ? 'Rollbacking' : 'Cleaning', 'waiting for both agents');
  // Agents switch to a new migration ID only in Validating. The validation result is irrelevant here.
  await Promise.all(
    (['source', 'target'] as const).map((role) =>
      ask(run, { role, stage: 'Validating', clusters: [] }, spanOf(run, 0)),
    ),
  );
  if (isRollback) await rollBack(run, failedIn);
  await clean(run);
}

async function revoke(run: EventRun): Promise<Failure | undefined> {
  const answer = await askGlobal(
    run,
    startDeadline(run.ports, run.ports.times.stageMs),
    run.ports.global.revokeCredential({}),
  );
  return answer.ok ? undefined : answer.failure;
}

async function rollBack(run: EventRun, rollbackStage: Stage): Promise<void> {
  const { ledger, ports, input } = run;
  const open = ledger.having('Pending', 'RollbackPending');
  ledger.set(open, 'RollbackPending');
  ledger.show('Rollbacking', `rolling clusters back to ${input.spec.from}`);
  if (open.length === 0) return ledger.pass('0 clusters rolled back');
  const fail = (failure: Failure): void => {
    ledger.blame(failing(ledger.having('RollbackPending'), failure));
    ledger.fail({ ...failure, message: `${failure.message}; ${remedy(run, 'rollback')}` });
  };
  const silence = rollbackStage === 'Registering' ? await silenceOfSource(run) : undefined;
  if (silence !== undefined) return fail(silence);
  // The target reports only on the clusters in the order. Cleaning revokes the credential for the others.
  const isStillNeeded = ledger.having('CleanupPending').length > 0;
  const question: Question = { role: 'target', stage: 'Rollbacking', clusters: open, rollbackStage };
  const target = await ask(run, question, spanOf(run, ports.times.switchMs / 2));
  const sorted = reportsOn(run, question).findLast((report) => report.failedClustersReported === true);
  if (sorted !== undefined && rollbackStage === 'Registering')
    ledger.set(without(open, sorted.failedClusters ?? []), 'CleanupPending');

  const clusters = ledger.having('RollbackPending');
  // Until the target has finished, a cluster there may still need the credential.
  const unrevoked = target.failure ?? (isStillNeeded ? undefined : await revoke(run));
  const source =
    clusters.length === 0
      ? undefined
      : await ask(run, { ...question, role: 'source', clusters }, spanOf(run, ports.times.switchMs));
  // Report the target's failure first: if the target did not reject a cluster, that is why it has not returned.
  const failure = target.failure ?? source?.failure ?? unrevoked;
  if (failure === undefined) {
    ledger.set(clusters, 'RolledBack');
    return ledger.pass(`${clusters.length} clusters rolled back`);
  }
  fail(failure);
}

/** If the source is unavailable, the target is the only hub that flipped clusters can use (M10.2). */
async function silenceOfSource(run: EventRun): Promise<Failure | undefined> {
  const question: Question = { role: 'source', stage: 'Validating', clusters: [] };
  const { failure } = await ask(
    run,
    { ...question, earlier: reportsOn(run, question).length },
    spanOf(run, run.ports.times.switchMs),
  );
  return failure;
}

async function clean(run: EventRun): Promise<void> {
  const { ledger, ports } = run;
  const clusters = ledger.having('CleanupPending');
  ledger.show('Cleaning', `cleaning ${clusters.length} clusters`);
  // An agent may interpret an empty list as all clusters.
  if (clusters.length === 0) return ledger.pass('0 clusters cleaned');
  const questions = (['target', 'source'] as const).map((role): Question => ({
    role,
    stage: 'Cleaning',
    clusters,
  }));
  const failure = (await askInTurn(run, questions, spanOf(run, ports.times.stageMs))) ?? (await revoke(run));
  if (failure === undefined) {
    ledger.set(clusters, 'Migrated');
    return ledger.pass(`${clusters.length} clusters cleaned`);
  }
  ledger.blame(failing(clusters, failure));
  failCleaning(run, failure);
}
