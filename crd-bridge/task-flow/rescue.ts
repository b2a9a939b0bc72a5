/**
 * Handles rescue objects (F6.7). What a crash between two steps leaves behind:
 *
 * | crash after | leaves | repaired by |
 * |---|---|---|
 * | the target's uid is recorded | a rescue without a result | the next reconcile; the rescue can no longer match a later object with that name |
 * | the hint is sent | the same | resending the hint until the rescue has a result |
 * | the workflow has confirmed the rescue | a stopped flow | the workflow, which has the result written and acts only if it is `Successful` |
 * | delete: the object is marked, or deleted | an abandoned object | the next reconcile, which deletes it by uid and removes the finalizers |
 */
import { parseEpochAnnotation } from '../../api/core/epoch-annotation.js';
import { FAILURE_EVENT } from '../../api/core/warning.js';
import type { FlowObject } from '../../api/task-flow/kind.js';
import { flowAnnotationKey, getFlowAnnotation } from '../../api/task-flow/annotations.js';
import { RESCUE_TYPES } from '../../api/task-flow/rescue.js';
import type { RescueObject } from '../../api/task-flow/rescue.js';
import { FLOW_SIGNALS } from '../../workflows/task-flow/contract.js';
import type { FlowNotice, Rescue, RescueHint } from '../../workflows/task-flow/contract.js';
import { keyOf, refOf } from '../core/object-ref.js';
import { getCachedObject, enqueueOn } from '../core/controller.js';
import type { Reconciler } from '../core/controller.js';
import { abandon } from './abandon.js';
import { isFinishedOrAbandoned } from './entity-kind.js';
import { checkRequestFreshness } from './freshness.js';
import { readAndCache } from './parts.js';
import type { FlowBridge, ServedKind } from './parts.js';

const RESEND_MS = { min: 5000, max: 600_000 };

const hasResult = ({ status }: RescueObject): boolean => (status?.status ?? '') !== '';

const requesterOf = ({ hasAdmission, operator }: FlowBridge, rescue: RescueObject): string =>
  `${(hasAdmission ? getFlowAnnotation(operator.rescue, rescue, 'requested-by') : undefined) ?? 'an unverified user'} (${rescue.metadata.name})`;

/** Validates a rescue, regardless of the state of its target. */
function checkRescue(
  { hasAdmission, kube, operator, served }: FlowBridge,
  rescue: RescueObject,
): FlowNotice | undefined {
  const { spec, metadata } = rescue;
  const oneOf = (
    reason: string,
    field: keyof typeof spec,
    allowed: readonly string[],
  ): FlowNotice | undefined =>
    allowed.includes(spec[field] ?? '')
      ? undefined
      : { reason, message: `spec.${field} is "${spec[field] ?? ''}"; allowed: ${allowed.join(', ')}` };
  if (hasAdmission && getFlowAnnotation(operator.rescue, rescue, 'requested-by') === undefined)
    return {
      reason: 'NotAdmitted',
      message: 'the rescue bypassed the admission webhook, so the requester is unknown; create it again',
    };
  return (
    checkRequestFreshness(operator.rescue, rescue, kube.now()) ??
    oneOf('UnknownType', 'type', RESCUE_TYPES) ??
    oneOf('UnknownKind', 'targetKind', [...served.keys()]) ??
    (spec.namespace ? oneOf('OtherNamespace', 'namespace', [metadata.namespace ?? '']) : undefined) ??
    (spec.targetGV ? oneOf('UnknownKind', 'targetGV', [operator.rescue.apiVersion]) : undefined) ??
    (spec.type === 'reset'
      ? oneOf('UnknownStatus', 'targetStatus', resetTargets(served.get(spec.targetKind)))
      : undefined)
  );
}

/** Excludes the deletion status, whose flow is only for objects that are being deleted. */
const resetTargets = (served: ServedKind | undefined): string[] =>
  served?.definition.kind.statuses.filter((status) => status !== served.definition.deletion?.status) ?? [];

/**
 * Writes the result of a rescue unless it already has one.
 * @returns whether the rescue is `Successful`
 */
export async function writeRescueResult(
  bridge: FlowBridge,
  ref: { namespace: string | undefined; name: string; uid: string | undefined },
  { refusal, note }: { refusal?: FlowNotice; note?: string },
): Promise<boolean> {
  const status =
    refusal === undefined
      ? { status: 'Successful', ...(note !== undefined && { message: note }) }
      : { status: 'Failed', message: `${refusal.reason}: ${refusal.message}` };
  const result = await bridge.writer.status(bridge.rescues, ref, (current) =>
    hasResult(current) ? undefined : status,
  );
  if (result.kind === 'written' && refusal !== undefined)
    bridge.events.record(result.object, {
      type: FAILURE_EVENT,
      action: 'Rescue',
      reason: 'RescueRefused',
      message: status.message ?? '',
    });
  return result.kind !== 'gone' && result.object.status?.status === 'Successful';
}

/**
 * Verifies a hint against the API server. Returns the rescue that it refers to, or undefined if there is no valid one.
 */
