/** Reads a backup archive. The whole file is verified before any of its content is used. */
import { createHash } from 'node:crypto';
import { open } from 'node:fs/promises';
import type { FileHandle } from 'node:fs/promises';
import { extract } from 'tar-stream';
import { errorMessage } from '../../../../api/core/errors.js';
import type { KubeObject } from '../../../../kube/object.js';
import { MANIFEST, readManifest } from './manifest.js';
import type { EntryRecord, Manifest } from './manifest.js';

/** An archive that was verified to be complete and unmodified. */
export interface Archive {
  manifest: Manifest;
  /** Size of the file. `sha256` is its checksum. */
  bytes: number;
  sha256: string;
  /** Returns the number of objects in a category. */
  count(sort: string): number;
  /**
   * Yields the objects of a category in the order they were written, holding one entry in memory at a time.
   *
   * @throws InvalidArchiveError if the file changed after it was opened
   */
  objects<T extends object = KubeObject>(sort: string): AsyncGenerator<T>;
  close(): Promise<void>;
}

/** The file is not an archive, or is corrupted. The message completes "FILE is not a usable backup: …". */
export class BrokenArchive extends Error {
  override readonly name = 'BrokenArchive';
}

/** Limits the memory that a crafted file can make the CLI allocate. */
const MAX_MANIFEST_BYTES = 256 * 1024 * 1024;
const BLOCK = 512;
const CHUNK = 256 * 1024;

/** An entry as found in the file. */
interface Found {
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
    const { entries, manifest, bytes, sha256 } = await survey(file, onProgress);
    const places = match(entries, manifest);
    const ofSort = (sort: string): EntryRecord[] =>
      manifest.entries.filter(({ name }) => name.startsWith(`${sort}/`));
    return {
      manifest,
      bytes,
      sha256,
      count: (sort) => ofSort(sort).reduce((sum, { objects }) => sum + objects, 0),
      async *objects<T extends object>(sort: string) {
        for (const entry of ofSort(sort)) {
          yield* await readObjects<T>(file, entry, places.get(entry.name) ?? 0);
        }
      },
      close: () => file.close(),
    };
  } catch (error) {
    await file.close();
    throw error;
  }
}

async function survey(
  file: FileHandle,
  onProgress: (bytes: number) => void,
): Promise<{ entries: Found[]; manifest: Manifest; bytes: number; sha256: string }> {
  const whole = createHash('sha256');
  let bytes = 0;
  const tar = extract();
  const feeding = (async () => {
    const buffer = Buffer.alloc(CHUNK);
    for (;;) {
      const { bytesRead } = await file.read(buffer, 0, CHUNK, bytes);
      if (bytesRead === 0) break;
      const chunk = Buffer.from(buffer.subarray(0, bytesRead));
      whole.update(chunk);
      bytes += bytesRead;
      onProgress(bytes);
      if (!tar.write(chunk)) await new Promise<void>((resolve) => tar.once('drain', () => resolve()));
    }
    tar.end(null);
  })();
  feeding.catch((error: unknown) => tar.destroy(error instanceof Error ? error : undefined));

  const entries: Found[] = [];
  let text: Buffer | undefined;
  // Offset of the next entry's header. Names are short, so each header is exactly one block.
  let at = 0;
  try {
    for await (const entry of tar) {
      const { name, size, type } = entry.header;
      if (text !== undefined) throw new BrokenArchive(`it has entries after ${MANIFEST}`);
      if (type !== 'file') throw new BrokenArchive(`entry "${name}" is not a regular file`);
      if (name === MANIFEST && size > MAX_MANIFEST_BYTES)
        throw new BrokenArchive(`its ${MANIFEST} is too large`);
      const hash = createHash('sha256');
      const kept: Buffer[] = [];
      for await (const chunk of entry as unknown as AsyncIterable<Buffer>) {
        hash.update(chunk);
        if (name === MANIFEST) kept.push(chunk);
      }
      if (name === MANIFEST) text = Buffer.concat(kept);
      else entries.push({ name, at: at + BLOCK, bytes: size, sha256: hash.digest('hex') });
      at += BLOCK + Math.ceil(size / BLOCK) * BLOCK;
    }
  } catch (error) {
    if (error instanceof BrokenArchive) throw error;
    throw new BrokenArchive(`it is truncated or is not a tar file (${messageOf(error)})`, { cause: error });
  }
  await feeding;
  if (text === undefined) throw new BrokenArchive(`it is truncated: its last entry, ${MANIFEST}, is missing`);
  let manifest: Manifest;
  try {
    manifest = readManifest(text.toString('utf8'));
  } catch (error) {
    throw new BrokenArchive(messageOf(error), { cause: error });
  }
  return { entries, manifest, bytes, sha256: whole.digest('hex') };
}

/** Verifies that the file has exactly the entries in its manifest, and returns the offset of each. */
function match(found: readonly Found[], { entries }: Manifest): Map<string, number> {
  const byName = new Map(found.map((entry) => [entry.name, entry]));
  const named = new Set(entries.map(({ name }) => name));
  const more = found.find(({ name }) => !named.has(name));
  if (more !== undefined)
    throw new BrokenArchive(`it contains "${more.name}", which is not listed in ${MANIFEST}`);
  if (byName.size !== found.length) throw new BrokenArchive('it contains a duplicate entry');
  for (const { name, bytes, sha256 } of entries) {
    const entry = byName.get(name);
    if (entry === undefined) throw new BrokenArchive(`"${name}" is missing`);
    if (entry.bytes !== bytes || entry.sha256 !== sha256)
      throw new BrokenArchive(`"${name}" was modified: its SHA-256 does not match ${MANIFEST}`);
  }
  return new Map(found.map(({ name, at }) => [name, at]));
}

async function readObjects<T>(file: FileHandle, entry: EntryRecord, at: number): Promise<T[]> {
  const data = Buffer.alloc(entry.bytes);
  const { bytesRead } = await file.read(data, 0, entry.bytes, at);
  const sha256 = createHash('sha256').update(data.subarray(0, bytesRead)).digest('hex');
  if (sha256 !== entry.sha256)
    throw new BrokenArchive(`"${entry.name}" was modified while it was being read`);
  return data
    .toString('utf8')
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => JSON.parse(line) as T);
}

const messageOf = (error: unknown): string => errorMessage(error);
