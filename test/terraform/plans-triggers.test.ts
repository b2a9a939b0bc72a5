/** Run triggers between the workspaces of a DR plan, with the real engine (T14.6). */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Action, DRPlanExecution } from '../../api/plan/types.js';
import { actionAt, condition, openStack, poll, unique, type Stack } from '../support/stack.js';
import { createRecoveryHelpers, failover, STANDBY, terraform } from './support/recoveries.js';
import { createWorkspaceHelpers, type WorkspaceHelpers } from './support/workspaces.js';
import type { TerraformRun } from '../../api/terraform/schema/run.js';

let stack: Stack;
let tf: WorkspaceHelpers;
let dr: ReturnType<typeof createRecoveryHelpers>;
beforeAll(async () => {
  stack = await openStack('tf-triggers');
  [tf, dr] = [createWorkspaceHelpers(stack), createRecoveryHelpers(stack)];
});
afterAll(() => stack.close());

async function createPair() {
  const [net, app] = [
    await tf.workspace('resource "terraform_data" "net" {}'),
    await tf.workspace('resource "terraform_data" "app" {}'),
  ];
  await link(net, app);
  return { net, app };
}
async function link(source: string, target: string) {
  const name = unique('trigger');
  await tf.create('RunTrigger', name, { source: { name: source }, target: { name: target } });
  await poll(
    () => tf.get('RunTrigger', name),
    (trigger) => condition(trigger, 'Ready')?.status === 'True',
  );
}
async function createReader(isLinked = true) {
  const net = await tf.workspace(`${STANDBY}\noutput "db" { value = var.active ? "south" : "north" }`, {
    outputsSharing: 'all',
  });
  await tf.ended(await tf.start(net));
  const app = await tf.workspace(
    `variable "size" { default = 1 }
    resource "terraform_data" "app" { input = data.terraform_remote_state.net.outputs.db }
    output "uses" { value = terraform_data.app.output }`,
    { remoteData: [{ dataName: 'net', sourceWorkspace: net }] },
  );
  await tf.ended(await tf.start(app));
  if (isLinked) await link(net, app);
  return { net, app };
}
const destroyOnUndo = (workspace: string, more = {}) => terraform(workspace, { undo: 'Destroy' }, more);
const firstRunOf = (execution: DRPlanExecution) => actionAt(execution, 0, 0, 0)?.outputs?.run?.name ?? '';
const triggerOf = (run: string) =>
  poll(
    async () => (await tf.get<TerraformRun>('TerraformRun', run))?.status?.triggers?.[0] ?? {},
    ({ status }) => status !== undefined && status !== 'pending' && status !== 'held',
  ) as Promise<{ status: string; targetRun: string; errorMessage?: string }>;

