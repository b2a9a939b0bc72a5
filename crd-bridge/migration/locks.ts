/**
 * Leases that stop conflicting migrations from running together, across replicas and restarts (M2.2). They never
 * expire.
 */
import { isDeepStrictEqual } from 'node:util';
import { HUB_KINDS } from '../../api/migration/hub-kinds.js';
import {
  migrationLeaseName,
  buildMigrationLease,
  parseMigrationLease,
  type MigrationLockHolder,
  type MigrationLease,
} from '../../api/migration/lease.js';
import { MIGRATION_MARK } from '../../api/migration/names.js';
import type { KubeClient } from '../../kube/client.js';
import { isAlreadyExists, isConflict } from '../../kube/error.js';

export interface MigrationLocks {
  /**
   * Acquires all the locks, or none if another migration holds any of them. A caller that loses a race partway keeps
   * the locks it has and tries again. All callers acquire locks in the same order, so they cannot deadlock.
   *
   * @returns a description of the blocker, or undefined if all the locks are held
   */
  acquire(resources: readonly string[], holder: MigrationLockHolder): Promise<string | undefined>;
  holdsAny(holder: MigrationLockHolder): Promise<boolean>;
  release(holder: MigrationLockHolder): Promise<void>;
}

/** @param options.isDead whether a holder will never act again, in which case its locks may be broken */
export function createMigrationLocks(options: {
  kube: Pick<KubeClient, 'list' | 'create' | 'delete'>;
  namespace: Promise<string>;
  isDead: (holder: MigrationLockHolder) => Promise<boolean>;
}): MigrationLocks {
  const { kube, isDead } = options;
  const list = async (): Promise<MigrationLease[]> =>
    (
      await kube.list<MigrationLease>(HUB_KINDS.lease, {
        namespace: await options.namespace,
        labelSelector: MIGRATION_MARK,
      })
    ).items;
  const heldBy = async (holder: MigrationLockHolder): Promise<MigrationLease[]> =>
    (await list()).filter((lease) => isDeepStrictEqual(parseMigrationLease(lease).holder, holder));

  async function remove({ metadata: { namespace, name, uid } }: MigrationLease): Promise<void> {
    await kube.delete({ ...HUB_KINDS.lease, namespace, name }, { uid }).catch((error: unknown) => {
      if (!isConflict(error)) throw error;
    });
  }

  async function tryCreateLease(resource: string, holder: MigrationLockHolder): Promise<boolean> {
    try {
      await kube.create(buildMigrationLease(resource, holder, await options.namespace));
      return true;
    } catch (error) {
      if (isAlreadyExists(error)) return false;
      throw error;
    }
  }

  return {
    async acquire(resources, holder) {
      const leases = await list();
      const missing: string[] = [];
      for (const resource of resources.toSorted()) {
        const lease = leases.find(({ metadata }) => metadata.name === migrationLeaseName(resource));
        if (lease !== undefined && isDeepStrictEqual(parseMigrationLease(lease).holder, holder)) continue;
        missing.push(resource);
        if (lease === undefined) continue;
        const other = parseMigrationLease(lease).holder;
        if (!(await isDead(other))) return `migration ${other.namespace}/${other.name}`;
        await remove(lease);
      }
      for (const resource of missing)
        if (!(await tryCreateLease(resource, holder))) return `Lease ${migrationLeaseName(resource)}`;
      return undefined;
    },
    holdsAny: async (holder) => (await heldBy(holder)).length > 0,
    async release(holder) {
      await Promise.all((await heldBy(holder)).map(remove));
    },
  };
}
