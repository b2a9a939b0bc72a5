/**
 * Run tasks on the server: workers call them, they report on the public listener, and the bridge overrides them (T10).
 */
import { randomBytes, randomUUID } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { PinnedRunTask } from '../../api/terraform/run-pin.js';
import { taskDigest } from '../../api/terraform/task-digest.js';
import type { TaskRequestFacts, TaskResultView } from '../../api/terraform/run-task.js';
import { mintServerToken } from '../../runtime/terraform/server-tokens.js';
import { taskResultId, taskTokenSubject } from '../../components/terraform/server/tasks/pinned-tasks.js';
import {
  expectOk,
  startTestStateServer,
  type SendServerRequest,
  type TestStateServer,
} from './support/state-server.js';
import { ENGINE, PLAN_JSON, ONE_RESOURCE_PLAN, RUNNER } from './support/prebuilt-plans.js';
import { uploadPlan, seedRun, prepareApply, preparePlan } from './support/runs.js';
import { buildArchive } from './support/runner-env.js';

const MINUTE_MS = 60_000;
const taskOf = (name: string, more: Partial<PinnedRunTask> = {}): PinnedRunTask => ({
  name,
  namespace: 'iac',
  endpointUrl: 'http://127.0.0.1:9/',
  stages: ['post_plan'],
  enforcementLevel: 'mandatory',
  enabled: true,
  overridable: false,
  timeoutSeconds: 600,
  maxRunSeconds: 3600,
  ...more,
});

let folder: string;
let server: TestStateServer;
let run: string;
let clockOffsetMs = 0;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'drover-tasks-'));
  server = await startTestStateServer({ folder, now: () => new Date(Date.now() + clockOffsetMs) });
});
afterAll(async () => {
  await server.close();
  await rm(folder, { recursive: true, force: true });
});
beforeEach(() => {
  clockOffsetMs = 0;
});

const INPUTS = {
  archive: await buildArchive({
    '.drover-remote-data/vault.json': 'a password',
    'main.tf': '# the configuration',
  }),
  variables: Buffer.from('[]'),
};
const makeTaskRun = (tasks: PinnedRunTask[]): Promise<string> =>
  seedRun(server, randomUUID(), { ...INPUTS, pin: { tasks } });

const getReason = async (asked: ReturnType<SendServerRequest>): Promise<string> => {
  const { status, body } = await asked;
  return status < 300 ? 'done' : (body.error as { reason: string }).reason;
};
const pathOf = (stage: string, task = ''): string =>
  `/runs/v1/${run}/tasks/${stage}${task === '' ? '' : `/${encodeURIComponent(task)}`}`;

/** Calls a task, as a worker does. */
async function call(stage: string, task: string): Promise<TaskRequestFacts> {
  const { request } = await expectOk(server.worker('POST', `${pathOf(stage, task)}/call`, {}));
  return request as TaskRequestFacts;
}
const getResults = async (stage: string): Promise<TaskResultView[]> =>
  (await expectOk(server.worker('GET', pathOf(stage)))).results as TaskResultView[];

interface PublicResponse {
  status: number;
  text: string;
  type: string | null;
}

/** Sends a request to the public listener. */
async function ask(url: string, how: RequestInit & { token?: string } = {}): Promise<PublicResponse> {
  const { token, ...init } = how;
  const response = await fetch(url, {
    ...init,
    headers: { ...(token !== undefined && { authorization: `Bearer ${token}` }), ...init.headers },
  });
  return {
    status: response.status,
    text: await response.text(),
    type: response.headers.get('content-type'),
  };
}

const jsonApi = (attributes: object, more: object = {}): string =>
  JSON.stringify({ data: { type: 'task-results', attributes, ...more } });

/** Reports a result as a run task service does. */
const sendCallback = (
  { callbackUrl, token }: Pick<TaskRequestFacts, 'callbackUrl' | 'token'>,
  body: string,
  type: string | undefined = 'application/vnd.api+json',
): Promise<PublicResponse> =>
  ask(callbackUrl, { method: 'PATCH', token, body, headers: { 'content-type': type } });

