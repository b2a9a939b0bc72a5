import { describe, expect, it } from 'vitest';
import { errorsOf, mistakesOf, type Problem } from '../../core/problem.js';
import { compileRun } from '../snapshot/compile.js';
import { takeSnapshot } from '../snapshot/snapshot.js';
import { findPlaceholders } from '../template/placeholders.js';
import { renderBody, renderDocuments, renderString } from '../template/render.js';
import { TRIGGER_LABEL } from '../triggers/names.js';
import type { DRPlan, DRPlanExecution, DRWorkflow } from '../types.js';
import { validatePlan, validateWorkflow } from '../validate/index.js';
import { checkRunMistakes } from './run.js';

const URL = 'https://db.example.com';
const post = (more: object = {}, http: object = {}): object => ({
  name: 'a',
  type: 'HTTP',
  http: { url: URL, method: 'POST', ...http },
  ...more,
});
const workflowOf = (actions: object[], parameters: object[] = []): DRWorkflow =>
  ({ metadata: { name: 'w', namespace: 'n' }, spec: { actions, parameters } }) as DRWorkflow;
const planOf = (spec: object = {}, use: object = {}, stage: object = {}, name = 'p'): DRPlan => ({
  metadata: { name, namespace: 'n' },
  spec: { stages: [{ name: 's', workflows: [{ workflowRef: { name }, ...use }], ...stage }], ...spec },
});
const textOf = (problems: Problem[]): string[] => problems.map(({ path, message }) => `${path}: ${message}`);

/** A mistake never makes a stored object invalid. */
function listMistakes(problems: Problem[]): string[] {
  expect(errorsOf(problems)).toEqual([]);
  return textOf(mistakesOf(problems));
}

describe('a placeholder', () => {
  it.each([
    ['{{ params.host | default "a" }}', '{{ .params.host | default "a" }}'],
    ['{{ .Params.host }}', '{{ .params.host }}'],
    ['{{ .parmas.host }}', '{{ .params.host }}'],
    ['{{ .parameters.host }}', '{{ .params.host }}'],
    ['{{ planName }}', '{{ .planName }}'],
    ['{{ .executionname }}', '{{ .executionName }}'],
    ['$(param.host)', '$(params.host)'],
    ['$(.params.host)', '$(params.host)'],
    ['$( params.host )', '$(params.host)'],
    ['$(params.host', '$(params.host)'],
  ])('%s is a near miss of %s [S17.5]', (text, meant) => {
    expect(listMistakes(findPlaceholders(text).problems)).toEqual([
      expect.stringContaining(`did you mean ${meant}?`),
    ]);
  });

  it.each([
    '{{ .Values.params.host }} {{ $labels.instance }} {{ .Release.Name }} {{ item.name }} {{ mode }}',
    '{{inputs.parameters.host}} {{outputs.parameters.a.path}} {{outputs.result}} {{workflow.name}}',
    '${{ parameters.host }} ${{ params.host }} ${params.host}',
    '$(params.flags[*]) $(PLANNAME) $(date +%s) $(output.sh) $(results.digest.path)',
  ])('of another tool passes: %s [S17.5]', (text) => {
    expect(findPlaceholders(text)).toEqual({ placeholders: [], problems: [] });
  });

  it('is text after its escape, in every kind of field [S17.6]', () => {
    const scope = {
      params: { a: '{{raw!' },
      planName: 'p',
      executionName: 'e',
      operation: 'Execute',
      outputs: {},
    };
    const [text, meant] = [
      '{{raw! .params.a }} {{raw! params.a }} $(raw!params.a)',
      '{{ .params.a }} {{ params.a }} $(params.a)',
    ];
    expect(findPlaceholders(text)).toEqual({ placeholders: [], problems: [] });
    expect(renderString(`${text} {{ .params.a }} {{raw!raw!`, scope)).toBe(`${meant} {{raw! {{raw!`);
    expect(renderDocuments(`a: '${text}'`, scope)).toEqual([{ a: meant }]);
    expect(renderBody(`{"a": "${text}"}`, scope, 'application/json')).toBe(`{"a": "${meant}"}`);
  });
});

