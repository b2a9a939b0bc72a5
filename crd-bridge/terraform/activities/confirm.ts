/**
 * Validates manual requests on a run against the admission record, which is read live, and against the server's data.
 * Also performs the steps that only the bridge may take: permit, interrupt, kill, release and override (T1.8, T2.6).
 */
import { formatDuration } from '../../../api/core/duration.js';
import type { Refusal } from '../../../api/core/refusal.js';
import { FAILURE_EVENT } from '../../../api/core/warning.js';
import { operationId, parseOperationId } from '../../../api/terraform/operation/terms.js';
import { parseIacRequest } from '../../../api/terraform/requests.js';
import type { IacRequest } from '../../../api/terraform/requests.js';
import type { TaskStageName } from '../../../api/terraform/run-task.js';
import { ServerRefused } from '../../../runtime/terraform/server-requests.js';
import type { ConfirmedRequest, RequestContext } from '../../../workflows/terraform/contract/bridge.js';
import type { RequestRecord } from '../../core/admission/requests.js';
import { RUN_REQUESTS } from '../review/run-requests.js';
import { getLiveTfRun } from '../start/find-workspace.js';
import { NO_SERVER } from '../types.js';
import type { CachedRun, IacDeps } from '../types.js';
import type { IacServer } from '../server.js';
import { collectValidApprovals, validatePlanReview } from './approvals.js';
import { toRefusedResult } from './pin.js';
import { recordUnverifiedRequest, readRunRequests } from './run-requests.js';
import { checkCanApply, loadPendingPlan } from './permit.js';
import { refOf } from '../../core/object-ref.js';

