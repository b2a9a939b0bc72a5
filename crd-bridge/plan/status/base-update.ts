import type { RunDescription } from '../../../temporal/runs.js';
import type { FinishUpdate } from '../../../workflows/plan/contract/updates.js';
import { executionIdentityOf } from '../start/identity.js';
import type { CachedExecution } from '../types.js';

/** Builds the common fields of the final update on behalf of the run. */
export function buildBaseUpdate(
  { cluster }: { cluster: string },
  execution: CachedExecution,
  run?: RunDescription,
): Omit<FinishUpdate, 'phase' | 'reason' | 'message'> {
  const { namespace, name, uid, operation } = executionIdentityOf(execution);
  const { status, spec } = execution;
  const snapshot = {
    name: '',
    digest: '',
    parts: 1,
    ...run?.memo?.snapshot,
    ...status?.snapshotRef,
    namespace,
  };
  return {
    run: {
      cluster,
      namespace,
      name,
      uid,
      plan: { name: spec.planRef, namespace, uid: '' },
      operation,
      runMode: spec.runMode ?? 'Planned',
      snapshot,
    },
    sequence: Number.MAX_SAFE_INTEGER,
    startTime: status?.startTime ?? run?.startTime.toISOString() ?? new Date().toISOString(),
    completionTime: (run?.closeTime ?? new Date()).toISOString(),
    stages: [],
  };
}
