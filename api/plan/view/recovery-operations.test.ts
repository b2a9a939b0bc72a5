import { expect, it } from 'vitest';
import { ANNOTATIONS } from '../../core/group.js';
import { operationIds, permissionsOf, writtenBy } from '../../testing/view-checks.js';
import { sampleAction, sampleCondition, sampleExecution, sampleStage } from '../testing/sample-runs.js';
import { validateNewExecutionSpec } from '../validate/execution.js';
import { buildExecutionView } from '../view-model.js';
import { listRunSteps } from './steps.js';

const stageOf = (failure: object) => [
  sampleStage('a', [
    sampleAction('fence', 0, 1),
    sampleAction('record', 1, 2, { phase: 'Failed', ...failure }),
  ]),
];
const REVERT = { operationType: 'Revert', revertExecutionRef: 'first' } as const;
const stoppedRevert = (failure: object, spec = {}) =>
  sampleExecution({ phase: 'Failed', stageStatuses: stageOf(failure) }, { ...REVERT, ...spec });

it('repeats the choices of a stopped revert, and replaces the one for the same action [O10.17] [S8.19]', () => {
  const view = buildExecutionView(
    stoppedRevert(
      { reason: 'Conflict' },
      { skipActions: ['fence'], overwriteActions: ['record'], force: true },
    ),
  );
  const base = { planRef: 'shop', ...REVERT, force: true };
  expect(operationIds(view).map((id) => writtenBy(view, id))).toEqual([
    { ...base, skipActions: ['fence'], overwriteActions: ['record'] },
    { ...base, skipActions: ['fence'], overwriteActions: ['0/0/1'] },
    { ...base, skipActions: ['fence', '0/0/1'], overwriteActions: [] },
  ]);
});

it('offers no overwrite where that cannot help, and nothing once another revert has finished [O10.17]', () => {
  const replaced = {
    reason: 'Conflict',
    outputs: { conflict: { object: 'ConfigMap a', canOverwrite: false } },
  };
  for (const failure of [replaced, { reason: 'HTTPError' }])
    expect(operationIds(buildExecutionView(stoppedRevert(failure)))).toEqual(['revert-again', 'skip-undo']);
  const reverted = sampleExecution({ revertedBy: { name: 'second' } });
  expect(operationIds(buildExecutionView(stoppedRevert(replaced), { reverted }))).toEqual([]);
});

it('continues with the decisions of the user, and decides nothing by itself [O10.17] [S9.7]', () => {
  const view = buildExecutionView(
    sampleExecution({ phase: 'Failed', stageStatuses: stageOf({ effect: 'Unknown' }) }, { mode: 'Upgrade' }),
  );
  const base = {
    planRef: 'shop',
    operationType: 'Execute',
    continueExecutionRef: 'shop-x7k2p',
    mode: 'Upgrade',
    skipActions: [],
  };
  expect(writtenBy(view, 'continue')).toEqual(base);
  const spec = writtenBy(view, 'continue-emergency', {
    'record (0/0/1)': 'repeat',
    skipActions: 'a, b',
    options: ['force'],
    reason: 'lost',
  });
  expect(spec).toEqual({
    ...base,
    runMode: 'Emergency',
    repeatActions: ['0/0/1'],
    skipActions: ['a', 'b'],
    force: true,
    reason: 'lost',
  });
  expect(validateNewExecutionSpec({ metadata: { name: 'x' }, spec })).toEqual([]);
});

it('preempts only a real run that is running, with the verb override [O10.17]', () => {
  const view = buildExecutionView(sampleExecution({ phase: 'Running' }));
  expect(writtenBy(view, 'continue-emergency')).toMatchObject({ preempt: true, runMode: 'Emergency' });
  expect(permissionsOf(view, 'continue-emergency')).toContain('override drplans/shop');
  expect(
    operationIds(buildExecutionView(sampleExecution({ phase: 'Running' }, { runMode: 'Drill' }))),
  ).not.toContain('continue-emergency');
});

it.each([
  ['NoWorker', 'terminate', 'terminate'],
  ['TemporalMismatch', 'temporal-lost', 'temporal-lost'],
])('ends a run that has stalled with %s, and then offers no weaker cancel [O10.17]', (reason, id, value) => {
  const run = sampleExecution(
    { phase: 'Running', conditions: [sampleCondition('Progressing', 'False', reason)] },
    REVERT,
  );
  const annotations = writtenBy(buildExecutionView(run), id);
  expect(annotations).toMatchObject({ [ANNOTATIONS.cancel]: value });
  expect(operationIds(buildExecutionView({ ...run, metadata: { ...run.metadata, annotations } }))).toEqual([
    'pause',
  ]);
});

it('repeats a proposal as a proposal [O10.15]', () => {
  const spec = { runMode: 'Emergency', approval: { approvers: { groups: ['leads'] } } } as const;
  expect(buildExecutionView(sampleExecution({ phase: 'Cancelled' }, spec)).repeat).toMatchObject({
    operation: 'propose',
    inputs: { runMode: 'Emergency', approverGroups: 'leads' },
  });
});

it('resumes a revert in its run mode, and as a proposal unless it was approved [O10.17]', () => {
  const spec = { ...REVERT, runMode: 'Emergency', approval: { approvers: { users: ['lead'] } } };
  const resume = (approved: string) =>
    writtenBy(
      buildExecutionView(
        sampleExecution({ phase: 'Failed', conditions: [sampleCondition('Approved', approved)] }, spec),
      ),
      'revert-again',
    );
  expect(resume('False')).toEqual({ planRef: 'shop', ...spec });
  expect(resume('True')).toEqual({ planRef: 'shop', ...REVERT, runMode: 'Emergency' });
});

it('repeats nothing that the form would change, and no password [O10.15]', () => {
  const repeatOf = (spec: object) => buildExecutionView(sampleExecution({ phase: 'Failed' }, spec)).repeat;
  expect(repeatOf({ runMode: 'Preview', previewOf: 'Emergency' })).toBeUndefined();
  expect(repeatOf({ approval: { approvers: { groups: ['cn=dr,ou=g'] } } })).toBeUndefined();
  expect(repeatOf({ params: [{ name: 'db', value: 'postgres://u:hunter2@db/x' }] }).omitted).toEqual(['db']);
});

it('does not call an action undone whose objects are left in another cluster [O10.16]', () => {
  const status = { stageStatuses: stageOf({ effect: 'Done', leftIn: ['east'] }), undone: ['0/0/0', '0/0/1'] };
  expect(listRunSteps(status).slice(-2)).toMatchObject([{ effect: 'Undone' }, { effect: 'Done' }]);
});
