/** Deletes a placement (P12). Protection is removed; the workload and its decision remain. */
import type { RemoveTask } from './contract/activities.js';
import type { PlacementObservation, WorkFacts } from './contract/observation.js';
import { clusterAnswerOf, otherClusterOf, describeClusterAnswer } from './facts.js';
import {
  clearWait,
  applyObservation,
  mirrorPlacementStatus,
  queuePlacementEvent,
  reportAndWait,
} from './context.js';
import { EpochOver } from './epoch-over.js';
import { writePlacementObject } from './writes.js';
import type { PlacementContext } from './context-types.js';
import type { PlacementState } from './state.js';
import { findUnsafeDeletion, holdsStoppedVolumes, prepareDeletion } from './upkeep/safe-deletion.js';
import { findPrimaryCluster } from './requests/deletion-gate.js';
import { handlePlacementManualRequest } from './requests/manual-requests.js';
import { warningEvent } from '../../api/core/warning.js';

/** The steps of a deletion, in order. docs/reference/placement-steps.md is generated from this table. */
export const DELETE_STEPS = {
  X1: {
    title: 'delete the secondary VRG',
    description: "the secondary's ManifestWork returns 404, and a fresh read of its view is Absent (P12.2)",
  },
  X2: {
    title: 'delete the primary VRG',
    description: 'the same for the primary, whose VRG deletes its data from the S3 stores',
  },
  X3: {
    title: 'clean up',
    description:
      "the views, namespace ManifestWorks, claims, and the Placement's finalizer and annotations are removed",
  },
} as const;

/** Runs the deletion steps and removes the finalizer. */
export async function deletePlacement(placement: PlacementContext): Promise<void> {
  const { state, effects } = placement;
  reportDeleting(placement);
  const [a, b] = state.clusters ?? [];
  const leavesVrgs = holdsStoppedVolumes(state) && effects.isPatched('placement-leaves-stopped-volumes');
  // A fence of 0 means that nothing was ever adopted.
  if (a !== undefined && b !== undefined && state.fence > 0) {
    const home = findPrimaryCluster(placement) ?? a;
    if (!leavesVrgs) {
      await deleteVrg(placement, otherClusterOf([a, b], home), { isHome: false });
      await deleteVrg(placement, home, { isHome: true });
    }
    await cleanUp(placement, [a, b]);
  } else await cleanUp(placement, undefined);
  if (leavesVrgs) queuePlacementEvent(placement, warningEvent('VrgsLeft'), 'DRPCAbandoned', VRGS_LEFT);
  state.shown = { ...state.shown, progression: 'Deleted' };
  queuePlacementEvent(placement, 'Normal', 'DRPCDeleted', describeRemainingResources(placement));
  mirrorPlacementStatus(placement);
  await effects.release();
}

const VRGS_LEFT =
  'the application is stopped, so both VolumeReplicationGroups and their ManifestWorks stay: deleting them would delete its volumes. See "Manual recovery" in the Drover manual';

function reportDeleting(placement: PlacementContext): void {
  const { state } = placement;
  clearWait(placement);
  state.shown = { ...state.shown, phase: 'Deleting', progression: 'Deleting' };
  mirrorPlacementStatus(placement);
}

const describeRemainingResources = ({ state, obs }: PlacementContext): string => {
  const { current, retained = [] } = obs?.hub.decision ?? {};
  const decision = current === undefined ? 'no decision' : `the decision on ${current}`;
  const kept = retained.length === 0 ? '' : `, retained decisions on ${retained.join(', ')}`;
  const given =
    state.abandoned.length === 0
      ? ''
      : `; abandoned: ${state.abandoned.join(', ')}, where the agents will remove the VolumeReplicationGroup when they reconnect`;
  return `left in place: the workload and ${decision}${kept}${given}`;
};

