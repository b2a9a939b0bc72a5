import { spawn } from 'node:child_process';
import { randomBytes, randomUUID } from 'node:crypto';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { DIGEST_HEADER } from '../../api/terraform/operation/operation.js';
import { RUNS_PATH, type PinnedRunTask, type RunPin } from '../../api/terraform/run-pin.js';
import type { TaskCall, TaskRequestFacts } from '../../api/terraform/run-task.js';
import { createDirectoryKeySource } from '../../runtime/encryption/key-folder.js';
import { openKeyring } from '../../runtime/encryption/keyring.js';
import { packageRoot } from '../../runtime/package-root.js';
import { openServerRequests, type ServerRequests } from '../../runtime/terraform/server-requests.js';
import { mintServerToken } from '../../runtime/terraform/server-tokens.js';
import type { Bench } from '../lib/bench.js';
import { latencyFigures, type Figure } from '../lib/figures.js';
import { readProcessUsage } from '../lib/processes.js';
import { withProgressStep } from '../lib/progress.js';

/** The number of run tasks per run. All respond at the same stage. */
const TASKS_OF_RUN = 50;

/** Sends run task results at a steady rate to a dedicated server with a file store. */
export async function measureCallbacks(bench: Bench): Promise<Figure[]> {
  const server = await startServer(bench.system.kubeconfig);
  try {
    const [count, rate] = [bench.size('callbacks'), bench.size('rate')];
    const calls = await withProgressStep(bench.progress, 'calling tasks', () => callTasks(server, count));
    return await withProgressStep(bench.progress, `${count} results, ${rate} per second`, () =>
      measure(server, calls, rate),
    );
  } finally {
    await server.stop();
  }
}

interface Server {
  pid: number;
  publicUrl: string;
  bridge: ServerRequests;
  worker: ServerRequests;
  stop(): Promise<void>;
}

async function startServer(kubeconfig: string): Promise<Server> {
  const folder = await mkdtemp(join(tmpdir(), 'drover-bench-server-'));
  const keys = join(folder, 'keys');
  await mkdir(keys);
  await writeFile(join(keys, 'k1'), randomBytes(32).toString('base64'));
  const child = spawn(process.execPath, [join(packageRoot(), 'dist', 'programs', 'drover-server.js')], {
    env: {
      PATH: process.env.PATH,
      DROVER_KUBECONFIG: kubeconfig,
      DROVER_STORE_KEYS: keys,
      DROVER_STORE_DIR: join(folder, 'store'),
      DROVER_PORT: '0',
      DROVER_PUBLIC_PORT: '0',
      // The real public URL is known only once the server listens. A placeholder is enough, because no task is called.
      DROVER_PUBLIC_URL: 'http://127.0.0.1',
    },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const ended = new Promise<void>((resolve) => child.once('close', () => resolve()));
  const { port, publicPort } = await new Promise<{ port: number; publicPort: number }>((resolve, reject) => {
    createInterface({ input: child.stdout }).on('line', (line) => {
      const entry = JSON.parse(line) as { msg: string; port: number; publicPort: number };
      if (entry.msg === 'server is ready') resolve(entry);
    });
    void ended.then(() => reject(new Error('drover-server exited before it was ready')));
  });
  const keyring = await openKeyring({ source: createDirectoryKeySource(keys), onFault: () => undefined });
  const connectAs = async (purpose: 'bridge' | 'worker'): Promise<ServerRequests> =>
    openServerRequests({
      server: { url: `http://127.0.0.1:${port}` },
      token: { kind: 'text', text: await mintServerToken(keyring, { purpose, id: '' }) },
      path: '/',
      digestHeader: DIGEST_HEADER,
    });
  const [bridge, worker] = [await connectAs('bridge'), await connectAs('worker')];
  return {
    pid: child.pid ?? 0,
    publicUrl: `http://127.0.0.1:${publicPort}`,
    bridge,
    worker,
    async stop() {
      for (const each of [bridge, worker]) each.close();
      child.kill();
      await ended;
      await rm(folder, { recursive: true, force: true });
    },
  };
}

/** Registers one task call for each expected result, in runs that each have their own workspace. */
async function callTasks({ bridge, worker }: Server, count: number): Promise<TaskRequestFacts[]> {
  const calls: TaskRequestFacts[] = [];
  while (calls.length < count) {
    const run = randomUUID();
    const names = Array.from({ length: Math.min(TASKS_OF_RUN, count - calls.length) }, (_, n) => `task-${n}`);
    await bridge.json('PUT', `${RUNS_PATH}/${run}/pin`, buildRunPin(run, names));
    for (const name of names) {
      const path = `${RUNS_PATH}/${run}/tasks/pre_plan/${name}/call`;
      const { request } = await worker.json<TaskCall>('POST', path, {});
      if (request !== undefined) calls.push(request);
    }
  }
  return calls;
}

const buildRunPin = (run: string, names: readonly string[]): RunPin => ({
  run,
  workspace: randomUUID(),
  namespace: 'bench',
  runName: 'run',
  workspaceName: 'network',
  type: 'plan_and_apply',
  isDestroy: false,
  isReconcile: false,
  targets: [],
  replace: [],
  engine: { name: 'terraform', version: 'latest' },
  workdir: '',
  executionMode: 'local',
  planTimeoutMs: 60_000,
  applyTimeoutMs: 60_000,
  tasks: names.map((name): PinnedRunTask => ({
    name,
    namespace: 'bench',
    endpointUrl: 'https://task.invalid/',
    stages: ['pre_plan'],
    enforcementLevel: 'mandatory',
    enabled: true,
    overridable: false,
    timeoutSeconds: 600,
    maxRunSeconds: 3600,
  })),
});

/** Sends each result on schedule, whether or not the earlier ones have been answered. */
async function measure(
  { pid, publicUrl }: Server,
  calls: readonly TaskRequestFacts[],
  rate: number,
): Promise<Figure[]> {
  const before = await readProcessUsage(pid);
  const began = performance.now();
  const times = await Promise.all(
    calls.map(async ({ id, token }, n) => {
      await sleep((n * 1000) / rate);
      return sendResult(`${publicUrl}/api/v2/task-results/${id}/callback`, token);
    }),
  );
  const seconds = (performance.now() - began) / 1000;
  const after = await readProcessUsage(pid);
  const used = after === undefined || before === undefined ? undefined : after.cpuSeconds - before.cpuSeconds;
  return [
    ...latencyFigures('callback', times),
    { name: 'callbacks a second', value: calls.length / seconds, unit: '' },
    ...(used === undefined || after === undefined
      ? []
      : ([
          { name: 'CPU per callback', value: used / calls.length, unit: 'CPU s', better: 'lower' },
          { name: 'callbacks on one core', value: calls.length / used, unit: '', better: 'higher' },
          { name: 'server memory peak', value: after.peakMiB, unit: 'MiB', better: 'lower' },
        ] satisfies Figure[])),
  ];
}

const RESULT = JSON.stringify({
  data: { type: 'task-results', attributes: { status: 'passed', message: 'nothing found' } },
});

/** Sends one result and returns the milliseconds until the response. */
async function sendResult(url: string, token: string): Promise<number> {
  const began = performance.now();
  const response = await fetch(url, {
    method: 'PATCH',
    headers: { authorization: `Bearer ${token}`, 'content-type': 'application/vnd.api+json' },
    body: RESULT,
  });
  await response.arrayBuffer();
  if (response.status !== 200) throw new Error(`the callback returned ${response.status}`);
  return performance.now() - began;
}
