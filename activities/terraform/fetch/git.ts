/** Fetches commits into a temporary bare repository (T5.2). */
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { errorMessage } from '../../../api/core/errors.js';
import { cutText, printable } from '../../../api/core/text.js';
import { COMMIT_ID, MAX_COMMIT_MESSAGE } from '../../../api/terraform/schema/vcs.js';
import { OperationRefused } from '../../../shared/terraform/operation/refused.js';
import {
  openGitAccess,
  type GitAccess,
  type GitCommand,
  type GitOptions,
  type GitRemote,
} from './git-command.js';
import { REDIRECTED } from './git-errors.js';

export interface GitSource extends GitRemote {
  ref: string;
  /** For a submodule, its directory in the configuration. */
  path?: string;
}

/** An empty local repository with one remote. Its methods throw like {@link GitCommand}. */
export interface GitRepository extends Omit<GitAccess, 'run'>, Pick<GitRemote, 'credentials'> {
  /** For temporary files. */
  folder: string;
  git: GitCommand;
  fetch(options: readonly string[], refspecs: readonly string[]): Promise<void>;
  /** Returns the commit of a remote branch, or undefined if there is no such branch. */
  findBranch(branch: string): Promise<string | undefined>;
  /** Writes the files of a commit to a tar file. @returns its path */
  exportCommit(commit: string, prefix?: string): Promise<string>;
}

export interface FetchedCommit {
  commit: string;
  /** The subject, as one printable line. */
  message: string;
  tar: string;
  /** For a submodule, its directory in the configuration. */
  path: string | undefined;
  repository: GitRepository;
}

const SHORT_COMMIT = /^[0-9a-f]{7,39}$/;
/** A server that does not serve commits by ID reports one of these. */
const COMMIT_NOT_SERVED = /not our ref|unadvertised object/i;

export async function openRepository(remote: GitRemote, options: GitOptions): Promise<GitRepository> {
  const { run, ...access } = await openGitAccess(remote, options);
  const folder = join(options.folder, 'repository');
  await run(['init', '--quiet', '--bare', '--template=', folder]);
  // Without these two attributes, an export has the same files as a checkout.
  await mkdir(join(folder, 'info'), { recursive: true });
  await writeFile(join(folder, 'info', 'attributes'), '* -export-ignore -export-subst\n');
  const git: GitCommand = (args) => run([`--git-dir=${folder}`, ...args]);
  // Git and the URL parser must agree on the host.
  let url = remote.url.startsWith('https:') ? new URL(remote.url).href : remote.url;
  /** GitLab redirects a URL without `.git` to the one with it (T23.6). */
  async function callRemote(before: readonly string[], after: readonly string[]): Promise<string> {
    try {
      return await git([...before, '--', url, ...after]);
    } catch (error) {
      if (url.endsWith('.git') || !REDIRECTED.test(errorMessage(error))) throw error;
      url = url.replace(/(\.git)?\/?$/, '.git');
      return callRemote(before, after);
    }
  }
  return {
    ...access,
    credentials: remote.credentials,
    folder: options.folder,
    git,
    async fetch(flags, refspecs) {
      await callRemote(['fetch', '--quiet', '--no-tags', '--no-recurse-submodules', ...flags], refspecs);
    },
    async findBranch(branch) {
      const name = `refs/heads/${branch}`;
      const lines = (await callRemote(['ls-remote', '--heads'], [name])).split('\n');
      return lines.map((line) => line.split('\t')).find(([, ref]) => ref === name)?.[0];
    },
    async exportCommit(commit, prefix) {
      const tar = join(options.folder, `${commit}.tar`);
      const flags = prefix === undefined ? [] : [`--prefix=${prefix}/`];
      await git(['archive', '--format=tar', ...flags, `--output=${tar}`, commit]);
      return tar;
    },
  };
}

/**
 * Fetches a commit as a tar file, without its submodules.
 *
 * @throws OperationRefused `EgressRefused`, `FetchFailed`
 * @throws NotFetched if a retry may help
 */
export async function fetchCommit(source: GitSource, options: GitOptions): Promise<FetchedCommit> {
  const repository = await openRepository(source, options);
  const { git } = repository;
  const name = await fetchRef(repository, source.ref);
  const commit = (await git(['rev-parse', '--revs-only', `${name}^{commit}`])).trim();
  if (commit === '')
    throw new OperationRefused({
      reason: 'FetchFailed',
      message: `${source.url}: the repository has no commit ${source.ref}; if a force-push removed it, run a commit that exists`,
    });
  const subject = await git(['log', '-1', '--format=%s', commit, '--']);
  const message = cutText(printable(subject), MAX_COMMIT_MESSAGE - 1, '…');
  return {
    commit,
    message,
    tar: await repository.exportCommit(commit, source.path),
    path: source.path,
    repository,
  };
}

/**
 * Fetches only the commit if possible, and otherwise all branches and tags. Git alone would prefer a tag to a branch of
 * the same name (T23.9).
 *
 * @returns the commit's local name
 */
async function fetchRef(repository: GitRepository, name: string): Promise<string> {
  const isBranch =
    !COMMIT_ID.test(name) && !name.startsWith('refs/') && (await repository.findBranch(name)) !== undefined;
  const ref = isBranch ? `refs/heads/${name}` : name;
  if (!SHORT_COMMIT.test(ref)) {
    try {
      await repository.fetch(['--depth=1'], [`+${ref}:refs/fetched`]);
      return 'refs/fetched';
    } catch (error) {
      if (!COMMIT_NOT_SERVED.test(errorMessage(error))) throw error;
    }
  }
  await repository.fetch([], ['+refs/heads/*:refs/heads/*', '+refs/tags/*:refs/tags/*']);
  return ref;
}
