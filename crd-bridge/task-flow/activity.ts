/** Handles the requests that workflows send to the bridge. */
import { finalizerOf } from '../../api/task-flow/definition.js';
import type { FlowObject } from '../../api/task-flow/kind.js';
import { KubeError } from '../../kube/error.js';
import type { BridgeRequest, FlowCall, FlowReply, FlowView } from '../../workflows/task-flow/contract.js';
import { keyOf, refOf } from '../core/object-ref.js';
import { troubleOf } from '../core/trouble.js';
import type { FlowBridge, Served } from './parts.js';
import { answerRescue, confirmRescue } from './rescue.js';
import { statusDigest, withView } from './status.js';
import { acquire } from './taking.js';

const DONE = { kind: 'done' } as const;
const VOID = { kind: 'failed', reason: 'NoSuchRescue', message: 'no matching rescue is pending' } as const;

/** Creates the only activity of an operator's bridge. */
export const createBridgeActivity =
  (bridge: FlowBridge) =>
  async (call: FlowCall<BridgeRequest>): Promise<FlowReply> => {
    const served = bridge.served.get(call.object.kind);
    if (served === undefined) return { kind: 'foreign' };
    try {
      const found = await bridge.guard.admit(served.definition.kind, call.object);
      return found.kind === 'own' ? await serve(bridge, served, found.object, call) : found;
    } catch (error) {
      bridge.log.warn(
        { kind: call.object.kind, object: keyOf({ metadata: call.object }), err: error },
        `${call.request.op} failed; retrying`,
      );
      return { kind: 'transient', ...troubleOf(error) };
    }
  };

async function serve(
  bridge: FlowBridge,
  served: Served,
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
      await bridge.guard.fence();
      const why = await acquire(bridge, served, { ...object, spec: call.spec ?? object.spec });
      if (why === undefined || definition.run === undefined) return DONE;
      // A run that may be halfway done must not fail just because it cannot get a lock.
      return call.takenUp === true || call.notes !== undefined
        ? { kind: 'stalled', ...why }
        : { kind: 'goTo', status: definition.run.failed, why };
    }
    case 'confirm': {
      const rescue = await confirmRescue(bridge, served, object, request.hint);
      return rescue === undefined ? VOID : { kind: 'confirmed', rescue };
    }
    case 'answer': {
      const { name, uid } = request.hint;
      return name === undefined ||
        (await answerRescue(bridge, { namespace: call.object.namespace, name, uid }, request))
        ? DONE
        : VOID;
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
  { cache, definition, known }: Served,
  object: FlowObject,
  request: Extract<BridgeRequest, { op: 'mirror' }>,
): Promise<FlowReply> {
  await guard.fence();
  const write = (view: FlowView) =>
    writer.status(cache, refOf(object), (current) => {
      // The workflow sends one view at a time. If the status has changed since before the fence, it may come from a
      // later view.
      if (statusDigest(current) !== statusDigest(object))
        throw new Error('the status was changed concurrently');
      return withView(definition.kind, current, view, new Date(kube.now()));
    });
  const result = await write(request.view).catch((error: unknown) => {
    if (!(error instanceof KubeError) || ![400, 403, 422].includes(error.code)) throw error;
    events.record(object, {
      type: 'Warning',
      action: 'Flow',
      reason: 'StatusRefused',
      message: error.message,
    });
    // A field from `observe` that the CRD rejects must not stop the flow.
    return write({ ...request.view, shown: undefined });
  });
  if (result.kind === 'gone') return result;
  known.set(object.metadata.uid ?? '', statusDigest(result.object));
  for (const event of request.events) events.record(object, { ...event, action: 'Flow' });
  if (request.isRepair && statusDigest(result.object) !== statusDigest(object)) {
    const message =
      'the status was edited and has been restored; control the flow with a rescue: retry, skip, reset, cancel or delete';
    events.record(object, {
      type: 'Warning',
      action: 'Flow',
      reason: 'StatusEdited',
      message,
      key: object.metadata.resourceVersion,
    });
  }
  return DONE;
}
