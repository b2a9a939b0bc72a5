/** Atomic, durable file writes. A file is either complete or absent, even after a power loss. */
import { randomUUID } from 'node:crypto';
import { access, link, mkdir, open, rename, rm, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';

/** Files and folders are readable only by their owner. */
export const PRIVATE_FILE = 0o600;
const PRIVATE_FOLDER = 0o700;

/** Creates a folder that only its owner can access. */
export async function createPrivateFolder(folder: string): Promise<void> {
  await mkdir(folder, { recursive: true, mode: PRIVATE_FOLDER });
}

/** Writes a file atomically and durably. */
export async function writeDurably(path: string, content: string | Uint8Array): Promise<void> {
  const tempPath = `${path}.${randomUUID()}`;
  await writeSynced(tempPath, content);
  await rename(tempPath, path);
  await syncFolder(dirname(path));
}

/** Like {@link writeDurably}, but only if the file does not exist. @returns whether it was written */
export async function writeOnce(path: string, content: string | Uint8Array): Promise<boolean> {
  const tempPath = `${path}.${randomUUID()}`;
  try {
    await writeSynced(tempPath, content);
    await link(tempPath, path);
    await syncFolder(dirname(path));
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false;
    throw error;
  } finally {
    await rm(tempPath, { force: true });
  }
}

/** Creates a file and flushes it. A crash can leave a part of it. */
export async function writeSynced(
  path: string,
  content: string | Uint8Array | AsyncIterable<Uint8Array>,
): Promise<void> {
  const file = await open(path, 'wx', PRIVATE_FILE);
  try {
    await writeFile(file, content);
    await file.sync();
  } finally {
    await file.close();
  }
}

/** Flushes a folder, so that its new entries are on disk. */
export async function syncFolder(path: string): Promise<void> {
  const folder = await open(path, 'r');
  try {
    await folder.sync();
  } finally {
    await folder.close();
  }
}

export const exists = (path: string): Promise<boolean> =>
  access(path).then(
    () => true,
    () => false,
  );
