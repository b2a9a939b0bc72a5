/** The steps of a placement's current or last plan. The ID of a step is its name, such as `F5`. */
import type { ViewStep } from '../../core/view/model.js';
import { chainSteps, type SequenceStep } from '../../core/view/parts.js';
import { findRamenCondition } from '../control.js';
import { PLACEMENT_ANNOTATIONS } from '../names.js';
import { recordedPlanOf, type RecordedPlan } from '../recorded-plan.js';
import { parseRecordedSteps, PLACEMENT_OUTLINE, planStepsOf } from '../steps.js';
import type { PlacementStepName, RecordedSteps } from '../steps.js';
import type { DRPlacementControl } from '../types.js';
import { readPlacementWaits } from '../waits.js';

/** A plan that has not ended, and the step that it is at. */
export interface PlanPosition {
  plan: RecordedPlan;
  step: PlacementStepName;
}

const recordedStepsOf = ({ metadata }: DRPlacementControl, plan: RecordedPlan): RecordedSteps | undefined =>
  parseRecordedSteps(metadata.annotations?.[PLACEMENT_ANNOTATIONS.steps], plan);

export const oldClusterOf = ({ clusters, target }: RecordedPlan): string =>
  clusters.find((cluster) => cluster !== target) ?? target;

/** Undefined unless the Progressing condition names a step of the running plan (P10.4). */
export function findPlanPosition(control: DRPlacementControl): PlanPosition | undefined {
  const plan = recordedPlanOf(control);
  if (plan === undefined || plan.done !== undefined) return undefined;
  const { reason } = findRamenCondition(control, 'Progressing') ?? {};
  const named = reason === 'WaitingForOldHome' ? readPlacementWaits(control)[0]?.step : reason;
  const step = planStepsOf(plan).find((name) => name === named);
  return step && { plan, step };
}

export function listPlacementSteps(control: DRPlacementControl, waitingStep: string | undefined): ViewStep[] {
  const plan = recordedPlanOf(control);
  if (plan === undefined) return [];
  const sequence = planStepsOf(plan);
  const recorded = recordedStepsOf(control, plan);
  const current = findPlanPosition(control)?.step;
  const last = current ?? recorded?.steps.at(-1)?.step;
  const reached = plan.done === 'Completed' ? sequence.length : sequence.findIndex((name) => name === last);
  const clusters = { home: plan.home, target: plan.target, old: oldClusterOf(plan) };
  return chainSteps(
    sequence.map((id, index): SequenceStep => {
      const name = PLACEMENT_OUTLINE[id].title.replace(
        /\{(home|target|old)\}/g,
        (_, role: keyof typeof clusters) => clusters[role],
      );
      const step = { id, level: 'step', name, type: id };
      const { start, end } = readTimes(recorded, id);
      if (id === current) {
        const { message } = findRamenCondition(control, 'Progressing') ?? {};
        return {
          ...step,
          phase: 'Running',
          tone: id === waitingStep ? 'waiting' : 'running',
          start,
          message,
        };
      }
      // Without its end, a start would be drawn as a step that is still running.
      const times = end === undefined ? {} : { start, end };
      // "Done" includes a step that a user skipped, which the annotations do not show.
      if (index < reached) return { ...step, phase: 'Done', tone: 'success', ...times };
      if (index === reached && plan.done !== undefined)
        return { ...step, phase: plan.done, tone: 'warning', ...times };
      if (current !== undefined) return { ...step, phase: 'Pending', tone: 'idle' };
      return {
        ...step,
        phase: plan.done !== undefined && reached >= 0 ? 'Skipped' : 'Unknown',
        tone: 'idle',
      };
    }),
  );
}

function readTimes(recorded: RecordedSteps | undefined, name: string): Pick<ViewStep, 'start' | 'end'> {
  const { steps = [], endedAt } = recorded ?? {};
  const index = steps.findLastIndex(({ step }) => step === name);
  return index < 0 ? {} : { start: steps[index]?.startedAt, end: steps[index + 1]?.startedAt ?? endedAt };
}
