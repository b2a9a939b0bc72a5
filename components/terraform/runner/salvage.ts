/**
 * Recovers the state and logs of a crashed runner (T7.4, T8.6). The host's worker waits for the engine, which may still
 * be running, mirrors the state in the meantime, and ends the operation with an unobserved outcome. Recovery can be
 * repeated after a crash at any point, because each effect is either idempotent on the server or recorded in the
 * folder.
 */
import type { Logger } from 'pino';
import { parseJson } from '../../../api/core/json.js';
import { secretsOf } from '../../../api/core/redact.js';
import { followEngine } from '../../../api/terraform/apply-progress.js';
import { MAX_RESOURCE_ROWS } from '../../../api/terraform/bounds.js';
import type { DeathProof, OperationRecord } from '../../../api/terraform/operation.js';
import type { FoundState, InDoubt, OperationResult } from '../../../api/terraform/operation-result.js';
import type { Digest, RunnerIdentity, Variable } from '../../../api/terraform/operation-terms.js';
import { timesOf, type RunnerOrder, type RunnerTimes } from '../../../api/terraform/runner-order.js';
import { secretTexts } from '../../../api/terraform/variables.js';
import { endSession } from './process-session.js';
import { deliver, insist, type Ending } from './deliver.js';
import { folderPaths, readOrder, readText, type FolderContent, type FolderPaths } from './folder.js';
import { writeOnce } from '../shared/durable-files.js';
import { createInterruption, type Interruption } from './interruption.js';
import { lookAtRunner } from './look.js';
import { statePaths } from './make-apply.js';
import { orphanedEngine } from './orphaned-engine.js';
import { startPulse, type Pulse } from './pulse.js';
import { ServerRefused } from '../shared/server-requests.js';
import type { ServerClient } from './server-client.js';
import { readStateFile, readStateInstances, type StateFile } from './state-file.js';
import { redactedResult } from './redacted-result.js';
import { mirrorState } from './state-mirror.js';
import { workdirOf } from './work-folder.js';

export interface SalvageOptions {
  folder: string;
  client: ServerClient;
  log: Logger;
}

export type SalvageEnd =
  /** No runner has claimed the folder yet, or its runner is alive, so there is nothing to recover. */
  | { kind: 'free' }
  | { kind: 'running' }
  /** The operation had not started and now never will, so it can be run elsewhere. */
  | { kind: 'revoked' }
  | { kind: 'over'; record: OperationRecord };

/** An operation whose runner is dead. */
interface Orphan {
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
  pulse: Pulse;
  interruption: Interruption;
  progress: ReturnType<typeof followEngine>;
  redact: (text: string) => string;
}

/**
 * Ends an operation whose runner is dead.
 *
 * @throws ServerAway; Error if the folder cannot be read
 */
export async function salvage({ folder, client, log }: SalvageOptions): Promise<SalvageEnd> {
  const paths = folderPaths(folder);
  const order = await readOrder(paths);
  const look = await lookAtRunner(paths);
  if (look.kind === 'free' || look.kind === 'running') return { kind: look.kind };
  const { runner, content } = look;
  const proof: DeathProof = look.kind === 'dead' ? look.proof : { kind: 'noProcess', bootId: runner.bootId };
  const times = timesOf(order);
  const interruption = createInterruption();
  const redact = await redactorOf(paths);
  const progress = followEngine(redact);
  const pulse = startPulse({
    client,
    runner,
    paths,
    progress,
    redact,
    interruption,
    everyMs: times.sync,
    onFailure: (error, inARow) => {
      if (inARow === 1) log.warn({ err: error }, 'the state server is not responding; retrying every second');
    },
  });
  const orphan: Orphan = {
    paths,
    order,
    times,
    client,
    log,
    runner,
    content,
    leader: look.kind === 'orphaned' ? runner.pid : undefined,
    pulse,
    interruption,
    progress,
    redact,
  };
  try {
    const record = await endOrphan(orphan, proof);
    return record === undefined ? { kind: 'revoked' } : { kind: 'over', record };
  } finally {
    await pulse.stop();
  }
}

/** Builds a redactor for the same secrets that the runner redacted. */
async function redactorOf(paths: FolderPaths): Promise<(text: string) => string> {
  const secrets = secretsOf();
  const variables = parseJson((await readText(paths.variablesJson)) ?? '[]');
  for (const text of secretTexts(Array.isArray(variables) ? (variables as Variable[]) : []))
    secrets.add(text);
  return secrets.redact;
}

/** Terminates the processes left in the dead runner's session. */
async function endLeft({ leader, times }: Orphan): Promise<void> {
  if (leader !== undefined) await endSession(leader, times.endSession);
}

