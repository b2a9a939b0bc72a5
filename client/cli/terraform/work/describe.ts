import type { TerraformRun } from '../../../../api/terraform/schema/run.js';
import type { Workspace } from '../../../../api/terraform/schema/workspace.js';
import type { Subject } from '../../core/kind-support.js';
import { listTf, tfKey } from '../objects.js';
import { describeTfRun } from '../render/describe-run.js';
import { describeWorkspace } from '../render/describe-workspace.js';
import type { ServerOptions } from '../server/access.js';
import { fetchReviewDetails } from '../server/review-client.js';

/** @param options the server is needed only for the outcomes of run tasks */
export async function printTfRun(
  { context, cluster, object: run }: Subject<TerraformRun>,
  options: ServerOptions,
): Promise<void> {
  const { terminal, formatCommand } = context;
  const workspace = await cluster.kube.get<Workspace>(
    tfKey('Workspace', cluster.namespace, run.spec.workspaceRef.name),
  );
  const { outcomes } = await fetchReviewDetails(context, { cluster, options }, { run, withPlanText: false });
  const layout = { style: terminal.outStyle, now: context.now(), formatCommand };
  for (const line of describeTfRun(run, workspace, { ...layout, outcomes })) terminal.out(line);
}

export async function printWorkspace({ context, cluster, object }: Subject<Workspace>): Promise<void> {
  const { terminal, formatCommand } = context;
  const runs = await listTf(cluster.kube, 'TerraformRun', cluster.namespace);
  const own = runs.filter(({ spec }) => spec.workspaceRef.name === object.metadata.name);
  const layout = { style: terminal.outStyle, now: context.now(), formatCommand };
  for (const line of describeWorkspace(object, own, layout)) terminal.out(line);
}
