import type { ViewDetails } from '../../../api/core/view/model.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { defineKindSupport, type KindSupport, type Subject } from '../core/kind-support.js';
import { PLAN_TABLES } from './render/rows.js';
import type { PlanKind, PlanObjects } from './resources.js';

const loadDetails = async (subject: Subject<PlanObjects[PlanKind]>): Promise<ViewDetails> =>
  (await import('./work/describe.js')).loadPlanDetails(subject);

export const PLAN_SUPPORT: Partial<Record<string, KindSupport>> = {
  DRPlan: defineKindSupport({ table: PLAN_TABLES.DRPlan, loadDetails }),
  DRWorkflow: defineKindSupport({ table: PLAN_TABLES.DRWorkflow, loadDetails }),
  DRPolicy: defineKindSupport({ table: PLAN_TABLES.DRPolicy, loadDetails }),
  DRPlanExecution: defineKindSupport<DRPlanExecution>({
    isNewestFirst: true,
    table: PLAN_TABLES.DRPlanExecution,
    loadDetails: async (subject, view) => ({
      ...(await loadDetails(subject)),
      next: (await import('./next-steps.js')).suggestConsent(subject.object, view),
    }),
    suggest: async ({ cluster, object }, view) =>
      (await import('./next-steps.js')).suggestForExecution(cluster.kube, object, view),
    async watch({ context, cluster, object }, { output }) {
      const { name, uid } = object.metadata;
      const { watchExecution } = await import('./watch-execution.js');
      return watchExecution(context, cluster.kube, { namespace: cluster.namespace, name, uid }, output);
    },
  }),
};
