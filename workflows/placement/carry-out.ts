/** Runs a plan step by step (P4.2). */
import type { Observation } from './contract-activities.js';
import { clearWait, record, tell, timesFor, waitFor, write } from './life.js';
import type { Life, Written } from './life.js';
import { isPrimary, answerOf, otherOf, found } from './facts.js';
import { giveWay } from './pause.js';
import { atStep, boundOf, checkOf, lookOf, next, stepNameOf, summaryOf, worded, written } from './plan.js';
import { end, enter, shows } from './planning.js';
import { PROOFS, showsOurs } from './checks.js';
import type { RunningPlan } from './state.js';
import { stepOf } from './steps.js';
import { pollAfter } from './waits.js';

/** The position of a plan. An observation is valid only for the position at which it was made. */
export const placeOf = ({ record: { plan }, index, part, write: n }: RunningPlan): string =>
  `${plan}/${index}/${part}/${n}`;

/** Whether the current step is on hold because the failover is being reversed. */
export const isHeldBack = (plan: RunningPlan): boolean => {
  const name = stepNameOf(plan);
  return plan.isBack === true && (name === 'F8' || name === 'F9' || name === 'F10');
};

/** Runs the plan's steps until it needs a new observation or has to wait. */
export async function carryOut(life: Life): Promise<void> {
  const { state, effects } = life;
  let hasJustLooked = state.running !== undefined && life.lookedFor === placeOf(state.running);
  let isReadBack = false;
  for (;;) {
    const plan = state.running;
    const { obs } = life;
    if (plan === undefined || obs === undefined) return;
    if (isHeldBack(plan)) return holdBack(life, plan);
    const isSeen =
      life.lookedFor === placeOf(plan) ||
      (hasJustLooked && serves(life, plan, obs)) ||
      (isReadBack && checkOf(plan) === PROOFS.decided && isUndisturbed(life));
    if (checkOf(plan) !== undefined && !isSeen) return giveAgentsTime(life, plan);
    const context = { plan, state, obs, ...(life.store !== undefined && { store: life.store }) };
    const step = next(context, effects.now());
    hasJustLooked &&= step.kind === 'move' || step.kind === 'proven';
    isReadBack &&= step.kind === 'move';
    switch (step.kind) {
      case 'move':
        if (stepNameOf(step.plan) !== stepNameOf(plan) || step.plan.part === 'end')
          moveOn(life, plan, step.plan);
        else moveIn(life, plan, step.plan);
        break;
      case 'store':
        life.store = await effects.store(`query the S3 stores: ${summaryOf(stepNameOf(plan) ?? 'F3', plan)}`);
        break;
      case 'proven':
        proven(life, plan, step.plan);
        break;
      case 'done':
        end(life);
        await effects.rest(state, true);
        return;
      case 'wait':
        return waitStep(life, plan, step);
      case 'record':
        if (isUnjudged(life)) return;
        if (step.record.done !== undefined) return finish(life, plan, step.annotations);
        await record(life, step.annotations);
        state.running = written(plan);
        break;
      case 'write': {
        if (isUnjudged(life)) return;
        const name = stepNameOf(plan);
        const summary = name === undefined ? 'write' : summaryOf(name, plan);
        const result = await write(life, step.mutation, summary);
        if (result.kind === 'adopt') return giveWay(life);
        if (result.kind === 'failed') return waitForHub(life, plan, result);
        state.running = written(plan, step.mutation);
        const { decision } = result;
        isReadBack = decision !== undefined;
        if (decision !== undefined) life.obs = { ...obs, hub: { ...obs.hub, decision } };
      }
    }
  }
}

/** Ends the plan, and writes its last record together with the final status. */
async function finish(
  life: Life,
  plan: RunningPlan,
  annotations: Record<string, string | null>,
): Promise<void> {
  const { state, effects } = life;
  moveOn(life, plan, atStep(plan, plan.index + 1, effects.now()));
  end(life);
  await record(life, annotations);
  await effects.rest(state, true);
}

const waitForHub = (
  life: Life,
  plan: RunningPlan,
  { reason, message }: Extract<Written, { kind: 'failed' }>,
): Promise<void> =>
  waitFor(life, {
    reason,
    awaited: 'the hub accepts the write',
    seen: message,
    since: plan.since,
    step: stepNameOf(plan) ?? '',
    plan: plan.record.plan,
    bound: 'answer',
    isFinal: reason === 'Forbidden',
  });

/**
 * A cluster never shows a manifest immediately, so the next read waits for a view to change or for the first poll. A
 * deploy reads at once, because only a read speeds up its views (P3.6).
 */
async function giveAgentsTime(life: Life, plan: RunningPlan): Promise<void> {
  const isAwaited = life.hasWritten === true && plan.part === 'proof' && lastWrittenOf(plan) !== undefined;
  if (isAwaited && plan.sequence !== 'deploy' && !isUnjudged(life))
    await life.effects.wait(pollAfter(0, timesFor(life)));
}

/**
 * Whether the previous check's observation can be reused: it covers the clusters that this check reads, and no request
 * is pending.
 */
