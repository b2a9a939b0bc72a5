/**
 * Recovers the state and logs of a crashed runner (T7.4, T8.6). The host's worker waits for the engine, which may still
 * be running, mirrors the state in the meantime, and ends the operation with an unobserved outcome. Recovery can be
 * repeated after a crash at any point, because each effect is either idempotent on the server or recorded in the
 * folder.
 */
import { join } from 'node:path';
import type { Logger } from 'pino';
import { parseJson } from '../../../api/core/json.js';
import { createSecretRedactor } from '../../../api/core/redact.js';
import {
  addDoubts,
  findInDoubtAfterLoss,
  trackEngineProgress,
} from '../../../api/terraform/engine/apply-progress.js';
import { MAX_RESOURCE_ROWS } from '../../../api/terraform/bounds.js';
import type { DeathProof, OperationRecord } from '../../../api/terraform/operation/operation.js';
import type { FoundState, InDoubt, OperationResult } from '../../../api/terraform/operation/result.js';
import type { RunnerIdentity, Variable } from '../../../api/terraform/operation/terms.js';
import {
  resolveRunnerTimes,
  type RunnerOrder,
  type RunnerTimes,
} from '../../../api/terraform/operation/runner-order.js';
import { collectMaskedTexts } from '../../../api/terraform/sensitive-values.js';
import { withLock } from '../../../runtime/file-lock.js';
import { endSession } from './process-session.js';
import { deliverOutcome, finishIfStored, retryDelivery, type OperationDelivery } from './deliver.js';
import {
  folderPaths,
  listStatePaths,
  locateStateFiles,
  readRunnerOrder,
  readTextIfExists,
  type FolderContent,
  type FolderPaths,
} from './folder.js';
import { recordInterrupt } from './record-interrupt.js';
import { createInterruption, type Interruption } from './interruption.js';
import { inspectRunner } from './inspect-runner.js';
import { waitForOrphanedEngine } from './orphaned-engine.js';
import { startRunnerHeartbeat, type RunnerHeartbeat } from './heartbeat.js';
import { ServerRefused } from '../../../runtime/terraform/server-requests.js';
import type { ServerClient } from './server-client.js';
import {
  hasStateChanged,
  lastCompleteState,
  readInstancesAfterApply,
  readStateFile,
  readStateInstances,
} from './state-file.js';
import { redactOperationResult } from './redacted-result.js';
import { mirrorState } from './state-mirror.js';

export interface SalvageOptions {
  folder: string;
  client: ServerClient;
  log: Logger;
}

export type SalvageResult =
  /** No runner has claimed the folder yet, or its runner is alive, so there is nothing to recover. */
  | { kind: 'free' }
  | { kind: 'running' }
  /** The operation had not started and now never will, so it can be run elsewhere. */
  | { kind: 'revoked' }
  | { kind: 'over'; record: OperationRecord };

/** An operation whose runner is dead. */
interface OrphanedOperation {
  paths: FolderPaths;
  order: RunnerOrder;
  times: RunnerTimes;
  client: ServerClient;
  log: Logger;
  runner: RunnerIdentity;
  /**
   * The leader of the session that still has processes. Undefined if none are left, because the PID may then belong to
   * an unrelated process.
   */
  leader: number | undefined;
  content: FolderContent;
  heartbeat: RunnerHeartbeat;
  interruption: Interruption;
  progress: ReturnType<typeof trackEngineProgress>;
  redact: (text: string) => string;
}

/**
 * Ends an operation whose runner is dead.
 *
 * @throws StateServerUnavailable; Error if the folder cannot be used, or another worker is recovering the apply
 */
