/**
 * Tests the rendered parameters and templates that reach an HTTP server and the cluster
 * (docs/dev/contracts/plans/2-parameters.md#2-parameters-and-templates).
 */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { DRPlanExecution } from '../../api/plan/types.js';
import { submitObject } from '../admission/submit-object.js';
import { startRecorder } from '../support/recorder.js';
import type { Recorder } from '../support/recorder.js';
import { actionAt, http, openStack, unique } from '../support/stack.js';
import type { Stack } from '../support/stack.js';

let stack: Stack;
let withoutAdmission: Stack;
let recorder: Recorder;
beforeAll(async () => {
  [stack, withoutAdmission, recorder] = await Promise.all([
    openStack('values'),
    openStack('values-unreviewed', { admission: 'disabled' }),
    startRecorder(),
  ]);
});
afterAll(async () => {
  await recorder.close();
  await Promise.all([stack.close(), withoutAdmission.close()]);
});

const configMap = (name: string) =>
  stack.kube.get<{ data?: Record<string, string>; metadata: { annotations?: Record<string, string> } }>({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    namespace: stack.namespace,
    name,
  });

/** Values that would inject syntax if they were substituted as plain text. */
const HOSTILE = [
  'x"\n  injected: "yes',
  "'; DROP\n---\nkind: Secret\nmetadata: {name: stolen}",
  '{{ .params.other }}',
  '$(params.other)',
  '}, "admin": true, {',
  '&anchor *alias !!binary #comment | >',
  '"%2e%2e/?a=b&c=d#e',
  '🙂 \u2028 \u0085 \ufeffé',
  'null',
  '\\" \\n \\u0000',
  '\t- a: [',
];