describe('a workflow', () => {
  const secrets = { password: { secretKeyRef: { name: 'db', key: 'password' } } };
  const check = (action: object): string[] =>
    listMistakes(
      validateWorkflow(workflowOf([post({ name: 'first' }), action], [{ name: 'on', type: 'boolean' }])),
    );

  it.each([
    [post({ when: 'params.on == "true"' }), /when: compares parameter "on".*without quotes/],
    [post({ when: 'runMode == "emergency"' }), /when: .*"emergency".*did you mean "Emergency"/],
    [post({ when: '!(runMode in ["Drill", "Planed"])' }), /did you mean "Planned"/],
    [post({ when: 'mode == "Emergency"' }), /did you mean runMode instead/],
    [post({ when: 'operation != "revert"' }), /did you mean "Revert"/],
    [post({ when: 'phases.first == "Success"' }), /one of Pending, Running, Succeeded/],
    [post({ when: '{{ .outputs.first.phase == "failed" }}' }), /did you mean "Failed"/],
    [post({}, { method: undefined, body: 'a' }), /http.method: is missing.*POST/],
    [post({ rollback: { http: { url: URL, body: 'a' } } }), /rollback.http.method: is missing/],
    [post({ secrets }, { body: '{{ .secrets.pasword }}' }), /did you mean {{ .secrets.password }}/],
    [post({ secrets }, { body: '{{ .secret.password }}' }), /did you mean {{ .secrets.password }}/],
  ])('has mistake %# [S17.5] [S17.7] [S17.11]', (action, expected) => {
    expect(check(action)).toEqual([expect.stringMatching(expected)]);
  });

  it.each([
    post({ when: 'params.on && runMode != "Drill" && mode == "Install" && operation == upgrade' }),
    post({ when: 'outputs.first.httpResponse.body == "emergency" && runMode.startsWith("E")' }),
    post({}, { method: 'GET', body: '{"query": {}}' }),
    post({}, { method: undefined }),
    post({}, { body: '${{ secrets.TOKEN }} {{raw! .secrets.other }}' }),
  ])('has no mistake in case %# [S17.7] [S17.11]', (action) => {
    expect(check(action)).toEqual([]);
  });
});

describe('a plan', () => {
  const workflow = workflowOf(
    [post({}, { url: `${URL}/{{ .params.zone | default "a" }}` })],
    [{ name: 'app' }],
  );
  const given = (name: string): object[] => [{ name, value: 'x' }];
  const lookUp = {
    name: 'app',
    valueFrom: {
      manifestRef: { apiVersion: 'v1', kind: 'ConfigMap', name: '$(params.map)', jsonPath: '.data.a' },
    },
  };

  it.each([
    [planOf({ globalParams: given('ap') }), 'spec.globalParams[0].name'],
    [planOf({}, { params: given('ap') }), 'spec.stages[0].workflows[0].params[0].name'],
    [planOf({}, { forEach: { param: 'ap', items: ['a'] } }), 'spec.stages[0].workflows[0].forEach.param'],
    [planOf({ drill: { fence: {}, params: given('ap') } }), 'spec.drill.params[0].name'],
  ])('names unknown parameter %# with its correction [S17.4]', (plan, path) => {
    const [only, ...others] = listMistakes(validatePlan(plan, () => workflow));
    expect([only?.split(', ')[0], only?.split('; ')[1], others]).toEqual([
      `${path}: is "ap"`,
      'did you mean "app"?',
      [],
    ]);
  });

  it.each([
    planOf({ globalParams: given('app') }, { params: given('zone') }),
    planOf({ globalParams: given('map') }, { params: [lookUp] }),
    planOf({}, { params: [...given('map'), lookUp] }),
    planOf({ globalParams: given('go') }, {}, { when: 'params.go == "x"' }),
    planOf({ globalParams: given('any') }, {}, { when: 'size(params) > 0' }),
  ])('knows a parameter in case %# [S17.4]', (plan) => {
    expect(listMistakes(validatePlan(plan, () => workflow))).toEqual([]);
  });

  it('has the mistakes of its nested plans and of its Plan actions [S17.3]', () => {
    const check = (block: object, inner: object): string[] => {
      const outer = workflowOf([{ name: 'a', type: 'Plan', plan: { name: 'q', ...block } }]);
      const find = (_: string, name: string): DRWorkflow => (name === 'p' ? outer : workflow);
      return listMistakes(validatePlan(planOf(), find, { plan: () => planOf(inner, {}, {}, 'q') }));
    };
    expect(check({ params: given('app') }, {})).toEqual([]);
    expect(check({ params: given('ap') }, {})).toEqual([
      expect.stringMatching(/plan.params\[0\].name: is "ap"/),
    ]);
    expect(check({ runMode: 'Drill' }, {})).toEqual([expect.stringContaining('has no spec.drill')]);
    expect(check({}, { globalParams: given('ap') })).toEqual([
      expect.stringContaining('runs plan "q", which has a mistake'),
    ]);
  });
});

