/** Merges a workflow's view into the status of its object. */
import { canonicalJson } from '../../api/core/json.js';
import type { FlowObject, Kind } from '../../api/task-flow/kind.js';
import type { FlowView } from '../../workflows/task-flow/contract.js';
import { setCondition } from '../core/conditions.js';

/** A digest of the status fields that a user might edit in an attempt to control a flow. */
export function flowStatusDigest({ status }: FlowObject): string {
  const { name, idx, task, taskStatus, targetStatus } = status?.operationContext ?? {};
  return canonicalJson([status?.status, name, idx, task, taskStatus, targetStatus]);
}

/** A status with only the fields that the kind's schema requires. */
export const blankFlowStatus = (kind: Kind): object => ({ ...kind.status?.parse({}), status: '' });

/** Returns the status with a view applied. The author's fields that the view omits are kept. */
export function applyFlowView(kind: Kind, object: FlowObject, view: FlowView, now: Date): object {
  const present = object.status;
  const conditions = view.conditions.flatMap((condition) =>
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
    operationContext: view.keepsContext === true ? present?.operationContext : view.operationContext,
    observedGeneration: view.observedGeneration ?? present?.observedGeneration,
    conditions,
  };
  return JSON.parse(JSON.stringify(status)) as object;
}
