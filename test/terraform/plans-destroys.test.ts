/** A Terraform action and its undo destroy only what the action created or names, with the real engine (T14.10). */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { DRPlanExecution } from '../../api/plan/types.js';
import { actionAt, condition, openStack, type Stack } from '../support/stack.js';
import { active, createRecoveryHelpers, failover, STANDBY, terraform } from './support/recoveries.js';
import { createWorkspaceHelpers, type WorkspaceHelpers } from './support/workspaces.js';

let stack: Stack;
let tf: WorkspaceHelpers;
let dr: ReturnType<typeof createRecoveryHelpers>;
beforeAll(async () => {
  stack = await openStack('tf-destroys');
  [tf, dr] = [createWorkspaceHelpers(stack), createRecoveryHelpers(stack)];
});
afterAll(() => stack.close());

const EMERGENCY = { runMode: 'Emergency', reason: 'the site is down' };
const resource = (name: string, body = '') => `resource "terraform_data" "${name}" {\n${body}\n}\n`;
const DNS = resource('dns', 'triggers_replace = var.active');
const risk = (site: string, name: string) => `DestroysResource:${site}/terraform_data.${name}`;
const first = (execution: DRPlanExecution) => actionAt(execution, 0, 0, 0);
const apply = async (site: string, spec = {}) => tf.ended(await tf.start(site, spec));
const configure = (site: string, text: string) =>
  tf.change('Workspace', site, { configuration: { files: { 'main.tf': text } } });

/** A workspace that has applied one configuration, and now has another. */
async function createSite(applied: string, pending = applied, spec = {}) {
  const site = await tf.workspace(applied, spec);
  expect((await apply(site)).phase).toBe('applied');
  await configure(site, pending);
  return site;
}

describe.concurrent('a destroy that is pending without the action [T14.10]', { timeout: 360_000 }, () => {
  it('fails a Planned run before the apply, until each address is accepted', async () => {
    const site = await createSite(
      STANDBY + DNS + resource('orders') + resource('disk', 'triggers_replace = 1'),
      STANDBY + DNS + resource('disk', 'triggers_replace = 2'),
    );
    const before = await dr.readIds(site);
    const refused = first(await stack.ended(await dr.start([failover(site)])));
    expect(refused).toMatchObject({ phase: 'Failed', reason: 'DestroysResource', effect: 'None' });
    expect(refused.outputs.unaccepted).toEqual([risk(site, 'disk'), risk(site, 'orders')]);
    expect(await dr.readIds(site)).toEqual(before);
    const action = { ...failover(site), accept: [risk(site, 'disk')] };
    await dr.run([action], { accept: [risk(site, 'orders')] });
    expect(await dr.listResources(site)).toEqual(['db', 'disk', 'dns', 'net']);
  });

  it('stays pending in an Emergency run, which applies the rest and has its outputs', async () => {
    const rest = `${STANDBY}${DNS}output "where" { value = "\${var.active}-\${terraform_data.net.id}" }\noutput "on" { value = var.active }\n`;
    const site = await createSite(rest + resource('orders'), rest, { maxAutoDestroy: 1 });
    const before = await dr.readIds(site);
    const action = first(await dr.run([failover(site)], EMERGENCY));
    expect(action).toMatchObject({
      reason: 'DestroysResource',
      message: expect.stringContaining('(terraform_data.orders) was left pending'),
      outputs: { unaccepted: [risk(site, 'orders')], tf: { on: 'true', where: `true-${before.net}` } },
    });
    const after = await dr.readIds(site);
    expect(after).toMatchObject({ orders: before.orders, db: expect.any(String) });
    expect(after.dns).not.toBe(before.dns);
  });

  it('holds back what depends on it, and an Emergency run owes the action only if the standby does', async () => {
    const text = (version: number, standby = STANDBY) =>
      standby +
      resource('disk', `triggers_replace = ${version}`) +
      resource('mount', 'input = terraform_data.disk.id');
    const needsDisk = STANDBY.replace(
      '{ count = var.active ? 1 : 0 }',
      '{\ncount = var.active ? 1 : 0\ninput = terraform_data.disk.id\n}',
    );
    const [site, tied] = await Promise.all([
      createSite(text(1), text(2)),
      createSite(text(1, needsDisk), text(2, needsDisk)),
    ]);
    const [before, tiedBefore] = [await dr.readIds(site), await dr.readIds(tied)];
    expect(first(await dr.run([failover(site)], EMERGENCY)).message).toContain('terraform_data.mount');
    expect(await dr.readIds(site)).toEqual({ ...before, db: expect.any(String) });
    expect(first(await stack.ended(await dr.start([failover(tied)], EMERGENCY)))).toMatchObject({
      phase: 'Skipped',
      reason: 'ToleratedInEmergency',
      outputs: { unaccepted: [risk(tied, 'disk')] },
    });
    expect(await dr.readIds(tied)).toEqual(tiedBefore);
  });

  it('is reported by a drill, and has the consent of maxAutoDestroy', async () => {
    const site = await createSite(STANDBY + resource('orders'), STANDBY);
    expect(
      first(
        await dr.run(
          [failover(site)],
          { runMode: 'Drill' },
          { plan: { drill: { fence: {}, default: 'Run' } } },
        ),
      ).reason,
    ).toBe('DestroysResource');
    await tf.change('Workspace', site, { maxAutoDestroy: 1 });
    await dr.run([failover(site)]);
    expect(await dr.listResources(site)).toEqual(['db', 'net']);
  });

  it('has the consent of a user who approves the plan', async () => {
    const site = await createSite(STANDBY + resource('orders'), STANDBY);
    await tf.change('Workspace', site, { autoApply: false });
    const over = await dr.start([failover(site)]);
    const waiting = await stack.until(over, (now) => first(now)?.outputs?.run?.phase === 'apply_pending');
    await dr.cli('tf', 'approve', first(waiting).outputs.run.name, '--yes');
    await dr.succeeded(over);
    expect(await dr.listResources(site)).toEqual(['db', 'net']);
  });
});

