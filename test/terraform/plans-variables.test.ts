/** What a DR plan has applied stays in effect until its undo, with the real engine (T14.5). */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { EXIT } from '../../client/cli/core/exit-codes.js';
import { servers } from '../support/servers.js';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { actionAt, condition, openStack, unique, type Stack } from '../support/stack.js';
import { getRejectionMessage } from './support/iac-objects.js';
import { active, createRecoveryHelpers, failover, STANDBY, terraform } from './support/recoveries.js';
import { createWorkspaceHelpers, type WorkspaceHelpers } from './support/workspaces.js';

let stack: Stack;
let tf: WorkspaceHelpers;
let dr: ReturnType<typeof createRecoveryHelpers>;
beforeAll(async () => {
  stack = await openStack('tf-kept');
  [tf, dr] = [createWorkspaceHelpers(stack), createRecoveryHelpers(stack)];
});
afterAll(() => stack.close());

const apply = async (workspace: string, spec = {}) => tf.ended(await tf.start(workspace, spec));
const untilKept = (workspace: string, isKept = true) =>
  tf.untilWorkspace(workspace, ({ status }) => (status?.keptVariables !== undefined) === isKept);

describe.concurrent('kept variables [T14.5]', () => {
  it('outlive skip-all and the execution, and end with the command that the revert names', async () => {
    const site = await tf.workspace(STANDBY);
    const over = await dr.run([failover(site)]);
    await untilKept(site);
    const reverted = await dr.cli(
      'revert',
      over.metadata.name,
      '--skip-all',
      '--reason',
      'we stay',
      '--yes',
      '--watch',
    );
    const [, command = ''] =
      /drover (tf release-variables .*?) --reason TEXT/.exec(reverted.out + reverted.err) ?? [];
    expect(command, reverted.out + reverted.err).toContain('--variable active');
    await stack.kube.delete({ ...over, ...over.metadata });
    expect(await apply(site)).toMatchObject({
      phase: 'planned_and_finished',
      keptVariables: [{ key: 'active', use: 'Used', execution: over.metadata.name }],
    });
    expect((await dr.cli('tf', 'describe', `workspace/${site}`)).out).toContain(over.metadata.name);
    expect(await dr.cli(...command.split(' '), '--reason', 'done', '--yes')).toMatchObject({ code: 0 });
    await apply(site);
    expect(await dr.listResources(site)).toEqual(['net']);
  });

  it('come from the rerun of a failed action too', async () => {
    const name = unique('late');
    const folder = await mkdtemp(join(tmpdir(), 'drover-rerun-'));
    const site = await tf.workspace(`${STANDBY}\noutput "late" { value = file("${folder}/${name}") }`);
    const over = await stack.ended(await dr.start([failover(site)]));
    await writeFile(join(folder, name), 'here');
    const run = actionAt(over, 0, 0, 0)?.outputs?.run?.name ?? '';
    expect(await dr.cli('tf', 'rerun', run, '--yes')).toMatchObject({ code: 0 });
    expect(await apply(site)).toMatchObject({ phase: 'planned_and_finished' });
    expect(await dr.listResources(site)).toEqual(['db', 'net']);
    await rm(folder, { recursive: true });
  });

  it('end when a user changes the variable, also if it is changed back', async () => {
    const site = await tf.workspace(STANDBY);
    await dr.run([failover(site)]);
    await untilKept(site);
    await tf.change('Workspace', site, { variables: active(false) });
    await untilKept(site, false);
    await tf.change('Workspace', site, { variables: null });
    expect(await apply(site)).toMatchObject({ phase: 'applied', changesDestroy: 1 });
  });

  it('are not kept if the action opts out', async () => {
    const site = await tf.workspace(STANDBY);
    await dr.run([terraform(site, { variables: active(true), keepVariables: false })]);
    expect(await apply(site)).toMatchObject({ phase: 'applied', changesDestroy: 1 });
  });

  it('take the value of the later of two plans, and both are told', async () => {
    const site = await tf.workspace(STANDBY);
    const over = await dr.run([failover(site)]);
    const back = await dr.run([terraform(site, { variables: active(false) }, { rollback: terraform(site) })]);
    for (const { metadata } of [over, back])
      expect(await tf.event(metadata.name, 'VariableReplaced')).toContain('"active"');
    expect((await apply(site)).phase).toBe('planned_and_finished');
    await dr.revert(back);
    expect(await dr.listResources(site)).toEqual(['db', 'net']);
  });

  it('need an acknowledgment after a commit renames the variable, or a targeted run applies another value', async () => {
    const site = await tf.workspace(STANDBY);
    await dr.run([failover(site)]);
    const expectAck = async (why: string) => {
      const name = await tf.start(site);
      const { acknowledge } = await tf.until(name, (status) => status.acknowledge !== undefined);
      expect(acknowledge).toEqual([{ word: 'KeptVariable', why: expect.stringContaining(why) }]);
      await tf.annotate('TerraformRun', name, { 'iac.drover.dev/cancel': 'true' });
    };
    const configure = (text: string) =>
      tf.change('Workspace', site, { configuration: { files: { 'main.tf': text } } });
    await configure(STANDBY.replaceAll('active', 'enabled'));
    await expectAck('no longer declares');
    await configure(STANDBY);
    await apply(site, { variables: active(false), targets: ['terraform_data.db'] });
    await expectAck('some resources have the other value');
  });

  it('survive a rerun that fails, whose rollback would destroy the standby [S5.65]', async () => {
    const site = await tf.workspace(STANDBY);
    const name = unique('flag');
    const flag = { apiVersion: 'v1', kind: 'ConfigMap', name, namespace: stack.namespace };
    await stack.kube.create({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name, namespace: stack.namespace },
    });
    const check = {
      name: 'check',
      type: 'Wait',
      timeout: '2s',
      wait: { for: flag, condition: 'object.kind == "ConfigMap"' },
    };
    const first = await dr.succeeded(
      await dr.start([failover(site), check], {}, { plan: { onFailure: 'Rollback' } }),
    );
    await stack.kube.delete(flag);
    const second = await stack.ended(await stack.execute(first.spec.planRef, { rerun: 'Allowed' }));
    expect(JSON.stringify(second.status)).toContain('which is still in effect');
    expect(await dr.listResources(site)).toEqual(['db', 'net']);
  });

  it('come back from status after a restore of the store, which lacks them [T9.5]', async () => {
    const [site, other] = [await tf.workspace(STANDBY), await tf.workspace(STANDBY)];
    await Promise.all([apply(site), dr.run([failover(other)])]);
    const { status } = await untilKept(other);
    const { stateVersion } = (await tf.untilWorkspace(site, (now) => now.status?.stateVersion !== undefined))
      .status;
    // This is what a restore leaves: a status that is ahead of the store.
    await stack.kube.patch(
      { apiVersion: 'iac.drover.dev/v1alpha1', kind: 'Workspace', namespace: stack.namespace, name: site },
      {
        status: {
          keptVariables: status.keptVariables,
          stateVersion: { ...stateVersion, turn: 99 },
        },
      },
      { kind: 'merge', subresource: 'status' },
    );
    await tf.waitForReadyReason(site, 'StateWentBack');
    expect(await dr.cli('tf', 'resolve', site, '--reason', 'checked', '--yes')).toMatchObject({ code: 0 });
    await tf.waitForReadyReason(site, 'Valid');
    expect((await apply(site)).keptVariables).toMatchObject([{ key: 'active', use: 'Used' }]);
    expect(await dr.listResources(site)).toEqual(['db', 'net']);
  });

  it('move with an adopted state', async () => {
    const site = await tf.workspace(STANDBY);
    await dr.run([failover(site)]);
    await tf.remove(site);
    await tf.workspace(STANDBY, {}, site);
    await tf.waitForReadyReason(site, 'FormerState');
    expect(await dr.cli('tf', 'adopt', site, '--yes')).toMatchObject({ code: 0 });
    expect((await apply(site)).phase).toBe('planned_and_finished');
  });
});

