/** Determines whether another migration still needs the objects that carry its mark (M1.6, M2.5). */
import { HUB_KINDS } from '../../api/migration/hub-kinds.js';
import { MIGRATION_MARK, MIGRATION } from '../../api/migration/names.js';
import { parseClusterResults } from '../../api/migration/results.js';
import type { Migration } from '../../api/migration/schema.js';
import { isMigrationEndPhase, hasPendingWork, clusterNamesWhere } from '../../api/migration/stages.js';
import { signStatement } from '../../api/migration/signed-token.js';
import { listPages } from '../../kube/pages.js';
import type { GlobalSteps, ValidationObjection } from '../../workflows/migration/contract-steps.js';
import type { GlobalHubContext } from './global-hub.js';
import { requirePhase } from './require-phase.js';

/** Another migration that owns an object. */
interface OwningMigration {
  /** Display name, for messages. */
  name: string;
  isLive: boolean;
  /** Clusters that the migration left unfinished when it ended. */
  pending: string[];
}

/** Finds a migration by UID. Returns undefined if it has been deleted and its lock is released. */
export async function findOwningMigration(
  { kube, namespace }: GlobalHubContext,
  uid: string,
): Promise<OwningMigration | undefined> {
  for await (const { items } of listPages<Migration>(kube, MIGRATION)) {
    const found = items.find(({ metadata }) => metadata.uid === uid);
    if (found === undefined) continue;
    const { metadata, status } = found;
    const results = await kube.get<{ data?: Record<string, string> }>({
      ...HUB_KINDS.configMap,
      namespace: metadata.namespace,
      name: metadata.name,
    });
    return {
      name: `migration ${metadata.namespace}/${metadata.name}`,
      isLive: !isMigrationEndPhase(status?.phase),
      pending: clusterNamesWhere(parseClusterResults(results?.data), hasPendingWork),
    };
  }
  const locks = await kube.list(HUB_KINDS.lease, { namespace, labelSelector: MIGRATION_MARK });
  const isLocked = locks.items.some(({ metadata }) => metadata.labels?.[MIGRATION_MARK] === uid);
  return isLocked
    ? { name: `the run of the deleted migration ${uid}`, isLive: true, pending: [] }
    : undefined;
}

/** Splits claims into those that are still held and those that may be taken over. */
export async function lookUpHolders(
  context: GlobalHubContext,
  { claims }: { claims: Record<string, string> },
): Promise<ReturnType<GlobalSteps['lookUpHolders']>> {
  // A preflight check has no migration object and cannot claim clusters. The status may lag slightly behind the run.
  if (context.run.operation !== 'Preflight') await requirePhase(context, 'Validating', { or: 'Pending' });
  const holders = new Map<string, OwningMigration | undefined>();
  const objections: ValidationObjection[] = [];
  const abandoned: Record<string, string> = {};
  for (const [cluster, uid] of Object.entries(claims)) {
    if (!holders.has(uid)) holders.set(uid, await findOwningMigration(context, uid));
    const holder = holders.get(uid);
    if (holder === undefined || !(holder.isLive || holder.pending.includes(cluster)))
      abandoned[cluster] = uid;
    else
      objections.push({
        reason: 'ClusterValidateFailed',
        cluster,
        message: `${holder.name} has claimed it; ${holder.isLive ? 'wait for that migration to finish' : 'roll back or clean up that migration first'}`,
      });
  }
  return {
    objections,
    abandoned: signStatement('abandoned', abandoned, { ...context, now: context.kube.now() }),
  };
}
