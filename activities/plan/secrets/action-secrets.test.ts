import { afterEach, expect, it } from 'vitest';
import { ANNOTATIONS } from '../../../api/core/group.js';
import type { Action } from '../../../api/plan/types.js';
import type { RunIdentity } from '../../../workflows/plan/contract.js';
import { closeServers, serve } from '../actions/http/testing/requests.js';
import { runningPod, servePodApi } from '../pods/testing/pod-api.js';
import { runStep } from '../pods/testing/run-step.js';

afterEach(closeServers);

const [PASSWORD, TOKEN] = ['canary "pass"', 'canary-token'];
const PLACEHOLDER = '{{ .outputs.login.secrets.token }}';

async function logIn(annotations = {}, more: Partial<Action> = {}) {
  const secret = { kind: 'Secret', metadata: { name: 'db', annotations }, data: { key: btoa(PASSWORD) } };
  const api = await servePodApi([secret, runningPod('a')], (session) =>
    session.onData((_, line) => {
      session.send(2, line);
      session.exit(1);
    }),
  );
  const { url, seen } = await serve(({ body }, response) =>
    response.end(JSON.stringify({ issued: TOKEN, body })),
  );
  const login: Action = {
    name: 'login',
    type: 'HTTP',
    secrets: { pw: { secretKeyRef: { name: 'db', key: 'key' } } },
    http: { url, method: 'POST', body: '{"a": {{ .secrets.pw }}, "b": "{{ .secrets.other }}"}' },
    secretOutputs: { token: 'response.json.issued' },
    ...more,
  };
  const use = (to = url, task = {}) =>
    runStep(
      api.kube,
      { name: 'use', type: 'HTTP', http: { url: to, headers: { 'X-Token': PLACEHOLDER } } },
      { earlier: [login], task },
    );
  const pipe = () =>
    runStep(
      api.kube,
      { name: 'pipe', type: 'Exec', exec: { pod: { name: 'a' }, command: ['cat'], stdin: PLACEHOLDER } },
      { earlier: [login] },
    );
  return { api, login, url, seen, use, pipe, result: await runStep(api.kube, login) };
}

it('passes a secret through three steps, and reports it in none [S11.10] [S11.11]', async () => {
  const { seen, result, use, pipe } = await logIn();
  const results = [result, await use(), await pipe()];
  expect(JSON.parse(seen[0]?.body ?? '')).toEqual({ a: PASSWORD, b: '{{ .secrets.other }}' });
  expect(seen[1]?.headers['x-token']).toBe(TOKEN);
  expect(results[2]?.message).toContain('stderr "[redacted]');
  expect(JSON.stringify(results)).not.toContain('canary');
});

it.each([
  [{ target: { uid: 'uid' } }, 'succeeded'],
  [{ target: { uid: 'restored', origin: 'uid' } }, 'succeeded'],
  [{ chain: { uid: 'uid' } }, 'succeeded'],
  [{}, 'failed'],
])('a later run with %j has %s in reading it [S11.11]', async (link, kind) => {
  const { use, url } = await logIn();
  const run = { uid: 'later', namespace: 'plans', plan: { namespace: 'plans' }, ...link } as RunIdentity;
  expect((await use(url, { run })).kind).toBe(kind);
});

it('refuses a stored secret that was changed [S11.11]', async () => {
  const { api, use } = await logIn();
  Object.assign(api.objects.at(-1)?.data as object, {
    'record.json': btoa('{"values":{"token":"x"},"allowedHosts":[]}'),
  });
  expect(await use()).toMatchObject({ reason: 'SecretOutputMissing' });
});

it('stores no plain output that contains a secret output [S11.11]', async () => {
  const { result } = await logIn({}, { outputs: { copy: '"Bearer " + response.json.issued' } });
  expect(result).toMatchObject({ reason: 'OutputFailed', effect: 'Done' });
  expect(JSON.stringify(result)).not.toContain('canary');
});

it('sends what a restricted Secret has obtained only to its hosts [S11.12]', async () => {
  const { use, pipe, url } = await logIn({ [ANNOTATIONS.allowedHosts]: '127.0.0.1' });
  expect((await use()).kind).toBe('succeeded');
  expect(await use(url.replace('127.0.0.1', 'localhost'))).toMatchObject({ reason: 'SecretHostRefused' });
  expect(await pipe()).toMatchObject({ reason: 'SecretHostRefused' });
});

it('keeps a value that a repetition does not get [S11.11]', async () => {
  const { api, login, use } = await logIn();
  expect(await runStep(api.kube, { ...login, secretOutputs: { token: 'response.json.none' } })).toMatchObject(
    { reason: 'OutputFailed' },
  );
  expect((await use()).kind).toBe('succeeded');
});

it('passes a value between the hooks of a revert [S11.11]', async () => {
  const { api, login, use, url } = await logIn();
  const run = {
    name: 'revert',
    uid: 'revert',
    namespace: 'plans',
    plan: { namespace: 'plans' },
    target: { name: 'other', uid: 'other' },
  } as RunIdentity;
  await runStep(api.kube, login, { task: { run } });
  expect((await use(url, { run })).kind).toBe('succeeded');
});

