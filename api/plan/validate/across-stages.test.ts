import { expect, it } from 'vitest';
import { validateExecutionSpec, validatePlan, validateWorkflow } from './index.js';

const http = { url: 'https://db/{{ .params.id | default "x" }}' };
const ask = (more: object) => ({
  name: 'ask',
  type: 'Approval',
  approval: { message: 'Go?', approvers: { groups: ['ops'] }, ...more },
});
const WORKFLOWS = {
  find: [
    {
      name: 'find',
      type: 'HTTP',
      http,
      outputs: { id: 'response.body' },
      secretOutputs: { key: 'response.body' },
    },
  ],
  use: [{ name: 'use', type: 'HTTP', http }],
  wait: [{ name: 'nap', type: 'Wait', wait: { duration: '{{ .params.id }}' } }],
  ask: [ask({ inputs: [{ name: 'id' }] })],
  close: [{ name: 'close', type: 'Exec', exec: { pod: { name: 'a' }, command: ['close'] } }],
  alert: [{ name: 'alert', type: 'HTTP', http, when: 'runPhase == "Failed"' }],
};
const take = (from = {}, more = {}) => ({
  name: 'id',
  valueFrom: { stageOutput: { stage: 'find', action: 'find', name: 'id', ...from } },
  ...more,
});
const stage = (name: string, more = {}, use = {}) => ({
  name,
  workflows: [{ workflowRef: { name }, ...use }],
  ...more,
});
const reader = (...params: object[]) => stage('use', {}, { params });
const format = (problems: ReturnType<typeof validatePlan>) =>
  problems
    .filter(({ severity }) => severity === 'error')
    .map(({ path, message }) => `${path} ${message}`)
    .join('\n');
const findWorkflow = (_: unknown, name: string) => ({
  metadata: { name },
  spec: { actions: WORKFLOWS[name] },
});
const check = (stages: object[], more = {}) =>
  format(validatePlan({ spec: { stages, ...more } }, findWorkflow));
const [FIND, LAST] = [stage('find'), stage('alert', { finally: true })];

it('accepts outputs and inputs of earlier stages, also in the finally stage of a graph [S12.1] [S12.5]', () => {
  expect(check([stage('ask'), reader(take({ stage: 'ask', action: 'ask' }))])).toBe('');
  expect(
    check([
      FIND,
      stage('use', { dependsOn: ['find'] }),
      stage('alert', { finally: true, when: 'runPhase != "Cancelled"' }, { params: [take()] }),
    ]),
  ).toBe('');
});

it.each([
  [
    'stage is "fnd", which the plan does not have; its stages are find, use',
    [FIND, reader(take({ stage: 'fnd' }))],
  ],
  ['action is "x", which stage "find" does not have', [FIND, reader(take({ action: 'x' }))]],
  ['name is "x", which action "find" does not declare; it declares id', [FIND, reader(take({ name: 'x' }))]],
  ['name is "key", a secret output', [FIND, reader(take({ name: 'key' }))]],
  ['comes earlier in the list', [reader(take()), FIND]],
  ['this one depends on', [FIND, stage('ask', { dependsOn: ['find'] }), reader(take())]],
  ['occurs 2 times', [{ ...FIND, workflows: [...FIND.workflows, ...FIND.workflows] }, reader(take())]],
  ['each item of a forEach', [stage('find', {}, { forEach: { param: 'id', items: ['a'] } }), reader(take())]],
  [
    'which forEach needs',
    [FIND, stage('use', {}, { params: [take()], forEach: { param: 'x', itemsFrom: 'id' } })],
  ],
  ['duration of Wait "nap"', [FIND, stage('wait', {}, { params: [take()] })]],
  ['condition of the stage', [FIND, { ...reader(take()), when: 'params.id == "a"' }]],
  [
    'manifestRef of parameter "b"',
    [
      FIND,
      reader(take(), {
        name: 'b',
        valueFrom: {
          manifestRef: { apiVersion: 'v1', kind: 'Pod', name: '$(params.id)', jsonPath: '{.kind}' },
        },
      }),
    ],
  ],
  [
    'params[0].default parameter "id" is declared as number',
    [FIND, reader(take({}, { type: 'number', default: 'x' }))],
  ],
])('refuses a stage output: %s [S12.1]', (message, stages) => {
  expect(check(stages)).toContain(message);
});

it('refuses a stage output outside a stage reference [S12.1]', () => {
  expect(check([FIND], { globalParams: [take()] })).toContain('spec.globalParams[0].valueFrom.stageOutput');
  expect(
    format(validateExecutionSpec({ spec: { planRef: 'p', operationType: 'Execute', params: [take()] } })),
  ).toContain('fixed before any stage runs');
});

it.each([
  ['list the finally stages last', [LAST, FIND], {}],
  ['needs a stage without it', [LAST], {}],
  ['dependsOn[0] is "alert", a finally stage', [{ ...FIND, dependsOn: ['alert'] }, LAST], {}],
  ['dependsOn names find', [FIND, { ...LAST, dependsOn: ['find'] }], {}],
  ['action "alert" reads runPhase', [stage('alert')], {}],
  ['when reads runPhase', [{ ...FIND, when: 'runPhase == "Failed"' }], {}],
  ['compares runPhase with "failed"', [FIND, { ...LAST, when: 'runPhase in ["Cancelled", "failed"]' }], {}],
  ['is an Approval', [FIND, stage('ask', { finally: true })], {}],
  ['recoveredAfter is "alert"', [FIND, LAST], { objectives: { rto: '1h', recoveredAfter: 'alert' } }],
])('refuses a use of finally: %s [S12.5]', (message, stages, more) => {
  expect(check(stages, more)).toContain(message);
});

it('warns about a command of a finally stage that is not safe to repeat [S12.9]', () => {
  const problems = validatePlan(
    { spec: { stages: [FIND, stage('close', { finally: true })] } },
    findWorkflow,
  );
  expect(problems).toContainEqual(
    expect.objectContaining({ severity: 'warning', message: expect.stringContaining('safe to repeat') }),
  );
});

it.each([
  ['already defined', { inputs: [{ name: 'a' }, { name: 'a' }] }],
  ['suggests a secret', { inputs: [{ name: 'password' }] }],
  ['enum[1] input "a" is "x"', { inputs: [{ name: 'a', type: 'number', enum: [1, 'x'] }] }],
  ['gives the inputs no values', { inputs: [{ name: 'a' }], timeout: '1m', defaultOutcome: 'Approve' }],
])('refuses inputs: %s [S12.10]', (message, more) => {
  expect(format(validateWorkflow({ spec: { actions: [ask(more)] } }))).toContain(message);
});

it('accepts runPhase as text in an expression over a result [S12.6]', () => {
  const action = { name: 'a', type: 'HTTP', http, outputs: { raw: 'response.body == "$(runPhase)"' } };
  expect(format(validateWorkflow({ spec: { actions: [action] } }))).toBe('');
});
