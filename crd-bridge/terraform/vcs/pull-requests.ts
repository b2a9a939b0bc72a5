import type { Revision, VcsSpec } from '../../../api/terraform/schema/vcs.js';

/** Returns why a workspace does not plan a pull request, or undefined if it does (T24.6). */
export function explainIgnoredPullRequest(
  vcs: VcsSpec | undefined,
  { pullRequest }: Revision,
): string | undefined {
  const { pullRequests = 'SameRepository' } = vcs ?? {};
  if (pullRequest?.isMergeQueue === true && vcs?.requiredCheck !== true)
    return 'a merge queue needs spec.vcs.requiredCheck';
  if (pullRequest === undefined || pullRequests === 'IncludeForks') return undefined;
  if (pullRequests === 'None') return 'spec.vcs.pullRequests is None';
  return pullRequest.isFork === true
    ? `pull request ${pullRequest.number} comes from a fork, and a plan would run its code with the workspace's credentials; review it and push it to a branch of the repository, or set spec.vcs.pullRequests to IncludeForks`
    : undefined;
}
