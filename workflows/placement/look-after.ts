/** The reconcile loop of a placement (P4.2, P9, P11). */
import { parsePlan } from '../../api/placement/recorded-plan.js';
import { adoptNow, yieldsToOriginal } from './adopting.js';
import { carryOut, isHeldBack, isUndisturbed, placeOf } from './carry-out.js';
import type { Observation, ObserveTask } from './contract-activities.js';
import { mend, seemGone } from './drift.js';
import {
  EpochOver,
  isOverwritten,
  isPutBack,
  learn,
  noteWait,
  record,
  show,
  tell,
  timesFor,
  write,
} from './life.js';
import type { Life } from './life.js';
import { isSecondaryProven, answerOf, otherOf } from './facts.js';
import { paceFor, slowDownAt } from './pace.js';
import { giveWay, pausedTurn } from './pause.js';
import { ANNOTATIONS, awaitedOf, checkOf, lookOf, needsModes, stepNameOf, summaryOf } from './plan.js';
import { begin, BEGINS, drop, followTest, goBack, goOn, stayAt, turn } from './planning.js';
import { showsOurs } from './checks.js';
import { asksOf, decide } from './requests.js';
import type { Decision } from './requests.js';
import { retire } from './retire.js';
import type { PlacementState } from './state.js';
import { noteTrouble } from './trouble.js';
import { pollAfter } from './waits.js';
import { heed } from './words.js';

/** Runs one reconcile. Returns true once the placement has been deleted. */
export async function look(life: Life): Promise<boolean> {
  const { state, effects } = life;
  if (life.mustAdopt && !(await adoptNow(life))) return false;
  await heedWords(life);
  if (life.mustAdopt) return false;
  if (effects.retiring() !== undefined && state.running === undefined) {
    delete state.paused;
    await retire(life);
    return true;
  }
  if (state.paused !== undefined) {
    await pausedTurn(life);
    return false;
  }
  const obs = await observe(life);
  if (await yieldsToOriginal(life, obs)) return false;
  if (obs.hub.drpc === undefined) {
    // The object was force-deleted. An idle placement is cleaned up when the bridge sends `retire`. During a plan, both
    // VRGs are left as they are.
    if (state.running !== undefined)
      throw new EpochOver('ObjectGone', 'the DRPlacementControl no longer exists');
    await effects.wait(undefined);
  } else if (isOverwritten(life, obs)) giveWay(life);
  else if (isPutBack(life, obs)) life.mustAdopt = true;
  else {
    await recordLostEnd(life, obs);
    if (await judge(life, obs)) await goOnWith(life, obs);
  }
  return false;
}

/**
 * Records the end of a plan again. A hub that was rolled back to the plan's last wait has all its tokens, but neither
 * its end nor the final status (P3.8).
 */
async function recordLostEnd(life: Life, { hub }: Observation): Promise<void> {
  const { last, running } = life.state;
  if (running !== undefined || last?.done !== 'Completed') return;
  const shown = parsePlan(hub.drpc?.plan);
  if (shown?.done === undefined && shown?.fence === last.fence && shown.plan === last.plan)
    await record(life, { [ANNOTATIONS.plan]: JSON.stringify(last) });
}

async function heedWords(life: Life): Promise<void> {
  for (const said of life.effects.words()) await heed(life, said);
}

/** Reads what the plan, the latest request and drift detection need. */
async function observe(life: Life): Promise<Observation> {
  const { state, effects } = life;
  const { running, clusters = [] } = state;
  const desired = effects.desired();
  const isHeld = running !== undefined && isHeldBack(running);
  const planned = running === undefined || isHeld ? undefined : lookOf(state, running);
  const asks = asksOf(state, desired);
  const isPending = desired.generation > state.handled;
  const both = running === undefined ? [...clusters] : [];
  const all = [...new Set([...(planned?.clusters ?? []), ...asks, ...both])];
  const isBrief =
    isUndisturbed(life) && asks.length === 0 && running !== undefined && !needsModes(running, life.obs);
  const task: Omit<ObserveTask, 'authority' | 'site'> = {
    clusters: all,
    fresh: [
      ...new Set([...(planned?.fresh ?? []), ...asks, ...(running === undefined ? seemGone(life) : [])]),
    ],
    awaited: { ...awaitedOf(state, all), ...planned?.awaited },
    ...paceFor(life, { read: all, isAsking: asks.length > 0 }),
    ...(isBrief && { isBrief }),
    // Only the first read for a check may use the cache, because a poll follows soon. Later waits may be long.
    ...(isBrief && life.obs !== undefined && life.waiting === undefined && { mayRecall: true }),
    ...(isPending && {
      judge: { deployed: state.home !== undefined, ...(state.home !== undefined && { home: state.home }) },
    }),
  };
  const name = running === undefined ? undefined : stepNameOf(running);
  const summary =
    running === undefined || name === undefined ? 'observe' : `observe: ${summaryOf(name, running)}`;
  const obs = await effects.observe(task, summary);
  learn(life, obs);
  life.pace = task.pace;
  if (running === undefined) delete life.lookedFor;
  else life.lookedFor = placeOf(running);
  life.judged = desired.generation;
  return obs;
}

