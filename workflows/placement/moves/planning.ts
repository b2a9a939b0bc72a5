/** Begins, replaces and ends plans (P4, P8). */
import type { PlacementAction, RecordedPlan } from '../contract.js';
import { clearWait, mirrorPlacementStatus, queuePlacementEvent } from '../context.js';
import { writePlacementObject } from '../writes.js';
import type { PlacementContext } from '../context-types.js';
import { conflictRowOf } from '../requests/conflicts.js';
import { observeProtectedClaims } from '../claims.js';
import { foundVrgOf, findPrimaryVrg } from '../facts.js';
import { atStep, knownDecision, stepNameOf } from './plan.js';
import type { RunningPlan, PlacementState, PlacementStatusFields, PlacementIntent } from '../state.js';
import { planStepsOf, outlineOf } from '../../../api/placement/steps.js';
import type { PlacementStepName } from './steps.js';
import { statusAtMoment } from '../status/status.js';
import type { StepMoment } from '../status/status.js';
import type { PlacementSequenceName } from '../terms.js';
import { goDuration } from '../status/waits.js';
import { isFailoverSkipped } from '../requests/request-gates.js';
import { cleanupClusterOf } from '../../../api/placement/situation.js';
import { addUnprotectedClaims, findCopyOrigin, isCopySkipped } from '../requests/copy-gate.js';
import {
  describePeerCopy,
  type PeerCopy,
  lacksData,
  lacksWholeClaims,
} from '../../../api/placement/peer-copy.js';
import { targetCopyOf } from '../../../api/placement/recorded-copy.js';
import { warningEvent } from '../../../api/core/warning.js';
import { recordUsedRequests } from '../requests/used-requests.js';

/** The number of ended plans kept for the `progress` query. */
const MAX_PAST = 10;

/**
 * Whether the plan is in a row of P9 where it can simply be dropped, so that its replacement has nothing to fall back
 * to.
 */
const isDroppable = (plan: RunningPlan, isCleared: boolean): boolean => {
  const row = conflictRowOf(plan, isCleared);
  return row === 'F1–F3' || row === 'R1–R2' || row === 'R2 with VolSync' || row === 'Test F1–F3';
};

interface NewPlan {
  sequence: PlacementSequenceName;
  intent: PlacementIntent;
  home: string;
  copy?: PeerCopy | undefined;
  keepsCopy?: true | undefined;
}

/**
 * Begins a plan. A running plan is replaced, and is remembered for as long as the new one can still be dropped (I5).
 */
export async function beginPlan(
  placement: PlacementContext,
  { sequence, intent, home, copy, keepsCopy }: NewPlan,
): Promise<void> {
  const { state, effects } = placement;
  const { running } = state;
  const clusters = state.clusters ?? [home, intent.to];
  const now = effects.now();
  const copyOrigin = findCopyOrigin({ state, obs: placement.obs }, home);
  const used = recordUsedRequests(placement);
  if (running !== undefined) await supersede(placement, running);
  const isNew = running === undefined || !isDroppable(running, isDecisionGone(placement, running));
  const before = running === undefined || isNew ? snapshotForDrop(placement) : running.before;
  const base = running === undefined ? undefined : isNew ? running : running.base;
  state.plan += 1;
  state.writes = 0;
  const plan: RunningPlan = {
    record: {
      ...recordOf(placement, intent, now),
      sequence,
      home,
      target: intent.to,
      clusters,
      before:
        running === undefined || isNew || running.record.before.phase === ''
          ? { ...beforeOf(placement, before.shown), ...(copyOrigin && { copyOrigin }) }
          : running.record.before,
      ...(copy && { copy }),
      loss: sequence === 'failover' ? findLossState(placement, intent, copy) : undefined,
      keepsCopy,
      used,
    },
    sequence,
    index: 0,
    part: 'write',
    write: 0,
    since: now,
    skipped: listAcceptedSteps(state, intent),
    claimed: [],
    steps: [],
    before,
    ...(base !== undefined && { base }),
    ...(sequence === 'failover' && precedesDeletion(placement) && { precedesDeletion: true }),
  };
  state.settled = intent;
  state.handled = Math.max(state.handled, intent.generation);
  delete placement.request;
  delete state.heldCopy;
  if (sequence === 'failover') warnOfCopy(placement, targetCopyOf(plan.record));
  state.shown = { ...state.shown, actionStartTime: new Date(now).toISOString() };
  delete state.shown.actionDuration;
  enterStep(placement, atStep(plan, 0, now));
  // Only now is the source known, and it may not answer again.
  if (placement.obs !== undefined) observeProtectedClaims({ state, obs: placement.obs });
}

