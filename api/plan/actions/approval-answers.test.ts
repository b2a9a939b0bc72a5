import { describe, expect, it } from 'vitest';
import {
  findPendingApproval,
  approvalOutcomeOf,
  parseApprovalAnnotation,
  validateApprovalAnswer,
} from './approval-answers.js';
import type { ApprovalState } from './approval-answers.js';
import type { StageStatus } from '../types.js';

const state = (more: Partial<ApprovalState> = {}): ApprovalState => ({
  message: 'go?',
  approvers: { users: ['alice', 'bob'], groups: ['ops'] },
  quorum: 2,
  excludeRequester: true,
  answers: [],
  ...more,
});
const approve = (user: string, groups: string[] = [], verified = true) =>
  ({ decision: 'Approve', user, groups, verified }) as const;
const answered = (user: string, decision: 'Approve' | 'Reject' = 'Approve') => ({
  user,
  decision,
  verified: true,
});

describe('an approval answer', () => {
  it('is accepted only from a listed user or group', () => {
    expect(validateApprovalAnswer(state(), approve('alice'), 'carol')).toBeUndefined();
    expect(validateApprovalAnswer(state(), approve('dave', ['ops']), 'carol')).toBeUndefined();
    expect(validateApprovalAnswer(state(), approve('dave', ['dev']), 'carol')).toBe(
      'dave is not among the approvers (alice, bob, group ops)',
    );
    expect(validateApprovalAnswer(state({ approvers: {} }), approve(''), 'carol')).toContain('not among');
  });

  it("cannot approve the user's own execution unless that is allowed, but can always reject it", () => {
    expect(validateApprovalAnswer(state(), approve('alice'), 'alice')).toContain('cannot approve it');
    expect(
      validateApprovalAnswer(state(), { ...approve('alice'), decision: 'Reject' }, 'alice'),
    ).toBeUndefined();
    expect(
      validateApprovalAnswer(state({ excludeRequester: false }), approve('alice'), 'alice'),
    ).toBeUndefined();
    expect(validateApprovalAnswer(state(), approve('alice'), undefined)).toContain(
      'the requester of this execution is unknown',
    );
  });

  it('is accepted only once per user', () => {
    const answers = [answered('alice')];
    expect(validateApprovalAnswer(state({ answers }), approve('alice'), 'carol')).toBe(
      'alice has already answered',
    );
  });

  it('is accepted from any user if the installation does not verify identities', () => {
    expect(validateApprovalAnswer(state(), approve('somebody', [], false), undefined)).toBeUndefined();
  });
});

it('approval needs the quorum, and rejection needs one answer', () => {
  expect(approvalOutcomeOf(state())).toBeUndefined();
  expect(approvalOutcomeOf(state({ answers: [answered('alice')] }))).toBeUndefined();
  expect(approvalOutcomeOf(state({ answers: [answered('alice'), answered('bob')] }))).toBe('Approved');
  expect(approvalOutcomeOf(state({ answers: [answered('alice'), answered('bob', 'Reject')] }))).toBe(
    'Rejected',
  );
});

it.each([
  ['', {}],
  ['true', {}],
  ['0/1/2', { at: '0/1/2' }],
  ['0/1/2 looks good', { at: '0/1/2', comment: 'looks good' }],
  ['looks\ngood', { comment: 'looks\ngood' }],
  ['true story', { comment: 'story' }],
  ['0/1/2x', { comment: '0/1/2x' }],
])('parses %j', (text, expected) => {
  expect(parseApprovalAnnotation(text)).toEqual(expected);
});

describe('findPendingApproval', () => {
  const stage = (...phases: string[]): StageStatus => ({
    name: 's',
    phase: 'Running',
    workflowExecutions: [
      {
        workflowRef: { name: 'w' },
        phase: 'Running',
        actionStatuses: phases.map((phase, index) => ({
          name: `a${index}`,
          type: 'Approval',
          phase,
          ...(phase !== 'Pending' && { outputs: { approval: state() } }),
        })),
      },
    ],
  });

  it('selects the only pending approval, or the one at the given position', () => {
    expect(findPendingApproval([stage('Succeeded', 'Running', 'Pending')], undefined)).toMatchObject({
      at: '0/0/1',
    });
    expect(findPendingApproval([stage('Running', 'Running')], '0/0/1')).toMatchObject({
      action: { name: 'a1' },
    });
    expect(findPendingApproval([stage('Running', 'Running')], undefined)).toEqual({
      problem:
        'several actions are waiting for approval: 0/0/0 (a0), 0/0/1 (a1); specify one of these positions',
    });
    expect(findPendingApproval([stage('Running', 'Pending')], '0/0/1')).toEqual({
      problem: 'the action at 0/0/1 is not waiting for approval; pending: 0/0/0 (a0)',
    });
    expect(findPendingApproval([stage('Succeeded')], undefined)).toHaveProperty('problem');
  });
});
