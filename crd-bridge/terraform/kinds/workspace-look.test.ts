import { describe, expect, it } from 'vitest';
import type { Workspace } from '../../../api/terraform/schema/workspace.js';
import type { SlotView } from '../../../api/terraform/run-pin.js';
import { whyNot } from '../activities/drift-run.js';
import { createRunIndex } from '../status/run-index.js';
import type { CachedRun } from '../types.js';
import { mergeWorkspace, desiredOf } from './workspace.js';
import { mayNotGo, wentBack, withSlot } from './workspace-look.js';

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
    mayNotGo({ runIndex: index(...runs) }, of, found === undefined ? {} : { slot: found })?.message;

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
    expect(wentBack(shown, slot({ state: state(7) }))).toBeUndefined();
    expect(wentBack(shown, slot({ turn: 5, state: state(9) }))).toBeUndefined();
    expect(wentBack(shown, slot({ state: state(6) }))?.message).toContain('serial 6');
    expect(wentBack(shown, slot({ turn: 3, state: state(8) }))?.reason).toBe('StateWentBack');
    expect(wentBack(shown, slot())?.reason).toBe('StateWentBack');
    expect(wentBack(undefined, slot())).toBeUndefined();
  });

  it('does not change the version in status until a user resolves it', () => {
    expect(withSlot(shown, slot({ state: state(6) }), { isBack: true }).stateVersion?.serial).toBe(7);
    expect(withSlot(shown, slot({ state: state(6) }), { isBack: false }).stateVersion?.serial).toBe(6);
  });
});

it('the lock in status comes from the server [T3.6]', () => {
  const held = { kind: 'user', holder: 'x', since: '2026-11-01T00:00:00Z' } as const;
  const locked = withSlot(undefined, slot({ held }), { isBack: false });
  expect(locked.lock).toEqual(held);
  expect(withSlot(locked, slot(), { isBack: false }).lock).toBeUndefined();
});

it('a workflow update replaces status fields, and null removes them [T3.6]', () => {
  const now = { generation: 2, now: new Date('2026-11-01T00:00:00Z') };
  const first = mergeWorkspace(undefined, { state: 'planning', currentRun: 'r', waitingRuns: 2 }, now);
  expect(first).toEqual({ state: 'planning', currentRun: 'r', waitingRuns: 2 });
  const waiting = { reason: 'Locked', message: 'by a person', since: 'then' };
  const next = mergeWorkspace(first, { state: 'nonsense', currentRun: null, waiting }, now);
  expect([next.state, next.currentRun]).toEqual(['planning', undefined]);
  expect(next.conditions).toMatchObject([{ type: 'Progressing', status: 'False', reason: 'Locked' }]);
  expect(mergeWorkspace(next, { waiting: null }, now).conditions).toMatchObject([
    { status: 'True', reason: 'Idle' },
  ]);
});

const USUAL = { killAfterMs: 60_000 };

it('the workflow receives the lock and the drift window, but none of the inputs of runs', () => {
  expect(
    desiredOf(workspace({ locked: true, lockReason: 'freeze', driftCheckEnabled: false }), USUAL),
  ).toEqual({
    locked: { reason: 'freeze' },
    maxConcurrentPlans: 5,
  });
  expect(desiredOf(workspace({ driftCheckInterval: 60 }), USUAL).drift).toEqual({
    intervalMs: 3_600_000,
    startTime: '07:00:00',
    endTime: '22:00:00',
    timeZone: 'UTC',
  });
  expect(desiredOf(workspace(), { killAfterMs: 5000 }).times).toEqual({ kill: 5000 });
});

it('a skipped drift check has a reason [T13.2]', () => {
  const reasonOf = (of: Workspace, found: SlotView, runs: CachedRun[] = [], live: CachedRun[] = []) =>
    whyNot(of, { slot: found, runs, live })?.reason;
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
  const later = { phase: 'failed', completionTime: '2026-11-02T00:00:00Z' } as const;
  expect(reasonOf(drifted, applied)).toBe('KnownDrift');
  expect(reasonOf(drifted, applied, [run('d', later, 'drift_check')])).toBe('KnownDrift');
  expect(reasonOf(drifted, applied, [run('r', later)])).toBeUndefined();
});
