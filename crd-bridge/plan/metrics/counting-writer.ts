import type { Cacheable } from '../../../kube/informer.js';
import type { StatusWriter } from '../../core/status/writer.js';
import type { CachedExecution } from '../types.js';
import { findCompletedItems } from './completed-items.js';
import type { PlanMetrics } from './plan-metrics.js';

/**
 * Wraps a status writer so that every write of an execution's status reports the newly finished items to the metrics.
 * Each write is conditional on the resourceVersion that it was computed from, so each completion is counted once across
 * all replicas and retries.
 */
export function withCompletionMetrics(
  writer: StatusWriter,
  metrics: Pick<PlanMetrics, 'ended'>,
): StatusWriter {
  return {
    metadata: (informer, ref, project, options) => writer.metadata(informer, ref, project, options),
    async status(informer, ref, project, options) {
      if (informer.kind !== 'DRPlanExecution') return writer.status(informer, ref, project, options);
      let before: Cacheable['status'];
      const result = await writer.status(
        informer,
        ref,
        (object) => {
          before = object.status;
          return project(object);
        },
        options,
      );
      if (result.kind === 'written') {
        const { spec, status } = result.object as unknown as CachedExecution;
        metrics.ended(spec.operationType, findCompletedItems(before, status));
      }
      return result;
    },
  };
}
