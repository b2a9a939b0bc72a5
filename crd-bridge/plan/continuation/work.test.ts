import { describe, expect, it } from 'vitest';
import { closeStage } from '../../../api/plan/progress.js';
import { takeSnapshot } from '../../../api/plan/snapshot/snapshot.js';
import { listPlacedActions } from '../../../api/plan/undo/placed-actions.js';
import { planUndo } from '../../../api/plan/undo/undo.js';
import { compileWork } from '../start/work.js';
import { compileContinuation } from './work.js';

const post = (name, more = {}) => ({
  name,
  type: 'HTTP',
  http: { method: 'POST', url: 'http://db/{{ .params.to }}' },
  rollback: { http: { method: 'POST', url: 'http://db/undo' } },
  ...more,
});
const ACTIONS = {
  request: post('a'),
  job: { name: 'a', type: 'Job', job: { template: {} } },
  wait: { name: 'a', type: 'Wait', wait: { duration: '1s' } },
  plan: { name: 'a', type: 'Plan', plan: { name: 'inner' } },
  terraform: { name: 'a', type: 'Terraform', terraform: { workspaceRef: { name: 'w' } } },
  approval: { name: 'a', type: 'Approval', approval: { message: 'Go on?', approvers: { users: ['ana'] } } },
};
const DONE = { phase: 'Succeeded', effect: 'Done', round: 0 };
const failed = (effect, reason = 'Timeout') => ({ phase: 'Failed', effect, reason, round: 0 });
const skipped = (reason) => ({ phase: 'Skipped', reason });
const approvedBy = (user) => ({
  ...DONE,
  outputs: { approval: { excludeRequester: true, answers: [{ user, verified: true }] } },
});

/** Each step is an action and its outcome, in a stage of its own that depends on the one before. */
function continueAfter(
  steps: [action: object, outcome: object, workflowPhase?: string][],
  spec = {},
  status = {},
  nested = new Map(),
) {
  const metadata = { name: 'p', namespace: 'n', uid: 'u', generation: 1 };
  const stages = steps.map((_, n) => ({
    name: `s${n}`,
    dependsOn: n ? [`s${n - 1}`] : [],
    workflows: [{ workflowRef: { name: `${n}` } }],
  }));
  const { snapshot } = takeSnapshot({
    plan: {
      metadata,
      spec: { stages, globalParams: [{ name: 'to', value: 'a' }], steering: { changeableParams: ['to'] } },
    },
    execution: { metadata, spec: { operationType: 'Execute', runMode: spec.runMode } },
    lookup: (_, name) => ({ metadata, spec: { actions: [steps[Number(name)][0]] } }),
  });
  const stageStatuses = compileWork(snapshot, undefined).statuses.map((stage, n) => {
    const [workflow] = stage.workflowExecutions!;
    const { phase, reason } = Object.assign(workflow.actionStatuses[0], steps[n][1]);
    const lost = { reason: 'Interrupted', message: '' };
    return closeStage(
      { ...stage, phase, reason, workflowExecutions: [{ ...workflow, phase: steps[n][2] ?? phase, reason }] },
      { at: '2026-01-01T00:00:00Z', running: lost, pending: lost },
    );
  });
  const predecessor = { metadata, spec: {}, status: { phase: 'Failed', stageStatuses, ...status } };
  const work = compileContinuation({ snapshot, predecessor, spec, requester: 'ben', nested });
  return {
    ...work,
    first: { ...work.input.stages[0].workflows[0].actions[0], ...listPlacedActions(work.statuses)[0].status },
  };
}

describe('the treatment of an action [S9.3]', () => {
  it.each([
    ['request', DONE, 'kept'],
    ['request', { ...skipped('ToleratedInEmergency'), effect: 'Unknown' }, 'kept'],
    ['request', skipped('SkippedByUser'), 'kept'],
    ['request', skipped('FailFast'), 'runs'],
    ['request', skipped('WhenFalse'), 'runs'],
    ['request', failed('None'), 'runs'],
    ['wait', { phase: 'Running' }, 'runs'],
    ['job', { phase: 'Running' }, 'unknown'],
    ['plan', failed('Done'), 'runs'],
    ['approval', approvedBy('ana'), 'kept'],
    ['approval', approvedBy('ben'), 'runs'],
    ['approval', skipped('WhenFalse'), 'runs'],
  ])('%s after %j: %s', (type, outcome, label) => {
    expect(continueAfter([[ACTIONS[type], outcome]]).warnings[0]).toBe(`${label}: 0/0/0 (s0/0/a)`);
  });

  it.each([
    ['request', failed('Done')],
    ['request', failed('Unknown')],
    ['request', { phase: 'Running', effect: 'None', round: 0 }],
    ['request', skipped('RestoredCopy')],
    ['terraform', failed('Unknown')],
    ['job', failed('Done')],
    ['job', failed('Unknown', 'DecisionNeeded')],
  ])('%s after %j needs a decision', (type, outcome) => {
    expect(() => continueAfter([[ACTIONS[type], outcome]])).toThrow('--repeat 0/0/0 or --skip 0/0/0');
  });

  it('asks about a nested plan that its lost run may have retried [S9.6]', () => {
    const after = (outcome: object, workflow: string) => () =>
      continueAfter([[ACTIONS.plan, outcome, workflow]], {}, { reason: 'RestoredCopy' });
    expect(after(failed('Done'), 'Running')).toThrow('--repeat 0/0/0');
    expect(after(failed('Done'), 'Failed')).not.toThrow();
    expect(after({ phase: 'Running' }, 'Running')).not.toThrow();
  });

  it('asks about a nested plan that would start again after a gap [S10.6]', () => {
    const after = (reason: string, hasUndoBegun: boolean) => () =>
      continueAfter(
        [[ACTIONS.plan, failed('Done', 'Interrupted')]],
        {},
        { reason },
        new Map([['0/0/0', { name: 'inner', approvals: [], hasUndoBegun }]]),
      );
    expect(after('JournalGap', true)).toThrow('--repeat 0/0/0');
    expect(after('JournalGap', false)).not.toThrow();
    expect(after('SiteLost', true)).not.toThrow();
  });

  it('adopts the Job of the retry that was running [S9.4]', () => {
    const { round, resume } = continueAfter([
      [ACTIONS.job, { phase: 'Running', effect: 'None', round: 0 }],
    ]).first;
    expect([round, resume.keepsKey]).toEqual([1, true]);
  });

  it('keeps a skip that a user requested in advance', () => {
    const interventions = [{ verb: 'skip', at: '0/0/0', result: 'Applied' }];
    expect(continueAfter([[post('a'), skipped('Cancelled')]], {}, { interventions }).first.reason).toBe(
      'SkippedByUser',
    );
  });

  it('warns about a condition that the new run mode comes too late for', () => {
    const steps = [
      [post('a'), skipped('WhenFalse')],
      [post('b'), DONE],
      [post('c'), failed('None')],
    ];
    const { warnings, first } = continueAfter(steps, { runMode: 'Emergency' });
    expect([first.phase, warnings[0]]).toEqual([
      'Skipped',
      expect.stringContaining('unless you --repeat them: 0/0/0'),
    ]);
  });
});

