import { HUB_KINDS } from '../../../api/migration/hub-kinds.js';
import { GLOBAL_HUB_NAMESPACE, MIGRATION, MIGRATION_NAME } from '../../../api/migration/names.js';
import { areResultsDamaged, parseClusterResults } from '../../../api/migration/results.js';
import type { Migration } from '../../../api/migration/schema.js';
import type { ClusterResults } from '../../../api/migration/stages.js';
import { clusterId } from '../../../api/core/cluster-id.js';
import { readClusterUid } from '../../../kube/cluster-id.js';
import { isKindNotFound } from '../../../kube/error.js';
import {
  readMigrationTokenKeys,
  type MigrationTokenKeys,
} from '../../../activities/migration/shared/token-keys.js';
import { systemNamespace } from '../../../local/control-plane/system-namespace.js';
import { CliError } from '../core/cli-error.js';
import type { ClusterConnection } from '../core/cluster.js';
import type { CommandContext } from '../core/context.js';
import { shippedArgument } from '../core/shipped-argument.js';
import { parseObjectArgument } from '../core/kind-words.js';
import { buildMissingObjectError } from '../core/not-found.js';

/** A connection to the global hub, scoped to the migration namespace. */
export interface GlobalHubConnection extends ClusterConnection {
  /** @throws CliError if no migration has this name */
  read(name: string, signal?: AbortSignal): Promise<Migration>;
  /** Warns if the result ConfigMap is damaged, or throws a CliError if `mustBeComplete` is set. */
  results(name: string, options?: { mustBeComplete?: boolean }): Promise<ClusterResults>;
  /** Requires administrator permissions, because it reads a Secret in the namespace that Drover is installed in. */
  identity(): Promise<MigrationTokenKeys & { id: string }>;
}

export const buildMissingMigrationCrdError = ({ formatCommand }: CommandContext): CliError =>
  new CliError(`the ${MIGRATION.kind} CRD is not installed in this cluster`, {
    hints: [
      `to try migrations: ${formatCommand('up --hubs hub-a,hub-b')}`,
      `to install it: kubectl apply -f ${shippedArgument('deploy/crds/migration')}, and see "Hub migration" in the Drover manual`,
    ],
  });

/** Parses `NAME` or `migration/NAME`. */
export const parseMigrationArgument = (text: string): string =>
  parseObjectArgument(text, [MIGRATION_NAME]).name;

/** @throws CliError if the migration CRD is not installed */
export async function openGlobalHub(context: CommandContext): Promise<GlobalHubConnection> {
  const cluster = await context.openCluster();
  const { kube } = cluster;
  const namespace = context.options.namespace ?? GLOBAL_HUB_NAMESPACE;
  await kube.resolve(MIGRATION.apiVersion, MIGRATION.kind).catch((error: unknown) => {
    if (!isKindNotFound(error)) throw error;
    throw buildMissingMigrationCrdError(context);
  });
  return {
    ...cluster,
    namespace,
    async read(name, signal) {
      const migration = await kube.get<Migration>({ ...MIGRATION, namespace, name }, { signal });
      if (migration !== undefined) return migration;
      throw await buildMissingObjectError(kube, [MIGRATION_NAME], {
        namespace,
        name,
        formatCommand: context.formatCommand,
      });
    },
    async results(name, { mustBeComplete = false } = {}) {
      const map = await kube.get<{ data?: Record<string, string> }>({
        ...HUB_KINDS.configMap,
        namespace,
        name,
      });
      if (map !== undefined && areResultsDamaged(map.data)) {
        const message = `the "clusters" entry of ConfigMap ${namespace}/${name} is damaged, so some results are missing`;
        if (mustBeComplete)
          throw new CliError(message, {
            hints: [
              `to see the remaining information: ${context.formatCommand(`migration describe ${name}`)}`,
            ],
          });
        context.terminal.note(message);
      }
      return parseClusterResults(map?.data);
    },
    identity: async () => ({
      id: clusterId(await readClusterUid(kube)),
      ...(await readMigrationTokenKeys(kube, {
        namespace: context.environment.env['DROVER_NAMESPACE'] ?? systemNamespace,
      })),
    }),
  };
}