describe('a callback', () => {
  let request: TaskRequestFacts;
  beforeEach(async () => {
    run = await makeTaskRun([taskOf('scan')]);
    await uploadPlan(server, run, ONE_RESOURCE_PLAN);
    request = await call('post_plan', 'scan');
  });

  it('gets an empty 200 once it is stored, and may arrive before the request is acknowledged [T10.3] [T10.4]', async () => {
    expect(request.id).toMatch(/^taskrs-[0-9a-f]{32}$/);
    const passed = jsonApi({ status: 'passed', message: 'fine', url: 'https://scan.example/1' });
    expect(await sendCallback(request, passed)).toEqual({ status: 200, text: '', type: null });
    // The response to Drover's request arrives after the callback and changes nothing.
    await expectOk(server.worker('POST', `${pathOf('post_plan', 'scan')}/sent`, { kind: 'acknowledged' }));
    expect(await getResults('post_plan')).toMatchObject([
      { name: 'scan', status: 'passed', message: 'fine', url: 'https://scan.example/1' },
    ]);
    expect((await expectOk(server.worker('POST', `${pathOf('post_plan', 'scan')}/call`, {}))).request).toBe(
      undefined,
    );
  });

  it('gets 200 when repeated, 409 with a different result, and 410 after the task has ended [T10.4]', async () => {
    expect((await sendCallback(request, jsonApi({ status: 'running' }))).status).toBe(200);
    expect((await sendCallback(request, jsonApi({ status: 'running' }))).status).toBe(200);
    const failed = jsonApi({ status: 'failed', message: 'no' });
    expect((await sendCallback(request, failed)).status).toBe(200);
    expect((await sendCallback(request, failed)).status).toBe(200);
    expect((await sendCallback(request, jsonApi({ status: 'passed' }))).status).toBe(409);
    expect((await sendCallback(request, jsonApi({ status: 'running' }))).status).toBe(409);

    run = await makeTaskRun([taskOf('scan', { stages: ['pre_plan'] })]);
    const late = await call('pre_plan', 'scan');
    await expectOk(server.worker('POST', `${pathOf('pre_plan')}/cancel`, {}));
    expect(await sendCallback(late, jsonApi({ status: 'passed' }))).toMatchObject({
      status: 410,
      type: 'application/vnd.api+json',
    });
    expect(await getResults('pre_plan')).toMatchObject([{ status: 'cancelled' }]);
  });

  it('wakes a long poll, which otherwise returns when its wait expires [T10.4] [T17.1]', async () => {
    const ask = (wait: number, seen: string) =>
      expectOk(server.worker('GET', `${pathOf('post_plan')}?seen=${seen}&wait=${wait}`));
    const seen = taskDigest(await getResults('post_plan'));
    const begunAt = Date.now();
    expect((await ask(1, seen)).results).toMatchObject([{ status: 'pending' }]);
    expect(Date.now() - begunAt).toBeGreaterThanOrEqual(900);
    // A poll with an outdated digest returns immediately.
    expect((await ask(30, 'other')).results).toMatchObject([{ status: 'pending' }]);
    const longPoll = ask(30, seen);
    expect((await sendCallback(request, jsonApi({ status: 'failed' }))).status).toBe(200);
    expect((await longPoll).results).toMatchObject([{ status: 'failed' }]);
    expect(Date.now() - begunAt).toBeLessThan(15_000);
    expect(await getReason(server.worker('GET', `${pathOf('post_plan')}?wait=61`))).toBe('BadRequest');
  });

  it('is accepted in both formats and at both URLs [T2.2] [T10.4]', async () => {
    const { callbackUrl, token } = request;
    const older = callbackUrl.replace('/api/v2/task-results/', '/api/v1/run-task-results/');
    const plain = JSON.stringify({ status: 'running', message: 'half', url: '' });
    expect((await sendCallback({ callbackUrl: older, token }, plain, 'application/json')).status).toBe(200);
    expect(await getResults('post_plan')).toMatchObject([{ status: 'running', message: 'half' }]);
    const attributes = { 'outcome-id': 'P-1', description: 'a\nb', body: '# x\u0000', url: null, tags: {} };
    const outcomes = { data: [{ type: 'task-result-outcomes', attributes }] };
    const body = jsonApi({ status: 'failed', message: null }, { relationships: { outcomes } });
    expect((await sendCallback(request, body, 'application/vnd.api+json; charset=utf-8')).status).toBe(200);
    const { bytes } = await server.bridge('GET', `${pathOf('post_plan', 'scan')}/outcomes`);
    expect(JSON.parse(bytes.toString())).toEqual([
      { 'outcome-id': 'P-1', description: 'a b', body: '# x', url: null, tags: {} },
    ]);
    // The same outcomes in the other format count as the same result.
    const again = { status: 'failed', outcomes: [{ outcome_id: 'P-1', ...attributes }] };
    expect((await sendCallback(request, JSON.stringify(again), 'application/json')).status).toBe(200);
  });

  it("gets 401 with an invalid token or another task's token, and 404 for an unknown result [T2.3] [T10.4]", async () => {
    const body = jsonApi({ status: 'passed' });
    const other = await makeTaskRun([taskOf('scan', { stages: ['pre_plan'] })]);
    const mine = run;
    run = other;
    const foreign = await call('pre_plan', 'scan');
    run = mine;
    const [head, , ...rest] = request.token.split('.');
    const forged = [
      '',
      'drover1.task.x.y.z',
      foreign.token,
      [head, 'worker', ...rest].join('.'),
      `${request.token}x`,
    ];
    for (const token of forged) expect((await sendCallback({ ...request, token }, body)).status).toBe(401);
    expect((await ask(request.callbackUrl, { method: 'PATCH', body })).status).toBe(401);
    const uncalled = { run, stage: 'pre_apply', task: 'scan' };
    const token = await mintServerToken(server.keyring, { purpose: 'task', id: taskTokenSubject(uncalled) });
    const id = taskResultId(uncalled);
    const callbackUrl = `${server.publicUrl}/api/v2/task-results/${id}/callback`;
    expect((await sendCallback({ callbackUrl, token }, body)).status).toBe(404);
    expect(await getResults('post_plan')).toMatchObject([{ status: 'pending' }]);
  });

  it('changes nothing and gets 422, 415 or 413 if its body is invalid, has the wrong media type, or is too large [T10.4] [T1.6]', async () => {
    const wrong = [
      jsonApi({ status: 'errored' }),
      jsonApi({ status: 'Passed' }),
      jsonApi({}),
      jsonApi({ status: 'passed', url: 'javascript:alert(1)' }),
      JSON.stringify({ data: { type: 'other', attributes: { status: 'passed' } } }),
      JSON.stringify({ data: null }),
      '{"status":"passed"',
      '[]',
      '',
    ];
    for (const body of wrong) {
      const { status, type, text } = await sendCallback(request, body);
      expect([body, status, type]).toEqual([body, 422, 'application/vnd.api+json']);
      expect(JSON.parse(text)).toMatchObject({ errors: [{ status: '422', code: 'InvalidCallback' }] });
    }
    expect((await sendCallback(request, jsonApi({ status: 'passed' }), 'text/plain')).status).toBe(415);
    const body = 'x'.repeat(5 * 1024 ** 2);
    const outcome = (n: number) => ({
      type: 'task-result-outcomes',
      attributes: { 'outcome-id': `P-${n}`, description: 'd', body },
    });
    const withOutcomes = (n: number) =>
      jsonApi(
        { status: 'passed' },
        { relationships: { outcomes: { data: Array.from({ length: n }, (_, i) => outcome(i)) } } },
      );
    const large = jsonApi({ status: 'passed', message: 'x'.repeat(7 * 1024 ** 2) });
    expect((await sendCallback(request, large)).status).toBe(413);
    expect((await sendCallback(request, withOutcomes(2))).status).toBe(413);
    expect(await getResults('post_plan')).toMatchObject([{ status: 'pending' }]);
    expect((await sendCallback(request, withOutcomes(1))).status).toBe(200);
  });

  it('has its message stripped of control characters and truncated [T10.4]', async () => {
    const message = `\u001b[31mred\u001b[0m\u0000 ${'m'.repeat(2000)}`;
    expect((await sendCallback(request, jsonApi({ status: 'failed', message }))).status).toBe(200);
    const [result] = await getResults('post_plan');
    expect(result!.message).toBe(`red ${'m'.repeat(996)}…`);
  });

  it('keeps a task alive, and the task times out when callbacks stop [T10.5]', async () => {
    clockOffsetMs = 9 * MINUTE_MS;
    expect((await sendCallback(request, jsonApi({ status: 'running' }))).status).toBe(200);
    clockOffsetMs = 18 * MINUTE_MS;
    expect(await getResults('post_plan')).toMatchObject([{ status: 'running' }]);
    clockOffsetMs = 20 * MINUTE_MS;
    expect((await sendCallback(request, jsonApi({ status: 'passed' }))).status).toBe(410);
    expect(await getResults('post_plan')).toMatchObject([
      { status: 'timeout', message: expect.stringMatching(/^scan sent no heartbeat for 600 s/) as string },
    ]);
  });
});

