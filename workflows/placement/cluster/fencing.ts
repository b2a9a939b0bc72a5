/** Decides how a DRCluster is fenced and unfenced (P14.2, P23). Pure. */
import type { DrClusterDesired, DrClusterUpdate, PlacementCondition, PlacementEvent } from '../contract.js';
import type { PlacementMutation, RemoveTask } from '../contract/activities.js';
import type { DrClusterObservation } from '../contract/cluster.js';
import { FAILURE_EVENT } from '../../../api/core/warning.js';
import { PLACEMENT_ANNOTATIONS } from '../../../api/placement/names.js';

interface Fencing {
  phase: NonNullable<DrClusterUpdate['phase']>;
  fenced?: PlacementCondition;
  clean?: PlacementCondition;
  writes: PlacementMutation[];
  removes: RemoveTask['target'][];
  isInProgress: boolean;
  event?: PlacementEvent;
}

export const fenceRemoval = ({
  peer,
  uid,
  otherUids,
}: NonNullable<DrClusterObservation['fence']>): RemoveTask['target'] => ({
  kind: 'fenceWork',
  peer,
  uid,
  ...(otherUids !== undefined && { otherUids }),
});

export function decideFencing(
  obs: DrClusterObservation,
  { clusterFence }: DrClusterDesired,
  { wasFenced }: { wasFenced: boolean },
  observedGeneration: number,
): Fencing {
  const condition = (status: 'True' | 'False', reason: string, message: string): PlacementCondition => ({
    status,
    reason,
    message,
    observedGeneration,
  });
  const nothing = { writes: [], removes: [], isInProgress: false };
  switch (clusterFence) {
    case 'ManuallyFenced':
      return {
        ...nothing,
        phase: 'Fenced',
        fenced: condition('True', 'Fenced', 'the cluster is marked as manually fenced'),
        clean: condition('False', 'Fenced', 'the cluster is fenced'),
      };
    case 'ManuallyUnfenced':
      return {
        ...nothing,
        phase: 'Unfenced',
        fenced: condition('False', 'Unfenced', 'the cluster is marked as manually unfenced'),
        clean: condition('True', 'Clean', 'the cluster is assumed clean after manual unfencing'),
      };
    case 'Fenced':
      return fencing(obs, condition);
    case 'Unfenced':
    case undefined: {
      const result = unfencing(obs, condition, wasFenced || clusterFence === 'Unfenced');
      return obs.fence?.isMisplaced === true
        ? { ...result, fenced: condition('False', 'Unfenced', 'not fenced') }
        : result;
    }
  }
}

type ConditionBuilder = (status: 'True' | 'False', reason: string, message: string) => PlacementCondition;

function fencing(obs: DrClusterObservation, condition: ConditionBuilder): Fencing {
  const [peer] = obs.peers;
  const fail = (message: string): Fencing => ({
    phase: 'Fencing',
    writes: [],
    removes: [],
    isInProgress: false,
    fenced: condition('False', 'FenceError', message),
  });
  if (!obs.fenceable.ok) return fail(obs.fenceable.message);
  if (peer === undefined)
    return fail(
      obs.policies.length === 0
        ? 'no DRPolicy names a peer that can fence this cluster'
        : 'no Metro DRPolicy names this cluster, and only a peer that shares its storage can fence it; remove spec.clusterFence',
    );
  const at = obs.fence?.isMisplaced === true ? undefined : obs.fence;
  if (at?.state === 'Fenced' && at.result === 'Succeeded')
    return {
      phase: 'Fenced',
      writes: [],
      removes: [],
      isInProgress: false,
      fenced: condition('True', 'Fenced', 'fenced'),
      clean: condition('False', 'Fenced', 'the cluster is fenced'),
    };
  const mustWrite = at === undefined || at.isIncomplete === true || (at.state !== 'Fenced' && !at.deleting);
  return {
    phase: 'Fencing',
    removes: [],
    isInProgress: true,
    writes: mustWrite ? [{ kind: 'fence', state: 'Fenced', peer: at?.peer ?? peer }] : [],
    fenced: condition('False', 'Fencing', at?.message ?? 'the cluster is being fenced'),
  };
}

function unfencing(obs: DrClusterObservation, condition: ConditionBuilder, wasFenced: boolean): Fencing {
  const at = obs.fence;
  if (at === undefined) {
    const nothing = { writes: [], removes: [], isInProgress: false };
    if (!wasFenced) return { ...nothing, phase: 'Available' };
    return {
      ...nothing,
      phase: 'Unfenced',
      fenced: condition('False', 'Clean', 'not fenced'),
      clean: condition('True', 'Clean', 'the cluster is clean'),
    };
  }
  const base = {
    phase: 'Unfencing' as const,
    isInProgress: true,
    clean: condition('False', 'Unfencing', 'the cluster is being unfenced'),
  };
  if (at.deleting)
    return { ...base, writes: [], removes: [], fenced: condition('False', 'Unfenced', 'not fenced') };
  if (at.state === 'Fenced') {
    const fenced = condition('True', 'Fenced', 'still fenced');
    // Once unfenced, the cluster would write concurrently with the one that took over.
    if (obs.heldBy !== undefined) {
      const message = `the cluster stays fenced because ${obs.heldBy} may still be writing there, which would cause a split brain; if you have stopped its workload on this cluster, annotate this DRCluster with ${PLACEMENT_ANNOTATIONS.workloadsStopped}=${obs.generation}`;
      return {
        ...base,
        writes: [],
        removes: [],
        fenced,
        event: { type: FAILURE_EVENT, reason: 'FenceHeld', message },
      };
    }
    return { ...base, writes: [{ kind: 'fence', state: 'Unfenced', peer: at.peer }], removes: [], fenced };
  }
  const isDone = at.result === 'Succeeded';
  return {
    ...base,
    writes: [],
    removes: isDone ? [fenceRemoval(at)] : [],
    fenced: isDone
      ? condition('False', 'Unfenced', 'not fenced')
      : condition('True', 'Unfencing', at.message ?? 'waiting for the NetworkFence result'),
  };
}
