/**
 * A test environment for operations on the real engine: a workspace's files and state, runner processes, and their
 * results.
 */
import { randomUUID } from 'node:crypto';
import { mkdtemp, readFile, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pack } from 'tar-stream';
import { pollFor } from '../../support/poll.js';
import {
  evaluateApplyResult,
  evaluatePlanResult,
  type ApplyVerdict,
  type PlanVerdict,
} from '../../../api/terraform/operation/verdict.js';
import type {
  ControlRequest,
  Operation,
  OperationRecord,
  PreparedOperation,
} from '../../../api/terraform/operation/operation.js';
import type { Variable } from '../../../api/terraform/operation/terms.js';
import type { OperationResult } from '../../../api/terraform/operation/result.js';
import type { RunPin } from '../../../api/terraform/run-pin.js';
import type { RunnerOrder, RunnerTimes } from '../../../api/terraform/operation/runner-order.js';
import { createLog } from '../../../runtime/log.js';
import { findEngines } from '../../../runtime/terraform/engines.js';
import { processStart } from '../../../runtime/process-identity.js';
import { listSessionProcesses } from '../../../shared/terraform/operation/process-session.js';
import { folderPaths, type FolderPaths } from '../../../shared/terraform/operation/folder.js';
import { exists } from '../../../runtime/terraform/durable-files.js';
import { salvage, type SalvageResult } from '../../../shared/terraform/operation/salvage.js';
import { createServerClient } from '../../../shared/terraform/operation/server-client.js';
import { startRunner, writeRunnerOrder } from '../../../shared/terraform/operation/start.js';
import { storeCompleteState } from '../../../components/terraform/server/state-reading.js';
import {
  startRunnerFaultProxy,
  type RunnerFaultHook,
  type RunnerFaultProxy,
  type RecordedTraffic,
} from './fault-proxy.js';
import { digestOf, expectOk, startTestStateServer, type TestStateServer } from './state-server.js';
import {
  HOST,
  uploadPlan,
  seedRun,
  prepareApply,
  preparePlan,
  downloadPlan,
  type PrebuiltPlan,
} from './runs.js';

/** An operation, with methods to drive and inspect it. */
export interface TestOperation {
  id: string;
  order: RunnerOrder;
  paths: FolderPaths;
  run: string;
  record: () => Promise<OperationRecord>;
  /** The operation's requests, as recorded by the proxy. */
  seen: () => RecordedTraffic;
  /** Sends a control request as the bridge. */
  control: (order: ControlRequest) => Promise<void>;
  /** Creates the operation's directory, as a worker does before it starts a runner. */
  prepare: () => Promise<void>;
  /** Starts a runner. @returns its pid */
  start: () => Promise<number>;
  /** Waits until the server has the result. */
  result: () => Promise<OperationResult>;
  /** Finishes the operation after its runner has died. */
  salvage: () => Promise<SalvageResult>;
  /** Waits for the engine's main step to start, and returns its PID. */
  engine: () => Promise<number>;
  /** Returns the engine's PID, or undefined if it has not started. */
  enginePid: () => Promise<number | undefined>;
  log: () => Promise<string>;
}

/** A workspace with its server. */
export interface RunnerTestEnv {
  /** The proxy through which runners reach the server. */
  proxy: RunnerFaultProxy;
  server: TestStateServer;
  workspace: string;
  /** Directory for files that configurations write. */
  scratch: string;
  plan: (options?: TestOperationOptions) => Promise<TestOperation>;
  /** Prepares the apply of a successful plan. */
  apply: (plan: TestOperation, options?: TestOperationOptions) => Promise<TestOperation>;
  /** Plans a configuration against the current state, and prepares its apply. */
  prepareApply: (options: TestOperationOptions & { files: string }) => Promise<TestOperation>;
  /**
   * Kills a runner when it sends `request`: either before the server receives it, or after the server handles it and
   * before the response is sent.
   *
   * @returns a promise that resolves once the runner has been killed, and rejects if it ends without that request
   */
  killAt: (wrapOperation: TestOperation, request: string, when: 'before' | 'after') => Promise<void>;
  /** Stops injecting faults. */
  clearFaults: () => void;
  /** Reads the lines of a file in `scratch`, which record what the configuration did and how often. */
  readLines: (file: string) => Promise<string[]>;
  /** The newest final state. */
  state: () => Promise<{ bytes: Buffer; digest: string } | undefined>;
  /** Stores a state as a user would. */
  setState: (bytes: Buffer) => Promise<void>;
  stateResources: () => Promise<
    {
      type: string;
      name: string;
      instances: { status?: string; index_key?: unknown }[];
    }[]
  >;
  close: () => Promise<void>;
}

/** Plans created from an empty state, keyed by configuration, so that several tests can apply them. */
export type PlanCache = Map<string, Promise<PrebuiltPlan>>;