export async function confirmRescue(
  bridge: FlowBridge,
  served: ServedKind,
  target: FlowObject,
  hint: RescueHint,
): Promise<Rescue | undefined> {
  const rescueOf = (by: string, verb: string | undefined, targetStatus = ''): Rescue | undefined => {
    if (verb === 'reset')
      return resetTargets(served).includes(targetStatus) ? { by, verb, targetStatus } : undefined;
    return verb === 'retry' || verb === 'skip' || verb === 'cancel' ? { by, verb } : undefined;
  };
  if (hint.name === undefined)
    return bridge.acceptsSignalVerbs
      ? rescueOf('a client of Temporal', hint.verb, hint.targetStatus)
      : undefined;
  const rescue = await readAndCache(bridge, bridge.rescues, {
    namespace: target.metadata.namespace,
    name: hint.name,
  });
  if (
    rescue === undefined ||
    rescue.metadata.uid !== hint.uid ||
    hasResult(rescue) ||
    checkRescue(bridge, rescue) !== undefined
  )
    return undefined;
  if (getFlowAnnotation(bridge.operator.rescue, rescue, 'target-uid') !== target.metadata.uid)
    return undefined;
  return rescueOf(requesterOf(bridge, rescue), rescue.spec.type, rescue.spec.targetStatus);
}

/** Grows with the age of a rescue, because a workflow without a worker accepts only so many signals. */
const resendDelayAfter = (createdAt = ''): number =>
  Math.min(Math.max((Date.now() - Date.parse(createdAt)) / 10 || 0, RESEND_MS.min), RESEND_MS.max);

/** The controller for rescue objects. */
export const createRescueController = (bridge: FlowBridge): Reconciler => ({
  watches: [enqueueOn(bridge.rescues, ({ object }) => [keyOf(object)])],
  resyncKeys: () => bridge.rescues.list().map(keyOf),
  async reconcile(key) {
    const rescue = getCachedObject(bridge.rescues, key);
    if (rescue === undefined || hasResult(rescue) || bridge.gate.closed() !== undefined) return undefined;
    const refusal = checkRescue(bridge, rescue);
    const served = bridge.served.get(rescue.spec.targetKind);
    const outcome =
      refusal !== undefined || served === undefined
        ? { refusal }
        : await processRescue(bridge, served, rescue);
    if (outcome === undefined) return resendDelayAfter(rescue.metadata.creationTimestamp);
    await writeRescueResult(bridge, refOf(rescue), outcome);
    return undefined;
  },
});

/** @returns the result, or undefined while it is pending */
async function processRescue(
  bridge: FlowBridge,
  served: ServedKind,
  rescue: RescueObject,
): Promise<{ refusal?: FlowNotice; note?: string } | undefined> {
  const { kind } = served.definition;
  const { type, targetResName } = rescue.spec;
  const { namespace, name, uid } = rescue.metadata;
  const pinned = getFlowAnnotation(kind, rescue, 'target-uid');
  const target = await readAndCache(bridge, served.cache, { namespace, name: targetResName });
  if (target === undefined || (pinned !== undefined && pinned !== target.metadata.uid)) {
    if (pinned !== undefined && type === 'delete') return {};
    return {
      refusal: {
        reason: 'TargetNotFound',
        message: `spec.targetResName is "${targetResName}"; no such ${kind.kind} exists in namespace ${namespace ?? ''}`,
      },
    };
  }
  if (pinned === undefined) {
    await bridge.writer.metadata(bridge.rescues, refOf(rescue), ({ metadata }) => ({
      annotations: {
        [flowAnnotationKey(kind, 'target-uid')]: target.metadata.uid ?? '',
        ...metadata.annotations,
      },
    }));
    return undefined;
  }
  if (type === 'delete' || type === 'ignore-deletion') {
    bridge.events.record(target, {
      type: 'Normal',
      action: 'Rescue',
      reason: 'Rescued',
      message: `${type} by ${requesterOf(bridge, rescue)}`,
      key: uid,
    });
    if (type === 'delete') return abandon(bridge, served, target);
    await bridge.writer.metadata(served.cache, refOf(target), ({ metadata }) => ({
      annotations: { ...metadata.annotations, [flowAnnotationKey(kind, 'ignore-deletion')]: 'true' },
    }));
    return {};
  }
  if (type === 'cancel' && (await withdrawRun(bridge, served, target, requesterOf(bridge, rescue))))
    return {};
  if (isFinishedOrAbandoned(served, target))
    return {
      refusal: {
        reason: 'Ended',
        message: `the object has already finished as "${target.status?.status ?? ''}"; create a new object`,
      },
    };
  const recorded = parseEpochAnnotation(target.metadata);
  if (recorded !== undefined)
    await bridge.workflows.signal(recorded.workflowId, FLOW_SIGNALS.rescue, { name, uid });
  return undefined;
}

/**
 * A run that has not started has no flow to cancel, so the worker reads this mark before it selects one (F1.4). The hint
 * is still sent, for a flow that was selected in the meantime.
 * @returns whether the mark has ended the run
 */
async function withdrawRun(
  { writer }: FlowBridge,
  { cache, definition: { kind, idle, run } }: ServedKind,
  target: FlowObject,
  requester: string,
): Promise<boolean> {
  const status = target.status?.status ?? '';
  if (run === undefined) return false;
  if (status !== '' && !idle.includes(status))
    return status === run.failed && getFlowAnnotation(kind, target, 'withdrawn-by') === requester;
  await writer.metadata(cache, refOf(target), ({ metadata }) => ({
    annotations: { [flowAnnotationKey(kind, 'withdrawn-by')]: requester, ...metadata.annotations },
  }));
  return false;
}
