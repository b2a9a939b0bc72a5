/** What holds while a placement may not be taken over (P13.4). */
import { answerOf, hasFinalSyncFlag, isSecondaryProven } from './facts.js';
import { clearWait, learn, noteWait, show, timesFor } from './life.js';
import type { Life } from './life.js';
import { awaitedOf } from './plan.js';
import { begin, keep, stayAt } from './planning.js';
import { gateFor, homeOf, wishOf } from './requests.js';
import type { Wish } from './state.js';

/** Shows why it waits. */
export function showPaused(life: Life): void {
  const { state, effects } = life;
  if (state.paused === undefined) return;
  const { answer, message, reason, since } = state.paused;
  const observedGeneration = effects.desired().generation;
  state.observed = Math.max(state.observed, observedGeneration);
  delete state.trouble;
  const isAllowed = answer === 'AllowFailover';
  const status = isAllowed ? 'True' : 'False';
  state.shown = {
    ...state.shown,
    ...(isAllowed && { phase: 'WaitForUser' }),
    progression: 'Paused',
    available: { status, reason: isAllowed ? 'WaitForUser' : 'Paused', message, observedGeneration },
    peerReady: { status, reason: 'Paused', message, observedGeneration },
  };
  if (reason === undefined) delete state.stuck;
  else {
    const waiting = { reason, awaited: 'somebody decides', seen: message, bound: 'none' as const, since };
    noteWait(life, { ...waiting, step: 'pause', plan: state.plan, isFinal: true }, 0);
  }
  show(life);
}

/** Waits for a person, or for clusters to say something else (P13.4). */
export async function pausedTurn(life: Life): Promise<void> {
  const { state, effects } = life;
  const { paused } = state;
  if (paused === undefined) return;
  const desired = effects.desired();
  const wish = wishOf(desired, state);
  if (wish?.action === 'Failover' && (paused.word || desired.generation > paused.generation)) {
    if (await failoverAfterPause(life, wish)) return;
  }
  const isSuperseded = paused.reason === 'Superseded' && !paused.word;
  showPaused(life);
  await effects.rest(state, false);
  await effects.wait(timesFor(life).repair);
  // A plan of a higher fence is left alone until a person says otherwise.
  if (!isSuperseded) life.mustAdopt = true;
}

async function failoverAfterPause(life: Life, wish: Wish): Promise<boolean> {
  const { state, effects } = life;
  const { clusters } = state;
  if (clusters?.includes(wish.to) !== true) return false;
  const obs = await effects.observe(
    {
      clusters: 'both',
      fresh: 'both',
      awaited: awaitedOf(state, clusters),
      pace: 'fast',
      judge: { deployed: true },
    },
    `ask ${wish.to}`,
  );
  learn(life, obs);
  const context = { state, desired: effects.desired(), obs, retiring: false };
  const isAccepted = obs.hub.judgement === undefined || obs.hub.judgement.kind === 'Accepted';
  const home = homeOf(context, wish.to);
  if (
    isAccepted &&
    !wish.dryRun &&
    hasFinalSyncFlag(obs, wish.to) &&
    isSecondaryProven(answerOf(obs, home))
  ) {
    // The request stays open, and is carried out where the application then is.
    delete state.paused;
    state.home = wish.to;
    await stayAt(life, wish.to, 'relocate');
    return true;
  }
  if (!isAccepted || hasFinalSyncFlag(obs, wish.to) || !gateFor(context, wish, home).ok) return false;
  delete state.paused;
  clearWait(life);
  const sequence = wish.dryRun ? 'test' : 'failover';
  await begin(life, { sequence, wish, home });
  return true;
}

/** Another writes under a higher fence: adopt again, or, the second time in a while, stop (P13.4). */
export function giveWay(life: Life): void {
  const { state, effects } = life;
  const now = effects.now();
  const times = timesFor(life);
  const isSecond = state.raisedAt !== undefined && now - state.raisedAt < times.superseded;
  state.raisedAt = now;
  if (!isSecond) {
    life.mustAdopt = true;
    return;
  }
  state.paused = {
    answer: 'Stop',
    reason: 'Superseded',
    message: 'another controller writes under a higher number',
    generation: effects.desired().generation,
    word: false,
    since: now,
  };
  if (state.running !== undefined) keep(life, state.running, 'Abandoned');
  delete state.running;
  showPaused(life);
}
