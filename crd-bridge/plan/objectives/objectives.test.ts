import { Registry } from 'prom-client';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { takeSnapshot } from '../../../api/plan/snapshot/snapshot.js';
import type {
  ActionStatus,
  DRPlanExecutionStatus,
  Intervention,
  StageStatus,
} from '../../../api/plan/types.js';
import type { KubeClient } from '../../../kube/client.js';
import { findCondition } from '../../core/status/conditions.js';
import { createInMemoryReplica } from '../testing/replicas.js';
import { createPlanTestWorld, seedPlanAndExecution } from '../testing/world.js';
import { createObjectiveTimers } from './controller.js';
import { listObjectiveEvents } from './events.js';
import { withObjectives } from './measuring-writer.js';
import { projectObjectives } from './projection.js';
import { readObjectiveTargets } from './targets.js';
import { findRecovery } from '../../../api/plan/objectives/recovery.js';

const T0 = Date.parse('2026-03-01T02:00:00Z');
const at = (seconds: number): string => new Date(T0 + seconds * 1000).toISOString();
const span = (start: number, end: number) => ({ startTime: at(start), completionTime: at(end) });

const stage = (name: string, start: number, end: number, actions?: ActionStatus[]): StageStatus => ({
  name,
  phase: 'Succeeded',
  ...span(start, end),
  workflowExecutions: [
    {
      workflowRef: { name },
      phase: 'Succeeded',
      actionStatuses: actions ?? [{ name, phase: 'Succeeded', ...span(start, end) }],
    },
  ],
});
const RUNNING: StageStatus = { name: 'last', phase: 'Running', startTime: at(50) };
const RTO = { target: '100s', state: 'OnTrack' };

function project(status: DRPlanExecutionStatus, seconds = 0) {
  const given = { phase: 'Running', objectives: { rto: RTO }, ...status };
  const next = projectObjectives(
    { metadata: { name: 'e', creationTimestamp: at(0) } },
    given,
    T0 + seconds * 1000,
  );
  const condition = findCondition(next.conditions, 'ObjectiveMet');
  return { next, ...next.objectives, verdict: `${condition?.status} ${condition?.reason}` };
}

afterEach(() => void vi.useRealTimers());

describe('the clock [O6.1]', () => {
  it("runs from the execution's creation until all stages have ended", () => {
    expect(project({ stageStatuses: [stage('a', 10, 40), stage('b', 40, 55)] })).toMatchObject({
      rto: { measured: '55s', state: 'Met', startTime: at(0), deadline: at(100), recoveredAt: at(55) },
      verdict: 'True ObjectivesMet',
    });
  });

  it('starts with the first stage in a fenced drill', () => {
    const drillCoverage = { ran: 0, dryRun: 0, skipped: 0 };
    const pending = project({ drillCoverage, stageStatuses: [{ name: 'a', phase: 'Pending' }] }, 500);
    expect(pending.rto).toEqual(RTO);
    expect(project({ drillCoverage, stageStatuses: [stage('a', 10, 40)] }).rto?.measured).toBe('30s');
  });

  it('stops after recoveredAfter, and a later failure changes nothing', () => {
    const objectives = { rto: { ...RTO, recoveredAfter: 'a' } };
    const { next, rto } = project({ objectives, stageStatuses: [stage('a', 10, 40), RUNNING] }, 60);
    expect(rto).toMatchObject({ measured: '40s', state: 'Met' });
    expect(project({ ...next, phase: 'Failed', stageStatuses: [] }, 900).next.objectives).toEqual(
      next.objectives,
    );
  });

  it('counts a stage whose condition was false as ended, but not one that a failure skipped', () => {
    const ended = (more: Partial<StageStatus>, before = [stage('z', 0, 8)]): string =>
      project({
        phase: 'Failed',
        stageStatuses: [...before, { name: 'a', phase: 'Skipped', completionTime: at(9), ...more }],
      }).verdict;
    expect(ended({ reason: 'WhenFalse', startTime: at(8) })).toBe('True ObjectivesMet');
    expect(ended({ reason: 'WhenFalse', startTime: at(8) }, [])).toBe('Unknown NothingRan');
    expect(ended({ reason: 'DependencyFailed' })).toBe('False NotRecovered');
    expect(ended({ reason: 'Cancelled', startTime: at(8) })).toBe('False NotRecovered');
  });
});

