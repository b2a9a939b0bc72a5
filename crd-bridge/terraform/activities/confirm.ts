/**
 * Validates manual requests on a run against the admission record, which is read live, and against the server's data.
 * Also performs the steps that only the bridge may take: permit, interrupt, kill, release and override (T1.8, T2.6).
 */
import { formatDuration } from '../../../api/core/duration.js';
import type { Refusal } from '../../../api/core/refusal.js';
import { operationId, parseOperationId } from '../../../api/terraform/operation-terms.js';
import { readIacRequest } from '../../../api/terraform/requests.js';
import type { IacRequest } from '../../../api/terraform/requests.js';
import { doubtedCreations } from '../../../api/terraform/plan-facts.js';
import type { RunPin, StoredPlan } from '../../../api/terraform/run-pin.js';
import type { TaskStageName } from '../../../api/terraform/run-task.js';
import { ServerRefused } from '../../../components/terraform/shared/server-requests.js';
import type { ConfirmedRequest, RequestContext } from '../../../workflows/terraform/contract-bridge.js';
import type { RequestRecord } from '../../core/requests.js';
import { wentBack } from '../kinds/workspace-look.js';
import { RUN_REQUESTS } from '../review/run-requests.js';
import { liveRun, liveWorkspace } from '../start/find-workspace.js';
import { NO_SERVER } from '../types.js';
import type { CachedRun, IacDeps } from '../types.js';
import type { IacServer } from '../server.js';
import { acksFor, approvalsOf, changedSince, judgeAnswer } from './approvals.js';
import type { PendingPlan } from './approvals.js';
import { appliesAlone } from './pin-summary.js';
import { refused } from './pin.js';
import { keepUnverified, readRunRequests } from './run-requests.js';

/** The inputs for handling one request. */
interface Asked {
  deps: IacDeps;
  server: IacServer;
  run: CachedRun;
  context: RequestContext;
  record: RequestRecord;
  requests: readonly RequestRecord[];
}

/**
 * Validates a request and performs the bridge's part of it.
 *
 * @param request.context the run's progress as reported by its workflow; absent if the workflow has closed
 */
export async function confirmRequest(
  deps: IacDeps,
  run: CachedRun | undefined,
  asked: { id: string; context?: RequestContext },
): Promise<ConfirmedRequest> {
  const answer = await confirm(deps, run, asked);
  if (run !== undefined) tell(deps, run, asked.id, answer);
  return answer;
}

async function confirm(
  deps: IacDeps,
  run: CachedRun | undefined,
  { id, context }: { id: string; context?: RequestContext },
): Promise<ConfirmedRequest> {
  const { server } = deps;
  const live = run === undefined ? undefined : await liveRun(deps, run);
  if (live === undefined) return refused({ reason: 'RunGone', message: 'the run was deleted' });
  if (server === undefined) return refused(NO_SERVER);
  const found = (await readRunRequests(deps, live.metadata)).requests;
  const asked = found.find((each) => each.id === id);
  if (asked === undefined) return refused(unverified(id));
  const of = { cache: deps.caches.runs, object: live, rules: RUN_REQUESTS };
  const record = await keepUnverified(deps, of, asked);
  const requests = found.map((each) => (each.id === id ? record : each));
  const read = readIacRequest(record.verb, record.text);
  if (read.kind === 'bad') return refused({ reason: 'BadRequest', message: read.message });
  if (context === undefined && !ALONE.includes(record.verb)) return refused(RUN_CLOSED);
  const judged = {
    deps,
    server,
    run: live,
    context: context ?? contextAlone(live, requests),
    record,
    requests,
  };
  try {
    return await carryOut(judged, read.request);
  } catch (error) {
    // Report the server's rejection to the requester, because a retry would be rejected too.
    if (error instanceof ServerRefused) return refused({ reason: error.reason, message: error.message });
    throw error;
  }
}

