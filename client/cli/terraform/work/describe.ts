import { CliError } from '../../core/cli-error.js';
import type { ClusterConnection } from '../../core/cluster.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { asList, printValue, withoutManagedFields } from '../../core/output.js';
import type { OutputFormat } from '../../core/output-format.js';
import { getTf, listTf, TF_KINDS, tfKey, parseTfName, type TfKind, type TfObjectOf } from '../objects.js';
import { describeSimpleTfObject } from '../render/describe-other.js';
import { describeTfRun } from '../render/describe-run.js';
import { describeWorkspace } from '../render/describe-workspace.js';
import type { ServerOptions } from '../server/access.js';
import { fetchReviewDetails } from '../server/review-client.js';

/** Options of `drover tf describe`. The server is needed only for the outcomes of run tasks. */
export interface DescribeOptions extends ServerOptions {
  output?: OutputFormat;
}

/** The kinds that a name without a kind can refer to. */
const DEFAULT_KINDS: readonly TfKind[] = ['TerraformRun', 'Workspace'];

/** Describes the objects that match a name. */
export async function describeTfObjects(
  context: CommandContext,
  text: string,
  options: DescribeOptions,
): Promise<number> {
  const { output: format } = options;
  const { kind, name } = parseTfName(text, TF_KINDS);
  const cluster = await context.openCluster();
  const { kube, namespace } = cluster;
  const scope = { kube, namespace, formatCommand: context.formatCommand };
  const found: { kind: TfKind; object: TfObjectOf[TfKind] }[] = [];
  for (const each of kind === undefined ? DEFAULT_KINDS : [kind]) {
    const object =
      kind === undefined
        ? await kube.get<TfObjectOf[TfKind]>(tfKey(each, namespace, name))
        : await getTf(scope, each, name);
    if (object !== undefined) found.push({ kind: each, object });
  }
  if (found.length === 0) throw await buildNotFoundError(scope, name);
  const { terminal } = context;
  if (format !== undefined) {
    const clean = found.map(({ object }) => withoutManagedFields(object));
    await printValue(terminal, clean.length === 1 ? clean[0] : asList(clean), format);
    return EXIT.ok;
  }
  for (const [index, { kind: which, object }] of found.entries()) {
    if (index > 0) terminal.out('');
    for (const line of await renderObject(context, { cluster, options }, which, object)) terminal.out(line);
  }
  return EXIT.ok;
}

/** Builds the not-found error. Its hints suggest similar run names, or workspace names if the namespace has no runs. */
async function buildNotFoundError(scope: Parameters<typeof getTf>[0], name: string): Promise<CliError> {
  const runs = await listTf(scope.kube, 'TerraformRun', scope.namespace);
  const kind = runs.length === 0 ? 'Workspace' : 'TerraformRun';
  return getTf(scope, kind, name).then(
    () => new CliError(`${name} was just created; run the command again`),
    (error: unknown) => {
      if (error instanceof CliError)
        return new CliError(`no run or workspace named "${name}" found in namespace ${scope.namespace}`, {
          hints: error.hints,
        });
      throw error;
    },
  );
}

async function renderObject(
  context: CommandContext,
  access: { cluster: ClusterConnection; options: ServerOptions },
  kind: TfKind,
  object: TfObjectOf[TfKind],
): Promise<string[]> {
  const { kube, namespace } = access.cluster;
  const describeOptions = {
    style: context.terminal.outStyle,
    now: context.now(),
    formatCommand: context.formatCommand,
  };
  switch (kind) {
    case 'TerraformRun': {
      const run = object as TfObjectOf['TerraformRun'];
      const workspace = await kube.get<TfObjectOf['Workspace']>(
        tfKey('Workspace', namespace, run.spec.workspaceRef.name),
      );
      const { outcomes } = await fetchReviewDetails(context, access, { run, withPlanText: false });
      return describeTfRun(run, workspace, { ...describeOptions, outcomes });
    }
    case 'Workspace': {
      const runs = await listTf(kube, 'TerraformRun', namespace);
      const workspaceRuns = runs.filter(({ spec }) => spec.workspaceRef.name === object.metadata.name);
      return describeWorkspace(object as TfObjectOf['Workspace'], workspaceRuns, describeOptions);
    }
    case 'RunTask':
    case 'RunTrigger':
    case 'NotificationTarget':
      return describeSimpleTfObject(kind, object, describeOptions);
  }
}