async function observe(
  placement: PlacementContext,
  clusters: string[],
  summary: string,
): Promise<PlacementObservation> {
  for (;;) {
    for (const request of placement.effects.takeManualRequests())
      await handlePlacementManualRequest(placement, request);
    const obs = await placement.effects.observe(
      {
        clusters,
        fresh: clusters,
        awaited: {},
        pace: 'fast',
        abandoned: listAbandoned(placement.state).filter(
          (one) => clusters.length > 0 && !clusters.includes(one),
        ),
      },
      summary,
    );
    applyObservation(placement, obs);
    placement.state.observed = Math.max(placement.state.observed, placement.effects.desired().generation);
    if (!obs.hub.leaseHeld) return obs;
    await placement.effects.wait(5000);
  }
}

/** Whether the ManifestWork with this name belongs to a different DRPlacementControl. */
const isForeign = ({ name }: PlacementContext, work: WorkFacts | undefined): boolean =>
  work?.drpcUid !== undefined && work.drpcUid !== name.uid;

/** Requests the deletion of a cluster's VRG, and waits until it is gone. */
async function deleteVrg(
  placement: PlacementContext,
  cluster: string,
  { isHome }: { isHome: boolean },
): Promise<void> {
  const step = isHome ? 'X2' : 'X1';
  const { state, effects } = placement;
  const since = effects.now();
  for (;;) {
    const obs = await observe(placement, [cluster], `${step} ${DELETE_STEPS[step].title} on ${cluster}`);
    const work = obs.hub.clusters[cluster]?.work;
    const answer = clusterAnswerOf(obs, cluster);
    if (isForeign(placement, work)) return;
    keepAbandoned(placement, obs, cluster);
    let refused: string | undefined;
    if (work !== undefined && !work.deleting) {
      const unsafe =
        isHome || work.replicationState === 'primary'
          ? findUnsafeDeletion(state, obs, { cluster, work })
          : undefined;
      if (unsafe !== undefined) {
        await prepareDeletion(placement, unsafe, { cluster, since, step, plan: state.plan });
        continue;
      }
      const target = { kind: 'vrgWork' as const, cluster, uid: work.uid };
      refused = await remove(placement, target, `${step} ${DELETE_STEPS[step].title} on ${cluster}`);
      if (refused === undefined) continue;
    }
    const wasNeverDeployed = state.plan === 0 && work === undefined;
    const isGone = work === undefined && answer.kind === 'Absent' && answer.fresh;
    if (isGone || wasNeverDeployed) return;
    // Deletion has been requested, and the agent completes it when it reconnects.
    if (state.abandoned.includes(cluster) && refused === undefined) return;
    await reportAndWait(placement, {
      reason:
        refused !== undefined
          ? 'Forbidden'
          : answer.kind === 'Unknown'
            ? 'ClusterUnreachable'
            : 'WorkNotApplied',
      cluster,
      since,
      step,
      plan: state.plan,
      awaited: `the VolumeReplicationGroup on ${cluster} is gone`,
      seen: refused ?? describeClusterAnswer(answer),
      bound: 'delete',
      isFinal: refused !== undefined,
    });
  }
}

/** The clusters that the user has abandoned, in this deletion or in the cleanup of the last plan. */
const listAbandoned = ({ abandoned, abandonedInCleanup, plan }: PlacementState): string[] =>
  abandonedInCleanup?.plan === plan ? [...abandoned, abandonedInCleanup.cluster] : abandoned;

/** A cluster that was abandoned during the cleanup, and has not returned, need not be abandoned again (P12.3). */
function keepAbandoned(
  { state, effects }: PlacementContext,
  obs: PlacementObservation,
  cluster: string,
): void {
  const isLost = listAbandoned(state).includes(cluster) && clusterAnswerOf(obs, cluster).kind === 'Unknown';
  if (isLost && !state.abandoned.includes(cluster) && effects.isPatched('placement-keeps-abandoned'))
    state.abandoned.push(cluster);
}

async function remove(
  placement: PlacementContext,
  target: RemoveTask['target'],
  summary: string,
): Promise<string | undefined> {
  const result = await placement.effects.remove(target, summary);
  switch (result.kind) {
    case 'Requested':
    case 'Gone':
      return undefined;
    case 'Forbidden':
    case 'Rejected':
    case 'LeaseHeld':
      return result.message;
    case 'NotSealed':
      throw new EpochOver('NotSealed', result.message);
  }
}