/** The verbs that are allowed on a run whose workflow has closed. */
const ALONE: readonly string[] = ['cancel', 'kill', 'release'];
const RUN_CLOSED: Refusal = {
  reason: 'RunClosed',
  message:
    "the run's workflow has closed, so the run can only be interrupted, killed or released; create a new run",
};

/**
 * Builds the context for a run whose workflow has closed (T16.3). Its apply may still be running on an unreachable
 * host. A user must interrupt it, kill it or declare it dead, and then the workspace settles the run.
 */
function contextAlone({ metadata, status }: CachedRun, requests: readonly RequestRecord[]): RequestContext {
  const interrupted = requests.find(({ verb, text }) => verb === 'cancel' && text.includes('interrupt'));
  const operation = {
    id: operationId(metadata.uid ?? '', { kind: 'apply' }),
    ...(interrupted !== undefined && { interruptedAt: interrupted.at }),
  };
  const { phase = 'running', stage = 'applying' } = status ?? {};
  return { phase, stage, operation };
}

const unverified = (id: string): Refusal => ({
  reason: 'Unverified',
  message: `request "${id}" is not recorded on the run; submit requests by annotating the run, with the admission webhook enabled`,
});

function carryOut(asked: Asked, request: IacRequest): Promise<ConfirmedRequest> {
  switch (request.verb) {
    case 'approve':
    case 'reject':
      return answer(asked, request);
    case 'override':
      return override(asked, request);
    case 'trigger':
      return trigger(asked, request);
    case 'cancel':
      return cancel(asked, request);
    case 'kill':
      return kill(asked, request.reason);
    case 'release':
      return release(asked, request.reason);
    case 'resolve':
      return Promise.resolve(
        refused({ reason: 'BadRequest', message: 'resolve applies only to workspaces' }),
      );
  }
}

async function answer(
  { deps, server, run, context, record, requests }: Asked,
  request: Extract<IacRequest, { verb: 'approve' | 'reject' }>,
): Promise<ConfirmedRequest> {
  const { uid = '' } = run.metadata;
  const pin = await server.pinOf(uid);
  const made = await server.planOf(uid);
  const planDigest = made?.planDigest ?? '';
  const permit = await server.permitOf(uid);
  const plan = await pendingPlan(deps, pin, {
    made,
    phase: context.phase,
    inDoubt: context.inDoubtCreated ?? [],
  });
  const { user, at } = record;
  const refusal = judgeAnswer(request, record, plan);
  if (refusal !== undefined) return refused(refusal);
  const { verb, comment } = request;
  if (verb === 'approve' && pin !== undefined) {
    const back = await storeWentBack(deps, server, pin);
    if (back !== undefined) return refused(back);
  }
  const said = { ...({ kind: 'answer', user, at } as const), ...(comment !== undefined && { comment }) };
  if (verb === 'reject') return { ...said, answer: 'reject', permitted: permit !== undefined };
  const approvals = approvalsOf(requests, plan);
  // Reaching the quorum is sufficient, even if it comes from this user's earlier approval, which became valid because
  // its ack is no longer required.
  if (approvals.length < (pin?.specs?.workspace.approval?.quorum ?? 1)) {
    // A retry after a lost response is the same approval.
    return approvals.some((each) => each.id === record.id)
      ? { ...said, answer: 'approve', permitted: false }
      : refused({ reason: 'AlreadyAnswered', message: `${user} has already approved this plan` });
  }
  const given = await server.permit(uid, { planDigest, answers: approvals });
  return { ...said, answer: 'approve', permitted: given.planDigest === planDigest };
}

/**
 * Never permit a plan when the store has an older state than was last observed, because it would repeat completed work
 * (T9.5).
 */
async function storeWentBack(deps: IacDeps, server: IacServer, pin: RunPin): Promise<Refusal | undefined> {
  const workspace = await liveWorkspace(deps, pin.namespace, pin.workspaceName);
  if (workspace === undefined || workspace.metadata.uid !== pin.workspace) return undefined;
  return wentBack(workspace.status, await server.slot(pin.workspace));
}

