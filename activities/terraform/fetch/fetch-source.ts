/** Gets the files of a run from their source (T5.2). */
import { join, posix } from 'node:path';
import { DOWNLOAD_RULES } from '../../../api/terraform/source/archive.js';
import { generateConfigFiles } from '../../../api/terraform/source/generated-files.js';
import { toBranchName } from '../../../api/terraform/source/git-url.js';
import type { PinnedSpecs } from '../../../api/terraform/pinned-specs.js';
import type { RunPin } from '../../../api/terraform/run-pin.js';
import type { ConfigurationSpec } from '../../../api/terraform/schema/common.js';
import type { EarlierRuns } from '../../../api/terraform/source/notes.js';
import { unpackArchive } from '../../../shared/terraform/operation/archive-files.js';
import { throwIfRefusal } from '../../../shared/terraform/operation/refused.js';
import { createPrivateFolder } from '../../../runtime/terraform/durable-files.js';
import type { EgressPolicy } from '../../core/egress.js';
import { compareWithBranch } from '../vcs/commit-order.js';
import type { AccountReader } from './account.js';
import { listCheckout } from './checkout.js';
import { decompressArchive, downloadArchive } from './download.js';
import type { GitOptions } from './git-command.js';
import { readGitCredentials } from './git-credentials.js';
import { withFetchRetries } from './not-fetched.js';
import { selectRepositoryFiles, type RunFiles } from './repository-files.js';
import { invalidConfiguration } from './root-module.js';
import { dropIgnoredFiles } from './select-files.js';
import { createInMemoryFile, listSourceEntries, type SourceEntry } from './source.js';
import { fetchWithSubmodules } from './submodules.js';

export interface SourceContext extends GitOptions {
  gitEgress: EgressPolicy;
  pin: RunPin;
  specs: PinnedSpecs;
  earlier: EarlierRuns;
  reader: AccountReader;
  pauseMs: number;
  maxBytes: number;
}

export interface FetchedSource extends RunFiles {
  /** Also those that the run does not get. */
  allPaths: string[];
  revision?: { commit: string; commitMessage: string };
}

/** Only a plan-only run may supply its own configuration (T1.3). */
export function selectSource({ type }: RunPin, { workspace, run, isBranch }: PinnedSpecs): ConfigurationSpec {
  if (run.configuration !== undefined && type !== 'plan_only')
    throw invalidConfiguration(
      `a ${type} run uses its workspace's configuration; only a plan_only run may supply its own`,
    );
  const source = run.configuration ?? workspace.configuration;
  if (run.vcs === undefined)
    return isBranch === true && run.configuration === undefined && source.git !== undefined
      ? { git: { ...source.git, ref: `refs/heads/${toBranchName(source.git.ref)}` } }
      : source;
  if (source.git !== undefined) return { git: { ...source.git, ref: run.vcs.commit } };
  throw invalidConfiguration(
    `spec.vcs.commit is ${run.vcs.commit}, but the workspace's configuration does not come from git; create a run without spec.vcs`,
  );
}

export async function fetchSource(source: ConfigurationSpec, context: SourceContext): Promise<FetchedSource> {
  if (source.git !== undefined) return fetchRepository(source.git, context);
  const { entries, leftOut } =
    source.archive === undefined
      ? { entries: await readInlineFiles(source, context), leftOut: [] }
      : await fetchArchive(source.archive, context);
  return {
    entries: await dropIgnoredFiles(entries),
    allPaths: [...listPaths(entries), ...leftOut],
    notes: {},
    warnings: [],
  };
}

const listPaths = (entries: readonly SourceEntry[]): string[] => entries.map(({ path }) => path);

async function readInlineFiles(
  { files, configMapRef, generated }: ConfigurationSpec,
  { reader, pin, specs }: SourceContext,
): Promise<SourceEntry[]> {
  if (files !== undefined) return Object.entries(files).map(([path, text]) => createInMemoryFile(path, text));
  if (configMapRef !== undefined) {
    const found = await reader.configMap(configMapRef.name, 'which holds the configuration');
    return [...found].map(([path, bytes]) => createInMemoryFile(path, bytes));
  }
  if (generated === undefined)
    throw invalidConfiguration(
      'configuration must set one of files, configMapRef, git, archive or generated',
    );
  const variables = [...(specs.workspace.variables ?? []), ...(specs.run.variables ?? [])];
  return Object.entries(generateConfigFiles(generated, variables)).map(([name, text]) =>
    createInMemoryFile(posix.join(pin.workdir, name), text),
  );
}

async function fetchArchive(
  archive: NonNullable<ConfigurationSpec['archive']>,
  context: SourceContext,
): Promise<{ entries: SourceEntry[]; leftOut: string[] }> {
  const { folder, egress, signal } = context;
  const [file, tree] = [join(folder, 'download'), join(folder, 'tree')];
  await withFetchRetries(() => downloadArchive(archive, { egress, file, signal }), context);
  await createPrivateFolder(tree);
  const { leftOut } = throwIfRefusal(
    await unpackArchive(await decompressArchive(file), tree, DOWNLOAD_RULES),
  );
  return { entries: await listSourceEntries(tree), leftOut };
}

async function fetchRepository(
  git: NonNullable<ConfigurationSpec['git']>,
  context: SourceContext,
): Promise<FetchedSource> {
  const { pin, specs, earlier } = context;
  const options = { ...context, egress: context.gitEgress, lastApply: earlier.lastApply };
  const source = { url: git.url, ref: git.ref, credentials: await readGitCredentials(git, context.reader) };
  const commits = await withFetchRetries(async (attempt) => {
    const folder = join(context.folder, `git-${attempt}`);
    await createPrivateFolder(folder);
    return fetchWithSubmodules(source, { ...options, folder });
  }, context);
  const own = commits[0]!;
  const position = await withFetchRetries(
    () => compareWithBranch(own, { pin, specs, reached: earlier.reached }),
    context,
  );
  const checkout = await listCheckout(commits);
  const root = { workdir: pin.workdir, varFiles: pin.options?.varFiles };
  const files = await selectRepositoryFiles(await dropIgnoredFiles(checkout), root, options);
  return {
    ...files,
    notes: { ...files.notes, ...position },
    allPaths: listPaths(checkout),
    revision: { commit: own.commit, commitMessage: own.message },
  };
}
