import { isTerminalExecution } from '../../../api/core/phase.js';
import { setCondition } from '../../core/status/conditions.js';
import { refOf } from '../../core/object-ref.js';
import type { CachedExecution, DrDeps } from '../types.js';
import { withWaitingState } from '../steering/projection.js';

/** Sets only the Progressing condition, unless the execution has ended. */
export async function setProgressing(
  { writer, caches }: Pick<DrDeps, 'writer' | 'caches'>,
  execution: CachedExecution,
  condition: { status: 'True' | 'False'; reason: string; message: string },
): Promise<void> {
  await writer.status(caches.executions, refOf(execution), ({ status: known, metadata }) => {
    if (isTerminalExecution(known?.phase)) return undefined;
    const update = {
      type: 'Progressing',
      ...condition,
      ...(metadata.generation !== undefined && { observedGeneration: metadata.generation }),
    };
    const now = new Date().toISOString();
    const next = { ...known, conditions: setCondition(known?.conditions, update, now) };
    // A run that is no longer stalled may still be paused.
    return condition.reason === 'Running' ? withWaitingState(next, now) : next;
  });
}
