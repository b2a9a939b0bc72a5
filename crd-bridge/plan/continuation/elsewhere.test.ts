import { describe, expect, it } from 'vitest';
import { ANNOTATIONS } from '../../../api/core/group.js';
import { createRunGraph } from '../../../api/plan/runs/graph.js';
import { takeSnapshot } from '../../../api/plan/snapshot/snapshot.js';
import { hasEffects } from '../../../api/plan/undo/effects.js';
import { listPlacedActions } from '../../../api/plan/undo/placed-actions.js';
import { buildRevertReport } from '../../../api/plan/undo/report.js';
import { nestedExecuteOutcome } from '../nested/outcome.js';
import { compileWork } from '../start/work.js';
import { applyRevertToTarget } from '../status/revert-end.js';
import { trimExecution } from '../status/stub.js';
import { readNestedRuns } from './nested-runs.js';
import { checkPredecessor } from './predecessor.js';
import { compileContinuation } from './work.js';

const manifest = '{ apiVersion: v1, kind: ConfigMap, metadata: { name: c } }';
const WRITE = { type: 'KubernetesResource', resource: { operation: 'Apply', manifest } };
const exec = { pod: { name: 'db' }, command: ['fence'] };
const EXEC = { type: 'Exec', exec, rollback: { exec } };
const http = { method: 'POST', service: { name: 'db', port: 80 } };
const CALL = { type: 'HTTP', http, rollback: { http } };
const PLAN = { type: 'Plan', plan: { name: 'inner' } };
const APPROVAL = { type: 'Approval', approval: { message: 'Go?', approvers: { users: ['ana'] } } };
const DONE = { phase: 'Succeeded', effect: 'Done', round: 0 };
const LOST = { phase: 'Failed', reason: 'Interrupted', effect: 'Unknown', round: 0 };
const FAILED = { phase: 'Failed', effect: 'None', round: 0 };

/** A run of one action in cluster `old`. A name such as `e-x` is nested in `e`, as after a restore. */
function ran(name: string, action: object, outcome: { phase: string } = DONE, status = {}) {
  const parent = name.slice(0, -2);
  const nesting = { parent: { name: parent, uid: 'before' }, at: '0/0/0', plans: ['p'] };
  const metadata = {
    name,
    namespace: 'n',
    uid: name,
    generation: 1,
    ...(parent && {
      ownerReferences: [{ kind: 'DRPlanExecution', name: parent, uid: parent }],
      annotations: { [ANNOTATIONS.nestedIn]: JSON.stringify(nesting) },
    }),
  };
  const spec = { planRef: name, operationType: 'Execute' };
  const { snapshot } = takeSnapshot({
    plan: { metadata, spec: { stages: [{ name: 's', workflows: [{ workflowRef: { name: 'w' } }] }] } },
    execution: { metadata, spec },
    lookup: () => ({ metadata, spec: { actions: [{ name: 'a', ...action }] } }),
  });
  const stageStatuses = compileWork(snapshot, undefined).statuses;
  stageStatuses[0].phase = 'Failed';
  Object.assign(listPlacedActions(stageStatuses)[0].status, outcome);
  return {
    metadata,
    spec,
    snapshot,
    status: {
      phase: parent ? outcome.phase : 'Failed',
      startTime: '2026-01-01T00:00:00Z',
      temporal: { workflowId: 'dr/old/n/e/u' },
      snapshotRef: { name, digest: name },
      stageStatuses,
      ...status,
    },
  };
}
type Run = ReturnType<typeof ran>;
const graphOf = (runs: Run[]) => createRunGraph(runs.map(trimExecution));

async function proceed(runs: Run[], spec = {}, { cluster = 'new', requester = 'ben' } = {}) {
  const get = ({ name }: { name: string }) => runs.find(({ metadata }) => metadata.name === name);
  const snapshots = { read: (ref: { name: string }) => Promise.resolve(get(ref).snapshot) };
  const [predecessor] = runs;
  const nested = await readNestedRuns(
    { cluster, snapshots, kube: { get }, caches: { graph: graphOf(runs) } },
    predecessor,
  );
  const work = compileContinuation({
    predecessor,
    snapshot: predecessor.snapshot,
    spec,
    cluster,
    requester,
    nested,
  });
  return {
    ...listPlacedActions(work.statuses)[0].status,
    resume: work.input.stages[0].workflows[0].actions[0].resume,
  };
}
const [SKIP, REPEAT] = [{ skipActions: ['a'] }, { repeatActions: ['a'], inThisCluster: true }];
const IN_NEW = { temporal: { workflowId: 'dr/new/n/e/u' } };

