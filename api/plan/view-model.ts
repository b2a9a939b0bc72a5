/** The view models of DR plans (O10.7). These pure functions load no schema, and need neither Node.js nor a browser. */
import { ANNOTATIONS } from '../core/group.js';
import { toFacts, toLinks } from '../core/view-model.js';
import type { Tone, ViewClock, ViewModel, ViewProblem } from '../core/view-model.js';
import { readNesting } from './order/nesting.js';
import { TRIGGER_LABEL } from './triggers/names.js';
import type { DRPlanExecution, DRPlanExecutionStatus } from './types.js';
import { listAuditEntries, type ViewOptions } from './view/audit.js';
import {
  describeCleanUp,
  describeDrillCoverage,
  describePreflight,
  describeRecoveryPoint,
} from './view/facts.js';
import { listRunOperations } from './view/operations.js';
import { listRunProblems } from './view/problems.js';
import { listRunSteps, toneOfPhase } from './view/steps.js';
import { listRunWaits } from './view/waits.js';
import { progressText } from './view/progress.js';

export { buildPlanView } from './view/plan.js';
export { buildTriggerView } from './view/trigger.js';

export function buildExecutionView(execution: DRPlanExecution, options: ViewOptions = {}): ViewModel {
  const { metadata, spec, status = {} } = execution;
  const { phase = 'Pending', reason, message } = status;
  const steps = listRunSteps(status);
  const waits = listRunWaits(execution);
  const problems = listRunProblems(status, { steps, isWaiting: waits.length > 0 });
  return {
    phase,
    tone: waits.length > 0 ? 'waiting' : toneOfRun(phase, problems),
    reason,
    message,
    steps,
    waits,
    problems,
    operations: listRunOperations(execution, waits),
    audit: listAuditEntries(execution, options),
    clock: readClock(status),
    facts: toFacts({
      'Run mode': spec.runMode,
      Progress: progressText(status) || undefined,
      RPO: describeRecoveryPoint(status),
      'Drill coverage': describeDrillCoverage(status),
      'Clean-up': describeCleanUp(status),
      Preflight: describePreflight(status),
    }),
    links: [
      ...toLinks('Plan', 'DRPlan', spec.planRef),
      ...toLinks('Trigger', 'DRTrigger', metadata.labels?.[TRIGGER_LABEL]),
      ...toLinks(
        'Part of',
        'DRPlanExecution',
        readNesting(metadata.annotations?.[ANNOTATIONS.nestedIn])?.parent.name,
      ),
      ...toLinks('Reverts', 'DRPlanExecution', spec.revertExecutionRef),
      ...toLinks('Reverted by', 'DRPlanExecution', status.revertedBy?.name),
    ],
  };
}

function toneOfRun(phase: string, problems: readonly ViewProblem[]): Tone {
  const tone = toneOfPhase(phase);
  return tone !== 'failure' && problems.length > 0 ? 'warning' : tone;
}

function readClock({ objectives }: DRPlanExecutionStatus): ViewClock | undefined {
  if (objectives?.rto === undefined) return undefined;
  const { target, state, startTime: start, deadline, measured } = objectives.rto;
  return { target, state, start, deadline, measured };
}
