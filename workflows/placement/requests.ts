/** Decides how to handle the latest request (P2, P8.2, P8.3, P9). Pure. */
import { CONFLICTS, rowOf } from './conflicts.js';
import type { Cell, ConflictColumn } from './conflicts.js';
import type { Desired } from '../core/contract-entity.js';
import type { PlacementAction, PlacementDesired } from './contract.js';
import type { Observation } from './contract-activities.js';
import {
  answerOf,
  found,
  holds,
  isPrimary,
  isSecondaryProven,
  otherOf,
  seenOf,
  whyHeld,
  workOf,
} from './facts.js';
import { standingOn, stepNameOf } from './plan.js';
import type { PlacementState, RunningPlan, Wish } from './state.js';
import type { SequenceName, StuckReason } from './terms.js';

export type Decision =
  /** The request is already done or in progress. */
  | { kind: 'handled'; settled?: Wish }
  /** A new plan replaces the running one, if any. */
  | { kind: 'begin'; sequence: SequenceName; wish: Wish; home: string }
  | { kind: 'drop' }
  | { kind: 'turn'; wish: Wish }
  | { kind: 'back' }
  | { kind: 'revert'; generation: number }
  | { kind: 'promote'; wish: Wish }
  | { kind: 'refused'; message: string }
  /** The request waits for the running plan or for its gate. */
  | {
      kind: 'wait';
      wish: Wish;
      wait: GateVerdict & { ok: false };
      names?: 'Failover';
      provision?: string;
      isBack?: true;
    };

/** Whether a request may begin (F1, R1, P8.1). */
export type GateVerdict =
  | { ok: true }
  | { ok: false; reason: StuckReason; cluster: string; seen: string; provision?: true };

export interface RequestContext {
  state: PlacementState;
  desired: Desired<PlacementDesired>;
  obs: Observation;
  retiring: boolean;
}

/** The action that a spec requests, or undefined if it needs no plan. */
export function wishOf(
  { generation, spec }: Desired<PlacementDesired>,
  state: PlacementState,
): Wish | undefined {
  const { action, failoverCluster, preferredCluster, dryRun } = spec;
  switch (action) {
    case 'Failover':
      return named(failoverCluster) === undefined
        ? undefined
        : { generation, action, to: failoverCluster ?? '', dryRun: dryRun === true };
    case 'Relocate':
      return named(preferredCluster) === undefined
        ? undefined
        : { generation, action, to: preferredCluster ?? '', dryRun: false };
    case undefined:
      // After the initial deploy, an empty action requests nothing.
      return state.home !== undefined || state.settled !== undefined || named(preferredCluster) === undefined
        ? undefined
        : { generation, action: 'Deploy', to: preferredCluster ?? '', dryRun: false };
  }
}

const named = (cluster: string | undefined): string | undefined => (cluster === '' ? undefined : cluster);

export const isSameWish = (a: Wish | undefined, b: Wish): boolean =>
  a?.action === b.action && a.to === b.to && a.dryRun === b.dryRun;

/** The clusters that need a fresh read before the latest request can be evaluated. */
export function asksOf(state: PlacementState, desired: Desired<PlacementDesired>): string[] {
  if (desired.generation <= state.handled) return [];
  const wish = wishOf(desired, state);
  const { running, clusters } = state;
  if (wish === undefined || clusters === undefined || !clusters.includes(wish.to)) return [];
  if (running === undefined && isSameWish(state.settled, wish)) return [];
  if (running !== undefined && !WITH_GATE.has(cellOf(state, running, wish, desired, false))) return [];
  switch (wish.action) {
    case 'Deploy':
      return [];
    case 'Failover':
      if (running === undefined && wish.to === state.home) return [];
      return wish.dryRun ? [...clusters] : [wish.to];
    case 'Relocate':
      return wish.to === state.home ? [] : [...clusters];
  }
}

const WITH_GATE: ReadonlySet<Cell> = new Set(['gate', 'gateReadBack', 'gateExchanged', 'back']);

/** Evaluates the latest request. The observation must include the fresh reads from {@link asksOf}. */
export function decide(context: RequestContext): Decision {
  const { state, desired, retiring } = context;
  const { running } = state;
  if (retiring) return running === undefined ? { kind: 'handled' } : deleteWhile(context, running);
  if (desired.generation <= state.handled) return { kind: 'handled' };
  if (running !== undefined && isTestOf(running)) {
    const test = whileTesting(context, running);
    if (test !== undefined) return test;
  }
  const wish = wishOf(desired, state);
  if (wish === undefined) return { kind: 'handled' };
  if (running !== undefined) return conflict(context, running, wish);
  if (isSameWish(state.settled, wish)) return { kind: 'handled', settled: wish };
  return idle(context, wish);
}

