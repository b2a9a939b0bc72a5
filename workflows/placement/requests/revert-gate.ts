/** Keeps a test copy until its primary cluster has responded (P8.3). */
import type { PlacementContext, PlacementWait } from '../context-types.js';
import { clusterAnswerOf, describeClusterAnswer, isVrgPrimary } from '../facts.js';
import type { RunningPlan } from '../state.js';

export const REVERT_ASKS_HOME = 'placement-revert-asks-home';
const RETURN = 'The return';
/** The step that demotes the copy. */
const STEP = 'V1';

/** The test whose end would discard a promoted copy. A deletion gives up the protection anyway. */
export function findGuardedTest({ state, effects }: PlacementContext): RunningPlan | undefined {
  const { running, written } = state;
  const isPromoted = running !== undefined && written[running.record.target]?.replicationState === 'primary';
  return isPromoted && effects.retiring() === undefined && effects.isPatched(REVERT_ASKS_HOME)
    ? running
    : undefined;
}

/**
 * Whether a test may end now. If its primary cluster is lost, the test copy is the only usable one, and the hub notices
 * that minutes late.
 */
export async function passesRevertGate(
  placement: PlacementContext,
  { record: { home, target, before }, skipped }: RunningPlan,
): Promise<boolean> {
  const { effects, request } = placement;
  const { generation } = effects.desired();
  const task = { clusters: [home], fresh: [home], awaited: {}, pace: 'slow' as const };
  const answer = clusterAnswerOf(await effects.observe(task, `ask ${home} before the test ends`), home);
  // The user may have chosen to keep the copy in the meantime.
  if (effects.desired().generation !== generation) return false;
  const vrg = answer.kind === 'Found' && isVrgPrimary(answer) ? answer.vrg : undefined;
  // A cluster that was rebuilt under its name gets the same manifest, but has no data.
  const isRecreated = vrg !== undefined && vrg.uid !== (before.vrgUid ?? vrg.uid);
  if (vrg?.deleting === false && (skipped.includes(STEP) || (vrg.state === 'Primary' && !isRecreated)))
    return true;
  const seen = isRecreated
    ? 'its VolumeReplicationGroup was created again during the test'
    : describeClusterAnswer(answer);
  placement.request = {
    generation,
    action: RETURN,
    target: home,
    reason: vrg === undefined ? 'ClusterUnreachable' : 'ClaimsMissing',
    isFinal: answer.kind === 'Unknown' && ['NotAvailable', 'NoManagedCluster'].includes(answer.reason),
    cluster: home,
    until: `${seen}; if ${home} is lost, keep the test copy on ${target} with "drover placement promote"`,
    since: request?.generation === generation ? request.since : effects.now(),
  };
  return false;
}

/** A test waits without a time limit, but its end does not. */
export function findHeldRevert(
  { request, name }: PlacementContext,
  plan: RunningPlan,
): PlacementWait | undefined {
  if (request?.action !== RETURN || plan.sequence !== 'test') return undefined;
  const { reason, cluster, since, until: seen, isFinal } = request;
  const advice =
    reason === 'ClusterUnreachable'
      ? `restore ${cluster}, or run \`drover placement promote ${name.name} -n ${name.namespace}\``
      : `if ${cluster} has all its data, \`drover placement resolve ${name.name} ${plan.record.plan}/${STEP}/skip -n ${name.namespace}\` discards the test copy`;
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
