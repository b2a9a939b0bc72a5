import type { DRPlanExecutionStatus } from '../../../api/plan/types.js';
import type { Cacheable } from '../../../kube/informer.js';
import type { EventRecorder } from '../../core/status/events.js';
import { findNewFailures } from './projection.js';
import { listInterventionEvents } from '../steering/projection.js';
import { FAILURE_EVENT, RELAYED_EVENT } from '../../../api/core/warning.js';

/** Records an Event for each failed action and each result of a request that is in `after` but not in `before`. */
export function recordProgressEvents(
  events: EventRecorder,
  execution: Cacheable,
  { before, after }: { before: DRPlanExecutionStatus | undefined; after: DRPlanExecutionStatus | undefined },
): void {
  for (const { key, stage, workflow, action } of findNewFailures(before, after ?? {})) {
    const failure = action.phase === 'Failed' ? 'ActionFailed' : 'FailureTolerated';
    const isWarning = action.phase !== 'Failed' && action.reason !== 'ToleratedInEmergency';
    events.record(execution, {
      type: action.phase === 'Failed' ? FAILURE_EVENT : RELAYED_EVENT,
      reason: isWarning ? 'ActionWarning' : failure,
      action: 'Execute',
      message: `action "${action.name}" of workflow "${workflow}" in stage "${stage}" ${isWarning ? 'has a warning' : 'failed'}: ${action.reason ?? ''}: ${action.message ?? ''}`,
      key,
    });
  }
  for (const note of listInterventionEvents(before, after)) events.record(execution, note);
}
