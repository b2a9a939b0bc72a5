/** What a user should know before a write, although admission accepts it (O10.8). */
import type { ViewWrite } from '../../../../api/core/view/model.js';
import type { DRPlan, DRPlanExecutionSpec } from '../../../../api/plan/types.js';
import { findUnusedParams } from '../../../../api/plan/unused-params.js';
import { readPlanSources } from '../../../../api/plan/view/plan-sources.js';
import { listWorkflowReferences } from '../../../../api/plan/workflow-references.js';
import type { KubeObject } from '../../../../kube/object.js';
import { createObjectReader } from '../cluster/read.js';
import type { UserContext } from '../context.js';

/** A misspelled parameter would let a plan run with the default of the intended one. */
export async function findWriteWarning(
  user: UserContext,
  viewed: KubeObject,
  write: ViewWrite,
): Promise<string | undefined> {
  if (viewed.kind !== 'DRPlan' || write.kind !== 'object') return undefined;
  const { params = [] } = write.object.spec as DRPlanExecutionSpec;
  if (params.length === 0) return undefined;
  const { metadata, spec } = viewed as unknown as DRPlan;
  const { lookup } = await readPlanSources({ metadata, spec }, createObjectReader(user));
  const found = listWorkflowReferences({ namespace: metadata.namespace ?? 'default', spec }).map(lookup);
  const failure = found.find((one) => typeof one === 'string');
  if (failure !== undefined) return `the names of the parameters were not checked: ${failure}`;
  const workflows = found.filter((one) => typeof one === 'object');
  return findUnusedParams(params, { metadata, spec }, workflows).join('\n') || undefined;
}
