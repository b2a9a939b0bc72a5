import { createHash } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import { join, relative } from 'node:path';

export const CHECKSUM_FILE = 'SHA256SUMS';

/** The checksums of all other files below a folder, in the format of `sha256sum`. */
export async function listChecksums(folder: string): Promise<string> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true });
  const files = entries
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => relative(folder, join(parentPath, name)))
    .filter((file) => file !== CHECKSUM_FILE)
    .sort();
  const lines = await Promise.all(
    files.map(async (file) => {
      const content = await readFile(join(folder, file));
      return `${createHash('sha256').update(content).digest('hex')}  ${file}\n`;
    }),
  );
  return lines.join('');
}
