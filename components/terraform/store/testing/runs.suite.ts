import { randomUUID } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { HOUR_MS, bytesOf, reasonOf, textOf, type StoreTestEnv } from './store-test-env.js';

/** Run tests for every store backend. */
export function describeRuns(env: StoreTestEnv): void {
  describe('runs', () => {
    it('permanently keep the first pin, permit and artifacts that are written [T5.1] [T6.5]', async () => {
      const run = randomUUID();
      expect(await reasonOf(env.store.runs.pinOf(run))).toBe('UnknownRun');
      await env.store.runs.pin(run, env.workspace, { first: true });
      expect(await env.store.runs.pin(run, env.workspace, { first: false })).toMatchObject({
        pin: { first: true },
      });
      expect(await reasonOf(env.store.runs.pin(run, randomUUID(), {}))).toBe('BadRequest');
      const permits = await Promise.all(
        ['a', 'b'].map((planDigest) => env.store.runs.putOnce(run, 'permit', { planDigest })),
      );
      expect(permits[0]).toEqual(permits[1]);
      const keep = (text: string) => env.store.contents.keep(env.workspace, bytesOf(text));
      const stored = await env.store.runs.putArtefact(run, 'planFile', await keep('plan'));
      expect(await env.store.runs.putArtefact(run, 'planFile', await keep('plan'))).toEqual(stored);
      expect(await reasonOf(env.store.runs.putArtefact(run, 'planFile', await keep('other')))).toBe(
        'OtherDigest',
      );
      expect(await textOf(env.store.contents.read(env.workspace, stored))).toBe('plan');
      await env.reopen();
      expect(await env.store.runs.artefacts(run)).toEqual([stored]);
    });

    it("are deleted seven days after they finish, except for the last apply's artifacts, and cannot be pinned again [T5.1]", async () => {
      const plain = randomUUID();
      await env.store.runs.pin(plain, env.workspace, {});
      await env.store.runs.putArtefact(
        plain,
        'archive',
        await env.store.contents.keep(env.workspace, bytesOf('a')),
      );
      const { run: applied } = await env.startedApply();
      const kept = await env.store.contents.keep(env.workspace, bytesOf('b'));
      await env.store.runs.putArtefact(applied, 'planLockFile', kept);
      for (const run of [plain, applied]) await env.store.runs.finish(run);
      env.advanceClock(7 * 24 * HOUR_MS - 1);
      await env.store.sweep();
      expect(await env.store.runs.artefacts(plain)).toHaveLength(1);
      env.advanceClock(2);
      await env.store.sweep();
      expect(await reasonOf(env.store.runs.pinOf(plain))).toBe('UnknownRun');
      expect(await reasonOf(env.store.runs.pin(plain, env.workspace, {}))).toBe('UnknownRun');
      expect(await textOf(env.store.contents.read(env.workspace, kept))).toBe('b');
    });
  });
}
