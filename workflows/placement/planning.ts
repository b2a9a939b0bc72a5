/** Begins, replaces, reverses, drops and ends plans (P4, P8, P9). */
import type { PlacementAction, RecordedPlan } from './contract.js';
import { clearWait, record, show, tell, write } from './life.js';
import type { Life } from './life.js';
import { rowOf } from './conflicts.js';
import { workOf } from './facts.js';
import { ANNOTATIONS, atStep, knownDecision, stepNameOf } from './plan.js';
import type { RunningPlan, Shown, Wish } from './state.js';
import { SEQUENCES } from './steps.js';
import type { StepName } from './steps.js';
import { showMoment } from './status.js';
import type { Moment } from './status.js';
import type { SequenceName } from './terms.js';
import { goDuration } from './waits.js';

/** The number of ended plans kept for the `progress` query. */
const MAX_PAST = 10;

/**
 * Whether the plan is in a row of P9 where it can simply be dropped, so that its replacement has nothing to fall back
 * to.
 */
const isDroppable = (plan: RunningPlan, isCleared: boolean): boolean => {
  const row = rowOf(plan, isCleared);
  return row === 'F1–F3' || row === 'R1–R2' || row === 'Test F1–F3';
};

/**
 * Begins a plan. A running plan is replaced, and is remembered for as long as the new one can still be dropped (I5).
 */
export async function begin(
  life: Life,
  { sequence, wish, home }: { sequence: SequenceName; wish: Wish; home: string },
): Promise<void> {
  const { state, effects } = life;
  const { running } = state;
  const clusters = state.clusters ?? [home, wish.to];
  const now = effects.now();
  if (running !== undefined) await supersede(life, running);
  const isNew = running === undefined || !isDroppable(running, isDecisionGone(life, running));
  const before = running === undefined || isNew ? memory(life) : running.before;
  const base = running === undefined ? undefined : isNew ? running : running.base;
  state.plan += 1;
  state.writes = 0;
  const plan: RunningPlan = {
    record: {
      ...recordOf(life, wish, now),
      sequence,
      home,
      target: wish.to,
      clusters,
      before:
        running === undefined || isNew || running.record.before.phase === ''
          ? beforeOf(life, before.shown)
          : running.record.before,
    },
    sequence,
    index: 0,
    part: 'write',
    write: 0,
    since: now,
    skipped: [],
    claimed: [],
    steps: [],
    before,
    ...(base !== undefined && { base }),
  };
  state.settled = wish;
  state.handled = Math.max(state.handled, wish.generation);
  delete life.request;
  state.shown = { ...state.shown, actionStartTime: new Date(now).toISOString() };
  delete state.shown.actionDuration;
  enter(life, atStep(plan, 0, now));
}

const STAYS = {
  deploy: 'Deploy',
  failoverHome: 'Failover',
  relocateHome: 'Relocate',
  relocate: 'Relocate',
} as const;

/**
 * Begins an unrequested plan that completes the application's setup on its current cluster. `relocate` does this by way
 * of Secondary.
 */
export async function stayAt(life: Life, home: string, sequence: keyof typeof STAYS): Promise<void> {
  const { state, effects } = life;
  const { handled, settled } = state;
  const wish = { generation: effects.desired().generation, action: STAYS[sequence], to: home, dryRun: false };
  await begin(life, { sequence, wish, home });
  if (sequence === 'relocate') await turn(life, wish);
  state.handled = handled;
  state.settled = settled ?? wish;
}

const memory = ({ state: { shown, settled } }: Life): RunningPlan['before'] => ({
  shown,
  ...(settled !== undefined && { settled }),
});

function recordOf(
  { state, name, obs }: Life,
  wish: Wish,
  now: number,
): Omit<RecordedPlan, 'sequence' | 'home' | 'target' | 'clusters' | 'before'> {
  const { fence, plan } = state;
  return {
    uid: name.uid,
    fence,
    plan,
    generation: wish.generation,
    action: wish.action,
    dryRun: wish.dryRun,
    decision: obs === undefined ? { current: null, retained: [] } : knownDecision({ state, obs }),
    startedAt: new Date(now).toISOString(),
  };
}

