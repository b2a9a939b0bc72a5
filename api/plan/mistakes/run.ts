/** Decides which mistakes refuse a run. Admission, the start and the command line share it (S17.2). */
import { describeProblems, HAS_MISTAKES, mistake, mistakesOf, type Problem } from '../../core/problem.js';
import { formatTruncatedList } from '../../core/text.js';
import { findParentReference } from '../runs/links.js';
import type { Snapshot } from '../snapshot/snapshot-types.js';
import { TRIGGER_LABEL } from '../triggers/names.js';
import type { DRPlanExecution } from '../types.js';
import { checkRunParameters, type PlanDefinition } from './parameter-names.js';

const MAX_NAMED = 5;

export interface RunRequest {
  execution: DRPlanExecution;
  snapshot: Snapshot;
  /** The plan as it is written, because a drill and mode Delete change it in the snapshot. */
  definition?: PlanDefinition | undefined;
  /** What validating the plan has found. */
  planProblems: readonly Problem[];
}

/** Whether a stored object has supplied the parameters of an execution, and not a person who can correct them now. */
export const isStoredRequest = (execution: DRPlanExecution): boolean =>
  findParentReference(execution) !== undefined || execution.metadata.labels?.[TRIGGER_LABEL] !== undefined;

/** Returns errors for the mistakes that refuse the run, and warnings for those with which it goes on. */
export function checkRunMistakes({ execution, snapshot, definition, planProblems }: RunRequest): Problem[] {
  const { spec } = execution;
  // A continuation cannot be corrected, and takes only parameters that the plan lists as changeable.
  if (spec.continueExecutionRef !== undefined) return [];
  // A nested run was checked with its parent. Refusing it would stop a recovery or an undo halfway.
  const isNested = findParentReference(execution) !== undefined;
  const refuseIf = (isRefused: boolean, problems: readonly Problem[]): Problem[] =>
    problems.map((problem) => (isRefused && !isNested ? { ...problem, severity: 'error' } : problem));
  const { name } = snapshot.plan;
  const workflows = Object.values(snapshot.workflows).map((workflow) => workflow.spec);
  const plan = { spec: snapshot.plan.spec, workflows, ...definition, name };
  const given = checkRunParameters(spec.params, 'spec.params', plan);
  if (spec.operationType === 'Revert') return refuseIf(true, given);
  const isEmergency = snapshot.runMode === 'Emergency';
  return [
    ...refuseIf(!isEmergency || !isStoredRequest(execution), given),
    ...refuseIf(!isEmergency, summarizeMistakes(name, mistakesOf(planProblems))),
    ...refuseIf(snapshot.runMode === 'Planned', checkModeIsSet(snapshot)),
  ];
}

function summarizeMistakes(plan: string, mistakes: readonly Problem[]): Problem[] {
  if (mistakes.length === 0) return [];
  const more = mistakes.length > MAX_NAMED ? `; and ${mistakes.length - MAX_NAMED} more` : '';
  const message = `plan "${plan}" has mistakes, so only an Emergency run starts: ${describeProblems(mistakes.slice(0, MAX_NAMED))}${more}`;
  return [mistake('spec.planRef', HAS_MISTAKES, message)];
}

export function checkModeIsSet({ plan }: Snapshot): Problem[] {
  const actions = new Set(
    plan.spec.stages.flatMap(({ name, workflows }) =>
      workflows.flatMap(({ workflowRef, removals = [] }) =>
        removals.map((action) => `${name}/${workflowRef.name}/${action}`),
      ),
    ),
  );
  if (actions.size === 0) return [];
  const message = `is not set, but the plan has actions that are meant only for Delete or Rollback, and never run without a mode: ${formatTruncatedList([...actions], MAX_NAMED)}; did you mean mode Install (--mode Install)?`;
  return [mistake('spec.mode', 'ModeNotSet', message)];
}