describe.concurrent('a destroy that needs no consent [T14.10]', { timeout: 360_000 }, () => {
  it('is one that the variables cause, also if the failover has not kept them', async () => {
    const site = await createSite(STANDBY + DNS + resource('notify', 'triggers_replace = timestamp()'));
    await dr.run([terraform(site, { variables: active(true), keepVariables: false })]);
    await dr.run([terraform(site, { variables: active(false) })]);
    expect(await dr.listResources(site)).toEqual(['dns', 'net', 'notify']);
  });

  it('is one that the new outputs of an earlier action cause', async () => {
    const net = await tf.workspace(`${STANDBY}output "db" { value = var.active }`, { outputsSharing: 'all' });
    await apply(net);
    const text = resource('dns', 'triggers_replace = data.terraform_remote_state.net.outputs.db');
    const app = await createSite(text, text, { remoteData: [{ dataName: 'net', sourceWorkspace: net }] });
    const before = await dr.readIds(app);
    await dr.run([failover(net), terraform(app)]);
    expect((await dr.readIds(app)).dns).not.toBe(before.dns);
  });
});

describe.concurrent('undo: Destroy [T14.10]', { timeout: 360_000 }, () => {
  const build = (site: string) => terraform(site, { variables: active(true), undo: 'Destroy' });

  it('of a rollback leaves older resources', async () => {
    const site = await createSite(STANDBY + resource('backups', 'lifecycle { prevent_destroy = true }'));
    const before = await dr.readIds(site);
    const fails = {
      name: 'check',
      type: 'Wait',
      timeout: '1s',
      wait: { for: { apiVersion: 'v1', kind: 'ConfigMap', name: 'none' }, condition: 'object != null' },
    };
    const ended = await stack.ended(
      await dr.start([build(site), fails], {}, { plan: { onFailure: 'Rollback' } }),
    );
    expect(condition(ended, 'RolledBack')?.status).toBe('True');
    expect(await dr.readIds(site)).toEqual(before);
    expect((await apply(site)).phase).toBe('planned_and_finished');
  });

  it('fails for a resource that depends on what it destroys, and lists one that the action replaced', async () => {
    const site = await createSite(STANDBY + DNS);
    const over = await dr.run([build(site)]);
    await configure(site, STANDBY + DNS + resource('copy', 'input = terraform_data.db[*].id'));
    await apply(site);
    expect(first(await stack.ended(await stack.revert(over)))).toMatchObject({
      phase: 'Failed',
      outputs: { unaccepted: [risk(site, 'copy')] },
    });
    expect(await dr.listResources(site)).toEqual(['copy', 'db', 'dns', 'net']);
    const revert = await dr.revert(over, { accept: [risk(site, 'copy')] });
    expect(await dr.listResources(site)).toEqual(['dns', 'net']);
    expect(first(revert).message).toContain("not undone: the action's change of terraform_data.dns");
  });

  it('destroys more than the status lists only if the action has built the whole state, or with consent', async () => {
    const many = `variable "active" { default = false }\n${resource('node', 'count = var.active ? 201 : 0')}`;
    const [own, shared] = [await tf.workspace(many), await createSite(many + resource('backups'))];
    const [whole, part] = await Promise.all([dr.run([build(own)]), dr.run([build(shared)])]);
    expect(condition(await dr.revert(whole), 'FullyReverted')?.status).toBe('True');
    expect(await dr.listResources(own)).toEqual([]);
    const undo = first(await dr.revert(part));
    const unaccepted = undo?.outputs?.unaccepted ?? [];
    expect([undo?.reason, unaccepted.length]).toEqual(['NotFullyReverted', 2]);
    await dr.revert(part, { accept: unaccepted.filter((entry) => entry.includes('node')) });
    expect(await dr.listResources(shared)).toEqual(['backups']);
  });
});
