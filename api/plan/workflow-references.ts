import { isObject } from '../core/json.js';

/** Returns the distinct workflows that a plan refers to. Tolerates a malformed spec. */
export function listWorkflowReferences(plan: {
  namespace: string;
  spec: unknown;
}): { namespace: string; name: string }[] {
  const list = (value: unknown): unknown[] => (Array.isArray(value) ? (value as unknown[]) : []);
  const stages = isObject(plan.spec) ? list(plan.spec.stages) : [];
  const references = stages
    .flatMap((stage) => (isObject(stage) ? list(stage.workflows) : []))
    .flatMap((use) => {
      const ref = isObject(use) && isObject(use.workflowRef) ? use.workflowRef : {};
      if (typeof ref.name !== 'string' || ref.name === '') return [];
      const namespace =
        typeof ref.namespace === 'string' && ref.namespace !== '' ? ref.namespace : plan.namespace;
      return [[`${namespace}/${ref.name}`, { namespace, name: ref.name }] as const];
    });
  return [...new Map(references).values()];
}
