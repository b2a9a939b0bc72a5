/** A request that waits for its gate or for the running plan (P9.3, P19.9, P29.2). */
import type { PlacementContext, PlacementWait } from '../context-types.js';
import { clusterAnswerOf, isVrgPrimary } from '../facts.js';
import type { PlacementIntent, PlacementState, RunningPlan } from '../state.js';
import type { PlacementObservation } from '../contract/observation.js';
import { isDeletionInEffect } from './deletion-gate.js';
import type { PlacementRequestContext, RequestGateResult } from './gate-types.js';
import { REQUEST_GATES } from '../../../api/placement/steps.js';
import { PLACEMENT_ANNOTATIONS } from '../../../api/placement/names.js';
import type { PeerCopy } from '../../../api/placement/peer-copy.js';

export const buildRequestContext = (
  placement: PlacementContext,
  obs: PlacementObservation,
): PlacementRequestContext => ({
  state: placement.state,
  desired: placement.effects.desired(),
  obs,
  retiring: isDeletionInEffect(placement),
  checksCopy: () => placement.effects.isPatched('placement-checks-copy'),
  holdsKnownLoss: () => placement.effects.isPatched('placement-holds-known-loss'),
  keepsIdleCopy: () => placement.effects.isPatched('placement-keeps-idle-copy'),
  leavesLostSource: () => placement.effects.isPatched('placement-leaves-lost-source'),
  cleansUpFirst: () => placement.effects.isPatched('placement-cleans-up-first'),
  refusesStoppedHome: () => placement.effects.isPatched('placement-refuses-stopped-home'),
  keepsStoppedSource: () => placement.effects.isPatched('placement-keeps-stopped-source'),
});

export function noteHeldCopy(state: PlacementState, generation: number, { copy }: RequestGateResult): void {
  if (copy !== undefined) state.heldCopy = { generation, copy };
}

function adviseOnCopy(
  { state, name: { name, namespace } }: PlacementContext,
  source: string,
  { cluster: to, kind, unprotected }: PeerCopy,
): string {
  const accept = `\`drover placement failover ${name} ${to} --accept-loss -n ${namespace}\``;
  if (kind === 'NoClaims' && unprotected !== undefined)
    return `label these claims on ${source} to match spec.pvcSelector or, if the application may lose them, list them in the annotation ${PLACEMENT_ANNOTATIONS.noData}. ${accept} starts it without their data`;
  if (kind === 'NoClaims')
    return `label the claims on ${source} to match spec.pvcSelector or, if the application has no data, run \`kubectl annotate drpc ${name} ${PLACEMENT_ANNOTATIONS.noData}=true -n ${namespace}\`. ${accept} starts it without its data`;
  const lossless =
    state.running?.sequence === 'relocate'
      ? `repair the replication from ${source}, and the running relocation ends without a loss`
      : `${source} is healthy, so wait for the sync, or move without a loss: \`drover placement relocate ${name} ${to} -n ${namespace}\``;
  return `${lossless}. ${accept} starts from the ${kind.toLowerCase()} copy, and discards the whole one`;
}

function adviseOnStaleRequest(
  { state, name: { name, namespace } }: PlacementContext,
  action: PlacementIntent['action'],
  { from, to }: { from: string; to: string },
): string {
  const drover = (verb: string, ...cluster: string[]): string =>
    `\`drover placement ${[verb, name, ...cluster].join(' ')} -n ${namespace}\``;
  const [stay, move] =
    state.running?.sequence === 'test'
      ? [drover('revert-test'), drover('promote')]
      : [drover('relocate', from), drover(action.toLowerCase(), to)];
  const loss = action === 'Failover' ? ', which loses the writes since the last sync' : '';
  return `to stay, run ${stay}, and correct any manifest; to move, run ${move} or set the annotation ${PLACEMENT_ANNOTATIONS.requestedAt} to the current time${loss}. Patching the same spec again is no new request, even if ${from} fails`;
}

/** Whether a failover to `to` would leave the target of a relocation that does not serve the application now (P9.5). */
function leavesSilentTarget({ state: { running }, obs }: PlacementContext, to: string): boolean {
  if (running?.sequence !== 'relocate' || running.record.target === to || obs === undefined) return false;
  return !isVrgPrimary(clusterAnswerOf(obs, running.record.target));
}

/** Records the waiting request for status. */
export function noteHeldRequest(
  placement: PlacementContext,
  { generation, action, to, dryRun }: PlacementIntent,
  gate: RequestGateResult & { ok: false },
): NonNullable<PlacementContext['request']> {
  const { effects, state, name, request } = placement;
  const { reason, cluster, seen, claims, isSkippable, copy } = gate;
  noteHeldCopy(state, generation, gate);
  if (
    action === 'Failover' &&
    !dryRun &&
    leavesSilentTarget(placement, to) &&
    effects.isPatched('placement-doubts-late-failover')
  )
    state.heldInOutage = generation;
  const same = request?.generation === generation ? request : undefined;
  if (isSkippable === true && state.volSync !== undefined) state.volSync.held = { generation };
  placement.request = {
    generation,
    action: dryRun ? 'Test' : action,
    target: to,
    until: seen,
    reason,
    cluster,
    claims,
    since: same?.since ?? effects.now(),
    ...(same?.told !== undefined && { told: same.told }),
    ...(copy !== undefined && action === 'Failover' && { advice: adviseOnCopy(placement, cluster, copy) }),
    ...(reason === 'SourceRecovered' && {
      advice: adviseOnStaleRequest(placement, action, { from: cluster, to }),
    }),
    ...(isSkippable === true && {
      advice: `wait for the next sync if the other cluster is running; otherwise \`drover placement resolve ${name.name} ${state.plan}/F1/skip -n ${name.namespace}\` restores every claim that has a snapshot on ${to}, and starts the application with the others empty or incomplete`,
    }),
  };
  return placement.request;
}

/** A test waits without an end, so its own wait would hide that the spec asks for a promotion (P9.6). */
export function findHeldPromotion(
  { request }: PlacementContext,
  { sequence, record }: RunningPlan,
): PlacementWait | undefined {
  if (sequence !== 'test' || request?.reason !== 'SourceRecovered' || request.advice === undefined)
    return undefined;
  const { reason, cluster, since, advice, until: seen } = request;
  const awaited = `you keep or discard the test copy on ${record.target}`;
  return {
    reason,
    cluster,
    since,
    advice,
    seen,
    awaited,
    bound: 'gate',
    step: REQUEST_GATES.failover,
    plan: record.plan,
    isFinal: true,
  };
}
