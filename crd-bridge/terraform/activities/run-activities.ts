/** The bridge's activities for run workflows. Each one first verifies that the caller is the recorded workflow. */
import { ApplicationFailure } from '@temporalio/common';
import { parseOperationId } from '../../../api/terraform/operation/terms.js';
import type { QueuedRunReview, TfRunBridgeActivities } from '../../../workflows/terraform/contract/bridge.js';
import type { TerraformRunStatus } from '../../../api/terraform/schema/run.js';
import { findCondition } from '../../core/status/conditions.js';
import type { IacAuthorizer } from '../review/authority.js';
import { toQueuedRun, listRunsAhead } from '../start/order.js';
import { signalWorkspace } from '../status/signal-workspace.js';
import type { TfRunCallerVerifier } from '../status/caller-verifier.js';
import type { CachedRun, IacDeps } from '../types.js';
import { confirmRunRequest } from './confirm.js';
import { autoPermitApply } from './permit.js';
import { createFollowUpRun } from './follow-up.js';
import { announceRun, pinRun } from './pin.js';
import { getLiveWorkspace } from '../start/find-workspace.js';
import { checkStillWanted, isFromVcs } from '../vcs/obsolete-runs.js';

export function createTfRunBridgeActivities(
  deps: IacDeps,
  { verifier, authority }: { verifier: TfRunCallerVerifier; authority: IacAuthorizer },
): TfRunBridgeActivities {
  return {
    tfPin: async ({ object }) => pinRun(deps, await verifier.verify(object)),
    async tfTellWorkspace({ object, signal, announce = false }) {
      const found = await verifier.verify(object);
      if (found === undefined) return { kind: 'gone' };
      // Workflows request their turns in any order, especially after a worker crash, so each also enqueues the runs
      // ahead of it.
      const ahead = (signal === 'enqueue' ? listRunsAhead(deps, found) : [])
        .filter(({ status }) => status?.temporal !== undefined && !isQueued(status))
        .map((other) => toQueuedRun(deps, other));
      const kind = await signalWorkspace(deps, found, signal, { ...toQueuedRun(deps, found), ahead });
      return signal === 'enqueue' ? { kind, ...(await reviewQueuedRun(deps, found, announce)) } : { kind };
    },
    tfConfirmRequest: async ({ object, id, context }) =>
      confirmRunRequest(deps, await verifier.verify(object), { id, context }),
    tfAutoPermit: async ({ object, inDoubtCreated }) =>
      autoPermitApply(deps, await verifier.verify(object), { inDoubtCreated }),
    async tfStopPlan({ object, operation, order, reason }) {
      await verifier.verify(object);
      const parsed = parseOperationId(operation);
      if (parsed?.run !== object.uid || parsed.kind !== 'plan')
        throw ApplicationFailure.nonRetryable(
          `${operation} is not a plan of this run; only a user can interrupt an apply`,
          'NotAPlan',
        );
      await deps.server?.control(
        operation,
        order === 'kill'
          ? { kind: 'kill', reason, afterMs: deps.settings.killAfterMs }
          : { kind: 'interrupt', order: { by: 'request', reason } },
      );
    },
    tfCreateRun: async ({ object, create }) =>
      createFollowUpRun(deps, authority, await verifier.verify(object), create),
  };
}

async function reviewQueuedRun(deps: IacDeps, run: CachedRun, announce: boolean): Promise<QueuedRunReview> {
  if (!announce && !isFromVcs(run)) return {};
  const workspace = await getLiveWorkspace(deps, run.metadata.namespace ?? '', run.spec.workspaceRef.name);
  if (workspace === undefined) return {};
  return {
    obsolete: checkStillWanted(deps, run, workspace),
    notifications: announce ? await announceRun(deps, run, workspace) : undefined,
  };
}

/** These reasons show that the workspace has replied, so the run is in its queue. */
const isQueued = ({ conditions }: TerraformRunStatus): boolean =>
  ['Queued', 'Locked', 'NeedsReconcile'].includes(findCondition(conditions, 'Progressing')?.reason ?? '');
