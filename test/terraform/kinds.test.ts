/** What the Terraform CRDs accept and reject on a real API server. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { TERRAFORM_GROUP } from '../../api/terraform/kind-names.js';
import type { TERRAFORM_KIND_NAMES } from '../../api/terraform/kind-names.js';
import type { KubeObject } from '../../kube/object.js';
import { openStack, unique } from '../support/stack.js';
import type { Stack } from '../support/stack.js';

type Kind = keyof typeof TERRAFORM_KIND_NAMES;

let stack: Stack;

beforeAll(async () => {
  // Other tests cover the checks that admission and the bridge add.
  stack = await openStack('terraform-kinds', { admission: 'disabled' });
});
afterAll(() => stack.close());

const create = (kind: Kind, spec: object): Promise<KubeObject> =>
  stack.kube.create({
    apiVersion: `${TERRAFORM_GROUP}/v1alpha1`,
    kind,
    metadata: { name: unique('x'), namespace: stack.namespace },
    spec,
  });
/** Defaults that the CRDs apply. */
const DEFAULTS: Partial<Record<Kind, object>> = {
  Workspace: { engine: 'terraform' },
  TerraformRun: { type: 'plan_and_apply' },
};
const CONFIGURATION = { files: { 'main.tf': 'resource "terraform_data" "a" {}\n' } };
const workspace = (more: object = {}) => ({ configuration: CONFIGURATION, ...more });
const run = (more: object = {}) => ({ workspaceRef: { name: 'app' }, ...more });
const archive = (url: string) => ({ configuration: { archive: { url, sha256: 'a'.repeat(64) } } });

describe('the CRDs accept', () => {
  it.each<[string, Kind, object]>([
    ['the smallest workspace', 'Workspace', workspace()],
    [
      'a workspace with many optional fields',
      'Workspace',
      workspace({
        engine: 'opentofu',
        terraformVersion: '1.12.6',
        workdir: 'live/eu',
        variables: [
          { key: 'size', value: '{ a = 1 }', valueFormat: 'hcl' },
          {
            key: 'AWS_REGION',
            valueFrom: { configMapKeyRef: { name: 'aws', key: 'region' } },
            variableType: 'environment',
          },
          { key: 'token', valueFrom: { secretKeyRef: { name: 'aws', key: 'token' } } },
        ],
        serviceAccountName: 'infra',
        executionMode: 'agent',
        agentPool: 'eu',
        approval: { approvers: { groups: ['leads'] }, quorum: 2, excludeRequester: true, timeout: '72h' },
        outputsSharing: 'specific',
        outputsAllowed: ['shop/app'],
        remoteData: [{ dataName: 'network', sourceWorkspace: 'base/network' }],
        runTasks: [{ name: 'cost', stages: ['post_plan', 'pre_apply'], enforcementLevel: 'mandatory' }],
        notifications: [{ name: 'chat', events: ['attention_required'] }],
        driftCheckStartTime: '22:00',
        driftCheckEndTime: '06:00:00',
        driftCheckTimeZone: 'Asia/Shanghai',
      }),
    ],
    ['an archive URL with a custom port', 'Workspace', archive('https://files.example.com:8443/app.tgz')],
    ['the smallest run', 'TerraformRun', run()],
    [
      'a plan-only run with its own configuration',
      'TerraformRun',
      run({ type: 'plan_only', configuration: CONFIGURATION }),
    ],
    [
      'a target with a for_each key',
      'TerraformRun',
      run({ targets: ['module.a["x y"].terraform_data.b[0]'] }),
    ],
    [
      'a run task',
      'RunTask',
      { endpointUrl: 'https://tasks.example.com/cost', hmacKeySecretRef: { name: 'cost', key: 'hmac' } },
    ],
    [
      'a trigger from another namespace',
      'RunTrigger',
      { source: { name: 'network', namespace: 'base' }, target: { name: 'app' } },
    ],
    [
      'a chat notification target',
      'NotificationTarget',
      { notificationType: 'lark_robot', endpointUrlFrom: { name: 'chat', key: 'url' } },
    ],
  ])('%s', async (_, kind, spec) => {
    // No accepted field is pruned.
    expect((await create(kind, spec)).spec).toEqual({ ...DEFAULTS[kind], ...spec });
  });
});

