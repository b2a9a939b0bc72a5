/** Scheduled drift checks on the full stack. The shortest interval is 15 minutes, so each test backdates the last check. */
import { afterAll, beforeAll, describe, it } from 'vitest';
import type { TerraformRun } from '../../api/terraform/schema/run.js';
import { openStack, type Stack } from '../support/stack.js';
import { createWorkspaceHelpers, type WorkspaceHelpers } from './support/workspaces.js';

const apiVersion = 'iac.drover.dev/v1alpha1';
const CONFIGURATION = 'resource "terraform_data" "a" {}';

let stack: Stack;
let tf: WorkspaceHelpers;
beforeAll(async () => {
  stack = await openStack('tf-drift');
  tf = createWorkspaceHelpers(stack);
});
afterAll(() => stack.close());

/** @returns the workspace's drift status once the check has had a result */
async function makeCheckDue(name: string) {
  const key = { apiVersion, kind: 'Workspace', namespace: stack.namespace, name };
  const lastCheckAt = new Date(Date.now() - 16 * 60_000).toISOString();
  const drift = { hasDrift: false, checkStatus: 'failed', lastCheckAt };
  await stack.kube.patch(key, { status: { drift } }, { kind: 'merge', subresource: 'status' });
  const window = { driftCheckStartTime: '00:00:00', driftCheckEndTime: '23:59:59' };
  await stack.kube.patch(
    key,
    { spec: { driftCheckEnabled: true, driftCheckInterval: 15, ...window } },
    { kind: 'merge' },
  );
  // A workflow reads the time of the last check only when it starts, and the bridge replaces one that has ended.
  const ready = await tf.waitForReadyReason(name, 'Valid');
  await stack.temporal.workflow.getHandle(ready.status?.temporal?.workflowId ?? '').terminate();
  const { status } = await tf.untilWorkspace(name, (now) =>
    ['success', 'skipped'].includes(now.status?.drift?.checkStatus ?? ''),
  );
  return status?.drift;
}

const checksOf = async (workspace: string) =>
  (
    await stack.kube.list<TerraformRun>({ apiVersion, kind: 'TerraformRun' }, { namespace: stack.namespace })
  ).items
    .filter(({ spec }) => spec.workspaceRef.name === workspace && spec.type === 'drift_check')
    .map(({ metadata }) => metadata.name);

describe.concurrent('a drift check that is due [T13.1] [T13.2]', () => {
  it('runs once', async ({ expect }) => {
    const name = await tf.workspace(CONFIGURATION);
    await tf.ended(await tf.start(name));
    expect(await makeCheckDue(name)).toMatchObject({ checkStatus: 'success', hasDrift: false });
    expect(await checksOf(name)).toEqual([expect.stringMatching(/-drift-\d{12}$/)]);
  });

  it('is skipped, with the reason, if nothing has been applied', async ({ expect }) => {
    const name = await tf.workspace(CONFIGURATION);
    await tf.untilWorkspace(name, ({ status }) => status?.temporal !== undefined);
    expect(await makeCheckDue(name)).toMatchObject({
      checkStatus: 'skipped',
      errorMessage: 'nothing has been applied yet',
    });
    expect(await checksOf(name)).toEqual([]);
  });
});
