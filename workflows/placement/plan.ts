/** Computes the next operation of a plan as a pure function of its position and the observation (P4.2). */
import { PLACEMENT_ANNOTATIONS, RAMEN_ANNOTATIONS } from '../../api/placement/names.js';
import {
  GATES,
  gateOf,
  clusterForRole,
  findClaimsWithoutSnapshot,
  findReplicationIds,
  isWrittenByPlan,
  PROOFS,
  proofOf,
} from './checks.js';
import type { PlacementCheck, PlacementCheckContext, PlacementCheckResult } from './checks.js';
import type { RecordedPlan, WriteToken } from './contract.js';
import type { PlacementMutation, PlacementObservation, ObserveTask, VrgWant } from './contract-activities.js';
import { clusterAnswerOf, isUnflaggedPrimary, vrgWorkOf } from './facts.js';
import type { PlacementState, RunningPlan, WrittenDecision } from './state.js';
import { stepAt, placementStepOf } from './steps.js';
import type { DecisionWrite, PlacementStep, PlacementStepName, StepWrite } from './steps.js';
import type { PlanClusterRole } from './terms.js';
import { planStepsOf, outlineOf } from '../../api/placement/steps.js';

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

/** The annotations that the placement workflow records (P1.5). */
export const RECORDED_ANNOTATIONS = {
  plan: PLACEMENT_ANNOTATIONS.plan,
  lastAction: RAMEN_ANNOTATIONS.lastAction,
  lastCluster: RAMEN_ANNOTATIONS.lastCluster,
  appNamespace: RAMEN_ANNOTATIONS.appNamespace,
  test: RAMEN_ANNOTATIONS.testFailover,
} as const;

/** The plan's current step, or undefined at its end. */
export const stepNameOf = ({ record, index }: RunningPlan): PlacementStepName | undefined =>
  stepAt(record, index);

/** A reversed relocate returns to its source cluster and has no final sync to run (P9). */
const isOmitted = (name: PlacementStepName, { record: { home, target }, sequence }: RunningPlan): boolean =>
  sequence === 'relocate' && home === target && outlineOf(name).runsFinalSync === true;

/** Returns the plan positioned at the start of the step with this index, or at its end. */
export function atStep(plan: RunningPlan, index: number, now: number): RunningPlan {
  const name = stepAt(plan.record, index);
  if (name === undefined) return { ...plan, index, part: 'end', write: 0, since: now };
  if (isOmitted(name, plan)) return atStep(plan, index + 1, now);
  const step = placementStepOf(name);
  const entry = { step: name, summary: stepSummaryOf(name, plan), startedAt: new Date(now).toISOString() };
  return {
    ...plan,
    index,
    part: step.gate === undefined ? 'write' : 'gate',
    write: 0,
    since: now,
    steps: [...plan.steps, entry],
  };
}

/** A step's summary, such as `F5 promote west`. */
export const stepSummaryOf = (name: PlacementStepName, plan: RunningPlan): string =>
  `${name} ${fillClusterNames(placementStepOf(name).title, plan)}`;

/** Replaces `{home}`, `{target}` and `{old}` with the names of the plan's clusters. */
export const fillClusterNames = (text: string, plan: RunningPlan): string =>
  text.replace(/\{(home|target|old)\}/g, (_, role: PlanClusterRole) => clusterForRole(plan, role));

/** The check that the plan is waiting for, or undefined while it is writing. */
export function currentCheckOf(plan: RunningPlan): PlacementCheck | undefined {
  const name = stepNameOf(plan);
  if (name === undefined) return undefined;
  const step = placementStepOf(name);
  if (plan.part === 'gate') return step.gate === undefined ? undefined : gateOf(step.gate);
  return plan.part === 'proof' ? proofOf(step.proof) : undefined;
}

/**
 * The reads that the current check needs. The plan's own writes are recognized by their tokens; everything else needs a
 * fresh read (P3.4).
 */
