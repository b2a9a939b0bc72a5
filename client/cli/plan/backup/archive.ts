/** Reads a backup archive. The whole file is verified before any of its content is used. */
import { createHash } from 'node:crypto';
import { open } from 'node:fs/promises';
import type { FileHandle } from 'node:fs/promises';
import { extract } from 'tar-stream';
import { errorMessage } from '../../../../api/core/errors.js';
import type { KubeObject } from '../../../../kube/object.js';
import { BACKUP_MANIFEST_FILE, parseBackupManifest } from './manifest.js';
import type { BackupEntryRecord, BackupManifest } from './manifest.js';

/** An archive that was verified to be complete and unmodified. */
export interface Archive {
  manifest: BackupManifest;
  /** Size of the file. `sha256` is its checksum. */
  bytes: number;
  sha256: string;
  /** Returns the number of objects in a category. */
  count(category: string): number;
  /**
   * Yields the objects of a category in the order they were written, holding one entry in memory at a time.
   *
   * @throws InvalidArchiveError if the file changed after it was opened
   */
  objects<T extends object = KubeObject>(category: string): AsyncGenerator<T>;
  close(): Promise<void>;
}

const AGE_HEADER = 'age-encryption.org/';

/** The file is not an archive, or is corrupted. The message completes "FILE is not a usable backup: …". */
export class InvalidArchiveError extends Error {
  override readonly name = 'BrokenArchive';
}

/** Limits the memory that a crafted file can make the CLI allocate. */
const MAX_MANIFEST_BYTES = 256 * 1024 * 1024;
const BLOCK = 512;
const CHUNK = 256 * 1024;

/** An entry as found in the file. */
interface ScannedEntry {
  name: string;
  /** Byte offset of its content. */
  at: number;
  bytes: number;
  sha256: string;
}

/**
 * Opens an archive and verifies it against its manifest.
 *
 * @param onProgress called periodically with the number of bytes read
 * @throws InvalidArchiveError if the file is truncated, modified or not an archive
 * @throws a file system error if the file cannot be read
 */
export async function openArchive(
  path: string,
  onProgress: (bytes: number) => void = () => undefined,
): Promise<Archive> {
  const file = await open(path, 'r');
  try {
    const { buffer: start } = await file.read(Buffer.alloc(AGE_HEADER.length), 0, AGE_HEADER.length, 0);
    if (start.toString() === AGE_HEADER)
      throw new InvalidArchiveError('it is encrypted; decrypt it first with "age --decrypt -i KEY_FILE"');
    const { entries, manifest, bytes, sha256 } = await scanArchive(file, onProgress);
    const offsets = verifyEntries(entries, manifest);
    const entriesIn = (category: string): BackupEntryRecord[] =>
      manifest.entries.filter(({ name }) => name.startsWith(`${category}/`));
    return {
      manifest,
      bytes,
      sha256,
      count: (category) => entriesIn(category).reduce((sum, { objects }) => sum + objects, 0),
      async *objects<T extends object>(category: string) {
        for (const entry of entriesIn(category)) {
          yield* await readObjects<T>(file, entry, offsets.get(entry.name) ?? 0);
        }
      },
      close: () => file.close(),
    };
  } catch (error) {
    await file.close();
    throw error;
  }
}

