import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import type { DRPlacementControl } from '../../api/placement/types.js';
import { holdRefreshes } from './held-refreshes.js';
import { createPlacementPacing, isHubCrowded, mustYieldCleanup } from './pacing.js';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const statusOf = (reason: string, phase: string, observedGeneration = 2) =>
  ({
    phase,
    observedGeneration,
    conditions: [{ type: 'Progressing', reason }],
  }) as DRPlacementControl['status'];

function openHub(viewsPerCluster = 0) {
  const views = ['east', 'west'].flatMap((namespace) =>
    Array.from({ length: viewsPerCluster }, () => ({ metadata: { namespace } })),
  );
  const controls = new Map<string, DRPlacementControl>();
  const unanswered = new Set<string>();
  const caches = {
    controls: { list: () => [...controls.values()], get: (_: string, name: string) => controls.get(name) },
    views: {
      list: () => views,
      get: (_: string, name: string) => (unanswered.has(name) ? { metadata: {} } : undefined),
    },
  } as unknown as Parameters<typeof createPlacementPacing>[0];
  const pacing = createPlacementPacing(caches);
  const started: string[] = [];
  const queue = { add: (key: string) => void started.push(key.slice(5)), addAfter: () => undefined };
  pacing.connect(queue);
  const add = (name: string, { priority = '0', dryRun = false } = {}) => {
    const annotations = { 'dr.bkbcs.tencent.com/priority': priority };
    const control = {
      metadata: { namespace: 'shop', name, generation: 2, annotations },
      spec: { action: 'Failover', failoverCluster: 'west', dryRun },
      status: statusOf('Idle', 'Deployed', 1),
    } as unknown as DRPlacementControl;
    controls.set(name, control);
    return control;
  };
  const addMany = (length: number, options = {}) => Array.from({ length }, (_, n) => add(`a${n}`, options));
  const startedAfter = (ms: number) => (vi.advanceTimersByTime(ms), started.splice(0));
  return { caches, controls, unanswered, pacing, queue, add, addMany, startedAfter };
}

it('admits real failovers first, and then by priority, also after a restart [P11.4]', () => {
  const { add, pacing, startedAfter } = openHub();
  const test = add('test', { priority: '99', dryRun: true });
  for (const priority of ['-1', 'high', '9', '10']) add(priority, { priority });
  pacing.admits(test);
  expect(startedAfter(0)).toEqual(['10', '9', 'high', '-1', 'test']);
});

it('frees a slot when its request has promoted, is deleted, waits for an agent or takes too long [P11.4]', () => {
  const { addMany, controls, pacing, startedAfter, unanswered } = openHub();
  const all = addMany(15);
  expect(all.filter((one) => pacing.admits(one))).toHaveLength(startedAfter(0).length);
  all[0]!.status = statusOf('F2', 'Initiating');
  expect(startedAfter(500)).toEqual([]);
  all[0]!.status = statusOf('F5', 'FailingOver');
  controls.delete('a1');
  unanswered.add('a2-shop-vrg-mcv');
  expect(startedAfter(500)).toEqual(['a10', 'a11']);
  expect(startedAfter(3000)).toEqual(['a12']);
  expect(startedAfter(27_000)).toEqual(['a13', 'a14']);
});

it('keeps the slots of the first ten failovers from lower priorities until they are decided [P11.4]', () => {
  const { add, addMany, pacing, startedAfter } = openHub();
  const urgent = addMany(10, { priority: '1' });
  pacing.admits(add('low'));
  for (const one of urgent) one.status = statusOf('F5', 'FailingOver');
  expect(startedAfter(5000)).not.toContain('low');
  urgent[0]!.status = statusOf('WaitingForOldHome', 'FailedOver');
  expect(startedAfter(100)).toEqual(['low']);
});

it.each([
  { views: 100, priority: '1', seconds: 30 },
  { views: 300, priority: '1', seconds: 60 },
  { views: 5000, priority: '1', seconds: 120 },
  { views: 300, priority: '0', seconds: 30 },
])(
  'gives priority $priority a head start of $seconds s with $views views [P11.4]',
  ({ views, priority, seconds }) => {
    const { add, addMany, pacing, startedAfter } = openHub(views);
    const urgent = addMany(10, { priority });
    pacing.admits(add('low', { priority: '-1' }));
    for (const one of urgent) one.status = statusOf('F5', 'FailingOver');
    expect(startedAfter(seconds * 1000 - 100)).not.toContain('low');
    expect(startedAfter(100)).toEqual(['low']);
  },
);

it('holds back only lower priorities with a longer head start [P11.4]', () => {
  const { add, addMany, pacing, startedAfter } = openHub(600);
  addMany(10, { priority: '1' });
  pacing.admits(add('low'));
  expect(startedAfter(0)).toHaveLength(10);
  for (const priority of ['1', '100']) pacing.admits(add(priority, { priority }));
  expect(startedAfter(30_000)).toEqual(['100', '1']);
});

it('delays neither a failover behind tests, nor an edit of a running plan [P11.4]', () => {
  const { add, addMany, pacing, startedAfter } = openHub();
  for (const test of addMany(12, { dryRun: true })) pacing.admits(test);
  expect(startedAfter(0)).toHaveLength(10);
  expect(pacing.admits(Object.assign(add('moving'), { status: statusOf('R4', 'Relocating', 1) }))).toBe(true);
  pacing.admits(add('down'));
  expect(startedAfter(100)).toEqual(['down']);
});

it('holds the signals of a cleanup while ten applications are still down [P11.6]', () => {
  const { add, addMany, caches, controls, queue, startedAfter } = openHub();
  addMany(10);
  const placed = Object.assign(add('placed'), { status: statusOf('F8', 'FailedOver') });
  placed.metadata.annotations = {
    'drplacementcontrol.ramendr.openshift.io/last-app-deployment-cluster': 'west',
  };
  const trigger = { connect: ({ add: signal }: typeof queue) => void ['shop/placed', 'shop/a0'].map(signal) };
  holdRefreshes(trigger, (key) => mustYieldCleanup(caches, key)).connect(queue);
  expect([startedAfter(5000), isHubCrowded(caches)]).toEqual([['a0'], true]);
  for (const name of ['a0', 'a1']) controls.get(name)!.status = statusOf('WaitingForOldHome', 'FailedOver');
  expect([startedAfter(5000), isHubCrowded(caches)]).toEqual([['placed'], false]);
});
