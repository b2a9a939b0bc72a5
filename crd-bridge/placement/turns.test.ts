import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import type { DRPlacementControl } from '../../api/placement/types.js';
import { createPlacementTurns, type TurnDeps } from './turns.js';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const PLAN = {
  uid: '',
  startedAt: '',
  fence: 1,
  plan: 1,
  generation: 1,
  dryRun: false,
  action: 'Deploy',
  sequence: 'deploy',
  before: { phase: '' },
  decision: { current: null, retained: [] },
};

function openHub() {
  const controls = new Map<string, DRPlacementControl>();
  const silent = new Set<string>();
  /** The state that the views of west show after a promotion. */
  const west: { state?: string } = {};
  const vrgOf = (state?: string) => ({
    kind: 'VolumeReplicationGroup',
    metadata: { name: 'a' },
    spec: { replicationState: 'primary' },
    status: { state },
  });
  const running = new Map<string, { end: (end: object) => void; fail: (error: Error) => void }>();
  const [begun, signalled]: [string[], string[]] = [[], []];
  const turns = createPlacementTurns({
    caches: {
      controls: { list: () => [...controls.values()], get: (_: string, name: string) => controls.get(name) },
      works: { get: () => west.state && { spec: { workload: { manifests: [vrgOf()] } } } },
      views: {
        get: (cluster: string) =>
          silent.has(cluster)
            ? { metadata: {} }
            : west.state && {
                metadata: {},
                status: {
                  conditions: [{ type: 'Processing', status: 'True', reason: 'GetResourceProcessing' }],
                  result: vrgOf(west.state),
                },
              },
      },
    },
    runTurn: ({ metadata }: DRPlacementControl) =>
      new Promise((end, fail) => (begun.push(metadata.name), running.set(metadata.name, { end, fail }))),
  } as unknown as TurnDeps);
  const queueOf = (add: (name: string) => unknown) => ({
    add: (key: string) => void add(key.slice(5)),
    addAfter: () => undefined,
  });
  const delivered: string[] = [];
  const reconcile = (name: string) =>
    turns.admit(controls.get(name)!, () => Promise.resolve(delivered.push(name)));
  turns.requests.connect(queueOf(reconcile));
  turns.order([]).connect(queueOf((name) => signalled.push(name)));

  /** A request, or with `step` a plan that has been woken. */
  function add(name: string, { priority = '0', dryRun = false, step = '', to = 'west' } = {}) {
    const primary = step === 'F8' ? to : 'east';
    const annotations = {
      'dr.bkbcs.tencent.com/priority': priority,
      'dr.bkbcs.tencent.com/plan': JSON.stringify({
        ...PLAN,
        home: 'east',
        target: 'east',
        clusters: ['east', to],
      }),
      'drplacementcontrol.ramendr.openshift.io/last-app-deployment-cluster': primary,
    };
    controls.set(name, {
      metadata: { namespace: 'shop', name, generation: 2, annotations },
      spec: { action: 'Failover', failoverCluster: to, dryRun },
      status: {
        observedGeneration: step ? 2 : 1,
        conditions: [{ type: 'Progressing', reason: step || 'Idle' }],
      },
    } as unknown as DRPlacementControl);
    if (step) turns.wake(`shop/${name}`);
    else void reconcile(name);
  }
  const addMany = (length: number, options = {}) => Array.from({ length }, (_, n) => add(`a${n}`, options));
  const begunAfter = async (ms: number) => (await vi.advanceTimersByTimeAsync(ms), begun.splice(0));
  return { west, controls, silent, running, signalled, delivered, reconcile, add, addMany, begunAfter };
}

it('only signals while few placements move [P11.4]', async () => {
  const { add, begunAfter, delivered, signalled } = openHub();
  add('new');
  add('ready', { step: 'F5' });
  expect([await begunAfter(0), delivered, signalled]).toEqual([[], ['new'], ['ready']]);
});

