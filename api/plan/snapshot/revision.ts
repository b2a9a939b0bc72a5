/**
 * Determines whether a run needs a current worker (S8.21). Workers ignore fields that they do not know, which would
 * make a poll send one request, or a request go out without its guard.
 */
import { isObject } from '../../core/json.js';
import { blockOf, rollbackOf } from '../actions/action-defaults.js';
import { findDescriptor } from '../actions/table.js';
import type { Action } from '../types.js';
import type { Snapshot } from './snapshot-types.js';
import { drillSpecOf } from '../drill/fenced.js';

/** Whether a snapshot uses a field that a worker of release 0.1.0 would ignore. */
export function needsRevision2({ plan, workflows, runMode }: Snapshot): boolean {
  const actions = Object.values(workflows).flatMap(({ spec }) => spec.actions);
  return (
    plan.spec.steering !== undefined ||
    drillSpecOf({ plan, runMode }) !== undefined ||
    (runMode === 'Emergency' && actions.some(({ emergency }) => emergency !== undefined)) ||
    plan.spec.stages.some((stage) => stage.workflows.some(({ forEach }) => forEach !== undefined)) ||
    actions.some((action) => usesNewField(action) || usesNewField(rollbackOf(action)))
  );
}

function usesNewField(action: Action | undefined): boolean {
  if (action === undefined) return false;
  const valueAt = (path: string): unknown =>
    path.split('.').reduce((value, key) => (isObject(value) ? value[key] : undefined), blockOf(action));
  const fields = findDescriptor(action.type)?.revision2Fields ?? [];
  return action.outputs !== undefined || fields.some((path) => valueAt(path) !== undefined);
}
