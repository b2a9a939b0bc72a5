/** Temporal as it behaves in production: credentials rotate, outages happen, and Temporal Cloud has no operator service. */
import { mkdtemp, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pino } from 'pino';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { registerSearchAttributes } from '../../crd-bridge/search-attributes.js';
import { readTemporalConfig } from '../../runtime/temporal/config.js';
import { poll } from '../support/poll.js';
import { startRecorder, type Recorder } from '../support/recorder.js';
import { servers } from '../support/servers.js';
import { http, openStack, unique, type Stack } from '../support/stack.js';
import { startTlsTemporal } from '../support/tls-temporal.js';
import { startOwnComponents } from './own-components.js';

let stack: Stack;
let recorder: Recorder;
let folder: string;
beforeAll(async () => {
  [stack, recorder] = await Promise.all([openStack('temporal'), startRecorder()]);
  folder = await mkdtemp(join(tmpdir(), 'temporal-credentials-'));
});
afterAll(() => Promise.all([stack.close(), recorder.close()]));

async function write(name: string, text: string): Promise<string> {
  await writeFile(join(folder, name), text);
  return join(folder, name);
}

it('picks up a rotated client certificate without losing a run', async () => {
  const temporal = await startTlsTemporal();
  onTestFinished(() => temporal.close());
  const [first, second] = await Promise.all([temporal.client(), temporal.client()]);
  const components = await startOwnComponents({
    TEMPORAL_ADDRESS: temporal.address,
    TEMPORAL_TLS_SERVER_CA_CERT_PATH: await write('ca', temporal.authority.cert),
    TEMPORAL_TLS_CLIENT_CERT_PATH: await write('cert', first.cert),
    TEMPORAL_TLS_CLIENT_KEY_PATH: await write('key', first.key),
  });
  const expectLogged = (message: string) =>
    Promise.all(Object.values(components).map(({ log }) => poll(log, (text) => text.includes(message))));
  await stack.simplePlan('p', [http('a', `${recorder.url}/before?held`), http('b', `${recorder.url}/after`)]);
  const during = await stack.execute('p');
  await poll(() => recorder.of('/before').length > 0);

  await write('cert', second.cert);
  await expectLogged('does not match the Temporal client key');
  await write('key', second.key);
  await expectLogged('reconnected to Temporal with new credentials');
  temporal.revoke(first);
  recorder.release('/before');

  expect((await stack.ended(during)).status?.phase).toBe('Succeeded');
  expect([recorder.of('/before').length, recorder.of('/after').length]).toEqual([1, 1]);
  await stack.simplePlan('later', [http('a', recorder.url)]);
  expect((await stack.ended(await stack.execute('later'))).status?.phase).toBe('Succeeded');
});

it('reads the API key from a file each time, and turns on TLS for it', async () => {
  const env = {
    TEMPORAL_CONFIG_FILE: await write('profile', '[profile.default]'),
    TEMPORAL_API_KEY_PATH: await write('api-key', 'one\n'),
  };
  expect(readTemporalConfig(env).connectionOptions).toMatchObject({ apiKey: 'one', tls: expect.anything() });
  await write('api-key', 'two');
  expect(readTemporalConfig(env).connectionOptions.apiKey).toBe('two');
  await write('api-key', '');
  expect(() => readTemporalConfig(env)).toThrow(/TEMPORAL_API_KEY_PATH=.*the file is empty/);
});

it('stays ready and keeps admitting objects while Temporal is down [S5.54]', async () => {
  const { bridge } = await startOwnComponents({});
  const pid = servers.endpoints.pids.temporal!;
  process.kill(pid, 'SIGSTOP');
  onTestFinished(() => void process.kill(pid, 'SIGCONT'));
  const metrics = async () => (await fetch(`${bridge.url}/metrics`)).text();
  await poll(metrics, (text) => /^drover_bridge_temporal_reachable(\{.*\})? 0$/m.test(text));
  expect((await fetch(`${bridge.url}/readyz`)).status).toBe(200);
  await stack.workflow('valid', { actions: [http('a', recorder.url)] });
  await expect(
    stack.workflow('invalid', { actions: [{ ...http('a', recorder.url), dependsOn: ['missing'] }] }),
  ).rejects.toThrow('denied the request');
  expect(bridge.log()).toContain('Temporal is unreachable');
});

it('uses search attributes that an administrator registered, when the operator service is refused', async () => {
  const { workflowService } = stack.temporal;
  const refuse = () => Promise.reject(new Error('Request unauthorized.'));
  const cloud = { workflowService, operatorService: { listSearchAttributes: refuse } } as never;
  const log = pino({ level: 'silent' });
  expect(await registerSearchAttributes(cloud, servers.temporalNamespace, log)).toBe(true);

  const namespace = unique('without-attributes');
  await workflowService.registerNamespace({
    namespace,
    workflowExecutionRetentionPeriod: { seconds: 86_400 as never },
  });
  await poll(() => workflowService.listWorkflowExecutions({ namespace }).catch(() => undefined));
  expect(await registerSearchAttributes(cloud, namespace, log)).toBe(false);
});
