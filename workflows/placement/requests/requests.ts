/** Decides how to handle the latest request (P2, P8.2, P8.3, P9). Pure. */
import { outlineOf } from '../../../api/placement/steps.js';
import { PLAN_CONFLICTS, conflictRowOf } from './conflicts.js';
import type { ConflictResolution, ConflictColumn } from './conflicts.js';
import type { Desired } from '../../core/contract-entity.js';
import type { PlacementAction, PlacementDesired, RecordedPlan } from '../contract.js';
import { clusterAnswerOf, hasFinalSyncFlag, otherClusterOf, vrgWorkOf } from '../facts.js';
import { stepNameOf } from '../moves/plan.js';
import type { PlacementState, RunningPlan, PlacementIntent } from '../state.js';
import type { PlacementSequenceName } from '../terms.js';
import { holdsStoppedVolumes } from '../upkeep/safe-deletion.js';
import { checkRequestGate, checkRequestIsWanted } from './request-gates.js';
import type { PeerCopy } from '../../../api/placement/peer-copy.js';
import type { PlacementRequestContext, RequestGateResult } from './gate-types.js';

export type PlacementRequestDecision =
  /** The request is already done or in progress. */
  | { kind: 'handled'; settled?: PlacementIntent }
  /** A new plan replaces the running one, if any. */
  | {
      kind: 'begin';
      sequence: PlacementSequenceName;
      intent: PlacementIntent;
      home: string;
      copy?: PeerCopy | undefined;
      keepsCopy?: true | undefined;
    }
  | { kind: 'drop' }
  | { kind: 'turn'; intent: PlacementIntent }
  | { kind: 'back' }
  | { kind: 'revert'; generation: number }
  | { kind: 'promote'; intent: PlacementIntent }
  | { kind: 'refused'; message: string }
  /** The request waits for the running plan or for its gate. */
  | {
      kind: 'wait';
      intent: PlacementIntent;
      wait: RequestGateResult & { ok: false };
      names?: 'Failover';
      provision?: string;
      isBack?: true;
    };

