/** The files of a configuration before they are packed, independent of their source. */
import { createReadStream } from 'node:fs';
import { readFile, readdir, readlink, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { Readable } from 'node:stream';

export type SourceEntry = { path: string; kind: 'symlink'; target: string } | SourceFile;

interface SourceFile {
  path: string;
  kind: 'file';
  size: number;
  isExecutable: boolean;
  content: SourceContent;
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
      const content: SourceContent = {
        stream: () => createReadStream(file),
        text: () => readFile(file, 'utf8'),
      };
      found.push({ path, kind: 'file', size, isExecutable: (mode & 0o100) !== 0, content });
    }
  }
  return found;
}
