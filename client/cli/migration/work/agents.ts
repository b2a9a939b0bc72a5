import { cutText } from '../../../../api/core/text.js';
import { asWarning } from '../../../../api/core/warning.js';
import { isHubKey } from '../../../../api/migration/hub-key.js';
import {
  HUB_KINDS,
  isClusterAvailable,
  isHub,
  type ManagedCluster,
} from '../../../../api/migration/hub-kinds.js';
import { readHubLink } from '../../../../api/migration/hub-link.js';
import { HUB_ANNOTATIONS } from '../../../../api/migration/names.js';
import { CliError, usageError } from '../../core/cli-error.js';
import { confirmAction } from '../../core/confirm.js';
import type { CommandContext } from '../../core/context.js';
import type { MigrationFlags } from '../flags.js';
import { openGlobalHub } from '../global-hub.js';
import { safeTable } from '../render.js';
import { printMigrationOutput } from './inspect.js';

/** Implements `migration agents get`. */
export async function listHubAgents(context: CommandContext, flags: MigrationFlags): Promise<number> {
  const { kube } = await openGlobalHub(context);
  const { items } = await kube.list<ManagedCluster>(HUB_KINDS.cluster);
  const hubs = items
    .filter(isHub)
    .map((hub) => ({ hub: hub.metadata.name, available: isClusterAvailable(hub), ...readHubLink(hub) }));
  const rows = hubs.map((one) => [
    one.hub,
    String(one.available),
    one.transport,
    cutText(one.key, 16, '…') || 'none',
  ]);
  return printMigrationOutput(context, flags, {
    value: hubs,
    lines: safeTable(['HUB', 'AVAILABLE', 'TRANSPORT', 'TRUSTED KEY'], rows),
  });
}

/** Implements `migration agents key`. The output is in the format of `kubectl create configmap --from-env-file`. */
export async function printGlobalHubKeys(context: CommandContext, flags: MigrationFlags): Promise<number> {
  const { id, publicKeys } = await (await openGlobalHub(context)).identity();
  return printMigrationOutput(context, flags, {
    value: { global: id, voucherKeys: publicKeys },
    lines: [`global=${id}`, `voucher-keys=${publicKeys.join(' ')}`],
  });
}

/**
 * Implements `migration agents trust`. The user must read the key from the hub itself, because a key received through
 * Temporal could come from anyone.
 */
export async function trustHubAgent(
  context: CommandContext,
  name: string,
  flags: MigrationFlags & { key?: string },
): Promise<number> {
  const { key: publicKey = '' } = flags;
  if (!isHubKey(publicKey))
    throw usageError(
      "--key must be the agent's public key",
      `read it on ${name}: kubectl -n multicluster-global-hub-agent get secret drover-hub-agent -o jsonpath='{.data.public}' | base64 -d`,
    );
  const { kube } = await openGlobalHub(context);
  const hub = await kube.get<ManagedCluster>({ ...HUB_KINDS.cluster, name });
  if (hub === undefined || !isHub(hub))
    throw new CliError(`hub "${name}" not found`, { hints: [context.formatCommand('migration agents')] });
  const warnings = ['', publicKey].includes(readHubLink(hub).key)
    ? []
    : [asWarning('AgentKeyReplaced', 'this replaces another key; running migrations keep using the old one')];
  await confirmAction(
    context.terminal,
    {
      question: 'Trust this key?',
      facts: [
        ['hub', name],
        ['key', publicKey],
      ],
      warnings,
    },
    flags.yes === true,
  );
  await kube.patch(
    { ...HUB_KINDS.cluster, name },
    { metadata: { annotations: { [HUB_ANNOTATIONS.key]: publicKey } } },
    { kind: 'merge' },
  );
  return printMigrationOutput(context, flags, {
    value: publicKey,
    lines: [`the agent of ${name} is trusted`],
  });
}
