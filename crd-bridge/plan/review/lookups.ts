import { API_VERSION } from '../../../api/core/group.js';
import { findNestedPlans } from '../../../api/plan/order/nested-plans.js';
import type { WorkflowSpecLookup } from '../../../api/plan/order/nested-plans.js';
import type { DRPlan, DRPlanExecution, DRWorkflow } from '../../../api/plan/types.js';
import type { Cacheable, Informer } from '../../../kube/informer.js';
import { isNamespaceTerminating } from '../../../kube/namespace.js';
import { listWorkflowRefs } from '../kinds/plan-references.js';
import type { DrDeps } from '../types.js';

/**
 * Reads that fall back from the caches to the API server. A cache can be slightly stale, so missing objects are
 * fetched, and a request is only rejected after the objects that justify the rejection have been reread.
 */
export interface ReviewLookups {
  /** Returns the plan if it exists and is not being deleted. */
  plan(namespace: string, name: string): Promise<DRPlan | undefined>;
  livePlan(namespace: string, name: string): Promise<DRPlan | undefined>;
  liveExecution(namespace: string, name: string): Promise<DRPlanExecution | undefined>;
  /** Fetches the plan's workflows that are missing from the cache. With `all`, also refreshes the cached ones. */
  learnWorkflows(plan: DRPlan, all: boolean): Promise<void>;
  /** Refreshes the plan's nested plans in the cache, recursively. */
  learnNestedPlans(plan: DRPlan): Promise<void>;
  isTerminating(namespace: string): Promise<boolean>;
}

const TIMEOUT_MS = 2000;
const MAX_READS = 30;

export function createReviewLookups(deps: Pick<DrDeps, 'kube' | 'caches'>): ReviewLookups {
  const { kube, caches } = deps;

  async function readLive<T extends Cacheable>(
    informer: Informer<T>,
    namespace: string,
    name: string,
  ): Promise<T | undefined> {
    const { kind } = informer;
    const object = await kube.get<T>(
      { apiVersion: API_VERSION, kind, namespace, name },
      { timeoutMs: TIMEOUT_MS },
    );
    if (object !== undefined) informer.learn(object);
    return object;
  }

  const usable = (plan: DRPlan | undefined): DRPlan | undefined =>
    plan?.metadata.deletionTimestamp === undefined ? plan : undefined;

  async function livePlan(namespace: string, name: string): Promise<DRPlan | undefined> {
    return usable(await readLive(caches.plans, namespace, name));
  }

  return {
    async plan(namespace, name) {
      return usable(caches.plans.get(namespace, name)) ?? livePlan(namespace, name);
    },
    livePlan,
    liveExecution: (namespace, name) => readLive(caches.executions, namespace, name),
    async learnWorkflows(plan, all) {
      const wanted = new Map(listWorkflowRefs(plan).map((ref) => [`${ref.namespace}/${ref.name}`, ref]));
      const reads = [...wanted.values()]
        .filter(({ namespace, name }) => all || caches.workflows.get(namespace, name) === undefined)
        .slice(0, MAX_READS);
      await Promise.all(
        reads.map(({ namespace, name }) => readLive<DRWorkflow>(caches.workflows, namespace, name)),
      );
    },
    async learnNestedPlans(plan) {
      const { namespace = 'default' } = plan.metadata;
      const seen = new Set([plan.metadata.name]);
      const spec: WorkflowSpecLookup = (at, name) => {
        const workflow = caches.workflows.get(at, name);
        return Array.isArray(workflow?.spec?.actions) ? workflow.spec : undefined;
      };
      const namesIn = (object: DRPlan): string[] =>
        findNestedPlans(object, spec)
          .map(({ name }) => name)
          .filter((name) => !seen.has(name));
      const queue = namesIn(plan);
      for (let name = queue.shift(); name !== undefined && seen.size < MAX_READS; name = queue.shift()) {
        if (seen.has(name)) continue;
        seen.add(name);
        const found = await readLive<DRPlan>(caches.plans, namespace, name);
        if (found !== undefined) queue.push(...namesIn(found));
      }
    },
    async isTerminating(namespace) {
      return isNamespaceTerminating(kube, namespace, { timeoutMs: TIMEOUT_MS });
    },
  };
}
