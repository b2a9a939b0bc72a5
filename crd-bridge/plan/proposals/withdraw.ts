import type { Refusal } from '../../../api/core/refusal.js';
import { refOf } from '../../core/object-ref.js';
import { releaseFinishedExecution } from '../status/finalizer.js';
import { refusedStatus } from '../status/projection.js';
import type { CachedExecution, DrDeps } from '../types.js';
import { isUndecidedProposal } from './status.js';

/**
 * Cancels a proposal unless it has been decided. An undecided proposal has no run and no lock, so one conditional status
 * write ends it. After a crash, the finalizer sweep removes its finalizer.
 *
 * @returns whether this call ended the proposal
 */
export async function withdrawProposal(
  deps: Pick<DrDeps, 'caches' | 'events' | 'kube' | 'writer'>,
  proposal: CachedExecution,
  refusal: Refusal,
): Promise<boolean> {
  const now = new Date(deps.kube.now()).toISOString();
  const result = await deps.writer.status(
    deps.caches.executions,
    refOf(proposal),
    (current) =>
      isUndecidedProposal(current)
        ? refusedStatus(
            current.status,
            { ...refusal, phase: 'Cancelled', generation: current.metadata.generation },
            now,
          )
        : undefined,
    { live: true },
  );
  if (result.kind !== 'written') return false;
  await releaseFinishedExecution(deps, result.object);
  deps.events.record(proposal, {
    type: 'Normal',
    reason: 'ExecutionCancelled',
    action: 'Cancel',
    message: `${refusal.reason}: ${refusal.message}`,
  });
  return true;
}
