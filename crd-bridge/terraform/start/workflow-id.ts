import type { ObjectRef } from '../../../workflows/core/contract.js';
import { runWorkflowId, runWorkflowIdForms } from '../../../workflows/terraform/contract.js';
import type { CachedRun, IacDeps } from '../types.js';

/** The ID that a run's workflow has, or will get. */
export function tfRunWorkflowId(cluster: string, { metadata, status }: CachedRun): string {
  const { namespace = '', name, uid = '' } = metadata;
  return runWorkflowId(cluster, { namespace, name, uid }, status?.temporal?.workflowId);
}

/** Whether the workflow of a run is running. The run's object may no longer exist. */
export async function isTfRunWorkflowOpen(
  { cluster, runs }: Pick<IacDeps, 'cluster' | 'runs'>,
  run: ObjectRef,
): Promise<boolean> {
  const found = await Promise.all(runWorkflowIdForms(cluster, run).map((id) => runs.describe(id)));
  return found.some((each) => each?.state === 'Running');
}
