/**
 * Records the definitions of nested plans in the snapshot of a run that needs an approval, so that the approval covers
 * what they do (O8.7). They are stored, so their properties never change their names.
 */
import { rollbackOf } from '../actions/action-defaults.js';
import { buildNestingScope, listPlannedSteps, STAND_IN } from '../forecast/planned-steps.js';
import { findNestedPlans, nestsPlans } from '../order/nested-plans.js';
import { MAX_NESTING } from '../order/nesting.js';
import { endsWorkflow } from '../steering/targets.js';
import { renderString, tryRender } from '../template/render.js';
import type { RenderScope } from '../template/render.js';
import type { DRPlan, DRPlanExecutionSpec, DRWorkflow } from '../types.js';
import { listWorkflowReferences } from '../workflow-references.js';
import type { ActionAddress } from './run.js';
import type { PinnedPlans, Snapshot } from './snapshot-types.js';
import { resolveBody, takeSnapshot } from './snapshot.js';

/** A plan and its workflows. */
export interface PlanWithWorkflows {
  plan: DRPlan;
  workflows: DRWorkflow[];
}

/** Returns undefined for a plan that does not exist or is invalid. */
export type PlanReader = (name: string) => Promise<PlanWithWorkflows | undefined>;

export const nestsAnyPlan = ({ workflows }: Snapshot): boolean =>
  Object.values(workflows).some(({ spec }) => nestsPlans(spec.actions));

/** Whether a plan, or one that is nested in it, has an Approval action. */
export const hasApprovalAction = (snapshot: Snapshot, nested: PinnedPlans): boolean =>
  [...Object.values(snapshot.workflows), ...nested.workflows].some(({ spec }) =>
    spec.actions.some(({ type }) => type === 'Approval'),
  );

/** Names an Approval inside a Plan action, at any depth, that ends its workflow and so guards what follows. */
export function findNestedApproval(snapshot: Snapshot, at: ActionAddress): string | undefined {
  const { plans = [], workflows = [] } = snapshot.nested ?? {};
  const { action, params } = resolveBody(snapshot, at);
  if (action.plan === undefined) return undefined;
  const lookup = lookUpIn(workflows);
  const scope = {
    params,
    planName: snapshot.plan.name,
    executionName: '',
    operation: 'Execute',
    outputs: {},
  };
  const names = new Set([renderKnown(action.plan.name, scope)]);
  for (const name of names) {
    const plan = plans.find(({ metadata }) => metadata.name === name);
    if (plan === undefined) continue;
    const approval = listWorkflowReferences({ namespace: snapshot.plan.namespace, spec: plan.spec })
      .flatMap((ref) => lookup(ref.namespace, ref.name)?.spec ?? [])
      .flatMap(({ actions }) =>
        actions.filter(({ type }, index) => type === 'Approval' && endsWorkflow(actions, index)),
      )
      .at(0);
    if (approval !== undefined) return approval.name;
    for (const inner of findNestedPlans(plan, (...ref) => lookup(...ref)?.spec)) names.add(inner.name);
  }
  return undefined;
}

/** Collects the plans below a snapshot, whatever their conditions are. One whose name only a run knows is left out. */
export async function collectNestedPlans(root: Snapshot, read: PlanReader): Promise<PinnedPlans> {
  const found = new Map<string, PlanWithWorkflows | undefined>();
  // The parameters of a use can choose the plans below it.
  const seen = new Set<string>();
  let level = [root];
  for (let depth = 0; depth < MAX_NESTING; depth += 1) {
    const specs = level.flatMap(listNestedSpecs);
    level = [];
    for (const spec of specs) {
      const key = JSON.stringify(spec);
      if (seen.has(key)) continue;
      seen.add(key);
      if (!found.has(spec.planRef)) found.set(spec.planRef, await read(spec.planRef));
      const nested = found.get(spec.planRef);
      if (nested === undefined || !nested.workflows.some((one) => nestsPlans(one.spec.actions))) continue;
      const execution = { metadata: { name: '' }, spec };
      level.push(takeSnapshot({ plan: nested.plan, execution, lookup: lookUpIn(nested.workflows) }).snapshot);
    }
  }
  const usable = [...found.values()].filter((one) => one !== undefined);
  const workflows = new Map(
    usable
      .flatMap((one) => one.workflows)
      .map((one) => [`${one.metadata.namespace}/${one.metadata.name}`, one]),
  );
  return {
    plans: usable.map(({ plan }) => toDefinition(plan)),
    workflows: [...workflows.values()].map(toDefinition),
    unusable: [...found].flatMap(([name, one]) => (one === undefined ? name : [])),
  };
}

export const lookUpIn =
  (workflows: readonly DRWorkflow[]) =>
  (namespace: string | undefined, name: string): DRWorkflow | undefined =>
    workflows.find(({ metadata }) => metadata.namespace === namespace && metadata.name === name);

/** Status and labels must not change the digest of a proposal. */
const toDefinition = <Spec>({
  metadata: { name, namespace, uid, generation },
  spec,
}: Pick<DRPlan, 'metadata'> & { spec: Spec }): Pick<DRPlan, 'metadata'> & { spec: Spec } => ({
  metadata: { name, namespace, uid, generation },
  spec,
});

/** Predicts the executions that a snapshot's actions and rollbacks create. */
function listNestedSpecs(snapshot: Snapshot): DRPlanExecutionSpec[] {
  return [...listPlannedSteps(snapshot)].flatMap((step) => {
    const { action } = step.body;
    const scope = buildNestingScope(step, snapshot);
    const uses = [
      { block: action.plan, mode: snapshot.mode },
      { block: rollbackOf(action)?.plan, mode: snapshot.mode && ('Rollback' as const) },
    ];
    return uses.flatMap(({ block, mode }): DRPlanExecutionSpec[] => {
      const planRef = block === undefined ? STAND_IN : renderKnown(block.name, scope);
      if (block === undefined || planRef.includes(STAND_IN)) return [];
      return [
        {
          planRef,
          operationType: 'Execute',
          mode,
          runMode: block.runMode ?? (snapshot.runMode as DRPlanExecutionSpec['runMode']),
          params: block.params?.map(({ name, value }) => ({
            name,
            value: typeof value === 'string' ? renderKnown(value, scope) : value,
          })),
        },
      ];
    });
  });
}

function renderKnown(text: string, scope: RenderScope): string {
  return tryRender(() => renderString(text, scope)) ?? STAND_IN;
}
