/** Handles manual requests to a placement: retry, skip, abandon and accepted losses (P11.3, P12.3, P27.4). */
import { outlineOf, REQUEST_GATES } from '../../../api/placement/steps.js';
import { isDeclaredLoss, lacksWholeClaims } from '../../../api/placement/peer-copy.js';
import { formatAbandonWithLoss } from '../../../api/placement/requests.js';
import type { PlacementResolveRequest } from '../contract.js';
import { clearWait, recordPlacementAnnotations, queuePlacementEvent } from '../context.js';
import type { PlacementContext } from '../context-types.js';
import type { PlacementState } from '../state.js';
import { RECORDED_ANNOTATIONS, stepNameOf } from '../moves/plan.js';
import { skipClaims } from '../claims.js';
import { archivePlan } from '../moves/planning.js';
import { clusterForRole } from '../moves/checks.js';
import { FAILOVER_SECONDARY, placementStepOf } from '../moves/steps.js';
import { isOverrulable } from '../status/wait-records.js';
import { writePlacementObject } from '../writes.js';
import { FAILURE_EVENT, warningEvent } from '../../../api/core/warning.js';
import { releasesLastCopy } from './deletion-gate.js';
import { withdrawMoveTo } from './stale-request.js';

const MAX_REQUEST_IDS = 50;
const MAX_AGE_MS = 3_600_000;

/** Executes a manual request, or emits an Event that explains why it was rejected. */
export async function handlePlacementManualRequest(
  placement: PlacementContext,
  request: PlacementResolveRequest,
): Promise<void> {
  const { state, effects } = placement;
  // Guard against replays: any user who can read the history can send the request again.
  if (state.heard?.includes(request.id) === true) return;
  state.heard = [...(state.heard ?? []), request.id].slice(-MAX_REQUEST_IDS);
  const refusal =
    effects.now() - Date.parse(request.at) > MAX_AGE_MS
      ? `${describeRequest(request)} was requested at ${request.at}, more than an hour ago; request it again`
      : (validatePlacementManualRequest(placement, request) ?? (await storeRefusal(placement, request)));
  const who = request.requestedBy ?? 'unknown user';
  if (refusal !== undefined) {
    queuePlacementEvent(placement, FAILURE_EVENT, 'DRPCResolveRefused', `${who}: ${refusal}`);
    return;
  }
  queuePlacementEvent(placement, 'Normal', 'DRPCResolved', `${who}: ${describeRequest(request)}`);
  if (request.verb === 'abandon') await abandon(placement, request.what);
  else if (request.verb === 'acceptLoss') state.lossAcceptedFor = request.generation;
  else retryOrSkip(placement, request);
  await recordAcceptedLoss(placement);
}

/** Commands and plan actions read the acceptance from the recorded plan (P29.5). */
export async function recordAcceptedLoss(placement: PlacementContext): Promise<void> {
  const { state, obs } = placement;
  const { running } = state;
  if (running?.record.loss !== 'Pending') return;
  // The demotion leaves the unprotected claims alone, so its skip does not give them up.
  const isSkipped = running.skipped
    .map((step) => outlineOf(step).cleansOldPrimary)
    .some((part) => part !== undefined && (part !== 'demote' || !lacksWholeClaims(running.record.copy)));
  const isDeclared = isDeclaredLoss(running.record.copy, obs?.hub.drpc ?? {});
  if (!isSkipped && !isDeclared && state.lossAcceptedFor !== running.record.generation) return;
  const record = { ...running.record, loss: 'Accepted' as const };
  state.running = { ...running, record };
  await recordPlacementAnnotations(placement, { [RECORDED_ANNOTATIONS.plan]: JSON.stringify(record) });
}

function describeRequest(request: PlacementResolveRequest): string {
  if (request.verb === 'abandon')
    return `abandon ${request.what}${request.acceptsLoss === true ? ', and accept the loss' : ''}`;
  if (request.verb === 'acceptLoss')
    return `accept the loss of claims in the move of generation ${request.generation}`;
  return `${request.verb} ${request.step} of plan ${request.plan}`;
}

/** Returns why the request cannot be executed now, or undefined if it can. */
export const validatePlacementManualRequest = (
  placement: PlacementContext,
  request: PlacementResolveRequest,
): string | undefined =>
  findStateRefusal(placement.state, request, placement.effects.retiring() !== undefined) ??
  findLastCopyRefusal(placement, request);