describe('objects in another cluster [S10.7]', () => {
  it('need a decision, also in nested plans', async () => {
    const deep = [ran('e', PLAN), ran('e-x', PLAN), ran('e-x-x', WRITE)];
    for (const runs of [[ran('e', WRITE)], deep]) {
      await expect(proceed(runs)).rejects.toThrow('0/0/0 (s/w/a) took effect in cluster old');
      expect((await proceed(runs, SKIP)).reason).toBe('SkippedByUser');
      expect((await proceed(runs, {}, { cluster: 'old' })).carriedOver).toBe('e');
    }
    expect((await proceed(deep, REPEAT)).resume.reruns).toBe(true);
  });

  it.each([
    { ...WRITE, target: { kubeconfigSecretRef: { name: 't' } } },
    { type: 'Job', job: { template: {} } },
  ])('are not those of %j', async (action) => {
    expect((await proceed([ran('e', action)])).carriedOver).toBe('e');
  });

  it.each([EXEC, CALL])('include the pod that %j has changed, which needs no decision', async (action) => {
    const kept = await proceed([ran('e', action)]);
    const next = ran('f', action, kept, IN_NEW);
    expect(kept.carriedOver).toBe('e');
    expect(
      compileWork(next.snapshot, next, {}, { cluster: 'new' }).input.undo[0].steps[0].forward.ranIn,
    ).toBe('old');
  });

  it('do not include a pod that was only read', async () => {
    const read = ran('e', { type: 'Exec', exec: { ...exec, readOnly: true } }, LOST);
    expect((await proceed([read])).phase).toBe('Pending');
  });

  it('do not change the key of a repeated request', async () => {
    const { resume, leftIn, round } = await proceed([ran('e', CALL, LOST)], REPEAT);
    expect([resume.keepsKey, round, leftIn]).toEqual([true, 0, ['old']]);
  });

  it('keep their cluster after a skip, until Drover moves back', async () => {
    const next = ran('f', WRITE, await proceed([ran('e', WRITE)], SKIP), IN_NEW);
    const undoIn = (cluster: string) =>
      compileWork(next.snapshot, next, {}, { cluster }).input.undo[0].steps[0].forward.ranIn;
    expect(['new', 'third', 'old'].map(undoIn)).toEqual(['old', 'old', undefined]);
  });

  it('are left behind by a repeat, even one that is never reached', async () => {
    const repeated = await proceed([ran('e', WRITE)], REPEAT);
    expect([repeated.leftIn, repeated.ranIn, repeated.effect, repeated.resume]).toEqual([
      ['old'],
      undefined,
      undefined,
      undefined,
    ]);
    const next = ran('f', WRITE, repeated, IN_NEW);
    expect(
      buildRevertReport(compileWork(next.snapshot, next, {}, { cluster: 'new' }).statuses).unreverted,
    ).toEqual(['0/0/0']);
  });

  it('are named by every revert, which runs the rollback of a repeat only once', () => {
    const first = ran('r', EXEC, { phase: 'Skipped', reason: 'LeftInOtherCluster' }).status.stageStatuses;
    const { undone } = buildRevertReport(first);
    const target = ran('f', EXEC, { ...DONE, leftIn: ['old'] }, { ...IN_NEW, undone });
    const { input, statuses } = compileWork(target.snapshot, target, {}, { cluster: 'new' });
    expect(input.undo.flatMap(({ steps }) => steps)).toEqual([]);
    expect([buildRevertReport(statuses).unreverted, hasEffects(target.status)]).toEqual([['0/0/0'], true]);
  });

  it('leave their run revertible', () => {
    const stages = ran('r', WRITE, { phase: 'Skipped', reason: 'InOtherCluster' }).status.stageStatuses;
    const end = { run: { name: 'r' }, phase: 'Succeeded', ...buildRevertReport(stages) };
    const { revertedBy, conditions } = applyRevertToTarget(ran('e', WRITE).status, end, { stages });
    expect([revertedBy, conditions[0].message]).toEqual([undefined, expect.stringContaining('0/0/0 (a)')]);
  });
});