describe('the CRDs reject, with a helpful message,', () => {
  it.each<[string, Kind, object, RegExp]>([
    [
      'a configuration with no source',
      'Workspace',
      workspace({ configuration: {} }),
      /exactly one of files, configMapRef, git, archive and generated/,
    ],
    [
      'a configuration with two sources',
      'Workspace',
      workspace({ configuration: { ...CONFIGURATION, configMapRef: { name: 'x' } } }),
      /exactly one of files, configMapRef, git, archive and generated/,
    ],
    [
      'a repository over plain http',
      'Workspace',
      workspace({ configuration: { git: { url: 'http://example.com/a', ref: 'main' } } }),
      /spec\.configuration\.git\.url.*https/,
    ],
    [
      'a git ref that is a command-line option',
      'Workspace',
      workspace({ configuration: { git: { url: 'https://example.com/a', ref: '--upload-pack=x' } } }),
      /spec\.configuration\.git\.ref/,
    ],
    [
      'a password in a URL',
      'Workspace',
      archive('https://me:secret@example.com/a.tgz'),
      /spec\.configuration\.archive\.url/,
    ],
    [
      'an unknown engine',
      'Workspace',
      workspace({ engine: 'pulumi' }),
      /spec\.engine: Unsupported value: "pulumi": supported values: "terraform", "opentofu"/,
    ],
    ['a range of versions', 'Workspace', workspace({ terraformVersion: '~> 1.5' }), /spec\.terraformVersion/],
    ['a workdir outside the configuration', 'Workspace', workspace({ workdir: '../other' }), /spec\.workdir/],
    ['an invalid duration', 'Workspace', workspace({ planTimeout: 'soon' }), /spec\.planTimeout/],
    [
      'an excessive approval timeout',
      'Workspace',
      workspace({ approval: { timeout: '721h' } }),
      /spec\.approval\.timeout.*at most 720h/,
    ],
    [
      'a variable with no value',
      'Workspace',
      workspace({ variables: [{ key: 'a' }] }),
      /spec\.variables\[0\].*exactly one of value and valueFrom/,
    ],
    [
      'a variable with two sources',
      'Workspace',
      workspace({
        variables: [
          {
            key: 'a',
            valueFrom: { secretKeyRef: { name: 'a', key: 'a' }, configMapKeyRef: { name: 'a', key: 'a' } },
          },
        ],
      }),
      /exactly one of secretKeyRef and configMapKeyRef/,
    ],
    [
      'an HCL expression in an environment variable',
      'Workspace',
      workspace({ variables: [{ key: 'A', value: '1', variableType: 'environment', valueFormat: 'hcl' }] }),
      /only for terraform variables/,
    ],
    [
      'agentPool without executionMode agent',
      'Workspace',
      workspace({ agentPool: 'eu' }),
      /agentPool is required for executionMode agent, and not allowed otherwise/,
    ],
    [
      'executionMode agent without agentPool',
      'Workspace',
      workspace({ executionMode: 'agent' }),
      /agentPool is required for executionMode agent/,
    ],
    [
      'job without executionMode k8s',
      'Workspace',
      workspace({ job: { image: 'x' } }),
      /job is required for executionMode k8s, and not allowed otherwise/,
    ],
    [
      'autoApply in a plan-only workspace',
      'Workspace',
      workspace({ planOnly: true, autoApply: true }),
      /planOnly and autoApply are mutually exclusive/,
    ],
    [
      'outputsAllowed without outputsSharing specific',
      'Workspace',
      workspace({ outputsAllowed: ['a'] }),
      /outputsAllowed requires outputsSharing specific/,
    ],
    [
      'an unknown run task stage',
      'Workspace',
      workspace({ runTasks: [{ name: 'a', stages: ['pre_destroy'] }] }),
      /stages\[0\]: Unsupported value: "pre_destroy"/,
    ],
    [
      'an unknown notification event',
      'Workspace',
      workspace({ notifications: [{ name: 'a', events: ['all'] }] }),
      /events\[0\]: Unsupported value: "all"/,
    ],
    [
      'an empty drift check window',
      'Workspace',
      workspace({ driftCheckStartTime: '07:00', driftCheckEndTime: '07:00' }),
      /must differ, or the window is empty/,
    ],
    [
      'an invalid time of day',
      'Workspace',
      workspace({ driftCheckStartTime: '24:00' }),
      /spec\.driftCheckStartTime/,
    ],
    [
      'a drift check interval that is too short',
      'Workspace',
      workspace({ driftCheckInterval: 5 }),
      /spec\.driftCheckInterval.*greater than or equal to 15/,
    ],
    ['an unknown run type', 'TerraformRun', run({ type: 'apply' }), /spec\.type: Unsupported value: "apply"/],
    [
      'a run that would apply its own configuration',
      'TerraformRun',
      run({ configuration: CONFIGURATION }),
      /configuration is only for type plan_only/,
    ],
    [
      'autoApply enabled on a run',
      'TerraformRun',
      run({ autoApply: true }),
      /autoApply can only be false here/,
    ],
    [
      'a reconcile run that only plans',
      'TerraformRun',
      run({ reconcile: true, type: 'plan_only' }),
      /reconcile requires type plan_and_apply/,
    ],
    [
      'a target that is a command-line option',
      'TerraformRun',
      run({ targets: ['-destroy'] }),
      /spec\.targets\[0\]/,
    ],
    [
      '101 targets',
      'TerraformRun',
      run({ targets: Array.from({ length: 101 }, (_, i) => `terraform_data.a[${i}]`) }),
      /spec\.targets: Too many: 101: must have at most 100 items/,
    ],
    [
      'a task URL with an unsupported scheme',
      'RunTask',
      { endpointUrl: 'ftp://example.com' },
      /spec\.endpointUrl/,
    ],
    [
      'an excessive maxRunSeconds',
      'RunTask',
      { endpointUrl: 'https://example.com', maxRunSeconds: 86_400 },
      /spec\.maxRunSeconds.*less than or equal to 3600/,
    ],
    [
      'an unknown trigger condition',
      'RunTrigger',
      { source: { name: 'a' }, target: { name: 'b' }, triggerCondition: 'always' },
      /Unsupported value: "always"/,
    ],
    [
      'a notification target without a URL',
      'NotificationTarget',
      { notificationType: 'webhook' },
      /exactly one of endpointUrl and endpointUrlFrom/,
    ],
    [
      'custom headers for a chat bot',
      'NotificationTarget',
      { notificationType: 'lark_robot', endpointUrl: 'https://example.com', customHeaders: { a: 'b' } },
      /customHeaders is only for webhooks/,
    ],
  ])('%s', async (_, kind, spec, message) => {
    const refused = await create(kind, spec).then(
      () => 'accepted',
      (error: unknown) => String(error),
    );
    expect(refused).toMatch(/is invalid/);
    expect(refused).toMatch(message);
  });

  it("a change to a run's spec", async () => {
    const { metadata } = await create('TerraformRun', run());
    const key = {
      apiVersion: `${TERRAFORM_GROUP}/v1alpha1`,
      kind: 'TerraformRun',
      namespace: stack.namespace,
      name: metadata.name,
    };
    await expect(stack.kube.patch(key, { spec: { isDestroy: true } }, { kind: 'merge' })).rejects.toThrow(
      /spec of a run cannot be changed; create a new run/,
    );
  });
});
