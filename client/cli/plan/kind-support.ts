import type { DRPlanExecution } from '../../../api/plan/types.js';
import { defineKindSupport, type KindSupport, type Subject } from '../core/kind-support.js';
import { PLAN_TABLES } from './render/rows.js';
import type { PlanKind, PlanObjects } from './resources.js';

const describe = async (subject: Subject<PlanObjects[PlanKind]>): Promise<void> =>
  (await import('./work/describe.js')).describePlanObject(subject);

export const PLAN_SUPPORT: Partial<Record<string, KindSupport>> = {
  DRPlan: defineKindSupport({ table: PLAN_TABLES.DRPlan, describe }),
  DRWorkflow: defineKindSupport({ table: PLAN_TABLES.DRWorkflow, describe }),
  DRPolicy: defineKindSupport({ table: PLAN_TABLES.DRPolicy, describe }),
  DRPlanExecution: defineKindSupport<DRPlanExecution>({
    isNewestFirst: true,
    table: PLAN_TABLES.DRPlanExecution,
    describe,
    suggest: async ({ cluster, object }, view) =>
      (await import('./next-steps.js')).suggestForExecution(cluster.kube, object, view),
    async watch({ context, cluster, object }, { output }) {
      const { name, uid } = object.metadata;
      const { watchExecution } = await import('./watch-execution.js');
      return watchExecution(context, cluster.kube, { namespace: cluster.namespace, name, uid }, output);
    },
  }),
};
