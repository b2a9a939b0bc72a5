/** Creates reproducible archives. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

/**
 * Packs a directory into a tarball.
 *
 * @param options.folder - the name of the archive's only top-level directory
 * @param options.time - the modification time of all files, in seconds since the Unix epoch
 * @throws Error if GNU tar is not installed
 */
export async function createTarball(options: {
  parent: string;
  folder: string;
  to: string;
  time: number;
}): Promise<void> {
  const { parent, folder, to, time } = options;
  await promisify(execFile)('tar', [
    ...['--create', '--file', to, '--use-compress-program', 'gzip -9 -n'],
    ...['--format', 'ustar', '--sort', 'name', '--mtime', `@${time}`],
    ...['--owner', '0', '--group', '0', '--numeric-owner', '--mode', 'u=rwX,go=rX'],
    ...['--directory', parent, folder],
  ]);
}
