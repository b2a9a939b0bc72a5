/** Reads git's tar files in place, so that the files that a run does not get are never unpacked. */
import { createReadStream } from 'node:fs';
import type { Writable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { extract, type Header } from 'tar-stream';
import { OperationRefused } from '../../../shared/terraform/operation/refused.js';
import { createInMemoryFile, type SourceEntry } from './source.js';
import { MAX_REPOSITORY_FILES } from '../../../api/terraform/bounds.js';

const BLOCK_BYTES = 512;

/**
 * Lists the files and symbolic links of tar files that `git archive` wrote.
 *
 * @throws OperationRefused `TooLarge`
 */
export async function listTarEntries(tars: readonly string[]): Promise<SourceEntry[]> {
  const entries: SourceEntry[] = [];
  for (const tar of tars) {
    for await (const entry of readEntries(tar)) {
      if (!entry.path.split('/').includes('.git')) entries.push(entry);
      if (entries.length > MAX_REPOSITORY_FILES)
        throw new OperationRefused({
          reason: 'TooLarge',
          message: `the repository has more than ${MAX_REPOSITORY_FILES} files; use an archive of the configuration instead`,
        });
    }
  }
  return entries;
}

async function* readEntries(tar: string): AsyncIterable<SourceEntry> {
  const archive = extract();
  // An error destroys the archive, so the loop below throws it.
  pipeline(createReadStream(tar), archive as unknown as Writable).catch(() => undefined);
  for await (const entry of archive) {
    const { name: path, type, linkname: target } = entry.header;
    if (type === 'symlink') yield { path, kind: 'symlink', target };
    if (type === 'file') yield toFileEntry(tar, entry.header, entry.offset + BLOCK_BYTES);
    entry.resume();
  }
}

function toFileEntry(tar: string, { name: path, size, mode }: Header, start: number): SourceEntry {
  const isExecutable = (mode & 0o100) !== 0;
  if (size === 0) return { ...createInMemoryFile(path, ''), isExecutable };
  const stream = () => createReadStream(tar, { start, end: start + size - 1 });
  return { path, kind: 'file', size, isExecutable, content: { stream, text: () => text(stream()) } };
}
