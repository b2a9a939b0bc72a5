/**
 * The routes under `/ops/v1/<operation>/…` (T7.1, T7.3, T8.2, T8.4, T8.6). The protocol is defined in
 * `api/terraform/operation.ts`.
 */
import { MAX_PLANS, MAX_RESULT_BYTES, MAX_STATE_BYTES } from '../../../../api/terraform/bounds.js';
import {
  OPERATIONS_PATH,
  type KillOrder,
  type Operation,
  type PreparedOperation,
} from '../../../../api/terraform/operation.js';
import type { OperationResult } from '../../../../api/terraform/operation-result.js';
import {
  LOG_STREAMS,
  WRITTEN_ARTEFACTS,
  operationId,
  parseOperationId,
} from '../../../../api/terraform/operation-terms.js';
import type { RunPin } from '../../../../api/terraform/run-pin.js';
import type { OperationRow } from '../../store/rows.js';
import { mintToken } from '../../shared/server-tokens.js';
import { artefactName, readArtefact, storeArtefact } from '../artefacts.js';
import { allow, allowOperation, allowWorker, type Caller } from '../auth/callers.js';
import { callerOrPod } from '../auth/pods.js';
import type { ServerContext } from '../context.js';
import { readBytes, readJson, saidDigest } from '../http/bodies.js';
import { Refusal } from '../http/refusal.js';
import { json, type Answer, type Route, type RouteRequest } from '../http/route.js';
import { madePlan, operationOf, pinnedRun, type PinnedRun } from '../runs/plans.js';
import { keepState } from '../state-reading.js';
import { gatesOf } from '../tasks/pinned-tasks.js';
import {
  beginBody,
  controlBody,
  finalStateBody,
  prepareBody,
  resultBody,
  revokeBody,
  syncBody,
} from './bodies.js';
import { numberOf, waitForNews, waitMsOf } from '../waiting.js';
import { recordOf, stateAnswerOf, viewOf } from './views.js';

const MAX_SMALL_BYTES = 64 * 1024;
/** One megabyte of text can take six when escaped as JSON. */
const MAX_SYNC_BODY_BYTES = 8 * 1024 ** 2;

/** A request about an operation. */
interface Asked extends RouteRequest {
  id: string;
  run: string;
  kind: 'plan' | 'apply';
  /** The plan's sequence number within the run. */
  n?: number;
}

/** An operation request together with its pinned run. */
interface AskedOfRun extends Asked, PinnedRun {}

export function operationRoutes(context: ServerContext): Route[] {
  const { store } = context;
  const { operations } = store;

  /** Builds a route that does not load the run. Use it for requests that accept only the operation's token. */
  const own = (method: string, path: string, handle: (asked: Asked) => Promise<Answer>): Route => ({
    method,
    name: `operation ${method} ${path.replace(/\/.*/, '')}`.trim(),
    pattern: new RegExp(`^${OPERATIONS_PATH}/([^/]+)${path === '' ? '' : `/${path}`}$`),
    async handle(request) {
      const [id = '', ...parts] = request.parts;
      const parsed = parseOperationId(id);
      if (parsed === undefined)
        throw new Refusal('UnknownOperation', `${JSON.stringify(id)} is not a valid operation ID`);
      // For a Kubernetes token, check whether it belongs to a pod of the operation's Job.
      const caller =
        request.caller.purpose === 'person'
          ? await callerOrPod(
              request.caller,
              { id, pin: (await pinnedRun(store, parsed.run)).pin },
              context.reviewPod,
            )
          : request.caller;
      return handle({ ...request, ...parsed, caller, parts, id });
    },
  });
  const route = (method: string, path: string, handle: (asked: AskedOfRun) => Promise<Answer>): Route =>
    own(method, path, async (asked) => handle({ ...asked, ...(await pinnedRun(store, asked.run)) }));

  return [
    route('POST', 'prepare', (asked) => prepare(context, asked)),
    route('GET', '', async ({ id, caller, pin, isOver, query, signal }) => {
      allowMost(caller, id, pin);
      const after = numberOf(query, 'after', -1, Number.MAX_SAFE_INTEGER);
      const state = await waitForNews(
        store,
        { id, waitMs: waitMsOf(query), signal },
        { read: () => operations.operation(id), isNews: ({ revision }) => revision > after },
      );
      return json({ ...viewOf(state), ...(isOver && { isRunOver: true }) });
    }),
    own('POST', 'begin', (asked) => begin(context, asked)),
    own('POST', 'sync', async ({ id, caller, request }) => {
      allowOperation(caller, id);
      return json(
        await operations.sync(
          id,
          await readJson(request, { schema: syncBody, maxBytes: MAX_SYNC_BODY_BYTES }),
        ),
      );
    }),
    route('GET', 'state', async ({ id, caller, pin, workspace }) => {
      allowOperationOrWorker(caller, id, pin);
      const newest = await store.versions.newest(workspace);
      if (newest === undefined) return { kind: 'nothing' };
      const { digest, bytes } = newest.content;
      return { kind: 'bytes', source: store.versions.read(workspace, newest), digest, bytes };
    }),
    route('PUT', 'state', async ({ id, caller, pin, workspace, request }) => {
      allowOperationOrWorker(caller, id, pin);
      const accept = saidDigest(request);
      const state = await keepState(store.contents, workspace, readBytes(request, MAX_STATE_BYTES), accept);
      return json(stateAnswerOf(await store.versions.addTemp(workspace, id, state)));
    }),
    route('POST', 'state', async ({ id, caller, pin, workspace, request }) => {
      allowOperationOrWorker(caller, id, pin);
      const { digest } = await readJson(request, { schema: finalStateBody, maxBytes: MAX_SMALL_BYTES });
      return json(stateAnswerOf(await store.versions.makeFinal(workspace, id, digest)));
    }),
    route('GET', 'artefact/([^/]+)', ({ id, run, caller, pin, workspace, parts }) => {
      allowOperationOrWorker(caller, id, pin);
      return readArtefact(store, { run, workspace, name: artefactName(parts[0] ?? '') });
    }),
    route('PUT', 'artefact/([^/]+)', (asked) => putArtefact(context, asked)),
    route('PUT', 'result', (asked) => putResult(context, asked)),
    route('POST', 'revoke', (asked) => revoke(context, asked)),
    route('POST', 'control', async ({ id, caller, request }) => {
      allow(caller, 'bridge');
      const order = await readJson(request, { schema: controlBody, maxBytes: MAX_SMALL_BYTES });
      const state = await operations.control(
        id,
        order.kind === 'kill' ? { kill: killOf(order) } : { interrupt: order.order },
      );
      return json({ record: recordOf(state) });
    }),
    route('GET', 'log/([^/]+)', (asked) => readLog(context, asked)),
  ];
}