/**
 * Evaluates the latest request and applies it to the running plan. Returns false if a new observation is needed first.
 */
async function judge(life: Life, obs: Observation): Promise<boolean> {
  const { state, effects } = life;
  const desired = effects.desired();
  const retiring = effects.retiring() !== undefined;
  const isPending = desired.generation > state.handled;
  // If the hub has a newer generation than the bridge has sent, wait for the bridge to send it.
  const isCurrent =
    life.judged === desired.generation && obs.hub.judgement?.generation === desired.generation;
  if (isPending && isCurrent && isAccepted(life, obs))
    await obey(life, decide({ state, desired, obs, retiring }), obs);
  else {
    if (isPending && isCurrent) withdraw(life);
    const decision = decide({ state, desired: { ...desired, generation: state.handled }, obs, retiring });
    if (decision.kind !== 'handled') await obey(life, decision, obs);
  }
  return (
    state.running === undefined ||
    life.lookedFor === placeOf(state.running) ||
    checkOf(state.running) === undefined
  );
}

/** Whether the latest spec passed validation (P2). */
function isAccepted(life: Life, { hub: { judgement } }: Observation): boolean {
  const { state, effects } = life;
  const { generation } = effects.desired();
  if (judgement === undefined) return true;
  const isNews = state.observed < generation;
  state.observed = Math.max(state.observed, generation);
  switch (judgement.kind) {
    case 'Accepted':
      if (isNews)
        for (const { reason, message } of judgement.warnings) tell(life, 'Warning', reason, message);
      return true;
    case 'Awaited':
      refuse(life, 'Error', judgement.message);
      return false;
    case 'Refused':
      refuse(life, 'ValidationFailed', judgement.message);
      return false;
  }
}

function refuse(life: Life, reason: string, message: string): void {
  const { state, effects } = life;
  const { generation } = effects.desired();
  const isSame = state.refused?.generation === generation && state.refused.message === message;
  if (!isSame && reason === 'ValidationFailed') tell(life, 'Warning', 'DRPCRequestRefused', message);
  const isShown = state.refused !== undefined && state.shown.available?.message === state.refused.message;
  const available = isShown ? state.refused?.available : state.shown.available;
  state.refused = { generation, message, ...(available !== undefined && { available }) };
  if (state.running !== undefined) return;
  state.shown = {
    ...state.shown,
    phase: state.shown.phase ?? 'Initiating',
    available: { status: 'False', reason, message, observedGeneration: generation },
  };
}

function restoreAvailable({ state }: Life): void {
  const { refused } = state;
  if (refused === undefined) return;
  delete state.refused;
  if (state.shown.available?.message !== refused.message) return;
  const { available: _, ...shown } = state.shown;
  state.shown = { ...shown, ...(refused.available !== undefined && { available: refused.available }) };
}

/** Drops a pending request that the spec no longer asks for. */
function withdraw(life: Life): void {
  delete life.request;
  goOn(life);
}

async function obey(life: Life, decision: Decision, obs: Observation): Promise<void> {
  const { state, effects } = life;
  const { generation } = effects.desired();
  if (decision.kind !== 'refused') restoreAvailable(life);
  switch (decision.kind) {
    case 'handled':
      state.handled = Math.max(state.handled, generation);
      if (decision.settled !== undefined) state.settled = decision.settled;
      withdraw(life);
      return;
    case 'begin': {
      const event = BEGINS[decision.sequence];
      if (event !== undefined) tell(life, 'Normal', event, `to ${decision.wish.to}`);
      showPreferred(life);
      await begin(life, decision);
      return;
    }
    case 'drop':
      await drop(life);
      return;
    case 'turn':
      await turn(life, decision.wish);
      return;
    case 'back':
      await goBack(life);
      return;
    case 'revert':
      followTest(life, 'revert', Math.max(decision.generation, state.handled));
      return;
    case 'promote':
      followTest(life, 'promote', generation, decision.wish);
      return;
    case 'refused':
      refuse(life, 'ValidationFailed', decision.message);
      withdraw(life);
      return;
    case 'wait':
      await holdRequest(life, decision, obs);
  }
}

