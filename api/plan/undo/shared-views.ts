/** Shrinks a revert that would otherwise be too large: outputs that several steps read are sent once per stage. */
import type { OutputViews, UndoStageInput, UndoStep } from '../snapshot/run.js';

/** Shorter views are repeated in each step that reads them. */
const WORTH_SHARING_CHARACTERS = 100;

/**
 * Moves the steps' large views into a list on the stage and refers to them by index. {@link resolveStepViews} restores them.
 */
export function shareViews(stage: UndoStageInput): UndoStageInput {
  const views: NonNullable<UndoStageInput['views']> = [];
  const places = new Map<string, number>();
  const steps = stage.steps.map((step): UndoStep => {
    const outputs: OutputViews = {};
    const shared: Record<string, number> = {};
    for (const [name, view] of Object.entries(step.outputs)) {
      const text = JSON.stringify(view);
      if (text.length < WORTH_SHARING_CHARACTERS) {
        outputs[name] = view;
        continue;
      }
      const place = places.get(text) ?? views.push(view) - 1;
      places.set(text, place);
      shared[name] = place;
    }
    return Object.keys(shared).length === 0 ? step : { ...step, outputs, shared };
  });
  return views.length === 0 ? stage : { ...stage, steps, views };
}

/** Returns the outputs that a step reads, including the shared ones. */
export function resolveStepViews({ views = [] }: Pick<UndoStageInput, 'views'>, step: UndoStep): OutputViews {
  const { outputs, shared = {} } = step;
  const found = Object.entries(shared).flatMap(([name, place]) => {
    const view = views[place];
    return view === undefined ? [] : [[name, view] as const];
  });
  return { ...outputs, ...Object.fromEntries(found) };
}
