import { randomUUID } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { FREE, reasonOf, runner, textOf, type StoreTestEnv } from './store-test-env.js';

/** Operation tests for every store backend. */
export function describeOperations(env: StoreTestEnv): void {
  describe('operations', () => {
    it('cannot be prepared or started for a finished run, which also gets no slot [T7.1] [T3.4]', async () => {
      const { run, apply, turn } = await env.preparedApply();
      await env.store.slots.release(env.workspace, { run, turn, decide: FREE });
      await env.store.runs.finish(run);
      const more = { id: `${run}-plan-2`, run, kind: 'plan' as const, spec: {}, hostId: 'h' };
      expect(await reasonOf(env.store.operations.prepare(more))).toBe('Ended');
      expect(await reasonOf(env.store.operations.begin(apply, await env.beginOf()))).toBe('Ended');
      expect(await reasonOf(env.store.slots.grant(env.workspace, { run, turn, reconcile: false }))).toBe(
        'Ended',
      );
    });

    it('only move forward: prepared, started, ended; revoked only before the start, lost only after it [T7.1]', async () => {
      const { apply } = await env.preparedApply();
      const result = { ok: true };
      expect(
        await reasonOf(env.store.operations.end(apply, { runner: runner(), result, hasBegun: true })),
      ).toBe('BadRequest');
      expect(await reasonOf(env.store.operations.lose(apply, { proof: {} }))).toBe('BadRequest');
      await env.store.operations.begin(apply, await env.beginOf());
      expect(await reasonOf(env.store.operations.revoke(apply, 'late'))).toBe('Begun');
      expect(
        await reasonOf(env.store.operations.end(apply, { runner: runner(2), result, hasBegun: true })),
      ).toBe('OtherRunner');
      for (let i = 0; i < 2; i += 1)
        await env.store.operations.end(apply, { runner: runner(), result, hasBegun: true });
      expect(
        await reasonOf(env.store.operations.end(apply, { runner: runner(), result: {}, hasBegun: true })),
      ).toBe('Ended');
      await env.reopen();
      const { operation } = await env.store.operations.operation(apply);
      expect(operation.record).toMatchObject({ state: 'ended', result });
    });

    it('never start once revoked and never resume once lost, and their runner is notified [T7.1] [T7.5]', async () => {
      const { apply } = await env.preparedApply();
      await env.store.operations.revoke(apply, 'cancelled');
      expect(await reasonOf(env.store.operations.begin(apply, await env.beginOf()))).toBe('Revoked');
      const { operation } = await env.store.operations.operation(apply);
      expect(operation.control.interrupt).toEqual({ by: 'revoked', reason: 'cancelled' });

      env.workspace = randomUUID();
      const lost = (await env.startedApply()).apply;
      await env.store.operations.lose(lost, { proof: { kind: 'released' }, release: { reason: 'no host' } });
      expect(
        await reasonOf(env.store.operations.end(lost, { runner: runner(), result: {}, hasBegun: true })),
      ).toBe('Ended');
      const after = await env.store.operations.operation(lost);
      expect(after.operation.control.interrupt).toEqual({ by: 'released', reason: 'no host' });
    });

    it('finalize their latest state if they are lost without a result, because later plans must see it [T8.6]', async () => {
      const { run, apply, turn } = await env.startedApply();
      for (const serial of [1, 2, 3])
        await env.store.versions.addTemp(env.workspace, apply, await env.stateOf(serial));
      await env.store.operations.lose(apply, { proof: { kind: 'released' } });
      expect(await env.store.versions.newest(env.workspace)).toMatchObject({
        kind: 'final',
        facts: { serial: 3 },
      });
      // The host returns after the slot was released. New uploads are late, and the earlier ones remain in effect.
      await env.store.slots.release(env.workspace, { run, turn, decide: FREE });
      const late = await env.store.versions.addTemp(env.workspace, apply, await env.stateOf(4));
      expect(late.kind).toBe('late');
      expect((await env.store.versions.newest(env.workspace))?.facts.serial).toBe(3);
    });

    it('finalize their latest state if the recovered result comes without one [T8.6]', async () => {
      const { apply } = await env.startedApply();
      await env.store.versions.addTemp(env.workspace, apply, await env.stateOf(1));
      await env.store.operations.lose(apply, { proof: { kind: 'noProcess' }, found: {} });
      expect((await env.store.versions.newest(env.workspace))?.facts.serial).toBe(1);
    });

    it.each([1, 2])('keep the later of two states if serial %i was recovered [T8.6]', async (serial) => {
      const { apply } = await env.startedApply();
      const add = async (each: number) =>
        env.store.versions.addTemp(env.workspace, apply, await env.stateOf(each));
      const stored = [await add(1), await add(2)];
      await env.store.versions.makeFinal(env.workspace, apply, stored[serial - 1]!.content.digest);
      await env.store.operations.lose(apply, { proof: { kind: 'noProcess' }, found: {} });
      expect((await env.store.versions.newest(env.workspace))?.facts.serial).toBe(2);
    });

    it('start idempotently for one nonce, and only one of several concurrent starts wins [T8.2]', async () => {
      const { apply } = await env.preparedApply();
      const nonces = ['a', 'b', 'c', 'd'];
      const ends = await Promise.all(
        nonces.map(async (nonce) => reasonOf(env.store.operations.begin(apply, await env.beginOf(nonce)))),
      );
      expect([...ends].sort()).toEqual(['OtherNonce', 'OtherNonce', 'OtherNonce', 'done']);
      const winner = nonces[ends.indexOf('done')];
      await env.reopen();
      expect(await reasonOf(env.store.operations.begin(apply, await env.beginOf(winner)))).toBe('done');
      expect(await reasonOf(env.store.operations.begin(apply, await env.beginOf('e')))).toBe('OtherNonce');
      await env.store.operations.end(apply, { runner: runner(), result: {}, hasBegun: true });
      const again = await env.store.operations.begin(apply, await env.beginOf(winner));
      expect(again.operation.record.state).toBe('ended');
    });

    it('start an apply only with the right permit, slot, turn and state, in an unlocked workspace [T8.2]', async () => {
      const { run, apply, turn } = await env.preparedApply();
      const begin = async (more: object = {}) =>
        reasonOf(env.store.operations.begin(apply, { ...(await env.beginOf()), ...more }));
      expect(await begin({ planDigest: 'e'.repeat(64) })).toBe('NoPermit');
      expect(await begin({ planDigest: undefined })).toBe('NoPermit');
      expect(await begin({ serial: 1 })).toBe('StaleState');
      const object = { namespace: 'n', name: 'w' };
      await env.store.slots.describe(env.workspace, { object, locked: { reason: 'a move' } });
      expect(await begin()).toBe('Locked');
      await env.store.slots.describe(env.workspace, { object });
      await env.store.slots.release(env.workspace, { run, turn, decide: FREE });
      expect(await begin()).toBe('NotHolder');
      await env.store.slots.grant(env.workspace, { run, turn, reconcile: false });
      expect(await begin()).toBe('OtherTurn');

      const bare = randomUUID();
      await env.store.runs.pin(bare, env.workspace, {});
      const id = `${bare}-apply`;
      await env.store.operations.prepare({ id, run: bare, kind: 'apply', spec: {}, hostId: 'h' });
      expect(await reasonOf(env.store.operations.begin(id, await env.beginOf()))).toBe('NoPermit');
    });

    it('accept output only from their own runner and store repeated output once [T7.3]', async () => {
      const { apply } = await env.startedApply();
      const sync = (offset: number, text: string, pid = 1) =>
        env.store.operations.sync(apply, {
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
      await env.reopen();
      expect(await textOf(env.store.operations.log(apply, 'out', 0))).toBe('one\ntwo\nü\n');
      expect(await textOf(env.store.operations.log(apply, 'out', 4))).toBe('two\nü\n');
    });

    it('notify watchers of changes, and a heartbeat is not a change [T7.3]', async () => {
      const { apply } = await env.startedApply();
      let changes = 0;
      const end = env.store.onChange(apply, () => {
        changes += 1;
      });
      const sync = (step: string) =>
        env.store.operations.sync(apply, { runner: runner(), step, moves: [], log: {} });
      await sync('applying');
      const first = await env.store.operations.operation(apply);
      env.advanceClock(1000);
      await sync('applying');
      const second = await env.store.operations.operation(apply);
      expect(second.revision).toBe(first.revision);
      expect(second.beat!.at > first.beat!.at).toBe(true);
      await env.store.operations.control(apply, { interrupt: { by: 'request', reason: 'r' } });
      await env.store.operations.control(apply, { kill: { reason: 'k' } });
      expect((await sync('applying')).control).toEqual({
        interrupt: { by: 'request', reason: 'r' },
        kill: { reason: 'k' },
      });
      end();
      expect(changes).toBeGreaterThanOrEqual(3);
    });

    it('cannot be killed before they are interrupted [T7.7]', async () => {
      const { apply } = await env.startedApply();
      expect(await reasonOf(env.store.operations.control(apply, { kill: { reason: 'k' } }))).toBe(
        'BadRequest',
      );
    });
  });
}