function showPreferred({ state, effects }: Life): void {
  const { preferredCluster } = effects.desired().spec;
  if (preferredCluster === undefined || state.shown.preferredDecision !== undefined) return;
  state.shown = {
    ...state.shown,
    preferredDecision: { clusterName: preferredCluster, clusterNamespace: preferredCluster },
  };
}

async function holdRequest(
  life: Life,
  { wish, wait, names, provision, isBack }: Extract<Decision, { kind: 'wait' }>,
  obs: Observation,
): Promise<void> {
  const { effects } = life;
  if (isBack !== true) goOn(life);
  const same = life.request?.generation === wish.generation ? life.request : undefined;
  life.request = {
    generation: wish.generation,
    action: wish.dryRun ? 'Test' : wish.action,
    target: wish.to,
    until: wait.seen,
    reason: wait.reason,
    cluster: wait.cluster,
    since: same?.since ?? effects.now(),
    ...(same?.told !== undefined && { told: same.told }),
  };
  if (names !== undefined && same?.told === undefined) {
    tell(life, 'Normal', 'DRPCClusterSwitchFailed', wait.seen);
    life.request.told = names;
  }
  // A target without a VRG gets a secondary one, as in D4 (F1).
  if (provision === undefined || obs.hub.clusters[provision]?.work !== undefined) return;
  const want = {
    replicationState: 'secondary' as const,
    prepareForFinalSync: false,
    runFinalSync: false,
    dryRun: false,
    action: '' as const,
  };
  const summary = `F1 set up ${provision}`;
  const namespace = await write(life, { kind: 'namespace', cluster: provision }, summary);
  if (namespace.kind === 'done') await write(life, { kind: 'vrg', cluster: provision, want }, summary);
}

/** Repairs drift, then runs the plan or, without one, waits. */
async function goOnWith(life: Life, obs: Observation): Promise<void> {
  const { state } = life;
  if ((await mend(life, obs)) === 'adopt') {
    giveWay(life);
    return;
  }
  if (state.running !== undefined) await carryOut(life);
  else if (life.effects.retiring() !== undefined) return;
  else if (state.home !== undefined && hasAbandonedReturned(state, obs))
    await stayAt(life, state.home, 'failoverHome');
  else await idle(life, obs);
}

/** Whether an abandoned old primary is responding again, so that its cleanup can resume (P12.3). */
function hasAbandonedReturned(state: PlacementState, obs: Observation): boolean {
  if (state.last?.done !== 'Abandoned') return false;
  const old = otherOf(state.last.clusters, state.last.target);
  return (
    state.written[old]?.replicationState === 'secondary' &&
    showsOurs({ state, obs }, old) &&
    (obs.hub.decision.retained.includes(old) || isSecondaryProven(answerOf(obs, old)))
  );
}

/** Waits while no plan is running, either for the gate of a pending request or for any change. */
async function idle(life: Life, obs: Observation): Promise<void> {
  const { effects, state, request } = life;
  if (request !== undefined) {
    const step = request.action === 'Relocate' ? 'R1' : 'F1';
    const age = effects.now() - request.since;
    noteWait(
      life,
      {
        reason: request.reason,
        cluster: request.cluster,
        bound: 'gate',
        since: request.since,
        step,
        awaited: `${request.target} can take over`,
        seen: request.until,
        plan: state.plan,
      },
      age,
    );
    show(life);
    await effects.rest(state, false);
    await effects.wait(pollAfter(age, timesFor(life)));
    return;
  }
  const troubleAt = noteTrouble(life, obs);
  show(life);
  await effects.rest(state, false);
  const isAwaiting = effects.desired().generation > state.handled && state.refused === undefined;
  const soon = pollAfter(0, timesFor(life));
  const due = [life.mendAt, slowDownAt(life), troubleAt].filter((at) => at !== undefined);
  if (isAwaiting) await effects.wait(soon);
  else await effects.wait(due.length === 0 ? undefined : Math.max(soon, Math.min(...due) - effects.now()));
}
