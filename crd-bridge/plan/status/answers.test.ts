import { expect, it } from 'vitest';
import { ANNOTATIONS } from '../../../api/core/group.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { findApprovalAnswers } from './answers.js';

const approval = {
  message: 'go?',
  approvers: { users: ['bob'] },
  quorum: 1,
  excludeRequester: true,
  answers: [],
};
const execution = (annotations: Record<string, string>): DRPlanExecution => ({
  metadata: { name: 'e', namespace: 'ns', annotations },
  spec: { planRef: 'p', operationType: 'Execute' },
  status: {
    stageStatuses: [
      {
        name: 's',
        phase: 'Running',
        workflowExecutions: [
          {
            workflowRef: { name: 'w' },
            phase: 'Running',
            actionStatuses: [{ name: 'ok', type: 'Approval', phase: 'Running', outputs: { approval } }],
          },
        ],
      },
    ],
  },
});
const record = {
  id: 'i',
  at: '0/0/0',
  decision: 'Approve',
  user: 'bob',
  groups: [],
  time: 't',
  verified: true,
};

it('trusts approval records only while admission is enabled', () => {
  const carried = execution({
    [ANNOTATIONS.approvals]: JSON.stringify([record]),
    [ANNOTATIONS.approve]: 'x',
  });
  expect(findApprovalAnswers(carried, { verified: true, allowUnverified: true })).toEqual({
    answers: [record],
    unverified: false,
  });
  expect(findApprovalAnswers(carried, { verified: false, allowUnverified: false })).toEqual({
    answers: [],
    unverified: true,
  });
});

it('reports an unverified record only while its action is still waiting', () => {
  const none = { verified: false, allowUnverified: false };
  const claimed = execution({ [ANNOTATIONS.approvals]: JSON.stringify([record]) });
  expect(findApprovalAnswers(claimed, none)).toEqual({ answers: [], unverified: true });
  expect(findApprovalAnswers({ ...claimed, status: {} }, none)).toEqual({ answers: [], unverified: false });
});

it('accepts an answer from any user if the installation allows it, and marks it as unverified', () => {
  const found = findApprovalAnswers(execution({ [ANNOTATIONS.reject]: 'no' }), {
    verified: false,
    allowUnverified: true,
  });
  expect(found.answers).toMatchObject([
    { at: '0/0/0', decision: 'Reject', user: 'somebody', comment: 'no', verified: false },
  ]);
});