function beforeOf({ obs }: Life, shown: Shown): RecordedPlan['before'] {
  const { lastAction, lastCluster, lastGroupSyncTime } = obs?.hub.drpc ?? {};
  return {
    phase: shown.phase ?? '',
    ...(isAction(lastAction) && { lastAction }),
    ...(lastCluster !== undefined && { lastCluster }),
    ...(lastGroupSyncTime !== undefined && { lastGroupSyncTime }),
  };
}

const isAction = (text: string | undefined): text is PlacementAction =>
  text === 'Failover' || text === 'Relocate';

/** Whether the decision that a relocate must remove is gone. */
export function isDecisionGone({ obs }: Life, plan: RunningPlan): boolean {
  if (plan.sequence !== 'relocate') return false;
  if (stepNameOf(plan) === 'R3' && plan.part === 'proof') return true;
  return obs !== undefined && obs.hub.decision.current !== plan.record.home;
}

async function supersede(life: Life, running: RunningPlan): Promise<void> {
  tell(
    life,
    'Normal',
    'DRPCRequestSuperseded',
    `plan ${running.record.plan} was superseded by a newer request`,
  );
  keep(life, running, 'Dropped');
  await letGoOfClaims(life, running);
}

async function letGoOfClaims(life: Life, { claimed, record: { clusters } }: RunningPlan): Promise<void> {
  if (claimed.length === 0) return;
  // If this fails, the DRCluster's workflow removes the claim once no open plan holds it.
  await write(life, { kind: 'release', clusters }, 'release MaintenanceModes');
}

/** Makes this the running plan, and reports the start of its current step. */
export function enter(life: Life, plan: RunningPlan): void {
  life.state.running = plan;
  delete life.state.trouble;
  clearWait(life);
  shows(life, plan, 'enter');
}

/** Updates status for a moment in the running plan's step. */
export function shows(life: Life, plan: RunningPlan, at: Moment): void {
  const { state, effects, obs } = life;
  const isDiscovered = effects.desired().spec.isDiscovered === true;
  const isMetro = obs?.hub.policy?.isMetro === true;
  state.shown = showMoment(state.shown, plan, at, { isDiscovered, isMetro });
  show(life);
}

/** Adds a plan to the list of ended plans. */
export function keep(
  { state, effects }: Life,
  plan: RunningPlan,
  done: NonNullable<RecordedPlan['done']>,
): void {
  const { fence, plan: number, generation, action, dryRun, home, target, startedAt } = plan.record;
  const view = {
    plan: number,
    fence,
    generation,
    action,
    dryRun,
    home,
    target,
    startedAt,
    done,
    sequence: plan.sequence,
    endedAt: new Date(effects.now()).toISOString(),
    steps: plan.steps.slice(-20),
  };
  state.past = [view, ...state.past].slice(0, MAX_PAST);
}

/** Drops a plan that has made no lasting change, and resumes the plan that it replaced, if any (P9, I5). */
export async function drop(life: Life): Promise<boolean> {
  const { state } = life;
  const { running } = state;
  if (running === undefined) return true;
  const { home } = running.record;
  tell(life, 'Normal', 'DRPCRequestSuperseded', `plan ${running.record.plan} was dropped`);
  await letGoOfClaims(life, running);
  if (running.base !== undefined) {
    keep(life, running, 'Dropped');
    await resume(life, running);
    return true;
  }
  const isFlagged = state.written[home]?.prepareForFinalSync === true || prepared(life, home);
  if (isFlagged && !isDecisionGone(life, running)) {
    const want = {
      replicationState: 'primary' as const,
      prepareForFinalSync: false,
      runFinalSync: false,
      dryRun: false,
      action: running.record.before.lastAction ?? ('' as const),
    };
    const result = await write(
      life,
      { kind: 'vrg', cluster: home, want },
      `clear prepareForFinalSync on ${home}`,
    );
    if (result.kind !== 'done') return false;
  }
  keep(life, running, 'Dropped');
  delete state.running;
  clearWait(life);
  const { settled, shown } = running.before;
  state.shown = { ...shown };
  if (settled === undefined) delete state.settled;
  else state.settled = settled;
  state.last = { ...running.record, done: 'Dropped' };
  await record(life, {
    [ANNOTATIONS.plan]: JSON.stringify(state.last),
    ...(running.record.dryRun && { [ANNOTATIONS.test]: null }),
  });
  return true;
}

