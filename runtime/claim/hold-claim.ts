import type { Logger } from 'pino';
import { createClusterClaim } from './cluster-claim.js';
import type { ClaimNote, ClaimTokenStore } from './cluster-claim.js';
import { sleepUnlessAborted } from '../poll.js';
import { isRefusedByTemporal } from '../temporal/refused-by-temporal.js';

/** A claim that was held when it was opened. */
export interface HeldClaim {
  /** Rejects when another installation takes over the cluster ID. All work must then stop. */
  readonly lost: Promise<never>;
}

/** Check interval while the claim is held, in milliseconds. */
const HELD_MS = 20_000;
/** Check interval while waiting for the claim. It is shorter because startup is blocked. */
const TAKEN_MS = 5000;

/**
 * Waits until this installation owns its cluster ID, and then keeps checking that it still does.
 *
 * An installation that lacks the permissions to claim the ID logs this once and runs without a claim until it has them.
 * An operator may withhold them on purpose (docs/operate/security.md).
 *
 * @param options.renews if false, the claim is only checked, as in a worker
 * @param options.where the cluster ID and the Temporal namespace, for messages
 * @param options.isRefusedByCluster whether an error from `tokens` means that a permission is missing
 * @param options.onWait called with the reason why no work is started
 */
export async function holdClaim(options: {
  tokens: ClaimTokenStore;
  note: ClaimNote;
  renews: boolean;
  where: { cluster: string; temporal: string };
  isRefusedByCluster: (error: unknown) => boolean;
  log: Logger;
  onWait: (problem: string) => void;
  signal: AbortSignal;
  heldMs?: number;
  takenMs?: number;
}): Promise<HeldClaim> {
  const { where, log, onWait, signal } = options;
  const isRefused = (error: unknown): boolean =>
    isRefusedByTemporal(error) || options.isRefusedByCluster(error);
  const claim = createClusterClaim(options);
  const { heldMs = HELD_MS, takenMs = TAKEN_MS } = options;
  const taken = takenMessage(where);

  for (let shown: string | undefined; !signal.aborted;) {
    const found = await claim.check().catch((error: unknown) => ({ kind: 'unknown', error }) as const);
    if (found.kind === 'held') break;
    if (found.kind === 'unknown' && isRefused(found.error)) {
      log.warn(
        { err: found.error, cluster: where.cluster },
        'no permission to claim the cluster id: another installation restored from the same etcd backup would not be detected',
      );
      break;
    }
    const problem =
      found.kind === 'taken'
        ? taken
        : `cannot determine whether another installation owns this cluster id: ${String(found.error)}`;
    if (problem !== shown) log.error({ cluster: where.cluster }, problem);
    shown = problem;
    onWait(problem);
    await sleepUnlessAborted(takenMs, signal);
  }

  const lost = (async () => {
    while (!signal.aborted) {
      await sleepUnlessAborted(heldMs, signal);
      if (signal.aborted) break;
      // A failed check must not stop a failover.
      const found = await claim.check().catch((error: unknown) => {
        // Missing permissions are logged only at startup.
        if (isRefused(error)) return;
        log.warn({ err: error }, 'cannot determine whether this installation still owns its cluster id');
      });
      if (found?.kind === 'taken') throw new Error(taken);
    }
    return new Promise<never>(() => undefined);
  })();
  lost.catch(() => undefined);
  return { lost };
}

const takenMessage = ({ cluster, temporal: where }: { cluster: string; temporal: string }): string =>
  `ClusterIdentityTaken: another installation owns cluster ${cluster} in ${where}; either this cluster has a second installation (one serves all namespaces), or another cluster was restored from the same etcd backup. No runs are started here. Stop the other installation, and this one resumes within 90 seconds; to keep both clusters, give one of them its own Temporal namespace`;