describe('a value', () => {
  it('stays a single value in a URL, a header, a JSON body and a manifest, whatever it contains [S2.11] [S2.13] [S4.14]', async () => {
    await stack.workflow('hostile', {
      parameters: [{ name: 'v' }, { name: 'n' }, { name: 'other', default: 'SECOND PASS' }],
      actions: [
        {
          name: 'send',
          type: 'HTTP',
          http: {
            url: `${recorder.url}/hostile/{{ .params.n }}/{{ .params.v }}?q={{ .params.v }}&end=1`,
            method: 'POST',
            headers: { 'Content-Type': 'application/json' },
            body: '{"quoted": "{{ .params.v }}", "old": "$(params.v)", "end": 1}',
          },
        },
        {
          name: 'write',
          type: 'KubernetesResource',
          resource: {
            manifest: `apiVersion: v1
kind: ConfigMap
metadata:
  name: "hostile-{{ .params.n }}"
  annotations:
    inside: "<{{ .params.v }}>"
data:
  quoted: "{{ .params.v }}"
  plain: {{ .params.v }}
  block: |
    {{ .params.v }}
`,
          },
        },
      ],
    });
    await stack.plan('hostile', {
      stages: [
        {
          name: 'all',
          parallel: true,
          workflows: HOSTILE.map((value, n) => ({
            workflowRef: { name: 'hostile' },
            params: [
              { name: 'v', value },
              { name: 'n', value: n },
            ],
          })),
        },
      ],
    });
    const ended = await stack.ended(await stack.execute('hostile'));
    expect(ended.status?.message).toBe('1 stage completed');
    for (const [n, value] of HOSTILE.entries()) {
      const [request] = recorder.requests.filter(({ path }) => path.startsWith(`/hostile/${n}/`));
      expect(decodeURIComponent(request?.path ?? '')).toBe(`/hostile/${n}/${value}`);
      expect([...new URLSearchParams(request?.query)]).toEqual([
        ['q', value],
        ['end', '1'],
      ]);
      expect(JSON.parse(request?.body ?? '')).toEqual({ quoted: value, old: value, end: 1 });
      const object = await configMap(`hostile-${n}`);
      expect(object?.data).toEqual({ quoted: value, plain: value, block: `${value}\n` });
      expect(object?.metadata.annotations?.inside).toBe(`<${value}>`);
    }
    const stolen = { apiVersion: 'v1', kind: 'Secret', namespace: stack.namespace, name: 'stolen' };
    expect(await stack.kube.get(stolen)).toBeUndefined();
  });

  it('keeps its type as a whole unquoted scalar, and becomes a string when quoted [S2.12]', async () => {
    await stack.simplePlan(
      'typed',
      [
        {
          name: 'body',
          type: 'HTTP',
          http: {
            url: `${recorder.url}/typed`,
            method: 'POST',
            body: '{"n": {{ .params.n }}, "t": "{{ .params.n }}", "on": $(params.on), "version": {{ .params.version }}}',
          },
        },
        {
          name: 'deploy',
          type: 'KubernetesResource',
          resource: {
            manifest: `apiVersion: apps/v1
kind: Deployment
metadata: {name: typed, annotations: {replicas: "{{ .params.n }}"}}
spec:
  replicas: {{ .params.n }}
  paused: {{ .params.on }}
  selector: {matchLabels: {app: a}}
  template:
    metadata: {labels: {app: a}}
    spec: {containers: [{name: c, image: i}]}
`,
          },
        },
      ],
      {
        workflow: {
          parameters: [
            { name: 'n', type: 'number', default: '3' },
            { name: 'on', type: 'boolean', default: true },
            { name: 'version', default: '1.10' },
          ],
        },
      },
    );
    expect((await stack.ended(await stack.execute('typed'))).status?.phase).toBe('Succeeded');
    expect(JSON.parse(recorder.of('/typed')[0]?.body ?? '')).toEqual({
      n: 3,
      t: '3',
      on: true,
      // A version is not the number 1.1.
      version: '1.10',
    });
    const deployment = await stack.kube.get({
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      namespace: stack.namespace,
      name: 'typed',
    });
    expect(deployment).toMatchObject({
      metadata: { annotations: { replicas: '3' } },
      spec: { replicas: 3, paused: true },
    });
  });

  it('can supply the host of a URL if the resulting URL is valid [S2.13]', async () => {
    await stack.simplePlan(
      'host',
      [http('call', '{{ .params.base }}/host', { retryPolicy: { limit: 0 }, timeout: '2s' })],
      { workflow: { parameters: [{ name: 'base', required: true }] } },
    );
    const run = async (value: string) =>
      stack.ended(await stack.execute('host', { rerun: 'Allowed', params: [{ name: 'base', value }] }));
    expect((await run(recorder.url)).status?.phase).toBe('Succeeded');
    expect(recorder.of('/host')).toHaveLength(1);
    const refused = await run('ftp://x');
    expect(actionAt(refused, 0, 0, 0)).toMatchObject({ phase: 'Failed', effect: 'None' });
    expect(actionAt(refused, 0, 0, 0)?.message).toMatch(/ftp/);
  });

  it('is never sent in a header if it contains a line break [S2.14]', async () => {
    await stack.simplePlan(
      'header',
      [
        {
          name: 'call',
          type: 'HTTP',
          http: {
            url: `${recorder.url}/header`,
            method: 'POST',
            headers: { 'X-Site': 'at {{ .params.site }}' },
          },
        },
      ],
      { workflow: { parameters: [{ name: 'site', default: 'b' }] } },
    );
    await stack.ended(await stack.execute('header'));
    expect(recorder.of('/header')[0]?.headers['x-site']).toBe('at b');
    const params = [{ name: 'site', value: 'b\r\nX-Admin: yes' }];
    const ended = await stack.ended(await stack.execute('header', { rerun: 'Allowed', params }));
    expect(ended.status?.phase).toBe('Failed');
    expect(actionAt(ended, 0, 0, 0)).toMatchObject({ effect: 'None' });
    expect(actionAt(ended, 0, 0, 0)?.message).toMatch(/X-Site.*line breaks/);
    expect(recorder.of('/header')).toHaveLength(1);
  });
});

