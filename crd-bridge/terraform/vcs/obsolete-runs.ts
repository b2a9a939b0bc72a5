/** Decides whether the run of a push or a pull request is still wanted when it has not started yet (T24.12). */
import type { Refusal } from '../../../api/core/refusal.js';
import { toBranchName } from '../../../api/terraform/source/git-url.js';
import { isTerminalRunPhase } from '../../../api/terraform/run-ends.js';
import type { Workspace } from '../../../api/terraform/schema/workspace.js';
import { readRunOrigin } from '../activities/create-run.js';
import { byCreation } from '../start/order.js';
import type { CachedRun, IacDeps } from '../types.js';
import { readBranchStatus } from './branch-status.js';

export const isFromVcs = (run: CachedRun): boolean => readRunOrigin(run)?.kind === 'vcs';
export const isPushRun = (run: CachedRun): boolean =>
  isFromVcs(run) && run.spec.vcs?.pullRequest === undefined;

export function checkStillWanted(
  { runIndex }: Pick<IacDeps, 'runIndex'>,
  run: CachedRun,
  workspace: Workspace,
): Refusal | undefined {
  if (!isFromVcs(run)) return undefined;
  const { pullRequest, branch = '' } = run.spec.vcs ?? {};
  const { metadata, spec } = workspace;
  if (pullRequest !== undefined)
    return readBranchStatus(workspace).closed?.includes(pullRequest.number) === true
      ? { reason: 'PullRequestClosed', message: `pull request ${pullRequest.number} is closed` }
      : undefined;
  if (spec.vcs === undefined || toBranchName(branch) !== toBranchName(spec.configuration.git?.ref ?? ''))
    return {
      reason: 'BranchChanged',
      message: `the workspace no longer follows branch ${JSON.stringify(branch)}; start a run to apply its current configuration`,
    };
  if (spec.vcs.supersede !== true) return undefined;
  const newer = runIndex
    .of(metadata.namespace, metadata.name)
    .find(
      (other) =>
        isPushRun(other) &&
        other.spec.type === run.spec.type &&
        other.spec.vcs?.branch === branch &&
        other.metadata.deletionTimestamp === undefined &&
        !isTerminalRunPhase(other.status?.phase) &&
        byCreation(other, run) > 0,
    );
  return (
    newer && { reason: 'Superseded', message: `run "${newer.metadata.name}" of a newer push replaces it` }
  );
}
