import { link } from 'node:fs/promises';
import type { InterruptCause } from '../../../api/terraform/operation/result.js';
import { writeOnce } from '../../../runtime/terraform/durable-files.js';
import type { FolderPaths } from './folder.js';

/**
 * Records the engine's one SIGINT before it is sent (T7.7). The claim is a hard link, which needs no free block, so it
 * also works if the disk is too full for the cause.
 *
 * @returns false if an interrupt was recorded before
 * @throws Error if the cause cannot be written
 */
export async function recordInterrupt(
  paths: FolderPaths,
  cause: InterruptCause | undefined,
): Promise<boolean> {
  try {
    await link(paths.lock, `${paths.interrupted}.claim`);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false;
  }
  return writeOnce(paths.interrupted, JSON.stringify(cause));
}
