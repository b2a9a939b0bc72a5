/** Validates the entries of a configuration archive (T5.2). */
import type { Refusal } from '../../core/refusal.js';
import {
  MAX_ARCHIVE_BYTES,
  MAX_ARCHIVE_ENTRIES,
  MAX_DOWNLOAD_BYTES,
  MAX_DOWNLOAD_ENTRIES,
  MAX_PLAN_DIRECTORY_BYTES,
  MAX_PLAN_DIRECTORY_ENTRIES,
} from '../bounds.js';

/** An archive entry as declared in its header. */
export interface ArchiveEntry {
  path: string;
  kind: 'file' | 'folder' | 'symlink' | 'hardlink' | 'other';
  /** File size in bytes. */
  size: number;
  /** Link target. */
  target?: string;
}

/** An entry that is safe to extract. */
export interface CheckedEntry extends ArchiveEntry {
  /** Zero-based index in the list of all entries. */
  position: number;
}

/** The validated contents of an archive. Paths have no `.` segments and no trailing slash. */
export interface ArchiveContent {
  entries: CheckedEntry[];
  /** Omitted engine-internal files, such as `.terraform`, which could change where state is stored. */
  leftOut: string[];
}

/** The directory, next to the configuration, for the outputs of other workspaces (T9.4). */
export const REMOTE_DATA_FOLDER = '.drover-remote-data';

const MAX_PATH = 1024;
const MAX_LINKS = 40;
const REMOVE_LINK = 'remove the link or, in a git repository, list it in .terraformignore';

/** Files and directories that engines generate. An archive may include them by mistake. */
const ENGINE_GENERATED_NAMES = [
  /^\.terraform$/,
  /^terraform\.tfstate((\.\d+)?\.backup)?$/,
  /^errored\.tfstate$/,
  /^\.terraform\.tfstate\.lock\.info$/,
  /^\.?terraform\.tfstate\.d$/,
];

export const isEngineGenerated = (path: string): boolean =>
  path.split('/').some((name) => ENGINE_GENERATED_NAMES.some((own) => own.test(name)));

/** What an archive may contain. No archive can write outside its directory. */
export interface ArchiveRules {
  maxEntries: number;
  maxBytes: number;
  /**
   * Whether the archive is a copy of a directory in which the engine has run. It keeps its modes, the engine's files,
   * and links to the host's files, all of which the configuration's own code could create again.
   */
  isExactCopy: boolean;
}

export const CONFIGURATION_RULES: ArchiveRules = {
  maxEntries: MAX_ARCHIVE_ENTRIES,
  maxBytes: MAX_ARCHIVE_BYTES,
  isExactCopy: false,
};
export const DOWNLOAD_RULES: ArchiveRules = {
  maxEntries: MAX_DOWNLOAD_ENTRIES,
  maxBytes: MAX_DOWNLOAD_BYTES,
  isExactCopy: false,
};
export const PLAN_DIRECTORY_RULES: ArchiveRules = {
  maxEntries: MAX_PLAN_DIRECTORY_ENTRIES,
  maxBytes: MAX_PLAN_DIRECTORY_BYTES,
  isExactCopy: true,
};

/**
 * Validates all entries of an archive before any is extracted.
 *
 * @returns the entries to extract, or an `InvalidArchive` refusal that names the first invalid entry
 */
export function checkArchive(
  entries: readonly ArchiveEntry[],
  { maxEntries, maxBytes, isExactCopy }: ArchiveRules = CONFIGURATION_RULES,
): ArchiveContent | Refusal {
  const content: ArchiveContent = { entries: [], leftOut: [] };
  const seen = new Set<string>();
  let bytes = 0;
  if (entries.length > maxEntries) {
    return refusal(`it has ${entries.length} entries; the limit is ${maxEntries}`);
  }
  for (const [position, entry] of entries.entries()) {
    const problem = findEntryProblem(entry, isExactCopy);
    if (problem !== undefined) return refusal(`${JSON.stringify(entry.path)} ${problem}`);
    const path = normalizePath(entry.path);
    if (path === '') continue;
    bytes += entry.size;
    if (bytes > maxBytes) return refusal(`its files total more than ${maxBytes} bytes`);
    if (!isExactCopy && isEngineGenerated(path)) {
      content.leftOut.push(path);
      continue;
    }
    // Otherwise, a file could be written through a link with the same name.
    if (seen.has(path) && entry.kind !== 'folder') return refusal(`${JSON.stringify(path)} appears twice`);
    seen.add(path);
    content.entries.push({ ...entry, path, position });
  }
  return checkLinks(content.entries, isExactCopy) ?? content;
}

