/**
 * Wraps every function of a definition: verifies the caller, checks that work is allowed, and applies concurrency
 * limits, heartbeats and timeouts.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { formatDuration } from '../../api/core/duration.js';
import { canonicalJson } from '../../api/core/json.js';
import type { Definition } from '../../api/task-flow/definition.js';
import type { ActivityGuard } from '../../api/task-flow/guard.js';
import type { FlowObject } from '../../api/task-flow/kind.js';
import { definitionOf } from '../../api/task-flow/operator.js';
import type { Operator } from '../../api/task-flow/operator.js';
import { parseFlowSpec } from '../../api/task-flow/read-spec.js';
import { READ_TIMEOUT_MS } from '../../workflows/task-flow/contract.js';
import type { FlowCall, FlowReply, WorkerRequest } from '../../workflows/task-flow/contract.js';
import { steadyHeartbeats } from '../core/heartbeats.js';
import { startAttemptMonitor } from '../core/attempt-monitor.js';
import { createAttemptContext, createReadContext, createLiveReader } from './contexts.js';
import type { ContextDependencies } from './contexts.js';
import { errorToFlowReply } from './errors.js';
import { createConcurrencySlots } from './concurrency-slots.js';
import type { FlowTiming } from './outline.js';
import { executeWorkerRequest } from './perform.js';
import { evaluateStanding } from './standing.js';
import { assertNotSuperseded } from './superseded.js';

/**
 * How long an attempt may keep running after its signal aborts. Its side effects are fenced from the moment of the
 * abort.
 */
const GRACE_MS = 10_000;
/** Cancellation does not need to arrive quickly, because the fence stops the next side effect immediately. */
const HEARTBEAT_MS = 1500;

export interface FlowActivityOptions extends ContextDependencies {
  operator: Operator;
  guard: ActivityGuard;
  timing: FlowTiming;
}

type WorkerCall = FlowCall<WorkerRequest>;

/**
 * Creates the only activity of an operator's worker. It is registered as `default` and handles one activity type per
 * task, so the Temporal Web UI shows tasks by name.
 */
export function createFlowActivity(options: FlowActivityOptions): (call: WorkerCall) => Promise<FlowReply> {
  const { guard, log, operator } = options;
  const heartbeats = steadyHeartbeats(HEARTBEAT_MS);
  const slots = createConcurrencySlots();

  async function handleCall(call: WorkerCall, signal: AbortSignal): Promise<FlowReply> {
    const definition = definitionOf(operator, call.object.kind);
    if (definition === undefined)
      return {
        kind: 'stalled',
        reason: 'TaskUnknown',
        message: 'this version of the operator does not define the kind',
      };
    const found = await guard.admit(definition.kind, call.object);
    if (found.kind !== 'own') return found;
    const { object } = found;
    const lane = `${call.object.namespace}/${definition.lane?.(object) ?? call.object.uid}`;
    const reply = await slots.run(lane, () =>
      withAbortGracePeriod(signal, executeCall(options, call, { definition, object, signal })).catch(
        (error: unknown) => replyForError(call, signal, error),
      ),
    );
    return { ...(reply ?? { kind: 'busy' }), generation: object.metadata.generation ?? 1 };
  }

  function replyForError({ object, request }: WorkerCall, signal: AbortSignal, error: unknown): FlowReply {
    if (signal.reason === 'timeout')
      return {
        kind: 'transient',
        reason: 'Timeout',
        message: `timed out after ${formatDuration(timeoutOf(request))}`,
      };
    if (signal.aborted) return { kind: 'lost' };
    const reply = errorToFlowReply(error);
    if (reply.kind === 'failed')
      log.warn(
        { kind: object.kind, object: `${object.namespace}/${object.name}`, err: error },
        `${'place' in request ? request.place.task : request.op} failed`,
      );
    return reply;
  }

  return async (call) => {
    const heartbeat = startAttemptMonitor({
      timeoutMs: timeoutOf(call.request),
      details: () => undefined,
      heartbeats,
    });
    try {
      return await handleCall(call, heartbeat.signal);
    } catch (error) {
      // The error occurred before the task ran, so it does not count as a task failure.
      const reply = replyForError(call, heartbeat.signal, error);
      return reply.kind === 'failed' ? { ...reply, kind: 'stalled' } : reply;
    } finally {
      heartbeat.stop();
    }
  };
}

const timeoutOf = (request: WorkerRequest): number =>
  'timeoutMs' in request ? request.timeoutMs : READ_TIMEOUT_MS;

async function executeCall(
  options: FlowActivityOptions,
  call: WorkerCall,
  { definition, object, signal }: { definition: Definition; object: FlowObject; signal: AbortSignal },
): Promise<FlowReply> {
  const { guard, kube, timing } = options;
  const { spec, problems } =
    call.spec === undefined ? parseFlowSpec(definition, object) : { spec: call.spec, problems: [] };
  const reader = createLiveReader(kube, call.object.namespace, signal);
  const context = createReadContext(options, reader, {
    definition,
    object,
    spec,
    signal,
    status: call.status,
    inherited: call.takenUp === true,
  });
  const conflict = await guard.checkReplacedController();
  const standing =
    conflict === undefined
      ? await evaluateStanding(definition, context, problems)
      : { blocked: { reason: 'OriginalControllerRunning', message: conflict } };
  if (canonicalJson(standing) !== canonicalJson(call.standing)) return { kind: 'changed', standing };
  if (conflict !== undefined)
    return { kind: 'stalled', reason: 'OriginalControllerRunning', message: conflict };
  if (call.request.op === 'observe' && standing.blocked !== undefined && standing.blocked.reason !== 'Taken')
    return { kind: 'done' };
  const beforeEffect = async (): Promise<void> => {
    signal.throwIfAborted();
    await guard.fence();
    if (definition.run?.takes !== undefined) await assertNotSuperseded(definition, context);
  };
  const reply = await executeWorkerRequest(call, {
    definition,
    context,
    timing,
    withEffects: (step, place) =>
      createAttemptContext(options, step, { kind: definition.kind, place, beforeEffect }),
  });
  // A run records its spec only if the spec is valid.
  return reply.kind === 'opened' && problems.length > 0 ? { ...reply, spec: undefined } : reply;
}

/** Rejects if `work` is still running {@link GRACE_MS} after the signal aborts. */
async function withAbortGracePeriod<T>(signal: AbortSignal, work: Promise<T>): Promise<T> {
  const aborted = new Promise((resolve) => {
    if (signal.aborted) resolve(undefined);
    else signal.addEventListener('abort', resolve, { once: true });
  });
  const stuck = aborted.then(async (): Promise<never> => {
    await sleep(GRACE_MS, undefined, { ref: false });
    throw new Error('the attempt did not stop after it was aborted');
  });
  return Promise.race([work, stuck]);
}
