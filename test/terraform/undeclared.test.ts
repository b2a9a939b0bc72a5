/** Variables and targets that the configuration does not declare, with the real engine (T14.9). */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { actionAt, condition, openStack, type Stack } from '../support/stack.js';
import { active, createRecoveryHelpers, STANDBY, terraform } from './support/recoveries.js';
import { createWorkspaceHelpers, type WorkspaceHelpers } from './support/workspaces.js';

let stack: Stack;
let tf: WorkspaceHelpers;
let dr: ReturnType<typeof createRecoveryHelpers>;
beforeAll(async () => {
  stack = await openStack('tf-undeclared');
  [tf, dr] = [createWorkspaceHelpers(stack), createRecoveryHelpers(stack)];
});
afterAll(() => stack.close());

const apply = async (workspace: string, spec: object = {}) => tf.ended(await tf.start(workspace, spec));
const set = (key: string) => [{ key, value: 'true' }];
const EMERGENCY = { runMode: 'Emergency' };

describe.concurrent('an undeclared variable [T14.9]', () => {
  it('of the workspace stops a run before it destroys, but not a destroy', async () => {
    const shared = { key: 'TF_VAR_team', value: 'shop', variableType: 'environment' };
    const site = await tf.workspace(STANDBY, { variables: [...active(true), shared] });
    await apply(site);
    await tf.change('Workspace', site, { variables: set('activ') });
    const { reason, message } = await apply(site);
    expect([reason, message]).toEqual(['InvalidVariable', expect.stringContaining('did you mean "active"')]);
    expect(await dr.listResources(site)).toEqual(['db', 'net']);
    expect(await apply(site, { isDestroy: true })).toMatchObject({ phase: 'applied', changesDestroy: 2 });
  });

  it('of an action stops a Planned run, and fails an Emergency run that builds only what was pending', async () => {
    const site = await tf.workspace(STANDBY);
    const action = terraform(site, { variables: set('failover') });
    const planned = await stack.ended(await dr.start([action]));
    expect(planned.status?.message).toContain('"failover" of the run or action (it declares active)');
    expect(await dr.listResources(site)).toEqual([]);
    const urgent = await stack.ended(await dr.start([action], EMERGENCY));
    expect(actionAt(urgent, 0, 0, 0)).toMatchObject({ phase: 'Failed', reason: 'UndeclaredVariable' });
    expect(await dr.listResources(site)).toEqual(['net']);
  });

  it('of an action refuses a Planned run before its earlier steps [O5.21]', async () => {
    const site = await tf.workspace(STANDBY);
    await tf.untilWorkspace(site, (now) => condition(now, 'Ready')?.status === 'True');
    const actions = [
      { name: 'first', type: 'Wait', wait: { duration: '1ms' } },
      terraform(site, { variables: set('failover') }),
    ];
    await stack.simplePlan('checked', actions, { plan: { readiness: undefined } });
    const { status } = await stack.ended(await stack.execute('checked'));
    expect([status?.reason, status?.message]).toEqual(['Refused', expect.stringContaining('"failover"')]);
  });

  it('that is surplus does not stop an Emergency run, nor its repetition, and is not kept', async () => {
    const site = await tf.workspace(STANDBY, { variables: set('team') });
    const action = terraform(site, { variables: [...active(true), ...set('region')] });
    const ended = await dr.run([action], EMERGENCY);
    expect(actionAt(ended, 0, 0, 0)?.reason).toBe('UndeclaredVariable');
    expect(await tf.event(ended.metadata.name, 'UndeclaredVariable')).toContain('"region"');
    expect(await dr.listResources(site)).toEqual(['db', 'net']);
    await dr.run([action], EMERGENCY);
    const kept = await tf.untilWorkspace(site, ({ status }) => status?.keptVariables !== undefined);
    expect(kept.status?.keptVariables).toMatchObject([{ key: 'active' }]);
  });

  it('of the workspace fails an Emergency action that has no variables and builds nothing', async () => {
    const site = await tf.workspace(STANDBY.replace(/.*"net".*/, ''), { variables: set('activ') });
    const ended = await stack.ended(await dr.start([terraform(site)], EMERGENCY));
    expect(actionAt(ended, 0, 0, 0)).toMatchObject({ phase: 'Failed', reason: 'UndeclaredVariable' });
  });

  it('of a run is one that no block of a generated configuration reads', async () => {
    const generated = { outputs: [{ name: 'text', value: '${var.text}' }] };
    const site = await tf.workspace('', { configuration: { generated } });
    expect((await apply(site, { variables: set('text') })).phase).toBe('applied');
    expect((await apply(site, { variables: [...set('text'), ...set('tex')] })).reason).toBe(
      'InvalidVariable',
    );
  });
});

it("a user's target must be in the configuration or in the state [T14.9]", async () => {
  const site = await tf.workspace(`${STANDBY}resource "terraform_data" "old" {}`);
  expect((await apply(site, { targets: ['terraform_data.nett'] })).reason).toBe('InvalidConfiguration');
  await apply(site);
  await tf.change('Workspace', site, { configuration: { files: { 'main.tf': STANDBY } } });
  await apply(site, { targets: ['terraform_data.old'] });
  expect(await dr.listResources(site)).toEqual(['net']);
});