/**
 * Loads a run's plan and the acknowledgments that an approval must include.
 *
 * @param of.inDoubt the addresses that the run knows to be in doubt; those in the workspace's current status always
 *   count too
 */
export async function pendingPlan(
  deps: Pick<IacDeps, 'kube'>,
  pin: RunPin | undefined,
  { made, phase, inDoubt }: { made: StoredPlan | undefined; phase: string; inDoubt: readonly string[] },
): Promise<PendingPlan> {
  const pinned = pin?.specs?.workspace;
  const now = pin === undefined ? undefined : await liveWorkspace(deps, pin.namespace, pin.workspaceName);
  const isSame = now !== undefined && now.metadata.uid === pin?.workspace;
  const changed = pinned === undefined || !isSame ? ['uid'] : changedSince(pinned, now.spec);
  const doubted = (now?.status?.inDoubt ?? []).map(({ address }) => address);
  const created = made === undefined ? [] : doubtedCreations(made.plan, doubted);
  return {
    phase,
    planDigest: made?.planDigest ?? '',
    approval: pinned?.approval,
    requester: pin?.about?.requester ?? '',
    acks: acksFor({ changed, inDoubt: [...new Set([...inDoubt, ...created])] }),
  };
}

/** Issues the apply permit for a workspace with autoApply (T6.6). */
export async function autoPermit(
  deps: IacDeps,
  run: CachedRun | undefined,
  { inDoubtCreated }: { inDoubtCreated: readonly string[] },
): Promise<{ kind: 'permitted' } | { kind: 'waits'; reason: string; message: string }> {
  const waits = ({ reason, message }: Refusal) => ({ kind: 'waits', reason, message }) as const;
  const { server } = deps;
  if (server === undefined) return waits(NO_SERVER);
  const live = run === undefined ? undefined : await liveRun(deps, run);
  if (live === undefined || live.metadata.deletionTimestamp !== undefined)
    return waits({ reason: 'RunGone', message: 'the run was deleted' });
  const { uid = '' } = live.metadata;
  const pin = await server.pinOf(uid);
  const made = await server.planOf(uid);
  if (pin === undefined || made === undefined)
    return waits({ reason: 'NotStored', message: 'the run has no plan' });
  if (!appliesAlone(pin))
    return waits({ reason: 'ApprovalPending', message: 'the plan is waiting for approval' });
  const { acks } = await pendingPlan(deps, pin, { made, phase: 'apply_pending', inDoubt: inDoubtCreated });
  const back = await storeWentBack(deps, server, pin);
  if (back !== undefined) return waits(back);
  const [ack] = acks;
  if (ack !== undefined) return waits({ reason: 'Acknowledge', message: ack.why });
  const { planDigest } = made;
  const given = await server.permit(uid, { planDigest, answers: [] });
  return given.planDigest === planDigest
    ? { kind: 'permitted' }
    : waits({ reason: 'PlanDigestMismatch', message: 'a different plan of this run was already permitted' });
}

async function override(
  { server, run, context, record }: Asked,
  { task, comment }: Extract<IacRequest, { verb: 'override' }>,
): Promise<ConfirmedRequest> {
  const { uid = '' } = run.metadata;
  const { user, at } = record;
  const allowed = context.overridable ?? [];
  const stage = /^(pre_plan|post_plan|pre_apply|post_apply)_run_tasks$/.exec(context.stage)?.[1];
  if (stage === undefined || !allowed.includes(task)) {
    return refused({
      reason: 'NotOverridable',
      message: `task "${task}" is not blocking the run; tasks that can be overridden: ${allowed.length === 0 ? 'none' : allowed.join(', ')}`,
    });
  }
  const pin = await server.pinOf(uid);
  if (pin?.about?.requester === user) {
    return refused({
      reason: 'RequesterMayNotOverride',
      message: `${user} requested this run; another user with the override verb must override task "${task}"`,
    });
  }
  await server.override(uid, stage as TaskStageName, task, { by: user, comment });
  return { kind: 'override', task, user, at, comment };
}

