/** Problems of an idle placement that cannot be repaired right now (P3.10). */
import { workName } from '../../api/placement/names.js';
import type { Observation } from './contract-activities.js';
import { answerOf, isSettled, otherOf, seenOf, whyHeld, workOf } from './facts.js';
import { clearWait, noteWait, timesFor } from './life.js';
import type { Life, Waiting } from './life.js';
import { boundMs } from './waits.js';

type Trouble = Pick<Waiting, 'reason' | 'cluster' | 'awaited' | 'seen' | 'bound' | 'isFinal'>;

/** Used in place of a step name in Progressing and Stuck. */
const STEP = 'Drift';

/**
 * Records the current problem for status. No polling is needed, because the bridge signals every relevant change.
 *
 * @returns when status next changes through time alone, in milliseconds, or undefined if there is no problem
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
        awaited: 'the next repair is allowed',
        seen: unmended.join('; '),
      };

function heldWork({ name }: Life, obs: Observation, cluster: string | undefined): Trouble | undefined {
  const work = cluster === undefined ? undefined : workOf(obs, cluster);
  if (work?.deleting !== true) return undefined;
  const awaited = `ManifestWork ${cluster}/${workName(name.name, obs.hub.vrgNamespace)} is gone and can be recreated`;
  return { reason: 'WorkConflict', cluster, bound: 'answer', awaited, seen: whyHeld(work) };
}

/**
 * Detects a peer that was confirmed Secondary and no longer is. An unreachable peer or a stale status does not count.
 */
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
