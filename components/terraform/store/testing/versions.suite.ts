import { describe, expect, it } from 'vitest';
import type { NewState } from '../versions.js';
import { FREE, HOUR_MS, reasonOf, textOf, type StoreRig } from './store-rig.js';

/** State version tests for every store backend. */
export function describeVersions(rig: StoreRig): void {
  describe('versions', () => {
    it('finalizes a version once and reads it back, and keeps the latest three for a day [T8.4] [T8.6] [T9.3]', async () => {
      const { apply } = await rig.startedApply();
      for (const serial of [1, 2, 3, 4, 5])
        await rig.store.versions.addTemp(rig.workspace, apply, await rig.stateOf(serial));
      const digest = (await rig.store.versions.list(rig.workspace)).at(-1)!.content.digest;
      for (let i = 0; i < 2; i += 1)
        expect(await rig.store.versions.makeFinal(rig.workspace, apply, digest)).toMatchObject({
          kind: 'final',
        });
      expect(await reasonOf(rig.store.versions.makeFinal(rig.workspace, apply, '0'.repeat(64)))).toBe(
        'NotStored',
      );
      await rig.reopen();
      const newest = await rig.store.versions.newest(rig.workspace);
      expect(newest).toMatchObject({ facts: { serial: 5 }, turn: 1, by: { operation: apply } });
      expect(await textOf(rig.store.versions.read(rig.workspace, newest!))).toBe('state 5');
      const all = await rig.store.versions.list(rig.workspace);
      expect(all.map(({ facts, kind }) => `${kind} ${facts.serial}`)).toEqual([
        'temp 3',
        'temp 4',
        'final 5',
      ]);
      rig.later(24 * HOUR_MS + 1);
      await rig.store.sweep();
      expect(await rig.store.versions.list(rig.workspace)).toHaveLength(1);
      expect(await textOf(rig.store.versions.read(rig.workspace, newest!))).toBe('state 5');
    });

    it('rejects a different lineage or a lower serial, and stores identical bytes as one version [T8.4]', async () => {
      const { apply } = await rig.startedApply();
      const { content } = await rig.store.versions.addTemp(rig.workspace, apply, await rig.stateOf(3));
      await rig.store.versions.addTemp(rig.workspace, apply, await rig.stateOf(3));
      await rig.store.versions.makeFinal(rig.workspace, apply, content.digest);
      const add = async (state: NewState) =>
        reasonOf(rig.store.versions.addTemp(rig.workspace, apply, state));
      expect(await add(await rig.stateOf(4, 'x', 'other'))).toBe('StateRefused');
      expect(await add(await rig.stateOf(2))).toBe('StateRefused');
      expect(await rig.store.versions.list(rig.workspace)).toHaveLength(1);
    });

    it('rejects a state from a plan or from an apply that has not started [T8.4]', async () => {
      const { run, apply } = await rig.preparedApply();
      expect(await reasonOf(rig.store.versions.addTemp(rig.workspace, apply, await rig.stateOf(1)))).toBe(
        'BadRequest',
      );
      const plan = `${run}-plan-1`;
      expect(await reasonOf(rig.store.versions.addTemp(rig.workspace, plan, await rig.stateOf(1)))).toBe(
        'BadRequest',
      );
    });

    it('keeps a late state from a released operation for 30 days, but never as the latest [T7.5]', async () => {
      const { apply, turn } = await rig.startedApply();
      const first = await rig.store.versions.addTemp(rig.workspace, apply, await rig.stateOf(1));
      await rig.store.versions.makeFinal(rig.workspace, apply, first.content.digest);
      await rig.store.slots.free(rig.workspace, { turn, judge: FREE });
      const late = await rig.store.versions.addTemp(rig.workspace, apply, await rig.stateOf(2));
      expect(late.kind).toBe('late');
      expect(await rig.store.versions.makeFinal(rig.workspace, apply, late.content.digest)).toMatchObject({
        kind: 'late',
      });
      expect(await rig.store.versions.newest(rig.workspace)).toMatchObject({ facts: { serial: 1 } });
      rig.later(29 * 24 * HOUR_MS);
      await rig.store.sweep();
      expect(await textOf(rig.store.versions.read(rig.workspace, late))).toBe('state 2');
      rig.later(2 * 24 * HOUR_MS);
      await rig.store.sweep();
      expect(await rig.store.versions.list(rig.workspace)).toHaveLength(1);
    });

    it("accepts a user's state only under the lock, with a higher serial or identical bytes [T9.2]", async () => {
      const by = { lock: 'i', user: 'u' };
      const add = async (state: NewState, how = by) =>
        reasonOf(rig.store.versions.addByPerson(rig.workspace, how, state));
      expect(await add(await rig.stateOf(1))).toBe('NotHolder');
      await rig.store.slots.lock(rig.workspace, { id: 'i', info: '{}', user: 'u', mayMend: false });
      expect(await add(await rig.stateOf(1))).toBe('done');
      expect(await add(await rig.stateOf(1))).toBe('done');
      expect(await add(await rig.stateOf(1, 'other bytes'))).toBe('StateRefused');
      expect(await add(await rig.stateOf(0))).toBe('StateRefused');
      expect(await add(await rig.stateOf(2, 'x', 'other'))).toBe('StateRefused');
      expect(await add(await rig.stateOf(2), { ...by, lock: 'j' })).toBe('NotHolder');
      expect(await rig.store.versions.list(rig.workspace)).toHaveLength(1);
    });

    it('keeps 100 final versions [T9.3]', async () => {
      await rig.store.slots.lock(rig.workspace, { id: 'i', info: '{}', user: 'u', mayMend: false });
      for (let serial = 1; serial <= 103; serial += 1)
        await rig.store.versions.addByPerson(
          rig.workspace,
          { lock: 'i', user: 'u' },
          await rig.stateOf(serial),
        );
      const all = await rig.store.versions.list(rig.workspace);
      expect(all.map(({ facts }) => facts.serial)).toEqual(Array.from({ length: 100 }, (_, i) => i + 4));
    });
  });
}
