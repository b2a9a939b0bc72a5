import { LRUCache } from 'lru-cache';
import { MIGRATION } from '../../api/migration/names.js';
import type { Migration } from '../../api/migration/schema.js';
import { MIGRATION_WORKFLOWS, migrationWorkflowIdForms } from '../../workflows/migration/contract.js';
import type { Services } from '../core/services.js';
import type { MigrationLockHolder } from '../../api/migration/lease.js';
import { currentMigrationEpoch, isMigrationIdle } from './state.js';

/** Whether any batch of a run is still running, which is possible for a while after the run is terminated. */
export async function hasOpenBatch({ runs }: Pick<Services, 'runs'>, workflowId: string): Promise<boolean> {
  for await (const _ of runs.listOpen({
    workflowType: MIGRATION_WORKFLOWS.batch,
    idPrefix: `${workflowId}/`,
  }))
    return true;
  return false;
}

/**
 * Creates a check for whether a lock's holder will never act again (M2.2): its epoch has ended or its object is gone,
 * and none of its workflows is running. An object counts as gone only after two reads some time apart, because a
 * restored API server may briefly be missing it.
 */
export function createDeadHolderCheck(
  services: Pick<Services, 'cluster' | 'config' | 'kube' | 'runs'>,
): (holder: MigrationLockHolder) => Promise<boolean> {
  const { cluster, config, kube, runs } = services;
  const missingSince = new LRUCache<string, number>({ max: 1000 });
  return async (holder) => {
    const { namespace, name, uid, epoch } = holder;
    const migration = await kube.get<Migration>({ ...MIGRATION, namespace, name });
    if (migration?.metadata.uid === uid) {
      missingSince.delete(uid);
      if (!isMigrationIdle(migration) && currentMigrationEpoch(migration) <= epoch) return false;
    } else {
      const since = missingSince.get(uid) ?? Date.now();
      missingSince.set(uid, since);
      if (Date.now() - since < config['orphan-confirm']) return false;
    }
    for (const workflowId of migrationWorkflowIdForms(cluster, holder, epoch)) {
      const isOpen = (await runs.describe(workflowId))?.state === 'Running';
      if (isOpen || (await hasOpenBatch(services, workflowId))) return false;
    }
    return true;
  };
}
