/** Problems of an idle placement that cannot be repaired right now (P3.10). */
import { vrgWorkName } from '../../../api/placement/names.js';
import type { PlacementObservation } from '../contract/observation.js';
import {
  clusterAnswerOf,
  isVrgUpToDate,
  otherClusterOf,
  describeClusterAnswer,
  describeDeletingWork,
  vrgWorkOf,
} from '../facts.js';
import { clearWait, recordWait, placementTimesFor } from '../context.js';
import type { IdleProblem, PlacementContext } from '../context-types.js';
import { boundMs } from '../status/waits.js';
import { findVolSyncProblem } from './volsync-upkeep.js';
import { findPeerCopyProblem } from './peer-copies.js';

/** Used in place of a step name in Progressing and Stuck. */
const STEP = 'Drift';

/**
 * Records the current problem for status. No polling is needed, because the bridge signals every relevant change.
 *
 * @returns when status next changes through time alone, in milliseconds, or undefined if there is no problem
 */
export function recordIdleProblem(
  placement: PlacementContext,
  obs: PlacementObservation,
): number | undefined {
  const { state, effects } = placement;
  const peerProblem = findPeerProblem(placement, obs);
  placement.texts.peer = peerProblem?.seen;
  const problem =
    findUnrepairedDrift(placement) ??
    findDeletingWork(placement, obs, state.home) ??
    findVolSyncProblem(placement) ??
    peerProblem ??
    findPeerCopyProblem(placement);
  if (problem === undefined) {
    delete state.trouble;
    clearWait(placement);
    return undefined;
  }
  const [now, times] = [effects.now(), placementTimesFor(placement)];
  const since = state.trouble?.since ?? now;
  state.trouble = { since, ...(peerProblem !== undefined && { ofPeer: peerProblem.seen }) };
  recordWait(placement, { ...problem, since, step: STEP, plan: state.plan }, now - since);
  return state.stuck === undefined
    ? since + (boundMs(problem.bound, times) ?? 0)
    : state.stuck.told + times.remind;
}

const findUnrepairedDrift = ({ unrepairedDrift = [] }: PlacementContext): IdleProblem | undefined =>
  unrepairedDrift.length === 0
    ? undefined
    : {
        reason: 'WorkConflict',
        bound: 'answer',
        isFinal: true,
        awaited: 'the next repair is allowed',
        seen: unrepairedDrift.join('; '),
      };

function findDeletingWork(
  { name }: PlacementContext,
  obs: PlacementObservation,
  cluster: string | undefined,
): IdleProblem | undefined {
  const work = cluster === undefined ? undefined : vrgWorkOf(obs, cluster);
  if (work?.deleting !== true) return undefined;
  const awaited = `ManifestWork ${cluster}/${vrgWorkName(name.name, obs.hub.vrgNamespace)} is gone and can be recreated`;
  return { reason: 'WorkConflict', cluster, bound: 'answer', awaited, seen: describeDeletingWork(work) };
}

/**
 * Detects a peer that was confirmed Secondary and no longer is. An unreachable peer or a stale status does not count.
 */
function findPeerProblem(placement: PlacementContext, obs: PlacementObservation): IdleProblem | undefined {
  const { clusters, home, shown } = placement.state;
  if (clusters === undefined || home === undefined || shown.peerReady?.status !== 'True') return undefined;
  const cluster = otherClusterOf(clusters, home);
  const held = findDeletingWork(placement, obs, cluster);
  if (held !== undefined) return held;
  const answer = clusterAnswerOf(obs, cluster);
  if (answer.kind === 'Unknown') return undefined;
  if (answer.kind === 'Found' && (!isVrgUpToDate(answer.vrg) || answer.vrg.state === 'Secondary'))
    return undefined;
  const isInUse = answer.kind === 'Found' && answer.vrg.holdingPvcs.length > 0;
  return {
    reason: isInUse ? 'VolumesInUse' : 'TargetNotSecondary',
    cluster,
    bound: 'answer',
    awaited: `${cluster} is Secondary again`,
    seen: describeClusterAnswer(answer),
  };
}