describe.concurrent('a Terraform action', () => {
  it('returns the outputs without changes and in a drill, whose clean-up applies nothing [T14.1] [T14.6]', async () => {
    const site = await tf.workspace(`${STANDBY}\noutput "db" { value = "db.south" }`);
    await apply(site);
    const action = terraform(site, {}, { rollback: terraform(site, { isDestroy: true }) });
    const real = await dr.run([action]);
    expect(actionAt(real, 0, 0, 0)?.outputs?.tf).toEqual({ db: 'db.south' });
    const drill = await dr.run(
      [action],
      { runMode: 'Drill' },
      { plan: { drill: { fence: {}, default: 'Run', mayOverlap: [real.spec.planRef] } } },
    );
    expect(actionAt(drill, 0, 0, 0)?.outputs?.tf).toEqual({
      db: 'db.south',
    });
    expect(await dr.listResources(site)).toEqual(['net']);
  });

  it('of an unlinked failback asks before it applies the changes of others, unlike one of the same recovery [T14.5]', async () => {
    const [site, inner] = [await tf.workspace(STANDBY), unique('inner')];
    await stack.simplePlan(inner, [terraform(site)]);
    await dr.run([failover(site), { name: 'inner', type: 'Plan', plan: { name: inner } }]);
    const text = `${STANDBY}resource "terraform_data" "pending" {}`;
    await tf.change('Workspace', site, { configuration: { files: { 'main.tf': text } } });
    const back = await dr.start([terraform(site)]);
    const waiting = await stack.until(back, (now) =>
      /still uses variable "active"/.test(actionAt(now, 0, 0, 0)?.message ?? ''),
    );
    expect(await dr.listResources(site)).toEqual(['db', 'net']);
    const run = actionAt(waiting, 0, 0, 0)?.outputs?.run?.name ?? '';
    expect(await dr.cli('tf', 'approve', run, '--ack', 'KeptVariable', '--yes')).toMatchObject({ code: 0 });
    expect(actionAt(await dr.succeeded(back), 0, 0, 0)?.reason).toBe('KeptVariable');
  });

  it('of a failback without variables ends those of a linked failover, and fails without the link [T14.5]', async () => {
    const [site, back] = [await tf.workspace(STANDBY), unique('back')];
    await stack.simplePlan(back, [terraform(site)]);
    await dr.succeeded(await dr.start([failover(site)], {}, { plan: { reversedBy: [back] } }));
    expect(actionAt(await stack.ended(await dr.start([terraform(site)])), 0, 0, 0)).toMatchObject({
      phase: 'Failed',
      reason: 'KeptVariable',
    });
    await dr.succeeded(await stack.execute(back));
    expect(await dr.listResources(site)).toEqual(['net']);
    expect((await apply(site)).keptVariables).toBeUndefined();
  });

  it('fails for a target that the configuration does not have [T14.9]', async () => {
    const site = await tf.workspace(STANDBY);
    const { status } = await stack.ended(
      await dr.start([terraform(site, { variables: active(true), targets: ['module.standby'] })]),
    );
    expect([status?.phase, status?.message]).toEqual([
      'Failed',
      expect.stringContaining('"module.standby" is not in the configuration'),
    ]);
  });

  it('does not count a rollback as an undo if the workspace now sets the same value [T14.6]', async () => {
    const site = await tf.workspace(STANDBY);
    const over = await dr.run([failover(site)]);
    const key = {
      apiVersion: 'iac.drover.dev/v1alpha1',
      kind: 'Workspace',
      namespace: stack.namespace,
      name: site,
    };
    await stack.kube.patch(key, { spec: { variables: active(true) } }, { kind: 'merge' });
    expect(condition(await dr.revert(over), 'FullyReverted')?.status).toBe('False');
    expect(await dr.listResources(site)).toEqual(['db', 'net']);
  });

  it('lists what a targeted undo leaves [T14.6]', async () => {
    const site = await tf.workspace(
      'resource "terraform_data" "vpc" {}\nresource "terraform_data" "db" { depends_on = [terraform_data.vpc] }',
    );
    const revert = await dr.revert(
      await dr.run([terraform(site, { targets: ['terraform_data.db'], undo: 'Destroy' })]),
    );
    expect(condition(revert, 'FullyReverted')?.status).toBe('False');
    expect(actionAt(revert, 0, 0, 0)?.message).toContain('not undone: terraform_data.vpc');
  });
});

