/** The behavior of a placement whose adoption is paused (P13.4). */
import { answerOf, hasFinalSyncFlag, isSecondaryProven } from './facts.js';
import { clearWait, learn, noteWait, show, timesFor } from './life.js';
import type { Life } from './life.js';
import { awaitedOf } from './plan.js';
import { begin, keep, stayAt } from './planning.js';
import { gateFor, homeOf, wishOf } from './requests.js';
import type { Wish } from './state.js';

/** Reports the reason for the pause in status. */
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
    const waiting = {
      reason,
      awaited: 'an administrator intervenes',
      seen: message,
      bound: 'none' as const,
      since,
    };
    noteWait(life, { ...waiting, step: 'pause', plan: state.plan, isFinal: true }, 0);
  }
  show(life);
}

/** Waits for a manual request or for the state of the clusters to change (P13.4). */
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
  // A plan with a higher fence is left alone until the user requests a retry.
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
    `observe ${wish.to}`,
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
    // The request stays pending and is handled once this plan has ended.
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

/**
 * Handles a write with a higher fence by another controller: adopts again, or pauses if it happens twice in a short
 * time (P13.4).
 */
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
    message: 'another controller is writing with a higher fence number',
    generation: effects.desired().generation,
    word: false,
    since: now,
  };
  if (state.running !== undefined) keep(life, state.running, 'Abandoned');
  delete state.running;
  showPaused(life);
}
