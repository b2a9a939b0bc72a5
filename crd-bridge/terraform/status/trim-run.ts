import type { CachedRun } from '../types.js';
import { isEnd } from '../../../api/terraform/run-ends.js';

/**
 * Reduces what the cache keeps of a run. Of one that has ended it keeps a stub, so that memory hardly grows with those: read
 * the live object where more of it matters.
 */
export function trimRun(run: CachedRun): CachedRun {
  const { managedFields: _, ...metadata } = run.metadata;
  if (!isEnd(run.status?.phase)) return { ...run, metadata };
  const { workspaceRef, type, isDestroy, reconcile, targets } = run.spec;
  const { phase, stage, reason, temporal, startTime, completionTime, changesAdd } = run.status ?? {};
  const { annotations = {}, ...kept } = metadata;
  return {
    ...run,
    metadata: { ...kept, annotations },
    spec: {
      workspaceRef,
      ...(type !== undefined && { type }),
      ...(isDestroy !== undefined && { isDestroy }),
      ...(reconcile !== undefined && { reconcile }),
      ...(targets !== undefined && { targets }),
    },
    status: {
      ...(phase !== undefined && { phase }),
      ...(stage !== undefined && { stage }),
      ...(reason !== undefined && { reason }),
      ...(temporal !== undefined && { temporal }),
      ...(startTime !== undefined && { startTime }),
      ...(completionTime !== undefined && { completionTime }),
      ...(changesAdd !== undefined && { changesAdd }),
    },
    stub: {},
  };
}
