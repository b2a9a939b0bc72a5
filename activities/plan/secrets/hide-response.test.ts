import { afterEach, expect, it } from 'vitest';
import { createSecretRedactor } from '../../../api/core/redact.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import type { Action } from '../../../api/plan/types.js';
import { closeServers, send, serve } from '../actions/http/testing/requests.js';
import { servePodApi } from '../pods/testing/pod-api.js';
import { runStep } from '../pods/testing/run-step.js';
import { findResponseReads } from '../../../api/plan/snapshot/response-reads.js';
import { revealResponses } from './reveal-responses.js';

afterEach(closeServers);

const LOGIN = '{"access_token": "canary-token", "session": "canary-session"}';
const answering = async (body: string, status = 200) =>
  (await serve((_request, response) => response.writeHead(status).end(body))).url;
const NEW = { revision: 5 };

it.each([
  ['a success', 200, {}, 'succeeded'],
  ['a status in successCodes', 404, { successCodes: [404] }, 'succeeded'],
  ['a 2xx that is not in successCodes', 201, { successCodes: [200] }, 'failed'],
  ['a poll that passes', 404, { until: 'response.status == 404' }, 'succeeded'],
  ['a poll that times out', 200, { until: 'response.json.session == ""' }, 'failed'],
  ['a condition that fails on a value', 200, { failWhen: 'response.json[response.json.session]' }, 'failed'],
  ['a 2xx that failWhen rejects', 200, { failWhen: 'true' }, 'failed'],
])('reports nothing of the body of %s [S8.4]', async (_, status, more, kind) => {
  const outputs = { token: 'response.json.access_token' };
  const result = await send(
    { url: await answering(LOGIN, status), ...more },
    { ...NEW, outputs, timeoutMs: 1500 },
  );
  expect([result.kind, result.outputs]).toEqual([kind, { httpResponse: { statusCode: status } }]);
  expect(result.message).not.toContain('canary');
});

it('redacts the body of a failure [S8.4]', async () => {
  const url = await answering('{"error": "busy", "token": "canary", "db": "postgres://u:canary@db/x"}', 409);
  const result = await send({ url }, NEW);
  expect([result.message, result.outputs?.httpResponse?.body]).toEqual([
    expect.stringContaining('busy'),
    expect.stringContaining('busy'),
  ]);
  expect(JSON.stringify(result)).not.toContain('canary');
});

it.each([
  ['with sensitive: false', { sensitive: false }, NEW],
  ['in an open run of 0.4.0', {}, { revision: 4 }],
])('reports the body %s [S8.4]', async (_, more, run) => {
  expect(await send({ url: await answering(LOGIN), ...more }, run)).toHaveProperty(
    'outputs.httpResponse.body',
    LOGIN,
  );
});

const READ = { responseReads: { hidden: ['httpResponse.body'], public: [] } };

it('gives each response of an action its own reference [S8.4]', async () => {
  const api = await servePodApi([], () => undefined);
  const bodies = [];
  for (const text of ['canary-1', 'canary-2']) {
    const login: Action = { name: 'login', type: 'HTTP', http: { url: await answering(text) } };
    const result = await runStep(api.kube, login, { run: NEW, attempt: READ });
    expect(JSON.stringify(result)).not.toContain('canary');
    bodies.push(result.outputs?.httpResponse?.body);
  }
  expect(new Set(bodies).size).toBe(2);
});

it('fails with its effect if the response cannot be stored [S8.4]', async () => {
  const stores = { secretOutputs: { saveResponse: () => Promise.resolve({ why: 'exceeded quota' }) } };
  const result = await send(
    { url: await answering(LOGIN), method: 'POST' },
    { ...NEW, attempt: { ...READ, stores } },
  );
  expect(result).toMatchObject({
    reason: 'OutputFailed',
    effect: 'Done',
    message: expect.stringContaining('quota'),
  });
  expect(result.outputs).toEqual({ httpResponse: { statusCode: 200, truncated: true } });
});

it('fails the reader of a response whose Secret is gone [S8.4]', async () => {
  const outputs = { login: { phase: 'Succeeded', httpResponse: { body: '[sensitive:r0123456789ab]' } } };
  const store = { loadResponse: () => Promise.resolve({ why: 'Secret a/b is gone' }) };
  await expect(revealResponses({ outputs }, {}, store, createSecretRedactor())).rejects.toMatchObject({
    reason: 'SecretOutputMissing',
    message: 'httpResponse.body of action "login": Secret a/b is gone',
  });
});

const BODY = '{{ .outputs.login.httpResponse.body }}';

it.each([
  [{ type: 'HTTP', http: { url: 'https://x/{{ .outputs.login.httpResponse.statusCode }}' } }, undefined],
  [
    { type: 'HTTP', http: { url: 'https://x/{{ .outputs.login.values.a.b }}' } },
    { hidden: ['values.a'], public: [] },
  ],
  [
    { type: 'Plan', plan: { name: 'p' }, when: 'outputs.login.values.ab' },
    { hidden: ['values.ab'], public: [] },
  ],
  [
    { type: 'Plan', plan: { name: 'p', params: [{ name: 'x', value: BODY }] } },
    { hidden: [], public: ['httpResponse.body'] },
  ],
])('stores only what %j reads [S8.4]', (reader, expected) => {
  const login: Action = {
    name: 'login',
    type: 'HTTP',
    http: { url: 'https://x' },
    outputs: { a: '1', ab: '2' },
  };
  const snapshot = {
    plan: { namespace: 'plans', spec: { stages: [{ workflows: [{ workflowRef: { name: 'w' } }] }] } },
    workflows: { 'plans/w': { spec: { actions: [login, { name: 'reader', ...reader }] } } },
  } as unknown as Snapshot;
  expect(findResponseReads(snapshot, { stage: 0, workflow: 0 }, login)).toEqual(expected);
});