/** The inputs for handling one request. */
interface RequestScope {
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
export async function confirmRunRequest(
  deps: IacDeps,
  run: CachedRun | undefined,
  request: { id: string; context?: RequestContext },
): Promise<ConfirmedRequest> {
  const outcome = await confirm(deps, run, request);
  if (run !== undefined) recordRequestEvent(deps, run, request.id, outcome);
  return outcome;
}

async function confirm(
  deps: IacDeps,
  run: CachedRun | undefined,
  { id, context }: { id: string; context?: RequestContext },
): Promise<ConfirmedRequest> {
  const { server } = deps;
  const live = run === undefined ? undefined : await getLiveTfRun(deps, run);
  if (live === undefined) return toRefusedResult({ reason: 'RunGone', message: 'the run was deleted' });
  if (server === undefined) return toRefusedResult(NO_SERVER);
  const found = (await readRunRequests(deps, live.metadata)).requests;
  const requested = found.find((each) => each.id === id);
  if (requested === undefined) return toRefusedResult(unverifiedRefusal(id));
  const of = { cache: deps.caches.runs, object: live, rules: RUN_REQUESTS };
  const record = await recordUnverifiedRequest(deps, of, requested);
  const requests = found.map((each) => (each.id === id ? record : each));
  const read = parseIacRequest(record.verb, record.text);
  if (read.kind === 'bad') return toRefusedResult({ reason: 'BadRequest', message: read.message });
  if (context === undefined && !VERBS_WITHOUT_WORKFLOW.includes(record.verb))
    return toRefusedResult(RUN_CLOSED);
  const scope = {
    deps,
    server,
    run: live,
    context: context ?? buildContextWithoutWorkflow(live, requests),
    record,
    requests,
  };
  try {
    return await dispatchRequest(scope, read.request);
  } catch (error) {
    // Report the server's rejection to the requester, because a retry would be rejected too.
    if (error instanceof ServerRefused)
      return toRefusedResult({ reason: error.reason, message: error.message });
    throw error;
  }
}

/** The verbs that are allowed on a run whose workflow has closed. */
const VERBS_WITHOUT_WORKFLOW: readonly string[] = ['cancel', 'kill', 'release'];
const RUN_CLOSED: Refusal = {
  reason: 'RunClosed',
  message:
    "the run's workflow has closed, so the run can only be interrupted, killed or released; create a new run",
};

/**
 * Builds the context for a run whose workflow has closed (T16.3). Its apply may still be running on an unreachable
 * host. A user must interrupt it, kill it or declare it dead, and then the workspace settles the run.
 */
function buildContextWithoutWorkflow(
  { metadata, status }: CachedRun,
  requests: readonly RequestRecord[],
): RequestContext {
  const interrupted = requests.find(({ verb, text }) => verb === 'cancel' && text.includes('interrupt'));
  const operation = {
    id: operationId(metadata.uid ?? '', { kind: 'apply' }),
    ...(interrupted !== undefined && { interruptedAt: interrupted.at }),
  };
  const { phase = 'running', stage = 'applying' } = status ?? {};
  return { phase, stage, operation };
}

const unverifiedRefusal = (id: string): Refusal => ({
  reason: 'Unverified',
  message: `request "${id}" is not recorded on the run; submit requests by annotating the run, with the admission webhook enabled`,
});

function dispatchRequest(scope: RequestScope, request: IacRequest): Promise<ConfirmedRequest> {
  switch (request.verb) {
    case 'approve':
    case 'reject':
      return handleReview(scope, request);
    case 'override':
      return handleOverride(scope, request);
    case 'trigger':
      return handleTrigger(scope, request);
    case 'cancel':
      return handleCancel(scope, request);
    case 'kill':
      return handleKill(scope, request.reason).then(
        (outcome) => recordKill(scope, outcome),
        (error: unknown) => {
          if (error instanceof ServerRefused) return recordKill(scope, toRefusedResult(error));
          throw error;
        },
      );
    case 'release':
      return handleRelease(scope, request.reason);
    case 'resolve':
    case 'release-variables':
      return Promise.resolve(
        toRefusedResult({ reason: 'BadRequest', message: `${request.verb} applies only to workspaces` }),
      );
  }
}

async function handleReview(
  { deps, server, run, context, record, requests }: RequestScope,
  request: Extract<IacRequest, { verb: 'approve' | 'reject' }>,
): Promise<ConfirmedRequest> {
  const { uid = '' } = run.metadata;
  const pin = await server.pinOf(uid);
  const storedPlan = await server.planOf(uid);
  const planDigest = storedPlan?.planDigest ?? '';
  const permit = await server.permitOf(uid);
  const plan = await loadPendingPlan(deps, pin, {
    made: storedPlan,
    phase: context.phase,
    inDoubt: context.inDoubtCreated ?? [],
  });
  const { user, at } = record;
  const refusal = validatePlanReview(request, record, plan);
  if (refusal !== undefined) return toRefusedResult(refusal);
  const { verb, comment } = request;
  if (verb === 'approve' && pin !== undefined) {
    const obstacle = await checkCanApply(deps, server, pin);
    if (obstacle !== undefined) return toRefusedResult(obstacle);
  }
  const review = { ...({ kind: 'answer', user, at } as const), ...(comment !== undefined && { comment }) };
  if (verb === 'reject') return { ...review, answer: 'reject', permitted: permit !== undefined };
  const approvals = collectValidApprovals(requests, plan);
  // Reaching the quorum is sufficient, even if it comes from this user's earlier approval, which became valid because
  // its ack is no longer required.
  if (approvals.length < (pin?.specs?.workspace.approval?.quorum ?? 1)) {
    // A retry after a lost response is the same approval.
    return approvals.some((each) => each.id === record.id)
      ? { ...review, answer: 'approve', permitted: false }
      : toRefusedResult({ reason: 'AlreadyAnswered', message: `${user} has already approved this plan` });
  }
  const granted = await server.permit(uid, { planDigest, answers: approvals });
  return { ...review, answer: 'approve', permitted: granted.planDigest === planDigest };
}

async function handleOverride(
  { server, run, context, record }: RequestScope,
  { task, comment }: Extract<IacRequest, { verb: 'override' }>,
): Promise<ConfirmedRequest> {
  const { uid = '' } = run.metadata;
  const { user, at } = record;
  const allowed = context.overridable ?? [];
  const stage = /^(pre_plan|post_plan|pre_apply|post_apply)_run_tasks$/.exec(context.stage)?.[1];
  if (stage === undefined || !allowed.includes(task)) {
    return toRefusedResult({
      reason: 'NotOverridable',
      message: `task "${task}" is not blocking the run; tasks that can be overridden: ${allowed.length === 0 ? 'none' : allowed.join(', ')}`,
    });
  }
  const pin = await server.pinOf(uid);
  if (pin?.about?.requester === user) {
    return toRefusedResult({
      reason: 'RequesterMayNotOverride',
      message: `${user} requested this run; another user with the override verb must override task "${task}"`,
    });
  }
  await server.override(uid, stage as TaskStageName, task, { by: user, comment });
  return { kind: 'override', task, user, at, comment };
}

async function handleTrigger(
  { server, run, record }: RequestScope,
  { name, isOn }: Extract<IacRequest, { verb: 'trigger' }>,
): Promise<ConfirmedRequest> {
  const pin = await server.pinOf(run.metadata.uid ?? '');
  const names = (pin?.specs?.triggers ?? []).map((each) => each.name);
  const { user, at } = record;
  if (names.includes(name)) return { kind: 'trigger', name, isOn, user, at };
  return toRefusedResult({
    reason: 'UnknownTrigger',
    message: `the run has no trigger "${name}"; available triggers: ${names.length === 0 ? 'none' : names.join(', ')}`,
  });
}

/** Returns the run's operation in progress. An operation that belongs to another run is ignored. */
function currentOperation({
  run,
  context,
}: RequestScope): { id: string; isApply: boolean; interruptedAt?: string } | undefined {
  const { id = '', interruptedAt } = context.operation ?? {};
  const parsed = parseOperationId(id);
  if (parsed === undefined || parsed.run !== run.metadata.uid) return undefined;
  return { id, isApply: parsed.kind === 'apply', ...(interruptedAt !== undefined && { interruptedAt }) };
}

async function handleCancel(
  scope: RequestScope,
  { interrupt }: Extract<IacRequest, { verb: 'cancel' }>,
): Promise<ConfirmedRequest> {
  const { server, record } = scope;
  const { user } = record;
  const operation = currentOperation(scope);
  if (interrupt && operation?.isApply === true) {
    const reason = `interrupted by ${user}`;
    await server.control(operation.id, { kind: 'interrupt', order: { by: 'request', reason } });
  }
  return { kind: 'cancel', user, interrupt };
}

const NO_ENGINE_RUNNING: Refusal = {
  reason: 'NothingRuns',
  message: 'no engine is running for this run; to end the run, annotate it with cancel',
};

async function handleKill(scope: RequestScope, reason: string): Promise<ConfirmedRequest> {
  const { deps, server, record } = scope;
  const operation = currentOperation(scope);
  if (operation === undefined) return toRefusedResult(NO_ENGINE_RUNNING);
  const since = Date.parse(operation.interruptedAt ?? '');
  const remainingMs = Number.isNaN(since)
    ? undefined
    : since + deps.settings.killAfterMs - deps.now().getTime();
  if (remainingMs === undefined || remainingMs > 0) {
    const when =
      remainingMs === undefined ? 'interrupt it first' : `try again in ${Math.ceil(remainingMs / 1000)} s`;
    return toRefusedResult({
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

/** Admission cannot know whether a kill comes too soon, so `drover tf kill` waits for this record. */
async function recordKill(
  { deps, run, record }: RequestScope,
  outcome: ConfirmedRequest,
): Promise<ConfirmedRequest> {
  const refusal =
    outcome.kind === 'refused' ? `${outcome.reason}: ${outcome.message}`.slice(0, 1000) : undefined;
  const lastKill = { request: record.id, refusal };
  await deps.writer.status(deps.caches.runs, refOf(run), ({ status }) => ({ ...status, lastKill }), {
    live: true,
  });
  return outcome;
}

/** Accepts a user's statement that no engine is working on the operation anymore (T7.5). */
async function handleRelease(scope: RequestScope, reason: string): Promise<ConfirmedRequest> {
  const { server, record } = scope;
  const { user } = record;
  const operation = currentOperation(scope);
  if (operation !== undefined) {
    await server.revoke(operation.id, { kind: 'lost', proof: { kind: 'released', by: user, reason } });
  }
  return { kind: 'release', user, reason };
}

function recordRequestEvent(
  { events }: IacDeps,
  run: CachedRun,
  id: string,
  outcome: ConfirmedRequest,
): void {
  if (outcome.kind === 'refused') {
    const { reason, message } = outcome;
    events.record(run, { type: FAILURE_EVENT, reason, action: 'Request', message, key: id });
    return;
  }
  const what = outcome.kind === 'answer' ? outcome.answer : outcome.kind;
  const message = `${outcome.user} requested ${what}`;
  events.record(run, { type: 'Normal', reason: 'Requested', action: 'Request', message, key: id });
}