describe('a run task', () => {
  it('can read the raw plan, changes and configuration with its token until ten minutes after its result [T2.2] [T10.5]', async () => {
    run = await makeTaskRun([
      taskOf('scan', { enforcementLevel: 'advisory', stages: ['pre_plan', 'post_plan'] }),
    ]);
    const early = await call('pre_plan', 'scan');
    expect(early.planJsonUrl).toBeUndefined();
    const configuration = await fetch(early.configurationUrl, {
      headers: { authorization: `Bearer ${early.token}` },
    });
    expect(configuration.headers.get('content-type')).toBe('application/gzip');
    const tar = gunzipSync(await configuration.arrayBuffer()).toString();
    expect(tar).toContain('# the configuration');
    expect(tar).not.toContain('a password');
    await uploadPlan(server, run, ONE_RESOURCE_PLAN);
    const request = await call('post_plan', 'scan');
    const read = (url: string | undefined, token = request.token) => ask(url ?? '', { token });
    expect(await read(request.planJsonUrl)).toEqual({
      status: 200,
      text: PLAN_JSON,
      type: 'application/json',
    });
    const changes = await read(request.resourceChangesUrl);
    expect(JSON.parse(changes.text)).toMatchObject({
      plan_changes: { add: 1, change: 0, destroy: 0 },
      resource_changes: [
        { resource_address: 'm.a["x"]', resource_type: 'a', module_address: 'm', action: 'create' },
      ],
    });
    for (const token of ['', early.token]) expect((await read(request.planJsonUrl, token)).status).toBe(401);
    await sendCallback(request, jsonApi({ status: 'passed' }));
    clockOffsetMs = 9 * MINUTE_MS;
    expect((await read(request.planJsonUrl)).status).toBe(200);
    clockOffsetMs = 10 * MINUTE_MS + 1000;
    expect((await read(request.planJsonUrl)).status).toBe(410);
    expect((await read(request.configurationUrl)).status).toBe(410);
  });

  it('that is mandatory before the plan blocks every attempt to start the plan until it passes [T4.1] [T10.6] [SEC15]', async () => {
    run = await makeTaskRun([taskOf('scan', { stages: ['pre_plan'] })]);
    await expect(preparePlan(server, run)).rejects.toThrow('TasksNotPassed');
    await sendCallback(await call('pre_plan', 'scan'), jsonApi({ status: 'passed' }));
    const { operation } = await preparePlan(server, run);
    const { id, lineage, serial } = operation;
    const own = server.as({ purpose: 'operation', id });
    const begin = { nonce: randomBytes(32).toString('hex'), runner: RUNNER, engine: ENGINE, lineage, serial };
    expect(await getReason(own('POST', `/ops/v1/${id}/begin`, begin))).toBe('done');
  });

  it('can reach only task routes on the public listener, and its token grants nothing else [T2.2] [T2.3]', async () => {
    run = await makeTaskRun([taskOf('scan', { stages: ['pre_plan'], enforcementLevel: 'advisory' })]);
    const { token, id, callbackUrl } = await call('pre_plan', 'scan');
    const worker = server.as({ purpose: 'worker', id: '' });
    const { operation } = await preparePlan(server, run);
    for (const path of [
      `/runs/v1/${run}/pin`,
      `/ops/v1/${operation.id}`,
      '/tasks/v1',
      `/state/v1/${operation.workspace}`,
    ]) {
      expect((await worker('GET', path)).status).toBeLessThan(300);
      expect((await ask(`${server.publicUrl}${path}`, { token })).status).toBe(404);
      expect((await server.withToken(token)('GET', path)).status).toBe(403);
    }
    expect((await ask(callbackUrl, { token })).status).toBe(404);
    expect((await ask(`${server.url}/api/v2/task-results/${id}/configuration`, { token })).status).toBe(404);
  });
});

