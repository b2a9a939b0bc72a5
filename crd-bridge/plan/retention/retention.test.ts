import { describe, expect, it } from 'vitest';
import { createRunGraph } from '../../../api/plan/runs/graph.js';
import type { DRPlan, DRPlanExecutionSpec, DRPlanExecutionStatus } from '../../../api/plan/types.js';
import { findRemovableExecutions } from './retention.js';
import type { RetentionDefaults } from './retention.js';
import type { CachedExecution, ExecutionStub } from '../types.js';

interface Case {
  spec?: Partial<DRPlanExecutionSpec>;
  status?: Partial<DRPlanExecutionStatus>;
  stub?: Partial<ExecutionStub>;
  owner?: string;
}

const minute = (n: number): string => new Date(Date.UTC(2026, 0, 1, 0, n)).toISOString();
const NOW = Date.parse(minute(60));

/** A cached execution that started in minute `at` and ended a minute later. It is reverted by default. */
const ended = (name: string, at: number, more: Case = {}): CachedExecution => ({
  metadata: {
    name,
    namespace: 'ns',
    uid: name,
    resourceVersion: '1',
    creationTimestamp: minute(at),
    ...(more.owner !== undefined && {
      annotations: {
        'dr.bkbcs.tencent.com/nested-in': JSON.stringify({
          parent: { name: more.owner, uid: more.owner },
          at: '0/0/0',
          plans: ['p'],
        }),
      },
      ownerReferences: [
        { apiVersion: 'v1', kind: 'DRPlanExecution', name: more.owner, uid: more.owner, controller: true },
      ],
    }),
  },
  spec: { planRef: 'p', operationType: 'Execute', ...more.spec },
  status: {
    phase: 'Succeeded',
    startTime: minute(at),
    completionTime: minute(at + 1),
    revertedBy: { name: 'back' },
    ...more.status,
  },
  stub: { hasEffects: true, ...more.stub },
});
const unreverted = (name: string, at: number, more: Case = {}): CachedExecution =>
  ended(name, at, { ...more, status: { revertedBy: undefined, ...more.status } });
const running = (name: string, more: Case = {}): CachedExecution => {
  const { stub: _, ...execution } = ended(name, 50, {
    ...more,
    status: { phase: 'Running', completionTime: undefined, revertedBy: undefined },
  });
  return execution;
};

function removableNames(
  executions: readonly CachedExecution[],
  plan: { spec?: Partial<DRPlan['spec']>; status?: DRPlan['status'] } | undefined,
  defaults: RetentionDefaults = {},
): string[] {
  const object: DRPlan | undefined = plan && {
    metadata: { name: 'p', namespace: 'ns' },
    spec: { stages: [], ...plan.spec },
    ...(plan.status !== undefined && { status: plan.status }),
  };
  const view = {
    graph: createRunGraph(executions),
    plan: (key: string) => (key === 'ns/p' ? object : undefined),
  };
  return findRemovableExecutions(view, 'ns/p', defaults, NOW).map(({ metadata }) => metadata.name);
}

const four = [ended('c', 3), ended('a', 1), ended('d', 4), ended('b', 2)];