// These tests queue for the engines of one host, so each takes about as long as all of them.
describe.concurrent('a trigger [T14.6]', { timeout: 360_000 }, () => {
  it('is held for a later action, and does not fire in the revert', async () => {
    const { net, app } = await createPair();
    const over = await dr.run([destroyOnUndo(net), destroyOnUndo(app)]);
    expect(await triggerOf(firstRunOf(over))).toMatchObject({
      status: 'skipped',
      errorMessage: expect.stringContaining('RunByAction'),
    });
    const revert = await dr.revert(over);
    expect(await triggerOf(firstRunOf(revert))).toMatchObject({
      errorMessage: expect.stringContaining('TargetUndone'),
    });
    expect([await dr.listResources(net), await dr.listResources(app)]).toEqual([[], []]);
    expect(condition(revert, 'FullyReverted')?.status).toBe('True');
  });

  it('fires if that action does not run, and what it builds is listed as not undone', async () => {
    const { net, app } = await createPair();
    const over = await dr.run([destroyOnUndo(net), destroyOnUndo(app, { when: 'false' })]);
    expect((await tf.ended((await triggerOf(firstRunOf(over))).targetRun)).phase).toBe('applied');
    const revert = await dr.revert(over);
    expect(condition(revert, 'FullyReverted')?.status).toBe('False');
    expect(actionAt(revert, 0, 0, 0)?.message).toContain('not undone: terraform_data.app');
  });

  it('repeats a plain rollback after the outputs that it reads are undone', async () => {
    const { net, app } = await createReader();
    const revert = await dr.revert(
      await dr.run([failover(net), terraform(app, {}, { rollback: terraform(app) })]),
    );
    expect((await dr.cli('tf', 'output', app)).out).toContain('north');
    expect(condition(revert, 'FullyReverted')?.status).toBe('True');
  });

  it('does not repeat a rollback with variables, whose workspace is listed as not undone', async () => {
    const { net, app } = await createReader();
    const rollback = terraform(app, { variables: [{ key: 'size', value: '0' }] });
    const revert = await dr.revert(await dr.run([failover(net), terraform(app, {}, { rollback })]));
    expect(condition(revert, 'FullyReverted')?.status).toBe('False');
    expect(actionAt(revert, 0, 0, 0)?.message).toContain(`workspace "${app}" last ran before the outputs`);
  });

  it('is not needed to list a reader as not undone', async () => {
    const { net, app } = await createReader(false);
    const revert = await dr.revert(
      await dr.run([failover(net), terraform(app, {}, { rollback: terraform(app) })]),
    );
    expect((await dr.cli('tf', 'output', app)).out).toContain('south');
    expect(condition(revert, 'FullyReverted')?.status).toBe('False');
  });

  it.for(['outer', 'nested'])(
    'of the %s plan does not get past a step that fails before its target',
    async (level) => {
      const { net, app } = await createPair();
      const nest = async (action: Action) => {
        const name = unique('inner');
        await stack.simplePlan(name, [action]);
        return { name, type: 'Plan', plan: { name } };
      };
      const fails = {
        name: 'gate',
        type: 'Wait',
        timeout: '2s',
        wait: { for: { apiVersion: 'v1', kind: 'ConfigMap', name: 'none' }, condition: 'object != null' },
      };
      const [first, last] = [terraform(net), terraform(app)];
      const actions = level === 'outer' ? [first, fails, await nest(last)] : [await nest(first), fails, last];
      await stack.ended(await dr.start(actions, {}, { failurePolicy: 'Stop' }));
      const { items } = await stack.kube.list<TerraformRun>(
        { apiVersion: 'iac.drover.dev/v1alpha1', kind: 'TerraformRun' },
        { namespace: stack.namespace },
      );
      const source = items.find(({ spec }) => spec.workspaceRef.name === net)?.metadata.name ?? '';
      expect((await triggerOf(source)).errorMessage).toContain('ExecutionStopped');
      await poll(async () => {
        const events = await stack.kube.list<{ reason: string; regarding: { name: string } }>(
          { apiVersion: 'events.k8s.io/v1', kind: 'Event' },
          { namespace: stack.namespace },
        );
        return events.items.some(
          ({ reason, regarding }) => reason === 'TriggerDropped' && regarding.name === app,
        );
      });
      expect(await dr.listResources(app)).toEqual([]);
    },
  );

  it('does not rebuild an undone workspace through a chain', async () => {
    const net = await tf.workspace(STANDBY);
    const middle = await tf.workspace('resource "terraform_data" "m" { input = timestamp() }');
    const app = await tf.workspace('resource "terraform_data" "app" { input = timestamp() }');
    await tf.ended(await tf.start(middle));
    await Promise.all([link(net, middle), link(middle, app)]);
    const over = await dr.run([failover(net), destroyOnUndo(app)]);
    await tf.ended((await triggerOf((await triggerOf(firstRunOf(over))).targetRun)).targetRun);
    const revert = await dr.revert(over);
    const second = await triggerOf((await triggerOf(firstRunOf(revert))).targetRun);
    expect(second.errorMessage).toContain('TargetUndone');
    expect(await dr.listResources(app)).toEqual([]);
  });

  it('whose run has been pruned is not counted as undone', async () => {
    const { net } = await createPair();
    const over = await dr.run([destroyOnUndo(net)]);
    const { targetRun } = await triggerOf(firstRunOf(over));
    await tf.ended(targetRun);
    await tf.delete('TerraformRun', targetRun);
    await poll(
      () => tf.get('TerraformRun', targetRun),
      (run) => run === undefined,
    );
    expect(actionAt(await dr.revert(over), 0, 0, 0)?.message).toContain('that run no longer exists');
  });

  it('of a destroy does not rebuild an empty workspace without approval', async () => {
    const { net, app } = await createPair();
    const built = await tf.start(net);
    await tf.ended((await triggerOf(built)).targetRun);
    await tf.ended(await tf.start(app, { isDestroy: true }));
    const { targetRun } = await triggerOf(await tf.start(net, { isDestroy: true }));
    const status = await tf.waitForProgressReason(targetRun, 'ApprovalRequired');
    expect(condition({ status }, 'Progressing')?.message).toContain('a destroy has triggered the run');
    await tf.annotate('TerraformRun', targetRun, { 'iac.drover.dev/cancel': 'true' });
  });
});
