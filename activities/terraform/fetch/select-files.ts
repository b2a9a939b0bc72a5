/** Selects the files of a source that a run gets (T23.4, T23.5). */
import { cutText } from '../../../api/core/text.js';
import { mapSymlinks, resolveSymlink } from '../../../api/terraform/source/archive.js';
import { IGNORE_FILE, parseIgnoreFile } from '../../../api/terraform/source/terraformignore.js';
import { OperationRefused } from '../../../shared/terraform/operation/refused.js';
import { findNamedPaths, isWithin, listAncestors, parentOf, type RootModule } from './references.js';
import { createUnreadableEntry, type SourceEntry } from './source.js';

export interface SelectedFiles {
  entries: SourceEntry[];
  /** Describes what was left out although `.terraformignore` does not list it. */
  omitted?: string;
}

const MAX_NAMED = 5;

/** Removes the files that the `.terraformignore` in the root lists. */
export async function dropIgnoredFiles(entries: readonly SourceEntry[]): Promise<SourceEntry[]> {
  const file = entries.find(({ path }) => path === IGNORE_FILE);
  if (file?.kind !== 'file') return [...entries];
  const isIgnored = parseIgnoreFile(await file.content.text());
  return entries.filter(({ path }) => !isIgnored(path));
}

export function formatPaths(paths: readonly string[]): string {
  const named = paths.slice(0, MAX_NAMED).map((path) => JSON.stringify(cutText(path, 60, '…')));
  return `${named.join(', ')}${paths.length > MAX_NAMED ? ` and ${paths.length - MAX_NAMED} more` : ''}`;
}

/** Such a link inside the workdir stays, and fails the run. */
export function disableStrayLinks(
  all: readonly SourceEntry[],
  workdir: string,
): { entries: SourceEntry[]; warning?: string } {
  const links = mapSymlinks(all);
  const stray = new Set(
    [...links.keys()].filter(
      (link) =>
        !isWithin(link, workdir) && !isWithin(workdir, link) && resolveSymlink(link, links) === undefined,
    ),
  );
  if (stray.size === 0) return { entries: [...all] };
  return {
    entries: all.map((entry) => (stray.has(entry.path) ? createUnreadableEntry(entry.path) : entry)),
    warning: `links that point outside the repository or form a loop cannot be read: ${formatPaths([...stray])}`,
  };
}

const measure = (entries: readonly SourceEntry[]): number =>
  entries.reduce((sum, entry) => sum + (entry.kind === 'file' ? entry.size : 0), 0);

interface Group {
  name: string;
  entries: SourceEntry[];
}

/**
 * Keeps the whole repository if it fits, because a configuration can compute the path of any file. Otherwise it drops
 * the largest unused directories, each as a whole.
 *
 * @throws OperationRefused `TooLarge` if the files that the configuration names do not fit
 */
export async function fitRepository(
  entries: SourceEntry[],
  root: RootModule,
  maxBytes: number,
): Promise<SelectedFiles> {
  let bytes = measure(entries);
  if (bytes <= maxBytes) return { entries };
  const unused = groupUnusedEntries(entries, await findNamedPaths(entries, root))
    .map((group) => ({ ...group, size: measure(group.entries) }))
    .sort((one, other) => other.size - one.size);
  const groups: Group[] = [];
  for (const group of unused) {
    if (bytes <= maxBytes) break;
    groups.push(group);
    bytes -= group.size;
  }
  const limit = `${maxBytes / 1024 ** 2} MiB`;
  const fix = `list the files that the engine does not need in ${IGNORE_FILE}, or raise the worker's --iac-max-repository-mib`;
  if (bytes > maxBytes)
    throw new OperationRefused({
      reason: 'TooLarge',
      message: `the workdir and the paths that it refers to have ${bytes} bytes; the limit is ${limit}; ${fix}`,
    });
  const dropped = new Set(groups.flatMap((group) => group.entries));
  return {
    entries: entries.filter((entry) => !dropped.has(entry)),
    omitted: `left out ${formatPaths(groups.map(({ name }) => name))}, because the repository exceeds ${limit}; ${fix}`,
  };
}

/** Groups entries by their topmost directory that contains nothing used. Other loose files form one group per directory. */
function groupUnusedEntries(entries: readonly SourceEntry[], used: readonly string[]): Group[] {
  const usedPaths = new Set(used);
  const mixed = new Set(used.flatMap(listAncestors));
  const groups = new Map<string, Group>();
  for (const entry of entries) {
    const ancestors = listAncestors(entry.path);
    if (mixed.has(entry.path) || [...ancestors, entry.path].some((path) => usedPaths.has(path))) continue;
    const folder = ancestors.find((path) => !mixed.has(path));
    const name = folder === undefined ? `${parentOf(entry.path) || '.'}/*` : `${folder}/`;
    const group = groups.get(name) ?? { name, entries: [] };
    groups.set(name, group);
    group.entries.push(entry);
  }
  return [...groups.values()];
}
