/** Finds the plans that a plan runs through the Plan actions in its workflows. */
import { rollbackOf } from '../actions/action-defaults.js';
import { mergeParameters } from '../template/parameters.js';
import { findPlaceholders } from '../template/placeholders.js';
import { renderString, tryRender } from '../template/render.js';
import { planSpecSchema } from '../schema/plan.js';
import type { Action, DRPlan, DRPlanSpec, DRWorkflowSpec, Scalar } from '../types.js';
import { listCopyLevels } from '../template/for-each.js';

/** An action that runs another plan. */
export interface NestedPlanUse {
  /** Name of the nested plan, in the parent plan's namespace. */
  name: string;
  /** True if the name is the same for every execution. */
  fixed: boolean;
  /** Field path of the name. */
  path: string;
  /** The action's block. */
  block: NonNullable<Action['plan']>;
}

/** Returns the spec of a usable workflow, or undefined if there is none. */
export type WorkflowSpecLookup = (namespace: string, name: string) => DRWorkflowSpec | undefined;

/** Whether a workflow has an action, or a rollback, that runs another plan. */
export const nestsPlans = (actions: readonly Action[]): boolean =>
  actions.some((action) => planStepsOf(action, '').length > 0);

/**
 * Finds the nested plans that can be determined before an execution exists. Names that use outputs or parameters
 * without a value are omitted. Returns nothing for a plan whose spec does not parse.
 */
export function findNestedPlans(plan: DRPlan, lookup: WorkflowSpecLookup): NestedPlanUse[] {
  const { name, namespace = 'default' } = plan.metadata;
  const read = planSpecSchema.safeParse(plan.spec);
  return read.success ? findNestedPlansInSpec({ name, namespace, spec: read.data }, lookup) : [];
}

/** Like {@link findNestedPlans}, for a spec that is already parsed. */
export function findNestedPlansInSpec(
  { name: planName, namespace, spec }: { name: string; namespace: string; spec: DRPlanSpec },
  lookup: WorkflowSpecLookup,
): NestedPlanUse[] {
  return spec.stages.flatMap(({ workflows }, stage) =>
    workflows.flatMap((reference, use): NestedPlanUse[] => {
      const { workflowRef, params = [] } = reference;
      const at = workflowRef.namespace || namespace;
      const workflow = lookup(at, workflowRef.name);
      if (workflow === undefined || !nestsPlans(workflow.actions)) return [];
      const levels = { workflow: workflow.parameters ?? [], plan: spec.globalParams ?? [], stage: params };
      const copies = listCopyLevels(reference, levels).map(
        (copy) => mergeParameters(copy, { at: 'plan' }).values,
      );
      const inside = `spec.stages[${stage}].workflows[${use}].workflowRef(${at}/${workflowRef.name}).spec.actions`;
      return workflow.actions
        .flatMap((action, index) => planStepsOf(action, `${inside}[${index}]`))
        .flatMap(({ name: text, path, block }) => {
          const names = new Set(copies.flatMap((values) => tryRenderPlanName(text, planName, values) || []));
          return [...names].map((name) => ({ name, fixed: isFixed(text), path, block }));
        });
    }),
  );
}

function planStepsOf(action: Action, path: string): Omit<NestedPlanUse, 'fixed'>[] {
  const rollback = rollbackOf(action);
  return [
    { step: action, at: path },
    ...(rollback === undefined ? [] : [{ step: rollback, at: `${path}.rollback` }]),
  ].flatMap(({ step, at }) =>
    step.type === 'Plan' && typeof step.plan?.name === 'string'
      ? [{ name: step.plan.name, path: `${at}.plan.name`, block: step.plan }]
      : [],
  );
}

function tryRenderPlanName(
  text: string,
  planName: string,
  params: Record<string, Scalar>,
): string | undefined {
  const known = findPlaceholders(text).placeholders.every(
    ({ reference }) =>
      reference.kind === 'param' || (reference.kind === 'builtIn' && reference.name === 'planName'),
  );
  if (!known) return undefined;
  return tryRender(() =>
    renderString(text, { params, planName, executionName: '', operation: 'Execute', outputs: {} }),
  );
}

const isFixed = (text: string): boolean =>
  findPlaceholders(text).placeholders.every(({ reference }) => reference.kind === 'builtIn');
