/** Reads a Terraform configuration from a local directory. */
import { existsSync } from 'node:fs';
import { lstat, readdir, readFile, realpath, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { errorMessage } from '../../../api/core/errors.js';
import { IGNORE_FILE, parseIgnoreFile } from '../../../api/terraform/source/terraformignore.js';
import { CliError } from '../core/cli-error.js';

/** The size limit for the inline files of a Workspace or a run. */
const MAX_BYTES = 256 * 1024;
const MAX_FILES = 1000;
const HINTS = [
  `remove files that the configuration does not need, list them in ${IGNORE_FILE}, or use a git or archive source`,
];

/** What engines, version control, file managers and editors keep next to a configuration. */
const NOT_CONFIGURATION = /^\.(terraform|git|hg|svn|DS_Store|.+\.sw[op])$|\.tfstate(\.|$)/;

/**
 * Returns the text of every file in a directory, by path, including hidden files, except those that
 * `.terraformignore` lists. Symbolic links are followed, because inline files cannot represent them.
 *
 * @param note receives a message that lists what was skipped, such as `.terraform` and state files
 * @throws CliError if the files exceed the limits, are not text or cannot be read
 */
export async function readConfigurationDir(
  folder: string,
  note: (message: string) => void,
): Promise<Record<string, string>> {
  const files: [path: string, text: string][] = [];
  const skipped: string[] = [];
  let bytes = 0;
  const ignoreFile = join(folder, IGNORE_FILE);
  const isIgnored = parseIgnoreFile(existsSync(ignoreFile) ? await readText(ignoreFile) : '');
  for await (const { path, size } of walk(folder, { path: '', parents: [], skipped, isIgnored })) {
    bytes += size;
    if (bytes > MAX_BYTES)
      throw new CliError(`the files in ${folder} exceed ${MAX_BYTES / 1024} KiB at ${path}`, {
        hints: HINTS,
      });
    if (files.length === MAX_FILES)
      throw new CliError(`${folder} has more than ${MAX_FILES} files`, { hints: HINTS });
    files.push([path, await readText(join(folder, path))]);
  }
  if (!files.some(([path]) => /\.(tf|tofu)(\.json)?$/.test(path)))
    throw new CliError(`${folder} contains no configuration: no .tf or .tofu files found`);
  if (skipped.length > 0) note(`skipped in ${folder}: ${skipped.join(', ')}`);
  return Object.fromEntries(files);
}

/** @param at.parents the real paths of the directories above `at.path` */
async function* walk(
  root: string,
  at: { path: string; parents: readonly string[]; skipped: string[]; isIgnored: (path: string) => boolean },
): AsyncIterable<{ path: string; size: number }> {
  const folder = join(root, at.path);
  const real = await orCannotRead(folder, realpath(folder));
  if (at.parents.includes(real))
    throw new CliError(`${folder} is a symbolic link to a directory that contains it`, { hints: HINTS });
  for (const name of (await orCannotRead(folder, readdir(folder))).sort()) {
    const path = at.path === '' ? name : `${at.path}/${name}`;
    const file = join(root, path);
    // An ignored directory is still read, because a later pattern may include a file in it.
    if (at.isIgnored(path) && !(await orCannotRead(file, lstat(file))).isDirectory()) continue;
    const found = NOT_CONFIGURATION.test(name) ? undefined : await orCannotRead(file, stat(file));
    if (found?.isDirectory()) yield* walk(root, { ...at, path, parents: [...at.parents, real] });
    else if (found?.isFile()) yield { path, size: found.size };
    else at.skipped.push(path);
  }
}

const orCannotRead = <T>(path: string, reading: Promise<T>): Promise<T> =>
  reading.catch((error: unknown) => {
    throw new CliError(`cannot read ${path}: ${errorMessage(error)}`, { cause: error });
  });

async function readText(path: string): Promise<string> {
  const bytes = await orCannotRead(path, readFile(path));
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch (error) {
    throw new CliError(`${path} is not valid UTF-8 text`, { cause: error, hints: HINTS });
  }
}
