/**
 * A host is a machine that runs engines. This module manages its work directory and its runners, and recovers the data
 * of crashed runners (T2.5, T7.2, T7.4).
 */
import { randomUUID } from 'node:crypto';
import { readFile, readdir, rm } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join, resolve } from 'node:path';
import type { Logger } from 'pino';
import type { Refusal } from '../../api/core/refusal.js';
import {
  chooseEngine,
  requestVersion,
  type EngineName,
  type FoundEngine,
} from '../../api/terraform/engine/engine.js';
import { parseOperationId } from '../../api/terraform/operation/terms.js';
import type { OperationRecord, PreparedOperation } from '../../api/terraform/operation/operation.js';
import type {
  EngineDownloads,
  RunnerOrder,
  RunnerTimes,
} from '../../api/terraform/operation/runner-order.js';
import { exists, createPrivateFolder, writeOnce } from '../../runtime/terraform/durable-files.js';
import { findEngines } from '../../runtime/terraform/engines.js';
import { LockHeld, withLock } from '../../runtime/file-lock.js';
import type { ServerAddress } from '../../runtime/terraform/server-requests.js';
import { folderPaths, readRunnerOrder } from '../../shared/terraform/operation/folder.js';
import { inspectRunner, type RunnerLiveness } from '../../shared/terraform/operation/inspect-runner.js';
import { saveLateState } from '../../shared/terraform/operation/late-state.js';
import { salvage } from '../../shared/terraform/operation/salvage.js';
import { withServerClient } from '../../shared/terraform/operation/server-client.js';
import { startRunner, writeRunnerOrder } from '../../shared/terraform/operation/start.js';
import { createCapacityQueue, type CapacityWaitOptions } from './capacity-queue.js';

export interface HostSettings {
  /** Holds the operation directories and the host ID. */
  workDir: string;
  /** The maximum number of concurrent engines. */
  maxOperations: number;
  /** Names of the host's environment variables that are passed on to engines. */
  passEnvironment: string[];
  /** A CLI configuration file for the engines, for example to set a provider mirror. */
  cliConfigFile?: string;
  /** If absent, no engine is downloaded. */
  engineDownloads?: EngineDownloads;
  env: NodeJS.ProcessEnv;
  log: Logger;
  /** Overrides for the runner's default timings. */
  times?: Partial<RunnerTimes>;
  /** Path of the runner script. Default: the one in this build. */
  program?: string;
}

export interface EngineHost {
  /** Identifies the work directory, and is stable for as long as that exists. */
  readonly id: string;
  /** Display name. */
  readonly name: string;
  /** Whether the operation's directory and order file exist on this host. */
  has(operation: string): Promise<boolean>;
  /** Lists the installed engines, from which the runner selects. Refuses if no runner here could find a match. */
  engines(wanted: { name: EngineName; version: string }): Promise<{ engines: FoundEngine[] } | Refusal>;
  /**
   * Starts a runner for an operation, unless the host is at capacity. An operation that is already on this host is
   * resumed.
   *
   * @param prepare prepares the operation on the server; called once the host has capacity
   */
  start(
    operation: string,
    prepare: () => Promise<OperationStartInput | undefined>,
    waitOptions: CapacityWaitOptions,
  ): Promise<'started' | 'full' | 'none'>;
  /**
   * Starts the operation's runner if it has none yet. If the runner has crashed, recovers its data in the background.
   */
  supervise(operation: string): Promise<void>;
  /** Lists the operations that have a directory on this host. */
  operations(): Promise<string[]>;
  runnerStatus(operation: string): Promise<RunnerLiveness['kind']>;
  /** Uploads what a crashed runner left in its directory, and waits for the upload. */
  recover(operation: string): Promise<void>;
  /** Uploads a state that a finished apply has not reported. @throws Error if one may remain in its directory */
  saveLateState(operation: string, record: OperationRecord): Promise<void>;
  remove(operation: string): Promise<void>;
}

/** The inputs for a runner's order file. */
export interface OperationStartInput {
  prepared: PreparedOperation;
  engines: FoundEngine[];
  server: ServerAddress;
}

/** Do not start another runner within this time after the last one: it would find the directory already claimed. */
const RESTART_DELAY_MS = 5000;
/** How long the list of installed engines is cached. */
const ENGINE_CACHE_MS = 60_000;
/** How long to wait for another worker on this host. After that, Temporal retries the start. */
const LOCK_TIMEOUT_MS = 20_000;

