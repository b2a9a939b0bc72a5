import { randomBytes, randomUUID } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { HOUR_MS, bytesOf, ringOf, textOf, type StoreRig } from './store-rig.js';

/** Content tests for every store backend. */
export function describeContents(rig: StoreRig): void {
  describe('contents', () => {
    it('of any size are read back unchanged after the store is reopened [T9.1]', async () => {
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

    it("cannot be read through another workspace or another content's record [T9.1]", async () => {
      const one = await rig.store.contents.keep(rig.workspace, bytesOf('one'));
      const other = await rig.store.contents.keep(rig.workspace, bytesOf('two'));
      await expect(
        textOf(rig.store.contents.read(rig.workspace, { ...one, blob: other.blob })),
      ).rejects.toThrow(/does not match the digest in its record/);
      await expect(textOf(rig.store.contents.read(randomUUID(), one))).rejects.toThrow();
    });

    it('are never returned if they were modified [T9.1]', async () => {
      const kept = await rig.store.contents.keep(rig.workspace, bytesOf('the state'));
      await rig.place.damageBlobs();
      await expect(textOf(rig.store.contents.read(rig.workspace, kept))).rejects.toThrow(/cannot decrypt/);
    });

    it('are not stored if their source fails', async () => {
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

    it('are deleted after a day only if no record references them [T9.3]', async () => {
      const { apply } = await rig.startedApply();
      const named = await rig.store.versions.addTemp(rig.workspace, apply, await rig.stateOf(1));
      await rig.store.versions.makeFinal(rig.workspace, apply, named.content.digest);
      const orphan = await rig.store.contents.keep(rig.workspace, bytesOf('nobody’s'));
      rig.later(23 * HOUR_MS);
      await rig.store.sweep();
      expect(await textOf(rig.store.contents.read(rig.workspace, orphan))).toBe('nobody’s');
      rig.later(2 * HOUR_MS);
      await rig.store.sweep();
      await expect(textOf(rig.store.contents.read(rig.workspace, orphan))).rejects.toThrow(/does not exist/);
      expect(await textOf(rig.store.contents.read(rig.workspace, named.content))).toBe('state 1');
    });
  });

  describe('keys', () => {
    it('the store does not open if a key that it used is missing or different [T9.1]', async () => {
      await rig.stateOf(1);
      await rig.store.close();
      rig.ring = await ringOf({ k2: randomBytes(32) }, 'k2');
      await expect(rig.open()).rejects.toThrow(/"k1", which is not in the keyring/);
      rig.ring = await ringOf({ k1: randomBytes(32) }, 'k1');
      await expect(rig.open()).rejects.toThrow(/"k1" differs from the key/);
      rig.ring = await ringOf({ ...rig.keys, k2: randomBytes(32) }, 'k2');
      rig.store = await rig.open();
      const fresh = await rig.stateOf(2);
      expect(fresh.content.keyed).toMatch(/^k2:/);
    });
  });
}
