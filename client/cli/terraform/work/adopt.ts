import { FIELD_MANAGER } from '../../../../api/core/group.js';
import { asWarning } from '../../../../api/core/warning.js';
import { TERRAFORM_GROUP } from '../../../../api/terraform/kind-names.js';
import type { SlotView } from '../../../../api/terraform/run-pin.js';
import { CliError } from '../../core/cli-error.js';
import type { ClusterConnection } from '../../core/cluster.js';
import { confirmAction } from '../../core/confirm.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { oneLine } from '../../core/render/text.js';
import { getTf, tfKey, parseTfName } from '../objects.js';
import { resolveServerAccess, type ServerOptions } from '../server/access.js';
import { createTfServerClient } from '../server/client.js';
import { createWorkspaceStateClient } from '../state/state-client.js';

/** Options of `drover tf adopt`. */
export interface AdoptOptions extends ServerOptions {
  from?: string;
  force?: boolean;
  yes?: boolean;
}

const UID = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;

/** Copies the latest state of a former workspace, byte for byte, into a workspace that has no state (T9.6). */
export async function adoptWorkspaceState(
  context: CommandContext,
  text: string,
  options: AdoptOptions,
): Promise<number> {
  const { name } = parseTfName(text, ['Workspace']);
  const cluster = await context.openCluster();
  const { kube, namespace } = cluster;
  const workspace = await getTf({ kube, namespace, formatCommand: context.formatCommand }, 'Workspace', name);
  const client = createTfServerClient(await resolveServerAccess(context, cluster, options));
  try {
    const own = createWorkspaceStateClient(client, workspace.metadata.uid ?? '');
    const from = resolveSourceUid(name, await own.slot(), options);
    const former = createWorkspaceStateClient(client, from);
    const { state, held } = await former.slot();
    if (held !== undefined && held.kind !== 'recovery' && options.force !== true)
      throw new CliError(
        `the former state may still change: locked by ${held.kind} ${oneLine(held.holder)} since ${held.since}`,
        {
          hints: ['wait for the holder to finish, or add --force if it is permanently gone'],
        },
      );
    if (state === undefined)
      throw new CliError(`former workspace ${from} has no state`, {
        hints: [
          `start without one: ${context.formatCommand(`tf resolve ${name} --reason "what was found"`)}`,
        ],
      });
    await confirmAction(
      context.terminal,
      {
        question: `Adopt this state into workspace ${name}?`,
        facts: [
          ['cluster', `${cluster.context} (${kube.server})`],
          ['namespace', namespace],
          ['from', from],
          ['state', `serial ${state.serial}, ${state.resourceCount} resources`],
        ],
        warnings: [
          ...(state.serial < (workspace.status?.stateVersion?.serial ?? 0)
            ? [asWarning('AdoptsOlderState', 'the workspace status records a newer state than this one')]
            : []),
          ...(held === undefined
            ? []
            : [
                asWarning(
                  'AdoptsOlderState',
                  'its last apply may have created resources that are not in this state; review the next plan carefully',
                ),
              ]),
          ...(options.from === undefined
            ? []
            : [
                asWarning(
                  'AdoptsSharedState',
                  'if that workspace still exists, both workspaces will manage the same resources',
                ),
              ]),
        ],
      },
      options.yes === true,
    );
    const bytes = await former.read(state.version);
    await own.withLock('adopt', (lock) => own.store(lock, bytes, { adopt: from }));
    context.terminal.note(`workspace ${namespace}/${name} adopted the state of ${from}`);
    await recordAdoption(cluster, name, from);
    return EXIT.ok;
  } finally {
    await client.close();
  }
}

function resolveSourceUid(
  name: string,
  { state, former, held }: SlotView,
  { from = former?.uid }: AdoptOptions,
): string {
  if (state !== undefined)
    throw new CliError(
      `workspace "${name}" already has a state: serial ${state.serial}, ${state.resourceCount} resources`,
    );
  if (held !== undefined)
    throw new CliError(
      `workspace "${name}" has been locked by ${held.kind} ${oneLine(held.holder)} since ${held.since}`,
    );
  if (from === undefined)
    throw new CliError(`no former workspace named "${name}" left any resources behind`, {
      hints: ['to adopt from a workspace with a different name, pass its uid: --from UID'],
    });
  if (!UID.test(from)) throw new CliError(`--from is "${from}"; it must be the metadata.uid of a workspace`);
  return from;
}

/** Records who adopted the state and unblocks waiting runs immediately instead of at the workspace's next reconcile. */
async function recordAdoption(
  { kube, namespace }: ClusterConnection,
  name: string,
  from: string,
): Promise<void> {
  await kube.patch(
    tfKey('Workspace', namespace, name),
    { metadata: { annotations: { [`${TERRAFORM_GROUP}/resolve`]: `adopted the state of ${from}` } } },
    { kind: 'merge', fieldManager: FIELD_MANAGER },
  );
}
