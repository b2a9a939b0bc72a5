import { lstat, mkdir, open, rm, rmdir } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { getSystemErrorMap } from 'node:util';
import { CliError } from './cli-error.js';

/** Removes one file or directory that was created. */
type Undo = () => Promise<void>;

/**
 * Creates all of the files, or none. It never overwrites a file.
 *
 * @param files content by path relative to `dir`
 * @throws CliError if a file exists or cannot be written
 */
export async function writeNewFiles(
  dir: string,
  files: ReadonlyMap<string, string | Uint8Array>,
): Promise<void> {
  const existing: string[] = [];
  for (const file of files.keys()) if (await exists(join(dir, file))) existing.push(file);
  const [first, ...others] = existing;
  if (first !== undefined) {
    const more = others.length === 0 ? '' : ` and ${others.length} more of the files to create`;
    throw new CliError(
      `${resolve(dir)} already contains ${first}${more}, so nothing was written; choose another directory or move the existing files away`,
    );
  }
  const undos: Undo[] = [];
  try {
    for (const [file, content] of files) await createFile(resolve(dir, file), content, undos);
  } catch (error) {
    for (const undo of undos.reverse()) await undo();
    throw new CliError(
      `cannot write to ${resolve(dir)} (${describeCause(error as NodeJS.ErrnoException)}), so nothing was written; choose a directory that you can write to`,
      { cause: error },
    );
  }
}

/** A dangling symbolic link counts as existing. */
const exists = (path: string): Promise<boolean> =>
  lstat(path).then(
    () => true,
    () => false,
  );

async function createFile(path: string, content: string | Uint8Array, undos: Undo[]): Promise<void> {
  await createDirectory(dirname(path), undos);
  const handle = await open(path, 'wx');
  undos.push(() => rm(path));
  try {
    await handle.writeFile(content);
  } finally {
    await handle.close();
  }
}

async function createDirectory(path: string, undos: Undo[]): Promise<void> {
  if (await exists(path)) return;
  await createDirectory(dirname(path), undos);
  await mkdir(path);
  undos.push(() => rmdir(path));
}

const describeCause = ({ errno = 0, message }: NodeJS.ErrnoException): string =>
  getSystemErrorMap().get(errno)?.[1] ?? message;
