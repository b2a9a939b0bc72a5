/** Handles the requests that workflows send to the bridge. */
import { finalizerOf } from '../../api/task-flow/definition.js';
import type { FlowObject } from '../../api/task-flow/kind.js';
import { KubeError } from '../../kube/error.js';
import type { BridgeRequest, FlowCall, FlowReply, FlowView } from '../../workflows/task-flow/contract.js';
import { keyOf, refOf } from '../core/object-ref.js';
import { describeReconcileError } from '../core/reconcile-problem.js';
import type { FlowBridge, ServedKind } from './parts.js';
import { writeRescueResult, confirmRescue } from './rescue.js';
import { flowStatusDigest, applyFlowView, listEditConditions, withFailedGeneration } from './status.js';
import { acquireRunLocks } from './locks.js';
import { getSupersedingRun } from '../../api/task-flow/annotations.js';
import { warningEvent } from '../../api/core/warning.js';

const DONE = { kind: 'done' } as const;
const NO_SUCH_RESCUE = {
  kind: 'failed',
  reason: 'NoSuchRescue',
  message: 'no matching rescue is pending',
} as const;

/** Creates the only activity of an operator's bridge. */
export const createFlowBridgeActivity =
  (bridge: FlowBridge) =>
  async (call: FlowCall<BridgeRequest>): Promise<FlowReply> => {
    const served = bridge.served.get(call.object.kind);
    if (served === undefined) return { kind: 'foreign' };
    try {
      const found = await bridge.guard.admit(served.definition.kind, call.object);
      return found.kind === 'own' ? await handleRequest(bridge, served, found.object, call) : found;
    } catch (error) {
      bridge.log.warn(
        { kind: call.object.kind, object: keyOf({ metadata: call.object }), err: error },
        `${call.request.op} failed; retrying`,
      );
      return { kind: 'transient', ...describeReconcileError(error) };
    }
  };

async function handleRequest(
  bridge: FlowBridge,
  served: ServedKind,
  object: FlowObject,
  call: FlowCall<BridgeRequest>,
): Promise<FlowReply> {
  const { request } = call;
  const { cache, definition } = served;
  cache.learn(object);
  switch (request.op) {
    case 'mirror':
      return bridge.mutex.run(`${cache.kind} ${keyOf(object)}`, () =>
        mirror(bridge, served, object, request),
      );
    case 'acquire': {
      // The worker ends a superseded run before its next task.
      if (getSupersedingRun(definition.kind, object) !== undefined) return DONE;
      await bridge.guard.fence();
      const why = await acquireRunLocks(bridge, served, { ...object, spec: call.spec ?? object.spec });
      if (why === undefined || definition.run === undefined) return DONE;
      // A run that may be halfway done must not fail just because it cannot get a lock.
      return call.takenUp === true || call.notes !== undefined
        ? { kind: 'stalled', ...why }
        : { kind: 'goTo', status: definition.run.failed, why };
    }
    case 'confirm': {
      const rescue = await confirmRescue(bridge, served, object, request.hint);
      return rescue === undefined ? NO_SUCH_RESCUE : { kind: 'confirmed', rescue };
    }
    case 'answer': {
      const { name, uid } = request.hint;
      return name === undefined ||
        (await writeRescueResult(bridge, { namespace: call.object.namespace, name, uid }, request))
        ? DONE
        : NO_SUCH_RESCUE;
    }
    case 'release':
      await bridge.writer.metadata(
        cache,
        refOf(object),
        ({ metadata: { finalizers } }) =>
          finalizers && { finalizers: finalizers.filter((name) => name !== finalizerOf(definition)) },
      );
      return DONE;
  }
}

async function mirror(
  { events, guard, kube, writer }: FlowBridge,
  { cache, definition, statusDigests }: ServedKind,
  object: FlowObject,
  request: Extract<BridgeRequest, { op: 'mirror' }>,
): Promise<FlowReply> {
  await guard.fence();
  const write = (view: FlowView) =>
    writer.status(cache, refOf(object), (current) => {
      // The workflow sends one view at a time. If the status has changed since before the fence, it may come from a
      // later view.
      if (flowStatusDigest(current) !== flowStatusDigest(object))
        throw new Error('the status was changed concurrently');
      return applyFlowView(
        definition.kind,
        current,
        withFailedGeneration(definition, view),
        new Date(kube.now()),
      );
    });
  const result = await write(request.view).catch((error: unknown) => {
    if (!(error instanceof KubeError) || ![400, 403, 422].includes(error.code)) throw error;
    events.record(object, {
      type: warningEvent('StatusRefused'),
      action: 'Flow',
      reason: 'StatusRefused',
      message: error.message,
    });
    // A field from `observe` that the CRD rejects must not stop the flow.
    return write({ ...request.view, shown: undefined });
  });
  if (result.kind === 'gone') return result;
  statusDigests.set(object.metadata.uid ?? '', flowStatusDigest(result.object));
  for (const event of request.events) events.record(object, { ...event, action: 'Flow' });
  for (const { reason, message } of listEditConditions(object, request.view))
    if (!object.status?.conditions?.some((known) => known.message === message))
      events.record(object, {
        type: warningEvent('EditIgnored'),
        action: 'Flow',
        reason,
        message,
        key: message,
      });
  if (request.isRepair && flowStatusDigest(result.object) !== flowStatusDigest(object)) {
    const message =
      'the status was edited and has been restored; control the flow with a rescue: retry, skip, reset, cancel or delete';
    events.record(object, {
      type: warningEvent('StatusEdited'),
      action: 'Flow',
      reason: 'StatusEdited',
      message,
      key: object.metadata.resourceVersion,
    });
  }
  return DONE;
}
