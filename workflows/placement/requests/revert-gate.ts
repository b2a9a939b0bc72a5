/** Keeps a test copy until its primary cluster has responded (P8.3). */
import type { PlacementContext, PlacementWait } from '../context-types.js';
import { clusterAnswerOf, describeClusterAnswer, isVrgPrimary } from '../facts.js';
import { stepNameOf } from '../moves/plan.js';
import type { RunningPlan } from '../state.js';

export const REVERT_ASKS_HOME = 'placement-revert-asks-home';
const RETURN = 'The return';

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
  { record: { home, target } }: RunningPlan,
): Promise<boolean> {
  const { effects, request } = placement;
  const { generation } = effects.desired();
  const task = { clusters: [home], fresh: [home], awaited: {}, pace: 'slow' as const };
  const answer = clusterAnswerOf(await effects.observe(task, `ask ${home} before the test ends`), home);
  // The user may have chosen to keep the copy in the meantime.
  if (effects.desired().generation !== generation) return false;
  if (isVrgPrimary(answer)) return true;
  placement.request = {
    generation,
    action: RETURN,
    target: home,
    reason: 'ClusterUnreachable',
    cluster: home,
    until: `${describeClusterAnswer(answer)}; if ${home} is lost, keep the test copy on ${target} with "drover placement promote"`,
    since: request?.generation === generation ? request.since : effects.now(),
  };
  return false;
}

/** A test waits without a time limit, but its end does not. */
export function findHeldRevert({ request }: PlacementContext, plan: RunningPlan): PlacementWait | undefined {
  if (request?.action !== RETURN || plan.sequence !== 'test') return undefined;
  const { reason, cluster, since, until: seen } = request;
  const awaited = `${cluster} responds as primary, so that the test can end`;
  return {
    reason,
    cluster,
    since,
    seen,
    awaited,
    bound: 'gate',
    step: stepNameOf(plan) ?? '',
    plan: plan.record.plan,
  };
}
