import { randomUUID } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { FREE, RECOVERY, reasonOf, type StoreRig } from './store-rig.js';

/** Slot tests for every store backend. */
export function describeSlots(rig: StoreRig): void {
  describe('the slot', () => {
    it('is granted to one run by compare-and-set, and its turn only increases [T3.3]', async () => {
      const runs = [randomUUID(), randomUUID(), randomUUID()];
      const ends = await Promise.all(
        runs.map((run) => reasonOf(rig.store.slots.grant(rig.workspace, { run, turn: 0, reconcile: false }))),
      );
      expect(ends.filter((end) => end === 'done')).toHaveLength(1);
      const { held, turn } = await rig.store.slots.slot(rig.workspace);
      expect(turn).toBe(1);
      const run = held!.holder;
      // A retry after a lost response.
      expect(await rig.store.slots.grant(rig.workspace, { run, turn: 0, reconcile: false })).toMatchObject({
        turn: 1,
      });
      expect(await reasonOf(rig.store.slots.release(rig.workspace, { run, turn: 0, judge: FREE }))).toBe(
        'OtherTurn',
      );
      await rig.store.slots.release(rig.workspace, { run, turn: 1, judge: FREE });
      await rig.store.slots.release(rig.workspace, { run, turn: 1, judge: FREE });
      await rig.reopen();
      const free = await rig.store.slots.slot(rig.workspace);
      expect(free).toMatchObject({ turn: 1 });
      expect(free.held).toBeUndefined();
    });

    it('is not granted while a user has locked the workspace [T3.2]', async () => {
      const object = { namespace: 'n', name: 'w' };
      await rig.store.slots.describe(rig.workspace, { object, locked: { reason: 'a move' } });
      const grant = { run: randomUUID(), turn: 0, reconcile: false };
      expect(await reasonOf(rig.store.slots.grant(rig.workspace, grant))).toBe('Locked');
      const lock = { id: 'i', info: '{}', user: 'u', mayMend: true };
      expect(await rig.store.slots.lock(rig.workspace, lock)).toMatchObject({ kind: 'held' });
      await rig.store.slots.describe(rig.workspace, { object });
      expect(await reasonOf(rig.store.slots.grant(rig.workspace, grant))).toBe('done');
    });

    it('in recovery is available only to reconcile runs and to users who may repair the state, and returns to recovery on unlock [T8.8] [T9.2]', async () => {
      const run = randomUUID();
      await rig.store.slots.grant(rig.workspace, { run, turn: 0, reconcile: false });
      await rig.store.slots.release(rig.workspace, {
        run,
        turn: 1,
        judge: RECOVERY,
      });
      const other = { run: randomUUID(), turn: 1 };
      expect(await reasonOf(rig.store.slots.grant(rig.workspace, { ...other, reconcile: false }))).toBe(
        'NotHolder',
      );
      const lock = { id: 'i', info: '{"ID":"i"}', user: 'u' };
      expect(await rig.store.slots.lock(rig.workspace, { ...lock, mayMend: false })).toMatchObject({
        kind: 'held',
      });
      expect(await rig.store.slots.lock(rig.workspace, { ...lock, mayMend: true })).toEqual({
        kind: 'locked',
      });
      await rig.store.slots.unlock(rig.workspace, 'i');
      expect(await rig.store.slots.slot(rig.workspace)).toMatchObject({
        turn: 2,
        held: { kind: 'recovery', holder: run, reason: 'RunnerLost' },
      });
      expect(
        await reasonOf(rig.store.slots.grant(rig.workspace, { ...other, turn: 2, reconcile: true })),
      ).toBe('done');
    });

    it("is released as decided by a callback that sees the run's operations in the same transaction [T3.4] [T8.8]", async () => {
      const { run, apply, turn } = await rig.startedApply();
      const kept = rig.store.slots.release(rig.workspace, {
        run,
        turn,
        judge: (operations) => ({ kind: 'kept', message: operations.map(({ id }) => id).join() }),
      });
      await expect(kept).rejects.toThrow(apply);
      expect(await reasonOf(kept)).toBe('Begun');
      await rig.store.slots.release(rig.workspace, { run, turn, judge: RECOVERY });
      const other = randomUUID();
      await rig.store.slots.grant(rig.workspace, { run: other, turn, reconcile: true });
      await rig.store.slots.release(rig.workspace, {
        run: other,
        turn: turn + 1,
        judge: (_, over) => (over === undefined ? { kind: 'free' } : { kind: 'back', to: over }),
      });
      expect((await rig.store.slots.slot(rig.workspace)).held).toMatchObject({
        kind: 'recovery',
        holder: run,
      });
      // A user resolves the recovery.
      await rig.store.slots.free(rig.workspace, { turn: turn + 1, judge: RECOVERY });
      expect((await rig.store.slots.slot(rig.workspace)).held).toBeUndefined();
    });

    it('is unlocked by lock ID or by force if a user holds it, but never if a run holds it [T9.2]', async () => {
      const lock = { id: 'one', info: '{}', user: 'u', mayMend: false };
      expect(await rig.store.slots.lock(rig.workspace, lock)).toEqual({ kind: 'locked' });
      expect(await rig.store.slots.lock(rig.workspace, lock)).toEqual({ kind: 'locked' });
      expect(await rig.store.slots.lock(rig.workspace, { ...lock, id: 'two' })).toMatchObject({
        kind: 'held',
      });
      expect(await reasonOf(rig.store.slots.unlock(rig.workspace, 'two'))).toBe('NotHolder');
      await rig.store.slots.unlock(rig.workspace, 'one');
      await rig.store.slots.lock(rig.workspace, lock);
      await rig.store.slots.unlock(rig.workspace, undefined);
      const { turn } = await rig.store.slots.slot(rig.workspace);
      await rig.store.slots.grant(rig.workspace, { run: randomUUID(), turn, reconcile: false });
      expect(await reasonOf(rig.store.slots.unlock(rig.workspace, undefined))).toBe('NotHolder');
      await rig.store.slots.free(rig.workspace, { turn: turn + 1, judge: FREE });
      expect((await rig.store.slots.slot(rig.workspace)).held).toBeUndefined();
    });
  });
}
