/** Runbook steps in real runs (docs/dev/contracts/plans/8-runbooks.md). */
import { readdir, readFile } from 'node:fs/promises';
import { createServer } from 'node:https';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { Action } from '../../api/plan/types.js';
import { fakePodAnnotations } from '../../local/fake-node/stages.js';
import { dataPaths } from '../../local/data/paths.js';
import { createCertificateAuthority, issueCertificate, validFor } from '../../runtime/keys/x509.js';
import { historyText } from '../contract/history.js';
import { drover } from '../support/drover.js';
import { startRecorder } from '../support/recorder.js';
import type { Recorder } from '../support/recorder.js';
import { servers } from '../support/servers.js';
import { kill, repairStack } from '../support/stack-processes.js';
import { actionAt, condition, openStack, poll, unique } from '../support/stack.js';
import type { Stack } from '../support/stack.js';

let stack: Stack;
let recorder: Recorder;
beforeAll(async () => {
  [stack, recorder] = await Promise.all([openStack('runbooks'), startRecorder()]);
});
afterAll(async () => {
  await recorder.close();
  await stack.close();
});

const answering = (path: string, json: unknown) =>
  `${recorder.url}/${path}?body=${encodeURIComponent(JSON.stringify(json))}`;
const get = (name: string, url: string, more = {}) => ({ name, type: 'HTTP', http: { url, ...more } });
const start = async (actions: Action[], more = {}) =>
  stack.execute((await stack.simplePlan(unique('plan'), actions, more)).metadata.name);
const run = async (actions: Action[], more = {}) => stack.ended(await start(actions, more));
const configMap = (name: string, data?) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, namespace: stack.namespace },
  data,
});
const keyOf = (name: string) => ({ apiVersion: 'v1', kind: 'ConfigMap', name, namespace: stack.namespace });
const dataOf = async (name: string) => (await stack.kube.get(keyOf(name)))?.data;
const apply = (name: string, object, more = {}) => ({
  name,
  type: 'KubernetesResource',
  resource: { operation: 'Apply', manifest: JSON.stringify(object), ...more },
});
const cli = (...args: string[]) => drover(...args, '-n', stack.namespace);

describe('declared outputs', () => {
  const members = () => ({
    ...get('members', answering('members', { members: [{ name: 'db/1', tags: { 'a.b': 7, none: null } }] }), {
      sensitive: false,
    }),
    outputs: { leader: 'response.json.members[0].name', first: 'response.json.members[0]' },
  });
  const promote = (path: string) => ({
    ...get('promote', `${recorder.url}/${path}/{{ .outputs.members.values.leader }}`, { method: 'POST' }),
    when: 'outputs.members.values.first.tags["a.b"] == 7',
    rollback: {
      http: {
        url: answering(`${path}-back`, { leader: 'db/1' }),
        until: 'response.json.leader == outputs.members.values.leader',
        headers: { 'X-Leader': '{{ .outputs.members.values.first.name }}' },
      },
    },
  });

  it('reach later actions, status, describe and the rollback of a revert [S8.1]', async () => {
    const ended = await run([members(), promote('revert')]);
    expect(ended.status.phase).toBe('Succeeded');
    expect(actionAt(ended, 0, 0, 0).outputs.values).toEqual({
      leader: 'db/1',
      first: { name: 'db/1', tags: { 'a.b': 7, none: null } },
    });
    expect(recorder.of('/revert/db%2F1')).toHaveLength(1);
    expect((await cli('describe', ended.metadata.name)).out).toContain('leader="db/1"');
    expect((await stack.ended(await stack.revert(ended))).status.phase).toBe('Succeeded');
    expect(recorder.of('/revert-back')).toMatchObject([{ headers: { 'x-leader': 'db/1' } }]);
    expect(recorder.of('/members')).toHaveLength(1);
  });

  it('that fail leave an effect, which onFailure Rollback undoes [S8.1] [S8.2]', async () => {
    const write = {
      ...apply('write', configMap('written', { a: '1' })),
      outputs: { uid: 'object.metadata.uid', bad: 'object.data.b' },
    };
    const ended = await run([members(), promote('rollback'), write], { plan: { onFailure: 'Rollback' } });
    expect(actionAt(ended, 0, 0, 2)).toMatchObject({
      reason: 'OutputFailed',
      effect: 'Done',
      outputs: { values: { uid: expect.any(String) } },
    });
    expect(condition(ended, 'RolledBack').status).toBe('True');
    expect(await dataOf('written')).toBeUndefined();
    expect(recorder.of('/rollback-back')).toHaveLength(1);
  });

  it("read a Job's termination message [S8.2]", async () => {
    const job = (name: string, message: string) => ({
      name,
      type: 'Job',
      outputs: { lsn: 'resultJson.lsn', raw: 'result' },
      job: {
        namespace: stack.namespace,
        template: {
          spec: {
            template: {
              metadata: { annotations: { [fakePodAnnotations.message]: message } },
              spec: { restartPolicy: 'Never', containers: [{ name: 'main', image: 'example/none' }] },
            },
          },
        },
      },
    });
    const ended = await run([job('json', '{"lsn": 42}'), job('text', 'done')]);
    expect(actionAt(ended, 0, 0, 0).outputs.values).toEqual({ lsn: 42, raw: '{"lsn": 42}' });
    expect(actionAt(ended, 0, 0, 1)).toMatchObject({
      reason: 'OutputFailed',
      message: expect.stringContaining('not JSON'),
    });
  });

  it('never come from a Secret whose kind is a placeholder [S8.4]', async () => {
    const wait = { for: { apiVersion: 'v1', kind: '{{ .params.kind }}', name: 'any' } };
    const ended = await run([{ name: 'read', type: 'Wait', wait, outputs: { all: 'object' } }], {
      workflow: { parameters: [{ name: 'kind', default: 'Secret' }] },
    });
    expect(actionAt(ended, 0, 0, 0).reason).toBe('SecretRefused');
  });
});

