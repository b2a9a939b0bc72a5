/** Admission of Terraform objects, as seen through the API server: invalid input, permissions and requests. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { TERRAFORM_API } from '../../api/terraform/annotations.js';
import { TERRAFORM_GROUP } from '../../api/terraform/kind-names.js';
import type { TerraformRun } from '../../api/terraform/schema/run.js';
import { grant } from '../support/accounts.js';
import type { RbacRule } from '../support/accounts.js';
import { openStack, unique } from '../support/stack.js';
import type { Stack } from '../support/stack.js';
import { iacObjects, getRejectionMessage } from './support/iac-objects.js';
import type { IacObjects } from './support/iac-objects.js';

let stack: Stack;
let admin: IacObjects;
const files = (more: Record<string, string> = {}) => ({
  configuration: { files: { 'main.tf': 'resource "terraform_data" "a" {}\n', ...more } },
});
const workspace = (more: object = {}) => ({ ...files(), serviceAccountName: 'infra', ...more });
const run = (more: object = {}) => ({ workspaceRef: { name: 'app' }, ...more });
const iac = (resources: string[], verbs: string[]): RbacRule => ({
  apiGroups: [TERRAFORM_GROUP],
  resources,
  verbs,
});
const WRITE = iac(
  ['workspaces', 'terraformruns', 'runtasks', 'runtriggers', 'notificationtargets'],
  ['get', 'create', 'patch', 'delete'],
);
const USE: RbacRule = { apiGroups: [''], resources: ['serviceaccounts'], verbs: ['use'] };

/** Creates a user with these permissions in the namespace. */
async function createUser(...rules: RbacRule[]): Promise<{ name: string; as: IacObjects }> {
  const name = unique('person');
  if (rules.length > 0)
    await grant(stack.kube, { namespace: stack.namespace, name }, rules, { kind: 'User', name });
  const as = iacObjects(stack.kube.as({ user: name, groups: ['system:authenticated'] }), stack.namespace);
  return { name, as };
}

beforeAll(async () => {
  stack = await openStack('tf-admission');
  admin = iacObjects(stack.kube, stack.namespace);
  await admin.create('Workspace', 'app', workspace());
});
afterAll(() => stack.close());

describe('invalid input is rejected with the path, the value and what is allowed', () => {
  it.each<[string, object, RegExp]>([
    [
      'a backend',
      files({ 'b.tf': 'terraform {\n  backend "s3" {}\n}\n' }),
      /spec\.configuration\.files: b\.tf, line 2: .*backend/,
    ],
    [
      'a cloud block in JSON',
      files({ 'c.tf.json': '{"terraform":[{"cloud":[{}]}]}' }),
      /spec\.configuration\.files: c\.tf\.json.*cloud/,
    ],
    [
      'encryption',
      files({ 'e.tofu': 'terraform {\n encryption {}\n}\n' }),
      /spec\.configuration\.files: e\.tofu.*encryption/,
    ],
    [
      'a file outside the configuration',
      files({ '../x.tf': '' }),
      /spec\.configuration\.files: has an invalid file name "\.\.\/x\.tf"/,
    ],
    [
      'a reserved variable name',
      { variables: [{ key: 'TF_CLI_ARGS_plan', value: '-x', variableType: 'environment' }] },
      /spec\.variables\[0\]\.key: is "TF_CLI_ARGS_plan".*the reserved names are/,
    ],
    [
      'an unknown time zone',
      { driftCheckTimeZone: 'Mars/Olympus' },
      /spec\.driftCheckTimeZone: is "Mars\/Olympus"; must be a known time zone/,
    ],
    [
      'an empty drift check window',
      { driftCheckStartTime: '07:00', driftCheckEndTime: '07:00' },
      /must differ, or the window is empty/,
    ],
    [
      'an excessive plan timeout',
      { planTimeout: '25h' },
      /spec\.planTimeout: is "25h"; must be more than 0s and at most 24h/,
    ],
  ])('a workspace with %s [T1.2]', async (_, more, message) => {
    expect(await getRejectionMessage(admin.create('Workspace', unique('w'), workspace(more)))).toMatch(
      message,
    );
  });

  it('ignores blocks in comments and heredocs [T1.2] [T5.3]', async () => {
    const text =
      '# terraform { backend "s3" {} }\nlocals {\n a = <<E\nterraform {\n backend "s3" {}\n}\nE\n}\n';
    const spec = workspace(files({ 'x.tf': text }));
    expect((await admin.create<{ spec: object }>('Workspace', unique('w'), spec)).spec).toMatchObject(spec);
  });

  it('rejects a run with a missing workspace, a changed spec, or a missing or future request time [T1.3]', async () => {
    const gone = { workspaceRef: { name: 'gone' } };
    expect(await getRejectionMessage(admin.create('TerraformRun', unique('r'), gone))).toMatch(
      /spec\.workspaceRef\.name: workspace ".*\/gone" not found/,
    );
    const tracked = { annotations: { 'argocd.argoproj.io/tracking-id': 'x' } };
    expect(await getRejectionMessage(admin.create('TerraformRun', unique('r'), run(), tracked))).toMatch(
      /the run has no request time/,
    );
    const ahead = run({ requestedAt: '2999-01-01T00:00:00Z' });
    expect(await getRejectionMessage(admin.create('TerraformRun', unique('r'), ahead))).toMatch(
      /at most five minutes in the future/,
    );
    const name = unique('r');
    await admin.create('TerraformRun', name, run({ type: 'plan_only' }));
    expect(await getRejectionMessage(admin.change('TerraformRun', name, { description: 'other' }))).toMatch(
      /the spec of a run (cannot be changed|is immutable)/,
    );
  });

  it('rejects a run that would apply in a plan-only workspace [T1.3]', async () => {
    const name = unique('w');
    await admin.create('Workspace', name, workspace({ planOnly: true }));
    const spec = { workspaceRef: { name } };
    expect(await getRejectionMessage(admin.create('TerraformRun', unique('r'), spec))).toMatch(
      /spec\.type: is plan_and_apply, but .* planOnly/,
    );
  });
});

