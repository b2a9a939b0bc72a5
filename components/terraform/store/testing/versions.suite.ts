import { describe, expect, it } from 'vitest';
import type { NewState } from '../versions.js';
import { FREE, HOUR_MS, reasonOf, textOf, type StoreTestEnv } from './store-test-env.js';

/** State version tests for every store backend. */
export function describeVersions(env: StoreTestEnv): void {
  describe('versions', () => {
    it('finalizes a version once and reads it back, and keeps the latest three for a day [T8.4] [T8.6] [T9.3]', async () => {
      const { apply } = await env.startedApply();
      for (const serial of [1, 2, 3, 4, 5])
        await env.store.versions.addTemp(env.workspace, apply, await env.stateOf(serial));
      const digest = (await env.store.versions.list(env.workspace)).at(-1)!.content.digest;
      for (let i = 0; i < 2; i += 1)
        expect(await env.store.versions.makeFinal(env.workspace, apply, digest)).toMatchObject({
          kind: 'final',
        });
      expect(await reasonOf(env.store.versions.makeFinal(env.workspace, apply, '0'.repeat(64)))).toBe(
        'NotStored',
      );
      await env.reopen();
      const newest = await env.store.versions.newest(env.workspace);
      expect(newest).toMatchObject({ facts: { serial: 5 }, turn: 1, by: { operation: apply } });
      expect(await textOf(env.store.versions.read(env.workspace, newest!))).toBe('state 5');
      const all = await env.store.versions.list(env.workspace);
      expect(all.map(({ facts, kind }) => `${kind} ${facts.serial}`)).toEqual([
        'temp 3',
        'temp 4',
        'final 5',
      ]);
      env.advanceClock(24 * HOUR_MS + 1);
      await env.store.sweep();
      expect(await env.store.versions.list(env.workspace)).toHaveLength(1);
      expect(await textOf(env.store.versions.read(env.workspace, newest!))).toBe('state 5');
    });

    it('rejects a different lineage or a lower serial, and stores identical bytes as one version [T8.4]', async () => {
      const { apply } = await env.startedApply();
      const { content } = await env.store.versions.addTemp(env.workspace, apply, await env.stateOf(3));
      await env.store.versions.addTemp(env.workspace, apply, await env.stateOf(3));
      await env.store.versions.makeFinal(env.workspace, apply, content.digest);
      const add = async (state: NewState) =>
        reasonOf(env.store.versions.addTemp(env.workspace, apply, state));
      expect(await add(await env.stateOf(4, 'x', 'other'))).toBe('StateRefused');
      expect(await add(await env.stateOf(2))).toBe('StateRefused');
      expect(await env.store.versions.list(env.workspace)).toHaveLength(1);
    });

    it('rejects a state from a plan or from an apply that has not started [T8.4]', async () => {
      const { run, apply } = await env.preparedApply();
      expect(await reasonOf(env.store.versions.addTemp(env.workspace, apply, await env.stateOf(1)))).toBe(
        'BadRequest',
      );
      const plan = `${run}-plan-1`;
      expect(await reasonOf(env.store.versions.addTemp(env.workspace, plan, await env.stateOf(1)))).toBe(
        'BadRequest',
      );
    });

    it('keeps a late state from a released operation for 30 days, but never as the latest [T7.5]', async () => {
      const { apply, turn } = await env.startedApply();
      const first = await env.store.versions.addTemp(env.workspace, apply, await env.stateOf(1));
      await env.store.versions.makeFinal(env.workspace, apply, first.content.digest);
      await env.store.slots.free(env.workspace, { turn, decide: FREE });
      const late = await env.store.versions.addTemp(env.workspace, apply, await env.stateOf(2));
      expect(late.kind).toBe('late');
      expect(await env.store.versions.makeFinal(env.workspace, apply, late.content.digest)).toMatchObject({
        kind: 'late',
      });
      expect(await env.store.versions.newest(env.workspace)).toMatchObject({ facts: { serial: 1 } });
      env.advanceClock(29 * 24 * HOUR_MS);
      await env.store.sweep();
      expect(await textOf(env.store.versions.read(env.workspace, late))).toBe('state 2');
      env.advanceClock(2 * 24 * HOUR_MS);
      await env.store.sweep();
      expect(await env.store.versions.list(env.workspace)).toHaveLength(1);
    });

    it("accepts a user's state only under the lock, with a higher serial or identical bytes [T9.2]", async () => {
      const by = { lock: 'i', user: 'u' };
      const add = async (state: NewState, how = by) =>
        reasonOf(env.store.versions.addByUser(env.workspace, how, state));
      expect(await add(await env.stateOf(1))).toBe('NotHolder');
      await env.store.slots.lock(env.workspace, { id: 'i', info: '{}', user: 'u', mayRepair: false });
      expect(await add(await env.stateOf(1))).toBe('done');
      expect(await add(await env.stateOf(1))).toBe('done');
      expect(await add(await env.stateOf(1, 'other bytes'))).toBe('StateRefused');
      expect(await add(await env.stateOf(0))).toBe('StateRefused');
      expect(await add(await env.stateOf(2, 'x', 'other'))).toBe('StateRefused');
      expect(await add(await env.stateOf(2), { ...by, lock: 'j' })).toBe('NotHolder');
      expect(await env.store.versions.list(env.workspace)).toHaveLength(1);
    });

    it('keeps 100 final versions [T9.3]', async () => {
      await env.store.slots.lock(env.workspace, { id: 'i', info: '{}', user: 'u', mayRepair: false });
      for (let serial = 1; serial <= 103; serial += 1)
        await env.store.versions.addByUser(
          env.workspace,
          { lock: 'i', user: 'u' },
          await env.stateOf(serial),
        );
      const all = await env.store.versions.list(env.workspace);
      expect(all.map(({ facts }) => facts.serial)).toEqual(Array.from({ length: 100 }, (_, i) => i + 4));
    });
  });
}
