/** Answers questions about the history of a branch, and fetches only as much of it as they need. */
import { OperationRefused } from '../../../shared/terraform/operation/refused.js';
import type { GitRepository } from '../fetch/git.js';

/** Most pushes and pull requests are shorter than this. */
const DEPTH = 50;

export interface BranchHistory {
  head: string;
  /** Returns the commits of the branch, newest first. Those of `wanted` that it lacks are not on the branch. */
  listCommits(wanted: readonly string[]): Promise<string[]>;
  /** Whether `newer`, which must have been fetched, is `older` or descends from it. */
  isAncestor: (older: string, newer: string) => Promise<boolean>;
  /** Returns where a commit branches off, or undefined if it cannot be fetched or shares no history. */
  findMergeBase(commit: string): Promise<string | undefined>;
}

export async function fetchBranchHistory(repository: GitRepository, branch: string): Promise<BranchHistory> {
  const lines = async (...args: string[]): Promise<string[]> =>
    (await repository.git(args)).split('\n').filter((line) => line !== '');
  const refspecs = [`+refs/heads/${branch}:refs/branch`];
  await repository.fetch([`--depth=${DEPTH}`], refspecs);
  const [head = ''] = await lines('rev-parse', 'refs/branch');
  async function fetchWholeHistory(): Promise<void> {
    const [isShallow] = await lines('rev-parse', '--is-shallow-repository');
    if (isShallow === 'true') await repository.fetch(['--unshallow'], refspecs);
  }
  /** Whether the commit has commits of its own on top of one that the branch has. */
  const branchesOff = async (commit: string): Promise<boolean> =>
    (await lines('rev-list', '--boundary', commit, `^${head}`)).some((line) => line.startsWith('-'));
  async function listCommits(wanted: readonly string[], from = head): Promise<string[]> {
    const known = await lines('rev-list', '--topo-order', from);
    if (wanted.every((commit) => known.includes(commit))) return known;
    await fetchWholeHistory();
    return lines('rev-list', '--topo-order', from);
  }
  return {
    head,
    listCommits,
    isAncestor: async (older, newer) => (await listCommits([older], newer)).includes(older),
    async findMergeBase(commit) {
      const refspec = `+${commit}:refs/proposed/${commit}`;
      try {
        await repository.fetch([`--depth=${DEPTH}`], [refspec]);
      } catch (error) {
        if (error instanceof OperationRefused) return undefined;
        throw error;
      }
      refspecs.push(refspec);
      if (!(await branchesOff(commit))) await fetchWholeHistory();
      // `merge-base` reports unrelated histories with the same exit code as an error.
      if (!(await branchesOff(commit))) return undefined;
      return (await lines('merge-base', head, commit))[0];
    },
  };
}
