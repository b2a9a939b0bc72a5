/** Requests with admission disabled: an unverified request counts only if the installation allows it (T1.8). */
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import type { TerraformRun } from '../../api/terraform/schema/run.js';
import { restartDeadComponents, kill, repairStack } from '../support/stack-processes.js';
import { openStack, poll, unique } from '../support/stack.js';
import type { Stack } from '../support/stack.js';
import { iacObjects, type IacObjects } from './support/iac-objects.js';

let stack: Stack;
let iac: IacObjects;
beforeAll(async () => {
  stack = await openStack('tf-unverified', { admission: 'disabled' });
  iac = iacObjects(stack.kube, stack.namespace);
});
afterEach(repairStack);
afterAll(() => stack.close());

async function start(workspace: object, metadata: object = {}, type = 'plan_and_apply'): Promise<string> {
  const [of, name] = [unique('ws'), unique('run')];
  await iac.create('Workspace', of, {
    serviceAccountName: 'default',
    driftCheckEnabled: false,
    configuration: { files: { 'main.tf': 'resource "terraform_data" "a" {}\n' } },
    ...workspace,
  });
  await iac.create('TerraformRun', name, { workspaceRef: { name: of }, type }, metadata);
  return name;
}
const waitForPhase = async (name: string, phase: string): Promise<TerraformRun | undefined> =>
  poll(
    () => iac.get<TerraformRun>('TerraformRun', name),
    (run) => run?.status?.phase === phase,
  );
const answersOf = (run: TerraformRun | undefined) => run?.status?.answers ?? [];

it('an unsealed request record does not cancel a run, before or after it starts [T1.8]', async () => {
  const record = {
    id: 'forged',
    verb: 'cancel',
    text: 'true',
    user: 'eve',
    groups: [],
    at: '2026-11-01T00:00:00Z',
  };
  const annotations = { 'iac.drover.dev/requests': JSON.stringify([record]) };
  const name = await start({}, { annotations }, 'plan_only');
  expect((await waitForPhase(name, 'success'))?.status?.reason).toBe('Planned');
  const waiting = await start({});
  await waitForPhase(waiting, 'apply_pending');
  await iac.annotate('TerraformRun', waiting, annotations);
  await iac.event(waiting, 'Unverified');
  expect((await iac.get<TerraformRun>('TerraformRun', waiting))?.status?.phase).toBe('apply_pending');
});

it('if unverified approvals are enabled, two approvals count as two users even if their text is identical [T1.8] [T6.4]', async () => {
  await kill('bridge');
  await restartDeadComponents({ DROVER_UNVERIFIED_APPROVALS: 'true' });
  const name = await start({ approval: { quorum: 2 } });
  const digest = (await waitForPhase(name, 'apply_pending'))?.status?.planDigest?.slice(0, 12) ?? '';
  const approve = () => iac.annotate('TerraformRun', name, { 'iac.drover.dev/approve': digest });
  await approve();
  const once = await poll(
    () => iac.get<TerraformRun>('TerraformRun', name),
    (run) => answersOf(run).length === 1,
  );
  expect(once?.status?.phase).toBe('apply_pending');
  // The annotation was removed, as admission would do, so the next user can set the same value.
  expect(once?.metadata.annotations).not.toHaveProperty('iac.drover.dev/approve');
  await approve();
  const applied = await waitForPhase(name, 'applied');
  expect(answersOf(applied).map(({ user }) => user)).toEqual(['(not verified)', '(not verified)']);
});
