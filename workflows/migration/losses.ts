/** Decides whether a migration may leave behind what its clusters depend on (M7.3 to M7.5). */
import { asWarning } from '../../api/core/warning.js';
import type { ClusterDependency } from '../../api/migration/messages.js';
import { MIGRATION_ANNOTATIONS } from '../../api/migration/names.js';
import { formatFirstFive } from '../../api/migration/stages.js';
import {
  GLOBAL_KLUSTERLET_CONFIG,
  MIGRATION_RISKS,
  SETTINGS_STAY_BEHIND,
  WORKS_STAY_BEHIND,
  type MigrationRisk,
} from '../../api/migration/warnings.js';
import type { ValidationObjection } from './contract-steps.js';
import type { MigrationWarning } from './contract.js';
import { namesExcept } from './ports.js';
import type { MigrationRunContext } from './run.js';

/** What the agents have reported. An agent that does not check reports nothing. */
export interface DependencyFindings {
  dependencies: readonly ClusterDependency[] | undefined;
  missing: readonly ClusterDependency[] | undefined;
}

/** The objections to the losses that are not accepted, and how to accept them. */
export interface LossRefusal {
  objections: ValidationObjection[];
  advice?: string;
}

/** Without `cluster`, any cluster may be affected. */
interface Loss {
  risk: MigrationRisk;
  cluster?: string;
  message: string;
}

interface Hubs {
  from: string;
  to: string;
}

/** For more clusters, the advice names the source hub instead. */
const MAX_SUGGESTED_CLUSTERS = 20;

const EVICTION = 'the work agent would delete their resources an hour after the move';

/** Warns about the accepted losses, and returns the others. */
export function checkLosses(
  { ledger, input }: MigrationRunContext,
  findings: DependencyFindings,
): LossRefusal {
  const { accept, from, to } = input.voucher.value;
  // A run that has no list finishes as it began.
  const isAccepted = ({ risk, cluster = from }: Loss): boolean =>
    accept === undefined || accept.includes(`${risk}:${cluster}`) || accept.includes(`${risk}:${from}`);
  const losses = listLosses(findings, { from, to });
  ledger.warn([...buildLossWarnings(losses.filter(isAccepted)), ...buildSuspensionWarnings(findings, from)]);
  const refused = losses.filter((loss) => !isAccepted(loss));
  if (refused.length === 0) return { objections: [] };
  const entries = MIGRATION_RISKS.flatMap((risk) => {
    const subjects = new Set(
      refused.filter((loss) => loss.risk === risk).map(({ cluster = from }) => cluster),
    );
    return (subjects.size > MAX_SUGGESTED_CLUSTERS ? [from] : [...subjects].sort()).map(
      (one) => `${risk}:${one}`,
    );
  });
  return {
    objections: refused.map(({ cluster, message }) => ({
      reason: 'ClusterValidateFailed',
      cluster,
      message,
    })),
    advice: `to accept that, create the migration with --accept or the annotation ${MIGRATION_ANNOTATIONS.accept}=${entries.join(',')}`,
  };
}

function listLosses({ dependencies, missing }: DependencyFindings, { from, to }: Hubs): Loss[] {
  if (dependencies === undefined)
    return [
      {
        risk: WORKS_STAY_BEHIND,
        message: `the agent of ${from} did not list the clusters' ManifestWorks, because it cannot or there are too many; create them on ${to}, or ${EVICTION}`,
      },
      {
        risk: SETTINGS_STAY_BEHIND,
        message: `the agent of ${from} did not list the clusters' KlusterletConfigs; create them on ${to}, and check that no cluster needs a proxy`,
      },
    ];
  const lacks = missing === undefined ? `the agent of ${to} cannot confirm that it has` : `${to} lacks`;
  const absent = missing ?? dependencies;
  const isConfig = ({ kind }: ClusterDependency): boolean => kind === 'KlusterletConfig';
  return [
    ...listLossesByCluster(
      WORKS_STAY_BEHIND,
      absent.filter((one) => !isConfig(one)),
      (objects, cluster) => `${lacks} ${objects}; create them there in namespace ${cluster}, or ${EVICTION}`,
    ),
    ...listLossesByCluster(
      SETTINGS_STAY_BEHIND,
      absent.filter(isConfig),
      (objects) => `${lacks} ${objects}; create it there, or the klusterlet would lose its settings`,
    ),
    ...listLossesByCluster(
      SETTINGS_STAY_BEHIND,
      dependencies.filter(({ hasProxy }) => hasProxy === true),
      (objects) =>
        `${objects} sets a proxy, but the klusterlet must reach both hubs without it during the move`,
    ),
  ];
}

function listLossesByCluster(
  risk: MigrationRisk,
  dependencies: readonly ClusterDependency[],
  describe: (objects: string, cluster: string) => string,
): Loss[] {
  const objects = new Map<string, string[]>();
  for (const { kind, name, clusters } of dependencies)
    for (const cluster of clusters)
      objects.set(cluster, [...(objects.get(cluster) ?? []), `${kind} ${name}`]);
  return [...objects].map(([cluster, names]) => ({
    risk,
    cluster,
    message: describe(formatFirstFive(names.sort()), cluster),
  }));
}

const buildLossWarnings = (accepted: readonly Loss[]): MigrationWarning[] =>
  MIGRATION_RISKS.flatMap((reason) => {
    const lines = accepted
      .filter(({ risk }) => risk === reason)
      .map(({ cluster, message }) => (cluster === undefined ? message : `cluster ${cluster}: ${message}`));
    return lines.length === 0 ? [] : [{ reason, message: asWarning(reason, formatFirstFive(lines, '; ')) }];
  });

/** A cluster names only one KlusterletConfig, and during the move that is the migration's. */
function buildSuspensionWarnings(
  { dependencies = [], missing = dependencies }: DependencyFindings,
  from: string,
): MigrationWarning[] {
  const listOwnConfigs = (list: readonly ClusterDependency[]): string[] =>
    list.flatMap(({ kind, name }) =>
      kind === 'KlusterletConfig' && name !== GLOBAL_KLUSTERLET_CONFIG ? name : [],
    );
  const names = namesExcept(listOwnConfigs(dependencies), listOwnConfigs(missing));
  const message = asWarning(
    'KlusterletConfigSuspended',
    `KlusterletConfig ${formatFirstFive(names)} does not apply during the move; put what klusterlets need to start, such as registries, into the one named global on ${from}`,
  );
  return names.length === 0 ? [] : [{ reason: 'KlusterletConfigSuspended', message }];
}