describe('a run', () => {
  function start(workflow: DRWorkflow, spec: object, metadata: object = {}, plan: DRPlan = planOf()) {
    const execution = {
      metadata: { name: 'e', ...metadata },
      spec: { planRef: 'p', operationType: 'Execute', ...spec },
    } as DRPlanExecution;
    const { snapshot } = takeSnapshot({ plan, execution, lookup: () => workflow });
    const problems = checkRunMistakes({
      execution,
      snapshot,
      planProblems: validatePlan(plan, () => workflow),
    });
    const compiled = compileRun({ snapshot });
    const skip = compiled.ok ? compiled.stages[0]?.workflows[0]?.actions[0]?.skip?.reason : 'invalid';
    return { found: problems.map(({ severity, reason }) => `${severity} ${reason}`), skip };
  }
  const EMERGENCY = { runMode: 'Emergency' };
  const NESTED = { ownerReferences: [{ kind: 'DRPlanExecution', name: 'outer', uid: 'u' }] };
  const TRIGGERED = { labels: { [TRIGGER_LABEL]: 'alarm' } };
  const params = [{ name: 'ap', value: 'x' }];

  it.each([
    [{}, {}, ['error HasMistakes']],
    [{ runMode: 'Preview' }, {}, ['error HasMistakes']],
    [EMERGENCY, {}, ['warning HasMistakes']],
    [{}, NESTED, ['warning HasMistakes']],
    [{ continueExecutionRef: 'a' }, {}, []],
    [{ operationType: 'Revert' }, {}, []],
    [{ operationType: 'Revert', params }, {}, ['error UnknownParameter']],
    [{ ...EMERGENCY, params }, {}, ['error UnknownParameter', 'warning HasMistakes']],
    [{ ...EMERGENCY, params }, TRIGGERED, ['warning UnknownParameter', 'warning HasMistakes']],
    [{ ...EMERGENCY, params }, NESTED, ['warning UnknownParameter', 'warning HasMistakes']],
  ])('%j with the metadata %j of a plan with a mistake gets %j [S17.2]', (spec, metadata, expected) => {
    expect(start(workflowOf([post({ when: 'runMode == "emergency"' })]), spec, metadata).found).toEqual(
      expected,
    );
  });

  it.each([
    ['mode == "delete"', true],
    ['operation == rollback', true],
    ['mode != "install" && mode != "upgrade"', true],
    ['phases.a == "Pending" && mode in ["Delete", "Rollback"]', true],
    ['mode == "delete" || params.off', true],
    ['mode == "delete" && params.off', false],
    ['mode == "delete" || mode == "upgrade"', false],
    ['mode != "delete"', false],
    ['!(mode == "install")', false],
  ])('without a mode, %s is a removal: %s [S17.10]', (when, isRemoval) => {
    const workflow = workflowOf([post({ when })], [{ name: 'off', default: 'false' }]);
    const skip = isRemoval ? 'OtherMode' : undefined;
    expect(start(workflow, {})).toEqual({ found: isRemoval ? ['error ModeNotSet'] : [], skip });
    expect(start(workflow, EMERGENCY)).toEqual({ found: isRemoval ? ['warning ModeNotSet'] : [], skip });
    expect(start(workflow, { mode: 'Install' })).toEqual({ found: [], skip: undefined });
  });

  it('without a mode is refused for a stage that only deletes, but not for a hook [S17.10]', () => {
    const plan = planOf({}, {}, { when: 'mode == "delete"' });
    expect(start(workflowOf([post()]), {}, {}, plan).found).toEqual(['error ModeNotSet']);
    expect(start(workflowOf([post({ hookType: 'pre-delete', when: 'mode == "delete"' })]), {}).found).toEqual(
      [],
    );
  });
});

