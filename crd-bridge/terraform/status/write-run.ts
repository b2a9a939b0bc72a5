/**
 * Run status that the bridge writes itself: wait reasons, and the final status of a run whose workflow cannot write it.
 */
import type { Refusal } from '../../../api/core/refusal.js';
import { FAILURE_EVENT } from '../../../api/core/warning.js';
import type { TfRunUpdate } from '../../../workflows/terraform/contract/updates.js';
import { refOf } from '../../core/object-ref.js';
import type { ObjectRef } from '../../core/object-ref.js';
import type { CachedRun, IacDeps } from '../types.js';
import { mergeTfRunStatus } from './merge-run.js';
import { isTerminalRunPhase } from '../../../api/terraform/run-ends.js';
import type { TerminalRunPhase } from '../../../api/terraform/run-ends.js';
import { withWaits } from './waits.js';

type WriteDeps = Pick<IacDeps, 'caches' | 'events' | 'now' | 'writer'>;

/** The final outcome of a run. */
export interface RunEnd extends Refusal {
  phase: TerminalRunPhase;
  /** For `apply_unknown`: the resources that may or may not exist. */
  inDoubt?: TfRunUpdate['inDoubt'];
}

/** Sets `Progressing=False` with the reason that a run is waiting. Writes only if the condition changed. */
export async function markTfRunWaiting(
  deps: WriteDeps,
  run: CachedRun,
  { reason, message }: Refusal,
): Promise<void> {
  await deps.writer.status(deps.caches.runs, refOf(run), ({ status, metadata }) => {
    if (isTerminalRunPhase(status?.phase)) return undefined;
    const { phase = 'pending', stage = 'pending' } = status ?? {};
    const at = { now: deps.now(), generation: metadata.generation };
    return withWaits({ ...status, phase, stage }, [{ reason, step: stage, message }], at);
  });
}

/**
 * Ends a run that cannot end itself. The first final status wins.
 *
 * @param options.unstarted end the run only if no start is recorded
 * @returns the stored run, or undefined if it was deleted
 */
export async function writeTfRunEnd(
  deps: WriteDeps,
  ref: ObjectRef,
  { phase, reason, message, inDoubt }: RunEnd,
  options: { unstarted?: boolean } = {},
): Promise<CachedRun | undefined> {
  const now = deps.now().toISOString();
  const written = await deps.writer.status(
    deps.caches.runs,
    ref,
    ({ status, metadata }) => {
      if (isTerminalRunPhase(status?.phase) || (options.unstarted === true && status?.temporal !== undefined))
        return undefined;
      const { generation } = metadata;
      const progress = { phase, stage: status?.stage ?? 'pending', reason, message, completionTime: now };
      const update = { progress, ...(inDoubt !== undefined && { inDoubt }) };
      return mergeTfRunStatus(status, update, { now, ...(generation !== undefined && { generation }) });
    },
    { confirm: true },
  );
  if (written.kind === 'gone') return undefined;
  if (written.kind === 'written') {
    deps.events.record(written.object, {
      type: phase === 'cancelled' ? 'Normal' : FAILURE_EVENT,
      reason,
      action: 'Run',
      message: `${phase}: ${message}`,
      key: phase,
    });
  }
  return written.object;
}