describe('retention', () => {
  it('removes nothing unless it is configured', () => {
    expect(removableNames(four, {})).toEqual([]);
    expect(removableNames(four, undefined)).toEqual([]);
  });

  it('counts drills and their reverts apart from real runs [S5.29]', () => {
    const drill = { spec: { runMode: 'Drill' } };
    const revertOf = (name) => ({ spec: { operationType: 'Revert', revertExecutionRef: name } });
    const runs = [
      ended('failover', 1),
      ended('failback', 2, revertOf('failover')),
      ended('r0', 3, revertOf('deleted-drill')),
      ended('d1', 4, drill),
      ended('d2', 5, drill),
      ended('r2', 6, revertOf('d2')),
    ];
    expect(removableNames(runs, { spec: { historyLimit: 2 } })).toEqual(['r0', 'd1']);
  });

  it('removes executions over the limit, oldest first', () => {
    expect(removableNames(four, { spec: { historyLimit: 2 } })).toEqual(['a', 'b']);
    expect(removableNames(four, { spec: { historyLimit: 0 } })).toEqual(['a', 'b', 'c', 'd']);
    expect(removableNames(four, {}, { historyLimit: 3 })).toEqual(['a']);
    expect(removableNames(four, { spec: { historyLimit: 4 } }, { historyLimit: 1 })).toEqual([]);
  });

  it('removes executions past their TTL, taken from the execution, then the plan, then the default', () => {
    // `b` ended in minute 3, 57 minutes ago.
    const minutes = (n: number): number => n * 60;
    expect(removableNames(four, {}, { ttlMs: 57 * 60_000 })).toEqual(['a', 'b']);
    expect(removableNames(four, { spec: { ttlSecondsAfterFinished: minutes(58) } }, { ttlMs: 0 })).toEqual([
      'a',
    ]);
    const own = [
      ended('short', 50, { spec: { ttlSecondsAfterFinished: minutes(9) } }),
      ended('long', 1, { spec: { ttlSecondsAfterFinished: minutes(100) } }),
    ];
    expect(removableNames(own, { spec: { ttlSecondsAfterFinished: minutes(58) } })).toEqual(['short']);
    expect(removableNames(own, undefined)).toEqual(['short']);
  });

  it('skips executions that have no completion time or are terminating', () => {
    const terminating = ended('going', 1);
    terminating.metadata.deletionTimestamp = minute(5);
    expect(
      removableNames([terminating, ended('odd', 1, { status: { completionTime: undefined } })], {
        spec: { historyLimit: 0 },
      }),
    ).toEqual([]);
  });
});

describe('retention keeps executions that are still needed [S5.29]', () => {
  const none = { spec: { historyLimit: 0 } };

  it('keeps the latest unreverted run, but not the runs that it supersedes', () => {
    expect(removableNames([unreverted('old', 1), unreverted('new', 2)], none)).toEqual(['old']);
    expect(removableNames([unreverted('old', 1), ended('undone', 2)], none)).toEqual(['undone']);
  });

  it('keeps the failed attempts between the last two full runs, which hold the original state', () => {
    const failed = { status: { phase: 'Failed' } };
    const runs = [
      unreverted('superseded', 1, failed),
      unreverted('old', 2),
      unreverted('first', 3, failed),
      unreverted('upgrade', 4, { spec: { mode: 'Upgrade' } }),
      ended('reverted', 5, failed),
      unreverted('second', 6, failed),
      unreverted('new', 7),
    ];
    expect(removableNames(runs, none)).toEqual(['superseded', 'old', 'upgrade', 'reverted']);
  });

  it('counts a run and its catch-up as one', () => {
    const runs = [
      unreverted('first', 1, { status: { phase: 'Failed' } }),
      unreverted('second', 2, { status: { continuedBy: { name: 'catch-up', uid: 'catch-up' } } }),
      unreverted('catch-up', 3, {
        spec: { continueExecutionRef: 'second' },
        status: { continues: { parts: [{ name: 'second', uid: 'second', phase: 'Succeeded' }] } },
      }),
    ];
    expect(removableNames(runs, none)).toEqual([]);
  });

  it('keeps the oldest of the successful runs that the plan names as attempts', () => {
    const unrevertedAttempts = ['b', 'a'].map((name) => ({ name, uid: name, repeatedBy: 'c' }));
    const runs = [unreverted('a', 1), unreverted('b', 2), unreverted('c', 3)];
    expect(removableNames(runs, { ...none, status: { unrevertedAttempts } })).toEqual(['b']);
  });

  it('keeps every run that the latest one builds on, back to the last full run of the plan', () => {
    const chain = [
      unreverted('before', 1),
      unreverted('install', 2, { spec: { mode: 'Install' } }),
      unreverted('upgrade', 3, { spec: { mode: 'Upgrade' } }),
      unreverted('broken', 4, { status: { phase: 'Failed' } }),
      unreverted('harmless', 5, { status: { phase: 'Failed' }, stub: { hasEffects: false } }),
      unreverted('delete', 6, { spec: { mode: 'Delete' } }),
    ];
    expect(removableNames(chain, none)).toEqual(['before', 'harmless']);
  });

  it('keeps the run that status.executedBy of the plan names', () => {
    const status = {
      phase: 'Executed',
      executedBy: { apiVersion: 'v1', kind: 'DRPlanExecution', name: 'old', uid: 'old' },
    };
    expect(
      removableNames([unreverted('older', 1), unreverted('old', 2), unreverted('new', 3)], {
        ...none,
        status,
      }),
    ).toEqual(['older']);
  });

  it('keeps a partially reverted run', () => {
    const half = unreverted('half', 1, { stub: { isTouched: true } });
    const whole = unreverted('whole', 2, { stub: { isTouched: true, hasEffects: false } });
    expect(removableNames([half, whole, unreverted('new', 3)], none)).toEqual(['whole']);
  });

  it('keeps all executions of a plan that is running or about to run', () => {
    expect(removableNames([...four, running('r')], none)).toEqual([]);
    const currentExecution = { apiVersion: 'v1', kind: 'DRPlanExecution', name: 'x', uid: 'x' };
    expect(removableNames(four, { ...none, status: { currentExecution } })).toEqual([]);
  });

  it('keeps an execution whose history row is open', () => {
    const row = { name: 'a', uid: 'a', operationType: 'Execute', phase: 'Running' };
    expect(removableNames(four, { ...none, status: { executionHistory: [row] } })).toEqual(['b', 'c', 'd']);
  });

  it.each(['Declared', 'StopUnconfirmed', 'Foreign'] as const)(
    'keeps an execution that is marked %s',
    (kept) => {
      expect(removableNames([ended('a', 1, { stub: { kept } }), ended('b', 2)], none)).toEqual(['b']);
    },
  );

  it('removes a nested execution with its parent, and keeps the parent while the nested one is needed', () => {
    const part = (more: Case = {}) => ended('part', 1, { owner: 'a', ...more, spec: { planRef: 'q' } });
    expect(removableNames([...four, part()], none)).toEqual(['a', 'b', 'c', 'd']);
    expect(removableNames([...four, part({ status: { revertedBy: undefined } })], none)).toEqual([
      'b',
      'c',
      'd',
    ]);
    expect(removableNames([...four, running('part', { owner: 'a', spec: { planRef: 'q' } })], none)).toEqual([
      'b',
      'c',
      'd',
    ]);
    // The retention settings of its own plan never remove a nested execution separately.
    expect(removableNames([ended('part', 1, { owner: 'gone' })], none)).toEqual([]);
  });
});

