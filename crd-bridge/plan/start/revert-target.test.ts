import { createRunGraph } from '../../../api/plan/runs/graph.js';
import { listOpenReverts } from '../../../api/plan/runs/relations.js';
import { hasEffects } from '../../../api/plan/undo/effects.js';
import { describe, expect, it } from 'vitest';
import { RELEASE_REVISION } from '../../../api/core/release.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { FINALIZERS } from '../../../api/core/group.js';
import {
  checkTargetIsNewest,
  checkTargetNotTerminating,
  checkRevertTarget,
  warnAboutUnobserved,
} from './revert-target.js';
import type { CachedExecution } from '../types.js';

const target = (
  over: Partial<NonNullable<DRPlanExecution['status']>> = {},
  name = 'old',
): CachedExecution => ({
  metadata: { name, namespace: 'ns', uid: name, creationTimestamp: '2026-01-01T00:00:00Z' },
  spec: { planRef: 'p', operationType: 'Execute' },
  status: {
    phase: 'Succeeded',
    snapshotRef: { name: 's', digest: 'd' },
    startTime: '2026-01-01T00:00:00Z',
    ...over,
  },
});
const revert = (spec: Partial<DRPlanExecution['spec']> = {}): DRPlanExecution => ({
  metadata: { name: 'back', namespace: 'ns', uid: 'back' },
  spec: { planRef: 'p', operationType: 'Revert', revertExecutionRef: 'old', ...spec },
});

const checkAmong = (
  own: DRPlanExecution,
  undone: DRPlanExecution,
  all: CachedExecution[],
  history?: object[],
) => checkTargetIsNewest(own, undone, createRunGraph(all), history);

describe('the target of a revert', () => {
  it.each([
    ['Succeeded', target(), undefined],
    ['Failed', target({ phase: 'Failed' }), undefined],
    ['Canceled, as bcs-drplan-controller spells it', target({ phase: 'Canceled' }), undefined],
    ['missing', undefined, 'TargetNotFound'],
    ['running', target({ phase: 'Running' }), 'TargetNotFinished'],
    ['reverted', target({ revertedBy: { name: 'x' } }), 'AlreadyReverted'],
    ['without a snapshot', target({ snapshotRef: undefined }), 'NoSnapshot'],
    ['of this release', target({ temporal: { workflowId: 'w', revision: RELEASE_REVISION } }), undefined],
    ['of a newer release', target({ temporal: { workflowId: 'w', revision: 99 } }), 'SnapshotUnreadable'],
    [
      'from another plan',
      { ...target(), spec: { planRef: 'q', operationType: 'Execute' as const } },
      'TargetOfAnotherPlan',
    ],
    [
      'a revert',
      { ...target(), spec: { planRef: 'p', operationType: 'Revert' as const } },
      'TargetNotAnExecute',
    ],
  ])('is validated when it is %s [S1.3] [S5.45]', (_, object, reason) => {
    expect(checkRevertTarget(revert(), object)?.reason).toBe(reason);
  });

  it('must not be terminating', () => {
    expect(checkTargetNotTerminating(target())).toBeUndefined();
    const { metadata, ...rest } = target();
    const terminating = { ...rest, metadata: { ...metadata, deletionTimestamp: '2026-01-03T00:00:00Z' } };
    expect(checkTargetNotTerminating(terminating)?.reason).toBe('TargetBeingDeleted');
  });

  it('is needed by its unfinished reverts', () => {
    const { metadata } = revert();
    const deletionTimestamp = '2026-01-03T00:00:00Z';
    const held = { ...metadata, deletionTimestamp, finalizers: [FINALIZERS.execution] };
    const of = (part: Partial<DRPlanExecution>): number =>
      listOpenReverts(createRunGraph([{ ...revert(), ...part }]), target()).length;
    expect(of({})).toBe(1);
    expect(of({ status: { phase: 'Running' } })).toBe(1);
    expect(of({ status: { phase: 'Running' }, metadata: held })).toBe(1);
    expect(of({ status: { phase: 'Running' }, metadata: { ...metadata, deletionTimestamp } })).toBe(0);
    expect(of({ status: { phase: 'Failed' } })).toBe(0);
    expect(of({ metadata: { ...metadata, namespace: 'other' } })).toBe(0);
    expect(of({ spec: { ...revert().spec, revertExecutionRef: 'another' } })).toBe(0);
    expect(listOpenReverts(createRunGraph([target({ phase: 'Running' }, 'run')]), target())).toEqual([]);
  });

  it('must be the latest run that still has effects, unless forced [S5.45]', () => {
    const newer: CachedExecution = {
      ...target({ startTime: '2026-01-02T00:00:00Z' }, 'new'),
      stub: { hasEffects: true },
    };
    expect(checkAmong(revert(), target(), [target(), newer])).toMatchObject({ reason: 'NotNewest' });
    expect(checkAmong(revert({ force: true }), target(), [target(), newer])).toBeUndefined();
    expect(checkAmong(revert(), newer, [{ ...target(), stub: { hasEffects: true } }, newer])).toBeUndefined();
    expect(checkAmong(revert(), target(), [{ ...newer, stub: { hasEffects: false } }])).toBeUndefined();
    expect(
      checkAmong(revert(), target(), [{ ...newer, status: { ...newer.status, revertedBy: { name: 'r' } } }]),
    ).toBeUndefined();
  });

  it('is rejected with the name of the latest later run, regardless of list order', () => {
    const run = (name: string, day: number): CachedExecution => ({
      ...target({ startTime: `2026-01-0${day}T00:00:00Z` }, name),
      stub: { hasEffects: true },
    });
    for (const runs of [
      [run('middle', 2), run('newest', 3)],
      [run('newest', 3), run('middle', 2)],
    ]) {
      expect(checkAmong(revert(), target(), [target(), ...runs])?.message).toContain('"newest"');
    }
    const row = { operationType: 'Execute', phase: 'Succeeded', startTime: '2026-01-04T00:00:00Z' };
    const deleted = { ...row, name: 'deleted', uid: 'deleted' };
    expect(checkAmong(revert(), target(), [run('middle', 2)], [deleted])?.message).toContain('"deleted"');
  });

  it('must not predate a successful run that was deleted, unless that run was reverted or the revert is forced', () => {
    const row = { name: 'new', uid: 'new', operationType: 'Execute', phase: 'Succeeded' };
    const later = { ...row, startTime: '2026-01-02T00:00:00Z' };
    expect(checkAmong(revert(), target(), [target()], [later])).toMatchObject({
      reason: 'NotNewest',
      message: expect.stringContaining('"new"') as string,
    });
    expect(checkAmong(revert({ force: true }), target(), [target()], [later])).toBeUndefined();
    const back = { name: 'b', uid: 'b', operationType: 'Revert', phase: 'Succeeded', revertOf: 'new' };
    expect(checkAmong(revert(), target(), [target()], [back, later])).toBeUndefined();
    expect(checkAmong(revert(), target(), [target()], [{ ...back, phase: 'Failed' }, later])?.reason).toBe(
      'NotNewest',
    );
    const earlier = { ...row, startTime: '2025-12-31T00:00:00Z' };
    expect(checkAmong(revert(), target(), [target()], [earlier])).toBeUndefined();
    expect(checkAmong(revert(), target(), [target()], [{ ...later, phase: 'Cancelled' }])).toBeUndefined();
    // The execution object takes precedence over its history row.
    const present: CachedExecution = { ...target({}, 'new'), stub: { hasEffects: false } };
    expect(checkAmong(revert(), target(), [target(), present], [later])).toBeUndefined();
  });
});