function idle(context: RequestContext, wish: Wish): Decision {
  const { state } = context;
  switch (wish.action) {
    case 'Deploy':
      return { kind: 'begin', sequence: 'deploy', wish, home: wish.to };
    case 'Failover': {
      if (wish.to === state.home) return { kind: 'begin', sequence: 'failoverHome', wish, home: wish.to };
      return gated(context, wish, wish.dryRun ? 'test' : 'failover', homeOf(context, wish.to));
    }
    case 'Relocate': {
      if (state.home === undefined)
        return {
          kind: 'refused',
          message: 'spec.action is Relocate, but nothing is deployed yet; remove spec.action to deploy',
        };
      if (wish.to === state.home) return { kind: 'begin', sequence: 'relocateHome', wish, home: wish.to };
      return gated(context, wish, 'relocate', homeOf(context, wish.to));
    }
  }
}

/**
 * Finds the source cluster: the recorded primary, else the decision, else the annotation, else the target's peer (F2).
 */
export function homeOf({ state, obs }: RequestContext, target: string): string {
  const [a, b] = state.clusters ?? [target, target];
  const candidates = [state.home, obs.hub.decision.current, obs.hub.drpc?.lastCluster];
  const known = candidates.find(
    (cluster) => cluster !== undefined && [a, b].includes(cluster) && cluster !== target,
  );
  return known ?? otherOf([a, b], target);
}

function gated(context: RequestContext, wish: Wish, sequence: SequenceName, home: string): Decision {
  const verdict = gateFor(context, wish, home);
  if (verdict.ok) return { kind: 'begin', sequence, wish, home };
  return { kind: 'wait', wish, wait: verdict, ...(verdict.provision === true && { provision: wish.to }) };
}

/** The gate of a request: F1, R1, and P8.1 for a test. */
export function gateFor(context: RequestContext, wish: Wish, home: string): GateVerdict {
  switch (wish.action) {
    case 'Deploy':
      return { ok: true };
    case 'Failover': {
      const target = failoverGate(context, wish.to);
      return target.ok && wish.dryRun ? testGate(context, home) : target;
    }
    case 'Relocate':
      return relocateGate(context, home, wish.to);
  }
}

/** F1: a fresh read shows that the target is confirmed Secondary or already primary. */
function failoverGate({ state, obs }: RequestContext, target: string): GateVerdict {
  const answer = answerOf(obs, target);
  const refuse = (reason: StuckReason, seen = seenOf(answer)): GateVerdict => ({
    ok: false,
    reason,
    cluster: target,
    seen,
  });
  const { policy, clusters } = obs.hub;
  if (answer.kind === 'Unknown') return refuse('ClusterUnreachable');
  if (policy?.isMetro === true && clusters[target]?.drCluster?.fenced === true)
    return refuse('TargetNotSecondary', `DRCluster ${target} is fenced`);
  const work = workOf(obs, target);
  if (work?.deleting === true) return refuse('WorkConflict', whyHeld(work));
  if (answer.kind === 'Absent')
    return {
      ok: false,
      reason: 'TargetNotSecondary',
      cluster: target,
      seen: seenOf(answer),
      ...(answer.fresh && work === undefined && { provision: true as const }),
    };
  if (isSecondaryProven(answer)) return { ok: true };
  const { prepareForFinalSync, runFinalSync } = answer.vrg;
  // A primary whose decision was removed may be losing its volumes (P4.4b), so it must go through Secondary first.
  const isStanding = standingOn({ state, obs }).includes(target);
  const isFlagged = prepareForFinalSync || runFinalSync;
  if (answer.fresh && isPrimary(answer) && isStanding && !isFlagged) return { ok: true };
  return refuse('TargetNotSecondary');
}

/**
 * R1: fresh reads show both clusters, a single primary, a confirmed Secondary on the target, and a protected source.
 */
