/**
 * Gives a passing status to the pull requests that start no run, so that the status can be a required check (T24.14), and
 * withdraws the plan of an earlier commit from their comment.
 */
import type { Revision } from '../../../api/terraform/schema/vcs.js';
import type { Workspace } from '../../../api/terraform/schema/workspace.js';
import type { BranchCheck } from '../../../workflows/terraform/contract/vcs.js';
import { refOf } from '../../core/object-ref.js';
import type { IacDeps } from '../types.js';
import { isSameDelivery, readBranchStatus } from './branch-status.js';
import { buildStatusTask, recordStatusFailure } from './commit-statuses.js';
import { callGitHost } from './host-calls.js';
import { listReportingRuns } from './reporting-runs.js';

export function listUntouched(
  deps: IacDeps,
  workspace: Workspace,
  { handled, proposals, pushes }: BranchCheck,
): Revision[] {
  const { requiredCheck, comment } = workspace.spec.vcs ?? {};
  if (requiredCheck !== true && comment !== true) return [];
  const hadRun = ({ pullRequest }: Revision): boolean =>
    listReportingRuns(deps, workspace).some(
      ({ spec }) => spec.vcs?.pullRequest?.number === pullRequest?.number,
    );
  // After its merge, a pull request no longer differs from the branch, but its run's status must stay.
  const hasRun = (commit: string): boolean =>
    pushes.includes(commit) ||
    proposals.some((each) => each.commit === commit) ||
    listReportingRuns(deps, workspace, commit).length > 0;
  return (readBranchStatus(workspace).pending ?? [])
    .filter(
      (delivery) =>
        delivery.pullRequest !== undefined && handled.some((each) => isSameDelivery(each, delivery)),
    )
    .filter((delivery) => !hasRun(delivery.commit) && (requiredCheck === true || hadRun(delivery)))
    .map(({ isReopened: _, ...revision }) => revision);
}

/** @returns the requeue delay in milliseconds, if any */
export async function reconcileUntouched(deps: IacDeps, workspace: Workspace): Promise<number | undefined> {
  const delays: number[] = [];
  for (const { check, ...revision } of readBranchStatus(workspace).untouched ?? []) {
    const task = buildStatusTask(deps, workspace, {
      owner: workspace,
      call: `untouched-${check}-${revision.commit}`,
      revision,
    });
    const status = { state: 'success', description: 'No files of this workspace are changed' } as const;
    const withdrawsCommentOn =
      workspace.spec.vcs?.comment === true ? revision.pullRequest?.number : undefined;
    const isCommentOnly = workspace.spec.vcs?.requiredCheck !== true;
    const call = task && { ...task, ...status, withdrawsCommentOn, isCommentOnly };
    const result = call && (await callGitHost(deps, workspace, call));
    if (result?.kind === 'running') {
      if (result.problem !== undefined) recordStatusFailure(deps, workspace, result.problem);
      delays.push(result.requeueMs);
      continue;
    }
    if (result?.kind === 'refused') recordStatusFailure(deps, workspace, result.message);
    await deps.writer.status(deps.caches.workspaces, refOf(workspace), ({ status: current }) => {
      const left = current?.vcs?.untouched?.filter(
        (each) => each.check !== check || each.commit !== revision.commit,
      );
      return (
        left && { ...current, vcs: { ...current?.vcs, untouched: left.length === 0 ? undefined : left } }
      );
    });
  }
  return delays.length === 0 ? undefined : Math.min(...delays);
}
