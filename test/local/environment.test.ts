/**
 * The local environment, in its own data directory next to the one that the other tests share. It is durable, so its
 * data survives when every process is killed.
 */
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdtemp, readdir, readFile, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { doctor, down, status, supervise, up, type UpOptions, type UpResult } from '../../local/index.js';
import { dataPaths } from '../../local/data/paths.js';
import { servers } from '../support/servers.js';

const run = promisify(execFile);
const health = `const http = require('node:http');
http.createServer((_, response) => response.end('ok')).listen(process.env.DROVER_HEALTH_PORT, '127.0.0.1');
console.log('kubeconfig', process.env.DROVER_KUBECONFIG, 'loopback', process.env.DROVER_EGRESS_ALLOW_LOOPBACK,
  'server', process.env.DROVER_IAC_SERVER_URL, process.env.DROVER_IAC_LOCAL_EXECUTION);`;

let options: UpOptions;
let result: UpResult;
const notices: string[] = [];

beforeAll(async () => {
  options = {
    dataDir: await mkdtemp(join(tmpdir(), 'drover-embedded-')),
    crdDir: 'deploy/crds',
    worker: { command: process.execPath, args: ['-e', health] },
    server: { command: process.execPath, args: ['dist/programs/drover-server.js'] },
    env: { ...process.env, KUBECONFIG: '/somewhere/else' },
    progress: (event) => {
      if (event.kind === 'notice') notices.push(event.message);
    },
  };
  result = await up(options);
});
afterAll(async () => {
  await down(options);
  await rm(options.dataDir, { recursive: true, force: true });
});

async function kubectl(...args: string[]): Promise<string> {
  const { stdout } = await run(result.kubectl!, ['--kubeconfig', result.kubeconfig, ...args]);
  return stdout.trim();
}

function job(name: string, annotations: Record<string, string>, spec: object = {}): object {
  const container = { name: 'main', image: 'example.invalid/none' };
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name },
    spec: {
      backoffLimit: 0,
      ...spec,
      template: { metadata: { annotations }, spec: { restartPolicy: 'Never', containers: [container] } },
    },
  };
}

