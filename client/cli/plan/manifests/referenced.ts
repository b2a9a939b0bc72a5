import { API_VERSION } from '../../../../api/core/group.js';
import { isObject } from '../../../../api/core/json.js';
import { findNestedPlans } from '../../../../api/plan/order/nested-plans.js';
import type { WorkflowSpecLookup } from '../../../../api/plan/order/nested-plans.js';
import type { DRPlan, DRWorkflow } from '../../../../api/plan/types.js';
import type { KubeClient } from '../../../../kube/client.js';
import { keyFor } from '../resources.js';
import { listDefinitions } from './applications.js';
import { createFileSet } from './file-set.js';
import type { FileObject } from './objects.js';
import { listWorkflowReferences } from '../../../../api/plan/workflow-references.js';

/** Objects in the cluster that the files refer to. */
export interface ReferencedObjects {
  /** Plans and workflows that are not in the files, by `namespace/name`. */
  plans: ReadonlyMap<string, DRPlan>;
  workflows: ReadonlyMap<string, DRWorkflow>;
  /** Finds a workflow in the files, then in the cluster. */
  workflow: (namespace: string, name: string) => DRWorkflow | undefined;
}

/**
 * Fetches the plans of executions and triggers, their nested plans, and the workflows of all those plans, unless they are in the
 * files.
 */
export async function fetchReferencedObjects(
  kube: KubeClient,
  objects: readonly FileObject[],
): Promise<ReferencedObjects> {
  const plans = new Map<string, DRPlan>();
  const workflows = new Map<string, DRWorkflow>();
  const known = createFileSet(objects, {
    plan: (namespace, name) => plans.get(`${namespace}/${name}`),
    workflow: (namespace, name) => workflows.get(`${namespace}/${name}`),
  });
  const specOf: WorkflowSpecLookup = (namespace, name) => {
    const found = known.workflow(namespace, name);
    return Array.isArray(found?.spec?.actions) ? found.spec : undefined;
  };

  /** @returns undefined if the plan is already known or does not exist */
  async function fetchPlan(namespace: string, name: string): Promise<DRPlan | undefined> {
    if (known.plan(namespace, name) !== undefined) return undefined;
    const found = await kube.get<DRPlan>(keyFor('DRPlan', namespace, name));
    if (found === undefined) return undefined;
    const plan: DRPlan = { apiVersion: API_VERSION, kind: 'DRPlan', ...found };
    plans.set(`${namespace}/${name}`, plan);
    return plan;
  }

  async function fetchWorkflows(user: { namespace: string; spec: unknown }): Promise<void> {
    for (const { namespace, name } of listWorkflowReferences(user)) {
      if (known.workflow(namespace, name) !== undefined) continue;
      const found = await kube.get<DRWorkflow>(keyFor('DRWorkflow', namespace, name));
      if (found !== undefined) workflows.set(`${namespace}/${name}`, found);
    }
  }

  for (const { kind, namespace, object } of objects) {
    const planRef = isObject(object.spec) ? object.spec.planRef : undefined;
    if ((kind !== 'DRPlanExecution' && kind !== 'DRTrigger') || typeof planRef !== 'string' || planRef === '')
      continue;
    await fetchPlan(namespace, planRef);
  }
  const queue = [...listDefinitions(objects).plans, ...plans.values()];
  for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
    const { namespace = 'default' } = next.metadata;
    await fetchWorkflows({ namespace, spec: next.spec });
    for (const { name } of findNestedPlans(next, specOf)) {
      const nested = await fetchPlan(namespace, name);
      if (nested !== undefined) queue.push(nested);
    }
  }
  return { plans, workflows, workflow: known.workflow };
}
