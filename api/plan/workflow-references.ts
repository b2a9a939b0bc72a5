import { isObject, textOf } from '../core/json.js';

/** A plan's reference to a workflow. */
export interface WorkflowUse {
  ref: { namespace: string; name: string };
  /** The parameters as written, not validated. */
  params: unknown;
}

type UncheckedPlan = { namespace: string; spec: unknown };

/** Lists each place where a plan uses a workflow. Tolerates a malformed spec. */
export function listWorkflowUses({ namespace, spec }: UncheckedPlan): WorkflowUse[] {
  const list = (value: unknown): unknown[] => (Array.isArray(value) ? (value as unknown[]) : []);
  return list(isObject(spec) ? spec.stages : undefined)
    .flatMap((stage) => list(isObject(stage) ? stage.workflows : undefined))
    .filter(isObject)
    .flatMap(({ workflowRef, params }) => {
      const ref = isObject(workflowRef) ? workflowRef : {};
      const name = textOf(ref.name);
      return name === '' ? [] : [{ ref: { namespace: textOf(ref.namespace) || namespace, name }, params }];
    });
}

/** Returns the distinct workflows that a plan refers to. */
export function listWorkflowReferences(plan: UncheckedPlan): WorkflowUse['ref'][] {
  const references = listWorkflowUses(plan).map(({ ref }) => [`${ref.namespace}/${ref.name}`, ref] as const);
  return [...new Map(references).values()];
}
