import { randomUUID } from 'node:crypto';
import { rm, symlink } from 'node:fs/promises';

/**
 * A Unix socket path is limited to 104 bytes on macOS and 108 on Linux. The remainder is left for the socket's file
 * name.
 */
const MAX_BYTES = 70;

/**
 * Runs `work` with a short path for the temporary directory. Providers listen on a socket in TMPDIR and fail to start
 * if its path is too long. The short path is a symlink, so their files stay in the operation's private folder, and a
 * killed runner leaves only the link behind.
 */
export async function withShortTemp<T>(folder: string, work: (temp: string) => Promise<T>): Promise<T> {
  if (Buffer.byteLength(folder) <= MAX_BYTES) return work(folder);
  const link = `/tmp/drover-${randomUUID()}`;
  await symlink(folder, link);
  try {
    return await work(link);
  } finally {
    // A failed cleanup must not hide the outcome of the work.
    await rm(link).catch(() => undefined);
  }
}
