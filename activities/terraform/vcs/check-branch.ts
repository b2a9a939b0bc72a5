/**
 * Decides which commits start a run (T24.2, T24.3). It trusts only the repository: a webhook merely names commits, so a
 * repeated or late delivery cannot start a run for a commit that the branch has left behind.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { compileGlobs } from '../../../api/terraform/source/glob.js';
import { OperationRefused } from '../../../shared/terraform/operation/refused.js';
import type { BranchCheck, BranchCheckTask } from '../../../workflows/terraform/contract/vcs.js';
import type { AccountReader } from '../fetch/account.js';
import type { GitOptions } from '../fetch/git-command.js';
import { readGitCredentials } from '../fetch/git-credentials.js';
import { openRepository, type GitRepository } from '../fetch/git.js';
import { findUsedPaths, isWithin } from '../fetch/references.js';
import { listTarEntries } from '../fetch/tar-entries.js';
import { fetchBranchHistory } from './history.js';
import { toBranchName } from '../../../api/terraform/source/git-url.js';

/**
 * @throws OperationRefused `NotABranch`, and the reasons of a fetch
 * @throws NotFetched if a retry may help
 */
export async function checkBranch(
  task: BranchCheckTask,
  { reader, ...options }: Omit<GitOptions, 'folder'> & { reader: Pick<AccountReader, 'secret'> },
): Promise<BranchCheck> {
  const remote = { url: task.git.url, credentials: await readGitCredentials(task.git, reader) };
  const folder = await mkdtemp(join(tmpdir(), 'drover-branch-'));
  try {
    return await inspectBranch(await openRepository(remote, { ...options, folder }), task);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

async function inspectBranch(repository: GitRepository, task: BranchCheckTask): Promise<BranchCheck> {
  const { git, previous, deliveries, watched, filter } = task;
  const listed = await repository.findBranch(toBranchName(git.ref));
  if (listed === undefined)
    throw new OperationRefused({
      reason: 'NotABranch',
      message: `${git.url} has no branch ${JSON.stringify(git.ref)}; spec.vcs needs the name of a branch in spec.configuration.git.ref`,
    });
  const check: BranchCheck = {
    ...({ kind: 'checked', at: new Date().toISOString() } as const),
    ...{ head: listed, pushes: [], proposals: [], handled: deliveries },
  };
  const pullRequests = deliveries.filter(({ pullRequest }) => pullRequest !== undefined);
  const pushed = deliveries
    .filter(({ pullRequest }) => pullRequest === undefined)
    .map(({ commit }) => commit);
  // The first check only records the head, so that enabling spec.vcs applies nothing by itself.
  const hasMoved = previous === undefined ? pushed.length > 0 : previous !== listed;
  if (!hasMoved && pullRequests.length === 0) return check;

  const history = await fetchBranchHistory(repository, toBranchName(git.ref));
  const isRelevant = (from: string | undefined, to: string, base?: string): Promise<boolean> =>
    from === undefined ? Promise.resolve(true) : touchesWorkspace(repository, filter, { from, to, base });
  if (hasMoved) {
    const commits = await history.listCommits(previous === undefined ? watched : [previous, ...watched]);
    check.head = history.head;
    check.removed = watched.filter((commit) => !commits.includes(commit));
    for (const { from, to } of listPushSteps(commits, previous, pushed))
      if (await isRelevant(from, to)) check.pushes.push(to);
  }
  for (const each of pullRequests)
    if (await isRelevant(await history.findMergeBase(each.commit), each.commit, history.head))
      check.proposals.push(each);
  return check;
}

/**
 * Splits the new commits of a branch at those that were pushed. After a force-push, the first step has no `from`.
 *
 * @param commits newest first
 */
function listPushSteps(
  commits: readonly string[],
  previous: string | undefined,
  pushed: readonly string[],
): { from: string | undefined; to: string }[] {
  const known = previous === undefined ? -1 : commits.indexOf(previous);
  // Without a known commit, an old delivery cannot be told from a new one, so only the head counts.
  if (known < 0) return commits.slice(0, 1).map((to) => ({ from: undefined, to }));
  const ends = commits.slice(0, known).filter((commit, index) => index === 0 || pushed.includes(commit));
  return ends.map((to, index) => ({ from: ends[index + 1] ?? previous, to })).toReversed();
}

/** @param base what `to` will be merged into, which may use paths that `to` does not use yet */
export async function touchesWorkspace(
  repository: GitRepository,
  { paths, ...root }: BranchCheckTask['filter'],
  { from, to, base = from }: { from: string; to: string; base?: string | undefined },
): Promise<boolean> {
  const listed = await repository.git(['diff-tree', '-r', '-z', '--name-only', '--no-renames', from, to]);
  const changed = listed.split('\0').filter((path) => path !== '');
  if (paths !== undefined) return changed.some(compileGlobs(paths));
  if (changed.some((path) => isWithin(path, root.workdir))) return true;
  const used: string[] = [];
  for (const commit of base === from ? [to] : [to, base]) {
    const tar = await repository.exportCommit(commit);
    used.push(...(await findUsedPaths(await listTarEntries([tar]), root)));
    await rm(tar);
  }
  // A changed path that is above a used one is a submodule or a link.
  return changed.some((path) => used.some((each) => isWithin(path, each) || isWithin(each, path)));
}