describe('effects', () => {
  const stages = (...actions: { phase: string; effect?: 'Done' | 'None' | 'Unknown' }[]) => [
    {
      name: 's',
      phase: 'Failed',
      workflowExecutions: [
        {
          workflowRef: { name: 'w' },
          phase: 'Failed',
          actionStatuses: actions.map((action, index) => ({ name: `a${index}`, ...action })),
        },
      ],
    },
  ];

  it('come from actions that succeeded or may have succeeded', () => {
    expect(hasEffects({ stageStatuses: stages({ phase: 'Succeeded' }) })).toBe(true);
    expect(hasEffects({ stageStatuses: stages({ phase: 'Failed', effect: 'Unknown' }) })).toBe(true);
    expect(
      hasEffects({ stageStatuses: stages({ phase: 'Failed', effect: 'None' }, { phase: 'Skipped' }) }),
    ).toBe(false);
    expect(hasEffects({ stageStatuses: stages({ phase: 'Skipped', effect: 'Unknown' }) })).toBe(true);
    expect(hasEffects({ stageStatuses: stages({ phase: 'Skipped', effect: 'Done' }) })).toBe(true);
    expect(hasEffects({ stageStatuses: stages({ phase: 'Skipped', effect: 'None' }) })).toBe(false);
    expect(hasEffects({ stageStatuses: stages({ phase: 'Succeeded' }), undone: ['0/0/0'] })).toBe(false);
    expect(hasEffects(undefined)).toBe(false);
  });
});

it('names the unobserved actions that even undoUnknown leaves in effect [S5.62]', () => {
  const actionStatuses = ['Plan', 'KubernetesResource', 'HTTP', 'Wait'].map((type) => ({
    name: type.toLowerCase(),
    type,
    phase: 'Skipped',
    unobserved: true,
  }));
  const workflowExecutions = [{ workflowRef: { name: 'w' }, phase: 'Failed', actionStatuses }];
  const lost = target({
    phase: 'Failed',
    stageStatuses: [{ name: 's', phase: 'Failed', workflowExecutions }],
  });
  const left = expect.stringMatching(/not even --undo-unknown undoes.* first: [^,]*plan[^,]*$/);
  expect(warnAboutUnobserved(revert({ undoUnknown: true }), lost, createRunGraph())).toEqual([left]);
  expect(warnAboutUnobserved(revert(), lost, createRunGraph())).toEqual([
    expect.stringMatching(/not undone without --undo-unknown.*plan.*kubernetesresource.*http/),
    left,
  ]);
});
