/**
 * The routes under `/ops/v1/<operation>/…` (T7.1, T7.3, T8.2, T8.4, T8.6). The protocol is defined in
 * `api/terraform/operation/operation.ts`.
 */
import { MAX_PLANS, MAX_RESULT_BYTES, MAX_STATE_BYTES } from '../../../../api/terraform/bounds.js';
import { describeUnsupportedOptions } from '../../../../api/terraform/engine/options.js';
import {
  OPERATIONS_PATH,
  type KillOrder,
  type Operation,
  type PreparedOperation,
} from '../../../../api/terraform/operation/operation.js';
import type { OperationResult } from '../../../../api/terraform/operation/result.js';
import {
  LOG_STREAMS,
  PLAN_ARTIFACTS,
  operationId,
  parseOperationId,
} from '../../../../api/terraform/operation/terms.js';
import type { RunPin } from '../../../../api/terraform/run-pin.js';
import type { OperationRow } from '../../store/rows.js';
import { mintServerToken } from '../../../../runtime/terraform/server-tokens.js';
import { parseArtefactName, readArtefact, storeArtefact } from '../artefacts.js';
import { requirePurpose, requireOperationToken, requireWorker, type ServerCaller } from '../auth/callers.js';
import { resolveJobPodCaller } from '../auth/pods.js';
import { createLogReviewer, requireLogReader } from '../auth/users.js';
import type { ServerContext } from '../context.js';
import { streamBody, readJsonBody, createDigestVerifier } from '../http/bodies.js';
import { RequestRefused } from '../http/refusal.js';
import { jsonResponse, type RouteResponse, type Route, type RouteRequest } from '../http/route.js';
import { storeMaskedPlanText } from '../review/plan-text.js';
import { findStoredPlan, buildOperationSpec, readPinnedRun, type PinnedRun } from '../runs/plans.js';
import { storeCompleteState } from '../state-reading.js';
import { mandatoryTaskGates } from '../tasks/pinned-tasks.js';
import {
  beginBody,
  controlBody,
  finalStateBody,
  prepareBody,
  resultBody,
  revokeBody,
  syncBody,
} from './bodies.js';
import { parseIntegerParam, longPoll, parseWaitMs } from '../long-poll.js';
import { operationRecordOf, toStateAnswer, toOperationView } from './views.js';

const MAX_SMALL_BYTES = 64 * 1024;
/** One megabyte of text can take six when escaped as JSON. */
const MAX_SYNC_BODY_BYTES = 8 * 1024 ** 2;

/** A request about an operation. */
interface OperationRequest extends RouteRequest {
  id: string;
  run: string;
  kind: 'plan' | 'apply';
  /** The plan's sequence number within the run. */
  n?: number;
}

/** An operation request together with its pinned run. */
interface OperationRunRequest extends OperationRequest, PinnedRun {}

