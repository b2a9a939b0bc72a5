/** The executions that have not succeeded, with what the Overview needs besides their printer columns (O10.5). */
import { isTerminalExecution } from '../../../../api/core/phase.js';
import { cutText } from '../../../../api/core/text.js';
import { findViewedCondition } from '../../../../api/core/view/parts.js';
import { describeTarget, isAlive } from '../../../../api/plan/outage.js';
import type { DRPlanExecution } from '../../../../api/plan/types.js';
import { withoutConflictAdvice } from '../../../../api/plan/undo/conflict-advice.js';
import { hasEffects } from '../../../../api/plan/undo/effects.js';
import { listPlacedActions } from '../../../../api/plan/undo/placed-actions.js';
import { readClock } from '../../../../api/plan/view-model.js';
import { progressCell } from '../../../../api/plan/view/progress.js';
import { isFencedDrill } from '../../../../api/plan/view/steering.js';
import { listRunWaits } from '../../../../api/plan/view/waits.js';
import type { RunSummary, TopicMessage } from '../../protocol.js';
import { followCollection } from '../cluster/follow.js';
import { notFound } from '../http.js';
import { toRowMessage, type TopicRequest } from './source.js';

/** The run's own page has the whole text. */
const MAX_TEXT_CHARACTERS = 200;
const shorten = (text: string): string => cutText(text, MAX_TEXT_CHARACTERS, '…');

function toRow(run: DRPlanExecution): [string, RunSummary] {
  const { metadata, status = {} } = run;
  const hasEnded = isTerminalExecution(status.phase);
  const failed = listPlacedActions(status.stageStatuses ?? []).find((one) => one.status.phase === 'Failed');
  const cause =
    status.phase === 'Failed' && failed !== undefined
      ? `${failed.name}: ${failed.status.message}`
      : status.message;
  return [
    metadata.uid ?? '',
    {
      waits: listRunWaits(run).map(({ kind, message }) => ({ kind, message: shorten(message) })),
      unreachable: (status.unreachable ?? [])
        .filter((one) => !isAlive(one))
        .map((one) => ({
          target: describeTarget(one),
          since: one.since,
        })),
      clock: hasEnded ? undefined : readClock(status),
      progress: progressCell(status),
      cause: hasEnded && cause !== undefined ? shorten(withoutConflictAdvice(cause)) : undefined,
      hasEffects: hasRemainingEffects(run),
      isHandled: (status.revertedBy ?? status.reversedBy ?? status.continuedBy) !== undefined,
      ended: status.completionTime,
    },
  ];
}

function hasRemainingEffects(run: DRPlanExecution): boolean {
  const { spec, status = {} } = run;
  if (spec.operationType === 'Revert') return true;
  if (isFencedDrill(run)) return findViewedCondition(status, 'CleanedUp')?.status === 'False';
  return findViewedCondition(status, 'RolledBack')?.status !== 'True' && hasEffects(status);
}

export async function* streamRuns({ user, location, signal }: TopicRequest): AsyncGenerator<TopicMessage> {
  if (location.kind.kind !== 'DRPlanExecution')
    throw notFound('Only executions have this topic. Correct the address.');
  const collection = {
    path: location.collection,
    fieldSelector: 'status.phase!=Succeeded',
    fromPage: ({ items }: { items: DRPlanExecution[] }) => items.map(toRow),
    fromEvent: (run: DRPlanExecution) => [toRow(run)],
  };
  for await (const change of followCollection(user.api, collection, signal)) yield toRowMessage(change);
}
