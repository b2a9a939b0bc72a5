/** Several runs can have the same commit or pull request, which have one status and one comment (T24.7). */
import type { Workspace } from '../../../api/terraform/schema/workspace.js';
import { byCreation } from '../start/order.js';
import { isRunOfCommit, normalizeRunType } from '../status/run-properties.js';
import type { CachedRun, IacDeps } from '../types.js';

const applies = ({ spec }: CachedRun): number => Number(normalizeRunType(spec) === 'plan_and_apply');

const isClosed = ({ status }: CachedRun): boolean => status?.reason === 'PullRequestClosed';

function outlives(run: CachedRun, closed: CachedRun): boolean {
  const end = run.status?.completionTime;
  return !isClosed(run) && (end === undefined || end >= (closed.status?.completionTime ?? ''));
}

/** The last one sets the status. A plan never hides the result of an apply, nor a closed pull request a later result. */
export function listReportingRuns(
  { runIndex }: Pick<IacDeps, 'runIndex'>,
  { metadata }: Workspace,
  commit?: string,
): CachedRun[] {
  const runs = runIndex
    .of(metadata.namespace, metadata.name)
    .filter(({ spec, status }) => isRunOfCommit(spec) && status?.reason !== 'RestoredCopy')
    .filter(({ spec }) => commit === undefined || spec.vcs?.commit === commit);
  const rank = (run: CachedRun): number =>
    isClosed(run) && runs.some((other) => outlives(other, run)) ? -1 : applies(run);
  return runs.toSorted((one, other) => rank(one) - rank(other) || byCreation(one, other));
}

/** Oldest first. Empty unless the run has a pull request that gets a comment. */
export function listCommentingRuns(
  deps: Pick<IacDeps, 'runIndex'>,
  workspace: Workspace,
  run: CachedRun,
): CachedRun[] {
  const numberOf = ({ spec: { vcs } }: CachedRun): number | undefined =>
    vcs?.pullRequest?.isMergeQueue === true ? undefined : vcs?.pullRequest?.number;
  if (workspace.spec.vcs?.comment !== true || numberOf(run) === undefined) return [];
  return listReportingRuns(deps, workspace)
    .filter((other) => numberOf(other) === numberOf(run))
    .sort(byCreation);
}
