/** A machine that runs engines: its folder, the runners in it, and what dead ones have left (T2.5, T7.2, T7.4). */
import { randomUUID } from 'node:crypto';
import { readFile, readdir, rm } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import type { Logger } from 'pino';
import type { Refusal } from '../../api/core/refusal.js';
import { chooseEngine, type EngineName, type FoundEngine } from '../../api/terraform/engine.js';
import { parseOperationId } from '../../api/terraform/operation-terms.js';
import type { PreparedOperation } from '../../api/terraform/operation.js';
import type { RunnerOrder, RunnerTimes } from '../../api/terraform/runner-order.js';
import { exists, makePrivate, writeOnce } from '../../components/terraform/shared/durable-files.js';
import { findEngines } from '../../components/terraform/shared/engines.js';
import { withLock } from '../../runtime/file-lock.js';
import type { ServerAddress } from '../../components/terraform/shared/server-requests.js';
import { folderPaths, readOrder } from '../../components/terraform/runner/folder.js';
import { lookAtRunner, type RunnerLook } from '../../components/terraform/runner/look.js';
import { salvage } from '../../components/terraform/runner/salvage.js';
import { createServerClient } from '../../components/terraform/runner/server-client.js';
import { startRunner, writeOrder } from '../../components/terraform/runner/start.js';
import { createWaitingLine, type Patience } from './waiting-line.js';

/** How a host runs engines. */
export interface HostSettings {
  /** Where operations have their folders, and the host its name. */
  workDir: string;
  /** Engines that it runs at once. */
  maxOperations: number;
  /** Of its own variables, those that engines get. */
  passEnvironment: string[];
  /** A configuration for engines, such as one that names a mirror of providers. */
  cliConfigFile?: string;
  env: NodeJS.ProcessEnv;
  log: Logger;
  /** Default: the usual ones. */
  times?: Partial<RunnerTimes>;
  /** Default: the one of the build. */
  program?: string;
}

/** A host. */
export interface Host {
  /** Of the work folder: the same as long as that is there. */
  readonly id: string;
  /** For a person. */
  readonly name: string;
  /** Whether an operation has its folder here, with its order. */
  has(operation: string): Promise<boolean>;
  /** The engine that fits, of those that this host has. */
  engine(wanted: { name: EngineName; version: string }): Promise<{ engine: FoundEngine } | Refusal>;
  /**
   * Hands an operation to a runner, unless the host has as many as it may have. One that it has already it goes on with.
   *
   * @param prepare asks the server for it, once there is room
   */
  start(
    operation: string,
    prepare: () => Promise<Start | undefined>,
    patience: Patience,
  ): Promise<'started' | 'full' | 'none'>;
  /** Starts a runner where there is none yet, and brings home in the background what a dead one has left. */
  lookAfter(operation: string): Promise<void>;
  /** Operations that have a folder here. */
  operations(): Promise<string[]>;
  /** What has become of the runner of an operation. */
  look(operation: string): Promise<RunnerLook['kind']>;
  /** Brings home what a dead runner has left, and waits for that. */
  bringHome(operation: string): Promise<void>;
  remove(operation: string): Promise<void>;
}

/** What an order is made from. */
export interface Start {
  prepared: PreparedOperation;
  engine: FoundEngine;
  server: ServerAddress;
}

/** Two runners that are asked for within this time are one: the second would find the folder taken. */
const AGAIN_MS = 5000;
/** How long it is believed which engines there are. */
const ENGINES_MS = 60_000;
/** How long another worker of the host is waited for; then Temporal repeats the start. */
const LOCK_MS = 20_000;

