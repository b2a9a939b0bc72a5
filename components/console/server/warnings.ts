/** What a user should know before a write, although admission accepts it (O10.8). */
import type { ViewWrite } from '../../../api/core/view/model.js';
import { DR_KIND_NAMES } from '../../../api/plan/kind-names.js';
import type { DRPlan, DRPlanExecutionSpec, DRWorkflow } from '../../../api/plan/types.js';
import { findUnusedParams } from '../../../api/plan/unused-params.js';
import { KubeError } from '../../../kube/error.js';
import type { KubeObject } from '../../../kube/object.js';
import type { UserContext } from './context.js';
import { listWorkflowReferences } from '../../../api/plan/workflow-references.js';

/** A misspelled parameter would let a plan run with the default of the intended one. */
export async function findWriteWarning(
  user: UserContext,
  viewed: KubeObject,
  write: ViewWrite,
): Promise<string | undefined> {
  if (viewed.kind !== 'DRPlan' || write.kind !== 'object') return undefined;
  const { params = [] } = write.object.spec as DRPlanExecutionSpec;
  if (params.length === 0) return undefined;
  const plan = viewed as unknown as DRPlan;
  try {
    return findUnusedParams(params, plan, await readWorkflows(user, plan)).join('\n') || undefined;
  } catch (error) {
    if (!(error instanceof KubeError)) throw error;
    return `the names of the parameters were not checked: ${error.message}`;
  }
}

async function readWorkflows({ api, kinds }: UserContext, { metadata, spec }: DRPlan): Promise<DRWorkflow[]> {
  return Promise.all(
    listWorkflowReferences({ namespace: metadata.namespace ?? 'default', spec }).map(async (reference) => {
      const { collection } = await kinds.locate(api, { ...DR_KIND_NAMES.DRWorkflow, ...reference });
      return api.json<DRWorkflow>({ method: 'GET', path: `${collection}/${reference.name}` });
    }),
  );
}
