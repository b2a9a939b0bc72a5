/** Keeps the Recipe and the namespaces of a discovered application current on its peer (P18.7). */
import { placementTimesFor } from '../context.js';
import { writePlacementObject } from '../writes.js';
import type { IdleProblem, PlacementContext } from '../context-types.js';
import type { PlacementObservation } from '../contract/observation.js';
import { clusterAnswerOf, otherClusterOf } from '../facts.js';
import { restingPollMs } from '../status/waits.js';

/** Copies them after each move and then periodically. Call it only while the placement is idle. */
export async function maintainPeerCopies(
  placement: PlacementContext,
  obs: PlacementObservation,
): Promise<void> {
  const { state, effects } = placement;
  const { home: from, clusters, peerCopy } = state;
  if (from === undefined || clusters === undefined) return;
  if (obs.hub.drpc?.needsPeerCopies !== true) {
    // The ManifestWork of a former Recipe is removed with the placement.
    if (peerCopy !== undefined) state.peerCopy = { from };
    return;
  }
  if (peerCopy?.from === from && effects.now() < (peerCopy.dueAt ?? 0)) return;
  const times = placementTimesFor(placement);
  // Neither a rejected spec nor a cluster that is down is a source. Other conditions report both.
  if (clusterAnswerOf(obs, from).kind === 'Unknown' || obs.hub.drpc.generation > state.handled) {
    state.peerCopy = { from, dueAt: effects.now() + times.repair };
    return;
  }
  const mutation = { kind: 'peerCopies' as const, from, to: otherClusterOf(clusters, from) };
  const result = await writePlacementObject(placement, mutation, `copy objects to ${mutation.to}`);
  state.peerCopy =
    result.kind === 'failed'
      ? { from, dueAt: effects.now() + times.repair, failure: result.message }
      : { from, dueAt: effects.now() + restingPollMs(times) };
}

export const findPeerCopyProblem = ({ state: { peerCopy } }: PlacementContext): IdleProblem | undefined =>
  peerCopy?.failure === undefined
    ? undefined
    : {
        reason: 'PeerCopyFailed',
        bound: 'answer',
        awaited: `the application's namespaces and Recipe can be copied from ${peerCopy.from}`,
        seen: peerCopy.failure,
      };