export async function salvage({ folder, client, log }: SalvageOptions): Promise<SalvageResult> {
  const paths = folderPaths(folder);
  const order = await readRunnerOrder(paths);
  const liveness = await inspectRunner(paths);
  if (liveness.kind === 'free' || liveness.kind === 'running') return { kind: liveness.kind };
  const { runner, content } = liveness;
  const proof: DeathProof =
    liveness.kind === 'dead' ? liveness.proof : { kind: 'noProcess', bootId: runner.bootId };
  const times = resolveRunnerTimes(order);
  const interruption = createInterruption();
  const redact = await loadRedactor(paths);
  const progress = trackEngineProgress(redact);
  const heartbeat = startRunnerHeartbeat({
    client,
    runner,
    paths,
    progress,
    redact,
    interruption,
    everyMs: times.sync,
    // A recovery that keeps failing on this host must leave the run to report `HostSilent`.
    startsPaused: true,
    onFailure: (error, consecutiveFailures) => {
      if (consecutiveFailures === 1)
        log.warn({ err: error }, 'the state server is not responding; retrying every second');
    },
  });
  const orphan: OrphanedOperation = {
    paths,
    order,
    times,
    client,
    log,
    runner,
    content,
    leader: liveness.kind === 'orphaned' ? runner.pid : undefined,
    heartbeat,
    interruption,
    progress,
    redact,
  };
  try {
    const record = await endOrphan(orphan, proof);
    return record === undefined ? { kind: 'revoked' } : { kind: 'over', record };
  } finally {
    await heartbeat.stop();
  }
}

/** Builds a redactor for the same secrets that the runner redacted. */
async function loadRedactor(paths: FolderPaths): Promise<(text: string) => string> {
  const secrets = createSecretRedactor();
  const variables = parseJson((await readTextIfExists(paths.variablesJson)) ?? '[]');
  for (const text of collectMaskedTexts(Array.isArray(variables) ? (variables as Variable[]) : []))
    secrets.add(text);
  return secrets.redact;
}

/** Terminates the processes left in the dead runner's session. */
async function endLeftoverProcesses({ leader, times }: OrphanedOperation): Promise<void> {
  if (leader !== undefined) await endSession(leader, times.endSession);
}

/** @returns undefined if the operation had not started */
async function endOrphan(orphan: OrphanedOperation, proof: DeathProof): Promise<OperationRecord | undefined> {
  const { content, client, paths } = orphan;
  if (content.result !== undefined) {
    const { result } = content;
    await endLeftoverProcesses(orphan);
    const statePath = await recoverResultState(orphan, result.state);
    // Without its state, the result would claim changes that no state records, so the apply counts as lost.
    if (statePath !== undefined)
      return deliverAndGetRecord(orphan, { state: result.state, statePath }, () => client.result(result));
  }
  if (!content.isSpawning) {
    await endLeftoverProcesses(orphan);
    const isRevoked = await retryDelivery(orphan, 'the operation has not been revoked yet', () =>
      revoke(orphan),
    );
    if (isRevoked) return undefined;
    const found = await buildResult(orphan, { isSpawning: false });
    return deliverAndGetRecord(orphan, { state: undefined, statePath: paths.state }, () =>
      client.revoke({ kind: 'lost', proof, found }),
    );
  }
  // Workers that share a work directory would overwrite each other's copies of the state. The second one does not wait,
  // because what it knows about the processes would go stale.
  return withLock(join(paths.root, 'recovery.lock'), { timeoutMs: 0 }, async () => {
    const { state, statePath, result } = await followApply(orphan);
    return deliverAndGetRecord(orphan, { state, statePath }, () =>
      client.revoke({ kind: 'lost', proof, found: result }),
    );
  });
}

async function deliverAndGetRecord(
  orphan: OrphanedOperation,
  ending: Omit<OperationDelivery, 'report'>,
  report: () => Promise<{ record: OperationRecord }>,
): Promise<OperationRecord> {
  let record: OperationRecord | undefined;
  orphan.heartbeat.isPaused = false;
  await deliverOutcome(orphan, {
    ...ending,
    report: async () => {
      ({ record } = await report());
    },
  });
  // Without a record, another process has already reported the outcome, and its report counts.
  return (
    record ?? {
      state: 'ended',
      at: new Date().toISOString(),
      result: await buildResult(orphan, { isSpawning: true }),
    }
  );
}

/** @returns false if the operation has already started */
async function revoke({ client }: OrphanedOperation): Promise<boolean> {
  try {
    await client.revoke({ kind: 'revoke', reason: 'its runner died before the operation started' });
    return true;
  } catch (error) {
    if (error instanceof ServerRefused && error.reason === 'Begun') return false;
    throw error;
  }
}