/** Opens the work folder of this host, and gives the host its name where it has none. */
export async function openHost(settings: HostSettings): Promise<Host> {
  const { workDir, maxOperations, env, log } = settings;
  const ops = join(workDir, 'ops');
  await makePrivate(ops);
  const id = await hostIdIn(workDir);
  const alone = oneAtATime(join(workDir, 'start.lock'));
  const waitInLine = createWaitingLine();
  /** Folders stay while their plans wait for approvals, and to prove a death takes a look at all processes: once is enough. */
  const dead = new Set<string>();
  const startedAt = new Map<string, number>();
  const salvaging = new Set<string>();
  let known: { at: number; engines: Promise<FoundEngine[]> } | undefined;

  const folderOf = (operation: string): string => {
    // It becomes a path.
    if (parseOperationId(operation) === undefined) throw new Error(`${operation} is no operation`);
    return join(ops, operation);
  };
  const look = async (operation: string): Promise<RunnerLook['kind']> =>
    (await lookAtRunner(folderPaths(folderOf(operation)))).kind;
  const bringHome = (operation: string): Promise<void> => salvageFolder(folderOf(operation), log);
  const has = (operation: string): Promise<boolean> => exists(folderPaths(folderOf(operation)).order);
  const operations = async (): Promise<string[]> =>
    (await readdir(ops)).filter((name) => parseOperationId(name) !== undefined);

  async function isAlive(operation: string): Promise<boolean> {
    if (dead.has(operation)) return false;
    const kind = await look(operation);
    if (kind === 'dead') dead.add(operation);
    // Its runner may be about to take it.
    return kind === 'free' ? has(operation) : kind !== 'dead';
  }

  async function countAlive(): Promise<number> {
    const alive = await Promise.all((await operations()).map(isAlive));
    return alive.filter(Boolean).length;
  }

  async function run(operation: string): Promise<void> {
    const folder = folderOf(operation);
    startedAt.set(operation, Date.now());
    const order = await readOrder(folderPaths(folder));
    const { program } = settings;
    await startRunner({ folder, order, env, ...(program !== undefined && { program }) });
  }

  function bringHomeInBackground(operation: string): void {
    if (salvaging.has(operation)) return;
    salvaging.add(operation);
    bringHome(operation)
      .catch((error: unknown) =>
        log.warn({ err: error, operation }, 'what a dead runner has left is not brought home yet'),
      )
      .finally(() => salvaging.delete(operation));
  }

  return {
    id,
    name: hostname(),
    has,
    operations,
    look,
    bringHome,
    async engine(wanted) {
      if (known === undefined || known.at < Date.now() - ENGINES_MS)
        known = { at: Date.now(), engines: findEngines(env).then(({ engines }) => engines) };
      return chooseEngine(await known.engines, wanted);
    },
    async start(operation, prepare, patience) {
      const admit = async (): Promise<'started' | 'full' | 'none'> => {
        if ((await countAlive()) >= maxOperations) return 'full';
        const start = await prepare();
        if (start === undefined) return 'none';
        await writeOrder(folderOf(operation), orderOf(start, { ...settings, id }));
        return 'started';
      };
      const outcome = (await has(operation)) ? 'started' : await waitInLine(patience, () => alone(admit));
      if (outcome === 'started') await run(operation);
      return outcome;
    },
    async lookAfter(operation) {
      if (!(await has(operation))) return;
      switch (await look(operation)) {
        case 'running':
          return;
        case 'free':
          if ((startedAt.get(operation) ?? 0) < Date.now() - AGAIN_MS) await run(operation);
          return;
        case 'orphaned':
        case 'dead':
          bringHomeInBackground(operation);
      }
    },
    async remove(operation) {
      startedAt.delete(operation);
      dead.delete(operation);
      await rm(folderOf(operation), { recursive: true, force: true });
    },
  };
}

/** Takes turns with all workers that share the work folder, so that no two of them give away the same room. */
function oneAtATime(lockFile: string): <T>(work: () => Promise<T>) => Promise<T> {
  let last: Promise<unknown> = Promise.resolve();
  return (work) => {
    const done = last.then(() => withLock(lockFile, { timeoutMs: LOCK_MS }, work));
    last = done.catch(() => undefined);
    return done;
  };
}

async function hostIdIn(workDir: string): Promise<string> {
  const file = join(workDir, 'host-id');
  await writeOnce(file, randomUUID());
  return (await readFile(file, 'utf8')).trim();
}

function orderOf(
  { prepared, engine, server }: Start,
  { id, passEnvironment, cliConfigFile, times }: HostSettings & { id: string },
): RunnerOrder {
  const { operation, token } = prepared;
  if (token === undefined) throw new Error(`the server gave no token for ${operation.id}`);
  return {
    operation,
    server,
    token: { kind: 'text', text: token },
    hostId: id,
    engine,
    passEnvironment,
    ...(cliConfigFile !== undefined && { cliConfigFile }),
    ...(times !== undefined && { times }),
  };
}

/** With the token that is in the folder: whoever brings it home needs no more rights than its runner had. */
async function salvageFolder(folder: string, log: Logger): Promise<void> {
  const client = await createServerClient(await readOrder(folderPaths(folder)));
  try {
    await salvage({ folder, client, log });
  } finally {
    client.close();
  }
}
