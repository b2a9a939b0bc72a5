/** What each reason of M1.4 means for an operator. */
import type { Migration } from '../../../api/migration/schema.js';
import { isEndPhase, STAGES } from '../../../api/migration/stages.js';

/** One thing that has happened, and what to do about it. */
export interface Explanation {
  condition: string;
  reason: string;
  message: string;
  next: string;
}

const ANEW = 'Then create a new migration.';
const UNCHANGED = 'Nothing was changed.';

/** By `<condition> <reason>`, else by reason, else by condition. NAME stands for the migration. */
const ADVICE: Record<string, string> = {
  'MigrationStarted Waiting':
    'It starts by itself when it is its turn. To give up: drover migration cancel NAME',
  Waiting:
    'Nothing needs doing yet: the stage goes on until its deadline. To follow it: drover migration watch NAME',
  Cancelled:
    'It was cancelled or deleted. Clusters that had arrived stay on the target; create a new migration for the others.',
  ResourceInvalid: `${UNCHANGED} Correct what the message names. ${ANEW}`,
  HubClusterInvalid: `${UNCHANGED} Repair the hub or its agent as the message says; "drover migration agents" lists the hubs. ${ANEW}`,
  ClusterNotFound: `${UNCHANGED} Compare the names, or the Placement's decisions, with the ManagedClusters on the source. ${ANEW}`,
  ClusterConflict: `${UNCHANGED} Leave the cluster out, or remove the object from the target if it is a leftover. ${ANEW}`,
  ClusterValidateFailed: `${UNCHANGED} "drover migration clusters NAME" has the reason for each cluster; repair them or leave them out. ${ANEW}`,
  ResourceValidated: `${UNCHANGED} Check that both agents run and reach their hubs and Temporal. ${ANEW}`,
  ResourceInitialized: `No cluster has left the source. Check the add-on managed-serviceaccount of the target, and the rights of the agents. ${ANEW}`,
  ResourceDeployed: `No cluster has left the source. Check the target's agent and what its API server refuses. ${ANEW}`,
  ClusterRegistered: `Clusters that have arrived stay on the target. Check that the others reach the target's URL, and read the logs of their klusterlets. ${ANEW}`,
  ResourceRolledBack:
    'Some clusters may be without a hub. Bring hubs, agents and klusterlets back, then: drover migration rollback NAME',
  ResourceCleaned:
    'Clusters that have arrived stay on the target, but something is left behind. Remove the cause, then: drover migration clean NAME',
  AgentUnreachable:
    'Start the agent, or repair its way to Temporal. The migration goes on by itself until the deadline of the stage.',
  NoWorker: 'Start the program that the message names. The migration goes on by itself.',
  TemporalUnreachable:
    'Bring Temporal back. The migration goes on by itself, and the outage does not count against it.',
  TemporalMismatch:
    'Connect the bridge to the Temporal that has the run. If that is lost, set the annotation that the message names, and ask for a rollback.',
  WorkflowTaskFailing:
    'Go back to the release of the worker that began the run: see "Upgrading" in the Drover manual.',
  Progressing: 'The bridge tries again by itself; its log has the details.',
};

/** Explains every condition that is False for a reason. */
export function explain({ metadata, status }: Migration): Explanation[] {
  const hasEnded = isEndPhase(status?.phase);
  const types: string[] = [
    ...Object.values(STAGES).map(({ type }) => type),
    ...(hasEnded ? [] : ['Progressing']),
  ];
  return (status?.conditions ?? [])
    .filter(
      (condition) =>
        condition.status === 'False' &&
        types.includes(condition.type) &&
        !(hasEnded && condition.reason === 'Waiting'),
    )
    .map(({ type, reason, message }) => {
      const isCutShort = /^(RunTerminated|RunLost|AbandonedByPreviousController)/.test(message);
      const advice = isCutShort
        ? 'Nothing was undone by itself. Do as the message says.'
        : (ADVICE[`${type} ${reason}`] ?? ADVICE[reason] ?? ADVICE[type] ?? '');
      return { condition: type, reason, message, next: advice.replaceAll('NAME', metadata.name) };
    });
}