describe.concurrent('a reconcile run [T4.7] [T8.8]', () => {
  /** The provisioner kills the engine, unless the file exists. */
  async function createDyingSite(when: string) {
    const folder = await mkdtemp(join(tmpdir(), 'drover-reconcile-'));
    const mark = join(folder, 'died');
    const site = await tf.workspace(`${STANDBY}
      resource "terraform_data" "web" {
        count      = var.active ? 1 : 0
        depends_on = [terraform_data.db]
        provisioner "local-exec" {
          when    = ${when}
          command = "test -e ${mark} || { touch ${mark}; kill -9 $PPID; }"
        }
      }`);
    return { site, remove: () => rm(folder, { recursive: true }), folder };
  }
  const untilPending = (name: string) => tf.until(name, ({ phase }) => phase === 'apply_pending');

  it('has the targets and variables of a lost destroy', async ({ onTestFinished: afterwards }) => {
    const { site, remove } = await createDyingSite('destroy');
    afterwards(remove);
    await apply(site, { variables: active(true) });
    const lost = await tf.start(site, {
      isDestroy: true,
      targets: ['terraform_data.web'],
      variables: active(true),
    });
    expect((await tf.ended(lost)).phase).toBe('apply_unknown');
    const { planDigest = '', changesDestroy } = await untilPending(`${lost}-reconcile`);
    expect(changesDestroy).toBe(1);
    await tf.annotate('TerraformRun', `${lost}-reconcile`, { 'iac.drover.dev/approve': planDigest });
    await tf.ended(`${lost}-reconcile`);
    expect(await dr.listResources(site)).toEqual(['db', 'net']);
    expect(await getRejectionMessage(tf.start(site, { reconcile: true, targets: ['a.b'] }))).toContain(
      'no targets',
    );
  });

  it('of a user has the variables of the lost run, and the documented import works', async ({
    onTestFinished: afterwards,
  }) => {
    const { site, remove, folder } = await createDyingSite('create');
    afterwards(remove);
    const lost = await tf.start(site, { variables: active(true) });
    expect((await tf.ended(lost)).phase).toBe('apply_unknown');
    expect((await untilPending(`${lost}-reconcile`)).changesDestroy).toBe(0);
    await writeFile(join(folder, 'main.tf'), `${STANDBY}\nresource "terraform_data" "web" { count = 1 }`);
    const steps = await runDocumentedRecovery(stack, folder, {
      'network-x7k2p': lost,
      network: site,
      'net_vpc.a': "'terraform_data.web[0]'",
    });
    expect(steps).toContain('Import successful');
    expect(await dr.readIds(site), steps).toMatchObject({ web: 'vpc-1' });
    const { status } = await tf.untilWorkspace(
      site,
      (now) => now.status?.lock?.kind !== 'recovery' && now.status?.state !== 'needs_reconcile',
    );
    expect(status?.state).not.toBe('failed');
    expect(steps).not.toMatch(/[1-9] to destroy/);
  });
});

/** Runs the commands of the manual's section as they are written, with the reader's names. */
async function runDocumentedRecovery({ namespace }: Stack, cwd: string, names: Record<string, string>) {
  const page = await readFile('docs/terraform/troubleshooting.md', 'utf8');
  const [, block = ''] = /## Recover from an unknown apply outcome[^]*?```sh\n([^]*?)```/.exec(page) ?? [];
  const script = block.replaceAll(/network-x7k2p|network|net_vpc\.a/g, (name) => names[name] ?? name);
  const cli = `node ${resolve('bin/drover.js')} --data-dir ${servers.dataDir} -n ${namespace}`;
  // Nobody answers the prompts. A cancelled run and a plan that awaits approval have exit codes of their own.
  const prelude = `drover() { case $2 in env) ${cli} "$@";; *) ${cli} "$@" --yes || test $? = ${EXIT.waits} -o $2 = cancel;; esac; }`;
  const { stdout, stderr } = await promisify(execFile)('bash', ['-ec', `${prelude}\n${script}`], { cwd });
  return stdout + stderr;
}
