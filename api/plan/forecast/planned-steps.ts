/** Lists the steps of a plan in an order in which they can run, and predicts their conditions. */
import { topologicalOrder } from '../order/hooks.js';
import { toOrderedNodes } from '../order/list-order.js';
import { workflowLabel } from '../progress.js';
import { hasNoItems } from '../snapshot/references.js';
import type { ActionAddress, ActionBody } from '../snapshot/run.js';
import { mergeStageParameters, resolveBody, workflowAt } from '../snapshot/snapshot.js';
import type { Snapshot } from '../snapshot/snapshot-types.js';
import {
  collectWhenReferences,
  listUntypedParameters,
  readsPassedParameter,
} from '../template/references.js';
import type { RenderScope } from '../template/render.js';
import type { Action } from '../types.js';
import { evaluateWhen, readsRunPhase } from '../when/when.js';

/** Stands for a value that exists only in a run. It is valid in a host name, so the rest of a URL can still be parsed. */
export const STAND_IN = 'known-only-in-a-run';

/** `open`: it depends on how earlier steps end. `broken`: it cannot be evaluated. */
type Prediction = 'true' | 'false' | 'open' | 'broken';

export interface PlannedStep {
  at: ActionAddress;
  stage: string;
  workflow: string;
  body: ActionBody;
  /** All actions of its workflow. */
  siblings: readonly Action[];
  /** The actions that it follows because of its place in the list. */
  follows: readonly string[];
  /** The actions of its workflow that mode Delete leaves out. */
  leftOut: readonly string[];
  conditions: { stage: Prediction; own: Prediction };
}

export const isTaken = ({ conditions }: PlannedStep): boolean => !Object.values(conditions).includes('false');

/** The plan asks for its other stages to run whatever becomes of this step. */
export const goesOnAfterFailure = ({ at }: PlannedStep, { plan: { spec } }: Snapshot): boolean =>
  (spec.stages[at.stage]?.failurePolicy ?? spec.failurePolicy) === 'Continue';

/** Renders what is known of a step before a run, with a stand-in for the rest. */
export const buildStandInScope = (
  { body: { params, untyped, passed } }: PlannedStep,
  { plan, mode }: Snapshot,
): RenderScope => ({
  params,
  untyped,
  passed,
  mode,
  planName: plan.name,
  executionName: STAND_IN,
  operation: 'Execute',
  outputs: {},
  outputStandIn: STAND_IN,
});

export function* listPlannedSteps(snapshot: Snapshot): Generator<PlannedStep> {
  const { stages } = snapshot.plan.spec;
  for (const stage of topologicalOrder(stages)) {
    const { name = '', workflows = [], when } = stages[stage] ?? {};
    const stageCondition = predictStageCondition(when, snapshot);
    for (const [workflow, reference] of workflows.entries()) {
      if (hasNoItems(reference)) continue;
      const item = reference.copy?.item;
      const ref = workflowAt(snapshot, { stage, workflow });
      const found = ref && snapshot.workflows[`${ref.namespace}/${ref.name}`];
      const siblings = found?.spec.actions ?? [];
      for (const action of topologicalOrder(toOrderedNodes(siblings, found?.listOrder))) {
        const at = { stage, workflow, action };
        const body = resolveBody(snapshot, at);
        yield {
          at,
          stage: name,
          workflow: workflowLabel({ ...reference, item: item === undefined ? undefined : String(item) }),
          body,
          siblings,
          follows: found?.listOrder?.[action] ?? [],
          leftOut: found?.skipped ?? [],
          conditions: { stage: stageCondition, own: predictCondition(body.action.when, body, snapshot) },
        };
      }
    }
  }
}

export function predictStageCondition(when: string | undefined, snapshot: Snapshot): Prediction {
  if (when === undefined) return 'true';
  const merged = mergeStageParameters(snapshot);
  const untyped = listUntypedParameters([collectWhenReferences(when, '')], merged);
  return predictCondition(when, { params: merged.values, untyped }, snapshot);
}

function predictCondition(
  when: string | undefined,
  { params, untyped, passed }: Pick<ActionBody, 'params' | 'untyped' | 'passed'>,
  { mode, runMode }: Snapshot,
): Prediction {
  if (when === undefined) return 'true';
  if (readsPassedParameter(when, { passed })) return 'open';
  const result = evaluateWhen(when, {
    params,
    untyped,
    outputs: {},
    phases: {},
    ...(mode !== undefined && { mode }),
    runMode,
    operation: 'Execute',
  });
  if ('value' in result && !result.value) return 'false';
  const { outputs, phases, dynamic } = collectWhenReferences(when, '');
  if (outputs.size + phases.size + dynamic.size > 0 || readsRunPhase(when)) return 'open';
  return 'value' in result ? 'true' : 'broken';
}

/** The scope in which a Plan action is predicted. What another stage passes replaces a default, so it is a stand-in too. */
export function buildNestingScope(
  step: PlannedStep,
  snapshot: Snapshot,
): ReturnType<typeof buildStandInScope> {
  const { params, passed = {} } = step.body;
  const unknown = Object.fromEntries(Object.keys(passed).map((key) => [key, STAND_IN]));
  return { ...buildStandInScope(step, snapshot), params: { ...params, ...unknown } };
}
