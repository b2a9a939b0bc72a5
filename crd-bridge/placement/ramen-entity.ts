/** Helpers shared by the DRPlacementControl and DRCluster controllers. */
import { createHash } from 'node:crypto';
import { ApplicationFailure } from '@temporalio/common';
import { parseEpochAnnotation } from '../../api/core/epoch-annotation.js';
import { canonicalJson } from '../../api/core/json.js';
import { PLACEMENT_ANNOTATIONS, RAMEN_LABELS } from '../../api/placement/names.js';
import type { DRCluster, DRPlacementControl } from '../../api/placement/types.js';
import type { Cacheable, Informer } from '../../kube/informer.js';
import type { MirrorEnvelope } from '../../workflows/core/contract.js';
import type { PlacementEvent } from '../../workflows/placement/contract.js';
import type { EntityView } from '../core/entity/entity.js';
import { keyOf, refOf } from '../core/object-ref.js';
import type { WatchHandler } from '../core/controller.js';
import type { PlacementControllerDeps } from './deps.js';

/** Reads the state of an object's workflow from its metadata. */
export function ramenEntityView({ metadata }: DRCluster | DRPlacementControl, finalizer: string): EntityView {
  return {
    recorded: parseEpochAnnotation(metadata),
    over: false,
    deleting: metadata.deletionTimestamp !== undefined,
    held: metadata.finalizers?.includes(finalizer) === true,
    forceRelease: metadata.annotations?.[PLACEMENT_ANNOTATIONS.forceDelete] === 'true',
  };
}

export const placementDigestOf = (value: unknown): string =>
  createHash('sha256').update(canonicalJson(value)).digest('hex').slice(0, 16);

/** Adds the label that includes an object in hub backups (P1.5). */
export async function labelForBackup<T extends Cacheable>(
  { writer }: PlacementControllerDeps,
  cache: Informer<T>,
  object: T,
): Promise<void> {
  await writer.metadata(cache, refOf(object), ({ metadata }) => ({
    labels: { [RAMEN_LABELS.backup]: 'ramen', ...metadata.labels },
  }));
}

/** Enqueues all objects of a kind once Ramen's hub operator has stopped. */
export const enqueueWhenRamenStops = <T extends Cacheable>(
  { gate }: PlacementControllerDeps,
  cache: Informer<T>,
  isDue: (object: T) => boolean = () => true,
): WatchHandler => ({
  connect: (queue) =>
    gate.onOpen(() => {
      for (const object of cache.list().filter(isDue)) queue.add(keyOf(object));
    }),
});

/** @throws ApplicationFailure (retryable) while Ramen's hub operator is running (P1.4) */
export function assertRamenStopped({ isRamenRunning }: PlacementControllerDeps): void {
  if (isRamenRunning())
    throw ApplicationFailure.retryable("Ramen's hub operator holds its Lease", 'OriginalControllerRunning');
}

/** Records the Events of an update. An update that is delivered twice is recorded once. */
export function recordPlacementEvents(
  { events }: PlacementControllerDeps,
  object: Cacheable,
  { epoch, sequence }: MirrorEnvelope,
  updateEvents: readonly PlacementEvent[] = [],
): void {
  for (const [index, event] of updateEvents.entries())
    events.record(object, { ...event, action: 'Reconcile', key: `${epoch}/${sequence}/${index}` });
}