it('evaluates thousands of executions of one plan quickly', () => {
  const many = Array.from({ length: 5000 }, (_, index) => unreverted(`e${index}`, index / 100));
  const began = performance.now();
  expect(removableNames(many, { spec: { historyLimit: 0 } })).toHaveLength(4999);
  expect(performance.now() - began).toBeLessThan(10_000);
});

describe('the parts of a chain [S9.5]', () => {
  const expired = { spec: { ttlSecondsAfterFinished: 0 } };
  const failed = { phase: 'Failed', revertedBy: undefined, continuedBy: { name: 'next', uid: 'next' } };

  it.each([
    [undefined, []],
    [{ name: 'back' }, ['next']],
  ])(
    "with the outer run reverted by %j, removes a user's continuation of a nested one: %j",
    (revertedBy, names) => {
      const executions = [
        ended('outer', 1, { spec: { planRef: 'outer' }, status: { revertedBy } }),
        ended('rerun', 8, { spec: { planRef: 'outer' }, status: { revertedBy: undefined } }),
        ended('first', 2, { owner: 'outer', status: failed, stub: { hasEffects: false } }),
        ended('next', 4, {
          status: { revertedBy: undefined, continues: { parts: [{ name: 'first', uid: 'first' }] } },
        }),
        ended('sibling', 6, { owner: 'outer', status: { revertedBy: undefined } }),
      ];
      expect(removableNames(executions, expired)).toEqual(names);
    },
  );

  it.each([
    ['Failed', 'next', []],
    ['Succeeded', 'other', []],
    ['Succeeded', 'next', ['first']],
  ])('after a %s revert of %s, removes a part whose successor was deleted: %j', (phase, revertOf, names) => {
    const first = ended('first', 1, { status: failed, stub: { hasEffects: false } });
    const executionHistory = [{ name: 'back', uid: 'back', operationType: 'Revert', phase, revertOf }];
    expect(removableNames([first], { ...expired, status: { executionHistory } })).toEqual(names);
  });
});
