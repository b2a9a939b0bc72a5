import { expect, it } from 'vitest';
import { buildExecutionView } from '../view-model.js';
import { acceptApprovalAnswer, formatQuestion, parseApprovalAnnotation } from './approval-answers.js';
import { withFixedValues } from './approval-inputs.js';

const inputs = [{ name: 'site' }, { name: 'count', type: 'number', enum: [1, 2] }];
const STATE = {
  message: 'Go?',
  approvers: { users: ['ana', 'ben'] },
  quorum: 2,
  excludeRequester: false,
  answers: [],
  inputs,
};
const annotate = (values?: object) => `${formatQuestion({ at: '0/0/0', round: 0 }, values)} fine`;
function answer(text: string, more = {}, decision = 'Approve') {
  const state = { ...STATE, ...more };
  return acceptApprovalAnswer(
    state,
    { user: 'ben', groups: [], verified: true, decision, ...parseApprovalAnnotation(text, state) },
    'cy',
  );
}

it('converts values to their types, and keeps text as it is [S12.10]', () => {
  const site = '"} $(id)\n{{ .mode }}\\';
  expect(answer(annotate({ site, count: '2' }))).toMatchObject({
    values: { site, count: 2 },
    comment: 'fine',
  });
});

it.each([
  ['"site" is missing', undefined, {}],
  ['no input "x"; it has site, count', { x: 1 }, {}],
  ['is 3; it must be one of 1, 2', { site: 'a', count: 3 }, {}],
  ['is 1.1; it must be a string', { site: 1.1, count: 1 }, {}],
  ['1 to 256 characters', { site: 'a'.repeat(257), count: 1 }, {}],
  [
    'ana has approved "b"',
    { site: 'a', count: 1 },
    { answers: [{ user: 'ana', values: { site: 'b', count: 1 } }] },
  ],
  ['one of "b"', { site: 'a', count: 1 }, { inputs: withFixedValues(inputs, { site: 'b' }) }],
])('refuses an answer: %s [S12.10]', (message, values, state) => {
  expect(answer(annotate(values), state).problem).toContain(message);
});

it('needs no values for a rejection, and reads none without inputs [S12.10]', () => {
  expect(answer(annotate(), {}, 'Reject').decision).toBe('Reject');
  expect(answer(annotate({ a: 1 }), { inputs: undefined }).comment).toBe('inputs={"a":1} fine');
});

it("takes the console's values from its fields, never from its comment [S12.10]", () => {
  const phase = 'Running';
  const actionStatuses = [{ name: 'ask', type: 'Approval', phase, outputs: { approval: STATE } }];
  const stageStatuses = [
    { name: 's', phase, workflowExecutions: [{ workflowRef: { name: 'w' }, phase, actionStatuses }] },
  ];
  const [approve] = buildExecutionView({
    metadata: { name: 'e', namespace: 'n' },
    spec: { operationType: 'Execute' },
    status: { phase, stageStatuses },
  }).operations;
  expect(JSON.stringify(approve.inputs)).toContain('site');
  const [text] = Object.values(
    approve.addInputs({ comment: 'inputs={"site":"a","count":1}' }).annotations as Record<string, string>,
  );
  expect(answer(text).problem).toContain('is missing');
});
