/**
 * The wrapper around every placement activity: authorization, the Lease check, heartbeats and error classification
 * (P1.4, P16).
 */
import { Context } from '@temporalio/activity';
import { ApplicationFailure } from '@temporalio/common';
import { DRPC } from '../../api/placement/names.js';
import { withPeriodicHeartbeats } from '../../runtime/temporal/heartbeats.js';
import { PLACEMENT_WORKFLOWS, type PlacementAuthority } from '../../workflows/placement/contract.js';
import { checkCallerIsCurrent, checkPlacementSeals, type PlacementSealRejection } from './authority.js';
import type { PlacementDeps } from './deps.js';
import { createPlacementHubClient, type PlacementHubClient } from './hub.js';
import { toHubRefusal } from './hub-errors.js';
import type { S3StoreContext } from './stores/store.js';

interface AuthorizedTask {
  authority: PlacementAuthority<unknown>;
  mayRecall?: true;
}
type Rejection = PlacementSealRejection | { kind: 'Forbidden' | 'Rejected'; message: string };

/**
 * Runs a read for a workflow that the bridge has sealed.
 *
 * @throws ApplicationFailure `NotSealed`, `Forbidden` or `Rejected`, all non-retryable
 */
export async function runPlacementRead<T>(
  deps: PlacementDeps,
  task: AuthorizedTask,
  read: (stores: S3StoreContext) => Promise<T>,
): Promise<T> {
  const result = await runAuthorized(deps, task, async (stores) => ({
    kind: 'Read' as const,
    value: await read(stores),
  }));
  if (result.kind !== 'Read') throw ApplicationFailure.nonRetryable(result.message, result.kind);
  return result.value;
}

/** Runs a write for the workflow that currently manages the object, unless Ramen's hub operator is running. */
export const runPlacementWrite = <T>(
  deps: PlacementDeps,
  task: AuthorizedTask,
  write: (hub: PlacementHubClient) => Promise<T>,
): Promise<T | Rejection | { kind: 'LeaseHeld'; message: string }> =>
  runAuthorized(deps, task, async ({ hub }) => {
    const { kind, namespace, name } = task.authority.entity;
    const [object, lease] = await Promise.all([
      kind === DRPC.kind ? hub.drpc({ namespace, name }) : hub.drCluster(name),
      hub.lease(),
    ]);
    const outdated = await checkCallerIsCurrent(deps, task.authority, object);
    if (outdated !== undefined) return outdated;
    if (lease.isHeld)
      return {
        kind: 'LeaseHeld' as const,
        message: "Ramen's hub operator holds its Lease or has pods: scale it down first",
      };
    return write(hub);
  });

function runAuthorized<T>(
  deps: PlacementDeps,
  { authority, mayRecall }: AuthorizedTask,
  work: (stores: S3StoreContext) => Promise<T>,
): Promise<T | Rejection> {
  const context = Context.current();
  const signal = context.cancellationSignal;
  const type =
    authority.entity.kind === DRPC.kind ? PLACEMENT_WORKFLOWS.placement : PLACEMENT_WORKFLOWS.cluster;
  const attempt = async (): Promise<T | Rejection> => {
    try {
      return (
        (await checkPlacementSeals(deps, authority, type)) ??
        (await work({ hub: createPlacementHubClient(deps, signal, { mayRecall }), signal }))
      );
    } catch (error) {
      const refusal = toHubRefusal(error);
      if (refusal === undefined) throw error;
      return refusal;
    }
  };
  return context.info.isLocal ? attempt() : withPeriodicHeartbeats(context, attempt);
}
