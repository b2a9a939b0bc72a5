import { ANNOTATIONS, LABELS } from '../../../api/core/group.js';
import { isObject } from '../../../api/core/json.js';
import type { Refusal } from '../../../api/core/refusal.js';
import { labelValue, snapshotLabel, snapshotName, snapshotPartName } from '../../../api/plan/naming.js';
import { decodeSnapshot, encodeSnapshot } from '../../../api/plan/snapshot/snapshot.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import type { KubeClient } from '../../../kube/client.js';
import type { SnapshotRef } from '../../../workflows/plan/contract.js';
import type { OnWrite } from '../../core/status/writer.js';
import { ensureRevision, REVISION_TYPE } from './revisions.js';
import type { Revision } from './revisions.js';

/** Stores the snapshots that runs execute as content-addressed ControllerRevisions. */
export interface SnapshotStore {
  /**
   * Returns the reference under which a snapshot will be stored, or the reason why it cannot be stored. `write` is
   * idempotent: it creates the missing parts and marks all parts as used now.
   */
  locate(
    snapshot: Snapshot,
  ): { ok: true; ref: SnapshotRef; write: () => Promise<void> } | { ok: false; refusal: Refusal };
  /** @throws Error if the snapshot does not exist or was modified */
  read(ref: Pick<SnapshotRef, 'name' | 'namespace' | 'digest'>): Promise<Snapshot>;
}

/**
 * Creates a store backed by the API server. A revision has no owning execution. An execution that runs the same content
 * only marks it as used, so the revision does not grow with the number of runs. The snapshot sweep deletes revisions
 * that are no longer referenced.
 */
export function createSnapshotStore(
  kube: KubeClient,
  onWrite: OnWrite,
  now: () => Date = () => new Date(),
): SnapshotStore {
  return {
    locate(snapshot) {
      const encoded = encodeSnapshot(snapshot);
      if (!encoded.ok) return { ok: false, refusal: encoded.problem };
      const { digest, parts } = encoded;
      const { namespace, name: planName } = snapshot.plan;
      const name = snapshotName({ planName, digest });
      const labels = { [LABELS.plan]: labelValue(planName), [LABELS.snapshot]: snapshotLabel(digest) };
      return {
        ok: true,
        ref: { name, namespace, digest, parts: parts.length },
        async write() {
          const annotations = { [ANNOTATIONS.used]: now().toISOString() };
          await Promise.all(
            parts.map((data, index) =>
              ensureRevision(
                { kube, onWrite },
                {
                  ...REVISION_TYPE,
                  metadata: { name: snapshotPartName(name, index), namespace, labels, annotations },
                  revision: 1,
                  data,
                },
              ),
            ),
          );
        },
      };
    },
    async read(ref) {
      const first = await readPart(kube, ref, 0);
      const total = isObject(first) && typeof first.total === 'number' ? first.total : 1;
      const rest = await Promise.all(
        Array.from({ length: total - 1 }, (_, index) => readPart(kube, ref, index + 1)),
      );
      return decodeSnapshot([first, ...rest], ref.digest);
    },
  };
}

async function readPart(
  kube: KubeClient,
  { namespace, name }: Pick<SnapshotRef, 'name' | 'namespace'>,
  index: number,
): Promise<unknown> {
  const key = { ...REVISION_TYPE, namespace, name: snapshotPartName(name, index) };
  const revision = await kube.get<Revision>(key);
  if (revision !== undefined) return revision.data;
  throw new Error(
    `ControllerRevision ${namespace}/${key.name}, which stores the run's snapshot, does not exist`,
  );
}
