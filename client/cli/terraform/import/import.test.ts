import { describe, expect, it } from 'vitest';
import { notificationTargetSpecSchema } from '../../../../api/terraform/schema/notification-target.js';
import { runTaskSpecSchema } from '../../../../api/terraform/schema/run-task.js';
import { runTriggerSpecSchema } from '../../../../api/terraform/schema/run-trigger.js';
import { workspaceSpecSchema } from '../../../../api/terraform/schema/workspace.js';
import { parseResponseFile } from './responses.js';
import type { ConvertOptions } from './conversion.js';
import { convertResponses } from './convert.js';

const SCHEMAS = {
  Workspace: workspaceSpecSchema,
  RunTask: runTaskSpecSchema,
  RunTrigger: runTriggerSpecSchema,
  NotificationTarget: notificationTargetSpecSchema,
};
const LARGE = '9007199254740993';

const workspaces = JSON.stringify({
  code: 200,
  data: {
    items: [
      {
        id: 1,
        workspace_id: 'ws-1',
        name: 'Network Prod',
        execution_mode: 'agent',
        agent_pool_id: 'pool-7',
        auto_apply: true,
        terraform_version: '1.11.4',
        workdir: './live/',
        is_locked: true,
        lock_reason: 'freeze',
        outputs_sharing: 'specific',
        outputs_allowed: ['ws-2'],
        drift_check_enabled: true,
        drift_check_start_time: '07:00:00',
        drift_check_end_time: '22:00:00',
        drift_check_interval: 5,
      },
      { id: 2, workspace_id: 'ws-2', name: 'app', execution_mode: 'k8s', terraform_version: '~> 1.5' },
    ],
  },
});
const rest = JSON.stringify({
  variables: [
    { workspace_id: 'ws-1', key: 'region', value: 'x', variable_type: 'terraform', value_format: 'string' },
    { workspace_id: 'ws-1', key: 'TOKEN', value: '', variable_type: 'environment', sensitive: true },
  ],
  run_tasks: [
    {
      run_task_id: 'rt-1',
      name: 'cost',
      endpoint_url: 'https://cost.example/x',
      hmac_key: '***',
      timeout_seconds: 5,
    },
  ],
  workspace_run_tasks: [
    { run_task_id: 'rt-1', workspace_id: 'ws-1', stage: 'pre_plan', enforcement_level: 'advisory' },
    { run_task_id: 'rt-1', workspace_id: 'ws-1', stage: 'post_plan', enforcement_level: 'mandatory' },
    { run_task_id: 'rt-9', workspace_id: 'ws-1', stage: 'post_plan', enforcement_level: 'mandatory' },
  ],
  notifications: [
    {
      notification_id: 'n-1',
      name: 'hook',
      notification_type: 'webhook',
      endpoint_url: 'https://hook.example',
    },
  ],
  workspace_notifications: [
    { notification_id: 'n-1', workspace_id: 'ws-2', events: 'task_completed,task_failed' },
  ],
  triggers: [
    {
      source_workspace_id: 'ws-1',
      target_workspace_id: 'ws-2',
      trigger_condition: 'apply_success',
      enabled: false,
    },
    { source_workspace_id: 'ws-1', target_workspace_id: 'ws-9', trigger_condition: 'apply_success' },
  ],
  remote_data: [{ workspace_id: 'ws-2', data_name: 'net', source_workspace_id: 'ws-1' }],
  tasks: [{ task_type: 'plan_and_apply', status: 'applied' }],
});
const state = `{"data":{"workspace_id":"ws-1","version":3,"lineage":"l","serial":3,"content":{"version":4, "lineage":"l","serial":3,"big":${LARGE}}}}`;

const convert = (
  options: Partial<ConvertOptions> = {},
  files: Record<string, string> = { workspaces, rest, state },
) =>
  convertResponses(
    Object.entries(files).flatMap(
      ([file, text]) => parseResponseFile({ file, bytes: Buffer.from(text) }) ?? [],
    ),
    { namespace: 'iac', configurations: new Map(), ...options },
  );

