/** A worker's part in holding the open runs of a site that was off (S10.12). */
import { activityInfo, ApplicationFailure } from '@temporalio/activity';
import { HOLD_MESSAGE } from '../../../runtime/journal/hold.js';
import type { JournalVerdict } from '../../../runtime/journal/journal.js';
import { HELD, type ActionTask } from '../../../workflows/plan/contract/tasks.js';
import { awaitJournal, cancelledWhileWaiting, type JournaledTask } from './task-journal.js';

/** Ends an action's activity instead of waiting in it, because Temporal limits its time. */
export const endIfHeld =
  ({ takenOver }: ActionTask, call: () => Promise<JournalVerdict>) =>
  async (): Promise<JournalVerdict> => {
    const verdict = await call();
    if (verdict.kind !== 'wait' || verdict.isHeld !== true) return verdict;
    const info = activityInfo();
    const progress: unknown = info.heartbeatDetails ?? takenOver?.progress;
    const inherited: Pick<ActionTask, 'takenOver'> =
      info.attempt === 1 && takenOver === undefined ? {} : { takenOver: { progress } };
    throw ApplicationFailure.create({
      type: HELD,
      message: verdict.message,
      details: [inherited],
      nonRetryable: true,
      category: 'BENIGN',
    });
  };

/** The action checks the claims again before it acts, so this asks only whether the hold has ended. */
export async function awaitRelease(journaled: JournaledTask): Promise<void> {
  const { journal, terms } = journaled;
  const check = (): Promise<JournalVerdict> =>
    Promise.resolve(
      journal?.holds(terms) === true
        ? { kind: 'wait', message: HOLD_MESSAGE, isHeld: true }
        : { kind: 'stored' },
    );
  if ((await awaitJournal(journaled, check, undefined)).kind === 'wait') throw cancelledWhileWaiting();
}
