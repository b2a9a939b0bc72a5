import { errorMessage } from '../../../../api/core/errors.js';
import type { ViewDetails } from '../../../../api/core/view/model.js';
import type { DRPolicy } from '../../../../api/plan/schema/policy.js';
import { isTerminalExecution } from '../../../../api/core/phase.js';
import type { DRPlan, DRPlanExecution, DRWorkflow } from '../../../../api/plan/types.js';
import {
  buildPlanDetails,
  buildWorkflowDetails,
  buildPolicyDetails,
} from '../../../../api/plan/view/plan-details.js';
import { buildRunDetails } from '../../../../api/plan/view/run-details.js';
import { readPlanSources } from '../../../../api/plan/view/plan-sources.js';
import type { ClusterConnection } from '../../core/cluster.js';
import type { CommandContext } from '../../core/context.js';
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
    case 'DRPlan': {
      const { lookup, recentRuns } = await readPlanSources(object as DRPlan, (key) => cluster.kube.get(key));
      return buildPlanDetails(object as DRPlan, lookup, recentRuns);
    }
    case 'DRWorkflow':
      return buildWorkflowDetails(object as DRWorkflow);
    case 'DRPolicy':
      return buildPolicyDetails(object as DRPolicy);
  }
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
