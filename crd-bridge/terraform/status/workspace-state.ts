import type { RunPhase } from '../../../api/terraform/schema/run.js';
import type { WORKSPACE_STATES } from '../../../api/terraform/schema/workspace.js';
import type { CachedRun } from '../types.js';
import { typeOf } from './terms.js';

/** State of a workspace. */
export type WorkspaceState = (typeof WORKSPACE_STATES)[number];

/** Stages of a run in which its plan is carried out. */
const APPLYING: ReadonlySet<string> = new Set([
  'pre_apply_run_tasks',
  'restoring_plan',
  'applying',
  'saving_state',
  'post_apply_run_tasks',
]);

/**
 * The state of a workspace: what its newest run that has begun has come to (T3.6). A check for drift changes none; what an
 * apply of unknown outcome has left counts until it is resolved.
 *
 * @param held who has the slot, as the store says
 */
export function workspaceState(
  runs: readonly Pick<CachedRun, 'metadata' | 'spec' | 'status'>[],
  held?: { kind: string },
): WorkspaceState {
  if (held?.kind === 'recovery') return 'needs_reconcile';
  const begun = runs.filter(
    ({ spec, status }) => typeOf(spec) !== 'drift_check' && (status?.phase ?? 'pending') !== 'pending',
  );
  const startOf = ({ status, metadata }: (typeof begun)[number]): string =>
    status?.startTime ?? metadata.creationTimestamp ?? '';
  const newest = begun.toSorted((a, b) => startOf(a).localeCompare(startOf(b))).at(-1);
  return newest === undefined ? 'created' : stateOf(newest.status?.phase, newest.status?.stage);
}

function stateOf(phase: RunPhase | undefined, stage: string | undefined): WorkspaceState {
  switch (phase) {
    case undefined:
    case 'pending':
      return 'created';
    case 'running':
      return APPLYING.has(stage ?? '') ? 'applying' : 'planning';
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
    // Its slot is kept for a recovery; without that it was resolved.
    case 'apply_unknown':
      return 'failed';
  }
}
