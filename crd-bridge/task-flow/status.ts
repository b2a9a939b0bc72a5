/** Merges a workflow's view into the status of its object. */
import { canonicalJson } from '../../api/core/json.js';
import { toWaitRecords } from '../../api/core/view/parts.js';
import type { Definition } from '../../api/task-flow/definition.js';
import type { FlowObject, Kind } from '../../api/task-flow/kind.js';
import type { FlowStatus } from '../../api/task-flow/status.js';
import { findHold } from '../../api/task-flow/view-model.js';
import type { ContextView, FlowCondition, FlowView } from '../../workflows/task-flow/contract.js';
import { setCondition } from '../core/status/conditions.js';
import { EDIT_IGNORED } from '../../api/task-flow/holds.js';
import type { EditRecord } from '../../api/task-flow/edit-record.js';

/** A digest of the status fields that a user might edit in an attempt to control a flow. */
export function flowStatusDigest({ status }: FlowObject): string {
  const { name, idx, task, taskStatus, targetStatus } = status?.operationContext ?? {};
  return canonicalJson([status?.status, name, idx, task, taskStatus, targetStatus]);
}

/** A status with only the fields that the kind's schema requires. */
export const blankFlowStatus = (kind: Kind): object => ({ ...kind.status?.parse({}), status: '' });

/** The workflow reports only the start of the current task, so the earlier ones come from the previous status (F5.6). */
function withTaskStartTimes(context: ContextView, present: FlowStatus | undefined): object {
  const { name, flowRun, idx = 0, taskStartTimes = [] } = present?.operationContext ?? {};
  // A flow that restarts goes back to its first task.
  const isSamePass = name === context.name && flowRun === context.flowRun && idx <= context.idx;
  const earlier = isSamePass ? taskStartTimes : [];
  return {
    ...context,
    taskStartTimes: Array.from({ length: context.idx }, (_, index) =>
      index === context.idx - 1 ? context.since : (earlier[index] ?? ''),
    ),
  };
}

/**
 * Marks a failure that a new spec ends with the generation that failed. A client that has just sent a new spec can then
 * tell the old failure from a new one (F2.8).
 */
export function withFailedGeneration({ startOver = [] }: Definition, view: FlowView): FlowView {
  if (!startOver.includes(view.status)) return view;
  const { observedGeneration } = view;
  const conditions = view.conditions.map((one) =>
    one.type === 'Ready' && one.reason === 'Failed' ? { ...one, observedGeneration } : one,
  );
  return { ...view, conditions };
}

/** The workflow passes the record of edits on without reading it (F1.11). */
export function listEditConditions({ status }: FlowObject, { shown }: FlowView): FlowCondition[] {
  const { edits = status?.edits }: { edits?: EditRecord } = shown ?? {};
  const message = edits?.ignored?.join('. ');
  return message ? [{ type: EDIT_IGNORED, status: 'True', reason: EDIT_IGNORED, message }] : [];
}

/** Returns the status with a view applied. The author's fields that the view omits are kept. */
export function applyFlowView(kind: Kind, object: FlowObject, view: FlowView, now: Date): object {
  const present = object.status;
  const conditions = [...view.conditions, ...listEditConditions(object, view)].flatMap((condition) =>
    setCondition(
      present?.conditions?.filter(({ type }) => type === condition.type),
      condition,
      now.toISOString().replace(/\.\d+Z$/, 'Z'),
    ),
  );
  const status = {
    ...blankFlowStatus(kind),
    ...present,
    ...view.shown,
    status: view.status,
    operationContext:
      view.keepsContext === true
        ? present?.operationContext
        : view.operationContext && withTaskStartTimes(view.operationContext, present),
    observedGeneration: view.observedGeneration ?? present?.observedGeneration,
    conditions,
  };
  const hold = findHold(status);
  status.operationContext &&= { ...status.operationContext, waits: hold && toWaitRecords([hold]) };
  return JSON.parse(JSON.stringify(status)) as object;
}
