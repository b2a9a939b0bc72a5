import { describe, expect, it } from 'vitest';
import { ANNOTATIONS, API_VERSION, FINALIZERS } from '../api/core/group.js';
import type { DRPlanExecution, DRPlanStatus } from '../api/plan/types.js';
import type { KubeObject } from '../kube/object.js';
import {
  buildRestoredExecution,
  needsArchivedStatus,
  buildRestoredPlanStatus,
  resolveRestoreStamp,
  getRestorableStatus,
  withNewUids,
  hasLaterRun,
  isSuspendedByRestore,
  suspendIfTrigger,
} from './restorable.js';

const OLD = '11111111-0000-4000-8000-000000000000';
const NEW = '22222222-0000-4000-8000-000000000000';
const uids = new Map([[OLD, NEW]]);

const execution = (more: Partial<DRPlanExecution['metadata']> = {}, status?: DRPlanExecution['status']) =>
  ({
    apiVersion: API_VERSION,
    kind: 'DRPlanExecution',
    metadata: {
      name: 'run',
      namespace: 'shop',
      uid: OLD,
      resourceVersion: '7',
      generation: 1,
      creationTimestamp: '2026-11-30T12:00:00Z',
      finalizers: [FINALIZERS.execution],
      annotations: { [ANNOTATIONS.heldFor]: 'a revert', [ANNOTATIONS.requestedBy]: 'alice' },
      labels: { team: 'shop' },
      ...more,
    },
    spec: { planRef: 'p', operationType: 'Execute' },
    ...(status !== undefined && { status }),
  }) as DRPlanExecution;
const ranAs = (uid: string) => ({
  phase: 'Succeeded',
  temporal: { workflowId: `dr/c0ffee00/shop/run/${uid.slice(0, 8)}` },
});

describe('a copy of an execution', () => {
  it("records the original's UID, and has no finalizer or status [S5.60]", () => {
    expect(buildRestoredExecution(execution({}, ranAs(OLD)), new Map())).toEqual({
      apiVersion: API_VERSION,
      kind: 'DRPlanExecution',
      metadata: {
        name: 'run',
        namespace: 'shop',
        labels: { team: 'shop' },
        annotations: { [ANNOTATIONS.requestedBy]: 'alice', [ANNOTATIONS.stamp]: OLD },
      },
      spec: { planRef: 'p', operationType: 'Execute' },
    });
  });

  it('waits for the copy of its owner, and is owned by that copy', () => {
    const owner = { apiVersion: API_VERSION, kind: 'DRPlanExecution', name: 'outer' };
    const nested = execution({ uid: 'n', ownerReferences: [{ ...owner, uid: OLD }] });
    expect(buildRestoredExecution(nested, new Map())).toBeUndefined();
    expect(buildRestoredExecution(nested, uids)?.metadata.ownerReferences).toEqual([{ ...owner, uid: NEW }]);
  });

  it('keeps the UID of the execution that ran, even if it is a copy of a copy [S5.60]', () => {
    const again = execution({ uid: NEW, annotations: { [ANNOTATIONS.stamp]: OLD } }, ranAs(OLD));
    expect(resolveRestoreStamp(again)).toBe(OLD);
    // A stamp that the recorded run does not confirm is untrusted.
    expect(resolveRestoreStamp(execution({ annotations: { [ANNOTATIONS.stamp]: NEW } }, ranAs(OLD)))).toBe(
      OLD,
    );
  });

  it('gets the status of the original run, only once', () => {
    expect(getRestorableStatus(execution())).toBeUndefined();
    expect(getRestorableStatus(execution({}, { phase: 'Pending' }))).toBeUndefined();
    expect(getRestorableStatus(execution({}, { phase: 'Failed', reason: 'PlanBusy' }))).toBeDefined();
    expect(getRestorableStatus(execution({}, { ...ranAs(OLD), phase: 'Running' }))).toBeDefined();
    expect(needsArchivedStatus(undefined)).toBe(true);
    expect(needsArchivedStatus({ phase: 'Failed', reason: 'RestoredCopy' })).toBe(true);
    expect(needsArchivedStatus({ ...ranAs(OLD), phase: 'Failed', reason: 'RestoredCopy' })).toBe(false);
    expect(needsArchivedStatus({ phase: 'Failed', reason: 'PlanBusy' })).toBe(false);
  });
});