const prepared = ({ obs }: Life, home: string): boolean =>
  obs !== undefined && workOf(obs, home)?.prepareForFinalSync === true;

/** Resumes a replaced plan under a new number. */
async function resume(life: Life, dropped: RunningPlan): Promise<void> {
  const { state, effects } = life;
  const { base } = dropped;
  if (base === undefined) return;
  const now = effects.now();
  state.plan += 1;
  state.writes = 0;
  const { settled } = dropped.before;
  if (settled !== undefined) state.settled = settled;
  const renumbered = {
    ...base,
    record: { ...base.record, plan: state.plan, fence: state.fence },
    since: now,
  };
  delete renumbered.isBack;
  // The proof must carry the new plan number, so the step restarts. It detects work that is already done.
  const name = stepNameOf(base);
  const index = base.isBack === true && isHeld(name) ? indexOf(base.sequence, 'F8') : base.index;
  state.shown = { ...dropped.before.shown };
  enter(life, atStep({ ...renumbered, steps: renumbered.steps.slice(0, -1) }, index, now));
  await record(life, { [ANNOTATIONS.plan]: JSON.stringify(renumbered.record) });
}

const isHeld = (name: StepName | undefined): boolean => name === 'F8' || name === 'F9';

export const indexOf = (sequence: SequenceName, name: StepName): number =>
  (SEQUENCES[sequence] as readonly StepName[]).indexOf(name);

/** Reverses a relocate: it finishes R5, then runs R6 to R8 with the source cluster as its target (P9.2). */
export async function turn(life: Life, wish: Wish): Promise<void> {
  const { state, effects } = life;
  const { running } = state;
  if (running === undefined) return;
  const { home } = running.record;
  const now = effects.now();
  const turned: RunningPlan = {
    ...running,
    record: { ...running.record, target: home, action: wish.action, generation: wish.generation },
  };
  state.settled = wish;
  state.handled = Math.max(state.handled, wish.generation);
  delete life.request;
  tell(
    life,
    'Normal',
    'DRPCTurned',
    `plan ${running.record.plan} is returning to ${home}, which is demoted to Secondary first`,
  );
  const name = stepNameOf(running);
  // R3 is read back first, because the decision must be gone before the volumes can be demoted.
  if (name === 'R3' && running.part === 'proof') state.running = turned;
  else if (name === 'R2' || name === 'R3') {
    const index = indexOf('relocate', 'R3');
    enter(life, { ...atStep(turned, index, now), part: 'write' });
  } else if (name === 'R4') enter(life, atStep(turned, indexOf('relocate', 'R5'), now));
  else state.running = turned;
  await record(life, { [ANNOTATIONS.plan]: JSON.stringify(turned.record) });
}

