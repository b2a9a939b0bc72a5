import { errorMessage } from '../../../../api/core/errors.js';
import type { ViewDetails } from '../../../../api/core/view/model.js';
import type { DRPolicy } from '../../../../api/plan/schema/policy.js';
import { isTerminalExecution } from '../../../../api/core/phase.js';
import type { DRPlan, DRPlanExecution, DRWorkflow } from '../../../../api/plan/types.js';
import {
  buildPlanDetails,
  buildWorkflowDetails,
  buildPolicyDetails,
  type WorkflowLookup,
} from '../../../../api/plan/view/plan-details.js';
import { buildRunDetails } from '../../../../api/plan/view/run-details.js';
import type { KubeClient } from '../../../../kube/client.js';
import type { ClusterConnection } from '../../core/cluster.js';
import type { CommandContext } from '../../core/context.js';
import { keyFor } from '../resources.js';
import type { PlanKind, PlanObjects } from '../resources.js';
import { openTemporal, workflowIdOf } from '../temporal.js';
import { resolveTemporalTarget } from '../../core/temporal.js';
import type { Subject } from '../../core/kind-support.js';

export async function loadPlanDetails({
  context,
  cluster,
  object,
}: Subject<PlanObjects[PlanKind]>): Promise<ViewDetails> {
  switch (object.kind as PlanKind) {
    case 'DRPlanExecution':
      return buildRunDetails(object as DRPlanExecution, {
        webUi: cluster.local?.endpoints.temporalUi ?? undefined,
        state: await describeTemporalState(context, cluster, object as DRPlanExecution),
      });
    case 'DRPlan':
      return buildPlanDetails(object as DRPlan, await workflowLookup(cluster.kube, object as DRPlan));
    case 'DRWorkflow':
      return buildWorkflowDetails(object as DRWorkflow);
    case 'DRPolicy':
      return buildPolicyDetails(object as DRPolicy);
  }
}

async function workflowLookup(kube: KubeClient, plan: DRPlan): Promise<WorkflowLookup> {
  const namespacedName = (reference: { name: string; namespace?: string }): string =>
    `${reference.namespace ?? plan.metadata.namespace ?? 'default'}/${reference.name}`;
  const keys = new Set(
    plan.spec.stages.flatMap((stage) =>
      stage.workflows.map(({ workflowRef }) => namespacedName(workflowRef)),
    ),
  );
  const found = new Map<string, DRWorkflow>();
  await Promise.all(
    [...keys].map(async (key) => {
      const [namespace = '', name = ''] = key.split('/');
      const workflow = await kube.get<DRWorkflow>(keyFor('DRWorkflow', namespace, name));
      if (workflow !== undefined) found.set(key, workflow);
    }),
  );
  return (reference) => found.get(namespacedName(reference));
}

/** For an active run, describes its state in Temporal and whether a worker is processing it. */
async function describeTemporalState(
  context: CommandContext,
  cluster: ClusterConnection,
  execution: DRPlanExecution,
): Promise<string | undefined> {
  const { status } = execution;
  if (isTerminalExecution(status?.phase) || status?.temporal === undefined) return undefined;
  if (resolveTemporalTarget(context, cluster, execution.status?.temporal?.namespace) === undefined)
    return undefined;
  try {
    const temporal = await openTemporal(context, cluster, execution);
    try {
      const run = await temporal.runs.describe(workflowIdOf(execution));
      if (run === undefined) return `${temporal.address} has no record of this run`;
      const waiting =
        run.waiting === undefined ? '' : `, waiting for a worker since ${run.waiting.since.toISOString()}`;
      const failing =
        run.failing === undefined ? '' : `, its workflow task is failing: ${run.failing.message}`;
      return `${run.state}${waiting}${failing}`;
    } finally {
      await temporal.close();
    }
  } catch (error) {
    return errorMessage(error);
  }
}
