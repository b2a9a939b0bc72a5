import { describe, expect, it } from 'vitest';
import type { KubeClient } from './client.js';
import { findPreviousController } from './previous-controller.js';

const NOW = Date.parse('2026-03-01T02:00:00Z');
const ago = (seconds: number): string => new Date(NOW - seconds * 1000).toISOString();

/**
 * Returns whether a Lease counts as held. `renewed` is the age of the last renewal in seconds by the holder's clock,
 * and `written` is its age by the API server's clock.
 */
async function isHeld(lease: { renewed?: number; written?: number; holder?: string }): Promise<boolean> {
  const { renewed, written, holder = 'controller' } = lease;
  const item = {
    metadata: {
      name: 'lease',
      namespace: 'dr-system',
      ...(written !== undefined && { managedFields: [{ manager: 'controller', time: ago(written) }] }),
    },
    spec: {
      holderIdentity: holder,
      leaseDurationSeconds: 15,
      ...(renewed !== undefined && { renewTime: ago(renewed) }),
    },
  };
  const kube = {
    now: () => NOW,
    list: ({ kind }: { kind: string }) =>
      Promise.resolve({ metadata: { resourceVersion: '1' }, items: kind === 'Lease' ? [item] : [] }),
  } as unknown as KubeClient;
  return (await findPreviousController(kube, { names: [] })).length === 1;
}

describe("the previous controller's leader Lease", () => {
  it.each([
    ['is held if just renewed', { renewed: 2, written: 2 }, true],
    [
      'is held if just renewed by a holder whose clock is five minutes behind',
      { renewed: 302, written: 2 },
      true,
    ],
    ['is held if just renewed by a holder whose clock is ahead', { renewed: -298, written: 2 }, true],
    ['is held if renewed within twice the lease duration', { renewed: 29, written: 29 }, true],
    ['is not held if renewed longer ago', { renewed: 31, written: 31 }, false],
    ['is held if renewed and the API server reports no write time', { renewed: 2 }, true],
    ['is not held if released', { renewed: 2, written: 2, holder: '' }, false],
    ['is not held if never renewed', {}, false],
  ])('%s', async (_, lease, held) => {
    expect(await isHeld(lease)).toBe(held);
  });
});