function findLossState(
  { state, effects }: PlacementContext,
  { to, generation }: PlacementIntent,
  copy: PeerCopy | undefined,
): RecordedPlan['loss'] {
  if (copy?.cluster !== to || !lacksData(copy) || !effects.isPatched('placement-holds-known-loss'))
    return undefined;
  // A skip of F1 lets the failover start, but gives up no claim that only the source has.
  const isSkipped = isCopySkipped(state, generation) && !lacksWholeClaims(copy);
  return state.lossAcceptedFor === generation || isSkipped ? 'Accepted' : 'Pending';
}

const precedesDeletion = ({ effects }: PlacementContext): boolean =>
  effects.retiring() !== undefined && effects.isPatched('placement-deletion-asks-home');

/** A skip of F1 accepts only the loss that its wait has named. */
const listAcceptedSteps = (state: PlacementState, intent: PlacementIntent): PlacementStepName[] => [
  ...(isFailoverSkipped(state, intent) ? (['F6'] as const) : []),
  ...(isCopySkipped(state, intent.generation) ? (['F8'] as const) : []),
];

/** An unknown age is usual for a lost cluster, and F2 reports the last sync. */
function warnOfCopy(placement: PlacementContext, copy: PeerCopy | undefined): void {
  if (copy === undefined || copy.kind === 'Unknown') return;
  const reason = copy.kind === 'NoClaims' ? 'WithoutData' : `Copy${copy.kind}`;
  const code = copy.kind === 'NoClaims' ? 'WithoutData' : copy.kind === 'Old' ? 'CopyOld' : 'CopyIncomplete';
  queuePlacementEvent(
    placement,
    warningEvent(code),
    reason,
    `the failover goes on, but ${describePeerCopy(copy)}`,
  );
}

const snapshotForDrop = ({ state: { shown, settled } }: PlacementContext): RunningPlan['before'] => ({
  shown,
  ...(settled !== undefined && { settled }),
});

function recordOf(
  { state, name, obs }: PlacementContext,
  intent: PlacementIntent,
  now: number,
): Omit<RecordedPlan, 'sequence' | 'home' | 'target' | 'clusters' | 'before'> {
  const { fence, plan } = state;
  return {
    uid: name.uid,
    fence,
    plan,
    generation: intent.generation,
    action: intent.action,
    dryRun: intent.dryRun,
    ...(state.volSync !== undefined && { volSync: true }),
    decision: obs === undefined ? { current: null, retained: [] } : knownDecision({ state, obs }),
    startedAt: new Date(now).toISOString(),
  };
}

function beforeOf({ obs }: PlacementContext, shown: PlacementStatusFields): RecordedPlan['before'] {
  const { lastAction, lastCluster, lastGroupSyncTime } = obs?.hub.drpc ?? {};
  return {
    phase: shown.phase ?? '',
    ...(isAction(lastAction) && { lastAction }),
    ...(lastCluster !== undefined && { lastCluster }),
    ...(lastGroupSyncTime !== undefined && { lastGroupSyncTime }),
    vrgUid: obs && findPrimaryVrg(obs)?.uid,
  };
}

const isAction = (text: string | undefined): text is PlacementAction =>
  text === 'Failover' || text === 'Relocate';

/** Whether the decision that a relocate must remove is gone. */
export function isDecisionGone({ obs }: PlacementContext, plan: RunningPlan): boolean {
  if (plan.sequence !== 'relocate') return false;
  if (outlineOf(stepNameOf(plan)).clearsDecision && plan.part === 'proof') return true;
  return obs !== undefined && obs.hub.decision.current !== plan.record.home;
}

async function supersede(placement: PlacementContext, running: RunningPlan): Promise<void> {
  queuePlacementEvent(
    placement,
    'Normal',
    'DRPCRequestSuperseded',
    `plan ${running.record.plan} was superseded by a newer request`,
  );
  archivePlan(placement, running, 'Dropped');
  await releaseClaims(placement, running);
}

export async function releaseClaims(
  placement: PlacementContext,
  { claimed, record: { clusters } }: RunningPlan,
): Promise<void> {
  if (claimed.length === 0) return;
  // If this fails, the DRCluster's workflow removes the claim once no open plan holds it.
  await writePlacementObject(placement, { kind: 'release', clusters }, 'release MaintenanceModes');
}

/** Makes this the running plan, and reports the start of its current step. */
export function enterStep(placement: PlacementContext, plan: RunningPlan): void {
  placement.state.running = plan;
  delete placement.state.trouble;
  clearWait(placement);
  reportStepMoment(placement, plan, 'enter');
}

