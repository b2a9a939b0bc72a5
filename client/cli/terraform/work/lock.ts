import { FIELD_MANAGER } from '../../../../api/core/group.js';
import { asWarning } from '../../../../api/core/warning.js';
import type { Workspace } from '../../../../api/terraform/schema/workspace.js';
import { CliError } from '../../core/cli-error.js';
import { confirmAction } from '../../core/confirm.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { oneLine } from '../../core/render/text.js';
import { getTf, tfKey, parseTfName } from '../objects.js';
import { confirmAndSubmitTfRequest } from '../request.js';
import { buildChangeCause } from '../../core/change-cause.js';

/** Options of `drover tf lock`, `unlock` and `resolve`. */
export interface LockOptions {
  reason?: string;
  yes?: boolean;
}

export async function setWorkspaceLock(
  context: CommandContext,
  locked: boolean,
  text: string,
  options: LockOptions,
): Promise<number> {
  const { name } = parseTfName(text, ['Workspace']);
  const cluster = await context.openCluster();
  const { kube, namespace } = cluster;
  const workspace = await getTf({ kube, namespace, formatCommand: context.formatCommand }, 'Workspace', name);
  if ((workspace.spec.locked === true) === locked)
    throw new CliError(`workspace "${name}" is ${locked ? 'already locked' : 'not locked'}`, {
      hints:
        !locked && workspace.status?.lock?.kind === 'user'
          ? [`to remove a state lock held by an engine: ${context.formatCommand(`tf state unlock ${name}`)}`]
          : [],
    });
  await confirmAction(
    context.terminal,
    {
      question: `${locked ? 'Lock' : 'Unlock'} workspace ${name}?`,
      facts: [
        ['cluster', `${cluster.context} (${kube.server})`],
        ...buildFacts(workspace, namespace),
        ...(options.reason === undefined ? [] : [['reason', options.reason] as const]),
      ],
    },
    options.yes === true,
  );
  await kube.patch(
    tfKey('Workspace', namespace, name),
    {
      metadata: { annotations: buildChangeCause('unlock', locked ? undefined : options.reason) },
      spec: { locked, lockReason: locked ? (options.reason ?? null) : null },
    },
    { kind: 'merge', fieldManager: FIELD_MANAGER },
  );
  context.terminal.note(`workspace ${namespace}/${name} is ${locked ? 'locked' : 'unlocked'}`);
  return EXIT.ok;
}

/** Marks an apply with an unknown outcome as settled. */
export async function resolveWorkspace(
  context: CommandContext,
  text: string,
  options: LockOptions,
): Promise<number> {
  const { name } = parseTfName(text, ['Workspace']);
  const cluster = await context.openCluster();
  const { kube, namespace } = cluster;
  const workspace = await getTf({ kube, namespace, formatCommand: context.formatCommand }, 'Workspace', name);
  const inDoubt = workspace.status?.inDoubt ?? [];
  await confirmAndSubmitTfRequest(
    context,
    cluster,
    { kind: 'Workspace', name, verb: 'resolve', text: oneLine(options.reason ?? '') },
    {
      intent: {
        question: `Mark workspace ${name} as settled?`,
        facts: [
          ...buildFacts(workspace, namespace),
          ...inDoubt.map(({ address, action }) => ['in doubt', `${action} ${oneLine(address)}`] as const),
          ['reason', options.reason ?? ''],
        ],
        warnings:
          inDoubt.length === 0
            ? []
            : [
                asWarning(
                  'ResolvesInDoubt',
                  'resources in doubt that are not in the state will be created again by the next apply, or orphaned',
                ),
              ],
      },
      yes: options.yes === true,
    },
  );
  return EXIT.ok;
}

function buildFacts({ metadata, status }: Workspace, namespace: string): (readonly [string, string])[] {
  const { state, lock, stateVersion } = status ?? {};
  return [
    ['namespace', namespace],
    ['workspace', `${metadata.name}, ${state ?? 'new'}, ${stateVersion?.resourceCount ?? 0} resources`],
    ...(lock === undefined
      ? []
      : [['held by', `${lock.kind} ${oneLine(lock.holder)} since ${lock.since ?? '?'}`] as const]),
  ];
}
