import { constants, existsSync } from 'node:fs';
import { access, mkdir, stat } from 'node:fs/promises';
import { dirname } from 'node:path';

/** The fix for an unusable data directory. */
export const DATA_DIR_ADVICE = 'choose another with --data-dir, or fix its owner and permissions';

/**
 * Returns why a data directory cannot be written or created, or undefined if it can. Changes nothing.
 *
 * @param root the absolute path of the directory
 */
export async function dataDirProblem(root: string): Promise<string | undefined> {
  let folder = root;
  while (!existsSync(folder) && dirname(folder) !== folder) folder = dirname(folder);
  try {
    if (!(await stat(folder)).isDirectory()) return `${folder} is not a directory`;
    await access(folder, constants.W_OK | constants.X_OK);
    return undefined;
  } catch (error) {
    return `${folder} cannot be written: ${describeSystemError(error)}`;
  }
}

/**
 * Creates a data directory if it does not exist, accessible only to its owner.
 *
 * @throws Error with a user-facing message if it cannot be created or written
 */
export async function createDataDir(root: string): Promise<void> {
  const problem = await dataDirProblem(root);
  if (problem !== undefined) throw unusableDataDirError(root, problem);
  try {
    await mkdir(root, { recursive: true, mode: 0o700 });
  } catch (error) {
    throw unusableDataDirError(root, `it cannot be created: ${describeSystemError(error)}`, error);
  }
}

const unusableDataDirError = (root: string, problem: string, cause?: unknown): Error =>
  new Error(`the data dir ${root} cannot be used: ${problem}; ${DATA_DIR_ADVICE}`, { cause });

/** Describes the error code of a system call. */
export function describeSystemError(error: unknown): string {
  const { code, message } = error as NodeJS.ErrnoException;
  switch (code) {
    case 'EACCES':
    case 'EPERM':
      return 'permission denied';
    case 'EROFS':
      return 'the file system is read-only';
    case 'ENOSPC':
      return 'the disk is full';
    default:
      return message;
  }
}