const allowOperationOrWorker = (caller: Caller, id: string, pin: RunPin): void =>
  caller.purpose === 'operation' ? allowOperation(caller, id) : allowWorker(caller, pin);

const allowMost = (caller: Caller, id: string, pin: RunPin): void =>
  caller.purpose === 'bridge' ? undefined : allowOperationOrWorker(caller, id, pin);

const killOf = ({ reason, afterMs }: KillOrder): KillOrder => ({
  reason,
  ...(afterMs !== undefined && { afterMs }),
});

const gatesBefore = (pin: RunPin, kind: Operation['kind']) =>
  gatesOf(pin, [kind === 'apply' ? 'pre_apply' : 'pre_plan']);

/** Creates an operation from the run's pin and stored artifacts, and issues its token. */
async function prepare({ store, ring }: ServerContext, asked: AskedOfRun): Promise<Answer> {
  const { id, run, kind, caller, pin, isOver, request } = asked;
  allowWorker(caller, pin);
  const { executionMode, hostId } = await readJson(request, {
    schema: prepareBody,
    maxBytes: MAX_SMALL_BYTES,
  });
  if (executionMode !== pin.executionMode)
    throw new Refusal('Forbidden', `the run is pinned to mode ${pin.executionMode}, not ${executionMode}`);
  // Anyone with access to Temporal can send the start activity to any task queue, including the workers' queue.
  if (executionMode === 'agent' && caller.purpose !== 'pool')
    throw new Refusal('Forbidden', `the run is pinned to pool ${pin.agentPool}`);
  if (isOver) throw new Refusal('Ended', `run ${run} has ended`);
  const known = await store.operations.ofRun(run);
  const isNew = !known.some((each) => each.id === id);
  const open = known.find((each) => each.id !== id && ['prepared', 'started'].includes(each.record.state));
  if (isNew && open !== undefined)
    throw new Refusal('Begun', `operation ${open.id} of the run is ${open.record.state}; end it first`);
  if (isNew && asked.n !== undefined) refuseAnotherPlan(known, run, asked.n);
  // A repeated plan replaces the artifacts of the one that was lost.
  if (isNew && kind === 'plan') await store.runs.discard(run, WRITTEN_ARTEFACTS);
  const spec = isNew ? await operationOf(store, { id, run, kind }) : undefined;
  if (isNew) await store.operations.refuseEarly({ id, run, kind }, gatesBefore(pin, kind));
  const state = await store.operations.prepare({ id, run, kind, spec, hostId });
  const answer: PreparedOperation = {
    operation: state.operation.spec as Operation,
    record: recordOf(state),
    ...(executionMode !== 'k8s' && { token: await mintToken(ring, { purpose: 'operation', id }) }),
  };
  return json(answer);
}

/**
 * A run plans once. The plan is repeated at most twice, and only if the previous plan's runner was lost or died before
 * it started (T7.4).
 * @throws RequestRefused `Ended`
 */
