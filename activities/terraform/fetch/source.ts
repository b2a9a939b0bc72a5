/** The files of a configuration before they are packed, independent of their source. */
import { createReadStream } from 'node:fs';
import { readFile, readdir, readlink, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import type { FetchedCommit } from './git.js';

export type SourceEntry = { path: string; kind: 'symlink'; target: string } | SourceFile;

export interface SourceFile {
  path: string;
  kind: 'file';
  size: number;
  isExecutable: boolean;
  content: SourceContent;
  /** Git LFS or an attribute such as `eol` makes it differ from its blob. */
  isConverted?: boolean;
  /** Until this object is downloaded, `content` is its pointer. */
  lfs?: LfsObject;
}

export interface LfsObject {
  oid: string;
  size: number;
  hasExtension: boolean;
  from: FetchedCommit;
}

export interface SourceContent {
  stream(): Readable | Buffer;
  text(): Promise<string>;
}

export function createInMemoryFile(path: string, bytes: string | Buffer): SourceFile {
  const buffer = Buffer.from(bytes);
  const content: SourceContent = {
    stream: () => buffer,
    text: () => Promise.resolve(buffer.toString('utf8')),
  };
  return { path, kind: 'file', size: buffer.length, isExecutable: false, content };
}

/** A dangling link stands in for a file that a run cannot get. `file` and `fileset` then fail on it. */
export const createUnreadableEntry = (path: string): SourceEntry => ({
  path,
  kind: 'symlink',
  target: '.drover-not-fetched',
});

export const contentOfFile = (file: string): SourceContent => ({
  stream: () => createReadStream(file),
  text: () => readFile(file, 'utf8'),
});

/** Lists a directory recursively, skipping `.git`. */
export async function listSourceEntries(root: string, folder = ''): Promise<SourceEntry[]> {
  const found: SourceEntry[] = [];
  for (const entry of await readdir(join(root, folder), { withFileTypes: true })) {
    const path = folder === '' ? entry.name : `${folder}/${entry.name}`;
    const file = join(root, path);
    if (entry.name === '.git') continue;
    if (entry.isDirectory()) found.push(...(await listSourceEntries(root, path)));
    else if (entry.isSymbolicLink()) found.push({ path, kind: 'symlink', target: await readlink(file) });
    else {
      const { size, mode } = await stat(file);
      found.push({
        path,
        kind: 'file',
        size,
        isExecutable: (mode & 0o100) !== 0,
        content: contentOfFile(file),
      });
    }
  }
  return found;
}