describe('a value of a response that goes to a nested run or a script [S17.12]', () => {
  const outputs = { token: 'response.body', primary: 'response.body', secretName: 'response.body' };
  const login = (http: object = {}) => post({ outputs }, http);
  const nest = (name, value) => ({
    name: 'b',
    type: 'Plan',
    plan: { name: 'inner', params: [{ name, value }] },
  });
  const apply = (variable) => ({
    name: 'b',
    type: 'Terraform',
    terraform: { workspaceRef: { name: 'dns' }, undo: 'None', variables: [variable] },
  });
  const read = (name) => `{{ .outputs.a.values.${name} }}`;
  const pathsOf = (problems: Problem[]) => listMistakes(problems).map((text) => text.split(':')[0]);

  it.each([
    [nest('auth', `Bearer ${read('token')}`), 'plan.params[0].value'],
    [nest('password', '{{ .outputs.a.httpResponse.body }}'), 'plan.params[0].value'],
    [apply({ key: 'x', value: read('primary'), sensitive: true }), 'terraform.variables[0].value'],
    [post({ name: 'b', rollback: nest('auth', read('token')) }), 'rollback.plan.params[0].value'],
    [
      { name: 'b', type: 'Job', job: { script: { image: 'a', source: 'b', env: { A: read('token') } } } },
      'job.script.env.A',
    ],
    [
      {
        name: 'b',
        type: 'Job',
        job: { script: { image: 'a', source: 'b', env: { DATABASE_URL: read('primary') } } },
      },
      'job.script.env.DATABASE_URL',
    ],
    [
      { name: 'b', type: 'Exec', exec: { pod: { name: 'db' }, command: ['login', read('token')] } },
      'exec.command',
    ],
  ])('is a mistake if it is a secret, unless the response is shown: %j', (reader, path) => {
    expect(pathsOf(validateWorkflow(workflowOf([login(), reader])))).toEqual([`spec.actions[1].${path}`]);
    expect(pathsOf(validateWorkflow(workflowOf([login({ sensitive: false }), reader])))).toEqual([]);
  });

  it.each([
    nest('host', read('primary')),
    nest('secretName', read('secretName')),
    nest('token', '{{ .outputs.a.httpResponse.statusCode }}'),
    apply({ key: 'host', value: read('primary') }),
  ])('passes otherwise: %j', (reader) => {
    expect(pathsOf(validateWorkflow(workflowOf([login(), reader])))).toEqual([]);
  });

  it.each([
    ['token', ['spec.stages[1].workflows[0].params[0].valueFrom.stageOutput']],
    ['primary', []],
  ])('is followed across stages: %s', (name, expected) => {
    const workflows: Record<string, DRWorkflow> = {
      p: workflowOf([login()]),
      later: workflowOf([nest('x', '{{ .params.given }}')], [{ name: 'given' }]),
    };
    const params = [{ name: 'given', valueFrom: { stageOutput: { stage: 's', action: 'a', name } } }];
    const plan = planOf();
    plan.spec.stages.push({ name: 't', workflows: [{ workflowRef: { name: 'later' }, params }] });
    expect(pathsOf(validatePlan(plan, (_, workflow) => workflows[workflow]))).toEqual(expected);
  });
});
