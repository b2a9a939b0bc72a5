/** The view models of DR plans (O10.7). These pure functions load no schema. */
import { ANNOTATIONS } from '../core/group.js';
import { toFacts, toLinks } from '../core/view/model.js';
import type { Tone, ViewClock, ViewFact, ViewModel, ViewProblem } from '../core/view/model.js';
import { parentLinkOf } from './runs/links.js';
import { TRIGGER_LABEL } from './triggers/names.js';
import type { DRPlanExecution, DRPlanExecutionStatus } from './types.js';
import { listAuditEntries } from './view/audit.js';
import { listCriticalSteps } from './view/critical-path.js';
import {
  describeCleanUp,
  describeDrillCoverage,
  describeOpenRequests,
  describePreflight,
  describeRecoveryPoint,
} from './view/facts.js';
import { describeLead } from './view/lead.js';
import { readRunAccount } from './view/new-execution.js';
import { listRunOperations, type RunViewOptions } from './view/operations.js';
import { buildRunParameterTable } from './view/parameters.js';
import { listRunProblems } from './view/problems.js';
import { describeRepeat } from './view/repeat.js';
import { listRunSteps, toneOfPhase } from './view/steps.js';
import { toUntriedTables } from './view/untried.js';
import { listRunWaits } from './view/waits.js';
import { progressText } from './view/progress.js';
import { listRevertPreviewTables } from './view/revert-preview.js';
import { listUnacceptedTables } from './view/consent-operations.js';

export { buildPlanView } from './view/plan.js';
export { buildReportView } from './view/report.js';
export { buildTriggerView } from './view/trigger.js';

export function buildExecutionView(execution: DRPlanExecution, options: RunViewOptions = {}): ViewModel {
  const { metadata, spec, status = {} } = execution;
  const { phase = 'Pending', reason, message } = status;
  const steps = listRunSteps(status);
  const waits = listRunWaits(execution);
  const problems = listRunProblems(status, { steps, isWaiting: waits.length > 0 });
  const finishedBy = options.reverted?.status?.revertedBy?.name;
  return {
    phase,
    lead: describeLead(execution, { steps, waits, problems }),
    tone: waits.length > 0 ? 'waiting' : toneOfRun(phase, problems),
    reason,
    message,
    steps,
    waits,
    problems,
    operations: listRunOperations(execution, waits, options),
    audit: listAuditEntries(execution, options),
    clock: readClock(status),
    facts: listRunFacts(execution),
    links: [
      ...toLinks('Plan', 'DRPlan', spec.planRef),
      ...toLinks('Trigger', 'DRTrigger', metadata.labels?.[TRIGGER_LABEL]),
      ...toLinks('Part of', 'DRPlanExecution', parentLinkOf(execution)?.name),
      ...toLinks('Continues', 'DRPlanExecution', spec.continueExecutionRef),
      ...toLinks('Continued by', 'DRPlanExecution', status.continuedBy?.name),
      ...toLinks('Reverts', 'DRPlanExecution', spec.revertExecutionRef),
      ...toLinks('Reverted by', 'DRPlanExecution', status.revertedBy?.name),
      ...toLinks('Reversed by', 'DRPlanExecution', status.reversedBy?.name),
      ...toLinks('Finished by', 'DRPlanExecution', finishedBy === metadata.name ? undefined : finishedBy),
      ...toLinks('Preempted', 'DRPlanExecution', status.preempted?.name),
      ...toLinks('Preempted by', 'DRPlanExecution', status.preemptedBy?.name),
    ],
    criticalPath: listCriticalSteps(status),
    tables: [
      buildRunParameterTable(execution),
      ...listUnacceptedTables(execution),
      ...toUntriedTables(status.preflight),
      ...listRevertPreviewTables(status),
    ],
    badge: spec.operationType === 'Revert' ? 'Revert' : spec.runMode === 'Planned' ? undefined : spec.runMode,
    repeat: describeRepeat(execution),
  };
}

function listRunFacts(execution: DRPlanExecution): ViewFact[] {
  const { metadata, spec, status = {} } = execution;
  return toFacts({
    'Run mode': spec.runMode,
    Mode: spec.mode,
    Progress: progressText(status),
    RPO: describeRecoveryPoint(status),
    'Drill coverage': describeDrillCoverage(status),
    'Clean-up': describeCleanUp(status),
    Preflight: describePreflight(status),
    'Requested by': metadata.annotations?.[ANNOTATIONS.requestedBy],
    Reason: spec.reason,
    'Runs as': readRunAccount(execution),
    Started: status.startTime,
    Ended: status.completionTime,
    'Open requests': describeOpenRequests(execution),
    Omitted: status.omitted,
  });
}

function toneOfRun(phase: string, problems: readonly ViewProblem[]): Tone {
  const tone = toneOfPhase(phase);
  return tone !== 'failure' && problems.length > 0 ? 'warning' : tone;
}

export function readClock({ objectives }: DRPlanExecutionStatus): ViewClock | undefined {
  if (objectives?.rto === undefined) return undefined;
  const { target, state, startTime: start, deadline, measured } = objectives.rto;
  return { target, state, start, deadline, measured };
}
