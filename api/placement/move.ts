/** Requests a move of a DRPlacementControl and reads its progress. Shared by the CLI and plan actions. Pure. */
import { findRamenCondition, primaryClusterOf, isDrpcIdle } from './control.js';
import { PLACEMENT_ANNOTATIONS, RAMEN_ANNOTATIONS } from './names.js';
import { recordedPlanOf, type PlacementAction, isRunningTest } from './recorded-plan.js';
import type { DRPlacementControl, DrpcSpec } from './types.js';
import { findPrimaryOutage, findSpecRefusal } from './waits.js';
import { describeMoveRisk, findCopyRisk, awaitsLossAcceptance } from './copy-risk.js';
import { formatMoveKey, parseStaleRequest } from './requests.js';

/** The move that a spec requests. Without an action, the application stays where it was deployed. */
export interface PlacementMove {
  action?: PlacementAction;
  cluster: string;
  dryRun: boolean;
}

/** What to wait for: the application runs on its target (`Available`), or the peer protects it again (`Completed`). */
export type MoveWaitCondition = 'Available' | 'Completed';

export type MoveState =
  | { kind: 'done' }
  | { kind: 'moving'; message: string; isStuck: boolean }
  | { kind: 'failed'; reason: 'Refused' | 'WaitForUser' | 'Superseded' | 'PeerNotReady'; message: string };

export const moveOf = ({
  action,
  failoverCluster,
  preferredCluster,
  dryRun = false,
}: DrpcSpec): PlacementMove => ({
  ...(action !== undefined && action !== '' && { action }),
  cluster: (action === 'Failover' ? failoverCluster : preferredCluster) ?? '',
  dryRun,
});

export function requestsMove(spec: DrpcSpec, { action, cluster, dryRun }: PlacementMove): boolean {
  const requested = moveOf(spec);
  return (
    requested.action === action &&
    requested.dryRun === dryRun &&
    (action === undefined || requested.cluster === cluster)
  );
}

/** Builds the merge patch for `spec` that requests a move. */
export const buildMovePatch = ({
  action,
  cluster,
  dryRun,
}: PlacementMove): Record<string, string | boolean | null> => ({
  action: action ?? null,
  dryRun: dryRun || null,
  ...(action === 'Failover' && { failoverCluster: cluster }),
  ...(action === 'Relocate' && { preferredCluster: cluster }),
});

/**
 * The annotation that lets a move continue without the claims that cannot be restored (P27.4). It belongs in the patch
 * that requests the move, if the spec lacks it. Undefined if the application has arrived, and no loss is left to accept.
 */
export function buildLossAcceptance(
  control: DRPlacementControl,
  move: PlacementMove,
): Record<string, string> | undefined {
  const accept = (generation: number): Record<string, string> => ({
    [PLACEMENT_ANNOTATIONS.resolve]: `accept-loss/${generation}`,
  });
  const { generation = 0 } = control.metadata;
  const keepsSource =
    awaitsLossAcceptance(control) ||
    ['SourceStillPrimary', 'NoClaimsProtected'].includes(findRamenCondition(control, 'Stuck')?.reason ?? '');
  const plan = recordedPlanOf(control);
  const isRunning =
    plan?.done === undefined &&
    plan?.target === move.cluster &&
    plan.action === move.action &&
    plan.dryRun === move.dryRun;
  // The plan keeps its generation, also if the spec has been edited since.
  if (isRunning && keepsSource) return accept(plan.generation);
  if (!requestsMove(control.spec, move)) return accept(generation + 1);
  if (!keepsSource && moveStateOf(control, move, 'Available').kind !== 'moving') return undefined;
  return accept(isRunning ? plan.generation : generation);
}

/** The annotation with which a failover does not wait for a whole copy (P29.2). Undefined if it is not needed. */
export function buildEmergencyMark(
  control: DRPlacementControl,
  move: PlacementMove,
): Record<string, string> | undefined {
  const { generation = 0, annotations } = control.metadata;
  const isRequested = requestsMove(control.spec, move);
  const marked = String(isRequested ? generation : generation + 1);
  const isNeeded =
    move.action === 'Failover' &&
    !move.dryRun &&
    annotations?.[PLACEMENT_ANNOTATIONS.emergency] !== marked &&
    (!isRequested || !hasMoveBegun(control, move));
  return isNeeded ? { [PLACEMENT_ANNOTATIONS.emergency]: marked } : undefined;
}

/** The move of the running plan, or else the last one. A spec that requests it changes nothing. */
export function moveInEffectOf(control: DRPlacementControl): PlacementMove {
  const plan = recordedPlanOf(control);
  return plan === undefined ||
    plan.done !== undefined ||
    plan.action === 'Deploy' ||
    plan.sequence === 'revert'
    ? lastMoveOf(control)
    : { action: plan.action, cluster: plan.target, dryRun: plan.dryRun };
}

