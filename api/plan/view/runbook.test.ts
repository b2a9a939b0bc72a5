import { describe, expect, it } from 'vitest';
import type { ViewStep } from '../../core/view/model.js';
import { operationOf, writtenBy } from '../../testing/view-checks.js';
import { sampleAction, sampleExecution, sampleStage } from '../testing/sample-runs.js';
import type { Action, DRPlan, DRWorkflowSpec } from '../types.js';
import { buildExecutionView } from '../view-model.js';
import { buildPlanView } from './plan.js';
import { readPlanSources } from './plan-sources.js';
import { buildRunbook } from './runbook.js';
import { buildStartForm } from './start-form.js';

const use = (more = {}) => ({ workflowRef: { name: 'shop-only' }, ...more });
const planOf = (spec = {}, status = {}): DRPlan => ({
  metadata: { name: 'shop', namespace: 'shop', generation: 1 },
  spec: { stages: [{ name: 'only', workflows: [use()] }], ...spec },
  status,
});
const lookupOf = (spec: Partial<DRWorkflowSpec>, generation = 1) => {
  const workflow = { metadata: { name: 'shop-only', generation }, spec: { actions: [], ...spec } };
  return () => workflow;
};
const post = { name: 'promote', type: 'HTTP', http: { method: 'POST', url: 'https://db/promote' } };
const factsOf = ({ facts }: ViewStep) => Object.fromEntries(facts.map(({ label, value }) => [label, value]));
const stepOf = (action: object, plan = planOf(), runs = []) =>
  buildRunbook(plan, lookupOf({ actions: [{ name: 'promote', ...action } as Action] }), runs)[2];

describe('the runbook of a plan', () => {
  const resource = (operation: string, manifest: string) => ({
    type: 'KubernetesResource',
    resource: { operation, manifest },
  });
  const workspaceRef = { name: 'network' };

  it.each([
    [post, 'Sends POST https://db/promote', 'None: a revert stops here'],
    [
      { ...post, rollback: { http: { method: 'POST', url: 'https://db/demote' } } },
      'Sends POST https://db/promote',
      'Sends POST https://db/demote',
    ],
    [{ type: 'HTTP', http: { url: 'https://db/' } }, 'Sends GET https://db/', 'Not needed'],
    [
      resource('Create', '{ kind: Service, metadata: { name: "db-{{ .params.to }}" } }'),
      'Creates Service db-<to>',
      'Deletes what it created',
    ],
    [
      resource(
        'Delete',
        'kind: Pod\nmetadata: { name: a, namespace: db }\n---\nkind: Pod\nmetadata: { name: b }',
      ),
      'Deletes Pod db/a, Pod b',
      'Creates the deleted objects again',
    ],
    [
      resource('Apply', '{ unclosed'),
      expect.stringContaining('a manifest that cannot be read'),
      'Restores the prior state',
    ],
    [
      {
        type: 'Job',
        job: { template: { spec: { template: { spec: { containers: [{ image: 'psql:16' }] } } } } },
      },
      'Runs a Job with psql:16 in namespace default',
      'None: a revert stops here',
    ],
    [
      { type: 'Terraform', terraform: { workspaceRef } },
      'Terraform plans and applies workspace network',
      'None: a revert stops here',
    ],
    [
      { type: 'Terraform', terraform: { workspaceRef, undo: 'Destroy' } },
      expect.any(String),
      "Destroys everything in the workspace's state",
    ],
    [{ type: 'Wait', wait: { duration: '3m' } }, 'Waits for 3m', 'Not needed'],
  ])('describes an action and its undo in words: %j [O10.15]', (action, message, undo) => {
    const step = stepOf(action);
    expect([step.message, factsOf(step).Undo]).toEqual([message, undo]);
  });

  it.each([
    resource('Apply', 'kind: Secret\nmetadata: { name: db }\nstringData: { password: canary }'),
    { type: 'HTTP', http: { url: 'https://admin:canary@db/', body: '{"password": "canary"}' } },
    { type: 'HTTP', http: { url: 'https://db/', headers: { Authorization: 'canary' } } },
    { type: 'Plan', plan: { name: 'inner', params: [{ name: 'apiToken', value: 'canary' }] } },
    { type: 'Job', job: { template: { env: [{ name: 'PGPASSWORD', value: 'canary' }] } } },
  ])('leaves out the secret of %j [O10.15]', (action) => {
    expect(JSON.stringify(stepOf(action))).not.toContain('canary');
  });

  it("shows the plan's values, and no secret one [O10.15]", () => {
    const params = { site: 'west', name: 'web', apiToken: 'canary' };
    const plan = planOf({ globalParams: Object.entries(params).map(([name, value]) => ({ name, value })) });
    const manifest =
      '{ kind: Deployment, metadata: { name: "{{ .params.name }}", labels: { a: "{{ .params.apiToken }}" } }, spec: { replicas: 2 } }';
    const action = {
      name: 'start',
      type: 'KubernetesResource',
      target: { kubeconfigSecretRef: { name: '{{ .params.site }}' } },
      resource: { operation: 'Patch', subresource: 'scale', manifest },
    };
    const parameters = Object.keys(params).map((name) => ({ name }));
    const step = buildRunbook(plan, lookupOf({ parameters, actions: [action] }), [])[2];
    expect([step.message, factsOf(step).Target]).toEqual([
      expect.stringMatching(/^Scales Deployment web to 2/),
      'the cluster of Secret west',
    ]);
    expect(JSON.stringify(step)).not.toContain('canary');
  });

  it('has the findings of an action, and its newest duration that is known [O10.15]', () => {
    const findings = [
      {
        at: '0/0/0',
        action: 'promote',
        level: 'Problem',
        reason: 'Refused',
        message: 'the host is not allowed',
      },
      { at: '1/0/0', action: 'promote', level: 'Warning', reason: 'Other', message: 'of another stage' },
    ];
    const ran = (seconds: number, phase: string) =>
      sampleExecution({
        stageStatuses: [sampleStage('only', [sampleAction('promote', 0, seconds, { phase })])],
      });
    const step = stepOf(post, planOf({}, { readiness: { findings } }), [
      ran(1, 'Failed'),
      ran(12, 'Succeeded'),
      ran(90, 'Succeeded'),
    ]);
    expect(step.tone).toBe('failure');
    expect(factsOf(step)).toEqual({
      Undo: expect.any(String),
      'Last duration': '12s in shop-x7k2p',
      'Would fail': 'the host is not allowed',
    });
  });

  it('does not take a workflow that cannot be read for one without actions [O10.15]', async () => {
    const { lookup } = await readPlanSources(planOf(), () => Promise.reject(new Error('forbidden')));
    expect(buildRunbook(planOf(), lookup)[1]).toMatchObject({
      tone: 'warning',
      message: 'its actions could not be read: forbidden',
    });
  });
});

