import { isTerminalExecution } from '../../../api/core/phase.js';
import type { DRPlanExecution, DRPlanExecutionStatus } from '../../../api/plan/types.js';
import type { Informer } from '../../../kube/informer.js';
import type { Services } from '../../core/services.js';
import type { StatusWriter } from '../../core/status/writer.js';
import { trackLiveExecutions } from '../metrics/live-runs.js';
import type { CachedExecution } from '../types.js';
import { listObjectiveEvents } from './events.js';
import { createObjectiveMetrics } from './metrics.js';
import { projectObjectives } from './projection.js';

/**
 * Wraps a status writer so that every write of a running execution also brings its objectives up to date. They then
 * agree with the stages in every version of the status, whichever path wrote it, and cost no write of their own.
 */
export function withObjectives(
  {
    writer,
    events,
    kube,
    metrics: { registry },
  }: Pick<Services, 'writer' | 'events' | 'kube'> & { metrics: Pick<Services['metrics'], 'registry'> },
  executions: Pick<Informer<CachedExecution>, 'onChange'>,
): StatusWriter {
  const metrics = createObjectiveMetrics(registry, trackLiveExecutions(executions));
  return {
    metadata: (informer, ref, project, options) => writer.metadata(informer, ref, project, options),
    async status(informer, ref, project, options) {
      if (informer.kind !== 'DRPlanExecution') return writer.status(informer, ref, project, options);
      let before: DRPlanExecutionStatus | undefined;
      const result = await writer.status(
        informer,
        ref,
        (object) => {
          before = (object as unknown as DRPlanExecution).status;
          const next = project(object);
          return next === undefined || isTerminalExecution(before?.phase)
            ? next
            : projectObjectives(object, next, kube.now());
        },
        options,
      );
      if (result.kind !== 'written') return result;
      const execution = result.object as unknown as DRPlanExecution;
      for (const note of listObjectiveEvents(before, execution.status ?? {}))
        events.record(result.object, note);
      metrics.written(before, execution);
      return result;
    },
  };
}
