/** Where an application runs and what is at risk, for status messages and the CLI (P10.7). Pure. */
import type { RecordedPlan } from './recorded-plan.js';
import type { PlacementStepName } from './steps.js';
import { outlineOf } from './steps.js';
import { hasDiverged, keepsUnprotectedClaims, leavesWholeCopy } from './recorded-copy.js';

export interface PlacementPosition {
  /** The running plan and its step. */
  running?: { plan: RecordedPlan; step: PlacementStepName };
  /** The cluster where the application was last placed. */
  primary?: string;
  /** The clusters that are known not to respond. */
  unresponsive: readonly string[];
  /** Both clusters share the storage, so a failover loses no writes. */
  isMetro?: boolean;
}

/** Both are sentences without a final period. */
export interface PlacementSituation {
  where: string;
  risk?: string;
}

export function describeSituation({
  running,
  primary,
  unresponsive,
  isMetro,
}: PlacementPosition): PlacementSituation {
  const runsOn = (cluster: string): string =>
    unresponsive.includes(cluster)
      ? `The application is placed on ${cluster}, which does not respond`
      : `The application runs on ${cluster}`;
  if (running === undefined)
    return { where: primary === undefined ? 'The application is not placed yet' : runsOn(primary) };
  const { plan, step } = running;
  const { home, target } = plan;
  const peer = plan.clusters.find((cluster) => cluster !== target) ?? target;
  const noReplica = (cluster: string): string =>
    `It cannot fail over until ${cluster} is ready and has synced`;
  if (outlineOf(step).cleansOldPrimary === 'demote' && leavesWholeCopy(plan))
    return {
      where: runsOn(target),
      risk: hasDiverged(plan)
        ? `${target} and ${peer} each have writes that the other lacks`
        : `Its data there is incomplete, and the only whole copy is on ${peer}`,
    };
  if (outlineOf(step).cleansOldPrimary !== undefined && keepsUnprotectedClaims(plan))
    return { where: runsOn(target), risk: `The data of its unprotected claims is only on ${peer}` };
  if (outlineOf(step).followsPlacing) return { where: runsOn(target), risk: noReplica(peer) };
  switch (plan.sequence) {
    case 'deploy':
      return { where: `The application is being set up on ${target}`, risk: noReplica(peer) };
    case 'failoverHome':
    case 'relocateHome':
      return { where: `The application stays on ${target}`, risk: noReplica(peer) };
    case 'failover':
      return {
        where: `The application last ran on ${home} and has not started on ${target}`,
        ...(isMetro !== true && { risk: describeLoss(plan) }),
      };
    case 'promote':
      return {
        where: `The application runs on ${home}, and its test copy on ${target}`,
        risk: describeLoss(plan),
      };
    case 'test':
      return {
        where: outlineOf(step).holdsTest
          ? `${runsOn(home)}, and a test copy runs on ${target}`
          : runsOn(home),
        risk: `Its new writes do not reach ${target} until the test ends`,
      };
    case 'revert':
      return { where: runsOn(home), risk: noReplica(target) };
    case 'relocate':
      if (outlineOf(step).source === 'running')
        return { where: `${runsOn(home)} and is about to be stopped` };
      return {
        where: `The application is down: it has left ${home} and has not started on ${target}`,
        ...(outlineOf(step).source === 'stopped' && { risk: `Its last writes may exist only on ${home}` }),
      };
  }
}

const describeLoss = ({ home, target, before: { lastGroupSyncTime } }: RecordedPlan): string =>
  lastGroupSyncTime === undefined
    ? `Any writes on ${home} that have not reached ${target} are lost`
    : `Writes on ${home} after ${lastGroupSyncTime} may be lost`;

/** The cluster on which the user must remove a discovered application (P18.5). */
export const cleanupClusterOf = (plan: RecordedPlan): string =>
  plan.sequence === 'relocate'
    ? plan.home
    : (plan.clusters.find((cluster) => cluster !== plan.target) ?? plan.home);
