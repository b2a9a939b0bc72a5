/** Writes the records of one activity, and waits for the bucket if its run requires that (S10.3). */
import { CancelledFailure, Context } from '@temporalio/activity';
import { MAX_TIMER_MS } from '../../../runtime/poll.js';
import { LABELS } from '../../../api/core/group.js';
import {
  decideWithoutJournal,
  type Journal,
  type JournalTerms,
  type JournalVerdict,
} from '../../../runtime/journal/journal.js';
import { addressObject, formatRecordName, nameRunRecord } from '../../../runtime/journal/names.js';
import { sleepUnlessAborted } from '../../../runtime/poll.js';
import { buildAttemptRecord, type AttemptEvent } from '../../../workflows/plan/contract/journal.js';
import type { ActionTask } from '../../../workflows/plan/contract/tasks.js';
import { startAttemptMonitor } from '../../core/attempt-monitor.js';
import type { AttemptDeps } from '../attempt/prepare.js';
import { createRetryFailure } from '../attempt/series.js';
import { readPriorSecrets } from '../objects/prior-store.js';

export interface JournaledTask {
  task: ActionTask;
  terms: JournalTerms;
  journal: Journal | undefined;
  deps: Pick<AttemptDeps, 'heartbeats' | 'kube' | 'log' | 'notes'>;
}

const RETRY_MS = 500;
/** The bridge terminates the run well within this time. */
const SUPERSEDED_RETRY_MS = 60_000;

/** @param content without it, only the claims are read */
export function createJournalCall(
  { task, terms, journal, deps }: JournaledTask,
  moment: 'beforeEffect' | 'afterEffect',
  content?: AttemptEvent | 'priorState',
): () => Promise<JournalVerdict> {
  if (journal === undefined)
    return () => Promise.resolve(decideWithoutJournal(terms, 'this worker has no --journal-url'));
  const { run, prior, direction } = task;
  const name = nameRunRecord(terms.claim, run.uid);

  const record =
    typeof content === 'object' ? buildAttemptRecord(task, Context.current().info, content) : undefined;
  // No type of action has both.
  const stored = prior?.name ?? findSecretOutputs(content);
  const write = async (): Promise<void> => {
    const secrets =
      stored === undefined || direction === 'undo'
        ? []
        : await readPriorSecrets(deps.kube, run.namespace, stored);
    for (const secret of secrets) {
      const address = addressObject('prior-state', secret.metadata, [
        secret.metadata.labels?.[LABELS.execution] ?? '',
      ]);
      await journal.store.write(formatRecordName(terms.claim, address), secret);
    }
    if (record !== undefined) await journal.store.write(name, record);
  };
  return () => (content === undefined ? journal.beforeEffect(terms) : journal[moment](terms, write));
}

const findSecretOutputs = (content: AttemptEvent | 'priorState' | undefined): string | undefined =>
  typeof content === 'object' && content.kind === 'outcome' && content.outcome.phase !== 'Skipped'
    ? content.outcome.outputs?.secretOutputsIn
    : undefined;

/** Repeats a call while it has to wait, or until the signal aborts. */
export async function awaitVerdict(
  { task: { at }, deps: { notes } }: JournaledTask,
  call: () => Promise<JournalVerdict>,
  signal: AbortSignal,
  onWait?: () => void,
): Promise<JournalVerdict> {
  let verdict = await call();
  if (verdict.kind !== 'wait') return verdict;
  const ended = verdict.isHeld === true ? 'the run is no longer held' : 'the journal answers again';
  onWait?.();
  notes.send({ at, message: `waiting for the journal: ${verdict.message}` });
  while (verdict.kind === 'wait' && !signal.aborted) {
    await sleepUnlessAborted(RETRY_MS, signal);
    verdict = await call();
  }
  if (verdict.kind === 'stored' || verdict.kind === 'deferred') notes.send({ at, message: ended });
  return verdict;
}

/**
 * Waits outside the attempt, so that the wait uses up neither its timeout nor its retries.
 *
 * @param details what the next attempt inherits if this one is lost
 * @returns `wait` only after a cancel
 * @throws ApplicationFailure if this worker must not go on
 */
export async function awaitJournal(
  journaled: JournaledTask,
  call: () => Promise<JournalVerdict>,
  details: unknown,
): Promise<JournalVerdict> {
  const monitor = startAttemptMonitor({
    timeoutMs: MAX_TIMER_MS,
    details: () => details,
    heartbeats: journaled.deps.heartbeats,
  });
  const saveDetails = (): void => Context.current().heartbeat(details);
  try {
    const verdict = await awaitVerdict(journaled, call, monitor.signal, saveDetails);
    if (verdict.kind === 'superseded') {
      const { run, name } = journaled.task;
      journaled.deps.log.warn(
        { execution: `${run.namespace}/${run.name}`, action: name },
        `stopped: ${verdict.message}`,
      );
      // A failed action could be tolerated, or start a rollback.
      throw createRetryFailure('TakenOver', verdict.message, SUPERSEDED_RETRY_MS);
    }
    if (verdict.kind === 'wait' && monitor.signal.reason !== 'cancelled')
      throw createRetryFailure('JournalUnavailable', verdict.message, 1);
    // The claims may have been read before the process was frozen.
    monitor.beforeEffect();
    return verdict;
  } catch (error) {
    saveDetails();
    throw error;
  } finally {
    monitor.stop();
  }
}

export const cancelledWhileWaiting = (): CancelledFailure =>
  new CancelledFailure('cancelled while waiting for the journal');
