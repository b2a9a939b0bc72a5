/** States that block a workspace or a run, and the recovery procedures from the manual, on the full stack. */
import { cp, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { dataPaths } from '../../local/data/paths.js';
import { grant } from '../support/accounts.js';
import { drover } from '../support/drover.js';
import { restartDeadComponents, repairStack, stop } from '../support/stack-processes.js';
import { startRecorder } from '../support/recorder.js';
import { servers } from '../support/servers.js';
import { openStack, poll, unique, type Stack } from '../support/stack.js';
import { iacObjects, getRejectionMessage } from './support/iac-objects.js';
import { createWorkspaceHelpers, type WorkspaceHelpers } from './support/workspaces.js';

const THING = `
variable "revision" { default = "0" }
resource "terraform_data" "thing" { input = var.revision }
`;

let stack: Stack;
let iac: WorkspaceHelpers;
beforeAll(async () => {
  stack = await openStack('tf-ways-out');
  iac = createWorkspaceHelpers(stack);
});
afterEach(repairStack);
afterAll(() => stack.close());

const tf = (...args: string[]) => drover('tf', ...args, '-n', stack.namespace, '--yes');
const revision = (n: number) => ({ variables: [{ key: 'revision', value: String(n) }] });

/** Starts a run whose apply blocks until `finish` is called. */
async function startBlockedApply() {
  const gate = join(tmpdir(), unique('gate'));
  await writeFile(gate, '');
  const finish = () => rm(gate, { force: true });
  onTestFinished(finish);
  const text = `resource "terraform_data" "thing" {
    provisioner "local-exec" { command = "while [ -e '${gate}' ]; do sleep 0.2; done" }
  }`;
  const workspace = await iac.workspace(text);
  const run = await iac.start(workspace);
  const { temporal } = await iac.until(run, ({ resources }) => resources?.[0]?.applyStatus === 'applying');
  const terminate = () =>
    stack.temporal.workflow.getHandle(temporal?.workflowId ?? '').terminate('by a test');
  return { workspace, text, run, finish, terminate };
}

/** Admission refuses to delete a workspace with a live run, but it fails open. */
async function removeByForce(name: string): Promise<void> {
  await iac.annotate('Workspace', name, { 'iac.drover.dev/force-delete': 'true' });
  await stop('bridge');
  await iac.delete('Workspace', name);
  await restartDeadComponents({ DROVER_SILENCE: '5s' });
  await poll(
    () => iac.get('Workspace', name),
    (found) => found === undefined,
  );
}

describe('a recreated workspace', () => {
  async function recreateWorkspace(): Promise<{ name: string; run: string }> {
    const name = await iac.workspace(THING);
    expect(await iac.ended(await iac.start(name))).toMatchObject({ phase: 'applied' });
    await iac.untilWorkspace(name, ({ status }) => status?.state === 'completed');
    await iac.remove(name);
    const run = await iac.start(await iac.workspace(THING, {}, name));
    await iac.waitForReadyReason(name, 'FormerState');
    await iac.waitForProgressReason(run, 'FormerState');
    return { name, run };
  }

  it('does not duplicate resources, because its runs wait until the former state is adopted [T9.6]', async () => {
    const { name, run } = await recreateWorkspace();
    expect(await tf('adopt', name)).toMatchObject({ code: 0 });
    expect(await iac.ended(run)).toMatchObject({ phase: 'planned_and_finished' });
    await iac.waitForReadyReason(name, 'Valid');
    expect((await tf('adopt', name)).err).toContain('already has a state');
  });

  it('starts without the former state if a user resolves it [T9.6]', async () => {
    const { name, run } = await recreateWorkspace();
    expect(await tf('resolve', name, '--reason', 'all was removed by hand')).toMatchObject({ code: 0 });
    expect(await iac.ended(run)).toMatchObject({ phase: 'applied', changesAdd: 1 });
  });

  it('that is restored from a backup with its former status only needs to adopt the state [T9.6] [T9.5]', async () => {
    const name = await iac.workspace(THING);
    for (const n of [1, 0]) await iac.ended(await iac.start(name, revision(n)));
    const { status } = await iac.untilWorkspace(
      name,
      (now) => now.status?.state === 'completed' && now.status.stateVersion?.turn === 2,
    );
    await iac.remove(name);
    await iac.workspace(THING, {}, name);
    const key = {
      apiVersion: 'iac.drover.dev/v1alpha1',
      kind: 'Workspace',
      namespace: stack.namespace,
      name,
    };
    await stack.kube.patch(key, { status }, { kind: 'merge', subresource: 'status' });
    await iac.waitForReadyReason(name, 'FormerState');
    expect(await tf('adopt', name)).toMatchObject({ code: 0 });
    await iac.waitForReadyReason(name, 'Valid');
    expect(await iac.ended(await iac.start(name))).toMatchObject({ phase: 'planned_and_finished' });
  });

  it('cannot adopt the former state until an apply in progress has ended [T9.6] [T16.3]', async () => {
    const { workspace, text, run, finish, terminate } = await startBlockedApply();
    await removeByForce(workspace);
    await iac.waitForReadyReason(await iac.workspace(text, {}, workspace), 'FormerState');
    expect((await tf('adopt', workspace)).err).toContain('the former state may still change');
    await terminate();
    await finish();
    expect(await iac.ended(run)).toMatchObject({ reason: 'WorkspaceReplaced' });
    expect(await tf('adopt', workspace)).toMatchObject({ code: 0 });
    expect(await iac.ended(await iac.start(workspace))).toMatchObject({ phase: 'planned_and_finished' });
  });
});

it('a run that has lost its workflow and workspace ends only after its apply, and frees the slot [T16.3] [T4.3]', async () => {
  const { workspace, text, run, finish, terminate } = await startBlockedApply();
  await removeByForce(workspace);
  await terminate();
  expect(await iac.waitForProgressReason(run, 'WorkspaceGone')).toMatchObject({ phase: 'running' });
  await finish();
  expect((await iac.ended(run)).message).toContain('its apply ended as applied');
  await iac.waitForReadyReason(await iac.workspace(text, {}, workspace), 'FormerState');
  expect(await tf('adopt', workspace)).toMatchObject({ code: 0 });
});

it('runs keep their order and are each applied once after a worker and bridge outage [T3.2] [T16.5]', async () => {
  const name = await iac.workspace(THING);
  await stop('worker');
  const runs: string[] = [];
  for (const n of [1, 2, 3]) runs.push(await iac.start(name, revision(n)));
  await stop('bridge');
  await restartDeadComponents();
  const ends = [];
  for (const run of runs) ends.push(await iac.ended(run));
  expect(ends).toMatchObject([1, 0, 0].map((changesAdd) => ({ phase: 'applied', changesAdd })));
  const times = ends.map(({ completionTime = '' }) => completionTime);
  expect(times).toEqual(times.toSorted());
});

it('without a server, up to 100 runs wait and report why, and they continue once it is configured [T1.1] [T1.6]', async () => {
  await stop('bridge');
  await restartDeadComponents({ DROVER_IAC_SERVER_URL: undefined, DROVER_IAC_SERVER_TOKEN: undefined });
  const name = await iac.workspace(THING);
  await iac.waitForReadyReason(name, 'NoServer');
  const first = await iac.start(name);
  const others = await Promise.all(Array.from({ length: 99 }, () => iac.start(name)));
  for (const run of [first, ...others]) await iac.waitForProgressReason(run, 'NoServer');
  expect(await getRejectionMessage(iac.start(name))).toContain('queued runs and the limit is 100');
  for (const run of others) await iac.delete('TerraformRun', run);
  await repairStack();
  expect(await iac.ended(first)).toMatchObject({ phase: 'applied' });
});

it('a store restored from an older copy applies nothing until a user resolves the workspace [T9.5]', async () => {
  const store = dataPaths(servers.dataDir).server.storeEphemeral;
  const name = await iac.workspace(THING);
  await iac.ended(await iac.start(name, revision(1)));
  await stop('server');
  await cp(store, `${store}-backup`, { recursive: true });
  await restartDeadComponents();
  await iac.ended(await iac.start(name, revision(2)));
  await iac.untilWorkspace(
    name,
    ({ status }) => status?.stateVersion?.turn === 2 && status.state === 'completed',
  );
  await stop('server');
  await rm(store, { recursive: true });
  await rename(`${store}-backup`, store);
  await restartDeadComponents();
  expect(await iac.ended(await iac.start(name, revision(2)))).toMatchObject({
    phase: 'failed',
    reason: 'StateWentBack',
  });
  await iac.waitForReadyReason(name, 'StateWentBack');
  expect(await tf('resolve', name, '--reason', 'compared with what exists')).toMatchObject({ code: 0 });
  await iac.waitForReadyReason(name, 'Valid');
  expect(await iac.ended(await iac.start(name, revision(2)))).toMatchObject({
    phase: 'applied',
    changesChange: 1,
  });
});

it('after an apply with an unknown outcome, other runs wait until a user resolves the workspace [T8.8]', async () => {
  const { workspace, run, finish } = await startBlockedApply();
  process.kill(await iac.pidOf(run, 'engine.json'), 'SIGKILL');
  expect(await iac.ended(run)).toMatchObject({ phase: 'apply_unknown', reason: 'EngineKilled' });
  await finish();
  await iac.until(`${run}-reconcile`, ({ phase }) => phase === 'apply_pending');
  await iac.annotate('TerraformRun', `${run}-reconcile`, { 'iac.drover.dev/cancel': 'true' });
  await iac.ended(`${run}-reconcile`);
  const next = await iac.start(workspace);
  await iac.waitForProgressReason(next, 'NeedsReconcile');
  expect(await tf('resolve', workspace, '--reason', 'nothing was made')).toMatchObject({ code: 0 });
  expect(await iac.ended(next)).toMatchObject({ phase: 'applied' });
});

it('a failed mandatory task can be overridden only by a user other than the requester [T10.6]', async () => {
  const { kube, namespace } = stack;
  const service = await startRecorder();
  onTestFinished(() => service.close());
  await iac.create('RunTask', 'gate', { endpointUrl: `${service.url}/gate`, overridable: true });
  const rule = {
    apiGroups: ['iac.drover.dev'],
    resources: ['workspaces', 'terraformruns'],
    verbs: ['patch', 'override'],
  };
  await grant(kube, { namespace, name: 'olga' }, [rule], { kind: 'User', name: 'olga' });
  const run = await iac.start(
    await iac.workspace(THING, {
      runTasks: [{ name: 'gate', stages: ['post_plan'], enforcementLevel: 'mandatory' }],
    }),
  );
  const call = await poll(
    () =>
      Promise.resolve(
        service
          .of('/gate')
          .map(({ body }) => JSON.parse(body) as Record<string, string>)
          .find(({ stage }) => stage === 'post_plan'),
      ),
    (found) => found !== undefined,
  );
  await fetch(call?.task_result_callback_url ?? '', {
    method: 'PATCH',
    headers: { authorization: `Bearer ${call?.access_token}`, 'content-type': 'application/vnd.api+json' },
    body: JSON.stringify({ data: { type: 'task-results', attributes: { status: 'failed' } } }),
  });
  await iac.waitForProgressReason(run, 'RunTaskFailed');
  const override = { 'iac.drover.dev/override': 'gate agreed with security' };
  await iac.annotate('TerraformRun', run, override);
  await poll(
    () => kube.list<{ reason: string }>({ apiVersion: 'v1', kind: 'Event' }, { namespace }),
    ({ items }) => items.some(({ reason }) => reason === 'RequesterMayNotOverride'),
  );
  await iacObjects(kube.as({ user: 'olga' }), namespace).annotate('TerraformRun', run, override);
  const ended = await iac.ended(run);
  expect(ended.phase).toBe('applied');
  expect(JSON.stringify(ended)).toContain('olga');
});
