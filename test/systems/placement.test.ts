/**
 * An end-to-end placement test on a real hub with two simulated clusters. `waitUntilIdleOn` checks invariants and data.
 */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { Application } from '../placement/support/application.js';
import { startStand, type Stand } from '../placement/support/stand.js';

let stand: Stand;
beforeAll(async () => {
  stand = await startStand();
});
afterAll(() => stand.close());

it(
  'deploys, fails over and relocates back across a crash of the bridge and the worker [P4.3]',
  { timeout: 400_000 },
  async () => {
    const app = await new Application(stand, 'shop').deploy();
    await app.failOver('west');
    expect((await app.restsOn('west')).status?.phase).toBe('FailedOver');

    await app.relocate('east');
    await app.until(({ status }) => status?.phase === 'Relocating');
    await stand.kill('worker', 'bridge');
    expect((await app.get())?.status?.progression).not.toBe('Completed');
    await stand.heal();

    expect((await app.restsOn('east')).status?.phase).toBe('Relocated');
    expect(await app.decisions()).toEqual(['east']);
  },
);
