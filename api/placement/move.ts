/** Requests a move of a DRPlacementControl and reads its progress. Shared by the CLI and plan actions. Pure. */
import { conditionOf, homeOf, isAtRest, REFUSED_MEANWHILE } from './control.js';
import { RAMEN_ANNOTATIONS } from './names.js';
import { planOf, type PlacementAction } from './recorded-plan.js';
import type { DRPlacementControl, DrpcSpec } from './types.js';

/** The move that a spec requests. Without an action, the application stays where it was deployed. */
export interface Move {
  action?: PlacementAction;
  cluster: string;
  dryRun: boolean;
}

/** What to wait for: the application runs on its target (`Available`), or the peer protects it again (`Completed`). */
export type Until = 'Available' | 'Completed';

export type MoveState =
  | { kind: 'done' }
  | { kind: 'moving'; message: string; isStuck: boolean }
  | { kind: 'failed'; reason: 'Refused' | 'WaitForUser' | 'Superseded'; message: string };

export const moveOf = ({ action, failoverCluster, preferredCluster, dryRun = false }: DrpcSpec): Move => ({
  ...(action !== undefined && action !== '' && { action }),
  cluster: (action === 'Failover' ? failoverCluster : preferredCluster) ?? '',
  dryRun,
});

export function asksFor(spec: DrpcSpec, { action, cluster, dryRun }: Move): boolean {
  const asked = moveOf(spec);
  return (
    asked.action === action && asked.dryRun === dryRun && (action === undefined || asked.cluster === cluster)
  );
}

/** Builds the merge patch for `spec` that requests a move. */
export const specFor = ({ action, cluster, dryRun }: Move): Record<string, string | boolean | null> => ({
  action: action ?? null,
  dryRun: dryRun || null,
  ...(action === 'Failover' && { failoverCluster: cluster }),
  ...(action === 'Relocate' && { preferredCluster: cluster }),
});

/** Returns the last completed move. Requesting it again ends a test failover (P8.3). */
export function lastMoveOf(control: DRPlacementControl): Move {
  const action = control.metadata.annotations?.[RAMEN_ANNOTATIONS.lastAction];
  return {
    ...((action === 'Failover' || action === 'Relocate') && { action }),
    cluster: homeOf(control) ?? '',
    dryRun: false,
  };
}

/** Formats a move, such as `Failover to west`. */
export const wordsOf = ({ action, cluster, dryRun }: Move): string =>
  action === undefined ? 'no action' : `${dryRun ? 'a test failover' : action} to ${cluster}`;

/** Determines the progress of a move. A test failover is done once its copy is running. */
export function stateOf(control: DRPlacementControl, move: Move, until: Until): MoveState {
  const { metadata, spec, status } = control;
  if (!asksFor(spec, move))
    return {
      kind: 'failed',
      reason: 'Superseded',
      message: `the spec now requests ${wordsOf(moveOf(spec))}`,
    };
  const available = conditionOf(control, 'Available');
  const stuck = conditionOf(control, 'Stuck');
  const progressing = conditionOf(control, 'Progressing')?.message ?? '';
  const isStuck = stuck?.status === 'True';
  const moving: MoveState = {
    kind: 'moving',
    isStuck,
    message:
      (isStuck ? `${stuck.reason}: ${stuck.message ?? ''}` : progressing) ||
      (metadata.deletionTimestamp === undefined
        ? 'the request has not been processed yet'
        : 'it is being deleted'),
  };
  if (status === undefined || status.observedGeneration !== metadata.generation) return moving;
  if (status.phase === 'Deleting') return moving;
  const refusal =
    available?.reason === 'ValidationFailed' ? available.message : progressing.split(REFUSED_MEANWHILE)[1];
  if (refusal !== undefined) return { kind: 'failed', reason: 'Refused', message: refusal };
  if (conditionOf(control, 'Progressing')?.reason === 'Paused')
    return { kind: 'failed', reason: 'WaitForUser', message: progressing };
  if (move.dryRun)
    return status.progression === 'TestingFailover' && planOf(control)?.target === move.cluster
      ? { kind: 'done' }
      : moving;
  // Available turns True before the workload is placed.
  const isPlaced = status.progression !== 'WaitForReadiness';
  const isThere = isPlaced && (move.action === undefined || homeOf(control) === move.cluster);
  const isAvailable = available?.status === 'True' && available.observedGeneration === metadata.generation;
  return isThere && (until === 'Available' ? isAvailable : isAtRest(control)) ? { kind: 'done' } : moving;
}
