/** Run triggers between the workspaces of a DR plan, with the real engine (T14.6). */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { DRPlanExecution } from '../../api/plan/types.js';
import { actionAt, condition, openStack, poll, unique, type Stack } from '../support/stack.js';
import { createRecoveryHelpers, terraform } from './support/recoveries.js';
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
  const name = unique('trigger');
  await tf.create('RunTrigger', name, { source: { name: net }, target: { name: app } });
  await poll(
    () => tf.get('RunTrigger', name),
    (trigger) => condition(trigger, 'Ready')?.status === 'True',
  );
  return { net, app };
}
const destroyOnUndo = (workspace: string, more = {}) => terraform(workspace, { undo: 'Destroy' }, more);
const firstRunOf = (execution: DRPlanExecution) => actionAt(execution, 0, 0, 0)?.outputs?.run?.name ?? '';
const triggerOf = (run: string) =>
  poll(
    async () => (await tf.get<TerraformRun>('TerraformRun', run))?.status?.triggers?.[0] ?? {},
    ({ status }) => ![undefined, 'pending', 'held'].includes(status),
  ) as Promise<{ status: string; targetRun: string; errorMessage?: string }>;

describe.concurrent('a trigger [T14.6]', () => {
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
