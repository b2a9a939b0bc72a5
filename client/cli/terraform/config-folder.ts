/** A configuration in a folder of this machine. */
import { readdir, readFile, stat } from 'node:fs/promises';
import { join, relative, sep } from 'node:path';
import { errorMessage } from '../../../api/core/errors.js';
import { CliError } from '../core/cli-error.js';

/** As much as a Workspace or a run may hold. */
const MAX_BYTES = 256 * 1024;
const MAX_FILES = 1000;

/**
 * Text of all files of a folder, by path. Hidden ones, `.terraform` and states are left out.
 *
 * @throws CliError where it is too much, or no text
 */
export async function readFolder(folder: string): Promise<Record<string, string>> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true }).catch((error: unknown) => {
    throw new CliError(`${folder} cannot be read: ${errorMessage(error)}`, { cause: error });
  });
  const paths = entries
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name))
    .filter(
      (path) =>
        !relative(folder, path)
          .split(sep)
          .some((part) => part.startsWith('.')),
    )
    .filter((path) => !/\.tfstate(\.|$)/.test(path))
    .sort();
  if (paths.length > MAX_FILES)
    throw new CliError(`${folder} has ${paths.length} files; allowed are ${MAX_FILES}`);
  let bytes = 0;
  const files: Record<string, string> = {};
  for (const path of paths) {
    bytes += (await stat(path)).size;
    if (bytes > MAX_BYTES)
      throw new CliError(`the files of ${folder} are more than ${MAX_BYTES / 1024} KiB`, {
        hints: ['leave out what the configuration does not need, or keep it in git or an archive'],
      });
    files[relative(folder, path).split(sep).join('/')] = await readText(path);
  }
  if (!paths.some((path) => /\.(tf|tofu)(\.json)?$/.test(path)))
    throw new CliError(`${folder} holds no configuration: no file ends with .tf or .tofu`);
  return files;
}

async function readText(path: string): Promise<string> {
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(await readFile(path));
  } catch (error) {
    throw new CliError(`${path} is no text in UTF-8`, { cause: error });
  }
}