async function cleanUp(placement: PlacementContext, clusters: [string, string] | undefined): Promise<void> {
  const { state, effects } = placement;
  const since = effects.now();
  for (;;) {
    const obs = await observe(placement, [], `X3 ${DELETE_STEPS.X3.title}`);
    const refusals: string[] = [];
    const has = clusters?.some((cluster) => (obs.hub.clusters[cluster]?.claims.length ?? 0) > 0) ?? false;
    if (clusters !== undefined && has) {
      const result = await writePlacementObject(
        placement,
        { kind: 'release', clusters },
        'X3 release MaintenanceModes',
      );
      if (result.kind === 'failed') refusals.push(result.message);
    }
    const decisionRefusal = await dropAbandonedDecision(placement, obs);
    if (decisionRefusal !== undefined) refusals.push(decisionRefusal);
    const own = (clusters ?? []).filter((cluster) => !isForeign(placement, obs.hub.clusters[cluster]?.work));
    const key = state.volSync === undefined ? [] : [{ kind: 'volSyncKey' as const }];
    const copies =
      obs.hub.drpc?.needsPeerCopies === true || state.peerCopy !== undefined
        ? [{ kind: 'peerCopies' as const, clusters: own }]
        : [];
    for (const target of [...key, ...copies, ...leftovers(obs, own)]) {
      const refused = await remove(placement, target, `X3 remove ${target.kind}`);
      if (refused !== undefined) refusals.push(refused);
    }
    if (refusals.length === 0) return;
    await reportAndWait(placement, {
      reason: 'Forbidden',
      since,
      step: 'X3',
      plan: state.plan,
      bound: 'delete',
      isFinal: true,
      awaited: DELETE_STEPS.X3.description,
      seen: refusals.join('; '),
    });
  }
}

/**
 * Drops the decision that a failover retained for a cluster that the user has abandoned. No controller would drop it
 * later, and the application would run on both clusters once that cluster returns (P12.3).
 *
 * @returns why the hub rejected the write, if it did
 */
async function dropAbandonedDecision(
  placement: PlacementContext,
  obs: PlacementObservation,
): Promise<string | undefined> {
  const { state, effects } = placement;
  const { current, retained } = obs.hub.decision;
  const isAbandoned = (cluster: string): boolean => listAbandoned(state).includes(cluster);
  // Otherwise the retained cluster may have the only usable copy.
  if (current === undefined || current !== state.home || isAbandoned(current)) return undefined;
  if (obs.hub.drpc === undefined || obs.hub.placement === undefined) return undefined;
  if (!retained.some(isAbandoned) || !effects.isPatched('placement-drops-abandoned-decision'))
    return undefined;
  const decision = { current, retained: retained.filter((cluster) => !isAbandoned(cluster)) };
  const result = await writePlacementObject(
    placement,
    { kind: 'decision', ...decision },
    'X3 drop the retained decision',
  );
  if (result.kind === 'done')
    placement.obs = { ...obs, hub: { ...obs.hub, decision: { ...decision, stray: false } } };
  return result.kind === 'failed' ? result.message : undefined;
}

function leftovers(obs: PlacementObservation, clusters: readonly string[]): RemoveTask['target'][] {
  const { placement } = obs.hub;
  return [
    ...clusters.flatMap((cluster): RemoveTask['target'][] => {
      const { view, namespaceWork } = obs.hub.clusters[cluster] ?? {};
      return [
        ...(view === undefined ? [] : [{ kind: 'view' as const, cluster, uid: view }]),
        ...(namespaceWork === undefined
          ? []
          : [{ kind: 'namespaceWork' as const, cluster, uid: namespaceWork }]),
      ];
    }),
    ...(placement?.isMarked !== true ? [] : [{ kind: 'placement' as const, uid: placement.uid }]),
  ];
}
