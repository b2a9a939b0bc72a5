/**
 * Finds the paths of a repository that a configuration uses (T23.5, T24.3). It reads string literals and evaluates
 * nothing, so it misses a path that is computed entirely from variables.
 */
import { posix } from 'node:path';
import { mapSymlinks, resolveSymlink } from '../../../api/terraform/source/archive.js';
import { isConfigFile, type ConfigFile } from '../../../api/terraform/source/config-scan.js';
import { IGNORE_FILE } from '../../../api/terraform/source/terraformignore.js';
import type { SourceEntry } from './source.js';

/** Where the engine runs, and the files that it is given. */
export interface RootModule {
  workdir: string;
  /** Relative to `workdir`. */
  varFiles?: readonly string[] | undefined;
}

/** Files that also count in the directories above the workdir. */
const INHERITED_FILES = ['.terraform-version', '.opentofu-version', '.gitattributes', IGNORE_FILE];

/** A string that starts with `./`, `../`, a `path` variable or the directory of local states, up to its end or its first computed part. */
const RELATIVE_PATH =
  /(?<source>\bsource"?[ \t]*[=:][ \t]*)?"(?:\$\{path\.(?<base>module|root|cwd)\}\/|(?=\.\.?[/"]|terraform\.tfstate\.d\/))(?<path>[^"\n$%*?]*)(?<end>"?)/g;
/** A path that goes up from a computed directory, as in `format("%s/../x", path.module)` or `"${local.here}/../x"`. */
const COMPUTED_BASE = /(?:%[sv]|(?<!\$\{path\.(?:module|root|cwd))\})\/(?<path>\.\.[^"\n$%*?]*)(?<end>"?)/g;
const SOURCE = /\bsource"?\s*[=:]\s*"([^"\n]*)/g;
const LOCAL_OR_PROVIDER = /^(\.\.?(\/.*)?|(registry\.[a-z.]+\/)?[\w-]+\/[\w-]+)$/;

/** Whether `path` is `folder` or lies below it. The root is the empty path. */
export const isWithin = (path: string, folder: string): boolean =>
  folder === '' || path === folder || path.startsWith(`${folder}/`);

/** Joins paths of the repository. Undefined if the result is outside it. */
function joinInside(...parts: string[]): string | undefined {
  const path = posix.join('.', ...parts).replace(/\/$/, '');
  if (isWithin(path, '..')) return undefined;
  return path === '.' ? '' : path;
}

export const parentOf = (path: string): string => path.slice(0, Math.max(path.lastIndexOf('/'), 0));

/** Lists the directories above a path, from the root down. */
export const listAncestors = (path: string): string[] =>
  path === '' ? [] : [...listAncestors(parentOf(path)), parentOf(path)];

/** Returns files and directories, which need not exist: a commit may have deleted them. */
export async function findUsedPaths(
  entries: readonly SourceEntry[],
  { workdir, varFiles = [] }: RootModule,
): Promise<string[]> {
  const links = mapSymlinks(entries);
  const readConfiguration = createModuleReader(entries, links);
  const root = resolveSymlink(workdir, links) ?? workdir;
  const used = [
    workdir,
    ...varFiles.map((file) => joinInside(root, file)),
    ...listAncestors(workdir).flatMap((folder) => INHERITED_FILES.map((name) => joinInside(folder, name))),
  ];
  // The loop also visits the modules that it adds.
  const modules = new Set([root]);
  for (const module of modules) {
    const text = (await readConfiguration(module)).map((file) => file.text).join('\n');
    for (const { groups: { path = '', end } = {} } of text.matchAll(COMPUTED_BASE))
      used.push(...[module, root].map((from) => joinInside(from, end === '' ? parentOf(path) : path)));
    for (const { groups = {} } of text.matchAll(RELATIVE_PATH)) {
      const { source, base, path = '', end } = groups;
      const from = source !== undefined || base === 'module' ? module : root;
      const found = joinInside(from, end === '' ? parentOf(path) : path);
      used.push(found);
      if (source !== undefined && found !== undefined) modules.add(resolveSymlink(found, links) ?? found);
    }
  }
  return addLinkTargets(new Set(used.filter((path) => path !== undefined)), links);
}

/** Returns the used paths without the directories above the workdir, which merely lead to other paths. */
export async function findNamedPaths(entries: readonly SourceEntry[], root: RootModule): Promise<string[]> {
  const above = new Set(listAncestors(root.workdir));
  return (await findUsedPaths(entries, root)).filter((path) => !above.has(path));
}

/** Returns a function that reads the configuration files of a directory. */
export function createModuleReader(
  entries: readonly SourceEntry[],
  links: ReadonlyMap<string, string>,
): (folder: string) => Promise<ConfigFile[]> {
  const byPath = new Map(entries.map((entry) => [entry.path, entry]));
  const configFiles = entries.filter(({ path }) => isConfigFile(posix.basename(path)));
  return async (folder) => {
    const files: ConfigFile[] = [];
    for (const { path } of configFiles.filter((entry) => parentOf(entry.path) === folder)) {
      const entry = byPath.get(resolveSymlink(path, links) ?? path);
      if (entry?.kind === 'file')
        files.push({ name: posix.basename(path), text: await entry.content.text() });
    }
    return files;
  };
}

function addLinkTargets(used: Set<string>, links: ReadonlyMap<string, string>): string[] {
  const unfollowed = new Map(links);
  // The loop also visits the paths that it adds. Each link is followed once, so it ends.
  for (const path of used) {
    for (const [link, target] of unfollowed) {
      if (!isWithin(link, path) && !isWithin(path, link)) continue;
      unfollowed.delete(link);
      const found = target.startsWith('/') ? undefined : joinInside(parentOf(link), target);
      if (found !== undefined) used.add(found);
    }
  }
  return [...used];
}

/** Whether `init` may download a module. When in doubt, the answer is yes. */
export async function mayDownloadModules(entries: readonly SourceEntry[]): Promise<boolean> {
  for (const entry of entries) {
    if (entry.kind !== 'file' || !isConfigFile(posix.basename(entry.path))) continue;
    const text = await entry.content.text();
    if (!/\bmodule\b/.test(text)) continue;
    // OpenTofu also accepts a variable as the source.
    if (/\bsource\s*=\s*[^"\s]/.test(text)) return true;
    if ([...text.matchAll(SOURCE)].some(([, source = '']) => !LOCAL_OR_PROVIDER.test(source))) return true;
  }
  return false;
}
