/** What makes a run a fenced drill, and what such a drill does with each action (O3.3, O4.1, O4.2). */
import type {
  Action,
  DrillCoverage,
  DrillMode,
  DrillSpec,
  DRPlanSpec,
  Parameter,
  StageStatus,
} from '../types.js';

export const DEFAULT_DRILL_TIMEOUT_MS = 4 * 3_600_000;
export const MAX_HOLD_MS = 24 * 3_600_000;

/** The drill settings that apply to a run of a plan. Undefined unless the run is a fenced drill. */
export const drillSpecOf = (run: {
  plan: { spec: { drill?: DrillSpec | undefined } };
  runMode?: string | undefined;
}): DrillSpec | undefined => (run.runMode === 'Drill' ? run.plan.spec.drill : undefined);

/** Why a plan without `spec.drill` cannot be drilled (S17.9). */
export const describeUnfencedDrill = (
  plan: string,
  application?: string,
): { reason: 'DrillNotFenced'; message: string } => ({
  reason: 'DrillNotFenced',
  message:
    application !== undefined
      ? `plan "${plan}" belongs to application "${application}", which has no copy to drill on; preview the move with "drover run ${plan} --dry-run" (runMode Preview)`
      : `plan "${plan}" has no spec.drill, so a drill would change its real targets; add spec.drill with a fence, or check the plan with runMode Preview`,
});

/** These types write nothing to Kubernetes themselves, and a nested plan has a fence of its own. */
const runsByDefault = ({ type, wait }: Action): boolean =>
  type === 'Approval' ||
  type === 'Notify' ||
  type === 'Plan' ||
  (type === 'Wait' && wait?.duration !== undefined);

export const drillModeOf = (action: Action, drill: DrillSpec): DrillMode =>
  action.drill ?? (runsByDefault(action) ? 'Run' : (drill.default ?? 'DryRun'));

/** The reason and message of an action that a drill does not run. */
export const DRILL_SKIPS = {
  Run: undefined,
  DryRun: { reason: 'DryRun', message: 'a drill only checks this action by dry run' },
  Skip: { reason: 'SkippedInDrill', message: 'a drill skips this action' },
} as const;

/** Adds a drill's parameters to an execution's, which override them. */
export function withDrillParams(own: readonly Parameter[], drill: DrillSpec | undefined): Parameter[] {
  const fromDrill = drill?.params ?? [];
  const setsValue = ({ value, default: fallback, valueFrom }: Parameter): boolean =>
    (value ?? fallback ?? valueFrom?.manifestRef) !== undefined;
  const kept = own.filter((param) => setsValue(param) || !fromDrill.some(({ name }) => name === param.name));
  return [...kept, ...fromDrill.filter(({ name }) => !kept.some((param) => param.name === name))];
}

/** A drill parameter that receives the items of a `forEach` replaces them all, so the workflow runs once. */
export function withoutReplacedItems(spec: DRPlanSpec, drill: DrillSpec | undefined): DRPlanSpec {
  if (drill?.params === undefined) return spec;
  const names = new Set<string | undefined>(drill.params.map(({ name }) => name));
  const stages = spec.stages.map((stage) => ({
    ...stage,
    workflows: stage.workflows.map((use) =>
      names.has(use.forEach?.param) ? { ...use, forEach: undefined } : use,
    ),
  }));
  return { ...spec, stages };
}

/** Counts what a drill has done with the actions that have ended. A nested drill counts as its own actions. */
export function countDrillCoverage(stages: readonly StageStatus[]): DrillCoverage {
  const coverage = { ran: 0, dryRun: 0, skipped: 0 };
  const workflows = stages.flatMap(({ workflowExecutions = [] }) => workflowExecutions);
  for (const { phase, reason, effect, outputs } of workflows.flatMap(
    ({ actionStatuses = [] }) => actionStatuses,
  )) {
    const nested = outputs?.planExecutionRef?.coverage;
    if (nested !== undefined)
      for (const field of ['ran', 'dryRun', 'skipped'] as const) coverage[field] += nested[field];
    else if (phase === 'Succeeded' || phase === 'Failed' || effect !== undefined) coverage.ran += 1;
    else if (reason === 'DryRun') coverage.dryRun += 1;
    else if (phase === 'Skipped') coverage.skipped += 1;
  }
  return coverage;
}
