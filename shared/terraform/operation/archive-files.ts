/** Unpacks a configuration archive. The whole archive is validated before any file is written (T5.2). */
import { createReadStream, createWriteStream } from 'node:fs';
import { chmod, link, mkdir, symlink } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { extract, type Header } from 'tar-stream';
import { errorMessage } from '../../../api/core/errors.js';
import type { Refusal } from '../../../api/core/refusal.js';
import {
  checkArchive,
  CONFIGURATION_RULES,
  type ArchiveEntry,
  type ArchiveRules,
} from '../../../api/terraform/source/archive.js';

const KINDS: Partial<Record<Header['type'], ArchiveEntry['kind']>> = {
  file: 'file',
  'contiguous-file': 'file',
  directory: 'folder',
  symlink: 'symlink',
  link: 'hardlink',
};

export const CHECKOUT_FOLDER = 0o755;

/**
 * Unpacks a tar file into an empty folder. Modes are those of a checkout, because configurations copy them into the
 * archives and images that they build. The caller keeps the files private with a parent folder.
 *
 * @returns the paths that were skipped, or an `InvalidArchive` refusal
 */
export async function unpackArchive(
  file: string,
  folder: string,
  rules: ArchiveRules = CONFIGURATION_RULES,
): Promise<{ leftOut: string[] } | Refusal> {
  const entries: ArchiveEntry[] = [];
  const problem = await forEachEntry(file, (header) => {
    entries.push(toArchiveEntry(header));
    return Promise.resolve();
  });
  if (problem !== undefined)
    return { reason: 'InvalidArchive', message: `the archive is not a valid tar file: ${problem}` };
  const content = checkArchive(entries, rules);
  if ('reason' in content) return content;
  // Keyed by position in the archive. Skipped entries are not in the map.
  const paths = new Map(content.entries.map(({ position, path }) => [position, path]));
  let position = -1;
  const links: ArchiveEntry[] = [];
  const createFolder = createFolderMaker(folder);
  await forEachEntry(file, async (header, body) => {
    position += 1;
    const path = paths.get(position);
    if (path === undefined) return;
    const entry = { ...toArchiveEntry(header), path };
    await createFolder(entry.kind === 'folder' ? path : dirname(path));
    if (entry.kind === 'file') await pipeline(body, createWriteStream(join(folder, path), { flags: 'wx' }));
    if (entry.kind === 'file' || entry.kind === 'folder')
      await chmod(join(folder, path), modeOf(header, rules));
    if (entry.kind === 'symlink' || entry.kind === 'hardlink') links.push(entry);
  });
  // Links are created last so that no file is written through a link.
  for (const { path, kind, target = '' } of links) {
    if (kind === 'symlink') await symlink(target, join(folder, path));
    else await link(join(folder, target), join(folder, path));
  }
  return { leftOut: content.leftOut };
}

const toArchiveEntry = (header: Header): ArchiveEntry => ({
  path: header.name,
  kind: KINDS[header.type] ?? 'other',
  size: header.size,
  target: header.linkname,
});

function modeOf({ type, mode }: Header, { isExactCopy }: ArchiveRules): number {
  // The owner must be able to fill and remove a folder.
  if (type === 'directory') return isExactCopy ? (mode & 0o777) | 0o700 : CHECKOUT_FOLDER;
  if (isExactCopy) return mode & 0o777;
  return (mode & 0o100) === 0 ? 0o644 : 0o755;
}

/** Returns a function that creates a folder under `root`, and its parents, regardless of the umask. */
function createFolderMaker(root: string): (path: string) => Promise<void> {
  const created = new Set(['.']);
  return async function create(path) {
    if (created.has(path)) return;
    await create(dirname(path));
    await mkdir(join(root, path), { recursive: true });
    await chmod(join(root, path), CHECKOUT_FOLDER);
    created.add(path);
  };
}

/** Visits each entry in order. @returns why the file is not a valid archive, or undefined */
async function forEachEntry(
  file: string,
  visit: (header: Header, body: AsyncIterable<Buffer>) => Promise<void>,
): Promise<string | undefined> {
  const unpacked = extract();
  const source = createReadStream(file);
  source.once('error', (error) => unpacked.destroy(error));
  source.pipe(unpacked);
  let failure: Error | undefined;
  try {
    for await (const entry of unpacked) {
      try {
        await visit(entry.header, entry as unknown as AsyncIterable<Buffer>);
      } catch (error) {
        failure = error instanceof Error ? error : new Error(String(error));
        break;
      }
      entry.resume();
    }
  } catch (error) {
    return errorMessage(error);
  } finally {
    source.destroy();
  }
  if (failure !== undefined) throw failure;
  return undefined;
}
