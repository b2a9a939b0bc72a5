/** Lists the files of fetched commits as a checkout has them, and marks those that differ from their blobs (T23.7). */
import { posix } from 'node:path';
import type { FetchedCommit } from './git.js';
import type { LfsObject, SourceEntry, SourceFile } from './source.js';
import { listTarEntries } from './tar-entries.js';

const MAX_POINTER_BYTES = 1024;
const POINTER =
  /^version (?:https:\/\/(?:git-lfs|hawser)\.github\.com\/spec\/v1|http:\/\/git-media\.io\/v\/2)\r?\n((?:ext-.*\r?\n)*)oid sha256:([0-9a-f]{64})\r?\nsize (\d{1,15})$/;

export async function listCheckout(commits: readonly FetchedCommit[]): Promise<SourceEntry[]> {
  const entries = await listTarEntries(commits.map(({ tar }) => tar));
  if (!entries.some(({ path }) => posix.basename(path) === '.gitattributes')) return entries;
  const files = new Map(entries.flatMap((entry) => (entry.kind === 'file' ? [[entry.path, entry]] : [])));
  for (const commit of commits)
    await markConverted(commit, (path) => files.get(posix.join(commit.path ?? '', path)));
  return entries;
}

async function markConverted(
  from: FetchedCommit,
  findFile: (path: string) => SourceFile | undefined,
): Promise<void> {
  const { git } = from.repository;
  for (const line of (await git(['ls-tree', '-r', '-l', '-z', from.commit])).split('\0')) {
    const [, size, path = ''] = /^\d+ blob \w+ +(\d+)\t(.+)$/s.exec(line) ?? [];
    const file = findFile(path);
    if (file !== undefined && file.size !== Number(size)) file.isConverted = true;
  }
  // Git reads attributes from the index only if it has a work tree, which may be any directory.
  await git(['--work-tree=.', 'read-tree', from.commit]);
  for (const path of (await git(['--work-tree=.', 'ls-files', '-z', ':(attr:filter=lfs)'])).split('\0')) {
    const file = findFile(path);
    const pointer = file && (await readPointer(file));
    if (pointer !== undefined)
      Object.assign(file!, { size: pointer.size, lfs: { ...pointer, from }, isConverted: true });
  }
}

/** A file that was committed without Git LFS is no pointer, and a checkout leaves it as it is. */
async function readPointer({
  size: bytes,
  content,
}: SourceFile): Promise<Omit<LfsObject, 'from'> | undefined> {
  if (bytes >= MAX_POINTER_BYTES) return undefined;
  const [, extensions, oid, size] = POINTER.exec((await content.text()).trim()) ?? [];
  return oid === undefined ? undefined : { oid, size: Number(size), hasExtension: extensions !== '' };
}
