/** A journal with gaps can lack a continuation, a retry or a revert that has run. What it took up is then in doubt (S10.6). */
import { ANNOTATIONS } from '../../../../api/core/group.js';
import { readNesting } from '../../../../api/plan/order/nesting.js';
import {
  earlierExecutionOf,
  hasStarted,
  lastPartOf,
  parentNameOf,
} from '../../../../api/plan/related-executions.js';
import type { DRPlanExecution } from '../../../../api/plan/types.js';
import { listPlacedActions } from '../../../../api/plan/undo/placed-actions.js';
import {
  applyUnseenContinuation,
  applyUnseenRevert,
} from '../../../../crd-bridge/plan/journal/recovery/interrupted-run.js';
import { objectRecordId } from '../../../../runtime/journal/names.js';

/**
 * Marks, in place, the executions that an interrupted one may have taken up without a record.
 *
 * @param executions by record ID, with the links of the continuations that have started
 * @param interrupted their status has the doubt about a continuation already
 */
export function markUnseenContinuations(
  executions: ReadonlyMap<string, DRPlanExecution>,
  interrupted: ReadonlySet<DRPlanExecution>,
  run: DRPlanExecution,
  now: string,
): void {
  const { metadata, spec } = run;
  if (spec.runMode === 'Preview') return;
  const findStarted = ({ name = '' }: { name?: string | undefined }): DRPlanExecution | undefined => {
    const found = executions.get(objectRecordId({ ...metadata, name }));
    return found !== undefined && hasStarted(found) ? found : undefined;
  };
  const listNested = (parent: DRPlanExecution | undefined): DRPlanExecution[] =>
    listNewestNested(parent, [...executions.values()]).map((one) => lastPartOf(one, findStarted));
  // Only the last part of a chain can be continued or reverted.
  const withNested = (one: DRPlanExecution | undefined): DRPlanExecution[] =>
    one === undefined || lastPartOf(one, findStarted) !== one
      ? []
      : [one, ...listNested(one).flatMap(withNested)];
  // A run that has started has recorded that in the earlier one.
  const earlier = findStarted({ name: earlierExecutionOf(spec) });
  const own = spec.operationType === 'Revert' ? [] : listNested(run);
  const affected = (hasStarted(run) ? [...listNested(earlier), ...own] : [earlier]).flatMap(withNested);
  for (const one of affected) {
    const { status = {} } = one;
    if (spec.operationType === 'Revert') one.status = applyUnseenRevert(status, run, now);
    else if (!interrupted.has(one) && status.phase !== 'Succeeded')
      one.status = applyUnseenContinuation(status, metadata.name);
  }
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
