import { TERRAFORM_KINDS } from '../../../../api/terraform/kinds.js';
import type { KindDescriptor } from '../../../../api/core/kind-descriptor.js';
import type { KubeObject } from '../../../../kube/object.js';
import { buildObjectTable } from '../../core/any-kind.js';
import { usageError } from '../../core/cli-error.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { asList, printValue, withoutManagedFields } from '../../core/output.js';
import type { OutputFormat } from '../../core/output-format.js';
import { renderTextTable } from '../../core/render/table.js';
import { listTf, parseTfKind, type TfKind } from '../objects.js';

/** Options of `drover tf get`. */
export interface GetOptions {
  workspace?: string;
  allNamespaces?: boolean;
  output?: OutputFormat;
}

/** Short aliases for the kind names. */
const KIND_ALIASES: Readonly<Record<string, TfKind>> = {
  task: 'RunTask',
  tasks: 'RunTask',
  trigger: 'RunTrigger',
  triggers: 'RunTrigger',
  target: 'NotificationTarget',
  targets: 'NotificationTarget',
};

/** Lists objects of one kind, or workspaces and runs. */
export async function listTfObjects(
  context: CommandContext,
  kindName: string | undefined,
  options: GetOptions,
): Promise<number> {
  const kinds = resolveKinds(kindName, options);
  const cluster = await context.openCluster();
  const namespace = options.allNamespaces === true ? undefined : cluster.namespace;
  const groups = await Promise.all(
    kinds.map(async (kind) => ({
      kind,
      objects: ((await listTf(cluster.kube, kind, namespace)) as unknown as KubeObject[]).filter((object) =>
        matchesWorkspace(object, options.workspace),
      ),
    })),
  );
  const { terminal } = context;
  if (options.output !== undefined) {
    const objects = groups.flatMap((group) => group.objects.map(withoutManagedFields));
    await printValue(terminal, asList(objects), options.output);
    return EXIT.ok;
  }
  const shown = groups.filter(({ objects }) => objects.length > 0);
  if (shown.length === 0) {
    const words = kinds.map((kind) => descriptorOf(kind).words).join(', ');
    terminal.note(
      `no ${words} found in ${namespace === undefined ? 'any namespace' : `namespace ${namespace}`}`,
    );
  }
  shown.forEach(({ kind, objects }, index) => {
    if (index > 0) terminal.out('');
    const { header, rows } = buildObjectTable(descriptorOf(kind), objects, {
      now: context.now(),
      withNamespace: namespace === undefined,
    });
    for (const line of renderTextTable(header, rows)) terminal.out(line);
  });
  return EXIT.ok;
}

function resolveKinds(kindName: string | undefined, { workspace }: GetOptions): TfKind[] {
  if (kindName === undefined)
    return workspace === undefined ? ['Workspace', 'TerraformRun'] : ['TerraformRun'];
  const kind = KIND_ALIASES[kindName] ?? parseTfKind(kindName);
  if (kind === undefined)
    throw usageError(
      `unknown kind "${kindName}"; expected workspaces, runs, tasks, triggers or targets`,
      'to show one object: tf describe NAME',
    );
  if (workspace !== undefined && kind !== 'TerraformRun')
    throw usageError('--workspace applies only to runs', 'remove the flag, or use "tf get runs"');
  return [kind];
}

const matchesWorkspace = ({ spec }: KubeObject, workspace: string | undefined): boolean =>
  workspace === undefined ||
  (spec as { workspaceRef?: { name?: string } } | undefined)?.workspaceRef?.name === workspace;

function descriptorOf(kind: TfKind): KindDescriptor {
  const found = TERRAFORM_KINDS.find((each) => each.kind === kind);
  if (found === undefined) throw new Error(`unknown kind ${kind}`);
  return found;
}
