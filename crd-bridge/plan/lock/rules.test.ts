import { expect, it } from 'vitest';
import { classifyHolder, decideLock } from './rules.js';

const link = (name: string) => ({ name, uid: name });
const heldBy = (name: string) => ({
  currentExecution: link(name),
  executionHistory: [{ ...link(name), phase: 'Running' }],
});

function decide(status: object, { spec = {}, isFenced = false, ...request } = {}) {
  const execution = { metadata: link('new'), spec: { planRef: 'p', operationType: 'Execute', ...spec } };
  const plan = { metadata: { name: 'p', generation: 1 }, spec: {}, status: { phase: 'Ready', ...status } };
  const identity = { ...link('new'), operation: 'Execute', isFenced };
  return decideLock(
    plan,
    { execution, identity, seen: plan, passed: new Set(), ...request },
    { now: '2026-01-01T00:00:00Z', temporal: {} },
  );
}

const TAKEN = { kind: 'take', status: { currentExecution: link('new') } };
const OPPOSED = { oppositeRuns: [{ ...link('old'), plan: 'q' }] };
const BUSY = { kind: 'busy', holder: link('old') };

it.each([
  ['a free plan', {}, {}, TAKEN],
  ['a plan that it holds already', { ...heldBy('new'), phase: 'Executed' }, {}, TAKEN],
  ['a held plan', heldBy('old'), {}, BUSY],
  ['the holder that it preempts', heldBy('old'), { preemptedUid: 'old' }, TAKEN],
  ['a holder that has replaced the one to preempt', heldBy('old'), { preemptedUid: 'older' }, BUSY],
  ['a plan with a drill', { currentDrill: link('old') }, {}, TAKEN],
  ['a drill, as a drill', { currentDrill: link('old') }, { isFenced: true }, BUSY],
  ['a real run, as a drill', heldBy('old'), { isFenced: true }, BUSY],
  ['a plan that was edited meanwhile', {}, { seen: { metadata: { generation: 0 } } }, { kind: 'outdated' }],
  [
    'a plan that has run meanwhile',
    { executionHistory: [{ ...link('old'), phase: 'Failed' }] },
    { seen: { metadata: { generation: 1 } } },
    { kind: 'outdated' },
  ],
  ['an opposite run', OPPOSED, {}, { kind: 'opposed', holders: [link('old')] }],
  ['an opposite run that it has passed', OPPOSED, { passed: new Set(['old']) }, TAKEN],
  ['an opposite run, as a drill', OPPOSED, { isFenced: true }, { kind: 'take' }],
  ['an opposite run, as a revert', OPPOSED, { spec: { operationType: 'Revert' } }, { kind: 'opposed' }],
  [
    'an opposite run, as a revert that skips all',
    OPPOSED,
    { spec: { operationType: 'Revert', skipActions: ['*'] } },
    TAKEN,
  ],
  ['an Executed plan', { phase: 'Executed' }, {}, { refusal: { reason: 'PlanExecuted' } }],
  ['an Executed plan, with rerun', { phase: 'Executed' }, { spec: { rerun: 'Allowed' } }, TAKEN],
  ['an Invalid plan', { phase: 'Invalid' }, {}, { refusal: { reason: 'PlanInvalid' } }],
  ['an Invalid plan, as a revert', { phase: 'Invalid' }, { spec: { operationType: 'Revert' } }, TAKEN],
])('an execution meets %s', (_, status, request, decision) => {
  expect(decide(status, request)).toMatchObject(decision);
});

it.each([
  ['has not started', 'old', undefined, 'live'],
  ['has ended', 'old', 'Failed', 'over'],
  ['has only left its name to another execution', 'earlier', 'Running', undefined],
  ['was recorded without a UID', undefined, 'Running', 'live'],
])('classifies a holder that %s', (_, uid, phase, kind) => {
  expect(
    classifyHolder({ name: 'old', uid }, { metadata: link('old'), spec: {}, status: { phase } })?.kind,
  ).toBe(kind);
});
