import { describe, expect, it } from 'vitest';
import { checkContinuable } from '../../../api/plan/continuation.js';
import { executionStatusSchema } from '../../../api/plan/schema/execution.js';
import { takeSnapshot } from '../../../api/plan/snapshot/snapshot.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { mayCommandRun } from '../../../api/plan/undo/effects.js';
import { listPlacedActions } from '../../../api/plan/undo/placed-actions.js';
import { compileContinuation } from '../../../crd-bridge/plan/continuation/work.js';
import { compileWork } from '../../../crd-bridge/plan/start/work.js';
import { applyToEarlierRun, concludeInterruptedRun } from './interrupted-run.js';

const NOW = '2026-01-01T00:00:00.000Z';
const http = { method: 'POST', url: 'http://db/' };
const post = (name: string, more = {}) => ({ name, type: 'HTTP', http, rollback: { http }, ...more });
const job = (name: string) => ({ name, type: 'Job', job: { template: {} } });
const inClusters = (name: string) => ({
  name,
  type: 'Subscription',
  clusterExecutionMode: 'PerCluster',
  waitReady: true,
  subscription: { name, namespace: 'n', spec: {} },
});

type Step = { action: number; cluster?: string; [field: string]: unknown };
const intent = (action: number, more = {}): Step => ({ action, kind: 'intent', round: 0, ...more });
const ended = (action: number, outcome: object, more = {}): Step[] => [
  intent(action, more),
  { action, kind: 'outcome', outcome: { round: 0, retryCount: 0, ...outcome }, ...more },
];
const done = (action: number, more = {}) => ended(action, { phase: 'Succeeded' }, more);
const failed = (action: number, effect: string, more = {}, reason = 'Timeout') =>
  ended(action, { phase: 'Failed', reason, message: '', effect }, more);
const listed = (action: number): Step => ({
  action,
  kind: 'clusters',
  clusters: ['c1', 'c2'].map((cluster) => ({ cluster, clusterId: cluster })),
});

/** @param options.copied what the last copied status adds to each action */
function lose(
  actions: object[],
  steps: Step[],
  {
    mode = 'Required',
    copied = [] as object[],
    hasDamage = false,
    target = undefined as DRPlanExecution | undefined,
  } = {},
) {
  const metadata = { name: 'e', namespace: 'n', uid: 'u', generation: 1 };
  const { snapshot } = takeSnapshot({
    plan: { metadata, spec: { stages: [{ name: 's', workflows: [{ workflowRef: { name: 'w' } }] }] } },
    execution: { metadata, spec: { operationType: 'Execute' } },
    lookup: () => ({ metadata, spec: { actions } }),
  });
  const start = {
    phase: 'Running',
    startTime: NOW,
    temporal: { workflowId: 'dr/a/n/e/u', runId: '' },
    journal: { mode, claim: '000001-a' },
    snapshotRef: { name: 's', digest: 'd' },
    stageStatuses: compileWork(snapshot, target).statuses,
  };
  const last = structuredClone(start);
  for (const [index, { status }] of listPlacedActions(last.stageStatuses).entries())
    Object.assign(status, copied[index]);
  const common = { snapshot: 'd', isUndo: false, series: 0, activity: 1, attempt: 1, time: NOW };
  const records = steps.map(({ action, cluster, ...step }) => ({
    ...common,
    at: { stage: 0, workflow: 0, action, cluster },
    ...step,
  }));
  const execution = {
    metadata,
    spec: { planRef: 'e', operationType: target ? 'Revert' : 'Execute' },
    status: last,
  };
  const inputs = compileWork(snapshot, undefined).input.stages;
  const { status } = concludeInterruptedRun(
    { execution, inputs, hasDamage, records: [{ kind: 'start', status: start }, ...records.reverse()] },
    NOW,
  );
  executionStatusSchema.parse(status);
  const restored = { ...execution, status };
  return {
    ...restored,
    actions: listPlacedActions(status.stageStatuses).map((action) => action.status),
    outline: (spec = {}) =>
      compileContinuation({ snapshot, predecessor: restored, spec, cluster: 'a' })
        .warnings.join('; ')
        .replaceAll(/\S+ \(s\/w\/(\w+)\)/g, '$1'),
    next: (spec = {}) =>
      compileContinuation({ snapshot, predecessor: restored, spec, cluster: 'a' }).statuses,
    undoes: (spec = {}) =>
      compileWork(snapshot, restored, spec).input.undo.flatMap((stage) =>
        stage.steps.map(({ input }) => input.name),
      ),
  };
}