/** Reverses a failover: holds F8 and F9, and makes the source's manifest primary again if it was demoted (P9). */
export async function goBack(life: Life): Promise<void> {
  const { state, effects } = life;
  const { running } = state;
  if (running === undefined) return;
  const { home, target } = running.record;
  const back: RunningPlan = { ...running, isBack: true };
  state.running =
    stepNameOf(running) === 'F9' ? atStep(back, indexOf(running.sequence, 'F8'), effects.now()) : back;
  tell(life, 'Normal', 'DRPCTurned', `plan ${running.record.plan} is returning from ${target} to ${home}`);
  if (state.written[home]?.replicationState !== 'secondary') return;
  const want = {
    replicationState: 'primary' as const,
    prepareForFinalSync: false,
    runFinalSync: false,
    dryRun: false,
    action: 'Failover' as const,
  };
  const result = await write(life, { kind: 'vrg', cluster: home, want }, `promote ${home} again`);
  if (result.kind !== 'done' && state.running !== undefined) {
    // The next reconcile retries.
    delete state.running.isBack;
  }
}

/** Cancels a reversal that is no longer requested, so that the plan continues to its target. */
export function goOn({ state, effects }: Life): void {
  const { running } = state;
  if (running?.isBack !== true) return;
  const { isBack: _, ...forward } = running;
  const name = stepNameOf(running);
  state.running = name === 'F8' ? atStep(forward, running.index, effects.now()) : forward;
}

/** Promotes or reverts a test failover (P8.2, P8.3), as a new plan with the same source and target. */
export function followTest(
  life: Life,
  sequence: 'promote' | 'revert',
  generation: number,
  wish?: Wish,
): void {
  const { state, effects, obs } = life;
  const { running } = state;
  if (running === undefined) return;
  const now = effects.now();
  keep(life, running, 'Completed');
  state.plan += 1;
  state.writes = 0;
  const { home, startedAt } = running.record;
  if (sequence === 'promote')
    tell(life, 'Warning', 'DRPCFailingOver', `data written on ${home} since ${startedAt} will be lost`);
  const plan: RunningPlan = {
    ...running,
    record: {
      ...running.record,
      plan: state.plan,
      fence: state.fence,
      generation,
      sequence,
      dryRun: false,
      startedAt: new Date(now).toISOString(),
      decision: obs === undefined ? running.record.decision : knownDecision({ state, obs }),
    },
    sequence,
    steps: [],
    skipped: [],
  };
  delete plan.base;
  if (sequence === 'promote' && wish !== undefined) {
    state.settled = wish;
    state.handled = Math.max(state.handled, wish.generation);
  }
  if (sequence === 'revert') state.handled = Math.max(state.handled, generation);
  delete life.request;
  enter(life, atStep(plan, 0, now));
}

export function end(life: Life): void {
  const { state, effects } = life;
  const { running } = state;
  if (running === undefined) return;
  keep(life, running, 'Completed');
  state.last = { ...running.record, done: 'Completed' };
  delete state.running;
  clearWait(life);
  if (running.sequence === 'revert') {
    const { settled, shown } = running.before;
    if (settled === undefined) delete state.settled;
    else state.settled = settled;
    const { peerReady } = state.shown;
    state.shown = { ...shown, progression: 'Completed', ...(peerReady !== undefined && { peerReady }) };
  } else {
    const actionDuration = goDuration(Math.max(0, effects.now() - Date.parse(running.record.startedAt)));
    state.shown = { ...state.shown, actionDuration };
  }
  const event = ENDS[running.sequence];
  if (event !== undefined) tell(life, 'Normal', event, `${running.record.target}: Completed`);
  show(life);
}

/** The Event reasons that Ramen uses (P10.6). */
const ENDS: Partial<Record<SequenceName, string>> = {
  deploy: 'DRPCDeploySuccess',
  failover: 'DRPCFailoverSuccess',
  failoverHome: 'DRPCFailoverSuccess',
  promote: 'DRPCFailoverSuccess',
  relocate: 'DRPCRelocationSuccess',
  relocateHome: 'DRPCRelocationSuccess',
};

export const BEGINS: Partial<Record<SequenceName, string>> = {
  deploy: 'DRPCDeploying',
  failover: 'DRPCFailingOver',
  failoverHome: 'DRPCFailingOver',
  test: 'DRPCFailingOver',
  relocate: 'DRPCRelocating',
  relocateHome: 'DRPCRelocating',
};
