import { randomUUID } from 'node:crypto';
import { rm, symlink } from 'node:fs/promises';

/** The path of a Unix socket has at most 104 bytes on macOS and 108 on Linux; the rest is for the socket's own name. */
const MAX_BYTES = 70;

/**
 * Does some work with a short name for a temporary folder. Providers listen on a socket in TMPDIR, and do not start where
 * its path is too long. The name is a link, so what they write stays in the operation's private folder; a runner that is killed
 * leaves only the link behind.
 */
export async function withShortTemp<T>(folder: string, work: (temp: string) => Promise<T>): Promise<T> {
  if (Buffer.byteLength(folder) <= MAX_BYTES) return work(folder);
  const link = `/tmp/drover-${randomUUID()}`;
  await symlink(folder, link);
  try {
    return await work(link);
  } finally {
    // The outcome of the work must not be lost over this.
    await rm(link).catch(() => undefined);
  }
}
