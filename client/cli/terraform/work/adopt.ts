import { FIELD_MANAGER } from '../../../../api/core/group.js';
import { TERRAFORM_GROUP } from '../../../../api/terraform/kind-names.js';
import type { SlotView } from '../../../../api/terraform/run-pin.js';
import { CliError } from '../../core/cli-error.js';
import type { Cluster } from '../../core/cluster.js';
import { confirmIntent } from '../../core/confirm.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { oneLine } from '../../core/render/text.js';
import { getTf, tfKey, tfNameOf } from '../objects.js';
import { openServer, type ServerOptions } from '../server/access.js';
import { openDesk } from '../server/ask.js';
import { createStateDesk } from '../state/state-desk.js';

/** Options of `drover tf adopt`. */
export interface AdoptOptions extends ServerOptions {
  from?: string;
  force?: boolean;
  yes?: boolean;
}

const UID = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;

/** Copies the newest state of a former workspace, byte by byte, into one that has none (T9.6). */
export async function adopt(context: CommandContext, text: string, options: AdoptOptions): Promise<number> {
  const { name } = tfNameOf(text, ['Workspace']);
  const cluster = await context.openCluster();
  const { kube, namespace } = cluster;
  const workspace = await getTf({ kube, namespace, say: context.say }, 'Workspace', name);
  const desk = openDesk(await openServer(context, cluster, options));
  try {
    const own = createStateDesk(desk, workspace.metadata.uid ?? '');
    const from = sourceOf(name, await own.slot(), options);
    const former = createStateDesk(desk, from);
    const { state, held } = await former.slot();
    if (held !== undefined && held.kind !== 'recovery' && options.force !== true)
      throw new CliError(
        `the former state may still change: ${held.kind} ${oneLine(held.holder)} holds it since ${held.since}`,
        {
          hints: ['wait for its end; if it is gone for good, add --force'],
        },
      );
    if (state === undefined)
      throw new CliError(`workspace ${from} has left no state`, {
        hints: [`start without one: ${context.say(`tf resolve ${name} --reason "what was found"`)}`],
      });
    await confirmIntent(
      context.terminal,
      {
        question: `Take this state over into workspace ${name}?`,
        facts: [
          ['cluster', `${cluster.context} (${kube.server})`],
          ['namespace', namespace],
          ['from', from],
          ['state', `serial ${state.serial}, ${state.resourceCount} resources`],
        ],
        warnings: [
          ...(state.serial < (workspace.status?.stateVersion?.serial ?? 0)
            ? ['the status of the workspace has seen a newer state than this one']
            : []),
          ...(held === undefined
            ? []
            : ['its last apply may have made things that this state lacks: read the next plan with care']),
          ...(options.from === undefined
            ? []
            : ['if that workspace still exists, two will manage the same resources']),
        ],
      },
      options.yes === true,
    );
    const bytes = await former.read(state.version);
    await own.locked('adopt', (lock) => own.store(lock, bytes));
    context.terminal.note(`workspace ${namespace}/${name} has the state of ${from}`);
    await announce(cluster, name, from);
    return EXIT.ok;
  } finally {
    await desk.close();
  }
}

function sourceOf(
  name: string,
  { state, former, held }: SlotView,
  { from = former?.uid }: AdoptOptions,
): string {
  if (state !== undefined)
    throw new CliError(
      `workspace "${name}" has a state already: serial ${state.serial}, ${state.resourceCount} resources`,
    );
  if (held !== undefined)
    throw new CliError(
      `workspace "${name}" is held by ${held.kind} ${oneLine(held.holder)} since ${held.since}`,
    );
  if (from === undefined)
    throw new CliError(`no former workspace "${name}" has left resources`, {
      hints: ['name one that was called otherwise by its uid: --from UID'],
    });
  if (!UID.test(from)) throw new CliError(`--from is "${from}"; it must be the metadata.uid of a workspace`);
  return from;
}

/** Records who did it, and lets runs that wait go on at once. Without this they do at the workspace's next look. */
async function announce({ kube, namespace }: Cluster, name: string, from: string): Promise<void> {
  await kube.patch(
    tfKey('Workspace', namespace, name),
    { metadata: { annotations: { [`${TERRAFORM_GROUP}/resolve`]: `adopted the state of ${from}` } } },
    { kind: 'merge', fieldManager: FIELD_MANAGER },
  );
}
