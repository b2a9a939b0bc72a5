/** Adapts a definition to the entity controller. */
import { parseEpochAnnotation } from '../../api/core/epoch-annotation.js';
import { FAILURE_EVENT, warningEvent } from '../../api/core/warning.js';
import { isTerminating } from '../../api/task-flow/context.js';
import { finalizerOf, isFinalRunStatus } from '../../api/task-flow/definition.js';
import type { FlowObject } from '../../api/task-flow/kind.js';
import { isAbandoned, flowAnnotationKey, getFlowAnnotation } from '../../api/task-flow/annotations.js';
import { FLOW_WORKFLOW, flowIdPrefix, operatorQueue } from '../../workflows/task-flow/contract.js';
import type { FlowCondition } from '../../workflows/task-flow/contract.js';
import { setCondition } from '../core/status/conditions.js';
import type { EntityKind, EpochDecision } from '../core/entity/entity.js';
import { refOf } from '../core/object-ref.js';
import { checkRequestFreshness, isCopiedObject } from './freshness.js';
import type { FlowBridge, ServedKind } from './parts.js';
import { blankFlowStatus, applyFlowView } from './status.js';

/** Whether an object no longer needs a workflow. */
export const isFinishedOrAbandoned = ({ definition }: ServedKind, object: FlowObject): boolean =>
  isFinalRunStatus(definition, object.status?.status) || isAbandoned(definition.kind, object);

/** Describes a definition to the controller that starts, tracks and replaces its workflows. */
export function flowEntityKind(bridge: FlowBridge, served: ServedKind): EntityKind<FlowObject> {
  const { cache, definition } = served;
  const { kind } = definition;
  const finalizer = finalizerOf(definition);
  return {
    words: { one: kind.kind, several: kind.plural },
    workflowType: FLOW_WORKFLOW,
    taskQueue: operatorQueue(bridge.cluster, bridge.operator.name),
    idPrefix: flowIdPrefix(bridge.cluster, kind),
    finalizer,
    retiresUnstarted: true,
    view: (object) => ({
      recorded: parseEpochAnnotation(object.metadata),
      over: isFinishedOrAbandoned(served, object),
      deleting: isTerminating(object),
      held: finalizer !== undefined && object.metadata.finalizers?.includes(finalizer) === true,
      // The flow controller signals changes itself, including changes to annotations.
      observed: Infinity,
      forceRelease: false,
    }),
    // Activities read the spec from the API server.
    desired: () => ({ spec: null }),
    prepareStart: (object) => prepareStart(bridge, served, object),
    withEnd: () => undefined,
    async held(object, reason, message) {
      bridge.events.record(object, { type: FAILURE_EVENT, action: 'Reconcile', reason, message });
      // Clearing the digest makes the bridge ask the workflow to rewrite the status once it is reachable.
      served.statusDigests.set(object.metadata.uid ?? '', '');
      await bridge.writer.status(cache, refOf(object), ({ status }) => ({
        ...blankFlowStatus(kind),
        ...status,
        conditions: setCondition(
          status?.conditions,
          { type: 'Progressing', status: 'False', reason, message },
          new Date().toISOString(),
        ),
      }));
    },
  };
}

async function prepareStart(
  { events, kube, writer }: FlowBridge,
  { cache, definition: { kind, run } }: ServedKind,
  object: FlowObject,
): Promise<EpochDecision> {
  const hasStarted = (one: FlowObject): boolean =>
    !isCopiedObject(one) &&
    (parseEpochAnnotation(one.metadata) !== undefined || (one.status?.status ?? '') !== '');
  if (hasStarted(object) || getFlowAnnotation(kind, object, 'begun') === object.metadata.uid)
    return { kind: 'start' };
  const write = (status: object): Promise<unknown> =>
    writer.status(cache, refOf(object), (current) => (hasStarted(current) ? undefined : status));
  if (run === undefined) {
    if (isCopiedObject(object)) {
      events.record(object, {
        type: warningEvent('RestoredCopy'),
        action: 'Start',
        reason: 'RestoredCopy',
        message: 'this object is a copy of another object, so it starts as new',
      });
      await write(blankFlowStatus(kind));
      // The restore label stays forever, and the workflow annotation may be removed, so record that the copy has
      // started.
      await writer.metadata(cache, refOf(object), ({ metadata }) => ({
        annotations: { ...metadata.annotations, [flowAnnotationKey(kind, 'begun')]: metadata.uid ?? '' },
      }));
    }
    return { kind: 'start' };
  }
  const refusal = checkRequestFreshness(kind, object, kube.now());
  if (refusal === undefined) return { kind: 'start' };
  const conditions: FlowCondition[] = [
    { type: 'Ready', status: 'False', ...refusal },
    { type: 'Succeeded', status: 'False', ...refusal },
    { type: 'Finished', status: 'True', ...refusal },
  ];
  events.record(object, { type: FAILURE_EVENT, action: 'Start', ...refusal });
  await write(applyFlowView(kind, object, { status: run.failed, conditions }, new Date()));
  return { kind: 'refused' };
}
