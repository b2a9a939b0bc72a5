import { CliError } from '../../core/cli-error.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { asList, printValue, withoutManagedFields } from '../../core/output.js';
import type { OutputFormat } from '../../core/output-format.js';
import { getTf, listTf, TF_KINDS, tfKey, tfNameOf, type TfKind, type TfObjectOf } from '../objects.js';
import { describeOther } from '../render/describe-other.js';
import { describeRun } from '../render/describe-run.js';
import { describeWorkspace } from '../render/describe-workspace.js';

/** The kinds that a name without a kind can refer to. */
const NAMED: readonly TfKind[] = ['TerraformRun', 'Workspace'];

/** Describes the objects that match a name. */
export async function describe(
  context: CommandContext,
  text: string,
  format: OutputFormat | undefined,
): Promise<number> {
  const { kind, name } = tfNameOf(text, TF_KINDS);
  const cluster = await context.openCluster();
  const { kube, namespace } = cluster;
  const place = { kube, namespace, say: context.say };
  const found: { kind: TfKind; object: TfObjectOf[TfKind] }[] = [];
  for (const each of kind === undefined ? NAMED : [kind]) {
    const object =
      kind === undefined
        ? await kube.get<TfObjectOf[TfKind]>(tfKey(each, namespace, name))
        : await getTf(place, each, name);
    if (object !== undefined) found.push({ kind: each, object });
  }
  if (found.length === 0) throw await nothing(place, name);
  const { terminal } = context;
  if (format !== undefined) {
    const clean = found.map(({ object }) => withoutManagedFields(object));
    await printValue(terminal, clean.length === 1 ? clean[0] : asList(clean), format);
    return EXIT.ok;
  }
  for (const [index, { kind: which, object }] of found.entries()) {
    if (index > 0) terminal.out('');
    for (const line of await linesOf(context, place, which, object)) terminal.out(line);
  }
  return EXIT.ok;
}

/** Builds the not-found error. Its hints suggest similar run names, or workspace names if the namespace has no runs. */
async function nothing(place: Parameters<typeof getTf>[0], name: string): Promise<CliError> {
  const runs = await listTf(place.kube, 'TerraformRun', place.namespace);
  const kind = runs.length === 0 ? 'Workspace' : 'TerraformRun';
  return getTf(place, kind, name).then(
    () => new CliError(`${name} was just created; run the command again`),
    (error: unknown) => {
      if (error instanceof CliError)
        return new CliError(`no run or workspace named "${name}" found in namespace ${place.namespace}`, {
          hints: error.hints,
        });
      throw error;
    },
  );
}

async function linesOf(
  context: CommandContext,
  { kube, namespace }: Parameters<typeof getTf>[0],
  kind: TfKind,
  object: TfObjectOf[TfKind],
): Promise<string[]> {
  const how = { style: context.terminal.outStyle, now: context.now(), say: context.say };
  switch (kind) {
    case 'TerraformRun': {
      const run = object as TfObjectOf['TerraformRun'];
      const workspace = await kube.get<TfObjectOf['Workspace']>(
        tfKey('Workspace', namespace, run.spec.workspaceRef.name),
      );
      return describeRun(run, workspace, how);
    }
    case 'Workspace': {
      const runs = await listTf(kube, 'TerraformRun', namespace);
      const mine = runs.filter(({ spec }) => spec.workspaceRef.name === object.metadata.name);
      return describeWorkspace(object as TfObjectOf['Workspace'], mine, how);
    }
    case 'RunTask':
    case 'RunTrigger':
    case 'NotificationTarget':
      return describeOther(kind, object, how);
  }
}
