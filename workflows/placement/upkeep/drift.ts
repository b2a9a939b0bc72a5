/** Detects and repairs drift from what the workflow last wrote (P3.8). Pure, except for the writes. */
import type { PlacementMutation } from '../contract/activities.js';
import type { HubFacts, PlacementObservation, WorkFacts } from '../contract/observation.js';
import { clusterAnswerOf, describeDecisions, isUnflaggedPrimary } from '../facts.js';
import { mirrorPlacementStatus, queuePlacementEvent, placementTimesFor } from '../context.js';
import { writePlacementObject } from '../writes.js';
import type { PlacementContext } from '../context-types.js';
import { outlineOf } from '../../../api/placement/steps.js';
import { stepNameOf } from '../moves/plan.js';
import { findLostStores } from './safe-deletion.js';
import type { PlacementState, WrittenDecision, WrittenVrg } from '../state.js';
import { warningEvent } from '../../../api/core/warning.js';

/** An object that must be rewritten. */
export interface PlacementDrift {
  mutation: PlacementMutation;
  /** Describes the drift. Absent if the rewrite only applies a spec change. */
  wrong?: string;
}

export function findPlacementDrift(state: PlacementState, obs: PlacementObservation): PlacementDrift[] {
  const drifts: PlacementDrift[] = [];
  // A spec that was rejected or not yet evaluated must not reach any cluster.
  const followsSpec = state.running === undefined && (obs.hub.drpc?.generation ?? 0) <= state.handled;
  for (const [cluster, written] of Object.entries(state.written)) {
    if (state.abandoned.includes(cluster) || isDetachedForGood(state, obs, cluster)) continue;
    const wrong = describeVrgDrift(written, cluster, obs);
    const isStale = obs.hub.clusters[cluster]?.work?.isCurrent === false && followsSpec;
    if (wrong === undefined && !isStale) continue;
    const { token: _, ...want } = written;
    drifts.push({ mutation: { kind: 'vrg', cluster, want }, ...(wrong !== undefined && { wrong }) });
  }
  drifts.push(...findLostStoreDrift(state, obs));
  const { decision } = state;
  // The workflow does not own the decisions until the first plan.
  if (
    decision !== undefined &&
    obs.hub.placement !== undefined &&
    (state.home !== undefined || decision.token !== '')
  ) {
    const { current, retained } = decision;
    const wrong = describeDecisionDrift(state, decision, obs.hub.decision);
    if (wrong !== undefined) drifts.push({ mutation: { kind: 'decision', current, retained }, wrong });
    if (state.home !== undefined && !obs.hub.placement.isMarked && !obs.hub.placement.deleting)
      drifts.push({
        mutation: { kind: 'placement' },
        wrong: 'finalizer or annotations of the Placement are gone',
      });
  }
  return drifts;
}

/** Detaching a cluster deletes its ManifestWorks. If an abandoned one responds again, it is repaired (P12.3). */
const isDetachedForGood = (
  { abandonedInCleanup }: PlacementState,
  obs: PlacementObservation,
  cluster: string,
): boolean =>
  abandonedInCleanup?.mayBeDetached === true &&
  abandonedInCleanup.cluster === cluster &&
  obs.hub.clusters[cluster]?.work === undefined &&
  !['Found', 'Absent'].includes(clusterAnswerOf(obs, cluster).kind);

/** The cleanup may wait for a lost cluster for ever, and the new primary cannot upload while it lists that store (P12.5). */
function findLostStoreDrift({ running }: PlacementState, obs: PlacementObservation): PlacementDrift[] {
  if (running === undefined || !outlineOf(stepNameOf(running)).cleansOldPrimary) return [];
  const cluster = running.record.target;
  const lostStores = findLostStores(obs, obs.hub.clusters[cluster]?.work);
  return lostStores.length === 0
    ? []
    : [{ mutation: { kind: 'vrgSettings', cluster, lostStores, keepsClaims: false } }];
}

