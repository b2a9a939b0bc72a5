/** A journal with gaps can lack a continuation, a retry or a revert that has run. What it took up is then in doubt (S10.6). */
import { ANNOTATIONS } from '../../../../api/core/group.js';
import { readNesting } from '../../../../api/plan/order/nesting.js';
import { hasStarted, lastPartOf, parentNameOf } from '../../../../api/plan/related-executions.js';
import type { DRPlanExecution, DRPlanExecutionStatus } from '../../../../api/plan/types.js';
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
  now: string,
): void {
  const { metadata, spec } = run;
  const findStarted = ({ name = '' }: { name?: string | undefined }): DRPlanExecution | undefined => {
    const found = executions.get(objectRecordId({ ...metadata, name }));
    return found !== undefined && hasStarted(found) ? found : undefined;
  };
  const listNested = (parent: DRPlanExecution | undefined): DRPlanExecution[] =>
    listNewestNested(parent, [...executions.values()]).map((one) => lastPartOf(one, findStarted));
  function mark(
    one: DRPlanExecution | undefined,
    apply: (status: DRPlanExecutionStatus) => DRPlanExecutionStatus,
  ): void {
    // Only the last part of a chain can be continued or reverted.
    if (one?.status === undefined || interrupted.has(one) || lastPartOf(one, findStarted) !== one) return;
    for (const nested of listNested(one)) mark(nested, apply);
    one.status = apply(one.status);
  }

  if (spec.operationType === 'Revert') {
    if (!hasStarted(run) && spec.runMode !== 'Preview')
      mark(findStarted({ name: spec.revertExecutionRef }), (status) => applyUnseenRevert(status, run, now));
    return;
  }
  const predecessor = findStarted({ name: spec.continueExecutionRef });
  for (const one of hasStarted(run) ? [predecessor, run].flatMap(listNested) : [predecessor])
    mark(one, (status) =>
      status.phase === 'Succeeded' ? status : applyUnseenContinuation(status, metadata.name),
    );
}

/** The last execution of each action that has not succeeded. The status of an interrupted action may lack the reference. */
function listNewestNested(
  parent: DRPlanExecution | undefined,
  executions: readonly DRPlanExecution[],
): DRPlanExecution[] {
  if (parent === undefined) return [];
  const { metadata, status: { continues, stageStatuses = [] } = {} } = parent;
  const parts = [metadata, ...(continues?.parts ?? [])].map(({ name }) => name);
  const nested = executions
    .filter((one) => one.metadata.namespace === metadata.namespace && parts.includes(parentNameOf(one) ?? ''))
    .filter((one) => one.spec.operationType === 'Execute' && hasStarted(one))
    .sort((a, b) => Date.parse(b.status?.startTime ?? '') - Date.parse(a.status?.startTime ?? ''));
  return listPlacedActions(stageStatuses)
    .filter(({ status }) => status.phase !== 'Succeeded')
    .flatMap(
      ({ position }) =>
        nested.find(
          (one) => readNesting(one.metadata.annotations?.[ANNOTATIONS.nestedIn])?.at === position,
        ) ?? [],
    );
}
