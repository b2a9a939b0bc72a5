import { holderOf, HUB_KINDS, type ManagedCluster } from '../../../api/migration/hub-kinds.js';
import type { Survey } from '../../../workflows/migration/contract-steps.js';
import { objectsOf, type StepContext } from './hub.js';

/** Finds the clusters that carry the migration's mark, and which of them the hub accepts (M6.4). */
export async function survey(
  context: StepContext,
  clusters: readonly string[],
): Promise<Survey & { accepting: string[] }> {
  const asked = new Set(clusters);
  const found: Survey & { accepting: string[] } = { marked: [], present: [], accepting: [] };
  for await (const cluster of objectsOf<ManagedCluster>(context, HUB_KINDS.cluster)) {
    const { name } = cluster.metadata;
    if (asked.has(name)) found.present.push(name);
    if (holderOf(cluster) !== context.run.uid) continue;
    found.marked.push(name);
    if (cluster.spec.hubAcceptsClient === true) found.accepting.push(name);
  }
  return found;
}