describe('permissions', () => {
  it("a run requires the verbs for its operations and use of its workspace's service account [T1.5]", async () => {
    const planner = await createUser(WRITE, USE, iac(['workspaces'], ['plan']));
    await planner.as.create('TerraformRun', unique('r'), run({ type: 'plan_only' }));
    expect(await getRejectionMessage(planner.as.create('TerraformRun', unique('r'), run()))).toMatch(
      /may not apply workspace ".*\/app".*grant the verb "apply" on workspaces\.iac\.drover\.dev\/app/,
    );
    const applier = await createUser(WRITE, iac(['workspaces'], ['plan', 'apply']));
    expect(
      await getRejectionMessage(applier.as.create('TerraformRun', unique('r'), run({ isDestroy: true }))),
    ).toMatch(/"destroy"/);
    expect(await getRejectionMessage(applier.as.create('TerraformRun', unique('r'), run()))).toMatch(
      /may not use service account ".*\/infra"/,
    );
    expect(await getRejectionMessage(applier.as.create('Workspace', unique('w'), workspace()))).toMatch(
      /service account/,
    );
    const pooled = await createUser(WRITE, USE);
    const spec = workspace({ executionMode: 'agent', agentPool: 'eu' });
    expect(await getRejectionMessage(pooled.as.create('Workspace', unique('w'), spec))).toMatch(
      /"use" on agentpools/,
    );
  });

  it('locking and unlocking each require their own verb [T1.5]', async () => {
    const name = unique('w');
    await admin.create('Workspace', name, workspace());
    const locker = await createUser(WRITE, USE, iac(['workspaces'], ['lock', 'update']));
    await locker.as.change('Workspace', name, { locked: true });
    expect(await getRejectionMessage(locker.as.change('Workspace', name, { locked: false }))).toMatch(
      /"unlock"/,
    );
  });

  it("the plan verb alone cannot read secrets through a run's own configuration or variables [T1.7]", async () => {
    const planner = await createUser(WRITE, USE, iac(['workspaces'], ['plan']));
    const own = run({ type: 'plan_only', ...files() });
    expect(await getRejectionMessage(planner.as.create('TerraformRun', unique('r'), own))).toMatch(
      /can read the secrets of its workspace: .*"update"/,
    );
    const variables = [{ key: 'AWS_PROFILE', value: 'x', variableType: 'environment' }];
    expect(
      await getRejectionMessage(
        planner.as.create('TerraformRun', unique('r'), run({ type: 'plan_only', variables })),
      ),
    ).toMatch(/secrets of its workspace/);
    const secret = [{ key: 'region', valueFrom: { secretKeyRef: { name: 'anything', key: 'password' } } }];
    expect(
      await getRejectionMessage(
        planner.as.create('TerraformRun', unique('r'), run({ type: 'plan_only', variables: secret })),
      ),
    ).toMatch(/secrets of its workspace/);
    const author = await createUser(WRITE, USE, iac(['workspaces'], ['plan', 'update']));
    await author.as.create('TerraformRun', unique('r'), own);
  });

  it('a global task needs update on all workspaces of the namespace [T1.7]', async () => {
    const spec = { endpointUrl: 'https://tasks.example.com/', isGlobal: true };
    const one = await createUser(WRITE, { ...iac(['workspaces'], ['update']), resourceNames: ['app'] });
    expect(await getRejectionMessage(one.as.create('RunTask', unique('t'), spec))).toMatch(
      /update all workspaces/,
    );
    await one.as.create('RunTask', unique('t'), { ...spec, isGlobal: false });
    const all = await createUser(WRITE, iac(['workspaces'], ['update']));
    await all.as.create('RunTask', unique('t'), spec);
  });

  it('a global target needs update on all workspaces, and setting a service account needs the use verb [T1.5] [T1.7]', async () => {
    const spec = { endpointUrl: 'https://tasks.example.com/' };
    const target = { ...spec, notificationType: 'webhook' };
    const some = await createUser(WRITE);
    expect(
      await getRejectionMessage(
        some.as.create('NotificationTarget', unique('n'), { ...target, isGlobal: true }),
      ),
    ).toMatch(/update all workspaces/);
    for (const [kind, own] of [
      ['RunTask', spec],
      ['NotificationTarget', target],
    ] as const) {
      const keyed = { ...own, serviceAccountName: 'infra' };
      expect(await getRejectionMessage(some.as.create(kind, unique('k'), keyed))).toMatch(
        /may not use service account ".*\/infra"/,
      );
      await some.as.create(kind, unique('k'), own);
    }
  });

  it('a terminating workspace cannot be given a service account that the user may not use [T1.5] [SEC2]', async () => {
    const name = unique('w');
    await admin.create('Workspace', name, workspace(), { finalizers: ['example.com/stays'] });
    await admin.delete('Workspace', name);
    const author = await createUser(WRITE, { ...USE, resourceNames: ['infra'] });
    expect(
      await getRejectionMessage(author.as.change('Workspace', name, { serviceAccountName: 'cluster-admin' })),
    ).toMatch(/may not use service account ".*\/cluster-admin"/);
    await author.as.change('Workspace', name, { lockReason: 'nobody works here' });
    const key = { apiVersion: TERRAFORM_API, kind: 'Workspace', namespace: stack.namespace, name };
    await stack.kube.patch(key, { metadata: { finalizers: null } }, { kind: 'merge' });
  });

  it('a trigger needs trigger on its source and apply on its target [T12.1]', async () => {
    const spec = { source: { name: 'app' }, target: { name: 'next' } };
    const half = await createUser(WRITE, iac(['workspaces'], ['trigger']));
    expect(await getRejectionMessage(half.as.create('RunTrigger', unique('t'), spec))).toMatch(
      /"apply" on workspaces.*\/next/,
    );
    const whole = await createUser(WRITE, iac(['workspaces'], ['trigger', 'apply']));
    const made = await whole.as.create('RunTrigger', unique('t'), spec, {
      annotations: { 'iac.drover.dev/requested-by': 'somebody' },
    });
    expect(made.metadata.annotations?.['iac.drover.dev/requested-by']).toBe(whole.name);
  });
});