describe('importing saved API responses', () => {
  const { objects, states, findings } = convert({ serviceAccount: 'infra' });
  const findingLines = findings.map(({ effect, about, message }) => `${effect} ${about}: ${message}`);
  const specOf = (kind: string, name: string) =>
    objects.find((object) => object.kind === kind && object.metadata.name === name)?.spec;

  it('produces objects that match their schemas', () => {
    expect(objects.map(({ kind, metadata }) => `${kind} ${metadata.name}`)).toEqual([
      'Workspace network-prod',
      'Workspace app',
      'RunTask cost',
      'NotificationTarget hook',
      'RunTrigger network-prod-to-app',
    ]);
    for (const { kind, spec } of objects)
      expect(SCHEMAS[kind].strict().safeParse(spec).error).toBeUndefined();
  });

  it('converts workspace settings, variables, tasks, notification targets and remote data', () => {
    expect(specOf('Workspace', 'network-prod')).toMatchObject({
      executionMode: 'agent',
      agentPool: 'pool-7',
      terraformVersion: '1.11.4',
      workdir: 'live',
      outputsSharing: 'specific',
      outputsAllowed: ['app'],
      serviceAccountName: 'infra',
      driftCheckEnabled: true,
      driftCheckInterval: 15,
      runTasks: [{ name: 'cost', stages: ['pre_plan', 'post_plan'], enforcementLevel: 'mandatory' }],
      variables: [
        { key: 'region', value: 'x' },
        {
          key: 'TOKEN',
          variableType: 'environment',
          sensitive: true,
          valueFrom: { secretKeyRef: { name: 'network-prod-variables', key: 'token' } },
        },
      ],
    });
    expect(specOf('Workspace', 'app')).toMatchObject({
      remoteData: [{ dataName: 'net', sourceWorkspace: 'network-prod' }],
      notifications: [{ name: 'hook', events: ['task_completed', 'task_failed'] }],
    });
    expect(specOf('RunTask', 'cost')).toMatchObject({
      timeoutSeconds: 60,
      hmacKeySecretRef: { name: 'cost-hmac' },
    });
    expect(specOf('RunTrigger', 'network-prod-to-app')).toMatchObject({ enabled: false });
  });

  it('makes workspaces plan-only, because a plan without configuration and state would destroy everything', () => {
    for (const name of ['network-prod', 'app']) {
      expect(specOf('Workspace', name)).toMatchObject({ planOnly: true });
      expect(specOf('Workspace', name)).not.toHaveProperty('autoApply');
    }
  });

  it('preserves states byte for byte, without rounding numbers', () => {
    expect(states).toHaveLength(1);
    expect(states[0]).toMatchObject({ workspace: 'network-prod', version: 3 });
    expect(states[0]?.bytes.toString()).toBe(`{"version":4, "lineage":"l","serial":3,"big":${LARGE}}`);
    const inText = JSON.stringify([
      { workspace_id: 'ws-2', version: 1, lineage: 'l', serial: 1, content: `{"version":4,"big":${LARGE}}` },
    ]);
    expect(convert({}, { workspaces, inText }).states[0]?.bytes.toString()).toBe(
      `{"version":4,"big":${LARGE}}`,
    );
  });

  it.each([
    /missing workspace network-prod: variable TOKEN is sensitive/,
    /missing run task cost: its secret is not in the input files/,
    /missing workspace network-prod: its configuration is not in the input files/,
    /missing workspace app: an image with the engine/,
    /left workspace network-prod: it uses a run task that is not in the input files/,
    /left trigger in rest: it references a workspace that is not in the input files/,
    /left rest: 1 objects of other kinds/,
    /note workspace network-prod: renamed from "Network Prod"/,
    /note workspace network-prod: was locked: freeze/,
    /note workspace network-prod: had auto-apply enabled/,
    /note workspace app: its version "~> 1\.5" is not an exact version/,
  ])('reports what cannot be converted: %s', (line) => {
    expect(findingLines.some((each) => line.test(each))).toBe(true);
  });

  it('uses the given configurations and image', () => {
    const { objects: given } = convert({
      jobImage: 'runner:1',
      configurations: new Map([['app', { 'main.tf': 'x' }]]),
    });
    expect(given[1]?.spec).toMatchObject({
      configuration: { files: { 'main.tf': 'x' } },
      job: { image: 'runner:1' },
    });
  });

  it('reports a state without a workspace, a version list without content, and duplicate names', () => {
    const alone = '{"version":4,"lineage":"l","serial":1,"resources":[]}';
    const list = '[{"workspace_id":"ws-2","version":1,"lineage":"l","serial":1}]';
    const duplicates =
      '[{"id":1,"name":"A b","execution_mode":"local"},{"id":2,"name":"a-b","execution_mode":"local"}]';
    const converted = convert({}, { workspaces, alone, list, twins: duplicates });
    expect(converted.states).toEqual([]);
    expect(converted.findings.map(({ message }) => message)).toEqual(
      expect.arrayContaining([
        expect.stringContaining('its workspace is unknown'),
        expect.stringContaining('the response has no content'),
        expect.stringContaining('two objects have this name'),
      ]),
    );
  });

  it('returns undefined for a file that is not JSON', () => {
    expect(parseResponseFile({ file: 'x', bytes: Buffer.from('<html>') })).toBeUndefined();
  });
});