/** Follows the apply as the runner would have, except that the exit code cannot be observed. */
async function followApply(
  orphan: OrphanedOperation,
): Promise<{ state: FoundState; statePath: string; result: OperationResult }> {
  const { paths, times, client, log, content, heartbeat, progress } = orphan;
  const before = await fetchStateBefore(orphan);
  const files = locateStateFiles(orphan);
  heartbeat.step = 'applying';
  const mirror = mirrorState({
    ...files,
    kept: paths.state,
    inherited: await readStateFile(paths.state),
    before: before.file.kind === 'whole' ? before.file : undefined,
    store: (path, digest) => client.storeState(path, digest),
    pollMs: times.mirror,
    onProblem: (problem) => log.warn({ problem }, 'a new version of the state has not been stored yet'),
  });
  try {
    await waitForApplyToEnd(orphan);
    heartbeat.step = 'saving_state';
  } finally {
    await mirror.stop();
  }
  const { state, path } = await mirror.finish();
  await heartbeat.readOutput();
  const after = await readInstancesAfterApply(before, { state, path });
  const inDoubt = progress.inDoubt(before.known, after, { isStateFull: false });
  const result: OperationResult = {
    ...(await buildResult(orphan, { isSpawning: true, inDoubt })),
    state,
    serialGrew: hasStateChanged(before.file, state, { isFallback: path === files.erroredFile }),
  };
  if (content.result === undefined) return { state, statePath: path, result };
  // Unlike the log, the discarded result was flushed, so it may know of more changes.
  const { moves, inDoubt: listed } = content.result;
  const doubts = addDoubts(addDoubts(result, findInDoubtAfterLoss(moves, after)), listed);
  return { state, statePath: path, result: { ...result, moves, ...doubts } };
}

async function waitForApplyToEnd(orphan: OrphanedOperation): Promise<void> {
  const { paths, times, leader, content, interruption, heartbeat } = orphan;
  if (leader !== undefined) {
    heartbeat.isPaused = false;
    await waitForOrphanedEngine({
      engine: content.engine,
      leader,
      interruption,
      wasInterrupted: content.interrupted !== undefined,
      noteInterrupt: () => recordInterrupt(paths, interruption.cause()),
      killAfterMs: times.kill,
    });
  }
  await endLeftoverProcesses(orphan);
}

/**
 * Fetches the state from before the apply. It is still the latest final state, unless the runner had already finalized
 * a newer one.
 */
async function fetchStateBefore(
  orphan: OrphanedOperation,
): Promise<Awaited<ReturnType<typeof readStateInstances>>> {
  const path = `${orphan.paths.root}/before.json`;
  await retryDelivery(orphan, 'the state from before the apply has not been fetched yet', () =>
    orphan.client.fetchState(path),
  );
  return readStateInstances(path);
}

/**
 * Finds the file that holds a result's state. If none does, the server's copy is made final instead.
 *
 * @returns undefined if the server lacks the state too
 */
async function recoverResultState(
  orphan: OrphanedOperation,
  state: FoundState | undefined,
): Promise<string | undefined> {
  const digest = state && lastCompleteState(state)?.digest;
  if (digest === undefined) return orphan.paths.state;
  for (const { path } of listStatePaths(orphan)) {
    const found = await readStateFile(path);
    if (found.kind === 'whole' && found.digest === digest) return path;
  }
  const isStored = await retryDelivery(orphan, 'the state has not been saved yet', () =>
    finishIfStored(orphan.client, digest),
  );
  return isStored ? orphan.paths.state : undefined;
}

async function buildResult(
  orphan: OrphanedOperation,
  { isSpawning, inDoubt = [] }: { isSpawning: boolean; inDoubt?: InDoubt[] },
): Promise<OperationResult> {
  const { order, runner, content, interruption, progress, heartbeat, redact } = orphan;
  await heartbeat.readOutput();
  const interrupted = content.interrupted ?? interruption.cause();
  const result: OperationResult = {
    operation: order.operation.id,
    kind: order.operation.kind,
    runner,
    end: { kind: 'runnerLost', spawning: isSpawning },
    step: heartbeat.step,
    ...(interrupted !== undefined && { interrupted }),
    diagnostics: progress.diagnostics(),
    moves: progress.moves().slice(0, MAX_RESOURCE_ROWS),
    inDoubt: inDoubt.slice(0, MAX_RESOURCE_ROWS),
    inDoubtCount: inDoubt.length,
    leftProcesses: 0,
  };
  return redactOperationResult(result, redact);
}
