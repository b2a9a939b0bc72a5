/** `drover/client` against a real API server, bridge and worker. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { Action } from '../../api/plan/types.js';
import { createClient, DroverError, type DroverClient, type Execution } from '../../client/api/index.js';
import { servers } from '../support/servers.js';
import { openStack, type Stack } from '../support/stack.js';

let stack: Stack;
let client: DroverClient;
let dir: string;
beforeAll(async () => {
  [stack, dir] = await Promise.all([openStack('client'), mkdtemp(join(tmpdir(), 'drover-client-'))]);
  client = createClient({ kubeconfig: servers.kubeconfig, namespace: stack.namespace });
});
afterAll(async () => {
  await Promise.all([stack.close(), rm(dir, { recursive: true, force: true })]);
});

const approval = (name: string): Action => ({
  name,
  type: 'Approval',
  approval: { message: 'Go?', excludeRequester: false, approvers: { groups: ['system:masters'] } },
});
const asksFor = (action: string) => (execution: Execution) =>
  execution.pendingApprovals.some((pending) => pending.action === action);

/** Starts a new plan, and waits until it asks for the approval `first`. */
async function startWaiting(plan: string, more: Action[] = []): Promise<Execution> {
  await stack.simplePlan(plan, [approval('first'), ...more]);
  return client.wait(await client.create(plan), { until: asksFor('first') });
}