describe('parameters', () => {
  it('merge in the order workflow, plan, stage, execution, with value overriding default at each level [S2.1]', async () => {
    const names = ['w', 'p', 's', 'x', 'default-in-plan', 'emptied', 'kept', 'my_x', 'my-x'];
    await stack.workflow('levels', {
      parameters: [
        ...names.map((name) => ({ name, default: `workflow ${name}` })),
        { name: 'both', default: 'default', value: 'value' },
      ],
      actions: [
        {
          name: 'send',
          type: 'HTTP',
          http: {
            url: `${recorder.url}/levels`,
            method: 'POST',
            body: JSON.stringify(
              Object.fromEntries([...names, 'both'].map((name) => [name, `{{ .params.${name} }}`])),
            ),
          },
        },
      ],
    });
    const from = (level: string, of: string[]) => of.map((name) => ({ name, value: level }));
    await stack.plan('levels', {
      globalParams: [
        ...from('plan', ['p', 's', 'x']),
        { name: 'default-in-plan', default: 'plan' },
        { name: 'emptied', value: '' },
        { name: 'kept' },
      ],
      stages: [
        {
          name: 'one',
          workflows: [{ workflowRef: { name: 'levels' }, params: from('stage', ['s', 'x', 'my_x', 'my-x']) }],
        },
      ],
    });
    await stack.ended(await stack.execute('levels', { params: from('execution', ['x']) }));
    expect(JSON.parse(recorder.of('/levels')[0]?.body ?? '')).toEqual({
      w: 'workflow w',
      p: 'plan',
      s: 'stage',
      x: 'execution',
      'default-in-plan': 'plan',
      emptied: '',
      kept: 'workflow kept',
      both: 'value',
      my_x: 'stage',
      'my-x': 'stage',
    });
  });

  it('without a type equal both their text and what it spells, in stages and actions [S2.15]', async () => {
    const conditions = [
      'params.promote == true',
      'params.promote == "true"',
      'params.count > 9 && params.count in [10]',
      'params.label == "True"',
    ];
    await stack.workflow('untyped', {
      parameters: [
        { name: 'promote', default: true },
        { name: 'count', default: 1 },
        { name: 'label', type: 'string', default: true },
      ],
      actions: conditions.map((when, n) => http(`a${n}`, `${recorder.url}/untyped`, { when })),
    });
    await stack.plan('untyped', {
      globalParams: [{ name: 'go', value: true }],
      stages: [
        {
          name: 'only',
          when: 'params.go == true && params.go == "true"',
          workflows: [{ workflowRef: { name: 'untyped' } }],
        },
      ],
    });
    const ended = await stack.ended(
      await stack.execute('untyped', { params: [{ name: 'count', value: '10' }] }),
    );
    expect(conditions.map((_, n) => actionAt(ended, 0, 0, n)?.phase)).toEqual([
      'Succeeded',
      'Succeeded',
      'Succeeded',
      'Skipped',
    ]);
  });

  it('that are required are not satisfied by an empty string [S2.2]', async () => {
    await stack.simplePlan('empty', [http('a', `${recorder.url}/empty`)], {
      workflow: { parameters: [{ name: 'site', required: true }] },
      plan: { globalParams: [{ name: 'site', value: '' }] },
    });
    await expect(stack.execute('empty')).rejects.toThrow(/"site" is required/);
  });

  it('are rejected if nothing declares them, and accepted with a warning if nothing uses them [S2.5]', async () => {
    await stack.workflow('unused', {
      parameters: [{ name: 'used', default: 'a' }],
      actions: [http('a', `${recorder.url}/{{ .params.used }}`)],
    });
    const plan = await submitObject(stack.namespace, 'DRPlan', unique('unknown'), {
      globalParams: [{ name: 'nobody', value: 'x' }],
      stages: [{ name: 's', workflows: [{ workflowRef: { name: 'unused' } }] }],
    });
    expect(plan).toMatchObject({ status: 422, message: expect.stringMatching(/nobody/) as string });
    const workflow = await submitObject(stack.namespace, 'DRWorkflow', unique('unused'), {
      parameters: [{ name: 'never', default: 'a' }],
      actions: [http('a', `${recorder.url}/`)],
    });
    expect(workflow).toMatchObject({
      status: 201,
      warnings: expect.arrayContaining([expect.stringMatching(/"never" is not used by any action/)]),
    });
  });

  it.each<[string, string, string]>([
    ['number', 'many', '4'],
    ['boolean', 'maybe', 'true'],
  ])('declared as %s are type-checked at every level [S2.3]', async (type, bad, good) => {
    const name = unique('type');
    await stack.simplePlan(name, [http('a', `${recorder.url}/${name}/{{ .params.v }}`)], {
      workflow: { parameters: [{ name: 'v', type: type as 'number', default: good }] },
    });
    const params = (value: string) => [{ name: 'v', value }];
    const message = new RegExp(`(?=.*"${bad}").*${type}`, 's');
    const stage = { name: 's', workflows: [{ workflowRef: { name } }] };
    for (const [kind, spec] of [
      ['DRPlan', { stages: [stage], globalParams: params(bad) }],
      ['DRPlan', { stages: [{ ...stage, workflows: [{ workflowRef: { name }, params: params(bad) }] }] }],
      ['DRPlanExecution', { planRef: name, operationType: 'Execute', params: params(bad) }],
      [
        'DRWorkflow',
        {
          parameters: [{ name: 'v', type, default: bad }],
          actions: [http('a', 'http://x/{{ .params.v }}')],
        },
      ],
    ] as const) {
      const response = await submitObject(stack.namespace, kind, unique('bad'), spec);
      expect(response.message).toMatch(message);
      expect(response.status).toBe(422);
    }
    const ended = await stack.ended(await stack.execute(name, { params: params(good) }));
    expect(ended.status?.phase).toBe('Succeeded');
  });
});

