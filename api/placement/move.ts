/** Asking a DRPlacementControl to move, and reading what has come of it. The command line and actions of plans share this. Pure. */
import { conditionOf, homeOf, isAtRest, REFUSED_MEANWHILE } from './control.js';
import { RAMEN_ANNOTATIONS } from './names.js';
import { planOf, type PlacementAction } from './recorded-plan.js';
import type { DRPlacementControl, DrpcSpec } from './types.js';

/** What a spec asks for. Without an action: to stay as it was deployed. */
export interface Move {
  action?: PlacementAction;
  cluster: string;
  dryRun: boolean;
}

/** How far a move is waited for: until the application runs on its target, or until the peer protects it again. */
export type Until = 'Available' | 'Completed';

/** What has come of a move so far. */
export type MoveState =
  | { kind: 'done' }
  | { kind: 'moving'; message: string; isStuck: boolean }
  | { kind: 'failed'; reason: 'Refused' | 'WaitForUser' | 'Superseded'; message: string };

/** The move that a spec asks for. */
export const moveOf = ({ action, failoverCluster, preferredCluster, dryRun = false }: DrpcSpec): Move => ({
  ...(action !== undefined && action !== '' && { action }),
  cluster: (action === 'Failover' ? failoverCluster : preferredCluster) ?? '',
  dryRun,
});

/** Whether a spec asks for this move. */
export function asksFor(spec: DrpcSpec, { action, cluster, dryRun }: Move): boolean {
  const asked = moveOf(spec);
  return (
    asked.action === action && asked.dryRun === dryRun && (action === undefined || asked.cluster === cluster)
  );
}

/** The merge patch of a spec that asks for a move. */
export const specFor = ({ action, cluster, dryRun }: Move): Record<string, string | boolean | null> => ({
  action: action ?? null,
  dryRun: dryRun || null,
  ...(action === 'Failover' && { failoverCluster: cluster }),
  ...(action === 'Relocate' && { preferredCluster: cluster }),
});

/** The move that was last carried out: asking for it again ends a test (P8.3). */
export function lastMoveOf(control: DRPlacementControl): Move {
  const action = control.metadata.annotations?.[RAMEN_ANNOTATIONS.lastAction];
  return {
    ...((action === 'Failover' || action === 'Relocate') && { action }),
    cluster: homeOf(control) ?? '',
    dryRun: false,
  };
}

/** A move in words, such as `Failover to west`. */
export const wordsOf = ({ action, cluster, dryRun }: Move): string =>
  action === undefined ? 'no action' : `${dryRun ? 'a test failover' : action} to ${cluster}`;

/** Reads how far a move is. A test is done once its copy runs. */
export function stateOf(control: DRPlacementControl, move: Move, until: Until): MoveState {
  const { metadata, spec, status } = control;
  if (!asksFor(spec, move))
    return { kind: 'failed', reason: 'Superseded', message: `it now asks for ${wordsOf(moveOf(spec))}` };
  const available = conditionOf(control, 'Available');
  const stuck = conditionOf(control, 'Stuck');
  const progressing = conditionOf(control, 'Progressing')?.message ?? '';
  const isStuck = stuck?.status === 'True';
  const moving: MoveState = {
    kind: 'moving',
    isStuck,
    message:
      (isStuck ? `${stuck.reason}: ${stuck.message ?? ''}` : progressing) ||
      (metadata.deletionTimestamp === undefined ? 'the request is not taken up yet' : 'it is being deleted'),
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
