import { randomUUID } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { FREE, reasonOf, runner, textOf, type StoreRig } from './store-rig.js';

/** Operation tests for every store backend. */
export function describeOperations(rig: StoreRig): void {
  describe('operations', () => {
    it('cannot be prepared or started for a finished run, which also gets no slot [T7.1] [T3.4]', async () => {
      const { run, apply, turn } = await rig.preparedApply();
      await rig.store.slots.release(rig.workspace, { run, turn, judge: FREE });
      await rig.store.runs.finish(run);
      const more = { id: `${run}-plan-2`, run, kind: 'plan' as const, spec: {}, hostId: 'h' };
      expect(await reasonOf(rig.store.operations.prepare(more))).toBe('Ended');
      expect(await reasonOf(rig.store.operations.begin(apply, await rig.beginOf()))).toBe('Ended');
      expect(await reasonOf(rig.store.slots.grant(rig.workspace, { run, turn, reconcile: false }))).toBe(
        'Ended',
      );
    });

    it('only move forward: prepared, started, ended; revoked only before the start, lost only after it [T7.1]', async () => {
      const { apply } = await rig.preparedApply();
      const result = { ok: true };
      expect(
        await reasonOf(rig.store.operations.end(apply, { runner: runner(), result, hasBegun: true })),
      ).toBe('BadRequest');
      expect(await reasonOf(rig.store.operations.lose(apply, { proof: {} }))).toBe('BadRequest');
      await rig.store.operations.begin(apply, await rig.beginOf());
      expect(await reasonOf(rig.store.operations.revoke(apply, 'late'))).toBe('Begun');
      expect(
        await reasonOf(rig.store.operations.end(apply, { runner: runner(2), result, hasBegun: true })),
      ).toBe('OtherRunner');
      for (let i = 0; i < 2; i += 1)
        await rig.store.operations.end(apply, { runner: runner(), result, hasBegun: true });
      expect(
        await reasonOf(rig.store.operations.end(apply, { runner: runner(), result: {}, hasBegun: true })),
      ).toBe('Ended');
      await rig.reopen();
      const { operation } = await rig.store.operations.operation(apply);
      expect(operation.record).toMatchObject({ state: 'ended', result });
    });

    it('never start once revoked and never resume once lost, and their runner is notified [T7.1] [T7.5]', async () => {
      const { apply } = await rig.preparedApply();
      await rig.store.operations.revoke(apply, 'cancelled');
      expect(await reasonOf(rig.store.operations.begin(apply, await rig.beginOf()))).toBe('Revoked');
      const { operation } = await rig.store.operations.operation(apply);
      expect(operation.control.interrupt).toEqual({ by: 'revoked', reason: 'cancelled' });

      rig.workspace = randomUUID();
      const lost = (await rig.startedApply()).apply;
      await rig.store.operations.lose(lost, { proof: { kind: 'released' }, release: { reason: 'no host' } });
      expect(
        await reasonOf(rig.store.operations.end(lost, { runner: runner(), result: {}, hasBegun: true })),
      ).toBe('Ended');
      const after = await rig.store.operations.operation(lost);
      expect(after.operation.control.interrupt).toEqual({ by: 'released', reason: 'no host' });
    });

    it('finalize their latest state if they are lost without a result, because later plans must see it [T8.6]', async () => {
      const { run, apply, turn } = await rig.startedApply();
      for (const serial of [1, 2, 3])
        await rig.store.versions.addTemp(rig.workspace, apply, await rig.stateOf(serial));
      await rig.store.operations.lose(apply, { proof: { kind: 'released' } });
      expect(await rig.store.versions.newest(rig.workspace)).toMatchObject({
        kind: 'final',
        facts: { serial: 3 },
      });
      // The host returns after the slot was released. New uploads are late, and the earlier ones remain in effect.
      await rig.store.slots.release(rig.workspace, { run, turn, judge: FREE });
      const late = await rig.store.versions.addTemp(rig.workspace, apply, await rig.stateOf(4));
      expect(late.kind).toBe('late');
      expect((await rig.store.versions.newest(rig.workspace))?.facts.serial).toBe(3);

      rig.workspace = randomUUID();
      const found = (await rig.startedApply()).apply;
      await rig.store.versions.addTemp(rig.workspace, found, await rig.stateOf(1));
      await rig.store.operations.lose(found, { proof: { kind: 'noProcess' }, found: {} });
      expect(await rig.store.versions.newest(rig.workspace)).toBeUndefined();
    });

    it('start idempotently for one nonce, and only one of several concurrent starts wins [T8.2]', async () => {
      const { apply } = await rig.preparedApply();
      const nonces = ['a', 'b', 'c', 'd'];
      const ends = await Promise.all(
        nonces.map(async (nonce) => reasonOf(rig.store.operations.begin(apply, await rig.beginOf(nonce)))),
      );
      expect([...ends].sort()).toEqual(['OtherNonce', 'OtherNonce', 'OtherNonce', 'done']);
      const winner = nonces[ends.indexOf('done')];
      await rig.reopen();
      expect(await reasonOf(rig.store.operations.begin(apply, await rig.beginOf(winner)))).toBe('done');
      expect(await reasonOf(rig.store.operations.begin(apply, await rig.beginOf('e')))).toBe('OtherNonce');
      await rig.store.operations.end(apply, { runner: runner(), result: {}, hasBegun: true });
      const again = await rig.store.operations.begin(apply, await rig.beginOf(winner));
      expect(again.operation.record.state).toBe('ended');
    });

    it('start an apply only with the right permit, slot, turn and state, in an unlocked workspace [T8.2]', async () => {
      const { run, apply, turn } = await rig.preparedApply();
      const begin = async (more: object = {}) =>
        reasonOf(rig.store.operations.begin(apply, { ...(await rig.beginOf()), ...more }));
      expect(await begin({ planDigest: 'e'.repeat(64) })).toBe('NoPermit');
      expect(await begin({ planDigest: undefined })).toBe('NoPermit');
      expect(await begin({ serial: 1 })).toBe('StaleState');
      const object = { namespace: 'n', name: 'w' };
      await rig.store.slots.describe(rig.workspace, { object, locked: { reason: 'a move' } });
      expect(await begin()).toBe('Locked');
      await rig.store.slots.describe(rig.workspace, { object });
      await rig.store.slots.release(rig.workspace, { run, turn, judge: FREE });
      expect(await begin()).toBe('NotHolder');
      await rig.store.slots.grant(rig.workspace, { run, turn, reconcile: false });
      expect(await begin()).toBe('OtherTurn');

      const bare = randomUUID();
      await rig.store.runs.pin(bare, rig.workspace, {});
      const id = `${bare}-apply`;
      await rig.store.operations.prepare({ id, run: bare, kind: 'apply', spec: {}, hostId: 'h' });
      expect(await reasonOf(rig.store.operations.begin(id, await rig.beginOf()))).toBe('NoPermit');
    });

    it('accept output only from their own runner and store repeated output once [T7.3]', async () => {
      const { apply } = await rig.startedApply();
      const sync = (offset: number, text: string, pid = 1) =>
        rig.store.operations.sync(apply, {
          runner: runner(pid),
          step: 'applying',
          moves: [],
          log: { out: { offset, text }, err: undefined },
        });
      expect((await sync(0, 'one\n')).log).toEqual({ out: 4, err: 0 });
      expect((await sync(0, 'one\ntwo\n')).log.out).toBe(8);
      expect((await sync(20, 'too far')).log.out).toBe(8);
      expect((await sync(8, 'ü\n')).log.out).toBe(11);
      expect(await reasonOf(sync(11, 'x', 2))).toBe('OtherRunner');
      await rig.reopen();
      expect(await textOf(rig.store.operations.log(apply, 'out', 0))).toBe('one\ntwo\nü\n');
      expect(await textOf(rig.store.operations.log(apply, 'out', 4))).toBe('two\nü\n');
    });

    it('notify watchers of changes, and a heartbeat is not a change [T7.3]', async () => {
      const { apply } = await rig.startedApply();
      let changes = 0;
      const end = rig.store.onChange(apply, () => {
        changes += 1;
      });
      const sync = (step: string) =>
        rig.store.operations.sync(apply, { runner: runner(), step, moves: [], log: {} });
      await sync('applying');
      const first = await rig.store.operations.operation(apply);
      rig.later(1000);
      await sync('applying');
      const second = await rig.store.operations.operation(apply);
      expect(second.revision).toBe(first.revision);
      expect(second.beat!.at > first.beat!.at).toBe(true);
      await rig.store.operations.control(apply, { interrupt: { by: 'request', reason: 'r' } });
      await rig.store.operations.control(apply, { kill: { reason: 'k' } });
      expect((await sync('applying')).control).toEqual({
        interrupt: { by: 'request', reason: 'r' },
        kill: { reason: 'k' },
      });
      end();
      expect(changes).toBeGreaterThanOrEqual(3);
    });

    it('cannot be killed before they are interrupted [T7.7]', async () => {
      const { apply } = await rig.startedApply();
      expect(await reasonOf(rig.store.operations.control(apply, { kill: { reason: 'k' } }))).toBe(
        'BadRequest',
      );
    });
  });
}
