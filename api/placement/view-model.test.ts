import { describe, expect, it } from 'vitest';
import type { Condition, ObjectMeta } from '../core/schema.js';
import { at } from '../plan/testing/sample-runs.js';
import { conditionSince, SAMPLE_PLACEMENT_PLAN, samplePlacement } from '../testing/sample-objects.js';
import {
  annotationValueOf,
  operationIds,
  permissionsOf,
  phasesOf,
  writtenBy,
} from '../testing/view-checks.js';
import { PLACEMENT_ANNOTATIONS } from './names.js';
import type { RecordedPlan } from './recorded-plan.js';
import { parsePlacementRequest } from './requests.js';
import { formatRecordedSteps } from './steps.js';
import { buildPlacementView } from './view-model.js';

interface Variant {
  plan?: Partial<RecordedPlan>;
  steps?: string;
  metadata?: Partial<ObjectMeta>;
}

function viewOf(conditions: Condition[], { plan, steps = '', metadata }: Variant = {}) {
  const control = samplePlacement();
  const annotations = {
    [PLACEMENT_ANNOTATIONS.plan]: JSON.stringify({ ...SAMPLE_PLACEMENT_PLAN, ...plan }),
    [PLACEMENT_ANNOTATIONS.steps]: steps,
  };
  return buildPlacementView({
    ...control,
    metadata: { ...control.metadata, annotations, ...metadata },
    status: { ...control.status, conditions },
  });
}
const progressing = (reason: string, message = '', status: Condition['status'] = 'True') =>
  conditionSince(0, 'Progressing', status, reason, message);
const stuck = (reason: string, message = '') => conditionSince(9, 'Stuck', 'True', reason, message);
const recorded = (plan: number, endedAt?: string): string =>
  formatRecordedSteps({
    plan,
    startedAt: at(0),
    steps: ['F2', 'F3'].map((step, index) => ({ step, startedAt: at(index * 10) })),
    ...(endedAt !== undefined && { endedAt }),
  });

describe('the steps of a placement', () => {
  it('follow the recorded plan and the Progressing condition, with times where they are known [O10.7] [P4.5]', () => {
    const view = viewOf([progressing('F5')], { steps: recorded(2) });
    expect(view.tone).toBe('running');
    expect(view.steps.slice(0, 5).map(({ name, phase, start, end }) => [name, phase, start, end])).toEqual([
      ['begin the failover to west', 'Done', at(0), at(10)],
      ['check prerequisites for leaving east', 'Done', undefined, undefined],
      ['retain the decision on east', 'Done', undefined, undefined],
      ['promote west', 'Running', undefined, undefined],
      ['restore on west', 'Pending', undefined, undefined],
    ]);
  });

  it('ignore times that are malformed or belong to another plan [O10.7] [P4.5]', () => {
    const texts = [recorded(1), '{', `{"plan":2,"startedAt":"${at(0)}","steps":[null]}`];
    const views = texts.map((steps) => viewOf([progressing('F5')], { steps }));
    expect(views.map(({ steps }) => steps[0]?.start)).toEqual([undefined, undefined, undefined]);
  });

  it('show where a dropped plan ended [O10.7]', () => {
    const view = viewOf([progressing('Idle', '', 'False')], {
      plan: { done: 'Dropped' },
      steps: recorded(2, at(30)),
    });
    expect(phasesOf(view)).toMatchObject({ F2: 'Done', F3: 'Dropped', F4: 'Skipped' });
  });
});

describe('the operations of a placement', () => {
  it('retry a stuck step, and skip it only if that is allowed [O10.7] [P11.3]', () => {
    const view = buildPlacementView(samplePlacement());
    expect(writtenBy(view, 'skip')).toEqual({ [PLACEMENT_ANNOTATIONS.resolve]: '2/F3/skip' });
    expect(parsePlacementRequest({ verb: 'resolve', text: annotationValueOf(view, 'retry') })).toEqual({
      verb: 'retry',
      plan: 2,
      step: 'F3',
    });
    expect(permissionsOf(view, 'retry')).toEqual([
      'patch drplacementcontrols/orders',
      'resolve drplacementcontrols/orders',
    ]);
    expect(operationIds(viewOf([progressing('F6'), stuck('RestorePending')]))).toEqual(['retry']);
    expect(operationIds(viewOf([progressing('F3')]))).toEqual([]);
  });

  it('end a pause, a gate without claims and a Temporal mismatch [O10.7]', () => {
    const command = (text: string): string => `run \`drover placement resolve orders ${text} -n shop\``;
    const done = { plan: { done: 'Completed' as const } };
    expect([
      annotationValueOf(viewOf([progressing('Paused', command('7/pause/retry'), 'False')], done), 'retry'),
      annotationValueOf(
        viewOf([progressing('R1'), stuck('NoClaimsProtected', command('2/R1/skip'))], done),
        'skip',
      ),
      annotationValueOf(viewOf([progressing('TemporalMismatch', '', 'False')]), 'adopt'),
    ]).toEqual(['7/pause/retry', '2/R1/skip', 'adopt']);
  });

  it('abandon the former primary during its cleanup, and either cluster during a deletion [O10.7] [P12.3]', () => {
    const cleaning = viewOf([progressing('WaitingForOldHome', 'F8: waiting until east responds')]);
    expect(cleaning).toMatchObject({ tone: 'warning', waits: [] });
    expect(writtenBy(cleaning, 'abandon')).toEqual({ [PLACEMENT_ANNOTATIONS.abandon]: 'east' });
    expect(permissionsOf(cleaning, 'abandon')[1]).toBe('abandon drplacementcontrols/orders');
    const deleting = viewOf([progressing('F5')], { metadata: { deletionTimestamp: at(5) } });
    expect(deleting.operations[0]?.inputs).toMatchObject([
      { choices: ['east', 'west', 'plan'].map((value) => ({ value })) },
    ]);
    expect(annotationValueOf(deleting, 'abandon', { target: 'west' })).toBe('west');
  });
});

it('a placement reports a test that nobody has ended, and a spec that was refused [O10.7]', () => {
  const test = viewOf([progressing('T1')], { plan: { sequence: 'test', dryRun: true } });
  expect(test.waits).toMatchObject([{ kind: 'Test', step: 'T1' }]);
  const refused = viewOf([
    progressing('Idle', '', 'False'),
    conditionSince(0, 'Available', 'False', 'Error', 'no such cluster'),
  ]);
  expect(refused).toMatchObject({ tone: 'failure', problems: [{ message: 'no such cluster' }] });
});