describe('the start form of a plan', () => {
  const parameters = [
    { name: 'to', required: true, description: 'The site' },
    { name: 'ticket', required: true },
    { name: 'replicas', type: 'number' as const, default: 2 },
    { name: 'apiToken', default: 'canary' },
    { name: 'tenant' },
  ];
  const workflows = [
    use({ params: [{ name: 'replicas', value: 5 }], forEach: { param: 'tenant', itemsFrom: 'tenants' } }),
    use({ forEach: { param: 'tenant', items: ['a'] } }),
  ];
  const plan = planOf({
    stages: [{ name: 'only', workflows }],
    globalParams: [{ name: 'to', value: 'west' }],
    drill: { fence: {}, params: [{ name: 'to', value: 'sandbox' }] },
  });
  const form = buildStartForm(plan, lookupOf({ parameters }));

  it('has a default only where one value applies to every use [O10.15]', () => {
    expect(form.fields).toEqual([
      { name: 'to', type: 'string', isRequired: true, description: 'The site', default: 'west' },
      { name: 'ticket', type: 'string', isRequired: true },
      { name: 'replicas', type: 'number', isRequired: false, source: '5, 2' },
      { name: 'apiToken', type: 'string', isRequired: false, source: '[redacted]', isSecret: true },
      { name: 'tenants', type: 'string', isRequired: true },
    ]);
    expect(operationOf(buildPlanView(plan, { form }), 'drill').inputs[0]).toMatchObject({
      fields: { 0: { default: 'sandbox' } },
    });
  });

  it.each([
    [{ when: 'mode == "install"' }, true],
    [{ type: 'Plan' }, true],
    [{ type: 'HelmChart' }, true],
    [{ hookType: 'pre-upgrade' }, true],
    [{ http: { url: 'https://db/{{ .mode }}' } }, true],
    [{ hookType: 'pre-rollback', when: 'runMode == "Planned"' }, false],
  ])('asks for the mode if an action has %j: %s [O10.15]', (more, isAsked) => {
    expect(buildStartForm(planOf(), lookupOf({ actions: [{ ...post, ...more }] })).readsMode).toBe(isAsked);
  });

  it('changes its version with a workflow, and previews the run mode of the start [O10.15]', () => {
    expect(buildStartForm(plan, lookupOf({ parameters }, 2)).version).not.toBe(form.version);
    const view = buildPlanView(plan, { form });
    const inputs = { mode: 'Upgrade', params: { to: 'east' } };
    const values = {
      planRef: 'shop',
      operationType: 'Execute',
      mode: 'Upgrade',
      params: [{ name: 'to', value: 'east' }],
    };
    expect(writtenBy(view, 'emergency', inputs)).toEqual({ ...values, runMode: 'Emergency' });
    expect(operationOf(view, 'emergency').preview(inputs)).toMatchObject({
      object: { spec: { ...values, runMode: 'Preview', previewOf: 'Emergency' } },
    });
  });
});

