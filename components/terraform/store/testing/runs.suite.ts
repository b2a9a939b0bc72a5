import { randomUUID } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { HOUR_MS, bytesOf, reasonOf, textOf, type StoreRig } from './store-rig.js';

/** Run tests for every store backend. */
export function describeRuns(rig: StoreRig): void {
  describe('runs', () => {
    it('permanently keep the first pin, permit and artifacts that are written [T5.1] [T6.5]', async () => {
      const run = randomUUID();
      expect(await reasonOf(rig.store.runs.pinOf(run))).toBe('UnknownRun');
      await rig.store.runs.pin(run, rig.workspace, { first: true });
      expect(await rig.store.runs.pin(run, rig.workspace, { first: false })).toMatchObject({
        pin: { first: true },
      });
      expect(await reasonOf(rig.store.runs.pin(run, randomUUID(), {}))).toBe('BadRequest');
      const said = await Promise.all(
        ['a', 'b'].map((planDigest) => rig.store.runs.putOnce(run, 'permit', { planDigest })),
      );
      expect(said[0]).toEqual(said[1]);
      const keep = (text: string) => rig.store.contents.keep(rig.workspace, bytesOf(text));
      const stored = await rig.store.runs.putArtefact(run, 'planFile', await keep('plan'));
      expect(await rig.store.runs.putArtefact(run, 'planFile', await keep('plan'))).toEqual(stored);
      expect(await reasonOf(rig.store.runs.putArtefact(run, 'planFile', await keep('other')))).toBe(
        'OtherDigest',
      );
      expect(await textOf(rig.store.contents.read(rig.workspace, stored))).toBe('plan');
      await rig.reopen();
      expect(await rig.store.runs.artefacts(run)).toEqual([stored]);
    });

    it("are deleted seven days after they finish, except for the last apply's artifacts, and cannot be pinned again [T5.1]", async () => {
      const plain = randomUUID();
      await rig.store.runs.pin(plain, rig.workspace, {});
      await rig.store.runs.putArtefact(
        plain,
        'archive',
        await rig.store.contents.keep(rig.workspace, bytesOf('a')),
      );
      const { run: applied } = await rig.startedApply();
      const kept = await rig.store.contents.keep(rig.workspace, bytesOf('b'));
      await rig.store.runs.putArtefact(applied, 'planLockFile', kept);
      for (const run of [plain, applied]) await rig.store.runs.finish(run);
      rig.later(7 * 24 * HOUR_MS - 1);
      await rig.store.sweep();
      expect(await rig.store.runs.artefacts(plain)).toHaveLength(1);
      rig.later(2);
      await rig.store.sweep();
      expect(await reasonOf(rig.store.runs.pinOf(plain))).toBe('UnknownRun');
      expect(await reasonOf(rig.store.runs.pin(plain, rig.workspace, {}))).toBe('UnknownRun');
      expect(await textOf(rig.store.contents.read(rig.workspace, kept))).toBe('b');
    });
  });
}
