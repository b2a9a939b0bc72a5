/** The executions that have not succeeded, with what the Overview needs besides their printer columns (O10.5). */
import { isTerminalExecution } from '../../../../api/core/phase.js';
import { isAlive } from '../../../../api/plan/outage.js';
import { isInterrupted } from '../../../../api/plan/reasons/properties.js';
import type { DRPlanExecution } from '../../../../api/plan/types.js';
import { withoutConflictAdvice } from '../../../../api/plan/undo/conflict-advice.js';
import { listPlacedActions } from '../../../../api/plan/undo/placed-actions.js';
import { readClock } from '../../../../api/plan/view-model.js';
import { hasRemainingEffects } from '../../../../api/plan/view/lead.js';
import { nameTarget } from '../../../../api/plan/view/outage.js';
import { progressCell } from '../../../../api/plan/view/progress.js';
import { listRunWaits } from '../../../../api/plan/view/waits.js';
import type { RunSummary, TopicMessage } from '../../protocol.js';
import { followCollection, toCollection } from '../cluster/follow.js';
import { notFound } from '../http.js';
import { shorten, toRowMessage, type TopicRequest } from './source.js';

/** The first failure of a run that has ended. A step that was only interrupted by another is not one. */
export function describeCause({ status = {} }: DRPlanExecution): string | undefined {
  const failed = listPlacedActions(status.stageStatuses ?? []).find(
    (one) => one.status.phase === 'Failed' && !isInterrupted(one.status),
  );
  const cause =
    status.phase === 'Failed' && failed !== undefined
      ? `${failed.name}: ${failed.status.message}`
      : status.message;
  return isTerminalExecution(status.phase) && cause !== undefined
    ? shorten(withoutConflictAdvice(cause))
    : undefined;
}

function toRow(run: DRPlanExecution): [string, RunSummary] {
  const { metadata, status = {} } = run;
  const hasEnded = isTerminalExecution(status.phase);
  return [
    metadata.uid ?? '',
    {
      waits: listRunWaits(run).map(({ kind, message }) => ({ kind, message: shorten(message) })),
      unreachable: (status.unreachable ?? [])
        .filter((one) => !isAlive(one))
        .map((one) => ({
          target: `${one.kind.toLowerCase()} ${nameTarget(one)}`,
          since: one.since,
        })),
      clock: hasEnded ? undefined : readClock(status),
      progress: progressCell(status),
      cause: describeCause(run),
      hasEffects: hasRemainingEffects(run),
      isHandled: (status.revertedBy ?? status.reversedBy ?? status.continuedBy) !== undefined,
      ended: status.completionTime,
    },
  ];
}

export async function* streamRuns({ user, location, signal }: TopicRequest): AsyncGenerator<TopicMessage> {
  if (location.kind.kind !== 'DRPlanExecution')
    throw notFound('Only executions have this topic. Correct the address.');
  const collection = {
    ...toCollection(location.collection, toRow),
    fieldSelector: 'status.phase!=Succeeded',
  };
  for await (const change of followCollection(user.api, collection, signal)) yield toRowMessage(change);
}
