/**
 * Packs the working directory of a plan, so that its apply runs on the same files on any host (T8.1). Module sources
 * such as branches change over time, and data sources build files during the plan.
 */
import { createHash } from 'node:crypto';
import { createReadStream, createWriteStream } from 'node:fs';
import { lstat, readdir, readlink, realpath, stat } from 'node:fs/promises';
import { join, posix, relative } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { pack } from 'tar-stream';
import {
  checkArchive,
  PLAN_DIRECTORY_RULES,
  type ArchiveEntry,
} from '../../../api/terraform/source/archive.js';
import type { Digest } from '../../../api/terraform/operation/terms.js';
import { queueTarEntry } from '../../../runtime/tar-entry.js';
import { PRIVATE_FILE } from '../../../runtime/terraform/durable-files.js';

export interface PlanDirectory {
  /** The root of the configuration. */
  work: string;
  /** The engine's working directory, which is `work` or inside it. */
  folder: string;
}

type Entry = ArchiveEntry & { mode: number };

/**
 * What an apply gets elsewhere, relative to the engine's working directory: providers from the lock file, and the state
 * from the server. The git history of a module can be far larger than its files, and the engine does not read it.
 */
const OMITTED =
  /^(\.terraform\/(providers|state)|\.terraform\/modules\/.+\/\.git|terraform\.tfstate(\.backup|\.d)?)$/;
/** The engine installs a module with an absolute path as a link, whose target may differ at the time of the apply. */
const INSTALLED_MODULE = /^\.terraform\/modules\/[^/]+$/;
const MTIME = new Date(0);
/** Most of a large directory is archives that are already compressed. */
const GZIP_LEVEL = 1;

/**
 * Writes the directory to a gzipped tar file.
 *
 * @returns the same digest as {@link digestPlanDirectory}
 * @throws Error if a file cannot be read or the directory exceeds the limits
 */
export async function packPlanDirectory(directory: PlanDirectory, file: string): Promise<Digest> {
  const hash = createHash('sha256');
  async function* hashed(tar: AsyncIterable<Buffer>): AsyncIterable<Buffer> {
    for await (const chunk of tar) {
      hash.update(chunk);
      yield chunk;
    }
  }
  const tar = await streamTar(directory);
  await pipeline(
    hashed(tar),
    createGzip({ level: GZIP_LEVEL }),
    createWriteStream(file, { mode: PRIVATE_FILE }),
  );
  return hash.digest('hex');
}

/** Returns a digest of the directory's names, modes and contents. */
export async function digestPlanDirectory(directory: PlanDirectory): Promise<Digest> {
  const hash = createHash('sha256');
  for await (const chunk of await streamTar(directory)) hash.update(chunk);
  return hash.digest('hex');
}

async function streamTar({ work, folder }: PlanDirectory): Promise<AsyncIterable<Buffer>> {
  const root = await realpath(work);
  const entries: Entry[] = [];
  for await (const entry of walk(root, relative(root, folder), '')) entries.push(entry);
  // Checked now, so that a plan that cannot be applied is never approved.
  const checked = checkArchive(entries, PLAN_DIRECTORY_RULES);
  if ('reason' in checked) throw new Error(checked.message);
  const archive = pack();
  addEntries(archive, root, entries).catch((error: Error) => archive.destroy(error));
  return archive as AsyncIterable<Buffer>;
}

/** Lists entries in a fixed order. Sockets and pipes have no content to copy. */
async function* walk(root: string, workdir: string, parent: string): AsyncIterable<Entry> {
  for (const name of (await readdir(join(root, parent))).sort()) {
    const path = posix.join(parent, name);
    const inWorkdir = posix.relative(`/${workdir}`, `/${path}`);
    if (OMITTED.test(inWorkdir)) continue;
    const found = await (INSTALLED_MODULE.test(inWorkdir) ? stat : lstat)(join(root, path));
    const mode = found.mode & 0o777;
    if (found.isFile()) yield { path, mode, kind: 'file', size: found.size };
    else if (found.isSymbolicLink())
      yield { path, mode, kind: 'symlink', size: 0, target: await readlink(join(root, path)) };
    else if (found.isDirectory()) {
      yield { path, mode, kind: 'folder', size: 0 };
      yield* walk(root, workdir, path);
    }
  }
}

async function addEntries(
  archive: ReturnType<typeof pack>,
  root: string,
  entries: readonly Entry[],
): Promise<void> {
  for (const { path: name, kind, mode, size, target } of entries) {
    const header = { name, mode, mtime: MTIME };
    if (kind === 'file')
      await pipeline(createReadStream(join(root, name)), archive.entry({ ...header, size }));
    else
      queueTarEntry(archive, {
        ...header,
        type: kind === 'folder' ? 'directory' : 'symlink',
        linkname: target,
      });
  }
  archive.finalize();
}
