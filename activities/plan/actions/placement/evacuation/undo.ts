/** Brings back the applications that an evacuation has moved, and no others (P28.7). */
import { ANNOTATIONS } from '../../../../../api/core/group.js';
import type { Refusal } from '../../../../../api/core/refusal.js';
import {
  isDrpcIdle,
  isDrpcPaused,
  primaryClusterOf,
  findRamenCondition,
} from '../../../../../api/placement/control.js';
import { checkCanMoveBack, requestsMove, isEndOfTestStuck } from '../../../../../api/placement/move.js';
import { priorityOf } from '../../../../../api/placement/priority.js';
import type { DRPlacementControl } from '../../../../../api/placement/types.js';
import { idempotencyKey } from '../../../../../api/plan/naming.js';
import { undoneUid, undoesRestoredRun } from '../../../../../workflows/plan/contract.js';
import type { Attempt, AttemptResult } from '../../../attempt/handler.js';
import { isMarkedBy } from '../../../objects/marks.js';
import { interruptedUndoResult } from '../../objects/object-action.js';
import { loadRecordedState } from '../../objects/object-undo-all.js';
import { describeKeptTest } from '../settings.js';
import { findUnavailableClusters, readPlacements } from './hub.js';
import { readJournalEntries, type JournalEntries, type JournalEntry } from './journal.js';
import { concludeMoves, logProblems, pollMoves } from './poll.js';
import {
  DELETED_PROGRESS,
  describeProgress,
  explainUnfinished,
  followMove,
  isHeadedFor,
  leaveOut,
  type ApplicationProgress,
  type MoveProgress,
} from './progress.js';
import { createRequestSender } from './requests.js';

export async function undoEvacuation(attempt: Attempt): Promise<AttemptResult> {
  const sender = createRequestSender(attempt);
  const polled = await pollMoves(attempt, async () => {
    const all = await evaluateJournal(attempt);
    if (!Array.isArray(all)) return all;
    await sender.send(sender.listDue(all));
    return sender.addFailures(all);
  });
  if (polled.all?.length === 0) return skipUndo(attempt);
  const isRefused = polled.all === undefined && typeof polled.ending === 'object';
  if (isRefused) return concludeMoves(attempt, polled, 'None');
  const result = concludeMoves(
    attempt,
    polled,
    polled.all?.some(({ stage }) => stage === 'available') ? 'Done' : 'Unknown',
  );
  if (result.kind !== 'succeeded' || !mayLackMoves(attempt)) return result;
  const message =
    'undone in part: the applications in the backup are back, but the action may have moved more; relocate those by hand';
  return { kind: 'skipped', reason: 'MayHaveRun', message };
}

/** Temporal discards the result of an undo that exceeds `--undo-step`, so this reads what is left. */
export async function settleEvacuationUndo(attempt: Attempt): Promise<AttemptResult> {
  const all = await evaluateJournal(attempt);
  if (!Array.isArray(all)) return interruptedUndoResult();
  logProblems(attempt.log, all);
  const message = `revert again to finish the undo: ${describeProgress(explainUnfinished(all))}`;
  return { kind: 'failed', reason: 'Interrupted', message, effect: 'Unknown' };
}

/** A backup lacks what an unfinished action has recorded after it. */
const mayLackMoves = ({ task: { run, forward } }: Attempt): boolean =>
  undoesRestoredRun(run) && forward?.phase !== 'Succeeded';

const skipUndo = (attempt: Attempt): AttemptResult =>
  mayLackMoves(attempt)
    ? {
        kind: 'skipped',
        reason: 'MayHaveRun',
        message:
          'not undone: the backup has no record of what the action moved; relocate the applications by hand',
      }
    : { kind: 'skipped', reason: 'NothingToUndo', message: 'no move or test of this action is in effect' };

/** Reads the journal each time, because an attempt that was not settled can still add to it. */
async function evaluateJournal(attempt: Attempt): Promise<ApplicationProgress[] | Refusal> {
  const recorded = await loadRecordedState(attempt);
  if (!recorded.ok) return { reason: recorded.reason, message: recorded.message };
  const entries = readJournalEntries(recorded.state);
  return entries.size === 0 ? [] : evaluateEntries(attempt, entries);
}

async function evaluateEntries(attempt: Attempt, entries: JournalEntries): Promise<ApplicationProgress[]> {
  const controls = await readPlacements(attempt, [...entries.values()].at(-1)?.scope ?? {}, entries);
  const primaries = [...entries.values()].flatMap(({ forward, back }) =>
    forward.dryRun ? [back.cluster] : [],
  );
  const unavailable = await findUnavailableClusters(attempt, [...controls.values()], primaries);
  const rank = ({ request }: MoveProgress): number => (request ? priorityOf(request.control) : 0);
  return [...entries]
    .flatMap(([name, entry]) => {
      const control = controls.get(name);
      const progress = control ? evaluateEntry(attempt, control, entry, unavailable) : DELETED_PROGRESS;
      return progress ? { ...progress, name } : [];
    })
    .sort((a, b) => rank(b) - rank(a));
}

/** Undefined if the application needs no undo. */
function evaluateEntry(
  attempt: Attempt,
  control: DRPlacementControl,
  entry: JournalEntry,
  unavailable: readonly string[],
): MoveProgress | undefined {
  const { forward, back } = entry;
  if (!wasSent(attempt, control, entry))
    return isHeadedFor(control, forward) &&
      control.metadata.annotations?.[ANNOTATIONS.key] !== entry.earlierKey
      ? leaveOut('it is unknown whether this action or a later one moved it; move it back by hand')
      : undefined;
  if (isDrpcIdle(control) && primaryClusterOf(control) === back.cluster) return { stage: 'available' };

  if (requestsMove(control.spec, back) || isHeadedFor(control, back))
    return isEndOfTestStuck(control)
      ? leaveOut(findRamenCondition(control, 'Stuck')?.message ?? '')
      : followMove(control, back, 'Completed');
  const ready = checkCanMoveBack(control, forward);
  // A real move has replaced the test of a fenced drill, so nothing is left to end.
  if (ready.kind === 'failed')
    return attempt.task.run.fence === undefined ? leaveOut(ready.message) : undefined;
  if (isMarkedBy(control, attempt.key)) return leaveOut('it was moved again after its undo');
  if (isDrpcPaused(control)) return leaveOut('it is paused for your decision');
  // Waiting for the cluster could hold the plan's lock, which the real failover needs.
  if (forward.dryRun && unavailable.includes(back.cluster)) return leaveOut(describeKeptTest(back.cluster));
  return ready.kind === 'done'
    ? { stage: 'queued', request: { control, move: back } }
    : { stage: 'stuck', message: ready.message };
}

function wasSent({ task, key }: Attempt, control: DRPlacementControl, { state }: JournalEntry): boolean {
  const forwardKey = idempotencyKey({
    uid: undoneUid(task.run),
    at: task.at,
    direction: 'forward',
    round: 0,
  });
  return state === 'sent' || [forwardKey, key].some((own) => isMarkedBy(control, own));
}
