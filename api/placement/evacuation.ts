/** Which applications leave a cluster, and how far they are (P28). Pure. */
import { findRamenCondition, isDrpcPaused, primaryClusterOf } from './control.js';
import {
  describeMove,
  moveOf,
  moveStateOf,
  type MoveWaitCondition,
  type PlacementMove,
  isRequestHeld,
  moveInEffectOf,
} from './move.js';
import { priorityOf } from './priority.js';
import { isRunningTest, recordedPlanOf, type PlacementAction } from './recorded-plan.js';
import { outlineOf } from './steps.js';
import type { DRPlacementControl } from './types.js';
import { readPlacementWaits } from './waits.js';
import { findFailoverRisk, type CopyRisk, awaitsLossAcceptance } from './copy-risk.js';

export interface Evacuation {
  from: string;
  action: PlacementAction;
  /** The clusters that the hub is known to consider unavailable. */
  unavailable: readonly string[];
}

export type EvacuationEntry = { control: DRPlacementControl } & (
  | { kind: 'move'; move: PlacementMove; /** The spec has this move already. */ isRequested: boolean }
  | {
      kind: 'refused';
      message: string;
      /** It can be failed over once the hub has noticed an outage. */ isMoving?: true;
    }
);

/** Lists the applications that are on the cluster, or are moving from or to it, with the highest priority first. */
export const planEvacuation = (
  controls: readonly DRPlacementControl[],
  evacuation: Evacuation,
): EvacuationEntry[] =>
  controls
    .filter((control) => isAffected(control, evacuation.from))
    .toSorted((a, b) => priorityOf(b) - priorityOf(a))
    .map((control) => toEntry(control, evacuation));

/** A held request leads nowhere, and an evacuation replaces or renews it (P9.7). */
const wantedMoveOf = (control: DRPlacementControl): PlacementMove =>
  isRequestHeld(control) ? moveInEffectOf(control) : moveOf(control.spec);

function isAffected(control: DRPlacementControl, from: string): boolean {
  const [primary, plan, requested] = [
    primaryClusterOf(control),
    recordedPlanOf(control),
    wantedMoveOf(control),
  ];
  const isMoving =
    plan !== undefined && plan.done === undefined && !plan.dryRun && plan.sequence !== 'revert';
  const isRequested = !requested.dryRun && (requested.action !== undefined || primary === undefined);
  return (
    primary === from ||
    (isMoving && [plan.home, plan.target].includes(from)) ||
    (isRequested && requested.cluster === from)
  );
}

function toEntry(control: DRPlacementControl, evacuation: Evacuation): EvacuationEntry {
  const { from, action, unavailable } = evacuation;
  const refuse = (message: string): EvacuationEntry => ({ control, kind: 'refused', message });
  const [primary, requested] = [primaryClusterOf(control), wantedMoveOf(control)];
  const peer = recordedPlanOf(control)?.clusters.find((cluster) => cluster !== from);
  const isRescued = action === 'Failover' && isDeletionHeldBy(control, from);
  if (control.metadata.deletionTimestamp !== undefined && !isRescued) return refuse('it is being deleted');
  if (isDrpcPaused(control)) return refuse('it is paused for your decision');
  if (primary === undefined || peer === undefined) return refuse('Drover has not deployed or adopted it yet');
  const isLeaving = requested.action !== undefined && requested.cluster === peer && !requested.dryRun;
  const isLost = action === 'Failover' && unavailable.includes(from) && !unavailable.includes(peer);
  const hasEnded = recordedPlanOf(control)?.done !== undefined;
  if (isLeaving && (requested.action === action || (primary === peer && (hasEnded || !isLost))))
    return { control, kind: 'move', move: requested, isRequested: true };
  const move = { action, cluster: peer, dryRun: false };
  // No move from or to a lost cluster can finish, and a failover continues from wherever that has stopped (P9.3).
  const isArriving =
    !requested.dryRun && requested.cluster === from && (primary !== from || isReturning(control, from));
  if (isLost && (isLeaving || (isArriving && !isRunningTest(recordedPlanOf(control)))))
    return { control, kind: 'move', move, isRequested: false };
  if (requested.dryRun || (!isLeaving && isRunningTest(recordedPlanOf(control))))
    return refuse(
      'it is in the middle of a test failover; end the test, or keep its copy with "drover placement promote"',
    );
  if (isLeaving || primary !== from)
    return {
      control,
      kind: 'refused',
      isMoving: true,
      message: `it is in the middle of ${describeMove(requested)}`,
    };
  const obstacle = findObstacle(control, peer, evacuation);
  if (obstacle !== undefined) return refuse(obstacle);
  return { control, kind: 'move', move, isRequested: false };
}

/** Whether a plan is bringing the application back to the primary that it has begun to leave. */
function isReturning(control: DRPlacementControl, primary: string): boolean {
  const plan = recordedPlanOf(control);
  return (
    plan?.done === undefined && plan?.target === primary && ['relocate', 'failover'].includes(plan.sequence)
  );
}