it('a timer after a failed stage shows no recovery [O6.1]', () => {
  const after = (message: string) => {
    const workflowExecutions = [
      { actionStatuses: [{ name: 'w', type: 'Wait', phase: 'Succeeded', message }] },
    ];
    const stageStatuses = [
      { ...stage('a', 0, 8), phase: 'Failed' },
      { ...stage('b', 8, 9), workflowExecutions },
    ];
    return findRecovery({ stageStatuses } as never, 'b').kind;
  };
  expect([after('waited 1s'), after('Deployment a/b: ready')]).toEqual(['incomplete', 'recovered']);
});

describe('status.objectives [O6.2]', () => {
  it('never rounds a missed target down', () => {
    expect(project({ stageStatuses: [stage('a', 0, 100)] }).verdict).toBe('True ObjectivesMet');
    expect(project({ stageStatuses: [stage('a', 0, 100.001)] })).toMatchObject({
      rto: { measured: '1m41s', state: 'Missed' },
      verdict: 'False RTOMissed',
    });
  });

  it.each([
    ['Met', 'True ObjectivesMet'],
    ['Missed', 'False RPOMissed'],
    ['Unknown', 'Unknown RPOUnknown'],
  ])('reports an RPO that is %s as %s once the run has recovered', (state, verdict) => {
    const objectives = { rpo: { target: '5m', state } };
    expect(project({ objectives, stageStatuses: [RUNNING] }).verdict).toBe('Unknown Recovering');
    expect(project({ objectives, stageStatuses: [stage('a', 0, 1)] }).verdict).toBe(verdict);
  });

  it('counts overlapping pauses, waiting failures and approvals once', () => {
    const request = (verb: string, time: number, more: Partial<Intervention> = {}): Intervention => ({
      ...{ id: `${time}`, user: 'u', verified: true, result: 'Applied' },
      ...{ verb, time: at(time), ...more },
    });
    const { rto } = project({
      stageStatuses: [
        stage('a', 0, 90, [{ name: 'ask', type: 'Approval', phase: 'Succeeded', ...span(10, 30) }]),
      ],
      interventions: [
        request('pause', 20),
        request('resume', 40),
        request('pause', 45, { result: 'Refused' }),
        request('retry', 60, { waitingSince: at(55) }),
        request('pause', 88),
      ],
    });
    expect(rto?.waitingForPeople).toBe('37s');
  });

  it('keeps the 50 longest segments of the critical path, in time order [O6.4]', () => {
    const actions = Array.from({ length: 60 }, (_, i) => ({
      name: `a${i}`,
      phase: 'Succeeded',
      ...span(i * i, (i + 1) ** 2),
    }));
    const { criticalPath } = project({ stageStatuses: [stage('a', 0, 3600, actions)] });
    expect(criticalPath?.map(({ name }) => name)).toEqual(actions.slice(10).map(({ name }) => name));
  });

  it('leaves a run without objectives untouched', () => {
    const status = { phase: 'Running' };
    expect(projectObjectives({ metadata: { name: 'e' } }, status, T0)).toBe(status);
  });
});