describe('placeholders', () => {
  it('resolve the plan, execution, operation and outputs, including the phase of a skipped action [S2.7]', async () => {
    await stack.simplePlan('names', [
      http('first', `${recorder.url}/names-first?body=said`, {
        rollback: { http: { url: `${recorder.url}/names-undo/{{ .operation }}`, method: 'POST' } },
      }),
      http('never', `${recorder.url}/names-never`, { when: 'false' }),
      {
        name: 'send',
        type: 'HTTP',
        accept: ['NoRollback'],
        http: {
          url: `${recorder.url}/names`,
          method: 'POST',
          body: '{{ .planName }} $(executionName) {{ .operation }} {{ .outputs.first.httpResponse.body }} {{ .outputs.first.httpResponse.statusCode }} {{ .outputs.never.phase }}',
        },
      },
    ]);
    const execution = await stack.execute('names');
    await stack.ended(execution);
    expect(recorder.of('/names')[0]?.body).toBe(`names ${execution.metadata.name} Execute said 200 Skipped`);
    await stack.ended(await stack.revert(execution));
    expect(recorder.requests.some(({ path }) => path.startsWith('/names-undo/'))).toBe(true);
  });

  it('use their default for a missing or empty value [S2.8]', async () => {
    await stack.simplePlan(
      'defaults',
      [
        {
          name: 'send',
          type: 'HTTP',
          http: {
            url: `${recorder.url}/defaults`,
            method: 'POST',
            body: '{{ .params.missing | default "3" }} {{ .params.empty | default "4" }} {{ .params.given | default "5" }}',
          },
        },
      ],
      {
        workflow: {
          parameters: [
            { name: 'empty', default: '' },
            { name: 'given', default: 'x' },
          ],
        },
      },
    );
    await stack.ended(await stack.execute('defaults'));
    expect(recorder.of('/defaults')[0]?.body).toBe('3 4 x');
  });

  it('leave all other braces and parentheses as they are [S2.9]', async () => {
    const foreign =
      '{{ .Values.image }} {{ include "a.b" . }} {{- if .Release.Name }}x{{ end }} $(hostname) $(HOME) ${HOME} $(date +%s) {{ $x.params.y }}';
    await stack.simplePlan('foreign', [
      {
        name: 'write',
        type: 'KubernetesResource',
        resource: {
          manifest: `apiVersion: v1\nkind: ConfigMap\nmetadata: {name: foreign}\ndata:\n  script: |-\n    ${foreign}\n`,
        },
      },
      {
        name: 'send',
        type: 'HTTP',
        http: { url: `${recorder.url}/foreign`, method: 'POST', body: foreign },
      },
    ]);
    const ended = await stack.ended(await stack.execute('foreign'));
    expect(ended.status?.phase).toBe('Succeeded');
    expect((await configMap('foreign'))?.data).toEqual({ script: foreign });
    expect(recorder.of('/foreign')[0]?.body).toBe(foreign);
  });

  it.each<[string, string, RegExp]>([
    ['an unsupported pipeline', '{{ .params.x | upper }}', /upper/],
    ['an index', '{{ index .params "x" }}', /is not a valid placeholder/],
    ['a name with a dot', '{{ .params.a.b }}', /is not a valid placeholder/],
    ['an output of an unknown action', '{{ .outputs.nobody.phase }}', /nobody/],
    ['an output of a later action', '{{ .outputs.later.phase }}', /later/],
    ['an output that the action type does not have', '{{ .outputs.job.httpResponse.body }}', /httpResponse/],
  ])('that are invalid are rejected at admission: %s [S2.9] [S2.10]', async (_, body, message) => {
    const job = {
      name: 'job',
      type: 'Job',
      job: {
        template: {
          spec: { template: { spec: { restartPolicy: 'Never', containers: [{ name: 'c', image: 'i' }] } } },
        },
      },
    };
    const response = await submitObject(stack.namespace, 'DRWorkflow', unique('bad'), {
      parameters: [{ name: 'x', default: 'a' }],
      actions: [
        job,
        { name: 'send', type: 'HTTP', http: { url: 'http://x/', method: 'POST', body } },
        http('later', 'http://x/'),
      ],
    });
    expect(response.message).toMatch(/denied the request/);
    expect(response.message).toMatch(message);
    expect(response.message).toMatch(/spec\.actions\[1\]\.http/);
    expect(response.message).not.toMatch(/spec\.actions\[[02]\]/);
  });

  it('without a value fail the execution before any action runs if admission was bypassed [S2.10]', async () => {
    await withoutAdmission.workflow('late', {
      actions: [
        http('first', `${recorder.url}/late`),
        http('second', `${recorder.url}/late/{{ .params.x }}`),
      ],
    });
    await withoutAdmission.plan('late', {
      globalParams: [{ name: 'x', value: 'there' }],
      stages: [{ name: 's', workflows: [{ workflowRef: { name: 'late' } }] }],
    });
    const key = {
      apiVersion: 'dr.bkbcs.tencent.com/v1alpha1',
      kind: 'DRPlan',
      namespace: withoutAdmission.namespace,
      name: 'late',
    };
    await withoutAdmission.kube.patch(key, { spec: { globalParams: [] } }, { kind: 'merge' });
    const ended: DRPlanExecution = await withoutAdmission.ended(await withoutAdmission.execute('late'));
    expect(ended.status).toMatchObject({ phase: 'Failed', completionTime: expect.any(String) });
    expect(ended.status?.message).toContain('"x"');
    expect(recorder.of('/late')).toHaveLength(0);
  });
});

