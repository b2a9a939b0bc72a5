/** Streams content into and out of the store. */
import { createHash, randomBytes } from 'node:crypto';
import { StoreDamaged, type StoreBackend } from './backend.js';
import type { StoreCipher } from './cipher.js';
import type { StoredContent } from './rows.js';

export interface ContentStore {
  /**
   * Stores content. It has no owner until a record refers to it, and is swept if none does within a day.
   *
   * @param accept called with the digest after the source has ended; throws to reject the content
   */
  keep(
    workspace: string,
    source: AsyncIterable<Uint8Array>,
    accept?: (digest: string) => void,
  ): Promise<StoredContent>;
  /**
   * Streams content. Throws StoreDamaged, at the latest at the end of the stream, if it differs from what was stored.
   */
  read(workspace: string, content: StoredContent): AsyncIterable<Buffer>;
  /** Removes content that no record refers to. */
  discard(workspace: string, content: StoredContent): Promise<void>;
}

/** Stores content as encrypted blobs, each under a unique name that starts with its keyed digest. */
export function createContentStore(backend: StoreBackend, cipher: StoreCipher): ContentStore {
  return {
    async keep(workspace, source, accept) {
      const hash = createHash('sha256');
      let bytes = 0;
      let kept: StoredContent | undefined;
      const counted = async function* (): AsyncIterable<Uint8Array> {
        for await (const chunk of source) {
          hash.update(chunk);
          bytes += chunk.length;
          yield chunk;
        }
        const digest = hash.digest('hex');
        accept?.(digest);
        const keyed = await cipher.keyedDigest(workspace, digest);
        // Each blob belongs to one record, so it can be removed with that record without reference counting.
        kept = { digest, bytes, keyed, blob: `${keyed}.${randomBytes(8).toString('hex')}` };
      };
      await backend.putBlob(workspace, cipher.encryptBlob(workspace, counted()), () => kept!.blob);
      return kept!;
    },
    async *read(workspace, { digest, blob }) {
      const hash = createHash('sha256');
      for await (const chunk of cipher.decryptBlob(workspace, backend.getBlob(workspace, blob))) {
        hash.update(chunk);
        yield chunk;
      }
      // Decryption authenticates each chunk. The digest proves that this is the content that the record refers to.
      if (hash.digest('hex') !== digest)
        throw new StoreDamaged(
          `the content ${blob} is authentic but does not match the digest in its record`,
        );
    },
    discard: (workspace, { blob }) => backend.deleteBlob(workspace, blob).catch(() => undefined),
  };
}
