import { ApplicationFailure } from '@temporalio/common';
import type { BridgeActivities } from '../../../workflows/plan/contract/bridge.js';
import type { CallerVerifier } from '../start/caller-verifier.js';
import type { DrDeps } from '../types.js';

/** Creates the activity that a run calls to find the unfinished actions of one of its externally ended stages. */
export function createUnfinishedActivity({
  runs,
  verifier,
}: {
  runs: DrDeps['runs'];
  verifier: CallerVerifier;
}): Pick<BridgeActivities, 'unfinished'> {
  return {
    async unfinished({ workflowId, runId, run }) {
      if (run !== undefined) await verifier.run(run);
      if (!verifier.ownsStage(workflowId))
        throw ApplicationFailure.nonRetryable(
          `"${workflowId}" is not a stage of the calling workflow`,
          'NotSealed',
        );
      const stage =
        run?.workflowId === undefined
          ? { workflowId, runId }
          : await runs.describeChild({ workflowId: run.workflowId }, workflowId);
      return stage === undefined ? { actions: [], plans: [] } : runs.unfinished(stage);
    },
  };
}
