import { ownNamespace } from '../../../kube/own-namespace.js';
import { enqueueOn, getCachedObject, type Controller } from '../../core/controller.js';
import { keyOf } from '../../core/object-ref.js';
import type { Services } from '../../core/services.js';
import type { DrDeps } from '../types.js';
import { deliverReport, isReportDue, type ReportDeps } from './deliver.js';
import { createReportUploader } from './upload.js';

/**
 * Creates the controller that delivers reports. It has a queue of its own, so a slow store never delays a run. It
 * watches executions, because DRReports are too large to cache.
 */
export function createReportController(
  { config, gate }: Pick<Services, 'config' | 'gate'>,
  planDeps: DrDeps,
): Controller {
  const cache = planDeps.caches.executions;
  const deps: ReportDeps = {
    ...planDeps,
    ownNamespace: () => ownNamespace(config.namespace),
    upload: createReportUploader(config),
  };
  return {
    cache,
    name: 'DRReport',
    reconciler: {
      async reconcile(key) {
        const execution = getCachedObject(cache, key);
        if (execution !== undefined && isReportDue(execution) && gate.closed() === undefined)
          await deliverReport(deps, execution);
        return undefined;
      },
      watches: [
        // Later changes are ignored, because the write that reports a failure would otherwise cut the backoff short.
        enqueueOn(cache, (change) => {
          if (change.kind !== 'set' || !isReportDue(change.object)) return [];
          const { object, previous } = change;
          const wasDue =
            previous?.metadata.uid === object.metadata.uid && previous !== undefined && isReportDue(previous);
          return wasDue ? [] : [keyOf(object)];
        }),
      ],
      resyncKeys: () => cache.list().filter(isReportDue).map(keyOf),
    },
  };
}
