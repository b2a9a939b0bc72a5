/** Reads a Terraform configuration from a local directory. */
import { readdir, readFile, stat } from 'node:fs/promises';
import { join, relative, sep } from 'node:path';
import { errorMessage } from '../../../api/core/errors.js';
import { CliError } from '../core/cli-error.js';

/** The size limit for the inline files of a Workspace or a run. */
const MAX_BYTES = 256 * 1024;
const MAX_FILES = 1000;

/**
 * Returns the text of every file in a directory, by path. Skips hidden files, `.terraform` and state files.
 *
 * @throws CliError if the files exceed the limits or are not text
 */
export async function readConfigurationDir(folder: string): Promise<Record<string, string>> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true }).catch((error: unknown) => {
    throw new CliError(`cannot read ${folder}: ${errorMessage(error)}`, { cause: error });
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
    throw new CliError(`${folder} has ${paths.length} files; the limit is ${MAX_FILES}`);
  let bytes = 0;
  const files: Record<string, string> = {};
  for (const path of paths) {
    bytes += (await stat(path)).size;
    if (bytes > MAX_BYTES)
      throw new CliError(`the files in ${folder} exceed ${MAX_BYTES / 1024} KiB`, {
        hints: ['remove files that the configuration does not need, or use a git or archive source'],
      });
    files[relative(folder, path).split(sep).join('/')] = await readText(path);
  }
  if (!paths.some((path) => /\.(tf|tofu)(\.json)?$/.test(path)))
    throw new CliError(`${folder} contains no configuration: no .tf or .tofu files found`);
  return files;
}

async function readText(path: string): Promise<string> {
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(await readFile(path));
  } catch (error) {
    throw new CliError(`${path} is not valid UTF-8 text`, { cause: error });
  }
}
