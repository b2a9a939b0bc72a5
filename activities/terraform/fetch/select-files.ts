/** Selects the files of a source that a run gets (T23.4, T23.5). */
import { cutText } from '../../../api/core/text.js';
import { mapSymlinks, resolveSymlink } from '../../../api/terraform/archive.js';
import { MAX_ARCHIVE_BYTES, MAX_ARCHIVE_ENTRIES } from '../../../api/terraform/bounds.js';
import { IGNORE_FILE, parseIgnoreFile } from '../../../api/terraform/terraformignore.js';
import { OperationRefused } from '../../../components/terraform/runner/refused.js';
import { findUsedPaths, isWithin, listAncestors, parentOf, type RootModule } from './references.js';
import type { SourceEntry } from './source.js';
import { BLOCK_BYTES } from './tar-entries.js';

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

/**
 * Keeps as much of a repository as fits an archive, because a configuration can compute the path of any file.
 *
 * @throws Refused `TooLarge` if the files that the configuration uses do not fit
 */
export async function fitRepository(all: readonly SourceEntry[], root: RootModule): Promise<SelectedFiles> {
  const stray = new Set(listStrayLinks(all, root.workdir));
  const entries = all.filter(({ path }) => !stray.has(path));
  const groups = shareOfLimit(measure(entries)) <= 1 ? [] : await selectGroupsToDrop(entries, root);
  const dropped = new Set(groups.flatMap((group) => group.entries));
  const notes = [
    ...describeOmitted([...stray], 'links that point outside the repository or form a loop'),
    ...describeOmitted(
      groups.map(({ name }) => name),
      `${dropped.size} files that the configuration does not refer to, because the repository exceeds ${LIMITS}`,
    ),
  ];
  return {
    entries: entries.filter((entry) => !dropped.has(entry)),
    ...(notes.length > 0 && {
      omitted: `${notes.join('; ')}; to choose what is left out, use ${IGNORE_FILE}`,
    }),
  };
}

const LIMITS = `${MAX_ARCHIVE_ENTRIES} files or ${MAX_ARCHIVE_BYTES / 1024 ** 2} MiB`;

function describeOmitted(names: readonly string[], what: string): string[] {
  if (names.length === 0) return [];
  const named = names.slice(0, MAX_NAMED).map((name) => JSON.stringify(cutText(name, 60, '…')));
  const more = names.length > MAX_NAMED ? ` and ${names.length - MAX_NAMED} more` : '';
  return [`left out ${what}: ${named.join(', ')}${more}`];
}

/** Such a link inside the workdir stays, and fails the run, because the engine might have read it. */
function listStrayLinks(entries: readonly SourceEntry[], workdir: string): string[] {
  const links = mapSymlinks(entries);
  return [...links.keys()].filter(
    (link) =>
      !isWithin(link, workdir) && !isWithin(workdir, link) && resolveSymlink(link, links) === undefined,
  );
}

interface Size {
  files: number;
  /** In the archive. */
  bytes: number;
}

function measure(entries: readonly SourceEntry[]): Size {
  const blocksOf = (entry: SourceEntry): number => {
    const [name, size] = entry.kind === 'file' ? [entry.path, entry.size] : [entry.path + entry.target, 0];
    // A name that is long or not ASCII needs an extended header.
    const extended = /^[ -~]{0,100}$/.test(name) ? 0 : 2 + Math.ceil(Buffer.byteLength(name) / BLOCK_BYTES);
    return 1 + extended + Math.ceil(size / BLOCK_BYTES);
  };
  return {
    files: entries.length,
    bytes: entries.reduce((sum, each) => sum + blocksOf(each), 0) * BLOCK_BYTES,
  };
}

/** Two empty blocks end an archive. */
const shareOfLimit = ({ files, bytes }: Size): number =>
  Math.max(files / MAX_ARCHIVE_ENTRIES, bytes / (MAX_ARCHIVE_BYTES - 2 * BLOCK_BYTES));

interface Group {
  name: string;
  entries: SourceEntry[];
}

/** Drops the largest unused directories first. A directory is dropped whole, so that `fileset` never sees half of it. */
async function selectGroupsToDrop(entries: readonly SourceEntry[], root: RootModule): Promise<Group[]> {
  const above = new Set(listAncestors(root.workdir));
  const used = (await findUsedPaths(entries, root)).filter((path) => !above.has(path));
  const groups = groupUnusedEntries(entries, used)
    .map((group) => ({ ...group, size: measure(group.entries) }))
    .sort((one, other) => shareOfLimit(other.size) - shareOfLimit(one.size));
  const left = measure(entries);
  const dropped: Group[] = [];
  for (const group of groups) {
    if (shareOfLimit(left) <= 1) break;
    dropped.push(group);
    left.files -= group.size.files;
    left.bytes -= group.size.bytes;
  }
  if (shareOfLimit(left) <= 1) return dropped;
  throw new OperationRefused({
    reason: 'TooLarge',
    message: `the workdir and the paths that it refers to have ${left.files} files and ${left.bytes} bytes; the limit is ${LIMITS}; list the files that the engine does not need in ${IGNORE_FILE}`,
  });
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
