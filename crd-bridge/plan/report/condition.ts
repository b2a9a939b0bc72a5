/** The condition `ReportStored`, which is also the record that a report is still owed (O7.5). */
import { REPORT_STORED } from '../../../api/plan/report/names.js';
import type { DRPlan, DRPlanExecutionSpec, DRPlanExecutionStatus } from '../../../api/plan/types.js';
import { findCondition, setCondition, type ConditionUpdate } from '../../core/status/conditions.js';

export type ReportState = Pick<ConditionUpdate, 'status' | 'reason' | 'message'>;

export function withReportState(
  status: DRPlanExecutionStatus,
  state: ReportState,
  now: string,
): DRPlanExecutionStatus {
  const { observedGeneration } = status;
  const update = {
    type: REPORT_STORED,
    ...state,
    ...(observedGeneration !== undefined && { observedGeneration }),
  };
  return { ...status, conditions: setCondition(status.conditions, update, now) };
}

/**
 * Adds the condition to the status of a run that has just started. However the run ends, its terminal status then has
 * the condition, and no additional write is needed.
 */
export function withReportExpected(
  started: DRPlanExecutionStatus,
  run: { plan: DRPlan | undefined; runMode: DRPlanExecutionSpec['runMode'] },
): DRPlanExecutionStatus {
  if (run.plan?.spec.report === undefined || run.runMode === 'Preview') return started;
  const message = 'the bridge stores a signed report after the run has ended';
  return withReportState(
    started,
    { status: 'Unknown', reason: 'ReportPending', message },
    started.startTime ?? '',
  );
}

export const isReportPending = (status: DRPlanExecutionStatus | undefined): boolean =>
  findCondition(status?.conditions, REPORT_STORED)?.status === 'Unknown';
