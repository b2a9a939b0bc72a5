import type { TerraformRun } from '../../../../api/terraform/schema/run.js';
import type { Workspace } from '../../../../api/terraform/schema/workspace.js';
import type { Subject, KindDetails } from '../../core/kind-support.js';
import { buildTfRunDetails, buildWorkspaceDetails } from '../details.js';
import { listTf, tfKey } from '../objects.js';
import type { ServerOptions } from '../server/access.js';
import { fetchReviewDetails } from '../server/review-client.js';

/** @param options the server is needed only for the outcomes of run tasks */
export async function loadTfRunDetails(
  { context, cluster, object: run }: Subject<TerraformRun>,
  options: ServerOptions,
): Promise<KindDetails> {
  const workspace = await cluster.kube.get<Workspace>(
    tfKey('Workspace', cluster.namespace, run.spec.workspaceRef.name),
  );
  const { outcomes } = await fetchReviewDetails(context, { cluster, options }, { run, withPlanText: false });
  return buildTfRunDetails(run, workspace, outcomes);
}

export async function loadWorkspaceDetails({
  context,
  cluster,
  object,
}: Subject<Workspace>): Promise<KindDetails> {
  const runs = await listTf(cluster.kube, 'TerraformRun', cluster.namespace);
  const own = runs.filter(({ spec }) => spec.workspaceRef.name === object.metadata.name);
  return buildWorkspaceDetails(object, own, context.now());
}
