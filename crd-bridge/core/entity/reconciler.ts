import { NewerReleaseError } from '../../../api/core/release.js';
import type { Cacheable } from '../../../kube/informer.js';
import { ENTITY_SIGNALS } from '../../../workflows/core/contract-entity.js';
import { removeEntityFinalizer } from './context.js';
import type { EntityContext, EntityReconcilerOptions, EntityMemory } from './context.js';
import { createEntityEpochs } from './epochs.js';
import type { EntityEpochs } from './epochs.js';
import { followEntity } from './follow.js';
import { describeReconcileError } from '../reconcile-problem.js';

/** Reconciles the objects of one kind with the workflows that manage them. */
export interface EntityReconciler<T extends Cacheable> {
  /**
   * Performs the next step for an object. Level-triggered.
   *
   * @returns the requeue delay in milliseconds, if any
   */
  reconcile(object: T): Promise<number | undefined>;
  /** Sends the refresh signal. Returns false if the workflow has ended, in which case the object needs a reconcile. */
  signalRefresh(object: T): Promise<boolean>;
  /** Called when a workflow has sent an update. */
  noteUpdate(uid: string): void;
  forget(uid: string): void;
}

/** A failure that clears within this time is not reported in the status. */
const REPORT_FAILURE_AFTER_MS = 1_000;

/**
 * The order of the steps, and what a crash between two of them leaves behind:
 *
 * | crash after | leaves | repaired by |
 * |---|---|---|
 * | adding the finalizer | an object without a workflow | the next reconcile starts the first epoch; a deletion finds no workflow and removes the finalizer |
 * | starting an epoch | a workflow that is not in the status; its updates are retried until it is | the next reconcile starts the same ID, finds the workflow and records it |
 * | recording the epoch | nothing | – |
 * | the spec signal | nothing | the signal is repeated until the workflow reports the generation as observed; it is handled once |
 * | the retire signal | an object that waits for its finalizer to be removed | the next reconcile signals again |
 * | skipping an epoch whose workflow ID was taken | nothing | the next reconcile finds the foreign workflow again |
 * | the workflow releases the object, before it ends | a workflow that ends on its own; the object is gone | – |
 *
 * Two replicas may start the same epoch. They use the same ID, so there is only one workflow. Because its cache may be
 * stale, a replica reads the object from the API server before it starts another epoch.
 */
export function createEntityReconciler<T extends Cacheable>(
  options: EntityReconcilerOptions<T>,
): EntityReconciler<T> {
  const { kind, workflows } = options;
  const now = options.now ?? Date.now;
  const memories = new Map<string, EntityMemory>();
  const context: EntityContext<T> = {
    ...options,
    now,
    memoryOf(object) {
      const uid = object.metadata.uid ?? '';
      const known = memories.get(uid) ?? { describeAt: 0, quickEnds: 0, delivered: new Set<string>() };
      memories.set(uid, known);
      return known;
    },
    forget: (uid) => {
      memories.delete(uid);
    },
  };
  const epochs = createEntityEpochs(context);
  return {
    async reconcile(object) {
      const memory = context.memoryOf(object);
      try {
        const requeueMs = await advance(context, epochs, object);
        delete memory.failingSince;
        return requeueMs;
      } catch (error) {
        if (error instanceof NewerReleaseError) throw error;
        memory.failingSince ??= now();
        if (now() - memory.failingSince >= REPORT_FAILURE_AFTER_MS) {
          const { reason, message } = describeReconcileError(error);
          // If this write fails too, the original error takes precedence.
          await kind.held(object, reason, message).catch(() => undefined);
        }
        throw error;
      }
    },
    async signalRefresh(object) {
      const { recorded, over } = kind.view(object);
      if (recorded === undefined || over) return true;
      if ((await workflows.signal(recorded.workflowId, ENTITY_SIGNALS.look)) === 'accepted') return true;
      context.memoryOf(object).describeAt = 0;
      return false;
    },
    noteUpdate(uid) {
      const memory = memories.get(uid);
      if (memory !== undefined) memory.describeAt = Math.max(memory.describeAt, now() + context.silenceMs);
    },
    forget: context.forget,
  };
}

async function advance<T extends Cacheable>(
  context: EntityContext<T>,
  epochs: EntityEpochs<T>,
  object: T,
): Promise<number | undefined> {
  const { forget, gate, kind } = context;
  const view = kind.view(object);
  if (view.deleting && !view.held) return undefined;
  if (view.over || (view.deleting && view.forceRelease)) {
    if (view.held) await removeEntityFinalizer(context, object);
    forget(object.metadata.uid ?? '');
    return undefined;
  }
  const { recorded } = view;
  if (recorded === undefined) {
    if (view.deleting && kind.retiresUnstarted !== true) return removeUnstarted(context, epochs, object);
    return gate.closed() === undefined ? epochs.begin(object, 1) : undefined;
  }
  return followEntity(context, epochs, object, { ...view, recorded });
}

/** The object records no epoch, but a start may have been interrupted, so check Temporal. */
async function removeUnstarted<T extends Cacheable>(
  context: EntityContext<T>,
  epochs: EntityEpochs<T>,
  object: T,
): Promise<number | undefined> {
  const found = await epochs.find(object, 1);
  if (found?.isOpen === true) {
    await epochs.record(object, 1, found.firstRunId);
    return 0;
  }
  await removeEntityFinalizer(context, object);
  return undefined;
}