async function trigger(
  { server, run, record }: Asked,
  { name, isOn }: Extract<IacRequest, { verb: 'trigger' }>,
): Promise<ConfirmedRequest> {
  const pin = await server.pinOf(run.metadata.uid ?? '');
  const names = (pin?.specs?.triggers ?? []).map((each) => each.name);
  const { user, at } = record;
  if (names.includes(name)) return { kind: 'trigger', name, isOn, user, at };
  return refused({
    reason: 'UnknownTrigger',
    message: `the run has no trigger "${name}"; available triggers: ${names.length === 0 ? 'none' : names.join(', ')}`,
  });
}

/** Returns the run's operation in progress. An operation that belongs to another run is ignored. */
function operationOf({
  run,
  context,
}: Asked): { id: string; isApply: boolean; interruptedAt?: string } | undefined {
  const { id = '', interruptedAt } = context.operation ?? {};
  const parsed = parseOperationId(id);
  if (parsed === undefined || parsed.run !== run.metadata.uid) return undefined;
  return { id, isApply: parsed.kind === 'apply', ...(interruptedAt !== undefined && { interruptedAt }) };
}

async function cancel(
  asked: Asked,
  { interrupt }: Extract<IacRequest, { verb: 'cancel' }>,
): Promise<ConfirmedRequest> {
  const { server, record } = asked;
  const { user } = record;
  const operation = operationOf(asked);
  if (interrupt && operation?.isApply === true) {
    const reason = `interrupted by ${user}`;
    await server.control(operation.id, { kind: 'interrupt', order: { by: 'request', reason } });
  }
  return { kind: 'cancel', user, interrupt };
}

const nothingRuns: Refusal = {
  reason: 'NothingRuns',
  message: 'no engine is running for this run; to end the run, annotate it with cancel',
};

async function kill(asked: Asked, reason: string): Promise<ConfirmedRequest> {
  const { deps, server, record } = asked;
  const operation = operationOf(asked);
  if (operation === undefined) return refused(nothingRuns);
  const since = Date.parse(operation.interruptedAt ?? '');
  const left = Number.isNaN(since) ? undefined : since + deps.settings.killAfterMs - deps.now().getTime();
  if (left === undefined || left > 0) {
    const when = left === undefined ? 'interrupt it first' : `try again in ${Math.ceil(left / 1000)} s`;
    return refused({
      reason: 'InterruptFirst',
      message: `an engine cannot be killed until ${formatDuration(deps.settings.killAfterMs)} after its interrupt, so that it has time to save its state; ${when}`,
    });
  }
  await server.control(operation.id, {
    kind: 'kill',
    reason: `${record.user}: ${reason}`,
    afterMs: deps.settings.killAfterMs,
  });
  return { kind: 'kill', user: record.user, reason };
}

/** Accepts a user's statement that no engine is working on the operation anymore (T7.5). */
async function release(asked: Asked, reason: string): Promise<ConfirmedRequest> {
  const { server, record } = asked;
  const { user } = record;
  const operation = operationOf(asked);
  if (operation !== undefined) {
    await server.revoke(operation.id, { kind: 'lost', proof: { kind: 'released', by: user, reason } });
  }
  return { kind: 'release', user, reason };
}

function tell({ events }: IacDeps, run: CachedRun, id: string, answer: ConfirmedRequest): void {
  if (answer.kind === 'refused') {
    const { reason, message } = answer;
    events.record(run, { type: 'Warning', reason, action: 'Request', message, key: id });
    return;
  }
  const what = answer.kind === 'answer' ? answer.answer : answer.kind;
  const message = `${answer.user} requested ${what}`;
  events.record(run, { type: 'Normal', reason: 'Requested', action: 'Request', message, key: id });
}
