/**
 * Terraform actions on the real stack and engine: a plan creates a run, waits for it, and destroys its resources on
 * revert.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { ANNOTATIONS, API_VERSION, GROUP } from '../../api/core/group.js';
import type { Action, DRPlanExecution, TerraformAction } from '../../api/plan/types.js';
import { policyFor } from '../../api/plan/policy.js';
import { takeSnapshot } from '../../api/plan/snapshot/snapshot.js';
import { TERRAFORM_GROUP } from '../../api/terraform/kind-names.js';
import type { TerraformRun } from '../../api/terraform/schema/run.js';
import type { Workspace, WorkspaceSpec } from '../../api/terraform/schema/workspace.js';
import { createEgressPolicy } from '../../activities/core/egress.js';
import { preflight } from '../../activities/plan/preflight/preflight.js';
import { grant } from '../support/accounts.js';
import { startRecorder } from '../support/recorder.js';
import type { Recorder } from '../support/recorder.js';
import { servers } from '../support/servers.js';
import { actionAt, condition, http, openStack, poll, unique } from '../support/stack.js';
import type { Stack } from '../support/stack.js';
import { iacObjects, type IacObjects } from './support/iac-objects.js';

let stack: Stack;
let recorder: Recorder;
let iac: IacObjects;
beforeAll(async () => {
  [stack, recorder] = await Promise.all([openStack('tf-action'), startRecorder()]);
  iac = iacObjects(stack.kube, stack.namespace);
});
afterAll(async () => {
  await recorder.close();
  await stack.close();
});

const SITE = `
variable "site" { type = string }
variable "key" {
  type      = string
  default   = "canary"
  sensitive = true
}
resource "terraform_data" "site" {
  input = var.site
}
output "endpoint" { value = "db.\${terraform_data.site.output}.example" }
output "size" { value = 3 }
output "key" {
  value     = var.key
  sensitive = true
}
`;
/** A configuration that takes `seconds` to apply. */
const slowSite = (seconds: number): string =>
  `resource "terraform_data" "site" {\n  provisioner "local-exec" { command = "sleep ${seconds}" }\n}\n`;

async function workspace(spec: Partial<WorkspaceSpec> = {}, text = SITE): Promise<string> {
  const name = unique('ws');
  await iac.create('Workspace', name, {
    serviceAccountName: 'default',
    driftCheckEnabled: false,
    autoApply: true,
    configuration: { files: { 'main.tf': text } },
    ...spec,
  });
  return name;
}

const terraformAction = (
  of: string,
  block: Partial<TerraformAction> = {},
  more: Partial<Action> = {},
): Action => ({
  name: 'site',
  type: 'Terraform',
  terraform: { workspaceRef: { name: of }, ...block },
  ...more,
});
/** Creates a plan with these actions and executes it. */
async function execute(actions: Action[], spec: object = {}, more: object = {}): Promise<DRPlanExecution> {
  const name = unique('plan');
  await stack.simplePlan(name, actions, more);
  return stack.execute(name, spec);
}

const site = (execution: DRPlanExecution) => actionAt(execution, 0, 0, 0);
const run = async (name: string): Promise<TerraformRun | undefined> =>
  iac.get<TerraformRun>('TerraformRun', name);
/** Waits until the action's outputs name its run, and returns that run. */
async function waitForRun(execution: DRPlanExecution): Promise<TerraformRun> {
  const seen = await stack.until(execution, (now) => site(now)?.outputs?.run !== undefined);
  const found = await run(site(seen)?.outputs?.run?.name ?? '');
  if (found === undefined) throw new Error("the run in the action's outputs does not exist");
  return found;
}
const waitForPhase = (name: string, phase: string): Promise<TerraformRun | undefined> =>
  poll(
    () => run(name),
    (now) => now?.status?.phase === phase,
  );
const waitForMessage = (execution: DRPlanExecution, text: string): Promise<DRPlanExecution> =>
  stack.until(execution, (now) => site(now)?.message?.includes(text) === true);
const getResourceCount = async (of: string): Promise<number | undefined> =>
  (await iac.get<Workspace>('Workspace', of))?.status?.stateVersion?.resourceCount;
