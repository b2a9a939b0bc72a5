/** The condition `Journaled`. It appears on an execution only once the journal has fallen behind it. */
import { isTerminalExecution } from '../../../api/core/phase.js';
import type { ObjectMeta } from '../../../api/core/schema.js';
import type { DRPlanExecutionStatus } from '../../../api/plan/types.js';
import { isHeldAfterOutage } from '../../../api/plan/view/outage.js';
import { refOf } from '../../core/object-ref.js';
import { findCondition, setCondition } from '../../core/status/conditions.js';
import type { DrDeps } from '../types.js';
import type { Backlog } from './backlog.js';
import { HOLD_MESSAGE } from '../../../runtime/journal/hold.js';
import { isHeldRun } from './held-runs.js';

const JOURNALED = 'Journaled';

export const isBehindJournal = (status: DRPlanExecutionStatus | undefined): boolean =>
  findCondition(status?.conditions, JOURNALED)?.status === 'False';

export function withJournalState(
  status: DRPlanExecutionStatus,
  problem: string | undefined,
  isHeld = false,
): DRPlanExecutionStatus {
  const consequence = isHeld
    ? HOLD_MESSAGE
    : status.journal?.mode === 'Required'
      ? 'actions wait for it'
      : 'a takeover would not know the latest actions';
  const state =
    problem === undefined
      ? ({ status: 'True', reason: 'CaughtUp', message: 'the journal has caught up' } as const)
      : ({
          status: 'False',
          reason: isHeld ? 'SiteWasOff' : 'JournalUnavailable',
          message: `${problem}; ${consequence}`,
        } as const);
  const update = { type: JOURNALED, ...state, observedGeneration: status.observedGeneration };
  return { ...status, conditions: setCondition(status.conditions, update, new Date().toISOString()) };
}

/** @param outage why nothing can be copied */
export async function updateJournalConditions(
  deps: Pick<DrDeps, 'caches' | 'journal' | 'writer'>,
  {
    backlog,
    isCopied,
    outage,
  }: { backlog: Backlog; isCopied: (metadata: ObjectMeta) => boolean; outage: string | undefined },
): Promise<void> {
  const { caches, writer } = deps;
  for (const execution of caches.executions.list()) {
    const { metadata, status, stub } = execution;
    if (status?.journal === undefined) continue;
    const pending = backlog.find('drplanexecutions', metadata);
    const problem =
      pending?.isUrgent === true || !isTerminalExecution(status.phase)
        ? (outage ?? pending?.problem)
        : undefined;
    const isShown = stub?.isBehindJournal ?? isBehindJournal(status);
    const isHeld = isHeldRun(deps, execution);
    const isDue =
      problem === undefined
        ? isShown && isCopied(metadata)
        : !isShown || isHeld !== isHeldAfterOutage(status);
    if (isDue)
      await writer.status(
        caches.executions,
        refOf(execution),
        (live) => live.status && withJournalState(live.status, problem, isHeld),
      );
  }
}
