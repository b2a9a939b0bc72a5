import { describe, expect, it } from 'vitest';
import { bytesOf, HOUR_MS, reasonOf, textOf, type StoreTestEnv } from './store-test-env.js';

export function describeInventory(env: StoreTestEnv): void {
  async function append(sequence: number, run = `run-${sequence}`): Promise<void> {
    const keep = (text: string) => env.store.contents.keep(env.workspace, bytesOf(text));
    const entry = { id: run, sequence, runName: run, at: '', body: await keep(`body ${sequence}`) };
    await env.store.inventory.append(env.workspace, entry, {
      run,
      entries: await keep(`entries ${sequence}`),
    });
  }
  const read = () => env.store.inventory.read(env.workspace);
  const attempt = (sequence: number, failure?: string) =>
    env.store.inventory.recordAttempt(env.workspace, { sequence, failure });

  describe('the inventory outbox', () => {
    it('keeps entries through sweeps and restarts, and hands them out in order [T31.4]', async () => {
      for (const sequence of [1, 2, 3]) await append(sequence);
      await attempt(1, 'HTTP 503');
      await attempt(2);
      env.advanceClock(365 * 24 * HOUR_MS);
      await env.store.sweep();
      await env.reopen();
      expect((await read()).next).toMatchObject({ sequence: 1, failure: 'HTTP 503' });
      const bodies: string[] = [];
      for (let { next } = await read(); next !== undefined; { next } = await read()) {
        bodies.push(await textOf(env.store.contents.read(env.workspace, next.body)));
        await attempt(next.sequence);
        await attempt(next.sequence);
      }
      expect(bodies).toEqual(['body 1', 'body 2', 'body 3']);
      const { latest, delivered } = await read();
      expect(delivered?.sequence).toBe(3);
      expect(await textOf(env.store.contents.read(env.workspace, latest!.entries))).toBe('entries 3');
    });

    it('records a run once, and rejects an entry that is out of sequence [T31.3]', async () => {
      await append(1);
      await append(2, 'run-1');
      expect((await read()).latest?.sequence).toBe(1);
      expect(await reasonOf(append(1, 'other'))).toBe('OtherTurn');
    });
  });
}
