import { randomBytes, randomUUID } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { HOUR_MS, bytesOf, createStoreKeyring, textOf, type StoreTestEnv } from './store-test-env.js';

/** Content tests for every store backend. */
export function describeContents(env: StoreTestEnv): void {
  describe('contents', () => {
    it('of any size are read back unchanged after the store is reopened [T9.1]', async () => {
      const sizes = [0, 1, 1024 ** 2, 1024 ** 2 + 1, 2 * 1024 ** 2 + 5];
      const all = await Promise.all(
        sizes.map(async (size) => {
          const bytes = randomBytes(size);
          return { bytes, content: await env.store.contents.keep(env.workspace, bytesOf(bytes)) };
        }),
      );
      await env.reopen();
      for (const { bytes, content } of all) {
        const chunks: Uint8Array[] = [];
        for await (const chunk of env.store.contents.read(env.workspace, content)) chunks.push(chunk);
        expect(Buffer.concat(chunks).equals(bytes)).toBe(true);
      }
    });

    it("cannot be read through another workspace or another content's record [T9.1]", async () => {
      const one = await env.store.contents.keep(env.workspace, bytesOf('one'));
      const other = await env.store.contents.keep(env.workspace, bytesOf('two'));
      await expect(
        textOf(env.store.contents.read(env.workspace, { ...one, blob: other.blob })),
      ).rejects.toThrow(/does not match the digest in its record/);
      await expect(textOf(env.store.contents.read(randomUUID(), one))).rejects.toThrow();
    });

    it('are never returned if they were modified [T9.1]', async () => {
      const kept = await env.store.contents.keep(env.workspace, bytesOf('the state'));
      await env.place.damageBlobs();
      await expect(textOf(env.store.contents.read(env.workspace, kept))).rejects.toThrow(/cannot decrypt/);
    });

    it('are not stored if their source fails', async () => {
      const broken = async function* (): AsyncIterable<Uint8Array> {
        yield* bytesOf('half of it');
        throw new Error('cut');
      };
      await expect(env.store.contents.keep(env.workspace, broken())).rejects.toThrow('cut');
      await expect(
        env.store.contents.keep(env.workspace, bytesOf('x'), () => {
          throw new Error('not wanted');
        }),
      ).rejects.toThrow('not wanted');
    });

    it('are deleted after a day only if no record references them [T9.3]', async () => {
      const { apply } = await env.startedApply();
      const named = await env.store.versions.addTemp(env.workspace, apply, await env.stateOf(1));
      await env.store.versions.makeFinal(env.workspace, apply, named.content.digest);
      const orphan = await env.store.contents.keep(env.workspace, bytesOf('orphaned'));
      env.advanceClock(23 * HOUR_MS);
      await env.store.sweep();
      expect(await textOf(env.store.contents.read(env.workspace, orphan))).toBe('orphaned');
      env.advanceClock(2 * HOUR_MS);
      await env.store.sweep();
      await expect(textOf(env.store.contents.read(env.workspace, orphan))).rejects.toThrow(/does not exist/);
      expect(await textOf(env.store.contents.read(env.workspace, named.content))).toBe('state 1');
    });
  });

  describe('keys', () => {
    it('the store does not open if a key that it used is missing or different [T9.1]', async () => {
      await env.stateOf(1);
      await env.store.close();
      env.keyring = await createStoreKeyring({ k2: randomBytes(32) }, 'k2');
      await expect(env.open()).rejects.toThrow(/"k1", which is not in the keyring/);
      env.keyring = await createStoreKeyring({ k1: randomBytes(32) }, 'k1');
      await expect(env.open()).rejects.toThrow(/"k1" differs from the key/);
      env.keyring = await createStoreKeyring({ ...env.keys, k2: randomBytes(32) }, 'k2');
      env.store = await env.open();
      const fresh = await env.stateOf(2);
      expect(fresh.content.keyed).toMatch(/^k2:/);
    });
  });
}
