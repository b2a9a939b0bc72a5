/**
 * Compares the commit of a push or a pull request with its branch, at the run's turn (T24.11, T24.13). A push run then
 * holds the slot, so no other commit can be applied in between.
 */
import { toBranchName } from '../../../api/terraform/source/git-url.js';
import type { PinnedSpecs } from '../../../api/terraform/pinned-specs.js';
import type { RunPin } from '../../../api/terraform/run-pin.js';
import type { ReachedCommit, SourceNotes } from '../../../api/terraform/source/notes.js';
import { OperationRefused } from '../../../shared/terraform/operation/refused.js';
import type { FetchedCommit } from '../fetch/git.js';
import { touchesWorkspace } from './check-branch.js';
import { fetchBranchHistory, type BranchHistory } from './history.js';

interface Run {
  pin: RunPin;
  specs: PinnedSpecs;
  /** Undefined if it is unknown. */
  reached: readonly ReachedCommit[] | undefined;
}

/** @throws OperationRefused `Superseded` if applying the commit would undo a later one */
export async function compareWithBranch(fetched: FetchedCommit, run: Run): Promise<SourceNotes> {
  const { commit, repository } = fetched;
  const { workspace, run: spec, isPush } = run.specs;
  const isPullRequest = spec.vcs?.pullRequest !== undefined;
  if (!isPullRequest && (isPush !== true || run.pin.type !== 'plan_and_apply')) return {};
  const branch = toBranchName(workspace.configuration.git?.ref ?? '');
  const head = await repository.findBranch(branch);
  if (head === commit) return {};
  if (head === undefined) return { isOffBranch: !isPullRequest };
  const history = await fetchBranchHistory(repository, branch);
  if (history.head === commit) return {};
  if (isPullRequest) return { isBehind: (await history.findMergeBase(commit)) !== history.head };
  const isOffBranch = !(await history.isAncestor(commit, history.head));
  // This also fetches the ancestors of the commit.
  if (isOffBranch) await history.findMergeBase(commit);
  if (!(await isSuperseded(fetched, history, run))) return { isOffBranch };
  throw new OperationRefused({
    reason: 'Superseded',
    message: `commit ${commit.slice(0, 12)} is not applied, because another run has applied changes that it lacks, and the branch has moved on to ${history.head.slice(0, 12)}; to roll back to it, create a run with spec.vcs.commit`,
  });
}

/** A push is dropped only if its changes are not lost: they are applied already, or the head starts a run of its own. */
async function isSuperseded(
  { commit, repository }: FetchedCommit,
  { head, isAncestor }: BranchHistory,
  { pin, specs, reached }: Run,
): Promise<boolean> {
  const last = reached?.at(-1);
  // A rollback by hand does not make a push that has waited since before it the newest.
  const recent = reached?.filter((one) => one === last || one.at >= (pin.about?.createdAt ?? '')) ?? [
    { commit: undefined },
  ];
  let isNewest = true;
  for (const other of recent)
    isNewest &&= other.commit !== undefined && (await isAncestor(other.commit, commit));
  if (isNewest) return false;
  const applied = last?.isComplete === true ? last.commit : undefined;
  if (applied !== undefined && (await isAncestor(applied, head)) && (await isAncestor(commit, applied)))
    return true;
  const filter = { workdir: pin.workdir, varFiles: pin.options?.varFiles, paths: specs.workspace.vcs?.paths };
  return touchesWorkspace(repository, filter, { from: commit, to: head });
}