export interface TestOperationOptions {
  /** The configuration: text of `main.tf`, or files by name. */
  files?: string | Record<string, string>;
  variables?: (Pick<Variable, 'key' | 'value'> & Partial<Variable>)[];
  operation?: Partial<Operation>;
  pin?: Partial<RunPin>;
  order?: Partial<RunnerOrder>;
  times?: Partial<RunnerTimes>;
  env?: NodeJS.ProcessEnv;
  /** For an apply: the digest to put in the permit instead of the plan's. */
  permitted?: string;
}

/** Shorter than the defaults, to keep tests fast. */
const TIMES: Partial<RunnerTimes> = { sync: 100, mirror: 20, endSession: 1000 };

/** Finds the Terraform binary on this machine. @throws Error if there is none */
export async function findLocalTerraform(): Promise<{ name: 'terraform'; version: string; path: string }> {
  const { engines } = await findEngines(process.env);
  const found = engines.find(({ name }) => name === 'terraform');
  if (found === undefined) {
    throw new Error('no terraform in DROVER_ENGINES or on the PATH: install one to run these tests');
  }
  return { name: 'terraform', version: found.version, path: found.path };
}

export async function buildArchive(files: Record<string, string>): Promise<Buffer> {
  const archive = pack();
  for (const [name, text] of Object.entries(files)) archive.entry({ name }, text);
  archive.finalize();
  const chunks: Buffer[] = [];
  for await (const chunk of archive) chunks.push(chunk as Buffer);
  return Buffer.concat(chunks);
}

