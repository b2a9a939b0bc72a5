import { randomBytes, randomUUID } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { HOUR_MS, bytesOf, ringOf, textOf, type StoreRig } from './store-rig.js';

/** What a store does with contents, wherever it is. */
export function describeContents(rig: StoreRig): void {
  describe('contents', () => {
    it('come back as they were, whatever their size, after it was opened anew [T9.1]', async () => {
      const sizes = [0, 1, 1024 ** 2, 1024 ** 2 + 1, 2 * 1024 ** 2 + 5];
      const all = await Promise.all(
        sizes.map(async (size) => {
          const bytes = randomBytes(size);
          return { bytes, content: await rig.store.contents.keep(rig.workspace, bytesOf(bytes)) };
        }),
      );
      await rig.reopen();
      for (const { bytes, content } of all) {
        const chunks: Uint8Array[] = [];
        for await (const chunk of rig.store.contents.read(rig.workspace, content)) chunks.push(chunk);
        expect(Buffer.concat(chunks).equals(bytes)).toBe(true);
      }
    });

    it('of another workspace, or under the row of another content, do not open [T9.1]', async () => {
      const one = await rig.store.contents.keep(rig.workspace, bytesOf('one'));
      const other = await rig.store.contents.keep(rig.workspace, bytesOf('two'));
      await expect(
        textOf(rig.store.contents.read(rig.workspace, { ...one, blob: other.blob })),
      ).rejects.toThrow(/another one than its row says/);
      await expect(textOf(rig.store.contents.read(randomUUID(), one))).rejects.toThrow();
    });

    it('that were changed are never given out [T9.1]', async () => {
      const kept = await rig.store.contents.keep(rig.workspace, bytesOf('the state'));
      await rig.place.damageBlobs();
      await expect(textOf(rig.store.contents.read(rig.workspace, kept))).rejects.toThrow(/does not open/);
    });

    it('whose source breaks off leave nothing', async () => {
      const broken = async function* (): AsyncIterable<Uint8Array> {
        yield* bytesOf('half of it');
        throw new Error('cut');
      };
      await expect(rig.store.contents.keep(rig.workspace, broken())).rejects.toThrow('cut');
      await expect(
        rig.store.contents.keep(rig.workspace, bytesOf('x'), () => {
          throw new Error('not wanted');
        }),
      ).rejects.toThrow('not wanted');
    });

    it('that no row names go after a day, and others stay [T9.3]', async () => {
      const { apply } = await rig.startedApply();
      const named = await rig.store.versions.addTemp(rig.workspace, apply, await rig.stateOf(1));
      await rig.store.versions.makeFinal(rig.workspace, apply, named.content.digest);
      const orphan = await rig.store.contents.keep(rig.workspace, bytesOf('nobody’s'));
      rig.later(23 * HOUR_MS);
      await rig.store.sweep();
      expect(await textOf(rig.store.contents.read(rig.workspace, orphan))).toBe('nobody’s');
      rig.later(2 * HOUR_MS);
      await rig.store.sweep();
      await expect(textOf(rig.store.contents.read(rig.workspace, orphan))).rejects.toThrow(/is not there/);
      expect(await textOf(rig.store.contents.read(rig.workspace, named.content))).toBe('state 1');
    });
  });

  describe('keys', () => {
    it('a ring that lacks a key that was used, or has another of its name, opens nothing [T9.1]', async () => {
      await rig.stateOf(1);
      await rig.store.close();
      rig.ring = await ringOf({ k2: randomBytes(32) }, 'k2');
      await expect(rig.open()).rejects.toThrow(/"k1", which is not in the ring/);
      rig.ring = await ringOf({ k1: randomBytes(32) }, 'k1');
      await expect(rig.open()).rejects.toThrow(/"k1" is another one/);
      rig.ring = await ringOf({ ...rig.keys, k2: randomBytes(32) }, 'k2');
      rig.store = await rig.open();
      const fresh = await rig.stateOf(2);
      expect(fresh.content.keyed).toMatch(/^k2:/);
    });
  });
}
