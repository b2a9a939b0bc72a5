import { ownerMigrationUid, HUB_KINDS, type ManagedCluster } from '../../../api/migration/hub-kinds.js';
import type { HubSurvey } from '../../../workflows/migration/contract-steps.js';
import { iterateHubObjects, type HubStepContext } from './hub.js';

/** Finds the clusters that carry the migration's mark, and which of them the hub accepts (M6.4). */
export async function surveyMarkedClusters(
  context: HubStepContext,
  clusters: readonly string[],
): Promise<HubSurvey & { accepting: string[] }> {
  const requested = new Set(clusters);
  const found: HubSurvey & { accepting: string[] } = { marked: [], present: [], accepting: [] };
  for await (const cluster of iterateHubObjects<ManagedCluster>(context, HUB_KINDS.cluster)) {
    const { name } = cluster.metadata;
    if (requested.has(name)) found.present.push(name);
    if (ownerMigrationUid(cluster) !== context.run.uid) continue;
    found.marked.push(name);
    if (cluster.spec.hubAcceptsClient === true) found.accepting.push(name);
  }
  return found;
}