function exists(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

async function create(object: object): Promise<void> {
  const child = run(result.kubectl!, ['--kubeconfig', result.kubeconfig, 'create', '-f', '-']);
  child.child.stdin?.end(JSON.stringify(object));
  await child;
}

describe('up', () => {
  it('runs next to another data directory, on its own ports', () => {
    const other = servers.endpoints;
    expect(result.endpoints.kubernetes).not.toBe(other.kubernetes);
    expect(result.endpoints.temporal).not.toBe(other.temporal);
  });

  it('writes its endpoints to a file', async () => {
    const written: unknown = JSON.parse(await readFile(join(options.dataDir, 'endpoints.json'), 'utf8'));
    expect(written).toEqual(result.endpoints);
    expect(result.endpoints.pids.bridge).toBeNull();
    expect(result.endpoints.pids.worker).toBeTypeOf('number');
  });

  it('starts drover-server with keys and tokens that only their owner can read, and configures the worker for it', async () => {
    const url = result.endpoints.server;
    const { server, logs } = dataPaths(options.dataDir);
    const modeOf = async (path: string): Promise<number> => (await stat(path)).mode & 0o777;
    const [key = ''] = await readdir(server.keys);
    expect(
      await Promise.all([server.tokens.worker, server.tokens.bridge, join(server.keys, key)].map(modeOf)),
    ).toEqual([0o600, 0o600, 0o600]);
    expect(await Promise.all([server.keys, server.work].map(modeOf))).toEqual([0o700, 0o700]);
    const statusWithToken = async (token: string): Promise<number> =>
      (await fetch(`${url}/ops/v1/none`, { headers: { authorization: `Bearer ${token}` } })).status;
    expect(await statusWithToken((await readFile(server.tokens.worker, 'utf8')).trim())).toBe(404);
    expect(await statusWithToken((await readFile(server.tokens.bridge, 'utf8')).trim())).toBe(404);
    expect(await statusWithToken('drover1.worker.none.none.none')).toBe(401);
    expect(await readFile(join(logs, 'worker.log'), 'utf8')).toContain(`server ${url} true`);
  });

  it('lets the server authenticate users against the cluster', async () => {
    const token = await kubectl('create', 'token', 'default', '--audience', 'drover-server');
    const bridge = (await readFile(dataPaths(options.dataDir).server.tokens.bridge, 'utf8')).trim();
    const url = `${result.endpoints.server}/state/v1/00000000-0000-4000-8000-000000000000`;
    const known = await fetch(`${url}/workspace`, {
      method: 'PUT',
      headers: { authorization: `Bearer ${bridge}` },
      body: JSON.stringify({ namespace: 'default', name: 'network' }),
    });
    expect(known.status).toBe(200);
    const answer = await fetch(url, { headers: { authorization: `Bearer ${token}` } });
    expect(answer.status).toBe(403);
    expect(await answer.text()).toContain('system:serviceaccount:default:default');
  });

  it('reports that it ignores KUBECONFIG', () => {
    expect(notices.join()).toContain('KUBECONFIG=/somewhere/else is ignored');
  });

  it('runs Jobs to the result that their annotations specify', async () => {
    await create(job('good', { 'sim.drover.dev/duration': '500ms', 'sim.drover.dev/message': 'all "well"' }));
    await create(job('bad', { 'sim.drover.dev/exit-code': '3' }));
    await create(job('stuck', { 'sim.drover.dev/hang': '1' }, { activeDeadlineSeconds: 2 }));
    await kubectl('wait', '--for=condition=Complete', 'job/good', '--timeout=30s');
    await kubectl('wait', '--for=condition=Failed', 'job/bad', 'job/stuck', '--timeout=30s');
    const why = '{.status.conditions[?(@.type=="Failed")].reason}';
    expect(await kubectl('get', 'job', 'bad', '-o', `jsonpath=${why}`)).toBe('BackoffLimitExceeded');
    expect(await kubectl('get', 'job', 'stuck', '-o', `jsonpath=${why}`)).toBe('DeadlineExceeded');
    const path = 'jsonpath={.items[0].status.containerStatuses[0].state.terminated.message}';
    expect(await kubectl('get', 'pods', '-l', 'job-name=good', '-o', path)).toBe('all "well"');
  });

  it('changes nothing if everything is running', async () => {
    const again = await up(options);
    expect(again.started).toEqual([]);
    expect(again.endpoints).toEqual(result.endpoints);
  });

  it('rejects a change of mode while the environment is running', async () => {
    await expect(up({ ...options, ephemeral: true })).rejects.toThrow(/ephemeral, was requested|drover down/);
  });
});

describe('after kill -9', () => {
  async function expectOnlyThisRestarts(name: keyof UpResult['endpoints']['pids']): Promise<void> {
    process.kill(result.endpoints.pids[name]!, 'SIGKILL');
    await expect.poll(async () => (await status(options)).summary).toBe('degraded');
    const findings = await doctor(options);
    expect(findings.filter((f) => f.level === 'problem').map((f) => f.subject)).toContain(name);
    const restarted = await up(options);
    expect(restarted.started).toEqual([name]);
    expect(restarted.endpoints).toEqual({
      ...result.endpoints,
      pids: { ...result.endpoints.pids, [name]: restarted.endpoints.pids[name] },
    });
    result = restarted;
    expect((await status(options)).summary).toBe('up');
  }
  it.each(['apiserver', 'worker', 'server'] as const)(
    'of %s, status reports it, and up restarts only that process, on the same ports',
    expectOnlyThisRestarts,
  );
  it.each(['etcd', 'controllerManager', 'scheduler', 'kwok', 'clusternet', 'temporal'] as const)(
    'of %s, status reports it, and up restarts only that process, on the same ports',
    expectOnlyThisRestarts,
  );

  it('of the worker, supervise restarts it automatically', async () => {
    const controller = new AbortController();
    const watching = supervise({ ...options, signal: controller.signal, everyMs: 100 });
    const before = result.endpoints.pids.worker!;
    process.kill(before, 'SIGKILL');
    const worker = async (): Promise<number | undefined> =>
      (await status(options)).endpoints?.pids.worker ?? undefined;
    await expect.poll(worker, { timeout: 60_000 }).not.toBe(before);
    expect((await status(options)).summary).toBe('up');
    controller.abort();
    expect(await watching).toBe('aborted');
    result = await up(options);
    expect(result.started).toEqual([]);
    expect(result.endpoints.pids.worker).not.toBe(before);
  });

  it('of every process, the data is preserved', async () => {
    await kubectl('create', 'configmap', 'precious', '--from-literal=a=b');
    for (const pid of Object.values(result.endpoints.pids)) if (pid !== null) process.kill(pid, 'SIGKILL');
    result = await up(options);
    expect(result.started).toHaveLength(9);
    expect(await kubectl('get', 'configmap', 'precious', '-o', 'jsonpath={.data.a}')).toBe('b');
    await create(job('afterwards', {}));
    // A restarted kwok runs pods only once it holds the node's Lease, so the error includes the Leases.
    const done = kubectl('wait', '--for=condition=Complete', 'job/afterwards', '--timeout=90s');
    await done.catch(async (error: unknown) => {
      const state = await kubectl('get', 'nodes,pods,leases', '--all-namespaces', '-o', 'yaml');
      throw new Error(`the Job did not finish; cluster state:\n${state}`, { cause: error });
    });
  });
});

describe('down', () => {
  it('stops every process, keeps the data, and does not affect the other data directory', async () => {
    const pids = Object.values(result.endpoints.pids).filter((pid) => pid !== null);
    const { processes } = await down(options);
    expect(Object.values(processes)).toEqual(Array(9).fill('stopped'));
    // Exited processes stay visible until this process, their parent, reaps them.
    await expect.poll(() => pids.filter(exists)).toEqual([]);
    expect(existsSync(join(options.dataDir, 'endpoints.json'))).toBe(false);
    expect((await status(options)).summary).toBe('down');
    expect((await status({ dataDir: servers.dataDir })).summary).toBe('up');
    result = await up(options);
    expect(await kubectl('get', 'configmap', 'precious', '-o', 'jsonpath={.data.a}')).toBe('b');
  });
});
