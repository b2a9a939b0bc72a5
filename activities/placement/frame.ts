/**
 * The wrapper around every placement activity: authorization, the Lease check, heartbeats and error classification
 * (P1.4, P16).
 */
import { Context } from '@temporalio/activity';
import { ApplicationFailure } from '@temporalio/common';
import { DRPC } from '../../api/placement/names.js';
import { KubeError } from '../../kube/error.js';
import { withSignsOfLife } from '../../runtime/signs-of-life.js';
import { PLACEMENT_WORKFLOWS, type PlacementAuthority } from '../../workflows/placement/contract.js';
import { refuseOutdated, refuseUnsealed, type NotSealed } from './authority.js';
import type { PlacementDeps } from './deps.js';
import { openHub, type Hub } from './hub.js';
import type { Stores } from './store.js';

interface Asked {
  authority: PlacementAuthority<unknown>;
  mayRecall?: true;
}
type Refused = NotSealed | { kind: 'Forbidden'; message: string };

/** API server status codes that a retry cannot change. All other errors are retried. */
const REFUSALS: ReadonlySet<number> = new Set([400, 401, 403, 422]);

/**
 * Runs a read for a workflow that the bridge has sealed.
 *
 * @throws ApplicationFailure `NotSealed` or `Forbidden`, both non-retryable
 */
export async function reading<T>(
  deps: PlacementDeps,
  asked: Asked,
  read: (stores: Stores) => Promise<T>,
): Promise<T> {
  const result = await framed(deps, asked, async (stores) => ({
    kind: 'Read' as const,
    value: await read(stores),
  }));
  if (result.kind !== 'Read') throw ApplicationFailure.nonRetryable(result.message, result.kind);
  return result.value;
}

/** Runs a write for the workflow that currently manages the object, unless Ramen's hub operator is running. */
export const writing = <T>(
  deps: PlacementDeps,
  asked: Asked,
  write: (hub: Hub) => Promise<T>,
): Promise<T | Refused | { kind: 'LeaseHeld'; message: string }> =>
  framed(deps, asked, async ({ hub }) => {
    const { kind, namespace, name } = asked.authority.entity;
    const [object, lease] = await Promise.all([
      kind === DRPC.kind ? hub.drpc({ namespace, name }) : hub.drCluster(name),
      hub.lease(),
    ]);
    const outdated = await refuseOutdated(deps, asked.authority, object);
    if (outdated !== undefined) return outdated;
    if (lease.isHeld)
      return {
        kind: 'LeaseHeld' as const,
        message: "Ramen's hub operator holds its Lease: scale it down first",
      };
    return write(hub);
  });

function framed<T>(
  deps: PlacementDeps,
  { authority, mayRecall }: Asked,
  work: (stores: Stores) => Promise<T>,
): Promise<T | Refused> {
  const context = Context.current();
  const signal = context.cancellationSignal;
  const type =
    authority.entity.kind === DRPC.kind ? PLACEMENT_WORKFLOWS.placement : PLACEMENT_WORKFLOWS.cluster;
  const attempt = async (): Promise<T | Refused> => {
    try {
      return (
        (await refuseUnsealed(deps, authority, type)) ??
        (await work({ hub: openHub(deps, signal, { mayRecall }), signal }))
      );
    } catch (error) {
      if (error instanceof KubeError && REFUSALS.has(error.code))
        return { kind: 'Forbidden', message: error.message };
      throw error;
    }
  };
  return context.info.isLocal ? attempt() : withSignsOfLife(context, attempt);
}