describe('UIDs', () => {
  it('are replaced in a status only if they belong to executions', () => {
    const status = {
      revertedBy: { name: 'r', uid: OLD },
      stageStatuses: [{ actions: [{ created: [{ uid: 'a configmap' }], planExecutionRef: { uid: OLD } }] }],
      executionHistory: [{ uid: OLD, revertOf: OLD, name: OLD }],
    };
    expect(withNewUids(status, uids)).toEqual({
      revertedBy: { name: 'r', uid: NEW },
      stageStatuses: [{ actions: [{ created: [{ uid: 'a configmap' }], planExecutionRef: { uid: NEW } }] }],
      executionHistory: [{ uid: NEW, revertOf: NEW, name: OLD }],
    });
  });
});

describe('the status of a restored plan', () => {
  const time = '2026-11-30T11:00:00Z';
  const takenAt = '2026-11-30T12:00:00Z';
  const condition = (type: string, status: string) => ({
    type,
    status,
    reason: 'R',
    message: '',
    lastTransitionTime: time,
  });
  const archived = {
    phase: 'Executed',
    observedGeneration: 4,
    conditions: [condition('Ready', 'True'), condition('Executed', 'True')],
    executedBy: { apiVersion: API_VERSION, kind: 'DRPlanExecution', name: 'run', uid: OLD },
    currentExecution: { apiVersion: API_VERSION, kind: 'DRPlanExecution', name: 'live', uid: 'l' },
    executionHistory: [
      { name: 'live', uid: 'l', operationType: 'Revert', phase: 'Running', revertOf: OLD, startTime: time },
      { name: 'run', uid: OLD, operationType: 'Execute', phase: 'Succeeded' },
    ],
  } as DRPlanStatus;

  it('keeps the history, releases the lock and marks active runs as failed', () => {
    const current = { phase: 'Ready', observedGeneration: 1, conditions: [condition('Ready', 'False')] };
    expect(buildRestoredPlanStatus(current as DRPlanStatus, archived, { uids, takenAt })).toEqual({
      phase: 'Executed',
      observedGeneration: 1,
      conditions: [condition('Ready', 'False'), condition('Executed', 'True')],
      executedBy: { apiVersion: API_VERSION, kind: 'DRPlanExecution', name: 'run', uid: NEW },
      executionHistory: [
        {
          name: 'live',
          uid: 'l',
          operationType: 'Revert',
          phase: 'Failed',
          revertOf: NEW,
          startTime: time,
          completionTime: takenAt,
        },
        { name: 'run', uid: NEW, operationType: 'Execute', phase: 'Succeeded' },
      ],
    });
  });

  it('leaves the phase to the bridge if the plan is now Invalid or was not executed', () => {
    const invalid = { phase: 'Invalid' } as DRPlanStatus;
    expect(buildRestoredPlanStatus(invalid, archived, { uids, takenAt }).phase).toBe('Invalid');
    const ready = { ...archived, phase: 'Ready', conditions: [] } as DRPlanStatus;
    expect(buildRestoredPlanStatus(undefined, ready, { uids, takenAt })).not.toHaveProperty('phase');
  });
});

it('takes the state of a plan from an archive only if that has a later run, and none is open here', () => {
  const ranAt = (day: number) => ({ executionHistory: [{ startTime: `2027-01-0${day}T00:00:00Z` }] });
  const here = [ranAt(1), ranAt(2), ranAt(3), { ...ranAt(1), currentExecution: { name: 'open' } }];
  expect(here.map((current) => hasLaterRun(ranAt(2), current))).toEqual([true, false, false, false]);
});

it("tells a restore's suspension of a trigger from a user's [S10.5]", () => {
  const restore = (object: KubeObject, generation: number) => {
    const copy = suspendIfTrigger(object);
    return { ...copy, metadata: { ...copy.metadata, generation } };
  };
  const trigger = (suspend: boolean) => ({ kind: 'DRTrigger', metadata: { name: 't' }, spec: { suspend } });
  const copies = [restore(trigger(false), 1), restore(trigger(true), 1), restore(trigger(false), 3)];
  expect([...copies, ...copies.map((one) => restore(one, 1))].map(isSuspendedByRestore)).toEqual([
    true,
    false,
    false,
    true,
    false,
    false,
  ]);
});
