/**
 * Fetches a commit with its submodules (T5.2). Each submodule is fetched like any other repository, not by git's own
 * recursion, so that its address passes the egress policy.
 */
import { join, posix } from 'node:path';
import { MAX_SUBMODULES } from '../../../api/terraform/bounds.js';
import type { GitCredentials } from '../../../api/terraform/source/git-credentials.js';
import { parseGitUrl, webOrigin } from '../../../api/terraform/source/git-url.js';
import { OperationRefused } from '../../../shared/terraform/operation/refused.js';
import { createPrivateFolder } from '../../../runtime/terraform/durable-files.js';
import type { GitCommand, GitOptions } from './git-command.js';
import { fetchCommit, type FetchedCommit, type GitSource } from './git.js';
import { NotFetched } from './not-fetched.js';

/**
 * Fetches a commit and, recursively, its submodules. Only the repository's own host receives the credentials.
 *
 * @returns the repository's own commit first. The paths in each tar file start at the root of the configuration.
 * @throws OperationRefused `EgressRefused`, `FetchFailed`, `TooLarge`
 * @throws NotFetched if a retry may help
 */
export async function fetchWithSubmodules(source: GitSource, options: GitOptions): Promise<FetchedCommit[]> {
  const sources = [source];
  const fetched: FetchedCommit[] = [];
  // The loop also visits the sources that it appends.
  for (const [index, each] of sources.entries()) {
    const folder = join(options.folder, String(index));
    await createPrivateFolder(folder);
    const credentials = selectCredentials(source, each.url);
    const found = await fetchCommit({ ...each, credentials }, { ...options, folder }).catch(
      (error: unknown) => {
        throw each.path === undefined ? error : nameSubmodule(each.path, error);
      },
    );
    fetched.push(found);
    sources.push(...(await listSubmodules(each, found)));
    if (sources.length - 1 > MAX_SUBMODULES)
      throw new OperationRefused({
        reason: 'TooLarge',
        message: `${source.url} has more than ${MAX_SUBMODULES} submodules; ${HOW_TO_SKIP}`,
      });
  }
  return fetched;
}

/** A password is also bound to the port, because another server on the same host would learn it. */
function selectCredentials({ url, credentials }: GitSource, target: string): GitCredentials | undefined {
  const [own, other] = [parseGitUrl(url), parseGitUrl(target)];
  if (own === undefined || other?.host !== own.host) return undefined;
  return other.protocol === 'ssh' || other.origin === webOrigin(own) ? credentials : undefined;
}

const HOW_TO_SKIP = 'to skip a submodule, set "update = none" for it in .gitmodules';

function nameSubmodule(path: string, error: unknown): unknown {
  if (error instanceof OperationRefused) return refuse(path, error.message, error.reason);
  return error instanceof NotFetched ? new NotFetched(`submodule ${path}: ${error.message}`) : error;
}

const refuse = (path: string, cause: string, reason = 'FetchFailed'): OperationRefused =>
  new OperationRefused({ reason, message: `submodule ${path}: ${cause}; ${HOW_TO_SKIP}` });

/** Lists the submodules that `git submodule update --init` would check out. */
async function listSubmodules(
  parent: GitSource,
  { commit, repository: { git } }: FetchedCommit,
): Promise<GitSource[]> {
  const links = (await git(['ls-tree', '-r', '-d', '-z', commit])).split('\0').flatMap((line) => {
    const [, ref, path] = /^160000 commit (\w+)\t(.+)$/s.exec(line) ?? [];
    return ref === undefined || path === undefined ? [] : [{ ref, path }];
  });
  if (links.length === 0) return [];
  const declared = await readGitmodules(commit, git);
  return links.flatMap(({ ref, path: own }) => {
    const path = parent.path === undefined ? own : `${parent.path}/${own}`;
    const { url, update } = declared.find((each) => each.path === own) ?? {};
    if (update === 'none') return [];
    if (url === undefined)
      throw refuse(path, '.gitmodules has no url for it; add one, or remove the submodule');
    const resolved = resolveSubmoduleUrl(url, parent.url);
    // The URL is not quoted, because it may contain a password.
    if (resolved === undefined)
      throw refuse(
        path,
        'its url must be relative, https without a password, or SSH on the host of its repository',
      );
    return [{ url: resolved, ref, path }];
  });
}

type SubmoduleSettings = Partial<Record<string, string>>;

async function readGitmodules(commit: string, git: GitCommand): Promise<SubmoduleSettings[]> {
  if ((await git(['ls-tree', commit, '.gitmodules'])) === '') return [];
  const listed = await git(['config', '--no-includes', '-z', '--list', `--blob=${commit}:.gitmodules`]);
  const byName = new Map<string, SubmoduleSettings>();
  for (const line of listed.split('\0')) {
    const [, name, key = '', value] = /^submodule\.([^\n]+)\.(path|url|update)\n(.*)$/s.exec(line) ?? [];
    if (name !== undefined) byName.set(name, { ...byName.get(name), [key]: value });
  }
  return [...byName.values()];
}

/**
 * Returns the URL from which to fetch a submodule, or undefined if there is none. If the parent is fetched over HTTPS,
 * so is an SSH URL on its host. The commit's ID guarantees that the files are the same.
 */
export function resolveSubmoduleUrl(written: string, parentUrl: string): string | undefined {
  if (/^\.\.?\//.test(written)) return resolveRelativeUrl(written, parentUrl);
  const [url, parent] = [parseGitUrl(written), parseGitUrl(parentUrl)];
  if (url?.protocol === 'https') return `${url.origin}/${url.path}`;
  if (url === undefined || url.host !== parent?.host) return undefined;
  return parent.protocol === 'https' ? `${parent.origin}/${url.path}` : written;
}

/** Unlike a browser, git resolves against the parent's URL as a directory. */
function resolveRelativeUrl(written: string, parentUrl: string): string {
  if (parentUrl.includes('://')) return new URL(written, parentUrl.replace(/\/*$/, '/')).href;
  const pathStart = parentUrl.indexOf(':') + 1;
  return parentUrl.slice(0, pathStart) + posix.join(parentUrl.slice(pathStart), written);
}