function findStateRefusal(
  state: PlacementState,
  request: PlacementResolveRequest,
  isDeleting: boolean,
): string | undefined {
  const { running, paused, clusters } = state;
  const name = running === undefined ? undefined : stepNameOf(running);
  if (request.verb === 'abandon') {
    if (request.what === 'plan') {
      if (!isDeleting) return 'a plan can be abandoned only while its DRPlacementControl is being deleted';
      return running === undefined ? 'no plan is running' : undefined;
    }
    if (clusters?.includes(request.what) !== true)
      return `"${request.what}" is not one of the placement's clusters: ${clusters?.join(', ') ?? 'none known'}`;
    if (running?.record.loss === 'Pending' && running.record.target !== request.what)
      return `${request.what} has data that ${running.record.target} lacks; to give it up, first repeat the failover to ${running.record.target} with --accept-loss`;
    return isDeleting || isCleaningUp(state, request.what)
      ? undefined
      : `${request.what} can be abandoned only during its cleanup or while the placement is being deleted`;
  }
  if (request.verb === 'acceptLoss')
    return request.generation > state.handled || request.generation === running?.record.generation
      ? undefined
      : `no move of generation ${request.generation} is running or waiting`;
  const { verb, plan, step } = request;
  if (step === 'pause') {
    if (paused === undefined || plan !== state.plan) return `plan ${plan} is not paused`;
    return verb === 'skip' ? 'a pause cannot be skipped: use retry' : undefined;
  }
  if (verb === 'skip' && isSkipAdvised(state, plan, step)) return undefined;
  if (running === undefined || name === undefined || running.record.plan !== plan || name !== step)
    return `plan ${plan} is not at step ${step}; ${running === undefined ? 'no plan is running' : `plan ${running.record.plan} is at ${name ?? 'its end'}`}`;
  if (verb === 'skip' && outlineOf(name).runsFinalSync && running.record.volSync === true)
    return 'R4 cannot be skipped, because only the final sync sends the last writes to VolSync claims; to accept their loss, request a Failover';
  return verb === 'retry' || placementStepOf(name).skippable === true
    ? undefined
    : `${step} cannot be skipped`;
}

/** Abandoning a cluster gives up no data on its peer, and no only whole copy, unless the request accepts that (P12.8). */
function findLastCopyRefusal(
  placement: PlacementContext,
  request: PlacementResolveRequest,
): string | undefined {
  if (request.verb !== 'abandon' || request.acceptsLoss === true) return undefined;
  const { state, effects, name } = placement;
  const { what } = request;
  const record = state.running?.record;
  // The plans of release 0.4.0 record no pending loss.
  const isOnlyWholeCopy =
    state.stuck?.reason === 'SourceStillPrimary' && record?.home === what && record.loss === undefined;
  if (!isOnlyWholeCopy && !releasesLastCopy(placement, what)) return undefined;
  if (!effects.isPatched('placement-guards-last-copy')) return undefined;
  const stake = isOnlyWholeCopy
    ? `${what} has the only whole copy, which is overwritten when it responds; to keep it, fail back`
    : `${what} is the primary, so the deletion would remove the last copy from its peer; to keep it, fail over`;
  return `${stake}. To give it up, run \`drover placement abandon ${name.name} ${what} --accept-loss -n ${name.namespace}\`, which sets the annotation to "${formatAbandonWithLoss(what)}"`;
}

/** Whether the step waits for a reason that the user may overrule, although it cannot be skipped otherwise. */
function isSkipAdvised(state: PlacementState, plan: number, step: string): boolean {
  const { stuck, volSync, heldCopy, observed, handled } = state;
  const isHeld = (held: { generation: number } | undefined): boolean =>
    plan === state.plan && held?.generation === observed && observed > handled;
  if (step === REQUEST_GATES.failover) return isHeld(volSync?.held) || isHeld(heldCopy);
  if (step === REQUEST_GATES.relocate && isHeld(heldCopy)) return true;
  return isOverrulable(stuck?.reason) && stuck?.step === step && stuck.plan === plan;
}