/** Opens this host's work directory, and assigns a host ID if there is none yet. */
export async function openHost(settings: HostSettings): Promise<EngineHost> {
  const { workDir, maxOperations, env, log } = settings;
  const ops = join(workDir, 'ops');
  await createPrivateFolder(ops);
  const id = await ensureHostId(workDir);
  const exclusively = createHostLock(join(workDir, 'start.lock'));
  const enqueue = createCapacityQueue();
  /**
   * Operations whose runners are known to be dead. Directories remain while plans await approval, and proving that a
   * runner is dead requires a scan of all processes, so the result is cached.
   */
  const dead = new Set<string>();
  const startedAt = new Map<string, number>();
  const salvaging = new Set<string>();
  let engineCache: { at: number; found: ReturnType<typeof findEngines> } | undefined;

  const folderOf = (operation: string): string => {
    // The ID becomes part of a path, so validate it.
    if (parseOperationId(operation) === undefined)
      throw new Error(`${operation} is not a valid operation ID`);
    return join(ops, operation);
  };
  const runnerStatus = async (operation: string): Promise<RunnerLiveness['kind']> =>
    (await inspectRunner(folderPaths(folderOf(operation)))).kind;
  const recover = (operation: string): Promise<void> => salvageFolder(folderOf(operation), log);
  const has = (operation: string): Promise<boolean> => exists(folderPaths(folderOf(operation)).order);
  const operations = async (): Promise<string[]> =>
    (await readdir(ops)).filter((name) => parseOperationId(name) !== undefined);

  async function isAlive(operation: string): Promise<boolean> {
    if (dead.has(operation)) return false;
    const kind = await runnerStatus(operation).catch((error: unknown) => {
      log.warn({ err: error, operation }, 'cannot read the directory of an operation');
    });
    // One damaged directory must not block every other run on the host.
    if (kind === undefined) return false;
    if (kind === 'dead') dead.add(operation);
    // A runner may be about to claim the directory.
    return kind === 'free' ? has(operation) : kind !== 'dead';
  }

  async function countAlive(): Promise<number> {
    const alive = await Promise.all((await operations()).map(isAlive));
    return alive.filter(Boolean).length;
  }

  async function run(operation: string): Promise<void> {
    const folder = folderOf(operation);
    startedAt.set(operation, Date.now());
    const order = await readRunnerOrder(folderPaths(folder));
    const { program } = settings;
    await startRunner({ folder, order, env, ...(program !== undefined && { program }) });
  }

  function recoverInBackground(operation: string): void {
    if (salvaging.has(operation)) return;
    salvaging.add(operation);
    recover(operation)
      .catch((error: unknown) => {
        if (error instanceof LockHeld) log.debug({ operation }, 'another worker is recovering the operation');
        else log.warn({ err: error, operation }, 'cannot recover the data of a crashed runner yet');
      })
      .finally(() => salvaging.delete(operation));
  }

  return {
    id,
    name: hostname(),
    has,
    operations,
    runnerStatus,
    recover,
    saveLateState: (operation, record) => saveLateState(folderOf(operation), record),
    async engines({ name, version }) {
      if (engineCache === undefined || engineCache.at < Date.now() - ENGINE_CACHE_MS)
        engineCache = { at: Date.now(), found: findEngines(env) };
      const { engines, passedOver } = await engineCache.found;
      const chosen = chooseEngine(engines, name, requestVersion(version), passedOver);
      return 'reason' in chosen && settings.engineDownloads === undefined ? chosen : { engines };
    },
    async start(operation, prepare, waitOptions) {
      const admit = async (): Promise<'started' | 'full' | 'none'> => {
        if ((await countAlive()) >= maxOperations) return 'full';
        const start = await prepare();
        if (start === undefined) return 'none';
        await writeRunnerOrder(folderOf(operation), buildRunnerOrder(start, { ...settings, id }));
        return 'started';
      };
      const outcome = (await has(operation))
        ? 'started'
        : await enqueue(waitOptions, () => exclusively(admit));
      if (outcome === 'started') await run(operation);
      return outcome;
    },
    async supervise(operation) {
      if (!(await has(operation))) return;
      switch (await runnerStatus(operation)) {
        case 'running':
          return;
        case 'free':
          if ((startedAt.get(operation) ?? 0) < Date.now() - RESTART_DELAY_MS) await run(operation);
          return;
        case 'orphaned':
        case 'dead':
          recoverInBackground(operation);
      }
    },
    async remove(operation) {
      startedAt.delete(operation);
      dead.delete(operation);
      await rm(folderOf(operation), { recursive: true, force: true });
    },
  };
}

/**
 * Serializes work across all workers that share the work directory, so that two workers never hand out the same
 * capacity.
 */
function createHostLock(lockFile: string): <T>(work: () => Promise<T>) => Promise<T> {
  let last: Promise<unknown> = Promise.resolve();
  return (work) => {
    const done = last.then(() => withLock(lockFile, { timeoutMs: LOCK_TIMEOUT_MS }, work));
    last = done.catch(() => undefined);
    return done;
  };
}

async function ensureHostId(workDir: string): Promise<string> {
  const file = join(workDir, 'host-id');
  // A worker must also start on a full disk, to recover its operations.
  if (!(await exists(file))) await writeOnce(file, randomUUID());
  return (await readFile(file, 'utf8')).trim();
}

function buildRunnerOrder(
  { prepared, engines, server }: OperationStartInput,
  { id, workDir, passEnvironment, cliConfigFile, engineDownloads, times }: HostSettings & { id: string },
): RunnerOrder {
  const { operation, token } = prepared;
  if (token === undefined) throw new Error(`the server returned no token for ${operation.id}`);
  return {
    operation,
    server,
    token: { kind: 'text', text: token },
    hostId: id,
    engines,
    ...(engineDownloads !== undefined && { engineDownloads }),
    passEnvironment,
    workspaceLinks: resolve(workDir, 'workspaces'),
    ...(cliConfigFile !== undefined && { cliConfigFile }),
    ...(times !== undefined && { times }),
  };
}

async function salvageFolder(folder: string, log: Logger): Promise<void> {
  const order = await readRunnerOrder(folderPaths(folder));
  await withServerClient(order, (client) => salvage({ folder, client, log }));
}
