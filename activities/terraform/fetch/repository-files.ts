/** Turns a checkout into the files of a run, and notes everything in which they differ (T23.5, T23.7, T23.8). */
import { posix } from 'node:path';
import { mapSymlinks, resolveSymlink } from '../../../api/terraform/source/archive.js';
import type { EarlierRuns, SourceNotes } from '../../../api/terraform/source/notes.js';
import { IGNORE_FILE } from '../../../api/terraform/source/terraformignore.js';
import { fetchFailure } from './download.js';
import type { GitOptions } from './git-command.js';
import { resolveLfsFiles, type MissingFile } from './lfs.js';
import { findNamedPaths, isWithin, type RootModule, findUsedPaths } from './references.js';
import { findStateFile } from './root-module.js';
import { disableStrayLinks, fitRepository, formatPaths } from './select-files.js';
import type { SourceEntry } from './source.js';

export interface RunFiles {
  entries: SourceEntry[];
  notes: SourceNotes;
  warnings: string[];
}

interface Options extends GitOptions {
  pauseMs: number;
  maxBytes: number;
  lastApply: EarlierRuns['lastApply'];
}

/** @throws OperationRefused `TooLarge`, or `FetchFailed` if a used file is missing from Git LFS */
export async function selectRepositoryFiles(
  checkout: readonly SourceEntry[],
  root: RootModule,
  options: Options,
): Promise<RunFiles> {
  const linked = disableStrayLinks(checkout, root.workdir);
  const { omitted, ...fitted } = await fitRepository(linked.entries, root, options.maxBytes);
  const { entries, missing } = await resolveLfsFiles(fitted.entries, options);
  const converted = entries.flatMap((entry) =>
    entry.kind === 'file' && entry.isConverted ? entry.path : [],
  );
  const named = missing.length + converted.length === 0 ? [] : await findNamedPaths(entries, root);
  const isUsed = (path: string): boolean => named.some((folder) => isWithin(path, folder));
  const needed = describeMissing(missing.filter(({ path }) => isUsed(path)));
  if (needed !== undefined) throw fetchFailure(needed);
  return {
    entries,
    notes: {
      omitted,
      unreadable: describeMissing(missing) ?? describeStates(await findReadStates(entries, root)),
      ...noteConverted(converted, isUsed, options.lastApply),
    },
    warnings: [omitted, linked.warning, describeMissing(missing)].filter((text) => text !== undefined),
  };
}

const describeMissing = (missing: readonly MissingFile[]): string | undefined =>
  missing[0] &&
  `cannot get ${formatPaths(missing.map(({ path }) => path))} from Git LFS: ${missing[0].cause}; upload missing objects with "git lfs push --all", or list the files in ${IGNORE_FILE}`;

/** The state files that the configuration may read. The workdir's own count only if it names them. */
async function findReadStates(entries: readonly SourceEntry[], root: RootModule): Promise<string[]> {
  const states = entries
    .map(({ path }) => path)
    .filter(
      (path) => posix.basename(path) === 'terraform.tfstate' && !path.split('/').includes('.terraform'),
    );
  if (states.length === 0) return [];
  const folder = resolveSymlink(root.workdir, mapSymlinks(entries)) ?? root.workdir;
  const used = await findUsedPaths(entries, root);
  return states.filter((path) => {
    const isOwn = findStateFile([path], folder) !== undefined;
    return used.some((named) => isWithin(path, named) && !(isOwn && isWithin(folder, named)));
  });
}

const describeStates = (paths: readonly string[]): string | undefined =>
  paths[0] &&
  `a run gets no state files, but the configuration may read ${formatPaths(paths)}; use spec.remoteData, or list them in ${IGNORE_FILE}`;

/** Release 0.2.0 converted nothing, so after its applies any converted file may change the plan. */
function noteConverted(
  converted: readonly string[],
  isUsed: (path: string) => boolean,
  lastApply: EarlierRuns['lastApply'],
): SourceNotes {
  if (converted.length === 0) return {};
  const used = converted.filter(isUsed);
  const converts = used.length > 0 ? 'used' : 'unused';
  const isNew =
    lastApply !== undefined &&
    (lastApply.notes === undefined || (converts === 'used' && lastApply.notes.converts !== 'used'));
  return { converts, newlyConverted: isNew ? formatPaths(used.length > 0 ? used : converted) : undefined };
}