/** @param cache stores plans created from an empty state, so that each is created only once */
export async function createRunnerTestEnv(cache: PlanCache = new Map()): Promise<RunnerTestEnv> {
  const engine = await findLocalTerraform();
  const root = await mkdtemp(join(tmpdir(), 'drover-runner-'));
  const server = await startTestStateServer({ folder: join(root, 'server') });
  const proxy = await startRunnerFaultProxy(server.url);
  const workspace = randomUUID();
  const started: number[] = [];
  const options = new Map<string, TestOperationOptions>();
  /** Serializes run creation, because only one run at a time can hold the slot. */
  let queue: Promise<unknown> = Promise.resolve();

  function wrapOperation(
    { operation: prepared, token }: Required<PreparedOperation>,
    given: TestOperationOptions,
  ): TestOperation {
    const operation = { ...prepared, ...given.operation, id: prepared.id };
    const { id, run } = operation;
    const folder = join(root, 'ops', id);
    const paths = folderPaths(folder);
    const order: RunnerOrder = {
      operation,
      server: { url: proxy.url },
      token: { kind: 'text', text: token },
      hostId: HOST,
      engine,
      passEnvironment: [],
      workspaceLinks: join(root, 'workspaces'),
      times: { ...TIMES, ...given.times },
      ...given.order,
    };
    const record = async (): Promise<OperationRecord> =>
      (await server.store.operations.operation(id)).operation.record as OperationRecord;
    return {
      id,
      run,
      order,
      paths,
      record,
      seen: () => proxy.seen(id),
      async control(body) {
        await expectOk(server.bridge('POST', `/ops/v1/${id}/control`, body));
      },
      prepare: () => writeRunnerOrder(folder, order),
      async start() {
        await writeRunnerOrder(folder, order);
        const pid = await startRunner({ folder, order, env: { ...process.env, ...given.env } });
        started.push(pid);
        return pid;
      },
      result: () =>
        pollFor(`the result of ${id}`, async () => {
          const now = await record();
          if (now.state === 'ended') return now.result;
          return now.state === 'lost' ? now.found : undefined;
        }),
      async salvage() {
        const client = await createServerClient(order);
        try {
          return await salvage({ folder, client, log: createLog({ component: 'salvage', level: 'fatal' }) });
        } finally {
          client.close();
        }
      },
      engine: () => pollFor('the engine', () => enginePid(paths)),
      enginePid: () => enginePid(paths),
      log: async () => (await server.worker('GET', `/ops/v1/${id}/log/out`)).bytes.toString('utf8'),
    };
  }

  /** Returns the operation's variables, plus `SCRATCH`, where the configuration records its progress. */
  const variablesOf = (given: TestOperationOptions): Variable[] =>
    [{ key: 'SCRATCH', value: root, variableType: 'environment' as const }, ...(given.variables ?? [])].map(
      (each): Variable => ({ variableType: 'terraform', valueFormat: 'string', sensitive: false, ...each }),
    );

  const inputsOf = async (given: TestOperationOptions): Promise<{ archive: Buffer; variables: Buffer }> => {
    const files = typeof given.files === 'string' ? { 'main.tf': given.files } : (given.files ?? {});
    return { archive: await buildArchive(files), variables: Buffer.from(JSON.stringify(variablesOf(given))) };
  };

  /** Creates a run in the workspace, and transfers the slot to it from the previous run. */
  function createRun(given: TestOperationOptions): Promise<string> {
    const { plan, engine: wanted, workdir, timeoutMs } = given.operation ?? {};
    const made = queue.then(async () =>
      seedRun(server, workspace, {
        ...(await inputsOf(given)),
        pin: {
          ...(plan !== undefined && { targets: plan.targets, replace: plan.replace }),
          ...(plan?.mode === 'destroy' && { isDestroy: true }),
          ...(plan?.mode === 'refreshOnly' && { type: 'drift_check' }),
          ...(wanted !== undefined && { engine: wanted }),
          ...(workdir !== undefined && { workdir }),
          ...(timeoutMs !== undefined && { planTimeoutMs: timeoutMs, applyTimeoutMs: timeoutMs }),
          ...given.pin,
        },
      }),
    );
    queue = made.catch(() => undefined);
    return made;
  }

  const testEnv: RunnerTestEnv = {
    proxy,
    server,
    workspace,
    scratch: root,
    async plan(given = {}) {
      const made = wrapOperation(await preparePlan(server, await createRun(given)), given);
      options.set(made.id, given);
      return made;
    },
    async apply(plan, given = options.get(plan.id) ?? {}) {
      await plan.result();
      return wrapOperation(await prepareApply(server, plan.run, given), given);
    },
    async prepareApply(given) {
      const make = async () => {
        const plan = await testEnv.plan(given);
        await plan.start();
        const result = await plan.result();
        if (result.plan === undefined) throw new Error(`no plan: ${JSON.stringify(result)}`);
        return { plan, result };
      };
      if ((await testEnv.state()) !== undefined) return testEnv.apply((await make()).plan, given);
      const prebuilt =
        cache.get(given.files) ?? make().then(({ plan, result }) => downloadPlan(server, plan.run, result));
      cache.set(given.files, prebuilt);
      const plan = await prebuilt;
      // A new run reuses the plan, as if it had been created on another host.
      const run = await createRun(given);
      await uploadPlan(server, run, plan);
      return wrapOperation(await prepareApply(server, run, given), given);
    },
    killAt: (target, request, when) =>
      new Promise((resolve, reject) => {
        const hook: RunnerFaultHook = async ({ what, operation }) => {
          if (operation !== target.id) return undefined;
          if (what !== request) {
            if (what === 'PUT result') reject(new Error(`the runner ended without the request "${request}"`));
            return undefined;
          }
          const { pid } = JSON.parse(await readFile(target.paths.lock, 'utf8')) as { pid: number };
          signalIfAlive(pid, 'SIGKILL');
          resolve();
          return 'hang';
        };
        if (when === 'before') proxy.beforeRequest = hook;
        else proxy.afterRequest = hook;
      }),
    clearFaults() {
      proxy.beforeRequest = () => Promise.resolve(undefined);
      proxy.afterRequest = () => Promise.resolve(undefined);
    },
    readLines: async (file) =>
      (await readFile(join(root, file), 'utf8').catch(() => '')).split('\n').filter((line) => line !== ''),
    async state() {
      const { status, bytes } = await server.worker('GET', `/state/v1/${workspace}`);
      return status === 200 ? { bytes, digest: digestOf(bytes) } : undefined;
    },
    async setState(bytes) {
      const { slots, versions, contents } = server.store;
      const source = async function* (): AsyncIterable<Uint8Array> {
        yield await Promise.resolve(bytes);
      };
      await slots.lock(workspace, { id: 'lock', info: '{}', user: 'test-user', mayRepair: false });
      const state = await storeCompleteState(contents, workspace, source());
      await versions.addByUser(workspace, { lock: 'lock', user: 'test-user' }, state);
      await slots.unlock(workspace, 'lock');
    },
    async stateResources() {
      const state = await testEnv.state();
      if (state === undefined) return [];
      const { resources } = JSON.parse(state.bytes.toString('utf8')) as {
        resources: Awaited<ReturnType<RunnerTestEnv['stateResources']>>;
      };
      return resources;
    },
    async close() {
      for (const pid of started) {
        for (const each of [pid, ...(await listSessionProcesses(pid))]) signalIfAlive(each, 'SIGKILL');
        await pollFor('the end of a runner', async () => (await processStart(pid)) === undefined);
      }
      await proxy.close();
      await server.close();
      await rm(root, { recursive: true, force: true });
    },
  };
  return testEnv;
}

export { exists };

/** Sends a signal to a process that may have exited. */
export function signalIfAlive(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch {
    // The process has already exited.
  }
}

async function enginePid({ engine }: FolderPaths): Promise<number | undefined> {
  const text = await readFile(engine, 'utf8').catch(() => undefined);
  return text === undefined ? undefined : (JSON.parse(text) as { pid: number }).pid;
}

export const waitForProcessExit = (pid: number): Promise<boolean> =>
  pollFor(`the end of process ${pid}`, async () => (await processStart(pid)) === undefined);

export const getOperationVerdict = (result: OperationResult): ApplyVerdict | PlanVerdict =>
  result.kind === 'apply' ? evaluateApplyResult(result) : evaluatePlanResult(result);

export const listFilesRecursively = (folder: string): Promise<string[]> =>
  readdir(folder, { recursive: true });
