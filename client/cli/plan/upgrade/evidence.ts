/** Finds the objects that a bridge of release 0.2.0 would misread. */
import { isObject } from '../../../../api/core/json.js';
import { isTerminalExecution } from '../../../../api/core/phase.js';
import type { DRPlan, DRPlanExecution, DRWorkflow } from '../../../../api/plan/types.js';
import { hasEffects, listUnobservedPositions } from '../../../../api/plan/undo/effects.js';

/** The ID of this change in the changelog, and the first release that includes it. */
export const EVIDENCE_CHANGE = { id: 'evidence', since: '0.3.0' } as const;

export function listEvidenceInUse(
  definitions: readonly (DRPlan | DRWorkflow)[],
  executions: readonly DRPlanExecution[],
): string[] {
  const nameOf = ({ metadata }: Pick<DRPlan, 'metadata'>): string => `${metadata.namespace}/${metadata.name}`;
  const live = executions.filter(({ status }) => !isTerminalExecution(status?.phase));
  return [
    ...[...definitions, ...live]
      .filter(({ spec }) => selectsAll(spec))
      .map((one) => `${nameOf(one)} has select: All`),
    ...executions
      .filter(isOpenContinuation)
      .map((one) => `execution ${nameOf(one)} continues another, and is not reverted`),
    ...executions
      .filter(hasOpenUndo)
      .map((one) => `execution ${nameOf(one)} has steps that may have run, or an unfinished rollback hook`),
  ];
}

function selectsAll(value: unknown): boolean {
  if (Array.isArray(value)) return value.some(selectsAll);
  if (!isObject(value)) return false;
  return isObject(value.manifestRef)
    ? value.manifestRef.select === 'All'
    : Object.values(value).some(selectsAll);
}

const isOpenContinuation = ({ spec, status }: DRPlanExecution): boolean =>
  spec.continueExecutionRef !== undefined &&
  (!isTerminalExecution(status?.phase) || (status?.revertedBy === undefined && hasEffects(status)));

const hasOpenUndo = ({ spec, status }: DRPlanExecution): boolean =>
  spec.operationType === 'Execute' &&
  status?.revertedBy === undefined &&
  (status?.unfinishedHooks !== undefined || listUnobservedPositions(status).length > 0);
