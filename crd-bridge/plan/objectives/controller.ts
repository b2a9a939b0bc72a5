/** Moves a run to `AtRisk` and `Missed` on time, even if it is paused and sends no update (O6.3). */
import { isTerminalExecution } from '../../../api/core/phase.js';
import { findRtoThresholds } from '../../../api/plan/objectives/measure.js';
import { enqueueOn, getCachedObject } from '../../core/controller.js';
import type { Controller } from '../../core/controller.js';
import { keyOf, refOf } from '../../core/object-ref.js';
import type { Services } from '../../core/services.js';
import type { CachedExecution, DrDeps } from '../types.js';

/** Keeps a delay within the range of a timer. */
const MAX_DELAY_MS = 3_600_000;

/** When the RTO state of a run changes next, in Unix milliseconds. Undefined if time no longer changes it. */
function findNextThreshold({ status }: CachedExecution): number | undefined {
  const rto = status?.objectives?.rto;
  if (rto?.deadline === undefined || isTerminalExecution(status?.phase)) return undefined;
  const { atRisk, missed } = findRtoThresholds(rto);
  if (rto.state === 'OnTrack') return atRisk;
  return rto.state === 'AtRisk' ? missed : undefined;
}

/** @param deps its writer must be one that `withObjectives` has wrapped */
export function createObjectiveTimers(
  { gate }: Pick<Services, 'gate'>,
  { caches: { executions }, kube, writer }: Pick<DrDeps, 'caches' | 'kube' | 'writer'>,
): Controller {
  const keysOf = (candidates: readonly CachedExecution[]): string[] =>
    candidates.filter((execution) => findNextThreshold(execution) !== undefined).map(keyOf);
  return {
    cache: executions,
    name: 'DRPlanObjectives',
    reconciler: {
      async reconcile(key) {
        const execution = getCachedObject(executions, key);
        const due = execution && findNextThreshold(execution);
        if (execution === undefined || due === undefined || gate.closed() !== undefined) return undefined;
        if (due > kube.now()) return Math.min(due - kube.now(), MAX_DELAY_MS);
        // The writer adds the new state, and the write enqueues the execution for its next threshold.
        await writer.status(executions, refOf(execution), ({ status }) => status);
        return undefined;
      },
      watches: [enqueueOn(executions, ({ kind, object }) => (kind === 'set' ? keysOf([object]) : []))],
      resyncKeys: () => keysOf(executions.list()),
    },
  };
}