describe('the task protocol of the workers and the bridge', () => {
  it('allows each caller only its own routes [T2.3]', async () => {
    run = await makeTaskRun([taskOf('scan', { stages: ['pre_plan'], overridable: true })]);
    const of = pathOf('pre_plan', 'scan');
    const cases: [method: string, path: string, body: unknown, allowed: string[]][] = [
      ['GET', '/tasks/v1', undefined, ['bridge', 'worker']],
      ['GET', pathOf('pre_plan'), undefined, ['bridge', 'worker']],
      ['POST', `${of}/call`, {}, ['worker']],
      ['POST', `${of}/sent`, { kind: 'acknowledged' }, ['worker']],
      ['POST', `${pathOf('pre_plan')}/cancel`, {}, ['worker']],
      ['POST', `${of}/override`, { by: 'ann', comment: '' }, ['bridge']],
      ['GET', `${of}/outcomes`, undefined, ['bridge', 'worker']],
    ];
    for (const [method, path, body, allowed] of cases) {
      const open: string[] = [];
      for (const purpose of ['bridge', 'worker', 'pool', 'operation', 'task'] as const) {
        const id = purpose === 'bridge' || purpose === 'worker' ? '' : 'x';
        if ((await getReason(server.as({ purpose, id })(method, path, body))) !== 'Forbidden')
          open.push(purpose);
      }
      expect([method, path, open]).toEqual([method, path, allowed]);
    }
    expect(await expectOk(server.bridge('GET', '/tasks/v1'))).toEqual({ publicUrl: server.publicUrl });
  });

  it('calls a task at most five times, and then reports it as unreachable [T10.3]', async () => {
    run = await makeTaskRun([taskOf('scan', { namespace: 'platform', stages: ['pre_plan'] })]);
    const name = 'platform/scan';
    const ids = new Set<string>();
    for (let n = 1; n <= 5; n += 1) {
      const { id, attempt } = await call('pre_plan', name);
      expect(attempt).toBe(n);
      ids.add(id);
      const sent = { kind: 'again', message: 'it returned HTTP 500' };
      await expectOk(server.worker('POST', `${pathOf('pre_plan', name)}/sent`, sent));
    }
    expect(ids.size).toBe(1);
    const [result] = await getResults('pre_plan');
    expect(result).toMatchObject({ name, status: 'unreachable' });
    expect(result!.message).toMatch(
      /^platform\/scan did not acknowledge 5 requests .* it returned HTTP 500$/,
    );
  });

  it('does not call a task that is disabled, belongs to another stage, or is not yet due [T10.1] [T10.6]', async () => {
    run = await makeTaskRun([
      taskOf('off', { enabled: false, stages: ['pre_plan'] }),
      taskOf('scan', { stages: ['post_plan', 'pre_apply'] }),
    ]);
    const reason = (stage: string, task: string) =>
      getReason(server.worker('POST', `${pathOf(stage, task)}/call`, {}));
    expect(await reason('pre_plan', 'off')).toBe('NotStored');
    expect(await reason('pre_plan', 'scan')).toBe('NotStored');
    expect(await getResults('pre_plan')).toEqual([]);
    // A post_plan task requires a plan, and a pre_apply task requires a permit.
    expect(await reason('post_plan', 'scan')).toBe('NotStored');
    await uploadPlan(server, run, ONE_RESOURCE_PLAN);
    expect(await reason('pre_apply', 'scan')).toBe('NoPermit');
    expect(await reason('post_plan', 'scan')).toBe('done');
  });

  it('calls no task without a public URL, and reports why [T2.2] [T10.1]', async () => {
    const privateServer = await startTestStateServer({
      folder: await mkdtemp(join(folder, 'quiet-')),
      isPublic: false,
    });
    try {
      const tasks = [taskOf('scan', { stages: ['pre_plan'] })];
      const other = await seedRun(privateServer, randomUUID(), { ...INPUTS, pin: { tasks } });
      expect(await expectOk(privateServer.bridge('GET', '/tasks/v1'))).toEqual({});
      const called = await expectOk(
        privateServer.worker('POST', `/runs/v1/${other}/tasks/pre_plan/scan/call`, {}),
      );
      expect(called).toEqual({
        result: expect.objectContaining({
          status: 'error',
          message: expect.stringContaining('NoPublicUrl') as string,
        }) as TaskResultView,
      });
    } finally {
      await privateServer.close();
    }
  });
});