const cancel = (execution: DRPlanExecution) =>
  stack.kube.patch(
    {
      apiVersion: API_VERSION,
      kind: 'DRPlanExecution',
      namespace: stack.namespace,
      name: execution.metadata.name,
    },
    { metadata: { annotations: { [ANNOTATIONS.cancel]: 'true' } } },
    { kind: 'merge' },
  );
const answer = async (name: string, verb: 'approve' | 'reject'): Promise<void> => {
  const { planDigest = '' } = (await waitForPhase(name, 'apply_pending'))?.status ?? {};
  await iac.annotate('TerraformRun', name, { [`${TERRAFORM_GROUP}/${verb}`]: planDigest.slice(0, 12) });
};

describe('a site built by a Terraform action', () => {
  it('is built, passes its non-sensitive outputs to later actions, and is destroyed on revert [T14.1] [T14.3]', async () => {
    const of = await workspace();
    const path = unique('switch');
    const ended = await stack.ended(
      await execute(
        [
          terraformAction('{{ .params.which }}', {
            variables: [{ key: 'site', value: '{{ .params.site }}' }],
            undo: 'Destroy',
          }),
          http(
            'switch',
            `${recorder.url}/${path}/{{ .outputs.site.tf.endpoint }}/{{ .outputs.site.tf.size }}/{{ .outputs.site.counts.add }}/{{ .outputs.site.tf.key | default "unknown" }}`,
            { rollback: { http: { url: `${recorder.url}/${path}-back`, method: 'POST' } } },
          ),
        ],
        {},
        {
          plan: {
            globalParams: [
              { name: 'which', value: of },
              { name: 'site', value: 'north' },
            ],
          },
        },
      ),
    );
    expect(ended.status?.phase).toBe('Succeeded');
    expect(recorder.of(`/${path}/db.north.example/3/1/unknown`)).toHaveLength(1);
    const created = await waitForRun(ended);
    expect(created).toMatchObject({
      metadata: {
        ownerReferences: [{ name: ended.metadata.name, uid: ended.metadata.uid, controller: true }],
        annotations: { [`${TERRAFORM_GROUP}/requested-by`]: 'drover:admin' },
      },
      spec: { type: 'plan_and_apply', workspaceRef: { name: of } },
    });
    expect(site(ended)?.outputs).toMatchObject({
      run: { uid: created.metadata.uid, workspace: of, phase: 'applied' },
      planDigest: created.status?.planDigest,
      counts: { add: 1, change: 0, destroy: 0 },
      tf: { endpoint: 'db.north.example', size: '3' },
    });
    expect(JSON.stringify(ended)).not.toContain('canary');

    const revert = await stack.ended(await stack.revert(ended));
    expect(condition(revert, 'FullyReverted')?.status).toBe('True');
    const destroyRun = await waitForRun(revert);
    expect(destroyRun).toMatchObject({
      spec: { isDestroy: true, variables: [{ key: 'site', value: 'north' }] },
      status: { phase: 'applied', changesDestroy: 1 },
    });
    expect(recorder.effects(`/${path}-back`)).toBe(1);
    await poll(
      () => getResourceCount(of),
      (count) => count === 0,
    );
  });

  it('is kept if the only action has no undo, and the revert reports that [T14.3]', async () => {
    const of = await workspace();
    const variables = [{ key: 'site', value: 'south' }];
    const ended = await stack.ended(await execute([terraformAction(of, { variables })]));
    const revert = await stack.ended(await stack.revert(ended));
    expect(site(revert)).toMatchObject({ phase: 'Skipped', reason: 'UndoNone' });
    expect(condition(revert, 'FullyReverted')?.status).toBe('False');
    expect(await getResourceCount(of)).toBe(1);
    // Applying the same configuration again changes nothing, so there is nothing to undo.
    const again = await stack.ended(
      await execute([terraformAction(of, { variables, undo: 'Destroy' })], { rerun: 'Allowed' }),
    );
    expect(site(again)).toMatchObject({
      phase: 'Succeeded',
      outputs: { run: { phase: 'planned_and_finished' } },
    });
    const none = await stack.ended(await stack.revert(again));
    expect(site(none)).toMatchObject({ phase: 'Skipped', reason: 'NothingToUndo' });
    expect(await getResourceCount(of)).toBe(1);
  });

  describe('after a fence [T14.3] [S16.8]', () => {
    async function fenceAndBuild(block: Partial<TerraformAction>) {
      const [of, path] = [await workspace(), `/${unique('unfence')}`];
      const fence = http('fence', `${recorder.url}/fence`, {
        rollback: { http: { url: recorder.url + path, method: 'POST' } },
      });
      const build = terraformAction(of, { variables: [{ key: 'site', value: 'east' }], ...block });
      const ended = await stack.ended(await execute([fence, build]));
      expect(ended.status?.phase).toBe('Succeeded');
      const revert = async (spec = {}) => stack.ended(await stack.revert(ended, spec));
      return { of, revert, countUnfences: () => recorder.of(path).length };
    }

    it('stops a revert if the action omits its undo, until that is accepted', async () => {
      const { of, revert, countUnfences } = await fenceAndBuild({});
      const { reason, unaccepted } = (await revert()).status ?? {};
      expect([reason, unaccepted]).toEqual(['NoRollback', [expect.stringMatching(/^NoRollback:.*\/site$/)]]);
      expect(countUnfences()).toBe(0);
      expect((await revert({ accept: unaccepted })).status?.phase).toBe('Succeeded');
      expect([countUnfences(), await getResourceCount(of)]).toEqual([1, 1]);
    });

    it('needs no undo with undo: None', async () => {
      const { of, revert, countUnfences } = await fenceAndBuild({ undo: 'None' });
      const reverted = await revert();
      expect(actionAt(reverted, 0, 0, 1)).toMatchObject({ phase: 'Skipped', reason: 'NothingToUndo' });
      expect(condition(reverted, 'FullyReverted')?.status).toBe('True');
      expect([countUnfences(), await getResourceCount(of)]).toEqual([1, 1]);
    });
  });

  it('is built, switched to and destroyed by the example plan [T14.1] [T14.3]', async () => {
    const { namespace } = stack;
    for (const file of ['00-setup', '40-recovery-site']) {
      const text = await readFile(`examples/terraform/${file}.yaml`, 'utf8');
      const objects = text.split(/^---$/m).filter((object) => !/^kind: Namespace$/m.test(object));
      await stack.apply(objects.join('---\n').replaceAll('namespace: iac', `namespace: ${namespace}`));
    }
    const plan = 'move-to-recovery-site';
    await poll(
      () => stack.getPlan(plan),
      (now) => now.status?.phase === 'Ready',
    );
    const ended = await stack.ended(await stack.execute(plan));
    expect(ended.status).toMatchObject({ phase: 'Succeeded' });
    const address = { apiVersion: 'v1', kind: 'ConfigMap', namespace, name: 'database' };
    expect(await stack.kube.get(address)).toMatchObject({ data: { address: 'db.south.example' } });
    expect(site(ended)?.outputs).toMatchObject({ counts: { add: 3 }, tf: { servers: '2' } });
    const revert = await stack.ended(await stack.revert(ended));
    expect(condition(revert, 'FullyReverted')?.status).toBe('True');
    expect(await stack.kube.get(address)).toBeUndefined();
    await poll(
      () => getResourceCount('recovery-site'),
      (count) => count === 0,
    );
  });

  it('is only planned in a Drill [T14.1]', async () => {
    const of = await workspace();
    const variables = [{ key: 'site', value: 'west' }];
    const ended = await stack.ended(
      await execute(
        [terraformAction(of, { variables, undo: 'Destroy' })],
        { runMode: 'Drill' },
        { plan: { drill: { fence: {}, default: 'Run' } } },
      ),
    );
    expect(site(ended)).toMatchObject({ phase: 'Succeeded', outputs: { counts: { add: 1 } } });
    expect((await waitForRun(ended)).spec.type).toBe('plan_only');
    expect(condition(ended, 'CleanedUp')?.status).toBe('True');
    expect(await getResourceCount(of)).toBeUndefined();
  });
});