it.each([
  [
    { repeatActions: ['b'], params: [{ name: 'to', value: 'b' }] },
    'may have taken effect with the old value',
  ],
  [{ skipActions: ['a'] }, 'is "a", which has succeeded'],
  [{ repeatActions: ['b'], skipActions: ['1/0/0'] }, 'also repeated'],
  [{ skipActions: ['z'] }, 'not an action of the execution to continue'],
])('refuses %j [S9.2]', (spec, message) => {
  expect(() =>
    continueAfter(
      [
        [post('a'), DONE],
        [post('b'), failed('Unknown')],
      ],
      spec,
    ),
  ).toThrow(message);
});

it('holds the stages after a finished one while an approval is asked again [S9.3]', () => {
  const steps = [
    [ACTIONS.approval, approvedBy('ana')],
    [post('b'), DONE],
    [post('c'), failed('None')],
  ];
  expect(continueAfter(steps, { runMode: 'Emergency' }).input.stages[2].dependsOn).toEqual(['s1', 's0']);
});

it('leaves an effect to undo if the new run never reaches its action [S9.5]', () => {
  const { input, statuses } = continueAfter(
    [
      [post('a'), DONE],
      [post('b'), failed('Unknown')],
    ],
    { repeatActions: ['b'] },
  );
  const cause = { reason: 'Cancelled', message: '' };
  const ended = statuses.map((stage) => closeStage(stage, { at: '', running: cause, pending: cause }));
  expect(
    planUndo({ stages: input.stages, statuses: ended, undone: [] }).map(({ steps }) => steps[0].input.name),
  ).toEqual(['b', 'a']);
});

it('keeps the place of a stage that runs late [S9.5]', () => {
  const steps = [
    [post('fence'), skipped('WhenFalse')],
    [post('promote'), DONE],
    [post('dns'), failed('None')],
  ];
  expect(continueAfter(steps, { repeatActions: ['fence'] }).statuses.map(({ order }) => order)).toEqual([
    1,
    2,
    undefined,
  ]);
});

it('repeats a successful write with a new key, except in a preemption [S9.8]', () => {
  const after = (spec: object) => continueAfter([[post('a'), DONE]], { repeatActions: ['a'], ...spec });
  expect(after({}).first).toMatchObject({ phase: 'Pending', effect: 'Done', resume: { keepsKey: false } });
  const { first, warnings } = after({ preempt: true });
  expect([first.phase, warnings[0]]).toEqual(['Succeeded', expect.stringContaining('is not repeated')]);
});

it('catches up with normal limits, and evaluates no other condition again [S9.9]', () => {
  const { first, warnings } = continueAfter(
    [
      [post('a', { emergency: { tolerateFailure: true } }), skipped('ToleratedInEmergency')],
      [post('b'), skipped('WhenFalse')],
    ],
    { repeatActions: ['a'], runMode: 'Emergency' },
    { phase: 'Succeeded' },
  );
  expect([first.phase, first.emergency]).toEqual(['Pending', undefined]);
  expect(warnings).toContain('kept: 1/0/0 (s1/1/b)');
});

it('does only fences with --owed, until the other writes are named [S9.26]', () => {
  const owed = skipped('ToleratedInEmergency');
  const steps: [object, object][] = [
    [post('fence', { emergency: { tolerateFailure: true, catchUp: true } }), owed],
    [post('push', { emergency: { tolerateFailure: true } }), owed],
  ];
  const after = (spec: object) => () =>
    continueAfter(steps, { repeatActions: ['*'], runMode: 'Emergency', ...spec }, { phase: 'Succeeded' })
      .warnings;
  expect(after({})).toThrow('--reason TEXT" with --repeat 1/0/0 or --skip 1/0/0');
  expect(after({ skipActions: ['push'] })()).toContain('repeats: 0/0/0 (s0/0/fence)');
  expect(after({ repeatActions: ['push', '*'] })()).toContain(
    'repeats: 0/0/0 (s0/0/fence), 1/0/0 (s1/1/push)',
  );
});
