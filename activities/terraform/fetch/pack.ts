/** Packs a configuration reproducibly: the same files always produce the same bytes (T5.1). */
import { createWriteStream } from 'node:fs';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { pack } from 'tar-stream';
import { checkArchive } from '../../../api/terraform/source/archive.js';
import { PRIVATE_FILE } from '../../../runtime/terraform/durable-files.js';
import { throwIfRefusal } from '../../../shared/terraform/operation/refused.js';
import { queueTarEntry } from '../../../runtime/tar-entry.js';
import type { SourceEntry } from './source.js';

/**
 * Validates the entries and writes them to a sorted archive.
 *
 * @throws OperationRefused `InvalidArchive`
 */
export async function packArchive(entries: readonly SourceEntry[], file: string): Promise<void> {
  const checked = throwIfRefusal(checkArchive(entries.map((entry) => ({ size: 0, ...entry }))));
  const kept = checked.entries.map(({ position, path }) => ({ ...entries[position]!, path }));
  const archive = pack();
  const written = pipeline(archive, createWriteStream(file, { mode: PRIVATE_FILE }));
  const adding = (async () => {
    for (const entry of kept.sort((a, b) => (a.path < b.path ? -1 : 1))) await add(archive, entry);
    archive.finalize();
  })();
  try {
    await Promise.all([adding, written]);
  } catch (error) {
    archive.destroy();
    await written.catch(() => undefined);
    throw error;
  }
}

/** A fixed modification time. Entries do not record when, where or by whom they were created. */
const FIXED_MTIME = new Date(0);

async function add(archive: ReturnType<typeof pack>, entry: SourceEntry): Promise<void> {
  const { path: name } = entry;
  if (entry.kind === 'symlink') {
    queueTarEntry(archive, { name, type: 'symlink', linkname: entry.target, mtime: FIXED_MTIME });
    return;
  }
  const mode = entry.isExecutable ? 0o755 : 0o644;
  const stream = entry.content.stream();
  if (Buffer.isBuffer(stream)) {
    queueTarEntry(archive, { name, mode, mtime: FIXED_MTIME }, stream);
    return;
  }
  const sink = archive.entry({ name, mode, size: entry.size, mtime: FIXED_MTIME });
  await pipeline(stream instanceof Readable ? stream : Readable.from(stream), sink);
}