const refusal = (what: string): Refusal => ({
  reason: 'InvalidArchive',
  message: `invalid configuration archive: ${what}`,
});

function findEntryProblem({ path, kind, target }: ArchiveEntry, isExactCopy: boolean): string | undefined {
  if (path.includes('\0') || target?.includes('\0')) return 'has a NUL in its name';
  if (path.length > MAX_PATH) return `has a path longer than ${MAX_PATH} characters`;
  if (path.startsWith('/') || /^[A-Za-z]:[\\/]/.test(path))
    return 'is an absolute path; paths must be relative to the archive root';
  if (path.split('/').includes('..')) return 'escapes the archive with ".."';
  if (kind === 'other')
    return 'is a device, a pipe or a socket; only files, directories and links are allowed';
  const isLink = kind === 'symlink' || kind === 'hardlink';
  if (isLink && (target === undefined || target === '')) return 'is a link with an empty target';
  if (isLink && target!.startsWith('/') && !(isExactCopy && kind === 'symlink'))
    return `is a link to ${JSON.stringify(target)}, which is outside the archive; ${REMOVE_LINK}`;
  return undefined;
}

const normalizePath = (path: string): string =>
  path
    .split('/')
    .filter((name) => name !== '' && name !== '.')
    .join('/');

/** Resolves every link through all other links, as the operating system will after extraction. */
function checkLinks(entries: readonly ArchiveEntry[], mayEscape: boolean): Refusal | undefined {
  const symlinks = mapSymlinks(entries);
  const files = new Set(entries.filter(({ kind }) => kind === 'file').map(({ path }) => path));
  for (const { path, kind, target = '' } of entries) {
    const through = parentsOf(path).find((parent) => symlinks.has(parent));
    if (through !== undefined) {
      return refusal(`${JSON.stringify(path)} would be written through the link ${JSON.stringify(through)}`);
    }
    if (kind === 'hardlink' && !files.has(normalizePath(target))) {
      return refusal(
        `${JSON.stringify(path)} is a hard link to ${JSON.stringify(target)}, which is not a file in the archive`,
      );
    }
    if (kind === 'symlink' && !mayEscape && resolveSymlink(path, symlinks) === undefined) {
      return refusal(
        `${JSON.stringify(path)} is a link to ${JSON.stringify(target)}, which escapes the archive or forms a loop; ${REMOVE_LINK}`,
      );
    }
  }
  return undefined;
}

const parentsOf = (path: string): string[] => {
  const names = path.split('/');
  return names.slice(1).map((_, index) => names.slice(0, index + 1).join('/'));
};

/** Returns the target of each symbolic link, by its path. */
export const mapSymlinks = (entries: readonly Omit<ArchiveEntry, 'size'>[]): Map<string, string> =>
  new Map(entries.flatMap(({ path, kind, target = '' }) => (kind === 'symlink' ? [[path, target]] : [])));

/** Resolves the links in a path. Returns undefined if one of them escapes the archive or loops. */
export function resolveSymlink(link: string, symlinks: ReadonlyMap<string, string>): string | undefined {
  const ahead = link.split('/');
  const done: string[] = [];
  let followed = 0;
  while (ahead.length > 0) {
    const name = ahead.shift()!;
    if (name === '' || name === '.') continue;
    if (name === '..') {
      if (done.pop() === undefined) return undefined;
      continue;
    }
    const target = symlinks.get([...done, name].join('/'));
    if (target === undefined) {
      done.push(name);
      continue;
    }
    followed += 1;
    if (followed > MAX_LINKS || target.startsWith('/')) return undefined;
    ahead.unshift(...target.split('/'));
  }
  return done.join('/');
}
