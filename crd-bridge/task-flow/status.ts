/** Lays what an entity shows into the status of its object. */
import { canonicalJson } from '../../api/core/json.js';
import type { FlowObject, Kind } from '../../api/task-flow/kind.js';
import type { FlowView } from '../../workflows/task-flow/contract.js';
import { setCondition } from '../core/conditions.js';

/** Changes with what a person might edit to steer a flow. */
export function statusDigest({ status }: FlowObject): string {
  const { name, idx, task, taskStatus, targetStatus } = status?.operationContext ?? {};
  return canonicalJson([status?.status, name, idx, task, taskStatus, targetStatus]);
}

/** A status with nothing but the fields that the schema of a kind demands. */
export const blankStatus = (kind: Kind): object => ({ ...kind.status?.parse({}), status: '' });

/** The status with a view. Fields of the author that the view does not mention stay. */
export function withView(kind: Kind, object: FlowObject, view: FlowView, now: Date): object {
  const present = object.status;
  const conditions = view.conditions.flatMap((condition) =>
    setCondition(
      present?.conditions?.filter(({ type }) => type === condition.type),
      condition,
      now.toISOString().replace(/\.\d+Z$/, 'Z'),
    ),
  );
  const status = {
    ...blankStatus(kind),
    ...present,
    ...view.shown,
    status: view.status,
    operationContext: view.keepsContext === true ? present?.operationContext : view.operationContext,
    observedGeneration: view.observedGeneration ?? present?.observedGeneration,
    conditions,
  };
  return JSON.parse(JSON.stringify(status)) as object;
}
