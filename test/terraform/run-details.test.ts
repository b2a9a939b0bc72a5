/** What a run reads from its workspace and tells others, on the full stack. */
import { createHmac } from 'node:crypto';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createAccount } from '../support/accounts.js';
import { drover } from '../support/drover.js';
import { pollFor } from '../support/poll.js';
import { startRecorder, type Recorder } from '../support/recorder.js';
import { startSmtpServer } from '../../activities/core/testing/smtp-server.js';
import { openStack, type Stack } from '../support/stack.js';
import { createWorkspaceHelpers, type WorkspaceHelpers } from './support/workspaces.js';

const CANARY = 'canary-of-a-secret';
const THING = 'resource "terraform_data" "a" {}';
const KEY = { name: 'keys', key: 'key' };

let stack: Stack;
let tf: WorkspaceHelpers;
let recorder: Recorder;
beforeAll(async () => {
  [stack, recorder] = await Promise.all([openStack('tf-details'), startRecorder()]);
  tf = createWorkspaceHelpers(stack);
  const metadata = { namespace: stack.namespace, name: 'keys' };
  await createAccount(stack.kube, metadata, [{ apiGroups: [''], resources: ['secrets'], verbs: ['get'] }]);
  await stack.kube.create({ apiVersion: 'v1', kind: 'Secret', metadata, stringData: { key: CANARY } });
});
afterAll(() => Promise.all([stack.close(), recorder.close()]));

const cli = (...args: string[]) => drover('tf', ...args, '-n', stack.namespace);

it('applies a generated configuration, and shows the IDs that are no secret [T5.6]', async () => {
  const generated = {
    resources: ['note', 'token'].map((name) => ({
      type: 'terraform_data',
      name,
      config: { input: '${var.text}' },
    })),
    outputs: [
      { name: 'text', value: '${terraform_data.note.output} ${terraform_data.note.id}' },
      { name: 'token', value: 'Bearer ${terraform_data.token.id}', sensitive: true },
    ],
  };
  const workspace = await tf.workspace('', {
    configuration: { generated },
    variables: [{ key: 'text', value: 'hello' }],
  });
  const { outputs, resources } = await tf.ended(await tf.start(workspace));
  expect([outputs, resources[1].resourceId]).toEqual([
    { text: `"hello ${resources[0].resourceId}"` },
    '[redacted]',
  ]);
});

it("overrides an existing block, and shows the other workspace's secret nowhere [T9.4] [T5.5]", async () => {
  const up = await tf.workspace(
    `output "token" {\nvalue = "${CANARY}"\nsensitive = true\n}\noutput "host" { value = "db" }
    output "region" { value = "eu-west-1" }
    output "db" {\nvalue = { region = "eu-west-1", tags = [{ key = "Name" }] }\nsensitive = true\n}`,
    { outputsSharing: 'all' },
  );
  await tf.ended(await tf.start(up));
  const down = await tf.workspace(
    `data "terraform_remote_state" "up" {\n# no for_each\nbackend = "local"\nconfig = { path = "absent" }\n}
    resource "terraform_data" "a" { input = data.terraform_remote_state.up.outputs.token }
    output "token" { value = "Bearer \${terraform_data.a.output}" }
    output "host" { value = data.terraform_remote_state.up.outputs.host }
    output "label" { value = "Name eu-west-1" }`,
    { outputsSharing: 'all', remoteData: [{ dataName: 'up', sourceWorkspace: up }] },
  );
  const run = await tf.start(down);
  const status = await tf.ended(run);
  expect([status.phase, status.outputs], status.message).toEqual([
    'applied',
    { host: '"db"', label: '"Name eu-west-1"' },
  ]);
  const shown = await Promise.all([cli('logs', run), cli('show', run), cli('output', down)]);
  expect(shown.map(({ code }) => code)).toEqual([0, 0, 0]);
  expect(JSON.stringify([status, shown])).not.toContain(CANARY);
  const third = await tf.workspace(
    'output "token" { value = data.terraform_remote_state.down.outputs.token }',
    { remoteData: [{ dataName: 'down', sourceWorkspace: down }] },
  );
  expect((await tf.ended(await tf.start(third))).withheldOutputs).toEqual([
    { name: 'token', reason: 'ContainsSecret' },
  ]);
});

