import { LRUCache } from 'lru-cache';
import { errorMessage } from '../../../api/core/errors.js';
import { isObject } from '../../../api/core/json.js';
import { snapshotPartName } from '../../../api/plan/naming.js';
import { decodeSnapshot } from '../../../api/plan/snapshot/snapshot.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import type { KubeClient } from '../../../kube/client.js';
import { KubeError } from '../../../kube/error.js';
import type { KubeObject } from '../../../kube/object.js';
import type { SnapshotRef } from '../../../workflows/plan/contract.js';

/** Reads run snapshots from the cluster and caches them. */
export interface SnapshotStore {
  /**
   * @throws {@link SnapshotError} if a part is missing, forbidden or does not match the digest; KubeError if the API
   *   server does not respond
   */
  read(ref: SnapshotRef): Promise<Snapshot>;
}

/** The snapshot is missing, tampered with or forbidden. Retrying does not help. */
export class SnapshotError extends Error {
  override readonly name = 'SnapshotError';
}

/** A snapshot can take several megabytes, and few runs of that size are active at once. */
const CACHE_SIZE = 16;

/** Reads snapshots with the controller's own identity, because they belong to the run rather than to the action. */
export function createSnapshotStore(management: KubeClient): SnapshotStore {
  const cache = new LRUCache<string, Promise<Snapshot>>({ max: CACHE_SIZE });

  async function readPart(ref: SnapshotRef, index: number): Promise<unknown> {
    const name = snapshotPartName(ref.name, index);
    const part = await management
      .get<KubeObject & { data?: unknown }>({
        apiVersion: 'apps/v1',
        kind: 'ControllerRevision',
        namespace: ref.namespace,
        name,
      })
      .catch((error: unknown) => {
        if (!(error instanceof KubeError) || error.code !== 403) throw error;
        throw new SnapshotError(
          `cannot read this run's snapshot: ${error.message}; grant the worker "get" on controllerrevisions.apps in namespace ${ref.namespace}`,
        );
      });
    if (part !== undefined) return part.data;
    throw new SnapshotError(
      `ControllerRevision ${ref.namespace}/${name}, which holds this run's snapshot, is gone; start a new execution`,
    );
  }

  async function load(ref: SnapshotRef): Promise<Snapshot> {
    const first = await readPart(ref, 0);
    const total = ref.parts ?? (isObject(first) && typeof first.total === 'number' ? first.total : 1);
    const rest = Array.from({ length: total - 1 }, (_, index) => readPart(ref, index + 1));
    const parts = [first, ...(await Promise.all(rest))];
    try {
      return decodeSnapshot(parts, ref.digest);
    } catch (error) {
      throw new SnapshotError(
        `ControllerRevision ${ref.namespace}/${ref.name}: ${errorMessage(error)}; start a new execution`,
      );
    }
  }

  return {
    read(ref) {
      const known = cache.get(ref.digest);
      if (known !== undefined) return known;
      const loading = load(ref);
      cache.set(ref.digest, loading);
      loading.catch(() => {
        if (cache.peek(ref.digest) === loading) cache.delete(ref.digest);
      });
      return loading;
    },
  };
}