function serves(life: Life, plan: RunningPlan, obs: Observation): boolean {
  const { clusters = [], fresh = [] } = lookOf(life.state, plan) ?? {};
  // A cluster may have been unfenced while the observation waited for a response.
  if (obs.hub.policy?.isMetro === true) return false;
  return isUndisturbed(life) && fresh.length === 0 && clusters.every((cluster) => cluster in obs.clusters);
}

/** Whether there is neither a newer spec nor a deletion pending. */
export const isUndisturbed = ({ effects, state }: Life): boolean =>
  effects.desired().generation <= state.handled && effects.retiring() === undefined;

/** A newer spec or a deletion must be evaluated before anything else is written (P4.2). */
const isUnjudged = ({ effects, judged, state }: Life): boolean =>
  effects.desired().generation > Math.max(judged, state.handled);

function moveIn(life: Life, before: RunningPlan, after: RunningPlan): void {
  life.state.running = after;
  if (before.part === 'gate') clearWait(life);
  if (before.part === 'write' && after.part === 'proof') shows(life, after, 'written');
}

function moveOn(life: Life, before: RunningPlan, after: RunningPlan): void {
  const { effects } = life;
  const last = before.steps.at(-1);
  const name = stepNameOf(before);
  if (last !== undefined && name !== undefined) {
    life.ended.push({
      action: before.record.dryRun ? 'Test' : before.record.action,
      step: name,
      seconds: (effects.now() - Date.parse(last.startedAt)) / 1000,
    });
  }
  enter(life, after);
}

/** Updates state and status after a step's proof has passed. */
function proven(life: Life, before: RunningPlan, after: RunningPlan): void {
  const { state, obs } = life;
  const name = stepNameOf(before);
  const { home, target, dryRun } = before.record;
  state.running = after;
  clearWait(life);
  switch (name) {
    case 'D2':
    case 'R6':
      state.home = target;
      break;
    case 'F6':
      if (before.sequence !== 'test') state.home = target;
      break;
    case 'F2':
      if (obs !== undefined && !dryRun) tellOfOldHome(life, obs, home);
      break;
    default:
      break;
  }
  shows(life, before, 'seen');
  shows(life, before, 'proven');
}

function tellOfOldHome(life: Life, obs: Observation, home: string): void {
  if (isPrimary(answerOf(obs, home)))
    tell(
      life,
      'Warning',
      'OldHomeReachable',
      `${home} is reachable and still primary: any data that it writes from now on will be lost`,
    );
  const synced =
    found(obs, home)?.vrg.lastGroupSyncTime ?? life.state.running?.record.before.lastGroupSyncTime;
  const message =
    synced === undefined
      ? `${home} has not synced since it was last promoted`
      : `data from ${home} is synced up to ${synced}`;
  tell(life, 'Normal', 'DRPCFailingOver', message);
}

async function waitStep(
  life: Life,
  plan: RunningPlan,
  {
    verdict,
    awaited,
  }: {
    verdict: {
      reason: Parameters<typeof waitFor>[1]['reason'];
      cluster?: string;
      seen: string;
      endless?: true;
    };
    awaited: string;
  },
): Promise<void> {
  const name = stepNameOf(plan);
  const { obs } = life;
  const shown = lastWrittenOf(plan);
  if (
    plan.part === 'proof' &&
    obs !== undefined &&
    shown !== undefined &&
    showsOurs({ state: life.state, obs }, shown)
  )
    shows(life, plan, 'seen');
  // When the old primary responds again, a new wait begins, so that polls and views are fast again (P11.1).
  const hasReturned = life.waiting?.reason === 'WaitingForOldHome' && verdict.endless !== true;
  const since = hasReturned ? life.effects.now() : plan.since;
  if (hasReturned) life.state.running = { ...plan, since };
  await waitFor(life, {
    reason: verdict.reason,
    cluster: verdict.cluster,
    awaited,
    seen: verdict.seen,
    bound: boundOf(plan),
    since,
    step: name ?? '',
    plan: plan.record.plan,
    ...(verdict.endless === true && { endless: true }),
  });
  // The content of the S3 stores may change before the next reconcile.
  delete life.store;
}

/** The cluster whose manifest the current step wrote last. */
function lastWrittenOf(plan: RunningPlan): string | undefined {
  const name = stepNameOf(plan);
  if (name === undefined) return undefined;
  const write = stepOf(name).writes.findLast(({ kind }) => kind === 'vrg' || kind === 'refresh');
  if (write === undefined || !('on' in write)) return undefined;
  return worded(`{${write.on}}`, plan);
}

/** Holds F8 and F9 and waits for the source cluster (P9). */
async function holdBack(life: Life, plan: RunningPlan): Promise<void> {
  const { clusters, target, home } = plan.record;
  const old = otherOf(clusters, target);
  await waitFor(life, {
    reason: 'ClusterUnreachable',
    cluster: old,
    bound: 'none',
    endless: true,
    awaited: `${home} responds as Secondary or primary, so that it can take over again`,
    seen: life.request?.until ?? 'nothing',
    since: plan.since,
    step: 'F1',
    plan: plan.record.plan,
  });
}