it('refuses an approval while the workspace is locked, and keeps the plan [T6.6]', async () => {
  const workspace = await tf.workspace(THING, { autoApply: false });
  const run = await tf.start(workspace);
  const { planDigest } = await tf.until(run, ({ phase }) => phase === 'apply_pending');
  const approve = () => tf.annotate('TerraformRun', run, { 'iac.drover.dev/approve': planDigest });
  await tf.change('Workspace', workspace, { locked: true });
  await expect(approve()).rejects.toThrow('the workspace is locked');
  await tf.change('Workspace', workspace, { locked: false });
  await approve();
  expect((await tf.ended(run)).phase).toBe('applied');
});

it("sends a task the platform's payload, and then waits for a lock that came meanwhile [T10.2] [T6.6]", async () => {
  await tf.create('RunTask', 'task', {
    endpointUrl: `${recorder.url}/task`,
    payloadFormat: 'iac_platform',
    hmacKeySecretRef: KEY,
    serviceAccountName: 'keys',
  });
  const name = await tf.workspace(THING, { runTasks: [{ name: 'task', stages: ['post_plan'] }] });
  const run = await tf.start(name);
  const { body, headers } = await pollFor('the request', () =>
    recorder.of('/task').find((one) => one.body.includes('post_plan')),
  );
  const sent = JSON.parse(body) as Record<string, string>;
  expect(sent).toMatchObject({
    task: { type: 'plan_and_apply' },
    workspace: { name },
    plan_data_url: expect.stringContaining('plan-json'),
  });
  expect(headers['x-tfc-task-signature']).toBe(
    `sha512=${createHmac('sha512', CANARY).update(body).digest('hex')}`,
  );
  await tf.change('Workspace', name, { locked: true });
  await fetch(sent.task_result_callback_url, {
    method: 'PATCH',
    headers: { authorization: `Bearer ${sent.access_token}`, 'content-type': 'application/json' },
    body: JSON.stringify({ data: { type: 'task-results', attributes: { status: 'passed' } } }),
  });
  await tf.waitForProgressReason(run, 'Locked');
  await tf.change('Workspace', name, { locked: false });
  expect((await tf.ended(run)).phase).toBe('applied');
});

it('a run that is cancelled in the queue notifies every type of target, and logs no credential [T11.4] [T11.5]', async () => {
  const smtp = await startSmtpServer();
  const targets = {
    webhook: {
      endpointUrl: `${recorder.url}/hook?fail=1`,
      secretRef: KEY,
      customHeaders: { 'x-team': CANARY },
      retryIntervalSeconds: 1,
    },
    slack: { endpointUrl: `${recorder.url}/${CANARY}` },
    email: {
      email: {
        host: '127.0.0.1',
        port: smtp.port,
        security: 'None',
        from: 'a@example.test',
        to: ['b@example.test'],
      },
    },
  };
  for (const [type, spec] of Object.entries(targets))
    await tf.create('NotificationTarget', type, {
      notificationType: type,
      serviceAccountName: 'keys',
      ...spec,
    });
  const notifications = Object.keys(targets).map((name) => ({
    name,
    events: ['task_created', 'task_cancelled'],
  }));
  const run = await tf.start(await tf.workspace(THING, { locked: true, notifications }), {
    description: '<!channel>',
  });
  const delivered = (count: number) =>
    pollFor(
      'the deliveries',
      async () =>
        (await tf.until(run, () => true)).notifications?.filter(({ status }) => status === 'success')
          .length === count,
    );
  await delivered(3);
  await cli('cancel', run, '--yes');
  await delivered(6);
  expect(recorder.of(`/${CANARY}`)[0].body).toContain('&lt;!channel&gt;');
  expect(smtp.mails[1]).toContain('Subject: task_cancelled');
  const { out } = await cli('deliveries', run, '--log');
  expect(out).toMatch(/task_created to webhook, attempt 1: .*HTTP 5[^]*attempt 2: delivered/);
  expect(out).not.toMatch(/canary|sha256=/);
});