function relocateGate({ obs }: RequestContext, home: string, target: string): GateVerdict {
  const there = answerOf(obs, target);
  const here = answerOf(obs, home);
  const refuse = (reason: StuckReason, cluster: string, seen: string): GateVerdict => ({
    ok: false,
    reason,
    cluster,
    seen,
  });
  if (here.kind === 'Unknown' || !here.fresh)
    return refuse(
      'ClusterUnreachable',
      home,
      `${seenOf(here)}: use Failover to leave an unreachable cluster`,
    );
  if (there.kind === 'Unknown') return refuse('ClusterUnreachable', target, seenOf(there));
  if (isPrimary(here) && isPrimary(there))
    return refuse('TwoPrimaries', target, 'both VolumeReplicationGroups are primary');
  const work = workOf(obs, target);
  if (work?.deleting === true) return refuse('WorkConflict', target, whyHeld(work));
  if (!isSecondaryProven(there)) return refuse('TargetNotSecondary', target, seenOf(there));
  if (!isPrimary(here) || here.kind !== 'Found') return refuse('DataNotProtected', home, seenOf(here));
  const missing = ['DataReady', 'ClusterDataProtected'].find((type) => !holds(here.vrg, type));
  if (missing !== undefined)
    return refuse(
      'DataNotProtected',
      home,
      here.vrg.conditions[missing]?.message ?? `${missing} is not True`,
    );
  if (obs.hub.policy?.isMetro === true && obs.hub.clusters[target]?.drCluster?.fenced === true)
    return refuse('TargetNotSecondary', target, `DRCluster ${target} is fenced`);
  return { ok: true };
}

/** P8.1: the source is primary, protected and recently synced. */
function testGate({ obs }: RequestContext, home: string): GateVerdict {
  const vrg = found(obs, home)?.vrg;
  const answer = answerOf(obs, home);
  const refuse = (reason: StuckReason, seen: string): GateVerdict => ({
    ok: false,
    reason,
    cluster: home,
    seen,
  });
  if (vrg === undefined || answer.kind !== 'Found' || !answer.fresh)
    return refuse('ClusterUnreachable', seenOf(answer));
  if (!isPrimary(answer)) return refuse('DataNotProtected', seenOf(answer));
  if (!vrg.protected.ok) return refuse('DataNotProtected', vrg.protected.message);
  const interval = obs.hub.policy?.schedulingIntervalMs ?? 0;
  const synced = Date.parse(vrg.lastGroupSyncTime ?? '');
  // Without a schedule, the age of the last sync does not matter.
  if (interval > 0 && !(Date.parse(obs.at) - synced <= 3 * interval))
    return refuse('DataNotProtected', `the last sync was at ${vrg.lastGroupSyncTime ?? 'an unknown time'}`);
  return { ok: true };
}

function columnOf(wish: Wish, plan: RunningPlan): ConflictColumn {
  if (wish.dryRun) return 'test';
  const isTarget = wish.to === plan.record.target;
  if (wish.action === 'Failover') return isTarget ? 'failoverTarget' : 'failoverOther';
  return isTarget ? 'relocateTarget' : 'relocateOther';
}

/** Looks up the request in the conflict table (P9). */
function cellOf(
  state: PlacementState,
  plan: RunningPlan,
  wish: Wish,
  desired: Desired<PlacementDesired>,
  cleared: boolean,
): Cell {
  const column =
    isTestOf(plan) && isRevertOf(desired.spec, plan) && !isTestWish(wish, plan)
      ? 'revert'
      : columnOf(wish, plan);
  const row = rowOf(plan, cleared);
  const cell = CONFLICTS[row][column];
  if (cell !== 'back') return cell;
  // The source may become primary again immediately only if its decision was never removed (P4.4c).
  const decision = state.decision;
  return decision === undefined || decision.retained.includes(plan.record.home) ? 'back' : 'gateExchanged';
}