export function operationRoutes(context: ServerContext): Route[] {
  const { store } = context;
  const { operations } = store;

  /** Builds a route that does not load the run. Use it for requests that accept only the operation's token. */
  const routeWithoutRun = (
    method: string,
    path: string,
    handle: (call: OperationRequest) => Promise<RouteResponse>,
  ): Route => ({
    method,
    name: `operation ${method} ${path.replace(/\/.*/, '')}`.trim(),
    pattern: new RegExp(`^${OPERATIONS_PATH}/([^/]+)${path === '' ? '' : `/${path}`}$`),
    async handle(request) {
      const [id = '', ...parts] = request.parts;
      const parsed = parseOperationId(id);
      if (parsed === undefined)
        throw new RequestRefused('UnknownOperation', `${JSON.stringify(id)} is not a valid operation ID`);
      // For a Kubernetes token, check whether it belongs to a pod of the operation's Job.
      const caller =
        request.caller.purpose === 'person'
          ? await resolveJobPodCaller(
              request.caller,
              { id, pin: (await readPinnedRun(store, parsed.run)).pin },
              context.reviewPod,
            )
          : request.caller;
      return handle({ ...request, ...parsed, caller, parts, id });
    },
  });
  const route = (
    method: string,
    path: string,
    handle: (call: OperationRunRequest) => Promise<RouteResponse>,
  ): Route =>
    routeWithoutRun(method, path, async (call) =>
      handle({ ...call, ...(await readPinnedRun(store, call.run)) }),
    );

  return [
    route('POST', 'prepare', (call) => prepare(context, call)),
    route('GET', '', async ({ id, caller, pin, isOver, query, signal }) => {
      requireBridgeOperationOrWorker(caller, id, pin);
      const after = parseIntegerParam(query, 'after', -1, Number.MAX_SAFE_INTEGER);
      const state = await longPoll(
        store,
        { id, waitMs: parseWaitMs(query), signal },
        { read: () => operations.operation(id), hasChanged: ({ revision }) => revision > after },
      );
      return jsonResponse({ ...toOperationView(state), ...(isOver && { isRunOver: true }) });
    }),
    routeWithoutRun('POST', 'begin', (call) => begin(context, call)),
    routeWithoutRun('POST', 'sync', async ({ id, caller, request }) => {
      requireOperationToken(caller, id);
      return jsonResponse(
        await operations.sync(
          id,
          await readJsonBody(request, { schema: syncBody, maxBytes: MAX_SYNC_BODY_BYTES }),
        ),
      );
    }),
    route('GET', 'state', async ({ id, caller, pin, workspace }) => {
      requireOperationOrWorker(caller, id, pin);
      const newest = await store.versions.newest(workspace);
      if (newest === undefined) return { kind: 'nothing' };
      const { digest, bytes } = newest.content;
      return { kind: 'bytes', source: store.versions.read(workspace, newest), digest, bytes };
    }),
    route('PUT', 'state', async ({ id, caller, pin, workspace, request }) => {
      requireOperationOrWorker(caller, id, pin);
      const accept = createDigestVerifier(request);
      const state = await storeCompleteState(
        store.contents,
        workspace,
        streamBody(request, MAX_STATE_BYTES),
        accept,
      );
      return jsonResponse(toStateAnswer(await store.versions.addTemp(workspace, id, state)));
    }),
    route('POST', 'state', async ({ id, caller, pin, workspace, request }) => {
      requireOperationOrWorker(caller, id, pin);
      const { digest } = await readJsonBody(request, { schema: finalStateBody, maxBytes: MAX_SMALL_BYTES });
      return jsonResponse(toStateAnswer(await store.versions.makeFinal(workspace, id, digest)));
    }),
    route('GET', 'artefact/([^/]+)', ({ id, run, caller, pin, workspace, parts }) => {
      requireOperationOrWorker(caller, id, pin);
      return readArtefact(store, { run, workspace, name: parseArtefactName(parts[0] ?? '') });
    }),
    route('PUT', 'artefact/([^/]+)', (call) => putArtefact(context, call)),
    route('PUT', 'result', (call) => putResult(context, call)),
    route('POST', 'revoke', (call) => revoke(context, call)),
    route('POST', 'control', async ({ id, caller, request }) => {
      requirePurpose(caller, 'bridge');
      const order = await readJsonBody(request, { schema: controlBody, maxBytes: MAX_SMALL_BYTES });
      const state = await operations.control(
        id,
        order.kind === 'kill' ? { kill: toKillOrder(order) } : { interrupt: order.order },
      );
      return jsonResponse({ record: operationRecordOf(state) });
    }),
    route('GET', 'log/([^/]+)', (call) => readLog(context, call)),
  ];
}

const requireOperationOrWorker = (caller: ServerCaller, id: string, pin: RunPin): void =>
  caller.purpose === 'operation' ? requireOperationToken(caller, id) : requireWorker(caller, pin);

const requireBridgeOperationOrWorker = (caller: ServerCaller, id: string, pin: RunPin): void =>
  caller.purpose === 'bridge' ? undefined : requireOperationOrWorker(caller, id, pin);

const toKillOrder = ({ reason, afterMs }: KillOrder): KillOrder => ({
  reason,
  ...(afterMs !== undefined && { afterMs }),
});

