/** The stages and run tasks of a Terraform run as steps. The ID of a stage is its name in status. */
import type { Tone, ViewStep, ViewWait } from '../../core/view/model.js';
import { chainSteps, type SequenceStep } from '../../core/view/parts.js';
import { isSuccessfulRunPhase, isTerminalRunPhase } from '../run-ends.js';
import type { RunStage } from '../run-stages.js';
import { hasTaskFailed, type RunTaskResult } from '../run-summary.js';
import type { TerraformRun } from '../schema/run.js';

type ShownStage = Exclude<RunStage, 'completed'>;

/** In the order of a run. */
const STAGE_NAMES: Record<ShownStage, string> = {
  pending: 'Queue',
  fetching: 'Fetch configuration',
  pre_plan_run_tasks: 'Pre-plan tasks',
  init: 'Init',
  planning: 'Plan',
  saving_plan: 'Save plan',
  post_plan_run_tasks: 'Post-plan tasks',
  apply_pending: 'Approval',
  pre_apply_run_tasks: 'Pre-apply tasks',
  restoring_plan: 'Restore plan',
  applying: 'Apply',
  saving_state: 'Save state',
  post_apply_run_tasks: 'Post-apply tasks',
};
const STAGES = Object.keys(STAGE_NAMES) as ShownStage[];

const rankOf = (stage: RunStage): number => (stage === 'completed' ? STAGES.length : STAGES.indexOf(stage));
const isApplyStage = (stage: RunStage): boolean => rankOf(stage) >= rankOf('apply_pending');

const stageOfTask = ({ stage }: RunTaskResult): ShownStage => `${stage}_run_tasks`;
export const taskStepId = (task: RunTaskResult): string => `${stageOfTask(task)}/${task.name}`;

const canApply = ({ spec, status }: TerraformRun): boolean =>
  (spec.type ?? 'plan_and_apply') === 'plan_and_apply' && status?.phase !== 'planned_and_finished';

/** An apply that cannot reuse the plan's directory goes through `fetching` and `init` again. */
const asPartOfApply = (run: TerraformRun, stage: RunStage): RunStage =>
  (stage === 'fetching' || stage === 'init') && canApply(run) && run.status?.planDigest !== undefined
    ? 'restoring_plan'
    : stage;

/** The stage that a run is in, or in which it ended. */
export const currentStageOf = (run: TerraformRun): RunStage =>
  asPartOfApply(run, run.status?.stage ?? 'pending');

interface StageEntry {
  stage: RunStage;
  startTime: string | undefined;
}

function listStageEntries(run: TerraformRun): StageEntry[] {
  const { stageHistory = [], stage = 'pending' } = run.status ?? {};
  // A run from an earlier release has left the queue at an unknown time.
  if (stageHistory.length === 0 && stage !== 'pending') return [];
  const planned = stageHistory.findLastIndex(
    (entry) => rankOf(entry.stage) >= rankOf('planning') && rankOf(entry.stage) <= rankOf('apply_pending'),
  );
  return [
    { stage: 'pending', startTime: run.metadata.creationTimestamp },
    ...stageHistory.map((entry, index) =>
      planned >= 0 && index > planned ? { ...entry, stage: asPartOfApply(run, entry.stage) } : entry,
    ),
  ];
}

export function listTfRunSteps(run: TerraformRun, waits: readonly ViewWait[]): ViewStep[] {
  const { taskResults = [], completionTime } = run.status ?? {};
  const entries = listStageEntries(run);
  const waiting = new Set(waits.map(({ step }) => step));
  const isShown = (stage: ShownStage): boolean =>
    stage.endsWith('_run_tasks')
      ? stage === run.status?.stage || taskResults.some((task) => stageOfTask(task) === stage)
      : canApply(run) || !isApplyStage(stage);
  const stages = STAGES.filter(isShown).map((stage): SequenceStep => {
    const state = describeStage(run, stage);
    const hasStarted = state.tone !== 'idle';
    const at = hasStarted ? entries.findIndex((entry) => entry.stage === stage) : -1;
    const next = entries.slice(at).find((entry) => rankOf(entry.stage) > rankOf(stage));
    const isWaiting = [...waiting].some((step) => step?.split('/')[0] === stage);
    return {
      id: stage,
      level: 'stage',
      name: STAGE_NAMES[stage],
      ...state,
      ...(isWaiting && { tone: 'waiting' }),
      ...(at >= 0 && {
        start: entries[at]?.startTime,
        end: state.tone === 'running' ? undefined : (next?.startTime ?? completionTime),
      }),
    };
  });
  return chainSteps(stages).flatMap((stage) => [
    stage,
    ...taskResults.filter((task) => stageOfTask(task) === stage.id).map(toTaskStep),
  ]);
}

type StageState = Pick<ViewStep, 'phase' | 'tone' | 'reason' | 'message'>;

function describeStage(run: TerraformRun, stage: ShownStage): StageState {
  const { phase, reason, message, conditions } = run.status ?? {};
  const distance = rankOf(stage) - rankOf(currentStageOf(run));
  if (isSuccessfulRunPhase(phase) || distance < 0) {
    const isAutomatic = conditions?.some((one) => one.type === 'Approved' && one.reason === 'AutoApply');
    return stage === 'apply_pending' && isAutomatic === true
      ? { phase: 'Skipped', tone: 'idle', message: 'the workspace applies automatically' }
      : { phase: 'Succeeded', tone: 'success' };
  }
  if (distance > 0) return { phase: isTerminalRunPhase(phase) ? 'Skipped' : 'Pending', tone: 'idle' };
  if (!isTerminalRunPhase(phase)) return { phase: 'Running', tone: 'running' };
  if (phase === 'cancelled') return { phase: 'Cancelled', tone: 'warning', reason, message };
  return { phase: phase === 'failed' ? 'Failed' : 'Unknown', tone: 'failure', reason, message };
}

const TASK_TONES = new Map<string, Tone>([
  ['running', 'running'],
  ['passed', 'success'],
  ['overridden', 'warning'],
  ['cancelled', 'warning'],
]);

export function toneOfTask(task: RunTaskResult): Tone {
  if (hasTaskFailed(task)) return task.enforcementLevel === 'mandatory' ? 'failure' : 'warning';
  return TASK_TONES.get(task.status) ?? 'idle';
}

const toTaskStep = (task: RunTaskResult): ViewStep => ({
  id: taskStepId(task),
  parent: stageOfTask(task),
  level: 'task',
  name: task.name,
  type: task.enforcementLevel,
  phase: task.status,
  tone: toneOfTask(task),
  start: task.startedAt,
  end: task.completedAt,
  retries: 0,
  dependsOn: [],
  message: task.message,
});
