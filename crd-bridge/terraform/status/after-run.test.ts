import { describe, expect, it } from 'vitest';
import type { StoredPlan } from '../../../api/terraform/run-pin.js';
import type { TerraformRun } from '../../../api/terraform/schema/run.js';
import type { WorkspaceStatus } from '../../../api/terraform/schema/workspace.js';
import { workspaceStatusAfterRun } from './after-run.js';
import { selectRunsBeyondLimit } from './retention.js';

const at = '2026-11-02T00:00:00Z';
const run = (
  spec: Partial<TerraformRun['spec']>,
  status: TerraformRun['status'],
  name = 'r',
): TerraformRun => ({
  metadata: { name, namespace: 'ns', uid: name },
  spec: { workspaceRef: { name: 'app' }, ...spec },
  ...(status !== undefined && { status }),
});
const check = (status: TerraformRun['status']) =>
  run({ type: 'drift_check' }, { completionTime: at, ...status });
const plan = (drifted: string[]): StoredPlan => ({
  planDigest: 'd',
  plan: {
    hasChanges: drifted.length > 0,
    add: 0,
    change: 0,
    destroy: 0,
    resources: [],
    resourceCount: 0,
    outputs: [],
    drifted,
    driftedCount: drifted.length,
  },
});
const driftedOf = (status: WorkspaceStatus | undefined) =>
  status?.conditions?.find(({ type }) => type === 'Drifted')?.status;

it('changes stay in doubt when the reconcile run adds more [T8.9]', () => {
  const doubt = (address: string) => ({ address, action: 'create' });
  const reconcile = run(
    { type: 'plan_and_apply', reconcile: true },
    { phase: 'apply_unknown', inDoubt: [doubt('a.new'), doubt('a.known')] },
  );
  const after = workspaceStatusAfterRun({ inDoubt: [doubt('a.known'), doubt('a.old')] }, reconcile, { at });
  expect(after?.inDoubt?.map(({ address }) => address)).toEqual(['a.new', 'a.known', 'a.old']);
});

describe('workspace drift [T13.3]', () => {
  it('is found by a check with targets, but not cleared by one', () => {
    const targeted = run({ type: 'drift_check', targets: ['a.b'] }, { phase: 'success', completionTime: at });
    const found = workspaceStatusAfterRun(undefined, targeted, { at, plan: plan(['a.b']) });
    expect(driftedOf(found)).toBe('True');
    expect(workspaceStatusAfterRun(found, targeted, { at, plan: plan([]) })).toBeUndefined();
  });

  it("is set from a check's findings, with a digest that does not depend on their order", () => {
    const found = workspaceStatusAfterRun(undefined, check({ phase: 'success' }), {
      at,
      plan: plan(['a.b', 'a.c']),
    });
    expect(found?.drift).toMatchObject({
      hasDrift: true,
      driftCount: 2,
      checkStatus: 'success',
      resources: ['a.b', 'a.c'],
    });
    expect(driftedOf(found)).toBe('True');
    const other = workspaceStatusAfterRun(undefined, check({ phase: 'success' }), {
      at,
      plan: plan(['a.c', 'a.b']),
    });
    expect(other?.drift?.digest).toBe(found?.drift?.digest);
    expect(
      driftedOf(workspaceStatusAfterRun(found, check({ phase: 'success' }), { at, plan: plan([]) })),
    ).toBe('False');
  });

  it('keeps its findings after a failed check and ignores an outdated check', () => {
    const found = workspaceStatusAfterRun(undefined, check({ phase: 'success' }), {
      at,
      plan: plan(['a.b']),
    });
    const failed = workspaceStatusAfterRun(found, check({ phase: 'failed', message: 'boom' }), { at });
    expect(failed?.drift).toMatchObject({ hasDrift: true, checkStatus: 'failed', errorMessage: 'boom' });
    expect(driftedOf(failed)).toBe('Unknown');
    const early = check({ phase: 'success', completionTime: '2026-11-01T00:00:00Z' });
    expect(workspaceStatusAfterRun(found, early, { at, plan: plan([]) })).toBeUndefined();
  });

  it('is cleared only by a successful run without targets', () => {
    const found = workspaceStatusAfterRun(undefined, check({ phase: 'success' }), {
      at,
      plan: plan(['a.b']),
    });
    expect(
      workspaceStatusAfterRun(found, run({ targets: ['a.b'] }, { phase: 'applied' }), { at }),
    ).toBeUndefined();
    expect(workspaceStatusAfterRun(found, run({}, { phase: 'failed' }), { at })).toBeUndefined();
    const cleared = workspaceStatusAfterRun(found, run({}, { phase: 'applied' }), { at });
    expect([cleared?.drift?.hasDrift, driftedOf(cleared)]).toEqual([false, 'False']);
  });
});

it('changes stay in doubt until a run has reconciled them [T8.9]', () => {
  const inDoubt = [{ address: 'a.b', action: 'create' }];
  const unknown = workspaceStatusAfterRun(undefined, run({}, { phase: 'apply_unknown', inDoubt }), { at });
  expect(unknown?.inDoubt).toEqual(inDoubt);
  expect(workspaceStatusAfterRun(unknown, run({}, { phase: 'applied' }), { at })?.inDoubt).toEqual(inDoubt);
  expect(
    workspaceStatusAfterRun(unknown, run({ reconcile: true }, { phase: 'applied' }), { at })?.inDoubt,
  ).toBeUndefined();
});

it('deletes finished runs beyond the limit, oldest first, but keeps apply_unknown runs', () => {
  const ended = (name: string, phase: 'applied' | 'apply_unknown') =>
    run({}, { phase, completionTime: `2026-11-0${name}T00:00:00Z` }, name);
  const runs = [
    ended('3', 'applied'),
    ended('1', 'apply_unknown'),
    ended('2', 'applied'),
    run({}, { phase: 'running' }, '4'),
  ];
  expect(selectRunsBeyondLimit(runs, 1).map(({ metadata }) => metadata.name)).toEqual(['2']);
  expect(selectRunsBeyondLimit(runs, 2)).toEqual([]);
});
