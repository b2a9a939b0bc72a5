/** Decides what a plan does next, and builds its writes (P4.2). Pure. */
import { outlineOf } from '../../../api/placement/steps.js';
import {
  clusterForRole,
  findClaimsWithoutSnapshot,
  findReplicationIds,
  isWrittenByPlan,
  type PlacementCheck,
  type PlacementCheckContext,
  type PlacementCheckResult,
} from './checks.js';
import { isLossAccepted } from '../claims.js';
import type { PlacementMutation } from '../contract/activities.js';
import type { VrgWant } from '../contract/observation.js';
import type { RecordedPlan } from '../contract.js';
import { clusterAnswerOf, vrgWorkOf } from '../facts.js';
import { gateOf } from './gates.js';
import {
  RECORDED_ANNOTATIONS,
  stepNameOf,
  atStep,
  fillClusterNames,
  type Decision,
  knownDecision,
  decidedOn,
  clustersWithWorkload,
} from './plan.js';
import { PROOFS, proofOf } from './proofs.js';
import type { RunningPlan } from '../state.js';
import {
  FAILOVER_PRIMARY,
  placementStepOf,
  type DecisionWrite,
  type PlacementStep,
  type PlacementStepName,
  type StepWrite,
} from './steps.js';
import type { PlanClusterRole } from '../terms.js';

export type PlanOperation =
  /** Only the plan's position changes. */
  | { kind: 'move'; plan: RunningPlan }
  | { kind: 'write'; mutation: PlacementMutation }
  /** A `null` value removes the annotation. */
  | { kind: 'record'; record: RecordedPlan; annotations: Record<string, string | null> }
  /** The S3 stores must be queried. */
  | { kind: 'store' }
  | { kind: 'proven'; plan: RunningPlan }
  | { kind: 'wait'; verdict: Extract<PlacementCheckResult, { ok: false }>; awaited: string }
  | { kind: 'done' };

/**
 * Returns the next operation. If `readsForCheck` requires an observation, it must have been made at the plan's current
 * position.
 */
export function nextPlanOperation(context: PlacementCheckContext, now: number): PlanOperation {
  const { plan } = context;
  const name = stepNameOf(plan);
  if (name === undefined || plan.part === 'end') return { kind: 'done' };
  const step = placementStepOf(name);
  switch (plan.part) {
    case 'gate':
      return evaluateCheck(context, step.gate === undefined ? undefined : gateOf(step.gate), () => ({
        kind: 'move',
        plan: { ...plan, part: 'write', write: 0, since: now },
      }));
    case 'write':
      return nextWrite(context, step.writes, { ...plan, part: 'proof', write: 0, since: now });
    case 'proof':
      return (
        claimAgain(context, step) ??
        dropClaimsWithoutSnapshot(context, name) ??
        evaluateCheck(context, proofOf(step.proof), () => ({
          kind: 'proven',
          plan: { ...plan, part: 'after', write: 0, since: now, steps: provenSteps(plan, now) },
        }))
      );
    case 'after':
      return nextWrite(context, step.after ?? [], atStep(plan, plan.index + 1, now));
  }
}

/** Claims storage that was discovered late or whose claim was removed. Otherwise the proof would wait forever. */
function claimAgain(context: PlacementCheckContext, { writes }: PlacementStep): PlanOperation | undefined {
  if (!writes.some(({ kind }) => kind === 'claims')) return undefined;
  const claimed = context.obs.hub.clusters[context.plan.record.target]?.claims ?? [];
  const plan: RunningPlan = { ...context.plan, part: 'write', write: 0, claimed };
  return nextClaim({ ...context, plan }, 'target') && { kind: 'move', plan };
}

/** After a skip, restores without the claims that have no snapshot. Only the operator knows which these are (P19.9). */
function dropClaimsWithoutSnapshot(
  context: PlacementCheckContext,
  name: PlacementStepName,
): PlanOperation | undefined {
  const { skipped, record } = context.plan;
  const isAccepted = skipped.includes(name) || isLossAccepted(context.state, record.generation);
  if (!outlineOf(name).restoresTarget || record.sequence === 'deploy' || !isAccepted) return undefined;
  const remove = findClaimsWithoutSnapshot(context);
  return remove.length === 0
    ? undefined
    : { kind: 'write', mutation: { kind: 'volSync', cluster: record.target, remove } };
}

