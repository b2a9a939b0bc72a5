import { expect, it } from 'vitest';
import type { DRPlacementControl } from '../../api/placement/types.js';
import { createPlacementPacing } from './pacing.js';

const edited = (name: string, reason = 'Idle') =>
  ({
    metadata: { namespace: 'shop', name, generation: 2 },
    status: { observedGeneration: 1, conditions: [{ type: 'Progressing', reason }] },
  }) as DRPlacementControl;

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
