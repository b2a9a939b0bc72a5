import { HUB_KINDS } from '../../../api/migration/hub-kinds.js';
import { GLOBAL_HUB_NAMESPACE, MIGRATION } from '../../../api/migration/names.js';
import { areResultsDamaged, readResults } from '../../../api/migration/results.js';
import type { Migration } from '../../../api/migration/schema.js';
import type { ClusterResults } from '../../../api/migration/stages.js';
import { clusterId } from '../../../api/core/cluster-id.js';
import { readClusterUid } from '../../../kube/cluster-id.js';
import { isKindMissing } from '../../../components/migration/shared/step-errors.js';
import { readVoucherKeys, type VoucherKeys } from '../../../components/migration/shared/voucher-keys.js';
import { systemNamespace } from '../../../local/system-namespace.js';
import { CliError } from '../core/cli-error.js';
import type { Cluster } from '../core/cluster.js';
import type { CommandContext } from '../core/context.js';
import { shippedArgument } from '../core/shipped-argument.js';

/** The global hub, in the namespace of migrations. */
export interface GlobalHub extends Cluster {
  /** @throws CliError when there is none of this name */
  read(name: string): Promise<Migration>;
  /** Warns of a damaged ConfigMap. @throws CliError instead, with `mustBeWhole` */
  results(name: string, options?: { mustBeWhole?: boolean }): Promise<ClusterResults>;
  /** For administrators: it reads a Secret in the namespace of the installation. */
  identity(): Promise<VoucherKeys & { id: string }>;
}

/** @throws CliError when the cluster does not know migrations */
export async function openGlobalHub(context: CommandContext): Promise<GlobalHub> {
  const cluster = await context.openCluster();
  const { kube } = cluster;
  const namespace = context.options.namespace ?? GLOBAL_HUB_NAMESPACE;
  await kube.resolve(MIGRATION.apiVersion, MIGRATION.kind).catch((error: unknown) => {
    if (!isKindMissing(error)) throw error;
    throw new CliError(`this cluster has no kind ${MIGRATION.kind}`, {
      hints: [
        `to try migrations: ${context.say('up --hubs hub-a,hub-b')}`,
        `to install them: kubectl apply -f ${shippedArgument('deploy/crds/migration')}, and see "Moving clusters between hubs" in the Drover manual`,
      ],
    });
  });
  return {
    ...cluster,
    namespace,
    async read(name) {
      const migration = await kube.get<Migration>({ ...MIGRATION, namespace, name });
      if (migration === undefined)
        throw new CliError(`there is no migration "${name}" in namespace ${namespace}`, {
          hints: [context.say('migration get')],
        });
      return migration;
    },
    async results(name, { mustBeWhole = false } = {}) {
      const map = await kube.get<{ data?: Record<string, string> }>({
        ...HUB_KINDS.configMap,
        namespace,
        name,
      });
      if (map !== undefined && areResultsDamaged(map.data)) {
        const message = `entry "clusters" of ConfigMap ${namespace}/${name} is damaged, so results are missing`;
        if (mustBeWhole)
          throw new CliError(message, {
            hints: [`for what is still known: ${context.say(`migration describe ${name}`)}`],
          });
        context.terminal.note(message);
      }
      return readResults(map?.data);
    },
    identity: async () => ({
      id: clusterId(await readClusterUid(kube)),
      ...(await readVoucherKeys(kube, {
        namespace: context.environment.env['DROVER_NAMESPACE'] ?? systemNamespace,
      })),
    }),
  };
}