describe('a preflight', () => {
  const runPreflight = async (of: string) => {
    const actions = [terraformAction(of)];
    const plan = { metadata: { name: 'p', namespace: stack.namespace }, spec: { stages: [STAGE] } };
    const { snapshot } = takeSnapshot({
      plan,
      execution: { metadata: { name: 'e', namespace: stack.namespace }, spec: EXECUTE },
      lookup: (namespace, name) => ({ metadata: { name, namespace }, spec: { actions } }),
    });
    const [result] = await preflight({
      snapshot,
      namespace: stack.namespace,
      kube: stack.kube,
      identity: 'the test',
      policy: policyFor(stack.namespace, []),
      egress: createEgressPolicy({ never: [], apiServers: [], deny: [] }),
      signal: AbortSignal.timeout(10_000),
    });
    return result?.findings;
  };
  const STAGE = { name: 's', workflows: [{ workflowRef: { name: 'w' } }] };
  const EXECUTE = { planRef: 'p', operationType: 'Execute' as const };

  it('reports whether the workspace exists and whether the run will need approval [T14.1]', async () => {
    const of = await workspace({ autoApply: false });
    await poll(
      () => iac.get<Workspace>('Workspace', of),
      (now) =>
        now?.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') === true,
    );
    expect(await runPreflight(of)).toMatchObject([
      { level: 'ok', message: expect.stringContaining('approval') as string },
    ]);
    expect(await runPreflight('nowhere')).toMatchObject([{ level: 'problem', reason: 'WorkspaceNotFound' }]);
    const closed = await workspace({ planOnly: true, autoApply: false });
    expect(await runPreflight(closed)).toMatchObject([{ level: 'problem', reason: 'PlanOnly' }]);
  });
});