it.each(['\x05\xff', 'a\0b'])('refuses the binary value %j [S11.10]', async (value) => {
  const { api, login } = await logIn();
  Object.assign(api.objects[0]?.data as object, { key: btoa(value) });
  expect(await runStep(api.kube, login)).toMatchObject({ reason: 'InvalidCredentials' });
});

it.each([
  ['application/json', '{"a": "{{ .secrets.pw }}"}'],
  ['application/yaml', 'a: {{ .secrets.pw }}'],
  ['text/xml', '<a>{{ .secrets.pw }}</a>'],
])('redacts a secret from an echo of a body in %s [S11.10]', async (type, body) => {
  const secret = { kind: 'Secret', metadata: { name: 'db' }, data: { key: btoa(`canary'"\\&`) } };
  const { kube } = await servePodApi([secret], () => undefined);
  const { url } = await serve((request, response) => {
    const quoted = JSON.stringify(request.body);
    response.end(request.body + quoted + quoted.replaceAll('&', '\\u0026'));
  });
  const result = await runStep(kube, {
    name: 'echo',
    type: 'HTTP',
    secrets: { pw: { secretKeyRef: { name: 'db', key: 'key' } } },
    http: { url, method: 'POST', headers: { 'Content-Type': type }, body },
  });
  expect(result.kind).toBe('succeeded');
  expect(JSON.stringify(result)).not.toContain('canary');
});

it('stores no plain output that has a secret output as JSON text [S11.11]', async () => {
  const { kube } = await servePodApi([runningPod('a')], (session) => {
    session.send(1, JSON.stringify({ key: 'canary\nkey' }));
    session.exit(0);
  });
  const result = await runStep(kube, {
    name: 'issue',
    type: 'Exec',
    exec: { pod: { name: 'a' }, command: ['cli'] },
    secretOutputs: { key: 'json.key' },
    outputs: { all: 'stdout' },
  });
  expect(result).toMatchObject({ reason: 'OutputFailed' });
  expect(JSON.stringify(result)).not.toContain('canary');
});

it.each([
  ['Failed', 'succeeded', ['none']],
  ['Succeeded', 'failed', []],
])(
  'with no stored secret of a %s action, a reader with a default has %s [S11.11]',
  async (phase, kind, sent) => {
    const { kube } = await servePodApi([], () => undefined);
    const { url, seen } = await serve((_, response) => response.end());
    const headers = { 'X-Token': '{{ .outputs.login.secrets.token | default "none" }}' };
    const result = await runStep(
      kube,
      { name: 'use', type: 'HTTP', http: { url, headers } },
      { earlier: [{ name: 'login', type: 'HTTP', http: { url } }], task: { outputs: { login: { phase } } } },
    );
    expect([result.kind, seen.map((request) => request.headers['x-token'])]).toEqual([kind, sent]);
  },
);

it('redacts what a command prints of the secrets that it does not insert [S11.10]', async () => {
  const secret = { kind: 'Secret', metadata: { name: 'db' }, data: { key: btoa(PASSWORD) } };
  const printed = [TOKEN, `${TOKEN} ${PASSWORD}`];
  const { kube } = await servePodApi([secret, runningPod('a')], (session) => {
    session.send(1, printed.shift());
    session.exit(printed.length === 0 ? 1 : 0);
  });
  const command = { type: 'Exec', exec: { pod: { name: 'a' }, command: ['cli'] } };
  const login = { ...command, name: 'login', secretOutputs: { token: 'stdout' } };
  const secrets = { pw: { secretKeyRef: { name: 'db', key: 'key' } } };
  const gone = { pw: { secretKeyRef: { name: 'no', key: 'key' } } };
  await runStep(kube, login);
  expect(
    await runStep(kube, { ...command, name: 'show', secrets: gone }, { earlier: [login] }),
  ).toMatchObject({
    kind: 'failed',
    effect: 'None',
    message: expect.stringContaining('secrets.pw'),
  });
  const result = await runStep(kube, { ...command, name: 'show', secrets }, { earlier: [login] });
  expect(result).toMatchObject({
    kind: 'failed',
    message: expect.stringContaining('"[redacted] [redacted]"'),
  });
});

it('runs a rollback command without the secrets that it only inherits [S11.10]', async () => {
  const { kube } = await servePodApi([runningPod('a')], (session) => session.exit(0));
  const command = { type: 'Exec', exec: { pod: { name: 'a' }, command: ['cli'] } };
  const secrets = { pw: { secretKeyRef: { name: 'no', key: 'key' } } };
  const action = { ...command, name: 'undo', secrets };
  expect((await runStep(kube, action, { task: { direction: 'undo' }, attempt: { custom: true } })).kind).toBe(
    'succeeded',
  );
});

it('fails for an empty secret output [S11.11]', async () => {
  const { result } = await logIn({}, { secretOutputs: { token: '""' } });
  expect(result).toMatchObject({ reason: 'OutputFailed', message: expect.stringContaining('is empty') });
});