async function scanArchive(
  file: FileHandle,
  onProgress: (bytes: number) => void,
): Promise<{ entries: ScannedEntry[]; manifest: BackupManifest; bytes: number; sha256: string }> {
  const archiveHash = createHash('sha256');
  let bytes = 0;
  const tar = extract();
  const feeding = (async () => {
    const buffer = Buffer.alloc(CHUNK);
    for (;;) {
      const { bytesRead } = await file.read(buffer, 0, CHUNK, bytes);
      if (bytesRead === 0) break;
      const chunk = Buffer.from(buffer.subarray(0, bytesRead));
      archiveHash.update(chunk);
      bytes += bytesRead;
      onProgress(bytes);
      if (!tar.write(chunk)) await new Promise<void>((resolve) => tar.once('drain', () => resolve()));
    }
    tar.end(null);
  })();
  feeding.catch((error: unknown) => tar.destroy(error instanceof Error ? error : undefined));

  const entries: ScannedEntry[] = [];
  let text: Buffer | undefined;
  // Offset of the next entry's header. Names are short, so each header is exactly one block.
  let at = 0;
  try {
    for await (const entry of tar) {
      const { name, size, type } = entry.header;
      if (text !== undefined) throw new InvalidArchiveError(`it has entries after ${BACKUP_MANIFEST_FILE}`);
      if (type !== 'file') throw new InvalidArchiveError(`entry "${name}" is not a regular file`);
      if (name === BACKUP_MANIFEST_FILE && size > MAX_MANIFEST_BYTES)
        throw new InvalidArchiveError(`its ${BACKUP_MANIFEST_FILE} is too large`);
      const hash = createHash('sha256');
      const chunks: Buffer[] = [];
      for await (const chunk of entry as unknown as AsyncIterable<Buffer>) {
        hash.update(chunk);
        if (name === BACKUP_MANIFEST_FILE) chunks.push(chunk);
      }
      if (name === BACKUP_MANIFEST_FILE) text = Buffer.concat(chunks);
      else entries.push({ name, at: at + BLOCK, bytes: size, sha256: hash.digest('hex') });
      at += BLOCK + Math.ceil(size / BLOCK) * BLOCK;
    }
  } catch (error) {
    if (error instanceof InvalidArchiveError) throw error;
    throw new InvalidArchiveError(`it is truncated or is not a tar file (${errorMessage(error)})`, {
      cause: error,
    });
  }
  await feeding;
  if (text === undefined)
    throw new InvalidArchiveError(`it is truncated: its last entry, ${BACKUP_MANIFEST_FILE}, is missing`);
  let manifest: BackupManifest;
  try {
    manifest = parseBackupManifest(text.toString('utf8'));
  } catch (error) {
    throw new InvalidArchiveError(errorMessage(error), { cause: error });
  }
  return { entries, manifest, bytes, sha256: archiveHash.digest('hex') };
}

/** Verifies that the file has exactly the entries in its manifest, and returns the offset of each. */
function verifyEntries(found: readonly ScannedEntry[], { entries }: BackupManifest): Map<string, number> {
  const byName = new Map(found.map((entry) => [entry.name, entry]));
  const listed = new Set(entries.map(({ name }) => name));
  const unlisted = found.find(({ name }) => !listed.has(name));
  if (unlisted !== undefined)
    throw new InvalidArchiveError(
      `it contains "${unlisted.name}", which is not listed in ${BACKUP_MANIFEST_FILE}`,
    );
  if (byName.size !== found.length) throw new InvalidArchiveError('it contains a duplicate entry');
  for (const { name, bytes, sha256 } of entries) {
    const entry = byName.get(name);
    if (entry === undefined) throw new InvalidArchiveError(`"${name}" is missing`);
    if (entry.bytes !== bytes || entry.sha256 !== sha256)
      throw new InvalidArchiveError(
        `"${name}" was modified: its SHA-256 does not match ${BACKUP_MANIFEST_FILE}`,
      );
  }
  return new Map(found.map(({ name, at }) => [name, at]));
}

async function readObjects<T>(file: FileHandle, entry: BackupEntryRecord, at: number): Promise<T[]> {
  const data = Buffer.alloc(entry.bytes);
  const { bytesRead } = await file.read(data, 0, entry.bytes, at);
  const sha256 = createHash('sha256').update(data.subarray(0, bytesRead)).digest('hex');
  if (sha256 !== entry.sha256)
    throw new InvalidArchiveError(`"${entry.name}" was modified while it was being read`);
  return data
    .toString('utf8')
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => JSON.parse(line) as T);
}
