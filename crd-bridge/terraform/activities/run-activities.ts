/** The bridge's activities for run workflows. Each one first verifies that the caller is the recorded workflow. */
import { ApplicationFailure } from '@temporalio/common';
import { parseOperationId } from '../../../api/terraform/operation-terms.js';
import type { TfRunBridgeActivities } from '../../../workflows/terraform/contract-bridge.js';
import type { TerraformRunStatus } from '../../../api/terraform/schema/run.js';
import { findCondition } from '../../core/conditions.js';
import type { IacAuthority } from '../review/authority.js';
import { queuedRun, runsAhead } from '../start/order.js';
import { tellWorkspace } from '../status/tell-workspace.js';
import type { RunVouching } from '../status/vouching.js';
import type { IacDeps } from '../types.js';
import { autoPermit, confirmRequest } from './confirm.js';
import { followUp } from './follow-up.js';
import { pinRun } from './pin.js';

export function createRunActivities(
  deps: IacDeps,
  { vouching, authority }: { vouching: RunVouching; authority: IacAuthority },
): TfRunBridgeActivities {
  return {
    tfPin: async ({ object }) => pinRun(deps, await vouching.vouch(object)),
    async tfTellWorkspace({ object, signal }) {
      const found = await vouching.vouch(object);
      if (found === undefined) return { kind: 'gone' };
      // Workflows request their turns in any order, especially after a worker crash, so each also enqueues the runs
      // ahead of it.
      const ahead = (signal === 'enqueue' ? runsAhead(deps, found) : [])
        .filter(({ status }) => status?.temporal !== undefined && !isQueued(status))
        .map((other) => queuedRun(deps, other));
      return { kind: await tellWorkspace(deps, found, signal, { ...queuedRun(deps, found), ahead }) };
    },
    tfConfirmRequest: async ({ object, id, context }) =>
      confirmRequest(deps, await vouching.vouch(object), { id, context }),
    tfAutoPermit: async ({ object, inDoubtCreated }) =>
      autoPermit(deps, await vouching.vouch(object), { inDoubtCreated }),
    async tfStopPlan({ object, operation, order, reason }) {
      await vouching.vouch(object);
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
      followUp(deps, authority, await vouching.vouch(object), create),
  };
}

/** These reasons show that the workspace has replied, so the run is in its queue. */
const isQueued = ({ conditions }: TerraformRunStatus): boolean =>
  ['Queued', 'Locked', 'NeedsReconcile'].includes(findCondition(conditions, 'Progressing')?.reason ?? '');
