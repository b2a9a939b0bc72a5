/**
 * A backend that stores data in a folder, for a single process. In the folder, `hold-<n>` identifies the lock holder,
 * `revision` names the newest release that has opened it, `runs/` maps runs to workspaces, and `workspaces/<uid>/` has
 * each workspace's records and blobs.
 */
import { randomUUID } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { readFile, readdir, rename, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { errorMessage } from '../../../../api/core/errors.js';
import { RELEASE_REVISION } from '../../../../api/core/release.js';
import {
  syncFolder,
  writeDurably,
  writeOnce,
  writeSynced,
} from '../../../../runtime/terraform/durable-files.js';
import { BlobMissing, StoreUnavailable, type StoreBackend, type BackendRecords } from '../backend.js';
import { lockFolder, type FolderLock, type FolderLockTimes } from './folder-lock.js';
import { createRecordFolder, createDurableFolder, ignoreMissingFile } from './records.js';

export interface FileBackend extends StoreBackend {
  /** Rejects when another process takes over the folder. */
  lost: Promise<never>;
}

const READ_BYTES = 1024 ** 2;

/**
 * Opens a store in a folder, creating the folder if needed.
 *
 * @throws FolderTaken if another process holds the folder's lock, or Error if a newer release has opened it
 */
export async function openFileBackend(options: {
  folder: string;
  times?: FolderLockTimes;
}): Promise<FileBackend> {
  const { folder, times } = options;
  await createDurableFolder(folder);
  const revisionFile = join(folder, 'revision');
  const revision = Number((await readFile(revisionFile, 'utf8').catch(ignoreMissingFile)) ?? 0);
  if (revision > RELEASE_REVISION)
    throw new Error(
      `the store in ${folder} is from a newer release (revision ${revision}; this release knows ${RELEASE_REVISION}); use that release, or restore a backup of the folder`,
    );
  const lock = await lockFolder(folder, times);
  if (revision !== RELEASE_REVISION) await writeDurably(revisionFile, `${RELEASE_REVISION}\n`);
  const runs = join(folder, 'runs');
  const drafts = join(folder, 'drafts');
  const workspaces = join(folder, 'workspaces');
  for (const each of [runs, drafts, workspaces]) await createDurableFolder(each);
  const queues = createTransactionQueues(workspaces);
  const blobFolder = (workspace: string): string => join(workspaces, workspace, 'blobs');
  const blobPath = (workspace: string, name: string): string => join(blobFolder(workspace), fileName(name));
  const workspaceOf = (run: string): Promise<string | undefined> =>
    withDiskErrors(lock, () => readFile(join(runs, run), 'utf8').catch(ignoreMissingFile));

  return {
    lost: lock.lost,
    transact: (workspace, work, { soft = false } = {}) => queues.transact(lock, workspace, work, soft),
    workspaceOf,
    async bindRun(run, workspace) {
      await withDiskErrors(lock, () => writeOnce(join(runs, run), workspace));
      return (await workspaceOf(run)) ?? workspace;
    },
    workspaces: () => withDiskErrors(lock, () => readdir(workspaces)),
    putBlob: (workspace, source, name) =>
      withDiskErrors(lock, async () => {
        const draft = join(drafts, randomUUID());
        try {
          await writeSynced(draft, source);
          await createDurableFolder(blobFolder(workspace));
          await rename(draft, blobPath(workspace, name()));
          await syncFolder(blobFolder(workspace));
        } finally {
          await rm(draft, { force: true });
        }
      }),
    getBlob: (workspace, name) => readBlob(blobPath(workspace, name), name),
    deleteBlob: (workspace, name) =>
      withDiskErrors(lock, () => rm(blobPath(workspace, name), { force: true })),
    blobs: (workspace) =>
      withDiskErrors(lock, async () => {
        const names = (await readdir(blobFolder(workspace)).catch(ignoreMissingFile)) ?? [];
        const entries = await Promise.all(
          names.map(async (name) => {
            const found = await stat(join(blobFolder(workspace), name)).catch(ignoreMissingFile);
            return found === undefined ? [] : [{ name: blobName(name), at: found.mtimeMs }];
          }),
        );
        return entries.flat();
      }),
    sweepDrafts: (before) =>
      withDiskErrors(lock, async () => {
        for (const name of await readdir(drafts)) {
          const found = await stat(join(drafts, name)).catch(ignoreMissingFile);
          if (found !== undefined && found.mtimeMs < before) await rm(join(drafts, name), { force: true });
        }
      }),
    async close() {
      await queues.idle();
      await lock.release();
    },
  };
}

/** Serializes the transactions of each workspace. */
function createTransactionQueues(workspaces: string) {
  const folders = new Map<string, ReturnType<typeof createRecordFolder>>();
  const queues = new Map<string, Promise<unknown>>();
  return {
    async transact<T>(
      lock: FolderLock,
      workspace: string,
      work: (records: BackendRecords) => Promise<T>,
      soft: boolean,
    ): Promise<T> {
      const folder = folders.get(workspace) ?? createRecordFolder(join(workspaces, workspace));
      folders.set(workspace, folder);
      const before = queues.get(workspace) ?? Promise.resolve();
      const mine = before.then(() => withDiskErrors(lock, () => folder.transact(work, soft)));
      const settled = mine.catch(() => undefined);
      queues.set(workspace, settled);
      void settled.then(() => {
        if (queues.get(workspace) === settled) queues.delete(workspace);
      });
      return mine;
    },
    async idle(): Promise<void> {
      await Promise.all(queues.values());
    },
  };
}

/** Reports disk errors as an unavailable store, and rejects the work if another process has taken over the folder. */
async function withDiskErrors<T>(lock: FolderLock, work: () => Promise<T>): Promise<T> {
  if (lock.isLost()) throw new StoreUnavailable('another process has taken over the store directory');
  try {
    return await work();
  } catch (error) {
    throw asUnavailable(error);
  }
}

function asUnavailable(error: unknown): unknown {
  const { code, syscall } = error as NodeJS.ErrnoException;
  if (code === undefined || syscall === undefined) return error;
  // Socket errors from a source stream are not disk errors.
  return ['open', 'write', 'fsync', 'rename', 'mkdir', 'read', 'link', 'unlink', 'scandir'].includes(
    syscall,
  ) && code !== 'ECONNRESET'
    ? new StoreUnavailable(`cannot access the store directory: ${errorMessage(error)}`, { cause: error })
    : error;
}

async function* readBlob(path: string, name: string): AsyncIterable<Uint8Array> {
  try {
    yield* createReadStream(path, { highWaterMark: READ_BYTES }) as AsyncIterable<Buffer>;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw asUnavailable(error);
    throw new BlobMissing(`the content ${name} does not exist`);
  }
}

/** Blob names contain key IDs, which may not be valid in file names. */
const fileName = (name: string): string => encodeURIComponent(name);
const blobName = (file: string): string => decodeURIComponent(file);
