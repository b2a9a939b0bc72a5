import { expect, it } from 'vitest';
import type { DRPlacementControl } from '../../api/placement/types.js';
import { createPlacementPacing } from './pacing.js';

const edited = (name: string, reason = 'Idle') =>
  ({
    metadata: { namespace: 'shop', name, generation: 2 },
    spec: {},
    status: { observedGeneration: 1, conditions: [{ type: 'Progressing', reason }] },
  }) as DRPlacementControl;

it('admits real failovers first, and then by priority [P11.4]', async () => {
  const pacing = createPlacementPacing(() => Promise.resolve());
  const enqueued: string[] = [];
  pacing.connect({ add: (key) => void enqueued.push(key), addAfter: () => undefined });
  for (const [name, priority] of Object.entries({
    first: '0',
    test: '99',
    low: '-1',
    typo: 'high',
    nine: '9',
    ten: '10',
  })) {
    const control = edited(name);
    control.metadata.annotations = { 'dr.bkbcs.tencent.com/priority': priority };
    Object.assign(control.spec, { action: 'Failover', failoverCluster: 'west', dryRun: name === 'test' });
    pacing.admits(control);
  }
  await expect
    .poll(() => enqueued.join(), { timeout: 20_000 })
    .toBe('shop/ten,shop/nine,shop/typo,shop/low,shop/test');
});

it.each([
  ['responds', () => Promise.resolve()],
  ['fails', () => Promise.reject(new Error('away'))],
  ['does not respond', () => new Promise(() => undefined)],
])(
  'admits requests in order while the hub %s, and never delays one that changes a running plan [P11.4]',
  async (_, probe) => {
    const pacing = createPlacementPacing(probe);
    const enqueued: string[] = [];
    pacing.connect({ add: (key) => void enqueued.push(key), addAfter: () => undefined });
    const controls = [edited('a'), edited('b'), edited('c'), edited('moving', 'R4')];
    expect(controls.map((control) => pacing.admits(control))).toEqual([true, false, false, true]);
    await expect.poll(() => enqueued, { timeout: 20_000 }).toEqual(['shop/b', 'shop/c']);
    expect(controls.every((control) => pacing.admits(control))).toBe(true);
  },
  30_000,
);