/** Whether the move in the spec waits for a new request (P9.7). */
export function isRequestHeld({ metadata, spec }: DRPlacementControl): boolean {
  const stale = parseStaleRequest(metadata.annotations?.[PLACEMENT_ANNOTATIONS.staleRequest]);
  const { action, cluster, dryRun } = moveOf(spec);
  return stale?.isHeld === true && !dryRun && stale.move === formatMoveKey(action, cluster);
}

/** The annotation that requests a held move again. Undefined if this move is not held. */
export const buildRenewal = (
  control: DRPlacementControl,
  move: PlacementMove,
  now: number,
): Record<string, string> | undefined =>
  requestsMove(control.spec, move) && isRequestHeld(control)
    ? { [PLACEMENT_ANNOTATIONS.requestedAt]: new Date(now).toISOString() }
    : undefined;

/** Whether the application is where the move leads, or on its way there. */
export function hasMoveBegun(control: DRPlacementControl, move: PlacementMove): boolean {
  const { action, cluster, dryRun } = moveInEffectOf(control);
  const isThere = primaryClusterOf(control) === cluster;
  return cluster === move.cluster && dryRun === move.dryRun && (isThere || action === move.action);
}

/** Returns the last completed move. Requesting it again ends a test failover (P8.3). */
export function lastMoveOf(control: DRPlacementControl): PlacementMove {
  const action = control.metadata.annotations?.[RAMEN_ANNOTATIONS.lastAction];
  return {
    ...((action === 'Failover' || action === 'Relocate') && { action }),
    cluster: primaryClusterOf(control) ?? '',
    dryRun: false,
  };
}

/** Formats a move, such as `Failover to west`. */
export const describeMove = ({ action, cluster, dryRun }: PlacementMove): string =>
  action === undefined ? 'no action' : `${dryRun ? 'a test failover' : action} to ${cluster}`;

/** Determines the progress of a move. A test failover is done once its copy is running. */
export function moveStateOf(
  control: DRPlacementControl,
  move: PlacementMove,
  until: MoveWaitCondition,
): MoveState {
  const { metadata, spec, status } = control;
  if (!requestsMove(spec, move))
    return {
      kind: 'failed',
      reason: 'Superseded',
      message: `the spec now requests ${describeMove(moveOf(spec))}`,
    };
  const available = findRamenCondition(control, 'Available');
  const stuck = findRamenCondition(control, 'Stuck');
  const progressing = findRamenCondition(control, 'Progressing')?.message ?? '';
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
  const refusal = available?.reason === 'ValidationFailed' ? available.message : findSpecRefusal(control);
  if (refusal !== undefined) return { kind: 'failed', reason: 'Refused', message: refusal };
  if (findRamenCondition(control, 'Progressing')?.reason === 'Paused')
    return { kind: 'failed', reason: 'WaitForUser', message: progressing };
  if (move.dryRun)
    return status.progression === 'TestingFailover' && recordedPlanOf(control)?.target === move.cluster
      ? { kind: 'done' }
      : moving;
  // Available turns True before the workload is placed.
  const isPlaced = status.progression !== 'WaitForReadiness';
  const isOnTarget = isPlaced && (move.action === undefined || primaryClusterOf(control) === move.cluster);
  const isAvailable = available?.status === 'True' && available.observedGeneration === metadata.generation;
  if (!isOnTarget || !(until === 'Available' ? isAvailable : isDrpcIdle(control))) return moving;
  // Available keeps its last value while the primary is silent.
  const outage = findPrimaryOutage(control);
  return outage === undefined
    ? { kind: 'done' }
    : { kind: 'moving', isStuck: true, message: `it is placed on ${outage.cluster}, which is unavailable` };
}

/** Whether the undo of a move can be requested now (P15.3). */
export function checkCanMoveBack(control: DRPlacementControl, forward: PlacementMove): MoveState {
  const requested = moveOf(control.spec);
  if (requested.cluster !== forward.cluster || requested.dryRun !== forward.dryRun)
    return {
      kind: 'failed',
      reason: 'Superseded',
      message: `${describeMove(requested)} has been requested since`,
    };
  if (forward.dryRun || findRamenCondition(control, 'PeerReady')?.status === 'True') return { kind: 'done' };
  return {
    kind: 'moving',
    isStuck: true,
    message: `its peer is not ready; ${findRamenCondition(control, 'Progressing')?.message ?? ''}`,
  };
}

/** Why a move is doubtful in advance. */
export function describeDoubt(control: DRPlacementControl, move: PlacementMove): string | undefined {
  const risk = findCopyRisk(control);
  if (risk !== undefined && risk.kind !== 'Unknown') return describeMoveRisk(risk, move, control);
  const unmet = ['PeerReady', 'Protected']
    .map((type) => findRamenCondition(control, type))
    .find((condition) => condition?.status !== 'True');
  return unmet && `it is not ${unmet.type}: ${unmet.message ?? unmet.reason}`;
}

/** Whether the requested end of a test needs a user, because its primary cluster is lost (P8.3). */
export const isEndOfTestStuck = (control: DRPlacementControl): boolean =>
  control.status?.observedGeneration === control.metadata.generation &&
  findRamenCondition(control, 'Stuck')?.status === 'True' &&
  isRunningTest(recordedPlanOf(control));
