import { describe, expect, it } from 'vitest';
import type { Workspace } from '../../../api/terraform/schema/workspace.js';
import type { SlotView } from '../../../api/terraform/run-pin.js';
import { findDriftSkipReason } from '../activities/drift-run.js';
import { createRunIndex } from '../status/run-index.js';
import type { CachedRun } from '../types.js';
import { mergeWorkspaceStatus, buildWorkspaceDesired } from './workspace.js';
import { checkWorkspaceDeletion, detectStateRegression, withSlotStatus } from './workspace-sync.js';

const configuration = { files: { 'main.tf': '' } };
const workspace = (more: Partial<Workspace['spec']> = {}, status?: Workspace['status']): Workspace => ({
  metadata: { name: 'app', namespace: 'ns', uid: 'w' },
  spec: { configuration, ...more },
  ...(status !== undefined && { status }),
});
const state = (serial: number, resourceCount = 3) => ({
  version: 1,
  lineage: 'l',
  serial,
  turn: 4,
  resourceCount,
});
const run = (name: string, status: CachedRun['status'], type?: 'drift_check'): CachedRun => ({
  metadata: { name, namespace: 'ns', uid: name },
  spec: { workspaceRef: { name: 'app' }, ...(type !== undefined && { type }) },
  ...(status !== undefined && { status }),
});
const index = (...runs: CachedRun[]) =>
  createRunIndex({
    onChange: (handler) => {
      for (const object of runs) handler({ kind: 'set', object });
    },
  });
const slot = (more: Partial<SlotView> = {}): SlotView => ({ turn: 4, ...more });

describe('deleting a workspace [T3.7]', () => {
  const reasonOf = (of: Workspace, found: SlotView | undefined, ...runs: CachedRun[]) =>
    checkWorkspaceDeletion({ runIndex: index(...runs) }, of, found === undefined ? {} : { slot: found })
      ?.message;

  it('is blocked while a run is active, the state has resources, or the state is unknown', () => {
    expect(reasonOf(workspace(), slot(), run('r', { phase: 'running' }))).toContain(
      'run "r" has not finished',
    );
    expect(reasonOf(workspace(), slot({ state: state(7) }))).toContain('has 3 resources');
    expect(reasonOf(workspace(), undefined)).toContain('cannot determine');
  });

  it('proceeds if there are no resources or they are orphaned', () => {
    expect(
      reasonOf(workspace(), slot({ state: state(7, 0) }), run('r', { phase: 'applied' })),
    ).toBeUndefined();
    expect(reasonOf(workspace({ deletionPolicy: 'Orphan' }), slot({ state: state(7) }))).toBeUndefined();
  });
});

describe("a store that is behind the workspace's status [T9.5]", () => {
  const shown = { stateVersion: { serial: 7, lineage: 'l', turn: 4 } };

  it('is detected by a lower serial, a lower turn or a missing state', () => {
    expect(detectStateRegression(shown, slot({ state: state(7) }))).toBeUndefined();
    expect(detectStateRegression(shown, slot({ turn: 5, state: state(9) }))).toBeUndefined();
    expect(detectStateRegression(shown, slot({ state: state(6) }))?.message).toContain('serial 6');
    expect(detectStateRegression(shown, slot({ turn: 3, state: state(8) }))?.reason).toBe('StateWentBack');
    expect(detectStateRegression(shown, slot())?.reason).toBe('StateWentBack');
    expect(detectStateRegression(undefined, slot())).toBeUndefined();
  });

  it('does not change the version in status until a user resolves it', () => {
    expect(withSlotStatus(shown, slot({ state: state(6) }), { isBack: true }).stateVersion?.serial).toBe(7);
    expect(withSlotStatus(shown, slot({ state: state(6) }), { isBack: false }).stateVersion?.serial).toBe(6);
  });
});

it('the lock in status comes from the server [T3.6]', () => {
  const held = { kind: 'user', holder: 'x', since: '2026-11-01T00:00:00Z' } as const;
  const locked = withSlotStatus(undefined, slot({ held }), { isBack: false });
  expect(locked.lock).toEqual(held);
  expect(withSlotStatus(locked, slot(), { isBack: false }).lock).toBeUndefined();
});

it('a workflow update replaces status fields, and null removes them [T3.6]', () => {
  const now = { generation: 2, now: new Date('2026-11-01T00:00:00Z') };
  const first = mergeWorkspaceStatus(undefined, { state: 'planning', currentRun: 'r', waitingRuns: 2 }, now);
  expect(first).toEqual({ state: 'planning', currentRun: 'r', waitingRuns: 2 });
  const waiting = { reason: 'Locked', message: 'by a person', since: 'then' };
  const next = mergeWorkspaceStatus(first, { state: 'nonsense', currentRun: null, waiting }, now);
  expect([next.state, next.currentRun]).toEqual(['planning', undefined]);
  expect(next.conditions).toMatchObject([{ type: 'Progressing', status: 'False', reason: 'Locked' }]);
  expect(mergeWorkspaceStatus(next, { waiting: null }, now).conditions).toMatchObject([
    { status: 'True', reason: 'Idle' },
  ]);
});

const USUAL = { killAfterMs: 60_000 };

it('the workflow receives the lock and the drift window, but none of the inputs of runs', () => {
  expect(
    buildWorkspaceDesired(workspace({ locked: true, lockReason: 'freeze', driftCheckEnabled: false }), USUAL),
  ).toEqual({
    locked: { reason: 'freeze' },
    maxConcurrentPlans: 5,
  });
  expect(buildWorkspaceDesired(workspace({ driftCheckInterval: 60 }), USUAL).drift).toEqual({
    intervalMs: 3_600_000,
    startTime: '07:00:00',
    endTime: '22:00:00',
    timeZone: 'UTC',
  });
  expect(buildWorkspaceDesired(workspace(), { killAfterMs: 5000 }).times).toEqual({ kill: 5000 });
});

it('a skipped drift check has a reason [T13.2]', () => {
  const reasonOf = (of: Workspace, found: SlotView, runs: CachedRun[] = [], live: CachedRun[] = []) =>
    findDriftSkipReason(of, { slot: found, runs, live })?.reason;
  const applied = slot({ state: state(7) });
  expect(reasonOf(workspace(), applied)).toBeUndefined();
  expect(reasonOf(workspace(), slot())).toBe('NeverApplied');
  expect(reasonOf(workspace({ locked: true }), applied)).toBe('Locked');
  expect(reasonOf(workspace(), applied, [], [run('r', { phase: 'running' })])).toBe('RunLive');
  const drifted = workspace(
    {},
    {
      drift: { hasDrift: true, checkStatus: 'success', lastCheckAt: '2026-11-01T00:00:00Z' },
    },
  );
  expect(reasonOf(drifted, applied)).toBeUndefined();
});