/** D2 may be skipped only if the S3 stores hold no data for the application. */
async function storeRefusal(
  { effects }: PlacementContext,
  request: PlacementResolveRequest,
): Promise<string | undefined> {
  if (request.verb !== 'skip' || !outlineOf(request.step).createsPrimary) return undefined;
  const store = await effects.store('query the S3 stores');
  return store.kind === 'None'
    ? undefined
    : 'D2 can be skipped only if the S3 stores hold no data for this application';
}

function isCleaningUp({ running }: PlacementState, cluster: string): boolean {
  if (running === undefined) return false;
  const name = stepNameOf(running);
  return outlineOf(name).cleansOldPrimary !== undefined && clusterForRole(running, 'old') === cluster;
}

function retryOrSkip(
  placement: PlacementContext,
  { verb, step }: Extract<PlacementResolveRequest, { verb: 'retry' | 'skip' }>,
): void {
  const { state, effects } = placement;
  const { running, paused, stuck } = state;
  if (verb === 'skip' && stuck?.claims !== undefined && stuck.step === step) {
    skipClaims(state, running?.record.generation ?? state.observed, stuck.claims);
    clearWait(placement);
    return;
  }
  if (step === 'pause') {
    if (paused !== undefined) state.paused = { ...paused, word: true };
    placement.mustAdopt = true;
    return;
  }
  const isGate = step === REQUEST_GATES.failover || step === REQUEST_GATES.relocate;
  const isForClaims = step === REQUEST_GATES.relocate && stuck?.reason === 'NoClaimsProtected';
  if (isGate && state.heldCopy?.generation === state.observed && !isForClaims) {
    state.heldCopy.isSkipped = true;
    if (step === REQUEST_GATES.relocate) return;
  }
  if (step === REQUEST_GATES.failover) {
    if (state.volSync?.held !== undefined) state.volSync.held.isSkipped = true;
    return;
  }
  // R1 is the gate of a request, so there is no plan yet.
  if (step === REQUEST_GATES.relocate) state.relocatesWithoutClaims = state.observed;
  if (running === undefined) return;
  const now = effects.now();
  if (verb === 'skip') state.running = { ...running, skipped: [...running.skipped, step], since: now };
  else {
    const again = running.part === 'proof' ? { part: 'write' as const, write: 0 } : {};
    state.running = { ...running, ...again, since: now };
  }
  clearWait(placement);
}

async function abandon(placement: PlacementContext, what: string): Promise<void> {
  const { state, effects } = placement;
  const { running } = state;
  if (what === 'plan') {
    if (running !== undefined)
      await abandonPlan(placement, `plan ${running.record.plan} was abandoned in its current state`);
    return;
  }
  if (effects.retiring() !== undefined && !state.abandoned.includes(what)) state.abandoned.push(what);
  if (!isCleaningUp(state, what)) return;
  // A failback that waits for the cluster has made its manifest primary again.
  const isSpare =
    state.written[what]?.replicationState === 'primary' &&
    (running?.record.copy?.kind !== 'Incomplete' || effects.isPatched('placement-holds-known-loss'));
  // Without this manifest, the cluster would stay primary if it returned.
  if (
    state.stuck?.reason === 'SourceStillPrimary' ||
    (isSpare && effects.isPatched('placement-demotes-abandoned'))
  )
    await writePlacementObject(
      placement,
      { kind: 'vrg', cluster: what, want: FAILOVER_SECONDARY },
      `demote ${what}`,
    );
  state.abandonedInCleanup = { plan: state.plan, cluster: what };
  if (effects.isPatched('placement-spares-detached')) state.abandonedInCleanup.mayBeDetached = true;
  await abandonPlan(placement, `${what} was abandoned; it will be cleaned up if it reconnects`);
  await withdrawMoveTo(placement, what);
}

async function abandonPlan(placement: PlacementContext, message: string): Promise<void> {
  const { state } = placement;
  const { running } = state;
  if (running === undefined) return;
  archivePlan(placement, running, 'Abandoned');
  state.last = { ...running.record, done: 'Abandoned' };
  delete state.running;
  clearWait(placement);
  queuePlacementEvent(placement, warningEvent('Abandoned'), 'DRPCAbandoned', message);
  await recordPlacementAnnotations(placement, { [RECORDED_ANNOTATIONS.plan]: JSON.stringify(state.last) });
}