describe('a mandatory task', () => {
  const override = (stage: string, task: string) =>
    getReason(server.bridge('POST', `${pathOf(stage, task)}/override`, { by: 'ann', comment: 'seen' }));

  it('blocks the permit until it passes or, if overridable, is overridden [T10.6] [T6.5]', async () => {
    run = await makeTaskRun([
      taskOf('before', { stages: ['pre_plan'] }),
      taskOf('scan', { overridable: true }),
      taskOf('advice', { enforcementLevel: 'advisory' }),
    ]);
    const permit = async () => {
      const { planDigest } = await expectOk(server.worker('GET', `/runs/v1/${run}/plan`));
      return getReason(server.bridge('PUT', `/runs/v1/${run}/permit`, { planDigest, answers: [] }));
    };
    await sendCallback(await call('pre_plan', 'before'), jsonApi({ status: 'passed' }));
    await uploadPlan(server, run, ONE_RESOURCE_PLAN);
    expect(await permit()).toBe('TasksNotPassed');
    expect(await override('post_plan', 'scan')).toBe('NotStored');
    const request = await call('post_plan', 'scan');
    expect(await override('post_plan', 'scan')).toBe('BadRequest');
    await sendCallback(request, jsonApi({ status: 'failed' }));
    await sendCallback(await call('post_plan', 'advice'), jsonApi({ status: 'failed' }));
    expect(await permit()).toBe('TasksNotPassed');
    expect(await override('post_plan', 'scan')).toBe('done');
    expect(await override('post_plan', 'advice')).toBe('done');
    expect(await permit()).toBe('done');
    expect(await getResults('post_plan')).toMatchObject([
      { name: 'scan', status: 'overridden', overrideBy: 'ann' },
      { name: 'advice', status: 'overridden' },
    ]);
  });

  it('that is not overridable rejects overrides and blocks the apply [T10.6] [T8.2]', async () => {
    run = await makeTaskRun([taskOf('gate', { stages: ['pre_apply'] })]);
    await uploadPlan(server, run, ONE_RESOURCE_PLAN);
    await expect(prepareApply(server, run)).rejects.toThrow('TasksNotPassed');
    const request = await call('pre_apply', 'gate');
    await sendCallback(request, jsonApi({ status: 'running' }));
    await expect(prepareApply(server, run)).rejects.toThrow('TasksNotPassed');
    expect(await override('pre_apply', 'gate')).toBe('Forbidden');
    await sendCallback(request, jsonApi({ status: 'passed' }));
    const { operation } = await prepareApply(server, run);
    const begin = () =>
      getReason(
        server.as({ purpose: 'operation', id: operation.id })('POST', `/ops/v1/${operation.id}/begin`, {
          nonce: randomBytes(32).toString('hex'),
          runner: RUNNER,
          engine: ENGINE,
          lineage: operation.lineage,
          serial: operation.serial,
        }),
      );
    expect(await begin()).toBe('done');
  });
});
