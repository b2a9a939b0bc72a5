/**
 * Determines whether a run needs a current worker (S8.21). Workers ignore fields that they do not know, which would
 * make a poll send one request, or a request go out without its guard.
 */
import { isObject } from '../../core/json.js';
import { blockOf, rollbackOf } from '../actions/action-defaults.js';
import { findDescriptor } from '../actions/table.js';
import { findPlaceholders } from '../template/placeholders.js';
import type { Action } from '../types.js';
import { collectStrings } from '../validate/sample.js';
import { usesStageOutputs } from './passed-sources.js';
import type { Snapshot } from './snapshot-types.js';
import { drillSpecOf } from '../drill/fenced.js';

/** Returns 4 if a snapshot uses a field that release 0.3.0 would ignore, 3 if 0.2.0 would, and 2 if 0.1.0 would. */
export function findRequiredRevision({
  plan,
  workflows,
  runMode,
  assumeDown,
}: Snapshot): 2 | 3 | 4 | undefined {
  const actions = Object.values(workflows).flatMap(({ spec }) => spec.actions);
  const withRollbacks = [...actions, ...actions.flatMap((action) => rollbackOf(action) ?? [])];
  if (withRollbacks.some(needsRevision4)) return 4;
  const { stages } = plan.spec;
  const spansStages = usesStageOutputs(stages) || stages.some((stage) => stage.finally === true);
  if (assumeDown !== undefined || spansStages || withRollbacks.some(needsRevision3)) return 3;
  const needsRevision2 =
    plan.spec.steering !== undefined ||
    drillSpecOf({ plan, runMode }) !== undefined ||
    (runMode === 'Emergency' && actions.some(({ emergency }) => emergency !== undefined)) ||
    plan.spec.stages.some((stage) => stage.workflows.some(({ forEach }) => forEach !== undefined)) ||
    withRollbacks.some((action) => action.outputs !== undefined || usesAnyField(action, 'revision2Fields'));
  return needsRevision2 ? 2 : undefined;
}

const needsRevision4 = (action: Action): boolean =>
  action.target?.auth?.eks?.tokenAudience !== undefined || usesAnyField(action, 'revision4Fields');

const needsRevision3 = (action: Action): boolean =>
  (action.secrets ?? action.secretOutputs ?? action.target?.auth) !== undefined ||
  usesAnyField(action, 'revision3Fields') ||
  collectStrings(blockOf(action)).some(
    (text) => text.includes('toJson') && findPlaceholders(text).placeholders.some(({ isJson }) => isJson),
  );

function usesAnyField(action: Action, list: `revision${2 | 3 | 4}Fields`): boolean {
  const valueAt = (path: string): unknown =>
    path.split('.').reduce((value, key) => (isObject(value) ? value[key] : undefined), blockOf(action));
  const fields = findDescriptor(action.type)?.[list] ?? [];
  return fields.some((path) => valueAt(path) !== undefined);
}