const gatesBefore = (pin: RunPin, kind: Operation['kind']) =>
  mandatoryTaskGates(pin, [kind === 'apply' ? 'pre_apply' : 'pre_plan']);

/** Creates an operation from the run's pin and stored artifacts, and issues its token. */
async function prepare({ store, keyring }: ServerContext, call: OperationRunRequest): Promise<RouteResponse> {
  const { id, run, kind, caller, pin, isOver, request } = call;
  requireWorker(caller, pin);
  const { executionMode, hostId } = await readJsonBody(request, {
    schema: prepareBody,
    maxBytes: MAX_SMALL_BYTES,
  });
  if (executionMode !== pin.executionMode)
    throw new RequestRefused(
      'Forbidden',
      `the run is pinned to mode ${pin.executionMode}, not ${executionMode}`,
    );
  // Anyone with access to Temporal can send the start activity to any task queue, including the workers' queue.
  if (executionMode === 'agent' && caller.purpose !== 'pool')
    throw new RequestRefused('Forbidden', `the run is pinned to pool ${pin.agentPool}`);
  if (isOver) throw new RequestRefused('Ended', `run ${run} has ended`);
  const known = await store.operations.ofRun(run);
  const isNew = !known.some((each) => each.id === id);
  const open = known.find((each) => each.id !== id && ['prepared', 'started'].includes(each.record.state));
  if (isNew && open !== undefined)
    throw new RequestRefused(
      'Begun',
      `operation ${open.id} of the run is ${open.record.state}; end it first`,
    );
  if (isNew && call.n !== undefined) checkReplanAllowed(known, run, call.n);
  // A repeated plan replaces the artifacts of the one that was lost.
  if (isNew && kind === 'plan') await store.runs.discard(run, PLAN_ARTIFACTS);
  const spec = isNew ? await buildOperationSpec(store, { id, run, kind }) : undefined;
  if (isNew) await store.operations.checkPreconditions({ id, run, kind }, gatesBefore(pin, kind));
  const state = await store.operations.prepare({ id, run, kind, spec, hostId });
  const answer: PreparedOperation = {
    operation: state.operation.spec as Operation,
    record: operationRecordOf(state),
    ...(executionMode !== 'k8s' && { token: await mintServerToken(keyring, { purpose: 'operation', id }) }),
  };
  return jsonResponse(answer);
}

/**
 * A run plans once. The plan is repeated at most twice, and only if the previous plan's runner was lost or died before
 * it started (T7.4).
 * @throws RequestRefused `Ended`
 */
function checkReplanAllowed(known: readonly OperationRow[], run: string, n: number): void {
  if (n > MAX_PLANS)
    throw new RequestRefused(
      'Ended',
      `a run can have at most ${MAX_PLANS} plans, but plan ${n} was requested`,
    );
  if (n === 1) return;
  const id = operationId(run, { kind: 'plan', n: n - 1 });
  const state = known.find((each) => each.id === id)?.record.state;
  if (state === 'lost' || state === 'revoked') return;
  throw new RequestRefused(
    'Ended',
    `plan ${n} is allowed only after plan ${n - 1} was lost, but that plan ${state === undefined ? 'was never created' : `is ${state}`}`,
  );
}

/**
 * The fence. The preceding run tasks must have passed, and an apply's permit must match the plan that is currently
 * stored.
 */
async function begin(
  { store }: ServerContext,
  { id, run, kind, caller, request }: OperationRequest,
): Promise<RouteResponse> {
  requireOperationToken(caller, id);
  const { nonce, runner, engine, options, lineage, serial } = await readJsonBody(request, {
    schema: beginBody,
    maxBytes: MAX_SMALL_BYTES,
  });
  const made = kind === 'apply' ? await findStoredPlan(store, run) : undefined;
  // A different engine binary than the plan's is treated as a different plan.
  const isOther = made !== undefined && made.engine.digest !== engine.digest;
  const { pin } = await readPinnedRun(store, run);
  const unsupported = describeUnsupportedOptions(pin.options, options);
  if (unsupported !== undefined) throw new RequestRefused('BadRequest', unsupported);
  const gates = gatesBefore(pin, kind);
  const state = await store.operations.begin(id, {
    nonce,
    runner,
    lineage,
    serial,
    gates,
    ...(made !== undefined && !isOther && { planDigest: made.digest }),
  });
  return jsonResponse({ record: operationRecordOf(state) });
}