function provenSteps({ steps }: RunningPlan, now: number): RunningPlan['steps'] {
  const last = steps.at(-1);
  if (last === undefined) return steps;
  return [...steps.slice(0, -1), { ...last, provenAt: new Date(now).toISOString() }];
}

function evaluateCheck(
  context: PlacementCheckContext,
  check: PlacementCheck | undefined,
  passed: () => PlanOperation,
): PlanOperation {
  if (check === undefined) return passed();
  const result = check.evaluate(context);
  if (result.ok) return passed();
  if (result.needsStore === true && context.store === undefined) return { kind: 'store' };
  return { kind: 'wait', verdict: result, awaited: fillClusterNames(check.description, context.plan) };
}

function nextWrite(
  context: PlacementCheckContext,
  writes: readonly StepWrite[],
  then: RunningPlan,
): PlanOperation {
  const { plan } = context;
  const write = writes[plan.write];
  if (write === undefined) return { kind: 'move', plan: then };
  return expand(context, write) ?? { kind: 'move', plan: { ...plan, write: plan.write + 1 } };
}

/** Advances the plan past a completed write. A claims write repeats until all claims are made. */
export function advancePastWrite(plan: RunningPlan, mutation?: PlacementMutation): RunningPlan {
  if (mutation?.kind === 'claim')
    return { ...plan, claimed: [...new Set([...plan.claimed, mutation.replicationId])] };
  return { ...plan, write: plan.write + 1 };
}

/**
 * Turns a write from the step table into an operation for this plan. Returns undefined if there is nothing to write.
 */
function expand(context: PlacementCheckContext, write: StepWrite): PlanOperation | undefined {
  const { plan, obs } = context;
  switch (write.kind) {
    case 'record':
      return recordOperation(context, write.test);
    case 'last':
      return plan.record.dryRun ? undefined : lastAnnotations(plan);
    case 'placement':
      return { kind: 'write', mutation: { kind: 'placement' } };
    case 'namespace':
      return { kind: 'write', mutation: { kind: 'namespace', cluster: clusterForRole(plan, write.on) } };
    case 'vrg': {
      const cluster = clusterForRole(plan, write.on);
      // The action Failover would make the peer discard its copy and sync again (P4.4e).
      const want = plan.record.keepsCopy ? lastWant(context, cluster) : wantOf(context, cluster, write.want);
      return { kind: 'write', mutation: { kind: 'vrg', cluster, want } };
    }
    case 'refresh': {
      const cluster = clusterForRole(plan, write.on);
      const want = lastWant(context, cluster);
      const isSame = isWrittenByPlan(context, cluster) && want.test === context.state.written[cluster]?.test;
      // The previous step has just proven this state, so a new token would add nothing.
      if (isSame && PROOFS.oldIsSecondary.evaluate(context).ok) return undefined;
      return { kind: 'write', mutation: { kind: 'vrg', cluster, want } };
    }
    case 'volSyncKey':
      return context.state.volSync && { kind: 'write', mutation: write };
    case 'volSync': {
      const mutation = { kind: 'volSync' as const, cluster: clusterForRole(plan, write.on) };
      if (write.change === 'receive') return context.state.volSync && { kind: 'write', mutation };
      const remove = vrgWorkOf(obs, mutation.cluster)?.destinations;
      return remove && { kind: 'write', mutation: { ...mutation, remove } };
    }
    case 'decision': {
      const wanted = decisionOf(context, write.to);
      return wanted === undefined ? undefined : { kind: 'write', mutation: { kind: 'decision', ...wanted } };
    }
    case 'claims':
      return nextClaim(context, write.on);
    case 'release': {
      const { clusters } = plan.record;
      const isClaimed =
        plan.claimed.length > 0 ||
        clusters.some((cluster) => (obs.hub.clusters[cluster]?.claims.length ?? 0) > 0);
      return isClaimed ? { kind: 'write', mutation: { kind: 'release', clusters } } : undefined;
    }
  }
}