function conflict(context: RequestContext, plan: RunningPlan, wish: Wish): Decision {
  const { state, desired } = context;
  const cell = cellOf(state, plan, wish, desired, isCleared(context, plan));
  const waitFor = (seen: string): Decision => ({
    kind: 'wait',
    wish,
    wait: { ok: false, reason: 'WorkNotApplied', cluster: plan.record.target, seen },
  });
  switch (cell) {
    case 'same':
      return { kind: 'handled', settled: wish };
    case 'gate':
      return gated(context, wish, sequenceFor(wish), otherHome(state, plan, wish));
    case 'gateReadBack':
      if (isReadingBack(plan)) return waitFor('the decision that was just written must be read back first');
      return gated(context, wish, sequenceFor(wish), otherHome(state, plan, wish));
    case 'gateExchanged':
      return gated(context, wish, sequenceFor(wish), plan.record.target);
    case 'dropped':
      return { kind: 'drop' };
    case 'turn':
      return { kind: 'turn', wish };
    case 'back':
      return goingBack(context, plan, wish);
    case 'after':
      return waitFor(`plan ${plan.record.plan} must finish first`);
    case 'afterEvent':
      return {
        kind: 'wait',
        wish,
        names: 'Failover',
        wait: {
          ok: false,
          reason: 'WorkNotApplied',
          cluster: plan.record.target,
          seen: `plan ${plan.record.plan} must finish first; only a Failover can interrupt it, which loses unsynced data`,
        },
      };
    case 'promote':
      return { kind: 'promote', wish };
    case 'revert':
      return { kind: 'revert', generation: wish.generation };
    case 'refused':
      return { kind: 'refused', message: TEST_WAYS };
  }
}

const TEST_WAYS =
  'a test failover is running: set dryRun: false to keep it, or restore the previous action and cluster to end it';

/**
 * Reverses F4 to F9: first restores the source's manifest, then, once the source responds, begins a plan with the roles
 * swapped.
 */
function goingBack(context: RequestContext, plan: RunningPlan, wish: Wish): Decision {
  if (plan.isBack !== true) return { kind: 'back' };
  const decision = gated(context, wish, 'failover', plan.record.target);
  return decision.kind === 'wait' ? { ...decision, isBack: true } : decision;
}

const sequenceFor = (wish: Wish): SequenceName =>
  wish.action === 'Relocate' ? 'relocate' : wish.dryRun ? 'test' : 'failover';

/** The source cluster of a plan that replaces another. */
const otherHome = (state: PlacementState, { record }: RunningPlan, wish: Wish): string => {
  const home = state.home ?? record.home;
  return home === wish.to ? otherOf(record.clusters, wish.to) : home;
};

/** Whether a decision is being written or has not been read back yet. */
function isReadingBack(plan: RunningPlan): boolean {
  const name = stepNameOf(plan);
  return (name === 'D3' || name === 'R7') && plan.part === 'proof';
}

/**
 * Whether the decision that R3 removes is gone, regardless of who removed it. No write of ours is in flight at this
 * point.
 */
function isCleared({ obs }: RequestContext, plan: RunningPlan): boolean {
  const name = stepNameOf(plan);
  if (plan.sequence !== 'relocate') return false;
  if (name === 'R3' && plan.part === 'proof') return true;
  return obs.hub.decision.current !== plan.record.home;
}

/* Test failovers (P8). */

const isTestOf = ({ sequence }: RunningPlan): boolean => sequence === 'test';
const isTestWish = (wish: Wish, plan: RunningPlan): boolean => wish.dryRun && wish.to === plan.record.target;

/** Whether the spec is back to what it was before the test. */
function isRevertOf(spec: PlacementDesired, { record: { before, home } }: RunningPlan): boolean {
  if (spec.dryRun === true) return false;
  const last: PlacementAction | undefined = before.lastAction;
  if (spec.action !== last) return false;
  const cluster = before.lastCluster ?? home;
  switch (spec.action) {
    case 'Failover':
      return spec.failoverCluster === cluster;
    case 'Relocate':
      return spec.preferredCluster === cluster;
    case undefined:
      return true;
  }
}

function whileTesting(context: RequestContext, plan: RunningPlan): Decision | undefined {
  const { desired, state } = context;
  const row = rowOf(plan, false);
  if (isRevertOf(desired.spec, plan))
    return CONFLICTS[row].revert === 'dropped'
      ? { kind: 'drop' }
      : { kind: 'revert', generation: desired.generation };
  return wishOf(desired, state) === undefined ? { kind: 'refused', message: TEST_WAYS } : undefined;
}

/** Handles deletion of the object while a plan is running (P9). */
function deleteWhile(context: RequestContext, plan: RunningPlan): Decision {
  const cell = CONFLICTS[rowOf(plan, isCleared(context, plan))].delete;
  switch (cell) {
    case 'dropped':
      return { kind: 'drop' };
    case 'revert':
      return { kind: 'revert', generation: plan.record.generation };
    default: {
      // A spec change from the P9 table can still end the plan sooner.
      const { desired, state } = context;
      if (desired.generation <= state.handled) return { kind: 'handled' };
      const wish = wishOf(desired, state);
      return wish === undefined ? { kind: 'handled' } : conflict(context, plan, wish);
    }
  }
}
