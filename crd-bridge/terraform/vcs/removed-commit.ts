import type { RunPin, RunSnapshot } from '../../../api/terraform/run-pin.js';
import type { Workspace } from '../../../api/terraform/schema/workspace.js';
import type { PendingPlan } from '../activities/approvals.js';

/** Returns the `CommitRemoved` acknowledgment if a force-push has removed the run's commit from the branch (T24.10). */
export function listRemovedCommitAcks(
  pin: RunPin | undefined,
  workspace: Workspace | undefined,
  snapshot?: RunSnapshot,
): PendingPlan['acks'] {
  const removed =
    snapshot?.notes?.isOffBranch === true
      ? snapshot
      : workspace?.status?.vcs?.removed?.find(({ run }) => run === pin?.runName);
  if (removed?.commit === undefined) return [];
  const why = `commit ${removed.commit.slice(0, 12)} is not on the branch, which happens after a force-push; reject this plan to let the run of the new commit start`;
  return [{ word: 'CommitRemoved', why }];
}