it('keeps passwords, client keys and tokens out of status, Events, logs and history [S8.4] [S8.10]', async () => {
  const validity = validFor(new Date(), 3_600_000);
  const ca = await createCertificateAuthority('test', validity);
  const [serverPair, client] = await Promise.all([
    issueCertificate(ca, { commonName: 'api', usage: ['server'], hosts: ['127.0.0.1'], validity }),
    issueCertificate(ca, { commonName: 'drover', usage: ['client'], validity }),
  ]);
  const [password, clientSecret, token, payload] = ['password', 'secret', 'token', 'payload'].map((what) =>
    unique(`canary-${what}`),
  );
  const server = createServer(
    { ...serverPair, ca: ca.cert, requestCert: true },
    ({ url, headers }, response) => {
      if (url === '/token') response.end(JSON.stringify({ access_token: token }));
      else if (url === '/sensitive') response.end(JSON.stringify({ id: 1, payload }));
      else
        response
          .writeHead(url === '/fail' ? 500 : 200)
          .end(JSON.stringify({ echo: headers.authorization, key: client.key }));
    },
  );
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void server.close());
  const url = `https://127.0.0.1:${server.address().port}`;
  const stringData = {
    username: 'dr',
    password,
    clientId: 'dr',
    clientSecret,
    'ca.crt': ca.cert,
    'tls.crt': client.cert,
    'tls.key': client.key,
  };
  await stack.create({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'creds', namespace: stack.namespace },
    stringData,
  });
  const secretRef = { name: 'creds' };
  const basic = { tls: { secretRef }, auth: { basic: { secretRef } } };
  const oauth2 = { tls: { secretRef }, auth: { oauth2: { tokenUrl: `${url}/token`, secretRef } } };
  const ended = await run(
    [
      get('basic', `${url}/echo`, basic),
      { ...get('retried', `${url}/fail`, oauth2), retryPolicy: { limit: 1, interval: '1s' } },
      { ...get('stored', `${url}/echo`, oauth2), outputs: { echo: 'response.json.echo' } },
      { ...get('polled', `${url}/echo`, { ...oauth2, until: 'false' }), timeout: '3s' },
      {
        ...get('sensitive', `${url}/sensitive`, { ...basic, sensitive: true }),
        outputs: { id: 'response.json.id' },
      },
    ],
    { workflow: { failurePolicy: 'Continue' } },
  );
  const statuses = ended.status.stageStatuses[0].workflowExecutions[0].actionStatuses;
  expect(statuses.map(({ reason, phase }) => reason ?? phase)).toEqual([
    'Succeeded',
    'HTTPStatus',
    'OutputFailed',
    'Timeout',
    'Succeeded',
  ]);
  const events = await poll(
    () => stack.kube.list({ apiVersion: 'v1', kind: 'Event' }, { namespace: stack.namespace }),
    ({ items }) => items.some(({ message }) => String(message).includes('"polled"')),
  );
  const { logs } = dataPaths(servers.dataDir);
  const places = {
    status: JSON.stringify(ended),
    events: JSON.stringify(events),
    history: await historyText(stack.temporal, ended.status.temporal.workflowId),
    logs: (await Promise.all((await readdir(logs)).map((file) => readFile(join(logs, file), 'utf8')))).join(
      '\n',
    ),
  };
  expect(places.history).toContain('Bearer [redacted]');
  const canaries = [
    password,
    btoa(`dr:${password}`),
    clientSecret,
    token,
    payload,
    client.key.split('\n')[1],
  ];
  for (const [place, text] of Object.entries(places))
    expect(
      canaries.filter((canary) => text.includes(canary)),
      place,
    ).toEqual([]);
});

