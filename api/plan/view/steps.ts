import { isGraph, resolveDependencies, type GraphNode } from '../../core/graph.js';
import type { Tone, ViewStep } from '../../core/view/model.js';
import { workflowLabel } from '../progress.js';
import { isInterrupted } from '../reasons/properties.js';
import { isWaitingAfterFailure } from '../steering/targets.js';
import type { ActionStatus, DRPlanExecutionStatus, DRPlanSpec, WorkflowExecutionStatus } from '../types.js';
import { hideSecretText } from './secret-text.js';

const PHASE_TONES = new Map<string, Tone>([
  ['Running', 'running'],
  ['Succeeded', 'success'],
  ['Failed', 'failure'],
  ['Cancelled', 'warning'],
  ['Canceled', 'warning'],
]);

export const toneOfPhase = (phase: string): Tone => PHASE_TONES.get(phase) ?? 'idle';

/** Skips that hide a failure or leave out work that the plan's author expected. */
const NOTABLE_SKIPS: ReadonlySet<string | undefined> = new Set([
  'SkippedByUser',
  'ToleratedInEmergency',
  'NotDelivered',
  'MayHaveRun',
]);

type Item = Pick<
  ActionStatus,
  'phase' | 'startTime' | 'completionTime' | 'retryCount' | 'reason' | 'message' | 'effect'
>;

function toStep(item: Item, place: Pick<ViewStep, 'id' | 'parent' | 'level' | 'name'>): ViewStep {
  const { reason, message, effect } = item;
  // The CRD has no phase for a step that was stopped for the sake of another, or by a user.
  const phase = item.phase === 'Failed' && isInterrupted(item) ? 'Cancelled' : item.phase;
  return {
    ...place,
    phase,
    tone:
      (phase === 'Skipped' && NOTABLE_SKIPS.has(reason)) ||
      (phase === 'Succeeded' && reason === 'WithoutData') ||
      [
        'NoEvidence',
        'OtherPod',
        'ShellMissing',
        'UndeclaredVariable',
        'KeptVariable',
        'DestroysResource',
        'LastAppliedConfiguration',
      ].includes(reason ?? '')
        ? 'warning'
        : toneOfPhase(phase),
    start: item.startTime,
    end: item.completionTime,
    retries: item.retryCount ?? 0,
    dependsOn: [],
    reason,
    message,
    effect,
  };
}

/** Without any dependsOn, stages run in list order. */
const listStageDependencies = (stages: readonly GraphNode[]): string[][] =>
  isGraph(stages)
    ? resolveDependencies(stages).map((indexes) => indexes.map(String))
    : stages.map((_, index) => (index === 0 ? [] : [String(index - 1)]));

/** Lists the stages of a plan and their workflows. Nothing runs, so they have no phase. */
export function listPlanSteps({ stages }: DRPlanSpec): ViewStep[] {
  const dependencies = listStageDependencies(stages);
  const idle = { phase: '', tone: 'idle', retries: 0 } as const;
  return stages.flatMap(({ name, description, workflows }, index): ViewStep[] => [
    {
      ...idle,
      id: String(index),
      level: 'stage',
      name,
      message: description && hideSecretText(description),
      dependsOn: dependencies[index] ?? [],
    },
    ...workflows.map(({ workflowRef, forEach }, at) => ({
      ...idle,
      id: `${index}/${at}`,
      parent: String(index),
      level: 'workflow',
      name: workflowRef.name,
      message: forEach && `runs once for each ${forEach.param}`,
      dependsOn: [],
    })),
  ]);
}

/** Lists the stages, workflows, actions and clusters of a run. The ID of a step is its position, such as `1/0/2`. */
export function listRunSteps({ stageStatuses = [], undone = [] }: DRPlanExecutionStatus): ViewStep[] {
  const undonePositions = new Set(undone);
  const dependencies = listStageDependencies(stageStatuses);
  return stageStatuses.flatMap((stage, index): ViewStep[] => {
    const children = (stage.workflowExecutions ?? []).flatMap((workflow, at) =>
      listWorkflowSteps(workflow, { id: `${index}/${at}`, parent: String(index) }, undonePositions),
    );
    const own = toStep(stage, { id: String(index), level: 'stage', name: stage.name });
    return [{ ...withWaitOf(children, own), dependsOn: dependencies[index] ?? [] }, ...children];
  });
}

/** A collapsed stage or workflow must show that something in it waits for a user. */
const withWaitOf = (children: readonly ViewStep[], step: ViewStep): ViewStep =>
  step.tone === 'running' && children.some(({ tone }) => tone === 'waiting')
    ? { ...step, tone: 'waiting' }
    : step;

function listWorkflowSteps(
  workflow: WorkflowExecutionStatus,
  place: { id: string; parent: string },
  undone: ReadonlySet<string>,
): ViewStep[] {
  const own = toStep(workflow, { ...place, level: 'workflow', name: workflowLabel(workflow) });
  const actions = (workflow.actionStatuses ?? []).flatMap((action, index): ViewStep[] => {
    const id = `${place.id}/${index}`;
    const isAsking = action.phase === 'Running' && action.outputs?.approval !== undefined;
    return [
      {
        ...toStep(action, { id, parent: place.id, level: 'action', name: action.name }),
        type: action.type,
        ...(action.carriedOver !== undefined && {
          message: [`carried over from ${action.carriedOver}`, action.message ?? []].flat().join(': '),
        }),
        ...(isAsking && { tone: 'waiting' }),
        // No revert reaches what an action has left in another cluster.
        ...(undone.has(id) && action.leftIn === undefined && { effect: 'Undone' }),
      },
      ...listAttemptSteps(action, id),
      ...(action.clusterStatuses ?? []).map((one) =>
        toStep(one, { id: `${id}@${one.cluster}`, parent: id, level: 'cluster', name: one.cluster }),
      ),
    ];
  });
  return [
    isWaitingAfterFailure(workflow) ? { ...own, tone: 'waiting' } : withWaitOf(actions, own),
    ...actions,
  ];
}

/** A failure that a user has retried is a warning, however the action ended. */
const listAttemptSteps = ({ name, earlierAttempts = [] }: ActionStatus, parent: string): ViewStep[] =>
  earlierAttempts.map((attempt) => ({
    ...toStep(
      { ...attempt, phase: attempt.succeeded === true ? 'Succeeded' : 'Failed' },
      { id: `${parent}#${attempt.number}`, parent, level: 'attempt', name: `${name} #${attempt.number}` },
    ),
    tone: attempt.reason === 'FailFast' || attempt.succeeded === true ? 'idle' : 'warning',
  }));
