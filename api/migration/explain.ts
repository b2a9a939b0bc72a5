/** Troubleshooting advice for each condition reason in M1.4. */
import { isLegacySendFailure, parseLegacyInterruption } from './legacy.js';
import { CLUSTER_ANNOTATIONS } from './names.js';
import { REQUEST_TOO_OLD } from './requests.js';
import { findMigrationCondition } from './run-record.js';
import type { Migration } from './schema.js';
import { isMigrationEndPhase, MIGRATION_STAGES } from './stages.js';
import { CONFIG_DROPPED, LASTING_WARNINGS, SETTINGS_STAY_BEHIND, WORKS_STAY_BEHIND } from './warnings.js';

/** One problem and the next step to take. */
export interface MigrationExplanation {
  condition: string;
  reason: string;
  message: string;
  next: string;
}

const CREATE_NEW = 'Then create a new migration.';
const UNCHANGED = 'Nothing was changed.';

/**
 * Looked up by `<condition> <reason>`, then by reason, then by condition. NAME is replaced with the migration's name.
 */
const ADVICE: Record<string, string> = {
  'MigrationStarted Waiting':
    'The migration is queued and starts automatically. To cancel it: drover migration cancel NAME',
  Waiting: 'The stage continues until its deadline. To watch it: drover migration watch NAME',
  [WORKS_STAY_BEHIND]:
    'This applies to each cluster that moves, and the hour starts when it arrives. To list its ManifestWorks, run "kubectl get manifestworks -n CLUSTER" on the source before Cleaning, or "kubectl get appliedmanifestworks" on the cluster.',
  [SETTINGS_STAY_BEHIND]:
    'Compare "kubectl get klusterletconfigs -o yaml" on both hubs. A cluster keeps its reference only if the target has a KlusterletConfig of that name before Deploying.',
  [CONFIG_DROPPED]: `Create the KlusterletConfig on the target, and name it in the annotation ${CLUSTER_ANNOTATIONS.klusterletConfig} of each ManagedCluster that used it. The message counts at most 20 clusters.`,
  Cancelled:
    'The migration was cancelled or deleted. Clusters that reached the target stay there; create a new migration for the others.',
  ResourceInvalid: `${UNCHANGED} Fix the problem described in the message. ${CREATE_NEW}`,
  HubClusterInvalid: `${UNCHANGED} Fix the hub or its agent as described in the message; "drover migration agents" lists the hubs. ${CREATE_NEW}`,
  ClusterNotFound: `${UNCHANGED} Compare the cluster names, or the Placement's decisions, with the ManagedClusters on the source. ${CREATE_NEW}`,
  ClusterConflict: `${UNCHANGED} Exclude the cluster, or delete the object from the target if it is a leftover. ${CREATE_NEW}`,
  ClusterValidateFailed: `${UNCHANGED} "drover migration clusters NAME" shows the reason for each cluster; fix or exclude those clusters, or accept what the message names. ${CREATE_NEW}`,
  ResourceValidated: `${UNCHANGED} Check that both agents are running and can reach their hubs and Temporal. ${CREATE_NEW}`,
  ResourceInitialized: `No cluster has left the source. Check the target's managed-serviceaccount add-on and the agents' permissions. ${CREATE_NEW}`,
  ResourceDeployed: `No cluster has left the source. Check the target's agent and any requests that its API server rejects. ${CREATE_NEW}`,
  ClusterRegistered: `Clusters that reached the target stay there. Check that the others can reach the target's URL, and read their klusterlet logs. ${CREATE_NEW}`,
  ResourceRolledBack:
    'Some clusters may not be connected to any hub. Restore the hubs, agents and klusterlets, then run: drover migration rollback NAME',
  ResourceCleaned:
    'Clusters that reached the target stay there, but the cleanup is incomplete. Fix the cause, then run: drover migration clean NAME',
  [REQUEST_TOO_OLD]: `${UNCHANGED} If the clusters should stay, remove the migration from Git and delete it.`,
  AgentUnreachable:
    "Start the agent or fix its connection to Temporal. The migration resumes automatically if that happens before the stage's deadline.",
  NoWorker: 'Start the component named in the message. The migration resumes automatically.',
  TemporalUnreachable:
    'Restore Temporal. The migration resumes automatically, and the outage does not count toward its timeouts.',
  TemporalMismatch:
    'Connect the bridge to the Temporal cluster that has the run. If that cluster is lost, set the annotation named in the message and request a rollback.',
  ActivityFailing: "Fix the cause in the message. The step is retried until the stage's deadline.",
  WorkflowTaskFailing:
    'Roll the worker back to the release that started the run: see "Upgrading" in the Drover manual.',
  Progressing: 'The bridge retries automatically; see its log for details.',
};

function findAdvice(
  { type, reason, message }: Record<'type' | 'reason' | 'message', string>,
  status: Migration['status'],
): string {
  const isSet = (name: string): boolean => findMigrationCondition({ status }, name)?.status === 'True';
  const isRepair = type === MIGRATION_STAGES.Rollbacking.type || type === MIGRATION_STAGES.Cleaning.type;
  if (
    (isSet('Interrupted') && reason === 'Error' && !isRepair) ||
    parseLegacyInterruption(message) !== undefined
  )
    return 'Nothing was rolled back automatically. Follow the instructions in the message.';
  if (reason === 'Waiting' && (isSet('SendBlocked') || isLegacySendFailure(message)))
    return 'Fix the cause in the message. The migration resumes automatically, and does not time out meanwhile.';
  return ADVICE[`${type} ${reason}`] ?? ADVICE[reason] ?? ADVICE[type] ?? '';
}

/**
 * Explains each stage condition that is False, Progressing if the migration has not ended, and what stays
 * behind unless it ended before any cluster could move.
 */
export function explainMigration({ metadata, status }: Migration): MigrationExplanation[] {
  const hasEnded = isMigrationEndPhase(status?.phase);
  const hasRegistered = findMigrationCondition({ status }, MIGRATION_STAGES.Registering.type) !== undefined;
  const types: string[] = [
    ...Object.values(MIGRATION_STAGES).map(({ type }) => type),
    ...(hasEnded ? [] : ['Progressing']),
    ...(hasEnded && !hasRegistered ? [] : LASTING_WARNINGS.map(({ type }) => type)),
  ];
  return (status?.conditions ?? [])
    .filter(
      (condition) =>
        condition.status === 'False' &&
        types.includes(condition.type) &&
        !(hasEnded && condition.reason === 'Waiting'),
    )
    .map(({ type, reason, message }) => ({
      condition: type,
      reason,
      message,
      next: findAdvice({ type, reason, message }, status).replaceAll('NAME', metadata.name),
    }));
}