it('rejects a trigger that closes a cycle, and names the cycle [T12.2]', async () => {
  const [a, b] = [unique('a'), unique('b')];
  await admin.create('RunTrigger', unique('t'), { source: { name: a }, target: { name: b }, enabled: false });
  const { namespace } = stack;
  // The cache may lag briefly.
  await expect
    .poll(
      () =>
        getRejectionMessage(
          admin.create('RunTrigger', 'closing', { source: { name: b }, target: { name: a } }),
        ).catch(async () => {
          await admin.delete('RunTrigger', 'closing');
          return '';
        }),
      { timeout: 20_000 },
    )
    .toContain(`${namespace}/${b} -> ${namespace}/${a} -> ${namespace}/${b}`);
});

describe('requests', () => {
  const records = (object: { metadata: { annotations?: Record<string, string> } }): unknown =>
    JSON.parse(object.metadata.annotations?.['iac.drover.dev/requests'] ?? '[]');

  it('a run records its real requester and drops forged annotations [T1.5]', async () => {
    const name = unique('r');
    const claims = {
      'iac.drover.dev/requested-by': 'root',
      'iac.drover.dev/requests': '[{}]',
      'iac.drover.dev/origin': '{}',
    };
    const made = await admin.create<TerraformRun>('TerraformRun', name, run({ type: 'plan_only' }), {
      annotations: claims,
    });
    expect(made.metadata.annotations?.['iac.drover.dev/requested-by']).not.toBe('root');
    expect(made.metadata.annotations?.['iac.drover.dev/origin']).toBeUndefined();
    expect(records(made)).toEqual([]);
  });

  it("are removed from the object and recorded, and a run's requester may cancel it [T1.5] [T1.8]", async () => {
    const planner = await createUser(WRITE, USE, iac(['workspaces'], ['plan']));
    const name = unique('r');
    await planner.as.create('TerraformRun', name, run({ type: 'plan_only' }));
    const other = await createUser(WRITE);
    const cancel = { 'iac.drover.dev/cancel': 'true' };
    expect(await getRejectionMessage(other.as.annotate('TerraformRun', name, cancel))).toMatch(
      /may not cancel workspace/,
    );
    // Claiming to be the requester in the same patch does not help.
    const claim = { ...cancel, 'iac.drover.dev/requested-by': other.name };
    expect(await getRejectionMessage(other.as.annotate('TerraformRun', name, claim))).toMatch(
      /may not cancel workspace/,
    );
    const asked = await planner.as.annotate('TerraformRun', name, cancel);
    expect(asked.metadata.annotations?.['iac.drover.dev/cancel']).toBeUndefined();
    expect(records(asked)).toMatchObject([{ verb: 'cancel', text: 'true', user: planner.name }]);
    // Users cannot overwrite the request record.
    const forged = await admin.annotate('TerraformRun', name, { 'iac.drover.dev/requests': '[]' });
    expect(records(forged)).toHaveLength(1);
  });

  it('are rejected with the allowed values if they are malformed or premature [T1.8] [T6.5]', async () => {
    const name = unique('r');
    await admin.create('TerraformRun', name, run());
    const ask = (verb: string, text: string) =>
      getRejectionMessage(admin.annotate('TerraformRun', name, { [`iac.drover.dev/${verb}`]: text }));
    expect(await ask('approve', 'yes')).toMatch(/iac\.drover\.dev\/approve is "yes"; expected DIGEST/);
    expect(await ask('approve', 'a1b2c3d4e5f6')).toMatch(/no plan is waiting for approval/);
    expect(await ask('cancel', 'please')).toMatch(/expected true, or interrupt/);
    expect(await ask('trigger', 'app')).toMatch(/expected NAME=on or NAME=off/);
    const early = { annotations: { 'iac.drover.dev/cancel': 'true' } };
    expect(await getRejectionMessage(admin.create('TerraformRun', unique('r'), run(), early))).toMatch(
      /create the object first/,
    );
  });

  it('on a workspace require the unlock verb [T1.5] [T1.8]', async () => {
    const unprivileged = await createUser(WRITE);
    const resolve = { 'iac.drover.dev/resolve': 'repaired' };
    expect(await getRejectionMessage(unprivileged.as.annotate('Workspace', 'app', resolve))).toMatch(
      /may not unlock workspace/,
    );
    const asked = await admin.annotate('Workspace', 'app', resolve);
    expect(records(asked)).toMatchObject([{ verb: 'resolve', text: 'repaired' }]);
  });
});
