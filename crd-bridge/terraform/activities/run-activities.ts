/** What the bridge does for workflows of runs; each verifies first that it is the recorded workflow which asks. */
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

/** Activities for runs. */
export function createRunActivities(
  deps: IacDeps,
  { vouching, authority }: { vouching: RunVouching; authority: IacAuthority },
): TfRunBridgeActivities {
  return {
    tfPin: async ({ object }) => pinRun(deps, await vouching.vouch(object)),
    async tfTellWorkspace({ object, signal }) {
      const found = await vouching.vouch(object);
      if (found === undefined) return { kind: 'gone' };
      // Workflows ask for their turns in any order, above all after a worker has died: each brings those ahead of it along.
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
          `${operation} is no plan of this run: an apply is interrupted by a person`,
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

/** The workspace has answered it, so it is in the queue. */
const isQueued = ({ conditions }: TerraformRunStatus): boolean =>
  ['Queued', 'Locked', 'NeedsReconcile'].includes(findCondition(conditions, 'Progressing')?.reason ?? '');