/** A TCP proxy in front of the test's API server, and a client that connects through it. */
async function startProxy() {
  const { host, hostname, port } = new URL(stack.kube.server);
  const sockets = new Set<Socket>();
  let mode: 'forward' | 'drop' | 'hang' = 'forward';
  const server = createServer((socket) => {
    sockets.add(socket.on('error', () => undefined));
    if (mode === 'drop') socket.destroy();
    if (mode !== 'forward') return;
    const upstream = connect(Number(port), hostname).on('error', () => undefined);
    sockets.add(upstream);
    socket.pipe(upstream).pipe(socket);
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const setMode = (next: typeof mode): void => {
    mode = next;
    for (const socket of sockets) socket.destroy();
  };
  onTestFinished(() => {
    server.close();
    setMode('drop');
  });
  const kubeconfig = join(dir, 'proxied');
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  await writeFile(kubeconfig, (await readFile(servers.kubeconfig, 'utf8')).replace(host, address));
  return { setMode, proxied: createClient({ kubeconfig, namespace: stack.namespace }) };
}

describe('drover/client', () => {
  it('runs the example on the plan of "drover init"', async () => {
    for (const file of ['00-rbac.yaml', '10-workflow.yaml', '20-plan.yaml'])
      await stack.apply(await readFile(join('examples/init', file), 'utf8'));
    const example = ['dist/examples/client/run-plan.js', servers.kubeconfig, stack.namespace];
    const { stdout } = await promisify(execFile)(process.execPath, example);
    expect(stdout).toMatch(
      /set-active-site=Succeeded[^]*failover-\w+ Succeeded\nfailover-revert-\w+ Succeeded/,
    );
  });

  it('passes parameters, and reverts a run exactly once', async () => {
    const manifest =
      '{ apiVersion: v1, kind: ConfigMap, metadata: { name: made }, data: { a: "{{ .params.a }}" } }';
    await stack.simplePlan(
      'writes',
      [{ name: 'write', type: 'KubernetesResource', resource: { operation: 'Apply', manifest } }],
      { workflow: { parameters: [{ name: 'a', default: 'unset' }] } },
    );
    const key = { apiVersion: 'v1', kind: 'ConfigMap', namespace: stack.namespace, name: 'made' };
    await client.create('writes', { name: 'mine', params: { a: 'given' } });
    expect(await client.wait('mine')).toMatchObject({
      phase: 'Succeeded',
      finished: true,
      stages: [{ actions: [{ name: 'write', phase: 'Succeeded' }] }],
    });
    expect(await stack.kube.get(key)).toMatchObject({ data: { a: 'given' } });
    await expect(client.create('writes', { name: 'mine', rerun: true })).rejects.toMatchObject({
      code: 'AlreadyExists',
    });

    const revert = await client.wait(await client.revert('mine'));
    expect(revert).toMatchObject({ phase: 'Succeeded', operation: 'Revert' });
    expect(await stack.kube.get(key)).toBeUndefined();
    await expect(client.revert(revert)).rejects.toMatchObject({ code: 'InvalidState' });
  });

  it('approves and rejects', async () => {
    const run = await startWaiting('asks', [approval('second')]);
    await expect(client.approve(run, { action: 'second' })).rejects.toThrow('one of 0/0/0 (first)');
    await expect(client.approve(run, { comment: 'x'.repeat(501) })).rejects.toMatchObject({
      code: 'Invalid',
    });
    expect(await client.approve(run, { comment: 'agreed' })).toMatchObject({
      verified: true,
      approval: { action: 'first', message: 'Go?' },
    });
    await client.wait(run, { until: asksFor('second') });
    await client.reject(run, { action: 'second' });
    expect(await client.wait(run)).toMatchObject({
      phase: 'Failed',
      stages: [{ actions: [{ phase: 'Succeeded' }, { phase: 'Failed' }] }],
    });
  });

  it('leaves the run alone after a timeout or an abort, and cancels it on request', async () => {
    const run = await startWaiting('waits');
    await expect(client.wait(run, { timeoutMs: 100 })).rejects.toMatchObject({ code: 'Timeout' });
    const stop = new AbortController();
    const until = (): boolean => (stop.abort(), false);
    await expect(client.wait(run, { signal: stop.signal, until })).rejects.toMatchObject({ code: 'Aborted' });
    await expect(client.cancel(run, { signal: stop.signal })).rejects.toMatchObject({ code: 'Aborted' });
    await expect(client.revert(run)).rejects.toMatchObject({ code: 'InvalidState' });
    expect((await client.get(run)).phase).toBe('Running');

    await client.cancel(run);
    expect(await client.wait(run)).toMatchObject({ phase: 'Cancelled', pendingApprovals: [] });
    await expect(client.cancel(run)).rejects.toMatchObject({ code: 'InvalidState' });
  });

  it('reports a run that finished while the watch was disconnected', async () => {
    const run = await startWaiting('outage');
    const { proxied, setMode } = await startProxy();
    const outages: Promise<void>[] = [];
    const finishRun = async (): Promise<void> => {
      await client.approve(run);
      await client.wait(run);
      setMode('forward');
    };
    const phases: string[] = [];
    for await (const { phase } of proxied.watch(run, { onDisconnect: () => outages.push(finishRun()) })) {
      if (phases.push(phase) === 1) setMode('drop');
    }
    expect(await Promise.all(outages)).toHaveLength(1);
    expect([phases[0], phases.at(-1)]).toEqual(['Running', 'Succeeded']);
  });

  it('reports an API server that hangs or drops connections', async () => {
    const { proxied, setMode } = await startProxy();
    setMode('drop');
    await expect(proxied.get('any')).rejects.toMatchObject({ code: 'Unreachable' });
    setMode('hang');
    await expect(proxied.get('any', { timeoutMs: 100 })).rejects.toMatchObject({ code: 'Timeout' });
    await expect(proxied.wait('any', { timeoutMs: 100 })).rejects.toMatchObject({ code: 'Timeout' });
  });

  it('reports a user without permissions', async () => {
    const config = JSON.parse(await readFile(servers.kubeconfig, 'utf8')) as { users: { name: string }[] };
    await stack.apply('{ apiVersion: v1, kind: ServiceAccount, metadata: { name: unbound } }');
    const { status } = await stack.kube.raw<{ status: { token: string } }>({
      method: 'POST',
      path: `/api/v1/namespaces/${stack.namespace}/serviceaccounts/unbound/token`,
      body: { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec: {} },
    });
    const kubeconfig = join(dir, 'unbound');
    const users = config.users.map(({ name }) => ({ name, user: { token: status.token } }));
    await writeFile(kubeconfig, JSON.stringify({ ...config, users }));
    await expect(createClient({ kubeconfig }).wait('any')).rejects.toMatchObject({ code: 'Forbidden' });
  });

  it('gives each bad input a code', async () => {
    const codeOf = (call: Promise<unknown>) => call.then(String, (error: DroverError) => error.code);
    expect(await codeOf(client.get('missing'))).toBe('NotFound');
    expect(await codeOf(client.wait('missing'))).toBe('NotFound');
    expect(await codeOf(client.get(''))).toBe('Invalid');
    expect(await codeOf(client.get('any', { timeoutMs: Number.NaN }))).toBe('Invalid');
    await expect(client.create('missing')).rejects.toMatchObject({ code: 'Refused', reason: 'PlanNotFound' });
    expect(await codeOf(client.create('missing', { startDeadlineSeconds: 0 }))).toBe('Invalid');
    const run = await startWaiting('namesake');
    expect(await codeOf(client.cancel({ ...run, uid: 'of-an-earlier-execution' }))).toBe('NotFound');
    await client.cancel(run);
    expect(() => createClient({ kubeconfig: join(dir, 'missing') })).toThrow(DroverError);
    expect(() => createClient({ kubeconfig: servers.kubeconfig, context: 'other' })).toThrow('no context');
  });
});