function findObstacle(
  control: DRPlacementControl,
  peer: string,
  { from, action, unavailable }: Evacuation,
): string | undefined {
  if (unavailable.includes(peer)) return `its peer ${peer} is unavailable`;
  if (action === 'Relocate' && unavailable.includes(from))
    return `${from} is unavailable, so only a failover can leave it`;
  const ready = findRamenCondition(control, 'PeerReady');
  if (ready?.status !== 'True') return `its peer ${peer} is not ready: ${ready?.message ?? 'no status yet'}`;
  const plan = recordedPlanOf(control);
  return plan && plan.done === undefined
    ? `it is in the middle of ${plan.action} to ${plan.target}`
    : undefined;
}

/** Whether abandoning this cluster would delete the peer's copy, which is then the only one (P12.6). */
export const isDeletionHeldBy = (control: DRPlacementControl, cluster: string): boolean =>
  control.metadata.deletionTimestamp !== undefined &&
  primaryClusterOf(control) === cluster &&
  !readPlacementWaits(control).some(({ step }) => step === DELETES_PRIMARY);

/** Names the data that abandoning this cluster gives up for good, if any. */
export function describeAbandonedCopy(control: DRPlacementControl, cluster: string): string | undefined {
  if (isDeletionHeldBy(control, cluster))
    return `${cluster} is the primary, and the deletion then removes the copy on its peer too; to keep the data, fail over first`;
  const isKept = findRamenCondition(control, 'Stuck')?.reason === 'SourceStillPrimary';
  // A newer plan refuses the request until the loss is accepted.
  return isKept && recordedPlanOf(control)?.home === cluster && !awaitsLossAcceptance(control)
    ? `${cluster} has the only whole copy, which is overwritten as soon as it responds; to keep it, fail back`
    : undefined;
}

/** The step that follows the removal of the peer's copy. */
const DELETES_PRIMARY = 'X2';

/** Whether a cleanup or a deletion needs this cluster, whatever it waits for (P12.3). */
export function awaitsCluster(control: DRPlacementControl, cluster: string): boolean {
  const plan = recordedPlanOf(control);
  if (plan?.clusters.includes(cluster) !== true) return false;
  if (control.metadata.deletionTimestamp !== undefined) return !isDeletionHeldBy(control, cluster);
  if (primaryClusterOf(control) === cluster) return false;
  // A wait is recorded only once it is stuck, or its cluster is known to be down.
  const hasArrived =
    plan.sequence === 'failover' &&
    plan.done === undefined &&
    primaryClusterOf(control) === plan.target &&
    findRamenCondition(control, 'Available')?.status === 'True';
  return (
    hasArrived ||
    readPlacementWaits(control).some(({ step }) => outlineOf(step).cleansOldPrimary !== undefined)
  );
}

const EVACUATION_STAGES = ['queued', 'restoring', 'available', 'stuck'] as const;

export type EvacuationStage = (typeof EVACUATION_STAGES)[number];
export type EvacuationTotals = Record<EvacuationStage, number>;

export function countEvacuationStages(all: readonly { stage: EvacuationStage }[]): EvacuationTotals {
  const totals = { queued: 0, restoring: 0, available: 0, stuck: 0 };
  for (const { stage } of all) totals[stage] += 1;
  return totals;
}

export const formatEvacuationTotals = (totals: EvacuationTotals): string =>
  EVACUATION_STAGES.map((stage) => `${totals[stage]} ${stage}`).join(', ');

/** Counts the applications that started without all their data, as a continuation of the totals. */
export function formatMissingData(risks: readonly (CopyRisk | undefined)[]): string {
  const count = (kind: CopyRisk['kind'], label: string): string => {
    const { length } = risks.filter((risk) => risk?.kind === kind);
    return length === 0 ? '' : `, ${length} ${label}`;
  };
  return (
    count('NoClaims', 'without data') +
    count('Incomplete', 'with incomplete data') +
    count('Old', 'with old data')
  );
}

export type EvacuationProgress =
  | { stage: 'queued' | 'restoring' }
  | { stage: 'available'; /** The copy that a failover started from. */ risk?: CopyRisk | undefined }
  | { stage: 'stuck'; message: string };

/** An application is stuck if its move has failed, has exceeded a time limit, or needs a user. */
export function evacuationProgressOf(
  control: DRPlacementControl,
  move: PlacementMove,
  until: MoveWaitCondition,
): EvacuationProgress {
  const state = moveStateOf(control, move, until);
  if (state.kind === 'failed') return { stage: 'stuck', message: state.message };
  if (state.kind === 'done') return { stage: 'available', risk: findFailoverRisk(control, move) };
  if (control.status?.observedGeneration !== control.metadata.generation) return { stage: 'queued' };
  return state.isStuck || readPlacementWaits(control).length > 0
    ? { stage: 'stuck', message: state.message }
    : { stage: 'restoring' };
}

/** The progress of a cleanup or a deletion after `abandon` (P28.4). A deleted object is undefined. */
export function cleanupProgressOf(control: DRPlacementControl | undefined): EvacuationProgress {
  const progressing = findRamenCondition(control, 'Progressing');
  // An abandoned plan never reaches the progression Completed.
  if (
    control === undefined ||
    (control.metadata.deletionTimestamp === undefined && progressing?.reason === 'Idle')
  )
    return { stage: 'available' };
  const [wait] = readPlacementWaits(control);
  return wait === undefined
    ? { stage: 'restoring' }
    : { stage: 'stuck', message: progressing?.message ?? wait.reason };
}
