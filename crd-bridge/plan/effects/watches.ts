/** Reconciles the plans whose drills or failed attempts depend on what other executions write. */
import { isRealRun } from '../../../api/plan/effects/recorded.js';
import { createCacheSubset } from '../../../kube/cache-index.js';
import { enqueueOn, type WatchHandler } from '../../core/controller.js';
import { keyOf } from '../../core/object-ref.js';
import { listOpenDrills } from '../drill/give-way.js';
import type { CachedExecution, DrDeps } from '../types.js';
import { listRepeatedRuns } from './attempts.js';

/** Collects the status updates of a busy cluster into one comparison. */
const DRILL_CHECK_DELAY_MS = 200;

const planOf = ({ metadata, spec }: CachedExecution): string => `${metadata.namespace}/${spec.planRef}`;

export const watchEffects = ({ caches }: Pick<DrDeps, 'caches'>): WatchHandler[] => [
  enqueueOn(
    caches.executions,
    ({ object }) =>
      (object.status?.snapshotRef ?? object.stub?.writes) ? listOpenDrills(caches).map(planOf) : [],
    { afterMs: DRILL_CHECK_DELAY_MS },
  ),
  watchAttempts(caches),
];

function watchAttempts(caches: DrDeps['caches']): WatchHandler {
  const listPlansWithAttempts = createCacheSubset(
    caches.plans,
    ({ status }) => status?.unrevertedAttempts !== undefined,
  );
  return enqueueOn(caches.executions, (change) => {
    const { object } = change;
    const before = change.kind === 'set' ? change.previous : undefined;
    if (!isRealRun(object) || (object.stub?.writes ?? before?.stub?.writes) === undefined) return [];
    // A first success can only end the attempts that a plan already lists.
    const isFirstSuccess =
      change.kind === 'set' &&
      object.status?.phase === 'Succeeded' &&
      object.status.revertedBy === undefined &&
      listRepeatedRuns({ caches }, object).length === 0;
    return [...(isFirstSuccess ? [] : [planOf(object)]), ...listPlansWithAttempts().map(keyOf)];
  });
}
