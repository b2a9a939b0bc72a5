/** Debian's Alertmanager delivers alerts to the real bridge over loopback, with the receiver of the manual. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { parse, stringify } from 'yaml';
import { ANNOTATIONS } from '../../api/core/group.js';
import { findOnPath } from '../../local/binaries/lookup.js';
import { reservePort } from '../../scripts/test-port.js';
import { installWithoutServices } from '../support/debian-packages.js';
import { poll } from '../support/poll.js';
import { startRecorder } from '../support/recorder.js';
import type { Recorder } from '../support/recorder.js';
import { openStack } from '../support/stack.js';
import type { Stack } from '../support/stack.js';
import { repairStack } from '../support/stack-processes.js';
import {
  addSender,
  addUser,
  awaitActiveReason,
  buildAlarmSpec,
  createFailoverPlan,
  createTrigger,
  issueToken,
  keyIn,
  listTriggered,
  serveAlarmEndpoint,
} from './support.js';
import type { AlarmEndpoint } from './support.js';

const PROGRAM = 'prometheus-alertmanager';
let stack: Stack;
let recorder: Recorder;
let endpoint: AlarmEndpoint;

beforeAll(async () => {
  if ((await findOnPath(PROGRAM, process.env)) === undefined) {
    if (process.getuid?.() !== 0)
      throw new Error(`${PROGRAM} is not on the PATH: install Debian's package of that name`);
    await installWithoutServices([PROGRAM]);
  }
  endpoint = await serveAlarmEndpoint();
  [stack, recorder] = await Promise.all([openStack('alertmanager'), startRecorder()]);
});
afterAll(async () => {
  await recorder.close();
  await stack.close();
  await repairStack();
});

/** The parts of Alertmanager's configuration that the test replaces. */
interface Configuration {
  route: { routes: [object] };
  receivers: { name: string; webhook_configs?: [WebhookReceiver] }[];
}

interface WebhookReceiver {
  url: string;
  http_config: { authorization: { credentials_file: string }; tls_config: { ca_file: string } };
}

/** Writes the manual's configuration with this test's URL and files, and with short waits. */
async function writeConfiguration(): Promise<string> {
  const page = await readFile('docs/plans/triggers.md', 'utf8');
  const config = parse(/```yaml\n(route:[^`]+)```/.exec(page)![1]!) as Configuration;
  const file = (name: string): string => join(endpoint.folder, name);
  await writeFile(file('token'), await issueToken(stack, 'alertmanager'));
  await writeFile(file('ca.crt'), endpoint.ca);
  const [webhook] = config.receivers.find(({ name }) => name === 'drover')!.webhook_configs!;
  webhook.url = `${endpoint.url}/${stack.namespace}/shop`;
  webhook.http_config.authorization.credentials_file = file('token');
  webhook.http_config.tls_config.ca_file = file('ca.crt');
  Object.assign(config.route.routes[0], { group_wait: '0s', group_interval: '1s' });
  // Every other receiver is emptied, so that nothing can be sent anywhere else.
  config.receivers = config.receivers.map(({ name }) =>
    name === 'drover' ? { name, webhook_configs: [webhook] } : { name },
  );
  await writeFile(file('alertmanager.yml'), stringify(config));
  return file('alertmanager.yml');
}

/** Starts Alertmanager without gossip. @returns its URL */
async function startAlertmanager(): Promise<string> {
  const address = `127.0.0.1:${await reservePort()}`;
  const flags = {
    'config.file': await writeConfiguration(),
    'storage.path': join(endpoint.folder, 'data'),
    'web.listen-address': address,
    'cluster.listen-address': '',
    'log.level': 'warn',
  };
  const args = Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`);
  const child = spawn(PROGRAM, args, { stdio: ['ignore', 'ignore', 'inherit'] });
  const exited = once(child, 'exit');
  onTestFinished(async () => {
    child.kill();
    await exited;
  });
  await poll(async () => {
    if (child.exitCode !== null) throw new Error(`${PROGRAM} exited with ${child.exitCode}`);
    return (await fetch(`http://${address}/-/ready`).catch(() => undefined))?.ok;
  });
  return `http://${address}`;
}

it('withdraws the proposal of an alert that resolves, and runs the next one once approved [O8.3]', async () => {
  await addUser(stack, 'alice', 'execute');
  await addUser(stack, 'bob', 'approve');
  await addSender(stack, 'alertmanager');
  await createFailoverPlan(stack, 'shop', recorder.url);
  await createTrigger(stack, 'alice', 'shop', buildAlarmSpec('shop'));
  await awaitActiveReason(stack, 'shop', 'Listening');
  const url = await startAlertmanager();
  const report = async (site: string, times: { startsAt: Date; endsAt?: Date }): Promise<void> => {
    const alert = {
      labels: { alertname: 'SiteDown', site },
      annotations: { summary: '{{ $labels.site }}' },
      ...times,
    };
    const headers = { 'content-type': 'application/json' };
    const response = await fetch(`${url}/api/v2/alerts`, {
      method: 'POST',
      headers,
      body: JSON.stringify([alert]),
    });
    expect(response.status).toBe(200);
  };
  const awaitProposal = async () =>
    (await poll(async () =>
      (await listTriggered(stack, 'shop')).find(({ status }) => status?.waitingFor === 'Proposal'),
    ))!;

  const startsAt = new Date(Date.now() - 60_000);
  await report('site-a', { startsAt });
  const first = await awaitProposal();
  expect(first.spec).toMatchObject({ runMode: 'Emergency', params: [{ name: 'from', value: 'site-a' }] });
  await report('site-a', { startsAt, endsAt: new Date() });
  expect((await stack.ended(first)).status).toMatchObject({ phase: 'Cancelled', reason: 'AlarmResolved' });

  await report('site-b', { startsAt: new Date() });
  const second = await awaitProposal();
  const answer = { metadata: { annotations: { [ANNOTATIONS.approve]: 'true' } } };
  await stack.kube
    .as({ user: 'bob' })
    .patch(keyIn(stack, 'DRPlanExecution', second.metadata.name), answer, { kind: 'merge' });
  expect((await stack.ended(second)).status?.phase).toBe('Succeeded');
  expect(recorder.requests.map(({ path }) => path)).toEqual(['/shop/site-b']);
  expect(await listTriggered(stack, 'shop')).toHaveLength(2);
});
