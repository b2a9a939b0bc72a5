import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, vi } from 'vitest';
import type { RunMemo } from '../../../temporal/runs.js';
import { createOrphanSweep } from './orphans.js';
import type { OrphanSweepOptions } from './orphans.js';

const memo = (name: string): RunMemo => ({
  namespace: 'ns',
  name,
  uid: name,
  snapshot: { name: '', namespace: 'ns', digest: '', parts: 1 },
});

/** An orphan sweep over fake open runs in Temporal and fake objects in Kubernetes. */
function setup(
  times: Partial<Pick<OrphanSweepOptions, 'intervalMs' | 'confirmMs' | 'now' | 'deletions'>> = {},
) {
  const world = {
    now: 0,
    open: new Set<string>(),
    cached: new Set<string>(),
    live: new Set<string>(),
    unreachable: false,
    cancelled: [] as string[],
    asked: 0,
  };
  const runs: Parameters<typeof createOrphanSweep>[0]['runs'] = {
    async *listOpen() {
      for (const name of world.open)
        yield await Promise.resolve({ workflowId: `dr/c/${name}`, memo: memo(name) });
    },
    stop: (workflowId) => {
      world.cancelled.push(workflowId);
      return Promise.resolve('accepted');
    },
  };
  const noop = (): void => undefined;
  const orphans = createOrphanSweep({
    runs: runs,
    workflowType: 'work',
    idPrefix: 'dr/c/',
    isKnown: ({ name }) => world.cached.has(name),
    exists: ({ name }) => {
      world.asked += 1;
      return world.unreachable
        ? Promise.reject(new Error('no answer'))
        : Promise.resolve(world.live.has(name));
    },
    intervalMs: 60_000,
    confirmMs: 30_000,
    log: { debug: noop, info: noop, warn: noop, error: noop },
    now: () => world.now,
    ...times,
  });
  const at = async (seconds: number): Promise<void> => {
    world.now = seconds * 1000;
    await orphans.sweep();
  };
  return { world, orphans, at };
}

it('cancels a run only when its object is missing in two checks 30 s apart [S5.44]', async () => {
  const { world, at } = setup();
  world.open.add('lost');
  await at(0);
  await at(29);
  expect(world.cancelled).toEqual([]);
  await at(30);
  expect(world.cancelled).toEqual(['dr/c/lost']);
});

it('checks at startup and again after the confirmation delay, without waiting for the next sweep [S5.44]', async () => {
  const { world, orphans } = setup({ intervalMs: 600_000, confirmMs: 30, now: Date.now });
  world.open.add('lost');
  const stop = new AbortController();
  const running = orphans.run(stop.signal);
  await vi.waitFor(() => {
    expect(world.cancelled).toEqual(['dr/c/lost']);
  });
  stop.abort();
  await running;
  expect(world.asked).toBe(2);
});

it('lists long-lived workflows after an object is deleted, and otherwise every tenth interval [S5.44]', async () => {
  let departures = 0;
  const { world, orphans } = setup({ intervalMs: 5, confirmMs: 600_000, deletions: () => departures });
  world.open.add('kept');
  world.live.add('kept');
  const stop = new AbortController();
  const running = orphans.run(stop.signal);
  const sweepsAt = async (ms: number): Promise<number> => {
    world.now = ms;
    await sleep(50);
    return world.asked;
  };
  expect([await sweepsAt(0), await sweepsAt(45), await sweepsAt(50), await sweepsAt(55)]).toEqual([
    1, 1, 2, 2,
  ]);
  departures += 1;
  expect([await sweepsAt(60), await sweepsAt(65)]).toEqual([3, 3]);
  stop.abort();
  await running;
});

it('resends a cancellation only at the next sweep', async () => {
  const { world, at } = setup();
  world.open.add('lost');
  await at(0);
  await at(30);
  await at(60);
  expect(world.cancelled).toHaveLength(1);
  await at(90);
  expect(world.cancelled).toHaveLength(2);
});

it('restarts the confirmation if the object reappears or the API server does not respond', async () => {
  const { world, at } = setup();
  world.open.add('lost');
  await at(0);
  world.live.add('lost');
  await at(20);
  world.live.delete('lost');
  await at(40);
  expect(world.cancelled).toEqual([]);
  world.unreachable = true;
  await at(80);
  world.unreachable = false;
  await at(90);
  expect(world.cancelled).toEqual([]);
  await at(120);
  expect(world.cancelled).toEqual(['dr/c/lost']);
});

it('makes no API requests for runs whose object is in the cache', async () => {
  const { world, at } = setup();
  for (let n = 0; n < 100; n += 1) {
    world.open.add(`e${n}`);
    world.cached.add(`e${n}`);
  }
  await at(0);
  await at(60);
  expect(world.asked).toBe(0);
  expect(world.cancelled).toEqual([]);
});
