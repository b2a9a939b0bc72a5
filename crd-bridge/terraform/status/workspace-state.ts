import { PERMITTED_STAGES } from '../../../api/terraform/run-stages.js';
import type { RunPhase } from '../../../api/terraform/schema/run.js';
import type { WORKSPACE_STATES } from '../../../api/terraform/schema/workspace.js';
import type { CachedRun } from '../types.js';
import { normalizeRunType } from './run-properties.js';

export type WorkspaceState = (typeof WORKSPACE_STATES)[number];

/**
 * Derives a workspace's state from its most recently started run (T3.6). Drift checks are ignored. An apply with an
 * unknown outcome determines the state until it is resolved.
 *
 * @param held the slot holder according to the store
 */
export function deriveWorkspaceState(
  runs: readonly Pick<CachedRun, 'metadata' | 'spec' | 'status'>[],
  held?: { kind: string },
): WorkspaceState {
  if (held?.kind === 'recovery') return 'needs_reconcile';
  const started = runs.filter(
    ({ spec, status }) =>
      normalizeRunType(spec) !== 'drift_check' && (status?.phase ?? 'pending') !== 'pending',
  );
  const startOf = ({ status, metadata }: (typeof started)[number]): string =>
    status?.startTime ?? metadata.creationTimestamp ?? '';
  const newest = started.toSorted((a, b) => startOf(a).localeCompare(startOf(b))).at(-1);
  return newest === undefined ? 'created' : stateOf(newest.status?.phase, newest.status?.stage);
}

function stateOf(phase: RunPhase | undefined, stage: string | undefined): WorkspaceState {
  switch (phase) {
    case undefined:
    case 'pending':
      return 'created';
    case 'running':
      return PERMITTED_STAGES.has(stage ?? '') ? 'applying' : 'planning';
    case 'apply_pending':
      return 'waiting_apply';
    case 'success':
      return 'plan_done';
    case 'planned_and_finished':
    case 'applied':
      return 'completed';
    case 'failed':
    case 'cancelled':
      return 'failed';
    // The slot is no longer reserved for recovery (handled above), so the run has been resolved.
    case 'apply_unknown':
      return 'failed';
  }
}
