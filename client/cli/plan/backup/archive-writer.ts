/** Streams a backup archive as a tar file, holding only one entry in memory at a time. */
import { createHash } from 'node:crypto';
import type { Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { pack } from 'tar-stream';
import { BACKUP_FORMAT_VERSION, BACKUP_MANIFEST_FILE } from './manifest.js';
import type { BackupMetadata, BackupEntryRecord, BackupManifest } from './manifest.js';
import type { Encrypt } from './encryption.js';

export interface ArchiveWriter {
  /**
   * Adds objects of one category as a new entry, one JSON line per object.
   *
   * @param category the entry's directory, such as `drplans`
   * @throws any error of the stream, such as a full disk
   */
  add(category: string, objects: readonly unknown[]): Promise<void>;
  /** Adds the manifest and waits until everything is written. */
  finish(metadata: BackupMetadata): Promise<{ manifest: BackupManifest; bytes: number; sha256: string }>;
}

const MODE = 0o600;

/**
 * Starts writing an archive.
 *
 * @param options.time modification time of all entries
 * @param options.keepOpen leaves the stream open at the end, as needed for standard output
 */
export function createArchiveWriter(
  to: Writable,
  { time, keepOpen = false, encrypt }: { time: Date; keepOpen?: boolean; encrypt?: Encrypt | undefined },
): ArchiveWriter {
  const tar = pack();
  const archiveHash = createHash('sha256');
  const entries: BackupEntryRecord[] = [];
  const numbers = new Map<string, number>();
  let bytes = 0;

  async function* content(): AsyncGenerator<Buffer> {
    for await (const chunk of tar as unknown as AsyncIterable<Buffer>) {
      archiveHash.update(chunk);
      bytes += chunk.length;
      yield chunk;
    }
  }
  const written = pipeline(encrypt?.(content()) ?? content(), to, { end: !keepOpen });
  // `written` is awaited in `finish`. An earlier failure rejects the entry that is being written.
  const failed = written.then(() => new Promise<never>(() => undefined));
  failed.catch(() => undefined);

  const writeEntry = (name: string, data: Buffer): Promise<void> =>
    Promise.race([
      failed,
      new Promise<void>((resolve, reject) => {
        tar
          .entry({ name, size: data.length, mode: MODE, mtime: time }, data, (error) => {
            if (error) reject(error);
            else resolve();
          })
          .on('error', reject);
      }),
    ]).catch(async (error: unknown) => {
      // A failed destination also destroys the entry, whose own error can arrive first and hides the cause.
      tar.destroy(error as Error);
      await written;
      throw error;
    });

  return {
    async add(category, objects) {
      const number = (numbers.get(category) ?? 0) + 1;
      numbers.set(category, number);
      const name = `${category}/${String(number).padStart(6, '0')}.ndjson`;
      const data = Buffer.from(objects.map((object) => `${JSON.stringify(object)}\n`).join(''));
      const sha256 = createHash('sha256').update(data).digest('hex');
      await writeEntry(name, data);
      entries.push({ name, bytes: data.length, objects: objects.length, sha256 });
    },
    async finish(metadata) {
      const manifest: BackupManifest = { format: BACKUP_FORMAT_VERSION, ...metadata, entries };
      await writeEntry(BACKUP_MANIFEST_FILE, Buffer.from(`${JSON.stringify(manifest, null, 2)}\n`));
      tar.finalize();
      await written;
      return { manifest, bytes, sha256: archiveHash.digest('hex') };
    },
  };
}
