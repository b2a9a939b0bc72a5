import type { CachedRun } from '../types.js';
import { isTerminalRunPhase } from '../../../api/terraform/run-ends.js';
import { isRunOfCommit } from './run-properties.js';

/**
 * Trims a run for the cache. A finished run is reduced to a stub, so that run history uses little memory. Read the live
 * object if you need its other fields.
 */
export function trimRun(run: CachedRun): CachedRun {
  const { managedFields: _, ...metadata } = run.metadata;
  if (!isTerminalRunPhase(run.status?.phase)) return { ...run, metadata };
  const { workspaceRef, type, isDestroy, reconcile, targets } = run.spec;
  const { phase, stage, reason, temporal, startTime, completionTime, changesAdd } = run.status ?? {};
  const held = (run.status.triggers ?? []).filter(({ status }) => status === 'held');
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
      ...(isRunOfCommit(run.spec) && { vcs: run.spec.vcs }),
    },
    status: {
      ...(phase !== undefined && { phase }),
      ...(stage !== undefined && { stage }),
      ...(reason !== undefined && { reason }),
      ...(temporal !== undefined && { temporal }),
      ...(run.status.commitStatus !== undefined && { commitStatus: run.status.commitStatus }),
      ...(startTime !== undefined && { startTime }),
      ...(completionTime !== undefined && { completionTime }),
      ...(changesAdd !== undefined && { changesAdd }),
      ...(held.length > 0 && { triggers: held }),
    },
    stub: {},
  };
}
