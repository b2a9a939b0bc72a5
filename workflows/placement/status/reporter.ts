/**
 * Sends a placement's status updates to the bridge in order (P10.1). Updates in quick succession are sent together but
 * written one by one.
 */
import { CancellationScope } from '@temporalio/workflow';
import { bridgeActivities } from '../../core/bridge-activities.js';
import type { EntityBridgeActivities } from '../../core/contract-entity.js';
import type { Entity } from '../../core/entity.js';
import { statusLineOf, appendStatusUpdate } from './backlog.js';
import type { PlacementUpdate } from '../contract.js';

/**
 * A failed report means that the bridge no longer accepts this workflow, so all later reports reject with the same
 * failure.
 */
export interface PlacementReporter {
  /** Queues an update for the next report. */
  note: (update: PlacementUpdate) => void;
  /** Sends the queued updates. Call it before anything that may take a long time. It need not be awaited. */
  flush: () => Promise<void>;
  /** Whether the queued updates differ from the last report in more than their messages. */
  hasNewLine: () => boolean;
  /** Writes annotations and status after the queued updates. */
  record: (annotations: Record<string, string | null>, status: PlacementUpdate) => Promise<void>;
  /** Removes the finalizer after the queued updates. */
  release: () => Promise<void>;
  /** Whether any update has not been written yet. */
  isBusy: () => boolean;
}

/** @param onSend called for each report */
export function startPlacementReporter(
  entity: Pick<Entity<unknown, never, PlacementUpdate>, 'identity' | 'release' | 'buildEnvelope'>,
  onSend: () => void,
): PlacementReporter {
  const bridge = bridgeActivities<EntityBridgeActivities>(entity.identity, 'status');
  let backlog: PlacementUpdate[] = [];
  let last: Promise<void> = Promise.resolve();
  let open = 0;
  let line = '';

  function enqueue(job: () => Promise<unknown>): Promise<void> {
    open += 1;
    // This is also called from the cancellation handler.
    last = last
      .then(() => CancellationScope.nonCancellable(job))
      .then(() => {
        open -= 1;
      });
    last.catch(() => undefined);
    return last;
  }

  async function send(): Promise<void> {
    const newest = backlog.pop();
    if (newest === undefined) return;
    line = statusLineOf(newest);
    onSend();
    await bridge.mirror(entity.buildEnvelope(newest, backlog.splice(0)));
  }

  return {
    note(update) {
      backlog = appendStatusUpdate(backlog, update, line);
    },
    flush: () => (backlog.length === 0 ? last : enqueue(send)),
    hasNewLine: () =>
      backlog.some((update) => statusLineOf(update) !== line || (update.events ?? []).length > 0),
    record: (annotations, update) =>
      enqueue(() => {
        const earlier = appendStatusUpdate(backlog.splice(0), update, line);
        const status = earlier.pop();
        line = statusLineOf(update);
        onSend();
        return bridge.record(entity.buildEnvelope({ annotations, status }, earlier));
      }),
    release: () => enqueue(() => send().then(entity.release)),
    isBusy: () => open > 0 || backlog.length > 0,
  };
}