/** The action that a spec requests, or undefined if it needs no plan. */
export function placementIntentOf(
  { generation, spec }: Desired<PlacementDesired>,
  state: PlacementState,
): PlacementIntent | undefined {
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

/** A promotion leaves the primary like any other failover, although the test is at its target already. */
export const promotesTest = ({ running }: PlacementState, { action, to, dryRun }: PlacementIntent): boolean =>
  running !== undefined &&
  isTestOf(running) &&
  action === 'Failover' &&
  !dryRun &&
  to === running.record.target;

export const isSameIntent = (a: PlacementIntent | undefined, b: PlacementIntent): boolean =>
  a?.action === b.action && a.to === b.to && a.dryRun === b.dryRun;

/** The clusters that need a fresh read before the latest request can be evaluated. */
export function freshReadsForRequest(state: PlacementState, desired: Desired<PlacementDesired>): string[] {
  if (desired.generation <= state.handled) return [];
  const intent = placementIntentOf(desired, state);
  const { running, clusters } = state;
  if (intent === undefined || clusters === undefined || !clusters.includes(intent.to)) return [];
  if (running === undefined && isSameIntent(state.settled, intent)) return [];
  if (state.stale !== undefined) return state.stale.isHeld ? [] : [...clusters];
  if (running !== undefined && !WITH_GATE.has(resolutionOf(state, running, intent, desired, false)))
    return [];
  switch (intent.action) {
    case 'Deploy':
      return [];
    case 'Failover':
      if (running === undefined && intent.to === state.home) return [];
      return intent.dryRun ||
        state.heldCopy?.generation === intent.generation ||
        state.heldInOutage === intent.generation
        ? [...clusters]
        : [intent.to];
    case 'Relocate':
      return intent.to === state.home ? [] : [...clusters];
  }
}

const WITH_GATE: ReadonlySet<ConflictResolution> = new Set(['gate', 'gateReadBack', 'gateExchanged', 'back']);

/** Evaluates the latest request. The observation must include the fresh reads from {@link freshReadsForRequest}. */
export function decidePlacementRequest(context: PlacementRequestContext): PlacementRequestDecision {
  const { state, desired, retiring } = context;
  const { running } = state;
  if (retiring) return running === undefined ? { kind: 'handled' } : decideDeletion(context, running);
  if (desired.generation <= state.handled) return { kind: 'handled' };
  if (running !== undefined && isTestOf(running)) {
    const test = decideDuringTest(context, running);
    if (test !== undefined) return test;
  }
  const intent = placementIntentOf(desired, state);
  if (intent === undefined) return { kind: 'handled' };
  if (running !== undefined) {
    // Otherwise a sync could drop or reverse the plan, which passes no gate.
    const source = promotesTest(state, intent) ? running.record.home : running.record.target;
    const wanted = state.stale?.cause === 'apply' ? checkRequestIsWanted(context, source, intent) : undefined;
    return wanted?.ok === false
      ? { kind: 'wait', intent, wait: wanted }
      : resolveConflict(context, running, intent);
  }
  if (isSameIntent(state.settled, intent)) return { kind: 'handled', settled: intent };
  return decideWhileIdle(context, intent);
}

const STOPPED =
  'an abandoned plan has left the application stopped, so it cannot stay on this cluster. See "Manual recovery" in the Drover manual';

function decideWhileIdle(
  context: PlacementRequestContext,
  intent: PlacementIntent,
): PlacementRequestDecision {
  const { state } = context;
  // A plan in place would take the flag from a primary whose claims are deleted (P4.4b).
  if (intent.to === state.home && holdsStoppedVolumes(state) && context.refusesStoppedHome())
    return { kind: 'refused', message: STOPPED };
  switch (intent.action) {
    case 'Deploy':
      return { kind: 'begin', sequence: 'deploy', intent, home: intent.to };
    case 'Failover': {
      if (intent.to === state.home) {
        const keepsCopy = hasIdlePeer(context, intent.to) || undefined;
        return { kind: 'begin', sequence: 'failoverHome', intent, home: intent.to, keepsCopy };
      }
      return beginIfGatePasses(
        context,
        intent,
        intent.dryRun ? 'test' : 'failover',
        findSourceCluster(context, intent.to),
      );
    }
    case 'Relocate': {
      if (state.home === undefined)
        return {
          kind: 'refused',
          message: 'spec.action is Relocate, but nothing is deployed yet; remove spec.action to deploy',
        };
      if (intent.to === state.home) return decideRelocationInPlace(context, intent);
      return beginIfGatePasses(context, intent, 'relocate', findSourceCluster(context, intent.to));
    }
  }
}

/** Whether the peer has been a secondary since the application last ran there (P29.7). */
function hasIdlePeer({ state, keepsIdleCopy }: PlacementRequestContext, home: string): boolean {
  const peer = otherClusterOf(state.clusters ?? [home, home], home);
  return (
    state.last?.done !== 'Abandoned' &&
    state.written[peer]?.replicationState === 'secondary' &&
    state.placed[peer] === false &&
    keepsIdleCopy()
  );
}

/** Only the cleanup of a failover removes a retained decision, and that resumes only while no plan runs (P12.3). */
function decideRelocationInPlace(
  { state, obs, cleansUpFirst }: PlacementRequestContext,
  intent: PlacementIntent,
): PlacementRequestDecision {
  const cluster = obs.hub.decision.retained.find((name) => name !== intent.to);
  if (state.last?.done !== 'Abandoned' || cluster === undefined || !cleansUpFirst())
    return { kind: 'begin', sequence: 'relocateHome', intent, home: intent.to };
  const seen = `${cluster} was abandoned, and must return and be cleaned up first`;
  return { kind: 'wait', intent, wait: { ok: false, reason: 'ClusterUnreachable', cluster, seen } };
}

/**
 * Finds the source cluster: the recorded primary, else the decision, else the annotation, else the target's peer (F2).
 */
export function findSourceCluster({ state, obs }: PlacementRequestContext, target: string): string {
  const [a, b] = state.clusters ?? [target, target];
  const candidates = [state.home, obs.hub.decision.current, obs.hub.drpc?.lastCluster];
  const known = candidates.find(
    (cluster) => cluster !== undefined && [a, b].includes(cluster) && cluster !== target,
  );
  return known ?? otherClusterOf([a, b], target);
}

function beginIfGatePasses(
  context: PlacementRequestContext,
  intent: PlacementIntent,
  sequence: PlacementSequenceName,
  home: string,
): PlacementRequestDecision {
  const result = checkRequestGate(context, intent, home);
  if (result.ok) return { kind: 'begin', sequence, intent, home, copy: result.copy };
  return { kind: 'wait', intent, wait: result, ...(result.provision === true && { provision: intent.to }) };
}

function columnOf(intent: PlacementIntent, plan: RunningPlan): ConflictColumn {
  if (intent.dryRun) return 'test';
  const isTarget = intent.to === plan.record.target;
  if (intent.action === 'Failover') return isTarget ? 'failoverTarget' : 'failoverOther';
  return isTarget ? 'relocateTarget' : 'relocateOther';
}

/** Looks up the request in the conflict table (P9). */
function resolutionOf(
  state: PlacementState,
  plan: RunningPlan,
  intent: PlacementIntent,
  desired: Desired<PlacementDesired>,
  cleared: boolean,
): ConflictResolution {
  const column =
    isTestOf(plan) && isRevertOf(desired.spec, plan.record) && !isTestIntent(intent, plan)
      ? 'revert'
      : columnOf(intent, plan);
  const row = conflictRowOf(plan, cleared);
  const resolution = PLAN_CONFLICTS[row][column];
  if (resolution !== 'back') return resolution;
  // The source may become primary again immediately only if its decision was never removed (P4.4c).
  const decision = state.decision;
  return decision === undefined || decision.retained.includes(plan.record.home) ? 'back' : 'gateExchanged';
}

function resolveConflict(
  context: PlacementRequestContext,
  plan: RunningPlan,
  intent: PlacementIntent,
): PlacementRequestDecision {
  const { state, desired } = context;
  const resolution = resolutionOf(state, plan, intent, desired, isCleared(context, plan));
  const waitFor = (seen: string): PlacementRequestDecision => ({
    kind: 'wait',
    intent,
    wait: { ok: false, reason: 'WorkNotApplied', cluster: plan.record.target, seen },
  });
  switch (resolution) {
    case 'same':
      return { kind: 'handled', settled: intent };
    case 'gate':
      return beginIfGatePasses(context, intent, sequenceFor(intent), otherHome(state, plan, intent));
    case 'gateReadBack':
      if (isReadingBack(plan)) return waitFor('the decision that was just written must be read back first');
      return beginIfGatePasses(context, intent, sequenceFor(intent), otherHome(state, plan, intent));
    case 'gateExchanged':
      return beginIfGatePasses(context, intent, sequenceFor(intent), plan.record.target);
    case 'dropped':
      return wouldStrandSource(context, plan)
        ? waitFor(`plan ${plan.record.plan} must finish first`)
        : { kind: 'drop' };
    case 'turn':
      return { kind: 'turn', intent };
    case 'back':
      return decideReversal(context, plan, intent);
    case 'after':
      if (replacesLastStep(context, plan, intent))
        return { kind: 'begin', sequence: 'failoverHome', intent, home: intent.to };
      return waitFor(`plan ${plan.record.plan} must finish first`);
    case 'afterEvent':
      return {
        kind: 'wait',
        intent,
        names: 'Failover',
        wait: {
          ok: false,
          reason: 'WorkNotApplied',
          cluster: plan.record.target,
          seen: `plan ${plan.record.plan} must finish first; only a Failover can interrupt it, which loses unsynced data`,
        },
      };
    case 'promote':
      return { kind: 'promote', intent };
    case 'revert':
      return { kind: 'revert', generation: intent.generation };
    case 'refused':
      return { kind: 'refused', message: TEST_IN_PROGRESS };
  }
}

/**
 * An adopted failover does not know the relocation that it replaced, so a drop cannot resume that. It would leave the
 * application stopped, or remove a flag without which the source deletes its volumes (P4.4b).
 */
function wouldStrandSource(
  { obs, keepsStoppedSource }: PlacementRequestContext,
  { sequence, base, record: { home } }: RunningPlan,
): boolean {
  const { current, retained, token } = obs.hub.decision;
  if (sequence !== 'failover' || base !== undefined || [current, ...retained].includes(home)) return false;
  const isLeaving = hasFinalSyncFlag(obs, home) || vrgWorkOf(obs, home)?.replicationState === 'secondary';
  // A restored hub has no decision either, but then it has no token.
  const isStopped = token !== undefined && current === undefined && retained.length === 0;
  return (isLeaving || isStopped) && keepsStoppedSource();
}

/** R8 cannot end without the old primary. The failover that would follow it can, or lets the user abandon that cluster (P9.4). */
function replacesLastStep(
  { obs, leavesLostSource }: PlacementRequestContext,
  plan: RunningPlan,
  intent: PlacementIntent,
): boolean {
  const isAtEnd = plan.sequence === 'relocate' && outlineOf(stepNameOf(plan)).makesPeerReady === true;
  if (!isAtEnd || columnOf(intent, plan) !== 'failoverTarget') return false;
  const old = clusterAnswerOf(obs, otherClusterOf(plan.record.clusters, intent.to));
  return (
    old.kind === 'Unknown' && ['NotAvailable', 'NoManagedCluster'].includes(old.reason) && leavesLostSource()
  );
}

const TEST_IN_PROGRESS =
  'a test failover is running: set dryRun: false to keep it, or restore the previous action and cluster to end it';

/**
 * Reverses F4 to F9: first restores the source's manifest, then, once the source responds, begins a plan with the roles
 * swapped.
 */
function decideReversal(
  context: PlacementRequestContext,
  plan: RunningPlan,
  intent: PlacementIntent,
): PlacementRequestDecision {
  if (plan.isBack !== true) return { kind: 'back' };
  const decision = beginIfGatePasses(context, intent, 'failover', plan.record.target);
  return decision.kind === 'wait' ? { ...decision, isBack: true } : decision;
}

const sequenceFor = (intent: PlacementIntent): PlacementSequenceName =>
  intent.action === 'Relocate' ? 'relocate' : intent.dryRun ? 'test' : 'failover';

/** The source cluster of a plan that replaces another. */
const otherHome = (state: PlacementState, { record }: RunningPlan, intent: PlacementIntent): string => {
  const home = state.home ?? record.home;
  return home === intent.to ? otherClusterOf(record.clusters, intent.to) : home;
};

/** Whether a decision is being written or has not been read back yet. */
function isReadingBack(plan: RunningPlan): boolean {
  const { makesAvailable = false, restoresTarget } = outlineOf(stepNameOf(plan));
  return makesAvailable && !restoresTarget && plan.part === 'proof';
}

/**
 * Whether the decision that R3 removes is gone, regardless of who removed it. No write of ours is in flight at this
 * point.
 */
function isCleared({ obs }: PlacementRequestContext, plan: RunningPlan): boolean {
  const name = stepNameOf(plan);
  if (plan.sequence !== 'relocate') return false;
  if (outlineOf(name).clearsDecision && plan.part === 'proof') return true;
  return obs.hub.decision.current !== plan.record.home;
}

/* Test failovers (P8). */

const isTestOf = ({ sequence }: RunningPlan): boolean => sequence === 'test';
const isTestIntent = (intent: PlacementIntent, plan: RunningPlan): boolean =>
  intent.dryRun && intent.to === plan.record.target;

/** Whether the spec is back to what it was before the test. */
export function isRevertOf(spec: PlacementDesired, { before, home }: RecordedPlan): boolean {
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

function decideDuringTest(
  context: PlacementRequestContext,
  plan: RunningPlan,
): PlacementRequestDecision | undefined {
  const { desired, state } = context;
  const row = conflictRowOf(plan, false);
  if (isRevertOf(desired.spec, plan.record))
    return PLAN_CONFLICTS[row].revert === 'dropped'
      ? { kind: 'drop' }
      : { kind: 'revert', generation: desired.generation };
  return placementIntentOf(desired, state) === undefined
    ? { kind: 'refused', message: TEST_IN_PROGRESS }
    : undefined;
}

/** Handles deletion of the object while a plan is running (P9). */
function decideDeletion(context: PlacementRequestContext, plan: RunningPlan): PlacementRequestDecision {
  const row = conflictRowOf(plan, isCleared(context, plan));
  const resolution = plan.precedesDeletion ? 'after' : PLAN_CONFLICTS[row].delete;
  if (resolution === 'dropped' && !wouldStrandSource(context, plan)) return { kind: 'drop' };
  if (resolution === 'revert') return { kind: 'revert', generation: plan.record.generation };
  // A spec change from the P9 table can still end the plan sooner.
  const { desired, state } = context;
  if (desired.generation <= state.handled) return { kind: 'handled' };
  const intent = placementIntentOf(desired, state);
  return intent === undefined ? { kind: 'handled' } : resolveConflict(context, plan, intent);
}