describe('a run created by an action', () => {
  it('waits for approval of its plan, names the approvers, and continues promptly once approved [T14.2]', async () => {
    const of = await workspace({
      autoApply: false,
      approval: { approvers: { users: ['drover:admin'], groups: ['infra'] }, quorum: 1 },
    });
    const started = await execute([terraformAction(of, { variables: [{ key: 'site', value: 'a' }] })]);
    const created = await waitForRun(started);
    const waiting = await waitForMessage(started, `drover tf approve ${created.metadata.name}`);
    expect(site(waiting)?.message).toContain('approval from drover:admin, group infra');
    await answer(created.metadata.name, 'approve');
    const applied = await waitForPhase(created.metadata.name, 'applied');
    const ended = await stack.ended(started);
    expect(ended.status?.phase).toBe('Succeeded');
    const lateMs =
      Date.parse(ended.status?.completionTime ?? '') - Date.parse(applied?.status?.completionTime ?? '');
    expect(lateMs).toBeLessThan(10_000);

    const rejected = await execute([terraformAction(of, { variables: [{ key: 'site', value: 'b' }] })]);
    await answer((await waitForRun(rejected)).metadata.name, 'reject');
    expect(site(await stack.ended(rejected))).toMatchObject({
      phase: 'Failed',
      reason: 'Rejected',
      effect: 'None',
      message: expect.stringContaining('rejected by drover:admin') as string,
    });
  });

  it('requires the user who requested the execution to have the permissions for the run [T14.2]', async () => {
    const of = await workspace();
    const name = unique('plan');
    await stack.simplePlan(name, [terraformAction(of, { variables: [{ key: 'site', value: 'x' }] })], {
      plan: { serviceAccountName: 'default', drill: { fence: {}, default: 'Run' } },
    });
    const { kube, namespace } = stack;
    const user = unique('user');
    const use = { apiGroups: [''], resources: ['serviceaccounts'], verbs: ['use'] };
    const rules = [
      { apiGroups: [GROUP], resources: ['drplanexecutions'], verbs: ['get', 'create', 'patch'] },
      { apiGroups: [GROUP], resources: ['drplans'], verbs: ['execute', 'drill'] },
      { apiGroups: [TERRAFORM_GROUP], resources: ['workspaces'], verbs: ['plan'] },
      use,
    ];
    await grant(kube, { namespace, name: user }, rules, { kind: 'User', name: user });
    const refused = await stack.ended(
      await kube.as({ user }).create<DRPlanExecution>({
        apiVersion: API_VERSION,
        kind: 'DRPlanExecution',
        metadata: { name: unique('run'), namespace },
        spec: { planRef: name, operationType: 'Execute' },
      }),
    );
    expect(site(refused)).toMatchObject({ phase: 'Failed', reason: 'NotAuthorized', effect: 'None' });
    expect(site(refused)?.message).toContain(`may not apply workspace "${namespace}/${of}"`);
    const drilled = await kube.as({ user }).create<DRPlanExecution>({
      apiVersion: API_VERSION,
      kind: 'DRPlanExecution',
      metadata: { name: unique('run'), namespace },
      spec: { planRef: name, operationType: 'Execute', runMode: 'Drill', rerun: 'Allowed' },
    });
    const done = await stack.ended(drilled);
    expect(done.status?.phase).toBe('Succeeded');
    expect((await waitForRun(done)).status?.requester).toBe(user);
  });

  it('fails before it starts if the workspace does not exist or a variable is invalid [T14.1]', async () => {
    const none = await stack.ended(await execute([terraformAction('nowhere')]));
    expect(site(none)).toMatchObject({ reason: 'WorkspaceNotFound', effect: 'None' });
    const of = await workspace();
    const variables = [{ key: '{{ .params.key }}', value: 'x', variableType: 'environment' as const }];
    const filled = await stack.ended(
      await execute(
        [terraformAction(of, { variables })],
        { params: [{ name: 'key', value: 'TF_LOG' }] },
        { workflow: { parameters: [{ name: 'key', default: 'site' }] } },
      ),
    );
    expect(site(filled)).toMatchObject({ phase: 'Failed', effect: 'None' });
    expect(site(filled)?.message).toContain('spec.variables[0].key: is "TF_LOG"');
  });

  it('is cancelled with the execution while waiting, but is allowed to finish while applying [T14.3]', async () => {
    const waits = await workspace({ autoApply: false }, slowSite(0));
    const waiting = await execute([terraformAction(waits)]);
    const { name } = (await waitForRun(waiting)).metadata;
    await waitForPhase(name, 'apply_pending');
    await cancel(waiting);
    expect(site(await stack.ended(waiting))).toMatchObject({ reason: 'Cancelled', effect: 'None' });
    expect(await waitForPhase(name, 'cancelled')).toMatchObject({ status: { reason: 'Cancelled' } });

    const applies = await workspace({}, slowSite(6));
    const applying = await execute([terraformAction(applies)]);
    const busy = await poll(
      async () => run((await waitForRun(applying)).metadata.name),
      (now) => now?.status?.stage === 'applying',
    );
    await cancel(applying);
    await waitForMessage(applying, 'cancelling does not interrupt an apply');
    expect((await run(busy?.metadata.name ?? ''))?.status?.phase).toBe('running');
    const ended = await stack.ended(applying);
    // Cancelling does not roll back the apply. The resources exist, and a revert can undo them.
    expect(site(ended)).toMatchObject({ phase: 'Succeeded', outputs: { run: { phase: 'applied' } } });
    expect(await getResourceCount(applies)).toBe(1);
  });

  it('fails if the outcome of the apply is unknown, and its undo waits for the reconcile run [T14.3] [T8.8]', async () => {
    const of = await workspace({}, slowSite(90));
    const started = await execute([terraformAction(of, { undo: 'Destroy' })]);
    const created = await waitForRun(started);
    await poll(
      () => run(created.metadata.name),
      (now) => now?.status?.resources?.[0]?.applyStatus === 'applying',
    );
    const folder = join(servers.dataDir, 'data', 'iac', 'ops', `${created.metadata.uid ?? ''}-apply`);
    const pids = await Promise.all(
      ['runner.lock', 'engine.json'].map(
        async (file) => (JSON.parse(await readFile(join(folder, file), 'utf8')) as { pid: number }).pid,
      ),
    );
    for (const pid of pids) process.kill(pid, 'SIGSTOP');
    onTestFinished(() => {
      for (const pid of pids) process.kill(pid, 'SIGKILL');
    });
    await iac.annotate('TerraformRun', created.metadata.name, {
      [`${TERRAFORM_GROUP}/release`]: 'the host burns',
    });
    const ended = await stack.ended(started);
    expect(site(ended)).toMatchObject({ phase: 'Failed', reason: 'ApplyUnknown', effect: 'Unknown' });

    const reconcile = `${created.metadata.name}-reconcile`;
    await waitForPhase(reconcile, 'apply_pending');
    const revert = await stack.revert(ended);
    const destroyRun = await waitForRun(revert);
    const held = await poll(
      () => run(destroyRun.metadata.name),
      (now) => now?.status?.conditions?.some(({ reason }) => reason === 'NeedsReconcile') === true,
    );
    expect(held?.status?.phase).toBe('pending');
    await waitForMessage(revert, 'a reconcile run must finish first');
    await cancel(revert);
    expect(site(await stack.ended(revert))).toMatchObject({ phase: 'Failed', reason: 'Cancelled' });
    await answer(reconcile, 'reject');
  });
});