function refuseAnotherPlan(known: readonly OperationRow[], run: string, n: number): void {
  if (n > MAX_PLANS)
    throw new Refusal('Ended', `a run can have at most ${MAX_PLANS} plans, but plan ${n} was requested`);
  if (n === 1) return;
  const id = operationId(run, { kind: 'plan', n: n - 1 });
  const state = known.find((each) => each.id === id)?.record.state;
  if (state === 'lost' || state === 'revoked') return;
  throw new Refusal(
    'Ended',
    `plan ${n} is allowed only after plan ${n - 1} was lost, but that plan ${state === undefined ? 'was never created' : `is ${state}`}`,
  );
}

/**
 * The fence. The preceding run tasks must have passed, and an apply's permit must match the plan that is currently
 * stored.
 */
async function begin({ store }: ServerContext, { id, run, kind, caller, request }: Asked): Promise<Answer> {
  allowOperation(caller, id);
  const { nonce, runner, engine, lineage, serial } = await readJson(request, {
    schema: beginBody,
    maxBytes: MAX_SMALL_BYTES,
  });
  const made = kind === 'apply' ? await madePlan(store, run) : undefined;
  // A different engine binary than the plan's is treated as a different plan.
  const isOther = made !== undefined && made.engine.digest !== engine.digest;
  const gates = gatesBefore((await pinnedRun(store, run)).pin, kind);
  const state = await store.operations.begin(id, {
    nonce,
    runner,
    lineage,
    serial,
    gates,
    ...(made !== undefined && !isOther && { planDigest: made.digest }),
  });
  return json({ record: recordOf(state) });
}

/** A plan may write artifacts only while it is running. A later write comes from an abandoned runner. */
async function putArtefact({ store }: ServerContext, asked: AskedOfRun): Promise<Answer> {
  const { id, run, kind, caller, pin, workspace, parts, request } = asked;
  allowOperationOrWorker(caller, id, pin);
  if (kind !== 'plan') throw new Refusal('Forbidden', 'an apply cannot write artifacts');
  const { record } = (await store.operations.operation(id)).operation;
  if (record.state !== 'started')
    throw new Refusal(record.state === 'revoked' ? 'Revoked' : 'Ended', `operation ${id} is ${record.state}`);
  const name = artefactName(parts[0] ?? '', WRITTEN_ARTEFACTS);
  return json(await storeArtefact(store, { run, workspace, name, request }));
}

async function putResult(
  { store }: ServerContext,
  { id, kind, caller, pin, request }: AskedOfRun,
): Promise<Answer> {
  allowOperationOrWorker(caller, id, pin);
  const result = await readJson(request, { schema: resultBody, maxBytes: MAX_RESULT_BYTES });
  refuseForeign(result, id, kind);
  const hasBegun = result.end.kind !== 'refused';
  const state = await store.operations.end(id, { runner: result.runner, result, hasBegun });
  return json({ record: recordOf(state) });
}

function refuseForeign(result: OperationResult, id: string, kind: string): void {
  if (result.operation !== id || result.kind !== kind)
    throw new Refusal(
      'BadRequest',
      `the result belongs to ${result.kind} ${result.operation}, not to ${kind} ${id}`,
    );
}

async function revoke(
  { store }: ServerContext,
  { id, kind, caller, pin, request }: AskedOfRun,
): Promise<Answer> {
  allowMost(caller, id, pin);
  const order = await readJson(request, { schema: revokeBody, maxBytes: MAX_RESULT_BYTES });
  if (order.kind === 'revoke')
    return json({ record: recordOf(await store.operations.revoke(id, order.reason)) });
  const { proof, found } = order;
  if (found !== undefined) refuseForeign(found, id, kind);
  // A release is a user's manual request, and only the bridge reads it from the live object.
  if (proof.kind === 'released') allow(caller, 'bridge');
  const release = proof.kind === 'released' ? { release: { reason: proof.reason } } : {};
  const state = await store.operations.lose(id, { proof, ...(found !== undefined && { found }), ...release });
  return json({ record: recordOf(state) });
}

async function readLog({ store, reviewPerson }: ServerContext, asked: AskedOfRun): Promise<Answer> {
  const { id, caller, pin, parts, query } = asked;
  if (caller.purpose === 'person') {
    const { namespace, runName } = pin;
    const review = await reviewPerson(caller.token, {
      verb: 'get',
      resource: 'terraformruns',
      subresource: 'log',
      namespace,
      name: runName,
    });
    if (review.kind === 'refused')
      throw new Refusal(review.status === 401 ? 'Unauthenticated' : 'Forbidden', review.message);
  } else {
    allowMost(caller, id, pin);
  }
  const stream = LOG_STREAMS.find((each) => each === parts[0]);
  if (stream === undefined)
    throw new Refusal('BadRequest', `the valid streams are ${LOG_STREAMS.join(' and ')}`);
  const offset = Number(query.get('offset') ?? 0);
  if (!Number.isSafeInteger(offset) || offset < 0)
    throw new Refusal('BadRequest', 'offset must be a number of bytes');
  await store.operations.operation(id);
  return {
    kind: 'bytes',
    source: store.operations.log(id, stream, offset),
    type: 'text/plain; charset=utf-8',
  };
}