it('orders by need and priority, and finishes before it begins more [P11.4]', async () => {
  const { add, addMany, begunAfter, running, controls } = openHub();
  addMany(12);
  expect(await begunAfter(0)).toHaveLength(12);
  add('cleanup', { step: 'F8', priority: '99' });
  add('test', { priority: '99', dryRun: true });
  for (const priority of ['-1', '0', '10']) add(priority, { priority });
  add('ready', { step: 'F5' });
  expect(await begunAfter(60_000)).toEqual([]);
  const order: string[] = [];
  for (let n = 0; n < 6; n += 1) {
    running.get(`a${n}`)?.end({});
    order.push(...(await begunAfter(1)));
  }
  expect(order).toEqual(['10', 'ready', '0', '-1', 'test']);
  for (let n = 0; n < 7; n += 1) controls.delete(`a${n}`);
  expect(await begunAfter(300)).toEqual(['cleanup']);
});

it('gives a cleanup one of five turns after two minutes [P11.4]', async () => {
  const { add, addMany, begunAfter, running } = openHub();
  addMany(30);
  add('cleanup', { step: 'F8' });
  await begunAfter(120_000);
  for (let n = 0; n < 5; n += 1) running.get(`a${n}`)?.end({});
  expect(await begunAfter(1)).toContain('cleanup');
});

it('takes over the poll of a workflow, and signals one that cannot take a turn [P11.4]', async () => {
  const { addMany, begunAfter, running, signalled } = openHub();
  addMany(12, { step: 'F5' });
  await begunAfter(0);
  running.get('a0')?.end({ pollMs: 30_000 });
  running.get('a1')?.fail(new Error('unknown update'));
  expect([await begunAfter(29_000), signalled, await begunAfter(1010)]).toEqual([[], ['a1'], ['a0']]);
});

it('spreads the slow polls of a crowd out, but not a quick one [P11.4]', async () => {
  const { addMany, begunAfter, running } = openHub();
  addMany(100, { step: 'F5' });
  for (let n = 0; n < 100; n += 1) {
    await begunAfter(1);
    running.get(`a${n}`).end({ pollMs: n === 99 ? 2000 : 30_000 });
  }
  expect(await begunAfter(2500)).toEqual(['a99']);
  const polled = [];
  for (let seconds = 0; seconds < 50; seconds += 1) {
    const names = await begunAfter(1000);
    for (const name of names) running.get(name).end({});
    polled.push(...names);
  }
  expect(polled).toHaveLength(53);
});

it('spends no turn on a restore in progress until its poll is due [P11.6]', async () => {
  const { add, addMany, begunAfter, running, west } = openHub();
  addMany(12, { step: 'F5' });
  await begunAfter(0);
  for (const name of ['a0', 'a1']) running.get(name)?.end({ pollMs: 30_000 });
  await begunAfter(1);
  west.state = 'Secondary';
  for (const name of ['a0', 'a1']) add(name, { step: 'F5' });
  expect(await begunAfter(1000)).toEqual([]);
  west.state = 'Primary';
  add('a0', { step: 'F5' });
  expect(await begunAfter(1)).toEqual(['a0']);
  west.state = 'Secondary';
  expect(await begunAfter(30_000)).toEqual(['a1']);
});

it('lets a silent view agent delay no other cluster [P11.4]', async () => {
  const { add, addMany, begunAfter, silent } = openHub();
  silent.add('west');
  addMany(30);
  add('other', { to: 'north' });
  expect(await begunAfter(0)).toHaveLength(12);
  expect(await begunAfter(5000)).toEqual(['other']);
});

it('never holds back the edit of a running plan [P11.4]', async () => {
  const { add, addMany, begunAfter, controls, delivered, reconcile } = openHub();
  addMany(30);
  add('moving', { step: 'R4' });
  await begunAfter(0);
  controls.get('moving')!.metadata.generation = 3;
  await reconcile('moving');
  expect(delivered).toContain('moving');
});