describe('the RTO timer [O6.3]', () => {
  it('reports AtRisk at 80% and Missed at the deadline, once each, without any update from the run', async () => {
    vi.useFakeTimers({ now: T0, toFake: ['Date'] });
    const world = createPlanTestWorld();
    seedPlanAndExecution(world);
    world.put({ ...world.execution(), status: project({ stageStatuses: [RUNNING] }).next });
    const { deps } = createInMemoryReplica(world);
    const record = vi.fn<typeof deps.events.record>();
    const registry = new Registry();
    const services = { ...deps, events: { ...deps.events, record }, metrics: { registry } };
    const writer = withObjectives(services, deps.caches.executions);
    const { reconciler } = createObjectiveTimers({ gate: { closed: () => undefined } } as never, {
      ...deps,
      writer,
    });
    const seen: unknown[] = [];
    for (const seconds of [79, 80, 80, 101, 500]) {
      vi.setSystemTime(T0 + seconds * 1000);
      seen.push([await reconciler?.reconcile('ns/e'), world.execution().status?.objectives?.rto?.state]);
    }
    expect(seen).toEqual([
      [1000, 'OnTrack'],
      [undefined, 'AtRisk'],
      [20_001, 'AtRisk'],
      [undefined, 'Missed'],
      [undefined, 'Missed'],
    ]);
    expect(record.mock.calls.map(([, { reason }]) => reason)).toEqual(['ObjectiveAtRisk', 'ObjectiveMissed']);
    expect(await registry.metrics()).toContain(
      'drover_bridge_runs_by_rto{run_mode="Planned",state="Missed"} 1',
    );
  });

  it('emits nothing for a run that is cancelled before its deadline', () => {
    const before = project({ stageStatuses: [RUNNING] }).next;
    const after = project({ ...before, phase: 'Cancelled', completionTime: at(60) }, 60);
    expect([after.verdict, listObjectiveEvents(before, after.next)]).toEqual(['False NotRecovered', []]);
  });
});

describe('the replication lag [O6.1]', () => {
  function readLag(get: (key: { name: string }) => Promise<unknown>, isResumed = false) {
    const manifestRef = {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      name: 'sync-$(params.to)',
      jsonPath: '{.data.time}',
    };
    const execution = {
      metadata: { name: 'e' },
      spec: { planRef: 'p', operationType: 'Execute' as const, params: [{ name: 'to', value: 'b' }] },
    };
    const spec = { stages: [], objectives: { rpo: '5m', lastSyncFrom: { manifestRef } } };
    const { snapshot } = takeSnapshot({
      plan: { metadata: { name: 'p' }, spec },
      execution,
      lookup: () => undefined,
    });
    const account = { get, now: () => T0, resolve: () => Promise.resolve({ namespaced: true }) };
    const kube = { as: () => account } as unknown as KubeClient;
    return readObjectiveTargets({ kube }, { execution, snapshot, account: 'dr', isResumed }).then(
      (found) => found?.rpo,
    );
  }
  const holding = (time: string) => (key: { name: string }) =>
    Promise.resolve(key.name === 'sync-b' ? { metadata: key, data: { time } } : undefined);

  it.each([
    [at(-300), { state: 'Met', measured: '5m0s' }],
    [at(-301), { state: 'Missed', measured: '5m1s' }],
    [at(5), { state: 'Met', measured: '0s' }],
    [
      at(3600),
      { state: 'Unknown', message: expect.stringContaining('must be a time in the past') as string },
    ],
    ['2026', { state: 'Unknown', message: expect.stringContaining('is "2026"') as string }],
  ])("is read as the plan's account: %s", async (time, expected) => {
    expect(await readLag(holding(time))).toMatchObject(expected);
  });

  it('is unknown if the object is missing, the lookup is slow, or the run has already started', async () => {
    expect((await readLag(() => Promise.resolve(undefined)))?.message).toBe(
      'spec.objectives.lastSyncFrom: there is no ConfigMap "sync-b" in namespace "default"; create it',
    );
    expect((await readLag(holding(at(0)), true))?.state).toBe('Unknown');
    vi.useFakeTimers();
    const slow = readLag(() => new Promise(() => undefined));
    await vi.advanceTimersByTimeAsync(2000);
    expect((await slow)?.message).toContain('no response within 2s');
  });
});
