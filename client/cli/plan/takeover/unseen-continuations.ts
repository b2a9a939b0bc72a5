/** A journal with gaps can lack a continuation, a retry or a revert that has run. What it took up is then in doubt (S10.6). */
import { ANNOTATIONS } from '../../../../api/core/group.js';
import { readNesting } from '../../../../api/plan/order/nesting.js';
import { hasStarted, lastPartOf, parentNameOf } from '../../../../api/plan/related-executions.js';
import type { DRPlanExecution } from '../../../../api/plan/types.js';
import { listPlacedActions } from '../../../../api/plan/undo/placed-actions.js';
import {
  applyUnseenContinuation,
  applyUnseenRevert,
} from '../../../../crd-bridge/plan/journal/recovery/interrupted-run.js';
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
    if (parent === undefined) return;
    const parts = [parent.metadata, ...(parent.status?.continues?.parts ?? [])].map((part) => part.name);
    const open = listPlacedActions(parent.status?.stageStatuses ?? [])
      .filter(({ status }) => status.phase !== 'Succeeded')
      .map(({ position }) => position);
    // The status of an interrupted action may lack the reference to its execution.
    for (const one of executions.values())
      if (
        one.metadata.namespace === metadata.namespace &&
        one.spec.operationType === 'Execute' &&
        parts.includes(parentNameOf(one) ?? '') &&
        open.includes(readNesting(one.metadata.annotations?.[ANNOTATIONS.nestedIn])?.at ?? '')
      )
        mark(lastPartOf(one, findStarted));
  }
  function mark(one: DRPlanExecution | undefined): void {
    if (one?.status === undefined || interrupted.has(one) || one.status.phase === 'Succeeded') return;
    // A second continuation of it would have been refused.
    if (lastPartOf(one, findStarted) !== one) return;
    markNested(one);
    one.status = applyUnseenContinuation(one.status, metadata.name);
  }
  if (spec.operationType !== 'Execute') {
    const target = find(spec.revertExecutionRef);
    if (target?.status !== undefined && !hasStarted(run) && spec.runMode !== 'Preview')
      target.status = applyUnseenRevert(target.status, run);
    return;
  }
  (hasStarted(run) ? markNested : mark)(find(spec.continueExecutionRef));
  markNested(run);
}
