/** Brings back the applications that an evacuation has moved, and no others (P28.7). */
import { ANNOTATIONS } from '../../../../../api/core/group.js';
import { isDrpcIdle, isDrpcPaused, primaryClusterOf } from '../../../../../api/placement/control.js';
import { checkCanMoveBack, requestsMove } from '../../../../../api/placement/move.js';
import { priorityOf } from '../../../../../api/placement/priority.js';
import type { DRPlacementControl } from '../../../../../api/placement/types.js';
import { idempotencyKey } from '../../../../../api/plan/naming.js';
import { undoneUid } from '../../../../../workflows/plan/contract.js';
import type { Attempt, AttemptResult } from '../../../attempt/handler.js';
import { isMarkedBy } from '../../../objects/marks.js';
import { refusalResult } from '../../objects/object-action.js';
import { loadRecordedState } from '../../objects/object-undo-all.js';
import { readPlacements } from './hub.js';
import { readJournalEntries, type JournalEntries, type JournalEntry } from './journal.js';
import { concludeMoves, pollMoves } from './poll.js';
import {
  DELETED_PROGRESS,
  followMove,
  isHeadedFor,
  leaveOut,
  type ApplicationProgress,
  type MoveProgress,
} from './progress.js';
import { createRequestSender } from './requests.js';

export async function undoEvacuation(attempt: Attempt): Promise<AttemptResult> {
  const recorded = await loadRecordedState(attempt);
  if (!recorded.ok) return refusalResult({ reason: recorded.reason, message: recorded.message });
  const entries = readJournalEntries(recorded.state);
  if (entries.size === 0) return skipUndo(attempt);
  const sender = createRequestSender(attempt);
  const polled = await pollMoves(attempt, async () => {
    const all = await evaluateEntries(attempt, entries);
    await sender.send(sender.listDue(all));
    return sender.addFailures(all);
  });
  if (polled.all?.length === 0) return skipUndo(attempt);
  return concludeMoves(
    attempt,
    polled,
    polled.all?.some(({ stage }) => stage === 'available') ? 'Done' : 'Unknown',
  );
}

/** A backup lacks what an unfinished action has recorded after it. */
const skipUndo = ({ task: { run, forward } }: Attempt): AttemptResult =>
  run.target?.origin !== undefined && forward?.phase !== 'Succeeded'
    ? {
        kind: 'skipped',
        reason: 'MayHaveRun',
        message:
          'not undone: the backup has no record of what the action moved; relocate the applications by hand',
      }
    : { kind: 'skipped', reason: 'NothingToUndo', message: 'no move or test of this action is in effect' };

async function evaluateEntries(attempt: Attempt, entries: JournalEntries): Promise<ApplicationProgress[]> {
  const controls = await readPlacements(attempt, [...entries.values()].at(-1)?.scope ?? {}, entries);
  const rank = ({ request }: MoveProgress): number => (request ? priorityOf(request.control) : 0);
  return [...entries]
    .flatMap(([name, entry]) => {
      const control = controls.get(name);
      const progress = control ? evaluateEntry(attempt, control, entry) : DELETED_PROGRESS;
      return progress ? { ...progress, name } : [];
    })
    .sort((a, b) => rank(b) - rank(a));
}

/** Undefined if the application needs no undo. */
function evaluateEntry(
  attempt: Attempt,
  control: DRPlacementControl,
  entry: JournalEntry,
): MoveProgress | undefined {
  const { forward, back } = entry;
  if (!wasSent(attempt, control, entry))
    return isHeadedFor(control, forward) &&
      control.metadata.annotations?.[ANNOTATIONS.key] !== entry.earlierKey
      ? leaveOut('it is unknown whether this action or a later one moved it; move it back by hand')
      : undefined;
  if (isDrpcIdle(control) && primaryClusterOf(control) === back.cluster) return { stage: 'available' };
  if (requestsMove(control.spec, back) || isHeadedFor(control, back))
    return followMove(control, back, 'Completed');
  const ready = checkCanMoveBack(control, forward);
  // A real move has replaced the test of a fenced drill, so nothing is left to end.
  if (ready.kind === 'failed')
    return attempt.task.run.fence === undefined ? leaveOut(ready.message) : undefined;
  if (isMarkedBy(control, attempt.key)) return leaveOut('it was moved again after its undo');
  if (isDrpcPaused(control)) return leaveOut('it is paused for your decision');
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