/** Shows whether the operator or the user is removing a discovered application's virtual machines (P18.5). */
export function reportCleanup({ state, obs }: PlacementContext, plan: RunningPlan): void {
  const { progression } = state.shown;
  if (obs === undefined || (progression !== 'WaitOnUserToCleanUp' && progression !== 'CleanupReadiness'))
    return;
  const isAutomatic = foundVrgOf(obs, cleanupClusterOf(plan.record))?.vrg.isCleaningUp === true;
  state.shown = { ...state.shown, progression: isAutomatic ? 'CleanupReadiness' : 'WaitOnUserToCleanUp' };
}

/** Updates status for a moment in the running plan's step. */
export function reportStepMoment(placement: PlacementContext, plan: RunningPlan, at: StepMoment): void {
  const { state, effects, obs } = placement;
  const name = stepNameOf(plan);
  const isDiscovered =
    effects.desired().spec.isDiscovered === true &&
    (outlineOf(name).source !== 'stopped' || effects.isPatched('placement-prompts-until-demoted'));
  const isMetro = obs?.hub.policy?.isMetro === true;
  state.shown = statusAtMoment(state.shown, plan, at, { isDiscovered, isMetro });
  mirrorPlacementStatus(placement);
}

/** Adds a plan to the list of ended plans. */
export function archivePlan(
  { state, effects }: PlacementContext,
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

export const stepIndexOf = (record: RecordedPlan, name: PlacementStepName): number =>
  planStepsOf(record).indexOf(name);

/** Promotes or reverts a test failover (P8.2, P8.3), as a new plan with the same source and target. */
export function promoteOrRevertTest(
  placement: PlacementContext,
  sequence: 'promote' | 'revert',
  generation: number,
  intent?: PlacementIntent,
): void {
  const { state, effects, obs } = placement;
  const { running } = state;
  if (running === undefined) return;
  const now = effects.now();
  archivePlan(placement, running, 'Completed');
  state.plan += 1;
  state.writes = 0;
  const { home, target, startedAt } = running.record;
  // A promotion passes no gate, but its cleanup deletes the same claims as that of any failover.
  const copy = intent && obs && addUnprotectedClaims(obs, { source: home, target }, undefined);
  warnOfCopy(placement, copy);
  if (sequence === 'promote')
    queuePlacementEvent(
      placement,
      warningEvent('TestPromoted'),
      'DRPCFailingOver',
      `data written on ${home} since ${startedAt} will be lost`,
    );
  const plan: RunningPlan = {
    ...running,
    record: {
      ...running.record,
      plan: state.plan,
      fence: state.fence,
      generation,
      sequence,
      dryRun: false,
      ...(intent && copy && { copy, loss: findLossState(placement, intent, copy) }),
      startedAt: new Date(now).toISOString(),
      decision: obs === undefined ? running.record.decision : knownDecision({ state, obs }),
    },
    sequence,
    steps: [],
    skipped: [],
  };
  delete plan.base;
  if (sequence === 'promote' && intent !== undefined) {
    state.settled = intent;
    state.handled = Math.max(state.handled, intent.generation);
  }
  if (sequence === 'revert') state.handled = Math.max(state.handled, generation);
  delete placement.request;
  enterStep(placement, atStep(plan, 0, now));
}

export function endPlan(placement: PlacementContext): void {
  const { state, effects } = placement;
  const { running } = state;
  if (running === undefined) return;
  archivePlan(placement, running, 'Completed');
  state.last = { ...running.record, done: 'Completed' };
  delete state.running;
  clearWait(placement);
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
  const event = END_EVENT_REASONS[running.sequence];
  if (event !== undefined)
    queuePlacementEvent(placement, 'Normal', event, `${running.record.target}: Completed`);
  mirrorPlacementStatus(placement);
}

/** The Event reasons that Ramen uses (P10.6). */
const END_EVENT_REASONS: Partial<Record<PlacementSequenceName, string>> = {
  deploy: 'DRPCDeploySuccess',
  failover: 'DRPCFailoverSuccess',
  failoverHome: 'DRPCFailoverSuccess',
  promote: 'DRPCFailoverSuccess',
  relocate: 'DRPCRelocationSuccess',
  relocateHome: 'DRPCRelocationSuccess',
};

export const BEGIN_EVENT_REASONS: Partial<Record<PlacementSequenceName, string>> = {
  deploy: 'DRPCDeploying',
  failover: 'DRPCFailingOver',
  failoverHome: 'DRPCFailingOver',
  test: 'DRPCFailingOver',
  relocate: 'DRPCRelocating',
  relocateHome: 'DRPCRelocating',
};
