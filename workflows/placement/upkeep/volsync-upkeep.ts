/** Keeps VolSync's key and lists up to date between the steps of plans (P19.2 to P19.6). */
import { outlineOf } from '../../../api/placement/steps.js';
import type { PlacementMutation } from '../contract/activities.js';
import { placementTimesFor, queuePlacementEvent } from '../context.js';
import { writePlacementObject } from '../writes.js';
import type { IdleProblem, PlacementContext } from '../context-types.js';
import type { PlacementObservation } from '../contract/observation.js';
import { clusterAnswerOf, isVrgReady, otherClusterOf, vrgWorkOf } from '../facts.js';
import { stepNameOf } from '../moves/plan.js';
import type { PlacementState } from '../state.js';
import { awaitsResync, findObsoleteDestinations, findStoppedClaims, listClaims } from '../volsync.js';
import { restingPollMs } from '../status/waits.js';
import { warningEvent } from '../../../api/core/warning.js';

/** Returns `adopt` if another controller has taken over. */
export async function maintainVolSync(
  placement: PlacementContext,
  obs: PlacementObservation,
): Promise<'adopt' | undefined> {
  const { state } = placement;
  // After a write, the observation is out of date. That write changes a view, which causes the next one.
  if (state.volSync === undefined || state.home === undefined || placement.hasWritten === true)
    return undefined;
  const mutations = listVolSyncWrites(state, obs, state.home);
  if (state.running === undefined) await checkKey(placement);
  delete placement.volSyncFailure;
  for (const mutation of mutations) {
    const result = await writePlacementObject(placement, mutation, 'update the VolSync claims');
    if (result.kind === 'adopt') return 'adopt';
    if (result.kind === 'failed') placement.volSyncFailure = result;
  }
  return undefined;
}

function listVolSyncWrites(
  state: PlacementState,
  obs: PlacementObservation,
  home: string,
): PlacementMutation[] {
  const { running, clusters, written, placed } = state;
  if (clusters === undefined) return [];
  const peer = otherClusterOf(clusters, home);
  const { source, runsFinalSync } = outlineOf(running && stepNameOf(running));
  // A claim that appears during a relocation needs a destination too, or its final sync would never complete.
  const isSyncing = running === undefined || source === 'running' || runsFinalSync;
  // With rdSpec, the operator reports Secondary although the workload still runs, so a former primary must wait.
  const isReceiver = written[peer]?.replicationState === 'secondary' && placed[peer] === false;
  if (!isSyncing || written[home]?.replicationState !== 'primary' || !isReceiver) return [];
  const writable = [peer, home].filter((cluster) => vrgWorkOf(obs, cluster)?.deleting === false);
  const additions = writable
    .filter((cluster) => vrgWorkOf(obs, cluster)?.isVolSyncBehind === true)
    .map((cluster) => ({ kind: 'volSync' as const, cluster }));
  if (running !== undefined) return additions;
  // A primary still has destinations if its plan was abandoned or belonged to another hub.
  const restored = isVrgReady(clusterAnswerOf(obs, home)) ? (vrgWorkOf(obs, home)?.destinations ?? []) : [];
  const removals = writable
    .map((cluster) => ({
      kind: 'volSync' as const,
      cluster,
      remove: cluster === home ? restored : findObsoleteDestinations(obs, home, peer),
    }))
    .filter(({ remove }) => remove.length > 0);
  return [...additions, ...removals];
}

/** The bridge may not watch Secrets, so a lost key is found by polling. The clusters keep syncing in the meantime. */
async function checkKey(placement: PlacementContext): Promise<void> {
  const { state, effects } = placement;
  if (state.volSync === undefined || effects.now() < (state.volSync.key?.dueAt ?? 0)) return;
  const times = placementTimesFor(placement);
  const { key } = state.volSync;
  const result = await writePlacementObject(placement, { kind: 'volSyncKey' }, 'deliver the VolSync key');
  if (result.kind === 'done' && result.isChanged && key !== undefined && key.failure === undefined)
    queuePlacementEvent(
      placement,
      warningEvent('DRPCDriftRepaired'),
      'DRPCDriftRepaired',
      'the VolSync key or its Policy was deleted or changed; the key is enforced on both clusters again',
    );
  state.volSync.key =
    result.kind === 'failed'
      ? { dueAt: effects.now() + times.repair, failure: { reason: result.reason, message: result.message } }
      : { dueAt: effects.now() + restingPollMs(times) };
}

/** When an idle placement must reconcile again for VolSync, in milliseconds. No signal announces these changes. */
export function volSyncDueAt(placement: PlacementContext): number | undefined {
  const { state, effects, volSyncFailure } = placement;
  if (state.volSync === undefined || state.home === undefined) return undefined;
  const soon = effects.now() + placementTimesFor(placement).repair;
  const isWatched =
    volSyncFailure !== undefined || findStoppedClaims(state).length > 0 || awaitsResync(state);
  return Math.min(state.volSync.key?.dueAt ?? soon, isWatched ? soon : Infinity);
}

/** Returns why VolSync is not copying the claims of an idle placement, if the hub knows. */
export function findVolSyncProblem({ state, volSyncFailure }: PlacementContext): IdleProblem | undefined {
  const immediately = { bound: 'answer', isFinal: true } as const;
  const keyFailure = state.volSync?.key?.failure;
  if (keyFailure !== undefined) {
    const { reason, message: seen } = keyFailure;
    return { ...immediately, reason, seen, awaited: 'the VolSync key can be delivered to both clusters' };
  }
  if (volSyncFailure !== undefined) {
    const { reason, message: seen } = volSyncFailure;
    return { ...immediately, reason, seen, awaited: 'the hub accepts the list of VolSync claims' };
  }
  const stopped = findStoppedClaims(state);
  if (stopped.length === 0) return undefined;
  return {
    ...immediately,
    reason: 'SyncStopped',
    cluster: state.home,
    awaited: `${state.home} syncs its VolSync claims again`,
    seen: `no sync of ${listClaims(stopped)} since a relocation was dropped`,
  };
}