export function readsForCheck(
  state: PlacementState,
  plan: RunningPlan,
): { clusters: string[]; fresh: string[]; awaited: ObserveTask['awaited'] } | undefined {
  const check = currentCheckOf(plan);
  if (check === undefined) return undefined;
  const freshReads = check.freshReads.map((role) => clusterForRole(plan, role));
  const reads = check.reads.map((role) => clusterForRole(plan, role));
  const isKnown = (cluster: string): boolean => isWrittenByPlan({ plan, state }, cluster);
  const needsFresh = reads.filter((cluster) => !isKnown(cluster) && !CHECKS_WITHOUT_FRESH_READ.has(check));
  const clusters = [...new Set([...freshReads, ...reads])];
  return {
    clusters,
    fresh: [...new Set([...freshReads, ...needsFresh])],
    awaited: expectedTokensOf(state, clusters),
  };
}

/**
 * Whether an observation must include MaintenanceModes: in a step that claims them, and until the observed claims are
 * released.
 *
 * @param last the previous observation
 */
export function needsMaintenanceModes(
  { record, index }: RunningPlan,
  last: PlacementObservation | undefined,
): boolean {
  const [step, ...later] = planStepsOf(record).slice(index).map(placementStepOf);
  if (step === undefined) return false;
  if (step.writes.some(({ kind }) => kind === 'claims')) return true;
  const mayHaveClaims =
    last === undefined || Object.values(last.hub.clusters).some(({ claims }) => claims.length > 0);
  return (
    mayHaveClaims &&
    [step, ...later].some(({ writes, after = [] }) =>
      [...writes, ...after].some(({ kind }) => kind === 'release'),
    )
  );
}

/** Checks that do not depend on a fresh read. */
const CHECKS_WITHOUT_FRESH_READ: ReadonlySet<PlacementCheck> = new Set<PlacementCheck>([
  GATES.identifiersKnown,
  GATES.oldSaysSecondary,
  PROOFS.fencedOrActivated,
]);

/** The tokens that clusters are expected to show. */
export function expectedTokensOf(
  state: PlacementState,
  clusters: readonly string[],
): Record<string, WriteToken> {
  return Object.fromEntries(
    clusters.flatMap((cluster) => {
      const token = state.written[cluster]?.token;
      return token === undefined ? [] : [[cluster, token]];
    }),
  );
}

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
  if (!outlineOf(name).restoresTarget || record.sequence === 'deploy' || !skipped.includes(name))
    return undefined;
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
      return {
        kind: 'write',
        mutation: { kind: 'vrg', cluster, want: wantOf(context, cluster, write.want) },
      };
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

type Decision = Omit<WrittenDecision, 'token'>;

/** The decisions as last written, or else as observed. */
export function knownDecision({ state, obs }: Pick<PlacementCheckContext, 'state' | 'obs'>): Decision {
  const { decision } = state;
  if (decision !== undefined) return { current: decision.current, retained: decision.retained };
  return { current: obs.hub.decision.current ?? null, retained: obs.hub.decision.retained };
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

function decidedOn(context: Pick<PlacementCheckContext, 'state' | 'obs'>): string[] {
  const { current, retained } = knownDecision(context);
  return [...new Set([...retained, ...(current === null ? [] : [current])])];
}

/**
 * The clusters that may be running the workload. A restored hub has no decisions, but the workload still runs wherever
 * a primary is or was last known to be. The first decision that omits such a cluster deletes its volumes (P4.4a).
 */
export function clustersWithWorkload(context: Pick<PlacementCheckContext, 'state' | 'obs'>): string[] {
  const { state, obs } = context;
  const decided = decidedOn(context);
  if (decided.length > 0 || state.decision?.token !== '') return decided;
  return (state.clusters ?? []).filter((cluster) => {
    const last = state.written[cluster];
    if (last === undefined)
      return state.placed[cluster] !== false && clusterAnswerOf(obs, cluster).kind !== 'Absent';
    return isUnflaggedPrimary(last);
  });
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

/** The time limit of the plan's current step. */
export const stepBoundOf = (plan: RunningPlan): PlacementStep['bound'] => {
  const name = stepNameOf(plan);
  return name === undefined ? 'none' : placementStepOf(name).bound;
};
