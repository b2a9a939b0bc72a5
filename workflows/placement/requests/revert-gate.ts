/** Keeps a test copy until its primary cluster has responded (P8.3). */
import type { PlacementContext, PlacementWait } from '../context-types.js';
import { placementTimesFor } from '../context.js';
import type { VrgFacts } from '../contract/observation.js';
import { lastVrgOf } from '../contract/observation.js';
import { clusterAnswerOf, describeClusterAnswer, isVrgPrimary } from '../facts.js';
import type { RunningPlan } from '../state.js';
import { isDeletionInEffect } from './deletion-gate.js';

const RETURN = 'The return';
/** The step that demotes the copy. */
const STEP = 'V1';

/** The test whose end would discard a promoted copy. A deletion has asked the primary itself. */
export function findGuardedTest(placement: PlacementContext): RunningPlan | undefined {
  const { state, effects } = placement;
  const { running, written } = state;
  const isPromoted =
    running !== undefined && written[running.record.target]?.replicationState !== 'secondary';
  return isPromoted && !isDeletionInEffect(placement) && effects.isPatched('placement-revert-asks-home')
    ? running
    : undefined;
}

/**
 * Whether a test may end now. If its primary cluster is lost, the test copy is the only usable one, and the hub notices
 * that minutes late.
 */
export async function passesRevertGate(
  placement: PlacementContext,
  { record, skipped }: RunningPlan,
): Promise<boolean> {
  const { effects, request } = placement;
  const { home, target } = record;
  const { generation } = effects.desired();
  const task = { clusters: [home, target], fresh: [home], awaited: {}, pace: 'slow' as const };
  const obs = await effects.observe(task, `ask ${home} before the test ends`);
  // The user may have chosen to keep the copy in the meantime.
  if (effects.desired().generation !== generation) return false;
  const answer = clusterAnswerOf(obs, home);
  const vrg =
    answer.kind === 'Found' && isVrgPrimary(answer) && !answer.vrg.deleting ? answer.vrg : undefined;
  const loss = vrg && findSignOfLoss(vrg, lastVrgOf(clusterAnswerOf(obs, target)), record);
  if (vrg !== undefined && (skipped.includes(STEP) || (vrg.state === 'Primary' && loss === undefined)))
    return true;
  const since = request?.generation === generation ? request.since : effects.now();
  // A VRG also leaves the state Primary for a moment when it protects a new claim.
  const needsUser =
    vrg !== undefined && (loss !== undefined || effects.now() - since >= placementTimesFor(placement).answer);
  placement.request = {
    generation,
    action: RETURN,
    target: home,
    reason: needsUser ? 'ClaimsMissing' : 'ClusterUnreachable',
    isFinal: answer.kind === 'Unknown' && ['NotAvailable', 'NoManagedCluster'].includes(answer.reason),
    cluster: home,
    until: `${loss ?? describeClusterAnswer(answer)}; if ${home} is lost, keep the test copy on ${target} with "drover placement promote"`,
    since,
  };
  return false;
}

/** A cluster that was rebuilt under its name gets the same manifest, but has no data. */
function findSignOfLoss(
  primary: VrgFacts,
  copy: VrgFacts | undefined,
  { before }: RunningPlan['record'],
): string | undefined {
  if (primary.uid !== (before.vrgUid ?? primary.uid))
    return 'its VolumeReplicationGroup was created again during the test';
  const lacksAll = primary.hasNoClaims === true && copy?.hasNoClaims !== true;
  const lacksReplicated = primary.claims?.length === 0 && (copy?.claims ?? []).length > 0;
  return lacksAll || lacksReplicated ? 'it has none of its claims' : undefined;
}

/** A test waits without a time limit, but its end does not. */
export function findHeldRevert(
  { request, name }: PlacementContext,
  plan: RunningPlan,
): PlacementWait | undefined {
  if (request?.action !== RETURN || plan.sequence !== 'test') return undefined;
  const { reason, cluster, since, until: seen, isFinal } = request;
  const promote = `\`drover placement promote ${name.name} -n ${name.namespace}\``;
  const advice =
    reason === 'ClusterUnreachable'
      ? `restore ${cluster}, or run ${promote}`
      : `${promote} keeps the test copy; if ${cluster} has all its data, \`drover placement resolve ${name.name} ${plan.record.plan}/${STEP}/skip -n ${name.namespace}\` discards it`;
  const awaited = `${cluster} responds as primary, so that the test can end`;
  return {
    reason,
    cluster,
    since,
    seen,
    awaited,
    bound: 'gate',
    step: STEP,
    isFinal,
    advice,
    plan: plan.record.plan,
  };
}