describe('a poll', () => {
  const polling = (name: string, timeout: string) => ({
    ...get(name, answering(name, { role: 'replica' }), {
      until: 'response.json.role == "primary"',
      interval: '200ms',
      sensitive: false,
    }),
    timeout,
  });
  const requests = (path: string, count: number) =>
    poll(
      () => Promise.resolve(recorder.of(path)),
      (all) => all.length >= count,
    );

  it('shows its progress without a history event per request, and ends at a cancel [S8.7]', async () => {
    const execution = await start([polling('progress', '5m')]);
    await stack.until(execution, (now) =>
      /\d+ requests by .*returned 200 .*replica/.test(actionAt(now, 0, 0, 0)?.message ?? ''),
    );
    await requests('/progress', 40);
    const { workflowId } = (await stack.get(execution)).status.temporal;
    const { events } = await stack.temporal.workflow.getHandle(`${workflowId}/s0`).fetchHistory();
    expect(events.filter((event) => event.workflowExecutionSignaledEventAttributes).length).toBeLessThan(8);
    const queues = events.flatMap(
      (event) => event.activityTaskScheduledEventAttributes?.taskQueue.name ?? [],
    );
    expect(queues.filter((name) => name.includes('wait'))).toHaveLength(1);
    await cli('cancel', execution.metadata.name, '--yes');
    expect(actionAt(await stack.ended(execution), 0, 0, 0)).toMatchObject({
      reason: 'Cancelled',
      effect: 'None',
    });
  });

  it('keeps its timeout across a crash of the worker [S8.7]', async () => {
    onTestFinished(repairStack);
    const execution = await start([polling('crash', '12s')]);
    await requests('/crash', 3);
    await kill('worker');
    const before = recorder.of('/crash').length;
    await repairStack();
    const ended = await stack.ended(execution, 90_000);
    expect(actionAt(ended, 0, 0, 0)).toMatchObject({
      reason: 'Timeout',
      message: expect.stringContaining('at least'),
    });
    // The attempt is lost after the timeout has passed, so the next one only checks once more.
    expect(recorder.of('/crash').length - before).toBeLessThanOrEqual(2);
  }, 150_000);
});