describe('nested plans [S9.6]', () => {
  it('are not kept once an undo has begun', () => {
    const predecessor = ran('e', PLAN, {
      ...DONE,
      outputs: { planExecutionRef: { name: 'e-x', uid: 'e-x' } },
    });
    const check = (conditions: object[]) =>
      checkPredecessor(graphOf([ran('e-x', PLAN), ran('e-x-x', WRITE, DONE, { conditions })]), {
        predecessor,
        execution: { metadata: {}, spec: {} },
        plan: { metadata: { name: 'e' } },
      });
    expect(check([])).toBeUndefined();
    expect(check([{ type: 'FullyReverted', status: 'False' }]).message).toContain(
      '"e-x-x" that has been undone',
    );
  });

  it('are kept although an earlier attempt inside them was rolled back', () => {
    const predecessor = ran('e', PLAN, {
      ...DONE,
      outputs: { planExecutionRef: { name: 'e-x', uid: 'e-x' } },
    });
    const runs = [
      ran('e-x', PLAN),
      ran('e-x-x', PLAN, FAILED, { conditions: [{ type: 'RolledBack', status: 'True' }] }),
      ran('e-x-x-x', WRITE, DONE, { conditions: [{ type: 'FullyReverted', status: 'True' }] }),
      ran('e-x-y', PLAN),
    ];
    const succession = {
      predecessor,
      execution: { metadata: {}, spec: {} },
      plan: { metadata: { name: 'e' } },
    };
    expect(checkPredecessor(graphOf(runs), succession)).toBeUndefined();
  });

  it.each([
    [LOST, true],
    [{ ...LOST, reason: 'PassedOver' }, true],
    [{ ...LOST, effect: 'None' }, undefined],
    [{ ...FAILED, effect: 'Done' }, undefined],
  ])('report whether their command with %j may be running [S11.5]', async (outcome, mayRun) => {
    const runs = [ran('e', PLAN, LOST), ran('e-x', PLAN, LOST), ran('e-x-x', EXEC, outcome)];
    expect((await proceed(runs, SKIP)).outputs?.planExecutionRef.commandMayRun).toBe(mayRun);
    expect(JSON.stringify(nestedExecuteOutcome(runs[2])).includes('commandMayRun')).toBe(mayRun === true);
    const own = await proceed([ran('e', EXEC, outcome)], SKIP);
    expect(own.outputs?.stopUnconfirmed !== undefined).toBe(mayRun === true);
  });

  it.each([false, true])('are not skipped without their approval, with preempt %s', async (preempt) => {
    const runs = [ran('e', PLAN, FAILED), ran('e-x', PLAN, FAILED), ran('e-x-x', APPROVAL, FAILED)];
    await expect(proceed(runs, { ...SKIP, preempt })).rejects.toThrow('only its approvers can pass');
    expect((await proceed(runs, { inThisCluster: true })).phase).toBe('Pending');
  });

  it.each([DONE, { ...FAILED, effect: 'Unknown' }])(
    'do not lend an approval to its approver after %j',
    async (outcome) => {
      const approval = { excludeRequester: true, answers: [{ user: 'ben', verified: true }] };
      const runs = [ran('e', PLAN, outcome), ran('e-x', APPROVAL, { ...DONE, outputs: { approval } })];
      for (const spec of [{}, SKIP]) await expect(proceed(runs, spec)).rejects.toThrow('excludeRequester');
      expect((await proceed(runs, REPEAT)).resume.repeats).toBe(true);
      await expect(proceed(runs, {}, { requester: 'ana' })).resolves.toBeDefined();
    },
  );
});

describe('the remaining writes of a run from another cluster [S10.10]', () => {
  const PENDING = { phase: 'Pending' };

  it.each([WRITE, EXEC, CALL, PLAN])('need a decision: %j', async (action) => {
    const runs = [ran('e', action, PENDING)];
    await expect(proceed(runs)).rejects.toThrow('0/0/0 (s/w/a) would now write to this cluster');
    expect((await proceed(runs, { inThisCluster: true })).phase).toBe('Pending');
    expect((await proceed(runs, SKIP)).reason).toBe('SkippedByUser');
    expect((await proceed(runs, {}, { cluster: 'old' })).phase).toBe('Pending');
  });

  it('take consent for one action, unless it was given for another cluster', async () => {
    const accept = ['WritesToSurvivor:e/a'];
    const runs = [ran('e', WRITE, PENDING)];
    expect((await proceed(runs, { accept })).phase).toBe('Pending');
    await expect(proceed(runs, { accept: ['WritesToSurvivor:e/b'] })).rejects.toThrow('would now write');
    runs[0].spec.accept = accept;
    await expect(proceed(runs, { accept })).rejects.toThrow('would now write');
  });

  it('go by the cluster in which the chain began', async () => {
    const continues = { parts: [], origin: 'first', startTime: '2026-01-01T00:00:00Z', cluster: 'old' };
    const runs = [ran('e', WRITE, PENDING, { ...IN_NEW, continues })];
    await expect(proceed(runs)).rejects.toThrow('was started in cluster old');
    expect((await proceed(runs, {}, { cluster: 'old' })).phase).toBe('Pending');
  });

  it.each([DONE, LOST])('include a repeat after %j, and the first refusal says so', async (outcome) => {
    const runs = [ran('e', WRITE, outcome)];
    for (const spec of [{}, { repeatActions: ['a'] }])
      await expect(proceed(runs, spec)).rejects.toThrow('would now write to this cluster');
    expect((await proceed(runs, REPEAT)).phase).toBe('Pending');
  });

  it.each([
    { ...WRITE, target: { kubeconfigSecretRef: { name: 't' } } },
    { type: 'HTTP', http: { method: 'POST', url: 'https://dns.example' } },
  ])('do not include %j', async (action) => {
    expect((await proceed([ran('e', action, PENDING)])).phase).toBe('Pending');
  });
});