it.each([
  ...[
    ['env', 'VAULT_TOKEN=hunter2'],
    ['curl', '-H', 'Authorization: Bearer hunter2'],
    ['x', '--password', 'a hunter2'],
  ].map((command) => ({ type: 'Exec', exec: { pod: { name: 'db' }, command } })),
  { type: 'HTTP', http: { method: 'POST', url: 'https://db/x?token=hunter2' } },
  { type: 'Exec', exec: { pod: { name: 'db' }, command: ['sh', '-c', 'su -c "vault --token hunter2"'] } },
  { type: 'Exec', exec: { pod: { name: 'db' }, command: ['mysql', '--password=hunter2'] } },
  { type: 'Exec', exec: { pod: { name: 'db' }, command: ['vault', '-v', '--token', 'hunter2'] } },
  {
    type: 'Job',
    job: {
      template: { spec: { template: { spec: { containers: [{ args: ['--password', 'hunter2'] }] } } } },
    },
  },
])('keeps the secret of %j out of the runbook [O10.15]', (action) => {
  expect(JSON.stringify(stepOf(action))).toContain('[redacted]');
  expect(JSON.stringify(stepOf(action))).not.toContain('hunter2');
});

it('never offers a default with a password as a value to edit [O10.15]', () => {
  const parameters = [{ name: 'url', default: 'postgres://u:hunter2@db/x' }];
  expect(buildStartForm(planOf(), lookupOf({ parameters })).fields).toMatchObject([
    { default: undefined, source: 'postgres://u:[redacted]@db/x' },
  ]);
});

it('repeats the mode and every term of a proposal, whatever the plan is known to read [O10.15]', () => {
  const approval = {
    approvers: { users: ['a', 'b'] },
    quorum: 2,
    message: 'go?',
    timeout: '1h',
    excludeRequester: false,
  };
  const { repeat } = buildExecutionView(
    sampleExecution({ phase: 'Cancelled' }, { mode: 'Upgrade', approval }),
  );
  const view = buildPlanView(planOf());
  // A dialog sends only the values that it has an input for.
  const names = operationOf(view, 'propose').inputs.map(({ name }) => name);
  const inputs = Object.fromEntries(Object.entries(repeat.inputs).filter(([name]) => names.includes(name)));
  expect(writtenBy(view, 'propose', inputs)).toMatchObject({ mode: 'Upgrade', approval });
  expect(writtenBy(view, 'propose', { ...inputs, quorum: 'two' })).toMatchObject({ approval: { quorum: 0 } });
});

it.each([
  'env:\n  - name: DB_PASSWORD\n    value: hunter2\n  - name: SITE\n    value: west',
  'env:\n  - value: "hunter2 x"\n    name: DB_PASSWORD\nimage: {{ .params.a }}:west',
  'env: [{name: DB_PASSWORD, value: hunter2}, {name: SITE, value: west}]',
  '{"env":[{"name":"API_TOKEN","value":"hunter2"}],"site":"west"}',
  'password: |\n  a\n  hunter2\nsite: west',
  'data:\n  pod.yaml: |\n    env:\n    - name: DB_PASSWORD\n      value: hunter2\n    site: west',
])('hides the secret in the manifest %j, and shows the rest [O10.15]', (manifest) => {
  const shown = JSON.stringify(
    stepOf({ type: 'KubernetesResource', resource: { operation: 'Apply', manifest } }),
  );
  expect(shown).not.toContain('hunter2');
  expect(shown).toContain('west');
});

it("hides the password in an Approval's URL [O10.15]", () => {
  const approval = { message: 'Check https://ann:hunter2@db/status', approvers: { users: ['bob'] } };
  const shown = JSON.stringify(stepOf({ type: 'Approval', approval }));
  expect(shown).not.toContain('hunter2');
  expect(shown).toContain('Asks “Check https://ann:[redacted]@db/status”');
});