function describeDecisionDrift(
  { written }: PlacementState,
  ours: WrittenDecision,
  actual: HubFacts['decision'],
): string | undefined {
  const named = ({ current, retained }: WrittenDecision | HubFacts['decision']): string[] => [
    current ?? '',
    ...retained.toSorted(),
  ];
  // If two decisions were adopted, ours is just the first. The other one may be what keeps the volumes alive.
  const hasStray =
    actual.stray && (ours.current === null || written[ours.current]?.replicationState === 'primary');
  if (!hasStray && named(actual).join() === named(ours).join()) return undefined;
  const left = named(ours).find(
    (cluster) => !named(actual).includes(cluster) && isUnflaggedPrimary(written[cluster]),
  );
  const loss =
    left === undefined
      ? ''
      : `; if GitOps has removed the application from ${left} meanwhile, its volumes were deleted with it: check its data`;
  return `the decision is ${describeDecisions(actual)} and should be ${describeDecisions(ours)}${loss}`;
}

function describeVrgDrift(
  written: WrittenVrg,
  cluster: string,
  obs: PlacementObservation,
): string | undefined {
  const work = obs.hub.clusters[cluster]?.work;
  if (work === undefined) return `the ManifestWork of ${cluster} is gone`;
  // Wait for a ManifestWork that is being deleted, because its agent cleans up first.
  if (work.deleting) return undefined;
  if (work.malformed === true) return `the ManifestWork of ${cluster} cannot be read`;
  const field = findChangedField(written, work);
  if (field !== undefined) return `${field} in the ManifestWork of ${cluster} was changed`;
  const answer = clusterAnswerOf(obs, cluster);
  return answer.kind === 'Absent' &&
    answer.fresh &&
    work.token === written.token &&
    work.notApplied === undefined
    ? `the VolumeReplicationGroup on ${cluster} is gone`
    : undefined;
}

function findChangedField(written: WrittenVrg, work: WorkFacts): string | undefined {
  const fields = ['replicationState', 'prepareForFinalSync', 'runFinalSync', 'dryRun'] as const;
  const field = fields.find((name) => work[name] !== written[name]);
  if (field !== undefined) return field;
  if (written.action !== undefined && work.action !== written.action) return 'action';
  return written.test !== undefined && work.test !== written.test ? 'test annotation' : undefined;
}

/** Clusters whose view lacks the VRG that was written there. Only a fresh read can confirm that it is gone. */
export const clustersMissingVrg = ({ state, obs }: PlacementContext): string[] =>
  Object.keys(state.written).filter((cluster) => obs?.clusters[cluster]?.kind === 'Absent');

/**
 * Repairs drift, each object at most once per repair interval. Returns `adopt` if another controller has taken over.
 */
export async function repairPlacementDrift(
  placement: PlacementContext,
  obs: PlacementObservation,
): Promise<'adopt' | undefined> {
  const { state, effects } = placement;
  const now = effects.now();
  // The observation predates the last write.
  if (placement.hasWritten === true) return undefined;
  const allowedAt = (object: string): number =>
    (state.mendedAt?.[object] ?? -Infinity) + placementTimesFor(placement).repair;
  const drifts = findPlacementDrift(state, obs);
  const objects = [
    ...drifts.map(objectOf),
    ...clustersMissingVrg(placement).map((cluster) => `vrg/${cluster}`),
  ];
  placement.repairAt = objects.length === 0 ? undefined : Math.max(Math.min(...objects.map(allowedAt)), now);
  const due = drifts.filter((drift) => now >= allowedAt(objectOf(drift)));
  placement.unrepairedDrift = drifts.flatMap((drift) => (due.includes(drift) ? [] : (drift.wrong ?? [])));
  const messages: string[] = [];
  for (const drift of due) {
    const { mutation, wrong } = drift;
    const result = await writePlacementObject(
      placement,
      mutation,
      wrong === undefined ? 'apply the spec change' : 'repair drift',
    );
    if (result.kind === 'adopt') return 'adopt';
    if (wrong !== undefined) messages.push(wrong);
    if (result.kind === 'failed') messages.push(`the repair failed: ${result.message}`);
    if (wrong !== undefined || result.kind === 'failed')
      state.mendedAt = { ...state.mendedAt, [objectOf(drift)]: now };
  }
  if (messages.length === 0) return undefined;
  queuePlacementEvent(placement, warningEvent('DRPCDriftRepaired'), 'DRPCDriftRepaired', messages.join('; '));
  mirrorPlacementStatus(placement);
  return undefined;
}

const objectOf = ({ mutation }: PlacementDrift): string =>
  mutation.kind === 'vrg' ? `vrg/${mutation.cluster}` : mutation.kind;