const THREE = [post('a'), post('b'), post('c')];

describe('with every record [S10.6]', () => {
  it('an action without an intent did not happen, even if status showed it as running', () => {
    const run = lose(THREE, done(0), { copied: [{}, { phase: 'Running' }] });
    expect([run.status.reason, run.outline(), run.undoes()]).toEqual([
      'SiteLost',
      'kept: a; runs: b, c',
      ['a'],
    ]);
  });

  it('an intent without an outcome is in doubt, with the round of its last attempt', () => {
    const prior = { name: 'p', key: 'k', digest: 'd' };
    const run = lose(THREE, [...done(0), intent(1), intent(1, { attempt: 2, round: 1, prior })]);
    expect(run.actions[1]).toMatchObject({
      phase: 'Failed',
      effect: 'Unknown',
      round: 1,
      outputs: { priorRef: prior },
    });
    expect(run.outline).toThrow('0/0/1 (s/w/b) may have taken effect');
    expect(run.undoes()).toEqual(['b', 'a']);
  });

  it('an attempt after a failure whose result was lost is in doubt again', () => {
    expect(lose(THREE, [...failed(0, 'None'), intent(0, { attempt: 2 })]).actions[0].effect).toBe('Unknown');
  });

  it('a command without a result holds back the rollback of a continuation that skips it [S11.5]', () => {
    const command = { name: 'a', type: 'Exec', exec: { pod: { name: 'db' }, command: ['promote'] } };
    const mayRun = (steps: Step[]) =>
      mayCommandRun(lose([command], steps).next({ skipActions: ['a'] }), 'ownRun');
    expect([mayRun([intent(0)]), mayRun(failed(0, 'Unknown', {}, 'CommandFailed'))]).toEqual([true, false]);
  });

  it('a manual retry counts, with its parameters', () => {
    const overrides = [{ params: { to: 'b' }, seal: '' }];
    const run = lose(THREE, [...failed(0, 'None'), ...done(0, { series: 1, overrides })], {
      copied: [{ phase: 'Failed', effect: 'None', round: 0 }],
    });
    expect(run.actions[0]).toMatchObject({ phase: 'Succeeded', overrides: 1 });
    expect(run.status.stageStatuses[0].workflowExecutions[0].paramOverrides).toEqual(overrides);
  });

  it.each([[[]], [failed(0, 'None')], [failed(0, 'Unknown')], [[intent(0)]]])(
    'an action that the run has passed needs a decision, case %#',
    (steps) => {
      const run = lose([job('a'), post('b')], [...steps, ...done(1)]);
      expect(run.outline).toThrow('--repeat 0/0/0 or --skip 0/0/0');
      expect(run.outline({ skipActions: ['a'] })).toBe('kept: b; skips: a');
    },
  );

  it('the undo follows dependencies, whatever the clocks show', () => {
    const run = lose(
      [post('a', { dependsOn: ['b'] }), post('b')],
      [...done(0), ...done(1, { time: '2027-01-01T00:00:00Z' })],
    );
    expect(run.undoes()).toEqual(['a', 'b']);
  });

  it('a rollback that had begun can be finished, but not continued', () => {
    const run = lose(THREE, [...done(0), ...done(1), ...failed(2, 'None'), ...done(1, { isUndo: true })]);
    expect(checkContinuable(run).message).toContain('undone at least in part');
    expect(run.undoes()).toEqual(['a']);
  });

  it('names only the undo that was in flight', () => {
    const steps = [
      ...[0, 1, 2].flatMap((action) => done(action)),
      ...done(2, { isUndo: true }),
      intent(1, { isUndo: true }),
    ];
    expect(lose(THREE, steps).status.message.split('; ').at(-1)).toBe('undo in doubt: 0/0/1 (s/w/b)');
  });

  it("a revert's progress reaches its target", () => {
    const target = lose(
      THREE,
      [0, 1, 2].flatMap((action) => done(action)),
    );
    const revert = lose(THREE, [...done(2, { isUndo: true }), intent(1, { isUndo: true })], { target });
    const { undone, revertedBy } = applyToEarlierRun(target.status, revert);
    expect([undone, revertedBy]).toEqual([['0/0/2'], undefined]);
  });
});