function recordOperation(
  { plan, obs }: PlacementCheckContext,
  test: 'on' | 'off' | undefined,
): PlanOperation {
  const record: RecordedPlan = plan.part === 'after' ? { ...plan.record, done: 'Completed' } : plan.record;
  return {
    kind: 'record',
    record,
    annotations: {
      [RECORDED_ANNOTATIONS.plan]: JSON.stringify(record),
      [RECORDED_ANNOTATIONS.appNamespace]: obs.hub.vrgNamespace,
      ...(test === 'on' && record.dryRun && { [RECORDED_ANNOTATIONS.test]: 'true' }),
      ...(test === 'off' && { [RECORDED_ANNOTATIONS.test]: null }),
    },
  };
}

function lastAnnotations({ record }: RunningPlan): PlanOperation {
  const { action, target } = record;
  return {
    kind: 'record',
    record,
    annotations: {
      [RECORDED_ANNOTATIONS.lastAction]: action === 'Deploy' ? null : action,
      [RECORDED_ANNOTATIONS.lastCluster]: target,
    },
  };
}

/**
 * A test marks the VRG that it promotes as a test copy. A manifest whose data must be kept never carries that mark
 * (P4.4e).
 */
function wantOf({ plan, state, obs }: PlacementCheckContext, cluster: string, want: VrgWant): VrgWant {
  if (plan.sequence === 'test' && want.replicationState === 'primary')
    return { ...want, dryRun: true, test: 'true' };
  if (want.test !== undefined) return want;
  const answer = clusterAnswerOf(obs, cluster);
  const isMarked =
    state.written[cluster]?.test === 'true' ||
    vrgWorkOf(obs, cluster)?.test === 'true' ||
    (answer.kind === 'Found' && answer.vrg.test === 'true');
  return isMarked ? { ...want, test: 'false' } : want;
}

/** The manifest that F5 writes. */
export function promotionOf(context: PlacementCheckContext): { cluster: string; want: VrgWant } {
  const cluster = context.plan.record.target;
  return { cluster, want: wantOf(context, cluster, FAILOVER_PRIMARY) };
}

function lastWant(context: PlacementCheckContext, cluster: string): VrgWant {
  const { state, obs } = context;
  const last = state.written[cluster];
  if (last !== undefined) {
    const { token: _, ...want } = last;
    return wantOf(context, cluster, want);
  }
  const work = vrgWorkOf(obs, cluster);
  const want: VrgWant = {
    replicationState: work?.replicationState === 'primary' ? 'primary' : 'secondary',
    prepareForFinalSync: work?.prepareForFinalSync ?? false,
    runFinalSync: work?.runFinalSync ?? false,
    dryRun: work?.dryRun ?? false,
  };
  return wantOf(context, cluster, want);
}

function decisionOf(context: PlacementCheckContext, to: DecisionWrite): Decision | undefined {
  const { plan, state } = context;
  const { home, target } = plan.record;
  const known = knownDecision(context);
  // Only a failover has a step that removes a retained decision.
  const all =
    plan.sequence === 'deploy' || plan.sequence.startsWith('relocate')
      ? decidedOn(context)
      : clustersWithWorkload(context);
  switch (to) {
    case 'target':
      return { current: target, retained: all.filter((cluster) => cluster !== target) };
    case 'retain':
      return all.length === 0 ? undefined : { current: null, retained: all };
    case 'retainOld': {
      const old = clusterForRole(plan, 'old');
      const mayRun = state.placed[old] === true && state.written[old]?.replicationState === 'primary';
      if (!mayRun || known.retained.includes(old)) return undefined;
      return { current: target, retained: [old] };
    }
    case 'clear':
      return { current: null, retained: [] };
    case 'dropRetained':
      return { current: target, retained: [] };
    case 'home':
      return { current: home, retained: [] };
  }
}

function nextClaim(context: PlacementCheckContext, on: PlanClusterRole): PlanOperation | undefined {
  const { plan, obs } = context;
  if (obs.hub.policy?.isMetro === true || plan.skipped.includes('F3')) return undefined;
  const cluster = clusterForRole(plan, on);
  const open = findReplicationIds(context)?.find(
    ({ replicationId }) => !plan.claimed.includes(replicationId),
  );
  return open === undefined ? undefined : { kind: 'write', mutation: { kind: 'claim', cluster, ...open } };
}
