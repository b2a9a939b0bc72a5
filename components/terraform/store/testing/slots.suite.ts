import { randomUUID } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { FREE, RECOVERY, reasonOf, type StoreTestEnv } from './store-test-env.js';

/** Slot tests for every store backend. */
export function describeSlots(env: StoreTestEnv): void {
  describe('the slot', () => {
    it('is granted to one run by compare-and-set, and its turn only increases [T3.3]', async () => {
      const runs = [randomUUID(), randomUUID(), randomUUID()];
      const ends = await Promise.all(
        runs.map((run) => reasonOf(env.store.slots.grant(env.workspace, { run, turn: 0, reconcile: false }))),
      );
      expect(ends.filter((end) => end === 'done')).toHaveLength(1);
      const { held, turn } = await env.store.slots.slot(env.workspace);
      expect(turn).toBe(1);
      const run = held!.holder;
      // A retry after a lost response.
      expect(await env.store.slots.grant(env.workspace, { run, turn: 0, reconcile: false })).toMatchObject({
        turn: 1,
      });
      expect(await reasonOf(env.store.slots.release(env.workspace, { run, turn: 0, decide: FREE }))).toBe(
        'OtherTurn',
      );
      await env.store.slots.release(env.workspace, { run, turn: 1, decide: FREE });
      await env.store.slots.release(env.workspace, { run, turn: 1, decide: FREE });
      await env.reopen();
      const free = await env.store.slots.slot(env.workspace);
      expect(free).toMatchObject({ turn: 1 });
      expect(free.held).toBeUndefined();
    });

    it('is not granted while a user has locked the workspace [T3.2]', async () => {
      const object = { namespace: 'n', name: 'w' };
      await env.store.slots.describe(env.workspace, { object, locked: { reason: 'a move' } });
      const grant = { run: randomUUID(), turn: 0, reconcile: false };
      expect(await reasonOf(env.store.slots.grant(env.workspace, grant))).toBe('Locked');
      const lock = { id: 'i', info: '{}', user: 'u', mayRepair: true };
      expect(await env.store.slots.lock(env.workspace, lock)).toMatchObject({ kind: 'held' });
      await env.store.slots.describe(env.workspace, { object });
      expect(await reasonOf(env.store.slots.grant(env.workspace, grant))).toBe('done');
    });

    it('in recovery is available only to reconcile runs and to users who may repair the state, and returns to recovery on unlock [T8.8] [T9.2]', async () => {
      const run = randomUUID();
      await env.store.slots.grant(env.workspace, { run, turn: 0, reconcile: false });
      await env.store.slots.release(env.workspace, {
        run,
        turn: 1,
        decide: RECOVERY,
      });
      const other = { run: randomUUID(), turn: 1 };
      expect(await reasonOf(env.store.slots.grant(env.workspace, { ...other, reconcile: false }))).toBe(
        'NotHolder',
      );
      const lock = { id: 'i', info: '{"ID":"i"}', user: 'u' };
      expect(await env.store.slots.lock(env.workspace, { ...lock, mayRepair: false })).toMatchObject({
        kind: 'held',
      });
      expect(await env.store.slots.lock(env.workspace, { ...lock, mayRepair: true })).toEqual({
        kind: 'locked',
      });
      await env.store.slots.unlock(env.workspace, 'i');
      expect(await env.store.slots.slot(env.workspace)).toMatchObject({
        turn: 2,
        held: { kind: 'recovery', holder: run, reason: 'RunnerLost' },
      });
      expect(
        await reasonOf(env.store.slots.grant(env.workspace, { ...other, turn: 2, reconcile: true })),
      ).toBe('done');
    });

    it("is released as decided by a callback that sees the run's operations in the same transaction [T3.4] [T8.8]", async () => {
      const { run, apply, turn } = await env.startedApply();
      const kept = env.store.slots.release(env.workspace, {
        run,
        turn,
        decide: (operations) => ({ kind: 'kept', message: operations.map(({ id }) => id).join() }),
      });
      await expect(kept).rejects.toThrow(apply);
      expect(await reasonOf(kept)).toBe('Begun');
      await env.store.slots.release(env.workspace, { run, turn, decide: RECOVERY });
      const other = randomUUID();
      await env.store.slots.grant(env.workspace, { run: other, turn, reconcile: true });
      await env.store.slots.release(env.workspace, {
        run: other,
        turn: turn + 1,
        decide: (_, over) => (over === undefined ? { kind: 'free' } : { kind: 'back', to: over }),
      });
      expect((await env.store.slots.slot(env.workspace)).held).toMatchObject({
        kind: 'recovery',
        holder: run,
      });
      // A user resolves the recovery.
      await env.store.slots.free(env.workspace, { turn: turn + 1, decide: RECOVERY });
      expect((await env.store.slots.slot(env.workspace)).held).toBeUndefined();
    });

    it('is unlocked by lock ID or by force if a user holds it, but never if a run holds it [T9.2]', async () => {
      const lock = { id: 'one', info: '{}', user: 'u', mayRepair: false };
      expect(await env.store.slots.lock(env.workspace, lock)).toEqual({ kind: 'locked' });
      expect(await env.store.slots.lock(env.workspace, lock)).toEqual({ kind: 'locked' });
      expect(await env.store.slots.lock(env.workspace, { ...lock, id: 'two' })).toMatchObject({
        kind: 'held',
      });
      expect(await reasonOf(env.store.slots.unlock(env.workspace, 'two'))).toBe('NotHolder');
      await env.store.slots.unlock(env.workspace, 'one');
      await env.store.slots.lock(env.workspace, lock);
      await env.store.slots.unlock(env.workspace, undefined);
      const { turn } = await env.store.slots.slot(env.workspace);
      await env.store.slots.grant(env.workspace, { run: randomUUID(), turn, reconcile: false });
      expect(await reasonOf(env.store.slots.unlock(env.workspace, undefined))).toBe('NotHolder');
      await env.store.slots.free(env.workspace, { turn: turn + 1, decide: FREE });
      expect((await env.store.slots.slot(env.workspace)).held).toBeUndefined();
    });
  });
}