describe.each([{ mode: 'BestEffort' }, { hasDamage: true }])('with a possible gap, %o [S10.6]', (options) => {
  it('every action without a record is in doubt, and is undone only on request', () => {
    const run = lose(THREE, done(0), options);
    expect(run.outline).toThrow('0/0/1 (s/w/b), 0/0/2 (s/w/c) may have taken effect');
    expect([run.undoes(), run.undoes({ undoUnknown: true })]).toEqual([['a'], ['c', 'b', 'a']]);
  });

  it('a fence without a record is lifted after the promotion that followed it', () => {
    expect(lose(THREE, done(1), options).undoes({ undoUnknown: true })).toEqual(['c', 'b', 'a']);
  });

  it('a cluster without a record may have been changed', () => {
    const run = lose([inClusters('a')], [listed(0), ...done(0, { cluster: 'c1' })], options);
    expect(run.actions[0].clusterStatuses.map(({ effect }) => effect)).toEqual(['Done', 'Unknown']);
    expect([run.undoes(), run.undoes({ undoUnknown: true })]).toEqual([[], ['a']]);
  });
});

describe('per-cluster actions [S10.6]', () => {
  const BATCH = [inClusters('a'), inClusters('b')];
  const inBoth = (more = {}) => ['c1', 'c2'].flatMap((cluster) => done(0, { cluster, ...more }));

  it('a later action of the batch has not begun', () => {
    const run = lose(BATCH, [listed(0), listed(1), ...inBoth()], {
      copied: [{ phase: 'Running' }, { phase: 'Running' }],
    });
    expect([run.outline(), run.undoes()]).toEqual([
      expect.stringMatching(/^kept: a; runs: b; undone: /),
      ['a'],
    ]);
  });

  it('one cluster may be ahead', () => {
    expect(
      lose(BATCH, [
        listed(0),
        listed(1),
        ...done(0, { cluster: 'c1' }),
        intent(1, { cluster: 'c1' }),
      ]).outline(),
    ).toBe('unknown: a, b');
  });

  it('a cluster that an earlier loss had left out is still missing', () => {
    const clusterStatuses = ['c1', 'c2'].map((cluster) => ({
      cluster,
      clusterID: cluster,
      phase: 'Skipped',
      reason: 'SiteLost',
    }));
    expect(lose(BATCH, done(0, { cluster: 'c1' }), { copied: [{ clusterStatuses }] }).actions[0].phase).toBe(
      'Failed',
    );
  });

  it('a removed cluster needs no work', () => {
    const steps = [
      listed(0),
      ...done(0, { cluster: 'c1' }),
      ...failed(0, 'None', { cluster: 'c2' }, 'ClusterGone'),
    ];
    expect(lose(BATCH, steps).actions[0].phase).toBe('Succeeded');
  });

  it('a rollback counts once it has reached every cluster', () => {
    const undone = (steps: Step[]) => lose(BATCH, [listed(0), ...inBoth(), ...steps]).status.undone;
    expect([undone(inBoth({ isUndo: true }).slice(0, 2)), undone(inBoth({ isUndo: true }))]).toEqual([
      undefined,
      ['0/0/0'],
    ]);
  });
});