describe('a long response body', () => {
  const BODY = '{{ .outputs.read.httpResponse.body }}';
  const read = (length: number) => http('read', `${recorder.url}/long?length=${length}`);
  const send = (path: string) => ({ url: `${recorder.url}${path}`, method: 'POST', body: BODY });

  it('reaches conditions, headers and bodies whole, while status has a reference [S3.61]', async () => {
    const headers = { Authorization: 'Bearer {{ .outputs.login.httpResponse.body }}' };
    await stack.simplePlan('whole', [
      read(16_384),
      http('login', `${recorder.url}/login?body=${'t'.repeat(1393)}lagging`),
      http('promote', `${recorder.url}/promote`, {
        when: '!outputs.login.httpResponse.body.contains("lagging")',
      }),
      http('send', '', { http: { ...send('/whole'), headers } }),
    ]);
    const ended = await stack.ended(await stack.execute('whole'));
    expect(actionAt(ended, 0, 0, 2)).toMatchObject({ phase: 'Skipped', reason: 'WhenFalse' });
    expect(recorder.of('/whole')).toMatchObject([
      { body: 'x'.repeat(16_384), headers: { authorization: `Bearer ${'t'.repeat(1393)}lagging` } },
    ]);
    expect(actionAt(ended, 0, 0, 0)?.outputs?.httpResponse).toEqual({
      statusCode: 200,
      body: expect.stringMatching(/^\[sensitive:\w+\]$/),
    });
  });

  it('reaches a rollback whole [S3.61]', async () => {
    const rollback = { type: 'HTTP', http: send('/restore') } as const;
    await stack.simplePlan('restore', [read(16_384), http('change', `${recorder.url}/change`, { rollback })]);
    const ended = await stack.ended(await stack.execute('restore'));
    expect((await stack.ended(await stack.revert(ended))).status?.phase).toBe('Succeeded');
    expect(recorder.of('/restore')).toMatchObject([{ body: 'x'.repeat(16_384) }]);
  });

  it('above 16 KiB fails the steps that read it, except a notification [S3.61]', async () => {
    const notify = { type: 'Webhook', url: `${recorder.url}/excerpt`, template: BODY } as const;
    await stack.simplePlan(
      'cut',
      [
        read(16_385),
        http('if', `${recorder.url}/cut`, {
          dependsOn: ['read'],
          when: 'outputs.read.httpResponse.body != ""',
        }),
        http('send', '', { dependsOn: ['read'], http: send('/cut') }),
        { name: 'notify', type: 'Notify', dependsOn: ['read'], notify },
      ],
      { workflow: { failurePolicy: 'Continue' } },
    );
    const ended = await stack.ended(await stack.execute('cut'));
    for (const index of [1, 2]) {
      expect(actionAt(ended, 0, 0, index)).toMatchObject({ reason: 'OutputTruncated', effect: 'None' });
    }
    expect(recorder.of('/cut')).toEqual([]);
    expect(JSON.parse(recorder.of('/excerpt')[0]?.body ?? '')).toMatchObject({
      text: `${'x'.repeat(1000)}…`,
    });
  });
});