/** A plan may write artifacts only while it is running. A later write comes from an abandoned runner. */
async function putArtefact({ store }: ServerContext, call: OperationRunRequest): Promise<RouteResponse> {
  const { id, run, kind, caller, pin, workspace, parts, request } = call;
  requireOperationOrWorker(caller, id, pin);
  if (kind !== 'plan') throw new RequestRefused('Forbidden', 'an apply cannot write artifacts');
  const { record } = (await store.operations.operation(id)).operation;
  if (record.state !== 'started')
    throw new RequestRefused(
      record.state === 'revoked' ? 'Revoked' : 'Ended',
      `operation ${id} is ${record.state}`,
    );
  const name = parseArtefactName(parts[0] ?? '', PLAN_ARTIFACTS);
  if (name === 'planText') return jsonResponse(await storeMaskedPlanText(store, { run, workspace, request }));
  return jsonResponse(await storeArtefact(store, { run, workspace, name, request }));
}

async function putResult(
  { store }: ServerContext,
  { id, kind, caller, pin, request }: OperationRunRequest,
): Promise<RouteResponse> {
  requireOperationOrWorker(caller, id, pin);
  const result = await readJsonBody(request, { schema: resultBody, maxBytes: MAX_RESULT_BYTES });
  checkResultMatches(result, id, kind);
  const hasBegun = result.end.kind !== 'refused';
  const state = await store.operations.end(id, { runner: result.runner, result, hasBegun });
  return jsonResponse({ record: operationRecordOf(state) });
}

function checkResultMatches(result: OperationResult, id: string, kind: string): void {
  if (result.operation !== id || result.kind !== kind)
    throw new RequestRefused(
      'BadRequest',
      `the result belongs to ${result.kind} ${result.operation}, not to ${kind} ${id}`,
    );
}

async function revoke(
  { store }: ServerContext,
  { id, kind, caller, pin, request }: OperationRunRequest,
): Promise<RouteResponse> {
  requireBridgeOperationOrWorker(caller, id, pin);
  const order = await readJsonBody(request, { schema: revokeBody, maxBytes: MAX_RESULT_BYTES });
  if (order.kind === 'revoke')
    return jsonResponse({ record: operationRecordOf(await store.operations.revoke(id, order.reason)) });
  const { proof, found } = order;
  if (found !== undefined) checkResultMatches(found, id, kind);
  // A release is a user's manual request, and only the bridge reads it from the live object.
  if (proof.kind === 'released') requirePurpose(caller, 'bridge');
  const release = proof.kind === 'released' ? { release: { reason: proof.reason } } : {};
  const state = await store.operations.lose(id, { proof, ...(found !== undefined && { found }), ...release });
  return jsonResponse({ record: operationRecordOf(state) });
}

async function readLog(context: ServerContext, call: OperationRunRequest): Promise<RouteResponse> {
  const { store } = context;
  const { id, caller, pin, parts, query } = call;
  if (caller.purpose === 'person') await requireLogReader(createLogReviewer(context), caller, pin);
  else requireBridgeOperationOrWorker(caller, id, pin);
  const stream = LOG_STREAMS.find((each) => each === parts[0]);
  if (stream === undefined)
    throw new RequestRefused('BadRequest', `the valid streams are ${LOG_STREAMS.join(' and ')}`);
  const offset = Number(query.get('offset') ?? 0);
  if (!Number.isSafeInteger(offset) || offset < 0)
    throw new RequestRefused('BadRequest', 'offset must be a number of bytes');
  await store.operations.operation(id);
  return {
    kind: 'bytes',
    source: store.operations.log(id, stream, offset),
    type: 'text/plain; charset=utf-8',
  };
}
