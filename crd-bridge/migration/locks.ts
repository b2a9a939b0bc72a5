/**
 * Leases that stop conflicting migrations from running together, across replicas and restarts (M2.2). They never
 * expire.
 */
import { isDeepStrictEqual } from 'node:util';
import { HUB_KINDS } from '../../api/migration/hub-kinds.js';
import { leaseName, leaseOf, readLease, type Holder, type Lease } from '../../api/migration/lease.js';
import { MARK } from '../../api/migration/names.js';
import type { KubeClient } from '../../kube/client.js';
import { isAlreadyExists, isConflict } from '../../kube/error.js';

export interface Locks {
  /**
   * Acquires all the locks, or none if another migration holds any of them. A caller that loses a race partway keeps
   * the locks it has and tries again. All callers acquire locks in the same order, so they cannot deadlock.
   *
   * @returns a description of the blocker, or undefined if all the locks are held
   */
  acquire(resources: readonly string[], holder: Holder): Promise<string | undefined>;
  holdsAny(holder: Holder): Promise<boolean>;
  release(holder: Holder): Promise<void>;
}

/** @param options.isDead whether a holder will never act again, in which case its locks may be broken */
export function createLocks(options: {
  kube: Pick<KubeClient, 'list' | 'create' | 'delete'>;
  namespace: Promise<string>;
  isDead: (holder: Holder) => Promise<boolean>;
}): Locks {
  const { kube, isDead } = options;
  const list = async (): Promise<Lease[]> =>
    (await kube.list<Lease>(HUB_KINDS.lease, { namespace: await options.namespace, labelSelector: MARK }))
      .items;
  const heldBy = async (holder: Holder): Promise<Lease[]> =>
    (await list()).filter((lease) => isDeepStrictEqual(readLease(lease).holder, holder));

  async function remove({ metadata: { namespace, name, uid } }: Lease): Promise<void> {
    await kube.delete({ ...HUB_KINDS.lease, namespace, name }, { uid }).catch((error: unknown) => {
      if (!isConflict(error)) throw error;
    });
  }

  async function take(resource: string, holder: Holder): Promise<boolean> {
    try {
      await kube.create(leaseOf(resource, holder, await options.namespace));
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
        const lease = leases.find(({ metadata }) => metadata.name === leaseName(resource));
        if (lease !== undefined && isDeepStrictEqual(readLease(lease).holder, holder)) continue;
        missing.push(resource);
        if (lease === undefined) continue;
        const other = readLease(lease).holder;
        if (!(await isDead(other))) return `migration ${other.namespace}/${other.name}`;
        await remove(lease);
      }
      for (const resource of missing)
        if (!(await take(resource, holder))) return `Lease ${leaseName(resource)}`;
      return undefined;
    },
    holdsAny: async (holder) => (await heldBy(holder)).length > 0,
    async release(holder) {
      await Promise.all((await heldBy(holder)).map(remove));
    },
  };
}
