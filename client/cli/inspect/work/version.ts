import { errorMessage } from '../../../../api/core/errors.js';
import { clusterId } from '../../../../api/core/cluster-id.js';
import { readClusterUid } from '../../../../kube/cluster-id.js';
import { ownNamespace } from '../../../../kube/own-namespace.js';
import { readBridgeInfo, VERSION_CONFIG_MAP } from '../../../../shared/records/published-version.js';
import { NoClusterError, type ClusterConnection } from '../../core/cluster.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import type { OutputFormat } from '../../core/output-format.js';
import { printValue } from '../../core/output.js';
import { fieldLines, type Field } from '../../core/render/fields.js';
import { oneLine } from '../../core/render/text.js';
import {
  componentsFromPollers,
  listDeployedComponents,
  type FoundComponent,
} from '../../plan/upgrade/components.js';

export interface VersionOptions {
  client?: boolean;
  output?: OutputFormat;
}

/** `drover version` (O12.8). */
export async function printVersions(
  context: CommandContext,
  version: string,
  options: VersionOptions,
): Promise<number> {
  const { terminal } = context;
  let code: number = EXIT.ok;
  const components =
    options.client === true
      ? undefined
      : await findComponents(context).catch((error: unknown) => {
          const isUnselected = error instanceof NoClusterError;
          if (!isUnselected) code = EXIT.error;
          terminal.note(
            `${isUnselected ? '' : "cannot read the cluster's versions: "}${errorMessage(error)}`,
          );
          return undefined;
        });
  if (components?.length === 0) terminal.note('found no bridge or worker for this cluster');
  if (options.output !== undefined)
    await printValue(terminal, { client: { version }, components }, options.output);
  else {
    const fields = (components ?? []).map(({ program, version: its = 'unknown', where }): Field => [
      program,
      oneLine(`${its} (${where})`),
    ]);
    terminal.out(fieldLines([['client', version], ...fields], terminal.outStyle).join('\n'));
  }
  return code;
}

type ComponentVersion = Pick<FoundComponent, 'program' | 'version' | 'where'>;

async function findComponents(context: CommandContext): Promise<ComponentVersion[]> {
  const cluster = await context.openCluster();
  // Processes that "up" started have no Deployment.
  if (cluster.local !== undefined) return listPollingComponents(context, cluster);
  return (await listDeployedComponents(cluster.kube)) ?? [await findPublishedBridge(context, cluster)];
}

async function findPublishedBridge(
  { environment, terminal }: CommandContext,
  { kube }: ClusterConnection,
): Promise<ComponentVersion> {
  const namespace = await ownNamespace(environment.env['DROVER_NAMESPACE'] || undefined);
  const where = `ConfigMap ${namespace}/${VERSION_CONFIG_MAP}`;
  const version = (await readBridgeInfo(kube, namespace))?.bridge;
  const refusal = 'you may not list Deployments in all namespaces';
  if (version === undefined)
    throw new Error(
      `${refusal}, and ${where} is missing or not readable; if Drover is installed in another namespace, set DROVER_NAMESPACE`,
    );
  terminal.note(`${refusal}, so this shows the bridge that started last, and no workers`);
  return { program: 'bridge', version, where };
}

async function listPollingComponents(
  context: CommandContext,
  cluster: ClusterConnection,
): Promise<FoundComponent[]> {
  const id = clusterId(await readClusterUid(cluster.kube));
  const { openClusterTemporal } = await import('../../core/temporal.js');
  const temporal = await openClusterTemporal(context, cluster, {
    recordedNamespace: undefined,
    whose: 'this installation',
  });
  try {
    return componentsFromPollers(await temporal.runs.pollers(id));
  } finally {
    await temporal.close();
  }
}
