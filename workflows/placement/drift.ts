/** Detects and repairs drift from what the workflow last wrote (P3.8). Pure, except for the writes. */
import type { HubFacts, Mutation, Observation, WorkFacts } from './contract-activities.js';
import { answerOf, decisionWords, isUnflaggedPrimary } from './facts.js';
import { show, tell, timesFor, write } from './life.js';
import type { Life } from './life.js';
import type { PlacementState, WrittenDecision, WrittenVrg } from './state.js';

/** An object that must be rewritten. */
export interface Drift {
  mutation: Mutation;
  /** Describes the drift. Absent if the rewrite only applies a spec change. */
  wrong?: string;
}

export function driftOf(state: PlacementState, obs: Observation): Drift[] {
  const drifts: Drift[] = [];
  // A spec that was rejected or not yet evaluated must not reach any cluster.
  const followsSpec = state.running === undefined && (obs.hub.drpc?.generation ?? 0) <= state.handled;
  for (const [cluster, written] of Object.entries(state.written)) {
    if (state.abandoned.includes(cluster)) continue;
    const wrong = wrongWith(written, cluster, obs);
    const isStale = obs.hub.clusters[cluster]?.work?.isCurrent === false && followsSpec;
    if (wrong === undefined && !isStale) continue;
    const { token: _, ...want } = written;
    drifts.push({ mutation: { kind: 'vrg', cluster, want }, ...(wrong !== undefined && { wrong }) });
  }
  const { decision } = state;
  // The workflow does not own the decisions until the first plan.
  if (
    decision !== undefined &&
    obs.hub.placement !== undefined &&
    (state.home !== undefined || decision.token !== '')
  ) {
    const { current, retained } = decision;
    const wrong = wrongWithDecision(state, decision, obs.hub.decision);
    if (wrong !== undefined) drifts.push({ mutation: { kind: 'decision', current, retained }, wrong });
    if (state.home !== undefined && !obs.hub.placement.isMarked && !obs.hub.placement.deleting)
      drifts.push({
        mutation: { kind: 'placement' },
        wrong: 'finalizer or annotations of the Placement are gone',
      });
  }
  return drifts;
}

function wrongWithDecision(
  { written }: PlacementState,
  ours: WrittenDecision,
  is: HubFacts['decision'],
): string | undefined {
  const named = ({ current, retained }: WrittenDecision | HubFacts['decision']): string[] => [
    current ?? '',
    ...retained.toSorted(),
  ];
  // If two decisions were adopted, ours is just the first. The other one may be what keeps the volumes alive.
  const hasStray =
    is.stray && (ours.current === null || written[ours.current]?.replicationState === 'primary');
  if (!hasStray && named(is).join() === named(ours).join()) return undefined;
  const left = named(ours).find(
    (cluster) => !named(is).includes(cluster) && isUnflaggedPrimary(written[cluster]),
  );
  const loss =
    left === undefined
      ? ''
      : `; if GitOps has removed the application from ${left} meanwhile, its volumes were deleted with it: check its data`;
  return `the decision is ${decisionWords(is)} and should be ${decisionWords(ours)}${loss}`;
}

function wrongWith(written: WrittenVrg, cluster: string, obs: Observation): string | undefined {
  const work = obs.hub.clusters[cluster]?.work;
  if (work === undefined) return `the ManifestWork of ${cluster} is gone`;
  // Wait for a ManifestWork that is being deleted, because its agent cleans up first.
  if (work.deleting) return undefined;
  if (work.malformed === true) return `the ManifestWork of ${cluster} cannot be read`;
  const field = differing(written, work);
  if (field !== undefined) return `${field} in the ManifestWork of ${cluster} was changed`;
  const answer = answerOf(obs, cluster);
  return answer.kind === 'Absent' &&
    answer.fresh &&
    work.token === written.token &&
    work.notApplied === undefined
    ? `the VolumeReplicationGroup on ${cluster} is gone`
    : undefined;
}

function differing(written: WrittenVrg, work: WorkFacts): string | undefined {
  const fields = ['replicationState', 'prepareForFinalSync', 'runFinalSync', 'dryRun'] as const;
  const field = fields.find((name) => work[name] !== written[name]);
  if (field !== undefined) return field;
  if (written.action !== undefined && work.action !== written.action) return 'action';
  return written.test !== undefined && work.test !== written.test ? 'test annotation' : undefined;
}

/** Clusters whose view lacks the VRG that was written there. Only a fresh read can confirm that it is gone. */
export const seemGone = ({ state, obs }: Life): string[] =>
  Object.keys(state.written).filter((cluster) => obs?.clusters[cluster]?.kind === 'Absent');

/**
 * Repairs drift, each object at most once per repair interval. Returns `adopt` if another controller has taken over.
 */
export async function mend(life: Life, obs: Observation): Promise<'adopt' | undefined> {
  const { state, effects } = life;
  const now = effects.now();
  // The observation predates the last write.
  if (life.hasWritten === true) return undefined;
  const allowedAt = (object: string): number =>
    (state.mendedAt?.[object] ?? -Infinity) + timesFor(life).repair;
  const drifts = driftOf(state, obs);
  const objects = [...drifts.map(objectOf), ...seemGone(life).map((cluster) => `vrg/${cluster}`)];
  life.mendAt = objects.length === 0 ? undefined : Math.max(Math.min(...objects.map(allowedAt)), now);
  const due = drifts.filter((drift) => now >= allowedAt(objectOf(drift)));
  life.unmended = drifts.flatMap((drift) => (due.includes(drift) ? [] : (drift.wrong ?? [])));
  const told: string[] = [];
  for (const drift of due) {
    const { mutation, wrong } = drift;
    const result = await write(
      life,
      mutation,
      wrong === undefined ? 'apply the spec change' : 'repair drift',
    );
    if (result.kind === 'adopt') return 'adopt';
    if (wrong !== undefined) told.push(wrong);
    if (result.kind === 'failed') told.push(`the repair failed: ${result.message}`);
    if (wrong !== undefined || result.kind === 'failed')
      state.mendedAt = { ...state.mendedAt, [objectOf(drift)]: now };
  }
  if (told.length === 0) return undefined;
  tell(life, 'Warning', 'DRPCDriftRepaired', told.join('; '));
  show(life);
  return undefined;
}

const objectOf = ({ mutation }: Drift): string =>
  mutation.kind === 'vrg' ? `vrg/${mutation.cluster}` : mutation.kind;
