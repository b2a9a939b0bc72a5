import type { Sealer } from '../../../api/core/seal.js';
import type { Workflows } from '../../../temporal/workflows.js';
import type { Cacheable, Informer } from '../../../kube/informer.js';
import { refOf } from '../object-ref.js';
import { withoutFinalizers } from '../status/writer.js';
import type { EntityKind } from './entity.js';
import type { Services } from '../services.js';

export interface EntityReconcilerOptions<T extends Cacheable> extends Pick<
  Services,
  'cluster' | 'gate' | 'kube' | 'log' | 'temporal' | 'writer'
> {
  kind: EntityKind<T>;
  cache: Informer<T>;
  workflows: Workflows;
  /** Absent in an operator, whose task queue is the same in every release. */
  peers?: Services['peers'];
  /** Identifies the connected Temporal. */
  readIdentity: Services['runs']['readIdentity'];
  seal: Sealer['seal'];
  verify: Sealer['verify'];
  /** A workflow that has sent no update for this long is described in Temporal. */
  silenceMs: number;
  onStart: () => void;
  now?: () => number;
}

/** In-memory state of an object between reconciles. Losing it costs an extra call but never causes a wrong step. */
export interface EntityMemory {
  /** When to describe the workflow next. */
  describeAt: number;
  /** The generation that was signaled but not yet observed. */
  signalled?: number;
  retireSent?: true;
  /** How often the signals for one state of the object were sent, and when they may be sent again. */
  sent?: { state: string; count: number; nextAt: number };
  /** Deliveries that were already accepted. The workflow handles each only once, so resending is harmless. */
  delivered: Set<string>;
  /** Number of workflow IDs after the recorded epoch that foreign workflows have taken. */
  skippedIds?: number;
  /** Number of consecutive epochs that ended soon after they started. */
  quickEnds: number;
  failingSince?: number;
}

/** State shared by the steps of an entity reconciler. */
export interface EntityContext<T extends Cacheable> extends EntityReconcilerOptions<T> {
  now: () => number;
  memoryOf: (object: T) => EntityMemory;
  forget: (uid: string) => void;
}

/** Reconcile interval for an object that is being deleted. */
export const POLL_WHILE_DELETING_MS = 2_000;

export const generationOf = (object: Cacheable): number =>
  (object.metadata as { generation?: number }).generation ?? 1;

/**
 * Adds the kind's finalizer.
 *
 * @returns false if the object no longer exists
 */
export async function addEntityFinalizer<T extends Cacheable>(
  { cache, kind, writer }: EntityContext<T>,
  object: T,
): Promise<boolean> {
  const result = await writer.metadata(cache, refOf(object), ({ metadata: { finalizers = [] } }) =>
    kind.finalizer === undefined || finalizers.includes(kind.finalizer)
      ? undefined
      : { finalizers: [...finalizers, kind.finalizer] },
  );
  return result.kind !== 'gone';
}

export async function removeEntityFinalizer<T extends Cacheable>(
  { cache, kind, writer }: EntityContext<T>,
  object: T,
): Promise<void> {
  await writer.metadata(cache, refOf(object), withoutFinalizers(kind.finalizer));
}