/** @returns undefined if the operation had not started */
async function endOrphan(orphan: Orphan, proof: DeathProof): Promise<OperationRecord | undefined> {
  const { content, client, paths } = orphan;
  if (content.result !== undefined) {
    const { result } = content;
    await endLeft(orphan);
    const statePath = await contentPath(orphan, result.state);
    return conclude(orphan, { state: result.state, statePath }, () => client.result(result));
  }
  if (!content.isSpawning) {
    await endLeft(orphan);
    const isRevoked = await insist(orphan, 'the operation has not been revoked yet', () => revoke(orphan));
    if (isRevoked) return undefined;
    const found = await resultOf(orphan, { isSpawning: false });
    return conclude(orphan, { state: undefined, statePath: paths.state }, () =>
      client.revoke({ kind: 'lost', proof, found }),
    );
  }
  const { state, statePath, result } = await followApply(orphan);
  return conclude(orphan, { state, statePath }, () => client.revoke({ kind: 'lost', proof, found: result }));
}

async function conclude(
  orphan: Orphan,
  ending: Omit<Ending, 'report'>,
  say: () => Promise<{ record: OperationRecord }>,
): Promise<OperationRecord> {
  let record: OperationRecord | undefined;
  await deliver(orphan, {
    ...ending,
    say: async () => {
      ({ record } = await say());
    },
  });
  // Without a record, another process has already reported the outcome, and its report counts.
  return (
    record ?? {
      state: 'ended',
      at: new Date().toISOString(),
      result: await resultOf(orphan, { isSpawning: true }),
    }
  );
}

/** @returns false if the operation has already started */
async function revoke({ client }: Orphan): Promise<boolean> {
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
  orphan: Orphan,
): Promise<{ state: FoundState; statePath: string; result: OperationResult }> {
  const { paths, order, times, client, log, leader, content, interruption, pulse, progress } = orphan;
  const folder = await workdirOf(paths.work, order.operation.workdir);
  const before = await stateBefore(orphan);
  const files = statePaths(folder);
  pulse.step = 'applying';
  const mirror = mirrorState({
    ...files,
    kept: paths.state,
    before: before.file.kind === 'whole' ? before.file : undefined,
    store: (path, digest) => client.storeState(path, digest),
    lookMs: times.mirror,
    onProblem: (problem) => log.warn({ problem }, 'a new version of the state has not been stored yet'),
  });
  if (leader !== undefined) {
    await orphanedEngine({
      engine: content.engine,
      leader,
      interruption,
      wasInterrupted: content.interrupted !== undefined,
      noteInterrupt: async () => writeOnce(paths.interrupted, JSON.stringify(interruption.cause())),
      killAfterMs: times.kill,
    });
  }
  await endLeft(orphan);
  pulse.step = 'saving_state';
  const { state, path } = await mirror.finish();
  await pulse.readOutput();
  const after = (await readStateInstances(path)).known;
  const inDoubt = progress.inDoubt(before.known, after, { hasExited: false });
  const serial = before.file.kind === 'whole' ? before.file.facts.serial : 0;
  const result: OperationResult = {
    ...(await resultOf(orphan, { isSpawning: true, inDoubt })),
    state,
    serialGrew: state.kind === 'whole' && state.facts.serial > serial,
  };
  return { state, statePath: path, result };
}

/**
 * Fetches the state from before the apply. It is still the latest final state, unless the runner had already finalized
 * a newer one.
 */
async function stateBefore(orphan: Orphan): Promise<Awaited<ReturnType<typeof readStateInstances>>> {
  const path = `${orphan.paths.root}/before.json`;
  await insist(orphan, 'the state from before the apply has not been fetched yet', () =>
    orphan.client.fetchState(path),
  );
  return readStateInstances(path);
}

/** Finds the file that holds the state that a result refers to. */
async function contentPath({ paths, order }: Orphan, state: FoundState | undefined): Promise<string> {
  const digest = digestOf(state);
  if (digest === undefined) return paths.state;
  const { file, erroredFile } = statePaths(await workdirOf(paths.work, order.operation.workdir));
  for (const path of [file, erroredFile]) {
    const found: StateFile = await readStateFile(path);
    if (found.kind === 'whole' && found.digest === digest) return path;
  }
  return paths.state;
}

function digestOf(state: FoundState | undefined): Digest | undefined {
  switch (state?.kind) {
    case 'whole':
      return state.digest;
    case 'torn':
      return state.last?.digest;
    case 'none':
    case undefined:
      return undefined;
  }
}

async function resultOf(
  orphan: Orphan,
  { isSpawning, inDoubt = [] }: { isSpawning: boolean; inDoubt?: InDoubt[] },
): Promise<OperationResult> {
  const { order, runner, content, interruption, progress, pulse, redact } = orphan;
  await pulse.readOutput();
  const interrupted = content.interrupted ?? interruption.cause();
  const result: OperationResult = {
    operation: order.operation.id,
    kind: order.operation.kind,
    runner,
    end: { kind: 'runnerLost', spawning: isSpawning },
    step: pulse.step,
    ...(interrupted !== undefined && { interrupted }),
    diagnostics: progress.diagnostics(),
    moves: progress.moves().slice(0, MAX_RESOURCE_ROWS),
    inDoubt: inDoubt.slice(0, MAX_RESOURCE_ROWS),
    inDoubtCount: inDoubt.length,
    leftProcesses: 0,
  };
  return redactedResult(result, redact);
}
