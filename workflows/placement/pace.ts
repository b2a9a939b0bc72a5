/** How often agents refresh the views of a placement (P3.6). Pure. */
import { outlineOf } from '../../api/placement/steps.js';
import { clusterForRole } from './moves/checks.js';
import { awaitsProtection } from './contract/observation.js';
import type { PlacementTimes } from './contract.js';
import type { ObserveTask } from './contract/activities.js';
import { placementTimesFor } from './context.js';
import type { PlacementContext } from './context-types.js';
import { stepNameOf } from './moves/plan.js';
import type { RunningPlan } from './state.js';
import { isCrowded } from './status/waits.js';
import { awaitsResync } from './volsync.js';

/**
 * How long after a plan its first sync is polled at the fast pace. It is not scaled, because agents run in real time.
 */
const AFTER_PLAN_MS = 60_000;

/**
 * Chooses the pace of the views that an observation reads, and which other views to slow down. Nothing else would slow
 * them during a wait that lasts for days.
 *
 * @param options.read the clusters whose views are read
 * @param options.isAsking whether a pending request needs fresh reads
 */
export function viewPaceFor(
  placement: PlacementContext,
  { read, isAsking }: { read: readonly string[]; isAsking: boolean },
): Pick<ObserveTask, 'pace' | 'slowed' | 'slowedOnceReady'> {
  const { running, clusters = [] } = placement.state;
  const now = placement.effects.now();
  const since = running?.since ?? (isAsking ? (placement.request?.since ?? now) : undefined);
  if (since === undefined) {
    if (now >= watchedUntil(placement)) return { pace: 'slow' };
    // After a test, the primary itself reports that it is protected.
    return { pace: awaitsResync(placement.state) ? 'fast' : 'untilProtected' };
  }
  const pace = now - since < fastForMs(placementTimesFor(placement)) ? 'fast' : 'slow';
  // The cleanup waits for the other cluster, and other applications need the target's agent to start.
  if (
    running !== undefined &&
    !isAsking &&
    isCrowded(placement.obs) &&
    outlineOf(stepNameOf(running)).cleansOldPrimary
  )
    return { pace, slowed: [running.record.target] };
  const slowed = clusters.filter((cluster) => !read.includes(cluster));
  return {
    pace,
    slowedOnceReady: running && isLastWaitForTarget(running) ? running.record.target : undefined,
    ...(slowed.length > 0 && (pace === 'slow' || awaitsUnreachableOldPrimary(placement)) && { slowed }),
  };
}

/** When an idle placement must reconcile again to slow down a fast view, or undefined if no view is fast. */
export function slowDownAt(placement: PlacementContext): number | undefined {
  const { obs, pace } = placement;
  const isFast =
    pace === 'untilProtected'
      ? Object.values(obs?.clusters ?? {}).some(awaitsProtection)
      : pace === 'fast' && placement.state.volSync !== undefined;
  return isFast ? watchedUntil(placement) : undefined;
}

function isLastWaitForTarget(plan: RunningPlan): boolean {
  const { stopsReceiving, failsOver, restoresTarget, placesCopy } = outlineOf(stepNameOf(plan));
  const isLast = plan.record.volSync
    ? stopsReceiving
    : failsOver === 'promote' || restoresTarget || placesCopy;
  return plan.sequence === 'failover' && isLast === true;
}

const fastForMs = ({ pollScale }: PlacementTimes): number => Math.max(3_600_000 * pollScale, 30_000);

function watchedUntil({ state }: PlacementContext): number {
  const endedAt = state.past[0]?.endedAt;
  return endedAt === undefined ? 0 : Date.parse(endedAt) + AFTER_PLAN_MS;
}

const awaitsUnreachableOldPrimary = ({ state: { running }, answers }: PlacementContext): boolean =>
  running !== undefined &&
  outlineOf(stepNameOf(running)).cleansOldPrimary === 'demote' &&
  answers[clusterForRole(running, 'old')]?.kind === 'Unknown';
