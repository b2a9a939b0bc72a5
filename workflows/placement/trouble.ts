/** What is wrong with a placement at rest, and cannot be mended now (P3.10). */
import { workName } from '../../api/placement/names.js';
import type { Observation } from './contract-activities.js';
import { answerOf, isSettled, otherOf, seenOf, whyHeld, workOf } from './facts.js';
import { clearWait, noteWait, timesFor } from './life.js';
import type { Life, Waiting } from './life.js';
import { boundMs } from './waits.js';

type Trouble = Pick<Waiting, 'reason' | 'cluster' | 'awaited' | 'seen' | 'bound' | 'isFinal'>;

/** In Progressing and Stuck, where a step's name would be. */
const STEP = 'Drift';

/**
 * Takes it over into status. It is not polled for: the bridge tells of every change of what it rests on.
 *
 * @returns when status changes by time alone, in milliseconds; undefined where all is well
 */
export function noteTrouble(life: Life, obs: Observation): number | undefined {
  const { state, effects } = life;
  const ofPeer = peerTrouble(life, obs);
  const trouble = heldDrift(life) ?? heldWork(life, obs, state.home) ?? ofPeer;
  if (trouble === undefined) {
    delete state.trouble;
    clearWait(life);
    return undefined;
  }
  const [now, times] = [effects.now(), timesFor(life)];
  const since = state.trouble?.since ?? now;
  state.trouble = { since, ...(ofPeer !== undefined && { ofPeer: ofPeer.seen }) };
  noteWait(life, { ...trouble, since, step: STEP, plan: state.plan }, now - since);
  return state.stuck === undefined
    ? since + (boundMs(trouble.bound, times) ?? 0)
    : state.stuck.told + times.remind;
}

const heldDrift = ({ unmended = [] }: Life): Trouble | undefined =>
  unmended.length === 0
    ? undefined
    : {
        reason: 'WorkConflict',
        bound: 'answer',
        isFinal: true,
        awaited: 'it may be written again',
        seen: unmended.join('; '),
      };

function heldWork({ name }: Life, obs: Observation, cluster: string | undefined): Trouble | undefined {
  const work = cluster === undefined ? undefined : workOf(obs, cluster);
  if (work?.deleting !== true) return undefined;
  const awaited = `ManifestWork ${cluster}/${workName(name.name, obs.hub.vrgNamespace)} is gone, and can be made anew`;
  return { reason: 'WorkConflict', cluster, bound: 'answer', awaited, seen: whyHeld(work) };
}

/** A peer that was proven, and says something else now. One that is silent, or behind, has said nothing. */
function peerTrouble(life: Life, obs: Observation): Trouble | undefined {
  const { clusters, home, shown } = life.state;
  if (clusters === undefined || home === undefined || shown.peerReady?.status !== 'True') return undefined;
  const cluster = otherOf(clusters, home);
  const held = heldWork(life, obs, cluster);
  if (held !== undefined) return held;
  const answer = answerOf(obs, cluster);
  if (answer.kind === 'Unknown') return undefined;
  if (answer.kind === 'Found' && (!isSettled(answer.vrg) || answer.vrg.state === 'Secondary'))
    return undefined;
  const isInUse = answer.kind === 'Found' && answer.vrg.holdingPvcs.length > 0;
  return {
    reason: isInUse ? 'VolumesInUse' : 'TargetNotSecondary',
    cluster,
    bound: 'answer',
    awaited: `${cluster} is Secondary again`,
    seen: seenOf(answer),
  };
}