it('forEach runs, shows and reverts one copy per item, from a looked-up list [S8.17]', async () => {
  await stack.create(configMap('lists', { apps: '["shop", "pay"]', none: '', shop: 'east', pay: 'west' }));
  const from = (jsonPath: string) => ({
    manifestRef: { apiVersion: 'v1', kind: 'ConfigMap', name: 'lists', jsonPath },
  });
  await stack.workflow('move', {
    parameters: [{ name: 'app', required: true }],
    actions: [apply('mark', configMap('moved-{{ .params.app }}', { app: '{{ .params.app }}' }))],
  });
  const use = (itemsFrom: string) => ({
    workflowRef: { name: 'move' },
    forEach: { param: 'app', itemsFrom },
  });
  await stack.plan('lists', {
    globalParams: [
      { name: 'apps', valueFrom: from('{.data.apps}') },
      { name: 'none', value: '' },
    ],
    stages: [
      { name: 'apps', parallel: true, workflows: [use('apps')] },
      { name: 'rest', workflows: [use('none')] },
    ],
  });
  await expect(stack.execute('lists', { params: [{ name: 'app', value: 'x' }] })).rejects.toThrow(
    'an execution cannot set it',
  );
  await expect(stack.execute('lists', { params: [{ name: 'apps', value: 'a,a' }] })).rejects.toThrow(
    'has the item "a" twice',
  );
  const ended = await stack.ended(await stack.execute('lists'));
  expect(ended.status).toMatchObject({
    phase: 'Succeeded',
    stageStatuses: [
      { workflowExecutions: [{ item: 'shop' }, { item: 'pay' }] },
      { phase: 'Skipped', reason: 'NoItems' },
    ],
  });
  expect(await dataOf('moved-pay')).toEqual({ app: 'pay' });
  expect((await cli('describe', ended.metadata.name)).out).toContain('move[pay]');
  await expect(stack.revert(ended, { skipActions: ['mark'] })).rejects.toThrow('0/1/0 (apps/move[pay]/mark)');
  const reverted = await stack.ended(await stack.revert(ended, { skipActions: ['0/1/0'] }));
  expect(reverted.status.stageStatuses[0].workflowExecutions).toMatchObject([
    { item: 'shop', phase: 'Succeeded' },
    { item: 'pay', phase: 'Skipped' },
  ]);
  expect([await dataOf('moved-shop'), await dataOf('moved-pay')]).toEqual([undefined, { app: 'pay' }]);
});

describe('a revert that meets a later change', () => {
  async function runThenChange(name: string) {
    await stack.create(configMap(name, { replicas: '2' }));
    const route = {
      ...get('route', `${recorder.url}/${name}-b`),
      rollback: { http: { url: `${recorder.url}/${name}-a` } },
    };
    const ended = await run([route, apply('grow', configMap(name, { replicas: '3' }))]);
    await stack.kube.patch(
      keyOf(name),
      { data: { replicas: '5' } },
      { kind: 'merge', fieldManager: 'autoscaler' },
    );
    return ended;
  }

  it.each([
    ['overwrite', '2', 'True'],
    ['skip', '5', 'False'],
  ])('is finished by the --%s command in its message [S8.19]', async (choice, replicas, isFull) => {
    const ended = await runThenChange(choice);
    const stopped = await stack.ended(await stack.revert(ended));
    expect(recorder.of(`/${choice}-a`)).toHaveLength(0);
    const [, command] = new RegExp(`"drover (revert [^"]*--${choice} [^"]*)"`).exec(
      actionAt(stopped, 0, 0, 1).message,
    )!;
    const name = unique('again');
    const result = await drover(
      ...command.split(' '),
      '--yes',
      '--watch',
      '--name',
      name,
      '--reason',
      'the HPA scaled',
    );
    expect(result.code, result.err).toBe(0);
    expect(await dataOf(choice)).toEqual({ replicas });
    expect(recorder.of(`/${choice}-a`)).toHaveLength(1);
    const full = condition(await stack.get(ended), 'FullyReverted');
    expect(full.status).toBe(isFull);
    expect(full.message.includes('0/0/1 (grow)')).toBe(choice === 'skip');
    expect((await cli('describe', name)).out).toContain('the HPA scaled');
  });

  it('is not created for an unknown action [S8.19]', async () => {
    const ended = await runThenChange('unknown');
    const result = await cli('revert', ended.metadata.name, '--yes', '--skip', 'grwo');
    expect(result.code).toBe(1);
    expect(result.err).toMatch(/--skip: is "grwo".*0\/0\/1/s);
  });
});
