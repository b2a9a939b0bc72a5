/** A journal with gaps can lack a continuation or a retry that has run. What it took up is then in doubt (S10.6). */
import { hasStarted, lastPartOf } from '../../../../api/plan/related-executions.js';
import type { DRPlanExecution } from '../../../../api/plan/types.js';
import { listPlacedActions } from '../../../../api/plan/undo/placed-actions.js';
import { applyUnseenContinuation } from '../../../../crd-bridge/plan/journal/recovery/interrupted-run.js';
import { objectRecordId } from '../../../../runtime/journal/names.js';

/**
 * Marks, in place, the finished executions that an interrupted one may have taken up without a record.
 *
 * @param executions by record ID, with the links of the continuations that have started
 * @param interrupted their status has the doubt already
 */
export function markUnseenContinuations(
  executions: ReadonlyMap<string, DRPlanExecution>,
  interrupted: ReadonlySet<DRPlanExecution>,
  run: DRPlanExecution,
): void {
  const { metadata, spec } = run;
  const find = (name = ''): DRPlanExecution | undefined =>
    executions.get(objectRecordId({ ...metadata, name }));
  const findStarted = ({ name }: { name: string }): DRPlanExecution | undefined => {
    const found = find(name);
    return found !== undefined && hasStarted(found) ? found : undefined;
  };
  function markNested(parent: DRPlanExecution | undefined): void {
    for (const { status: action } of listPlacedActions(parent?.status?.stageStatuses ?? [])) {
      const nested = find(action.outputs?.planExecutionRef?.name);
      if (nested !== undefined && action.phase !== 'Succeeded') mark(lastPartOf(nested, findStarted));
    }
  }
  function mark(one: DRPlanExecution | undefined): void {
    if (one?.status === undefined || interrupted.has(one) || one.status.phase === 'Succeeded') return;
    // A second continuation of it would have been refused.
    if (lastPartOf(one, findStarted) !== one) return;
    markNested(one);
    one.status = applyUnseenContinuation(one.status, metadata.name);
  }
  if (spec.operationType !== 'Execute') return;
  (hasStarted(run) ? markNested : mark)(find(spec.continueExecutionRef));
  markNested(run);
}
