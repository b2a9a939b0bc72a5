/** What was written and is not there any more (P3.8). Pure, but for the writes. */
import type { Mutation, Observation, WorkFacts } from './contract-activities.js';
import { answerOf } from './facts.js';
import { show, tell, timesFor, write } from './life.js';
import type { Life } from './life.js';
import type { PlacementState, WrittenVrg } from './state.js';

/** Something that is to be written again. */
export interface Drift {
  mutation: Mutation;
  /** What is wrong; absent: the spec has changed, which is no drift. */
  wrong?: string;
}

/** What differs from what was written last. */
export function driftOf(state: PlacementState, obs: Observation): Drift[] {
  const drifts: Drift[] = [];
  // A spec that is refused, or not judged yet, reaches no cluster.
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
  // Before the first plan the decisions are not ours.
  if (
    decision !== undefined &&
    obs.hub.placement !== undefined &&
    (state.home !== undefined || decision.token !== '')
  ) {
    const is = obs.hub.decision;
    const same = (a: readonly string[], b: readonly string[]): boolean =>
      JSON.stringify([...a].sort()) === JSON.stringify([...b].sort());
    if ((is.current ?? null) !== decision.current || !same(is.retained, decision.retained)) {
      const { current, retained } = decision;
      drifts.push({
        mutation: { kind: 'decision', current, retained },
        wrong: `the decision is ${is.current ?? 'none'} and should be ${current ?? 'none'}`,
      });
    }
    if (state.home !== undefined && !obs.hub.placement.isMarked && !obs.hub.placement.deleting)
      drifts.push({
        mutation: { kind: 'placement' },
        wrong: 'finalizer or annotations of the Placement are gone',
      });
  }
  return drifts;
}

function wrongWith(written: WrittenVrg, cluster: string, obs: Observation): string | undefined {
  const work = obs.hub.clusters[cluster]?.work;
  if (work === undefined) return `the ManifestWork of ${cluster} is gone`;
  // One that is being deleted is awaited: its agent clears up first.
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

/** Clusters whose view does not show what was written there: only a fresh answer tells whether it is gone. */
export const seemGone = ({ state, obs }: Life): string[] =>
  Object.keys(state.written).filter((cluster) => obs?.clusters[cluster]?.kind === 'Absent');

/** Mends what drifted, at most once in a while; gives back whether somebody else has taken over. */
export async function mend(life: Life, obs: Observation): Promise<'adopt' | undefined> {
  const { state, effects } = life;
  const now = effects.now();
  // What was seen is older than what was written.
  if (life.hasWritten === true) return undefined;
  const drifts = driftOf(state, obs);
  const allowedAt = (state.repairedAt ?? -Infinity) + timesFor(life).repair;
  life.mendAt = drifts.length > 0 || seemGone(life).length > 0 ? Math.max(allowedAt, now) : undefined;
  if (now < allowedAt) return undefined;
  const wrongs = drifts.flatMap(({ wrong }) => wrong ?? []);
  for (const { mutation } of drifts) {
    const result = await write(
      life,
      mutation,
      wrongs.length > 0 ? 'mend what was changed' : 'follow the spec',
    );
    if (result.kind === 'adopt') return 'adopt';
    if (result.kind === 'failed') wrongs.push(`it could not be written: ${result.message}`);
  }
  if (wrongs.length === 0) return undefined;
  state.repairedAt = now;
  tell(life, 'Warning', 'DRPCDriftRepaired', wrongs.join('; '));
  show(life);
  return undefined;
}
