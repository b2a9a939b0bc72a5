/** Emergency runs and readiness on workspaces that others use, with the real engine and git (T14.7, T14.8). */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Action } from '../../api/plan/types.js';
import { createGitProject, openGitSite, type GitSite } from './support/git-projects.js';
import { actionAt, unique } from '../support/stack.js';
import { active, createRecoveryHelpers, failover, STANDBY, terraform } from './support/recoveries.js';

let site: GitSite;
let dr: ReturnType<typeof createRecoveryHelpers>;
beforeAll(async () => {
  site = await openGitSite('tf-emergency');
  dr = createRecoveryHelpers(site.stack);
}, 600_000);
afterAll(() => site.close());

const EMERGENCY = { runMode: 'Emergency', reason: 'the site is down' };

async function createBusyWorkspace() {
  const { tf } = site;
  const workspace = await tf.workspace(STANDBY);
  const pending = await tf.start(workspace, { autoApply: false });
  await tf.waitForProgressReason(pending, 'ApprovalRequired');
  const queued = await tf.start(workspace);
  await tf.waitForProgressReason(queued, 'Queued');
  return { workspace, pending, queued };
}

async function checkReadiness(actions: Action[]) {
  const name = unique('plan');
  await site.stack.simplePlan(name, actions, { plan: { readiness: {} } });
  const { out, err } = await dr.cli('ready', name, '--now');
  return (out + err).replaceAll(/\s+/g, ' ');
}

describe.concurrent('an Emergency run [T14.7]', () => {
  it('passes queued runs, and explain names the plan that awaits approval', async () => {
    const { workspace, pending, queued } = await createBusyWorkspace();
    expect(await checkReadiness([failover(workspace)])).toContain(`drover tf cancel ${pending}`);
    const over = await dr.start([failover(workspace)], EMERGENCY);
    await site.stack.until(over, (now) => actionAt(now, 0, 0, 0)?.outputs?.run?.isBlocked === true);
    expect((await dr.cli('explain', over.metadata.name)).out).toContain(`drover tf cancel ${pending}`);
    await site.cli('cancel', pending, '--yes');
    await dr.succeeded(over);
    expect(await site.tf.ended(queued)).toMatchObject({
      phase: 'planned_and_finished',
      keptVariables: [{ use: 'Used' }],
    });
  });

  it('has explain name that plan from two nested plans above', async () => {
    const { workspace, pending } = await createBusyWorkspace();
    const nest = async (action: Action): Promise<Action> => {
      const name = unique('inner');
      await site.stack.simplePlan(name, [action]);
      return { name, type: 'Plan', plan: { name } };
    };
    const over = await dr.start([await nest(await nest(failover(workspace)))], EMERGENCY);
    await site.stack.until(
      over,
      (now) => actionAt(now, 0, 0, 0)?.outputs?.planExecutionRef?.isBlocked === true,
    );
    expect((await dr.cli('explain', over.metadata.name)).out).toContain(`drover tf cancel ${pending}`);
    await site.cli('cancel', pending, '--yes');
    const ended = await dr.succeeded(over);
    expect(actionAt(ended, 0, 0, 0)?.outputs?.planExecutionRef).not.toHaveProperty('isBlocked');
  });

  it('with preempt discards that plan, and tells its author why', async () => {
    const { workspace, pending } = await createBusyWorkspace();
    const over = await dr.run([failover(workspace)], { ...EMERGENCY, preempt: true });
    expect(await site.tf.ended(pending)).toMatchObject({
      phase: 'cancelled',
      reason: 'Preempted',
      message: expect.stringContaining(over.metadata.name),
    });
  });
});

describe.concurrent('readiness [T14.8]', () => {
  it('warns of a missing Secret and an undeclared variable', async () => {
    const variables = [{ key: 'secret', valueFrom: { secretKeyRef: { name: 'db', key: 'value' } } }];
    const workspace = await site.tf.workspace(STANDBY, { variables, serviceAccountName: 'git' });
    await site.tf.untilWorkspace(workspace, ({ status }) => status?.temporal !== undefined);
    const text = await checkReadiness([
      terraform(workspace, { variables: [{ key: 'activ', value: 'true' }] }),
    ]);
    expect(text).toMatch(/Secret \S+\/db/);
    expect(text).toContain('does not declare variable "activ"');
  });

  it('does not count a configuration as checked before a run has fetched it', async () => {
    const project = await createGitProject(site, { 'main.tf': STANDBY });
    await site.tf.untilWorkspace(project.name, ({ status }) => status?.temporal !== undefined);
    expect(await checkReadiness([failover(project.name)])).toContain('1 not checked');
    await project.apply();
    await site.tf.untilWorkspace(
      project.name,
      ({ status }) => status?.lastFetch !== undefined && status.state === 'completed',
    );
    expect(await checkReadiness([failover(project.name)])).not.toMatch(/[1-9] not checked|Warning/);
  });

  it('warns if the newest run could not plan the branch', async () => {
    const project = await createGitProject(site, {
      'main.tf': `${STANDBY}\noutput "typo" { value = terraform_data.nets.id }`,
    });
    await site.tf.ended(await site.tf.start(project.name));
    await site.tf.untilWorkspace(project.name, ({ status }) => status?.lastFetch !== undefined);
    expect(await checkReadiness([failover(project.name)])).toContain('has failed with PlanFailed');
  });
});

it('with a silent git host, only an Emergency run uses the last apply, and asks before it destroys [T14.7]', async () => {
  const [whole, targeted] = [
    await createGitProject(site, { 'main.tf': STANDBY }),
    await createGitProject(site, { 'main.tf': STANDBY }),
  ];
  await Promise.all([whole.apply(), targeted.apply({ targets: ['terraform_data.net'] })]);
  await whole.apply({ refreshOnly: true });
  const edited = await createGitProject(
    site,
    { 'main.tf': 'resource "terraform_data" "net" {}' },
    { vcs: { paths: ['**'] } },
  );
  await edited.apply();
  expect((await site.tf.ended(await edited.push({ 'main.tf': STANDBY }))).phase).toBe('planned_and_finished');
  await site.https.close();
  await dr.run([failover(edited.name)], EMERGENCY);
  expect(await dr.listResources(edited.name)).toEqual(['db', 'net']);
  const failures = [dr.start([failover(whole.name)]), dr.start([failover(targeted.name)], EMERGENCY)];
  for (const execution of failures)
    expect((await site.stack.ended(await execution)).status?.message).toContain('FetchFailed');
  expect(await checkReadiness([failover(whole.name)])).toContain('FetchFailed');

  const over = await dr.run([failover(whole.name)], EMERGENCY);
  expect(actionAt(over, 0, 0, 0)).toMatchObject({
    reason: 'LastAppliedConfiguration',
    message: expect.stringContaining(whole.first.slice(0, 12)),
  });
  expect(await dr.listResources(whole.name)).toEqual(['db', 'net']);
  const back = await dr.start([terraform(whole.name, { variables: active(false) })], EMERGENCY);
  const waiting = await site.stack.until(
    back,
    (now) => actionAt(now, 0, 0, 0)?.outputs?.run?.phase === 'apply_pending',
  );
  expect(actionAt(waiting, 0, 0, 0)?.message).toContain('the git host is silent');
  await dr.cli('cancel', back.metadata.name, '--yes');
});
