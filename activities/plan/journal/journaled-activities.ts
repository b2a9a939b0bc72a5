/**
 * Surrounds the activities of a run with the journal (S10.2).
 *
 * | The site is lost after | The journal has | A takeover concludes |
 * |---|---|---|
 * | capturing | nothing | not started |
 * | the intent, or the effect | the key and the prior state | the effect is unknown |
 * | the outcome | the outputs and the state after the effect | finished |
 */
import { activityInfo, cancellationSignal } from '@temporalio/activity';
import { isObject } from '../../../api/core/json.js';
import { traitsOf } from '../../../api/plan/actions/traits.js';
import { unnamedJobOf } from '../../../api/plan/outage.js';
import type { Journal } from '../../../runtime/journal/journal.js';
import type { AttemptEvent } from '../../../workflows/plan/contract/journal.js';
import type {
  ActionOutcome,
  ActionTask,
  CaptureOutcome,
  CleanupOutcome,
  NotStarted,
  TargetsOutcome,
} from '../../../workflows/plan/contract/tasks.js';
import { StaleAttempt } from '../../core/abort.js';
import type { AttemptDeps } from '../attempt/prepare.js';
import { resumeAttemptSeries } from '../attempt/series.js';
import { retryVerificationLater, SealNotYetVerified, SealRejected } from '../attempt/task-verifier.js';
import {
  awaitJournal,
  awaitVerdict,
  cancelledWhileWaiting,
  createJournalCall,
  type JournaledTask,
} from './task-journal.js';
import { awaitRelease, endIfHeld } from './hold.js';
import { readRunTerms } from '../../../runtime/journal/hold.js';
import { LABELS } from '../../../api/core/group.js';
import { effectOwnerOf } from '../../../workflows/plan/contract.js';

export interface WorkerJournal {
  journal: Journal;
  /** A takeover adds the keys from which the names of prior state derive. */
  reloadSealKeys: () => Promise<unknown>;
}

type Work<T> = (deps: AttemptDeps) => Promise<T>;
type Wrapper<T> = (task: ActionTask, deps: AttemptDeps, work: Work<T>) => Promise<T>;

export interface JournalWrappers {
  act: Wrapper<ActionOutcome>;
  settle: Wrapper<ActionOutcome>;
  capture: Wrapper<CaptureOutcome>;
  targets: Wrapper<TargetsOutcome>;
  cleanUp: Wrapper<CleanupOutcome>;
  awaitRelease: Wrapper<void>;
}

export function createJournalWrappers(own: WorkerJournal | undefined): JournalWrappers {
  const reloads = new Map<string, Promise<unknown> | undefined>();
  const wrap =
    <T>(around: (journaled: JournaledTask, work: () => Promise<T>) => Promise<T>): Wrapper<T> =>
    async (task, deps, work) => {
      const terms = task.run.journal;
      if (terms === undefined || (await isForged(task, deps))) return work(deps);
      if (!reloads.has(terms.claim)) reloads.set(terms.claim, own?.reloadSealKeys());
      await reloads.get(terms.claim);
      const journaled = { task, terms: readRunTerms(task.run, terms), deps, journal: own?.journal };
      return around(journaled, () => work(withFence(deps, journaled)));
    };
  return {
    act: wrap(recordEffect),
    settle: wrap(fenceSettling),
    capture: wrap(recordPreparation<CaptureOutcome>),
    targets: wrap(recordPreparation<TargetsOutcome>),
    cleanUp: wrap(fenceCleanUp),
    awaitRelease: wrap(awaitRelease),
  };
}

/** The activity itself then rejects the task. */
async function isForged(task: ActionTask, { verifier, notes }: AttemptDeps): Promise<boolean> {
  try {
    await verifier.task(task);
    return false;
  } catch (error) {
    if (error instanceof SealRejected) return true;
    if (!(error instanceof SealNotYetVerified)) throw error;
    if (activityInfo().attempt === 1) notes.send({ at: task.at, message: error.message });
    throw retryVerificationLater(error);
  }
}

function withFence(deps: AttemptDeps, journaled: JournaledTask): AttemptDeps {
  return {
    ...deps,
    superseded: journaled.journal?.whenSuperseded(journaled.terms.claim),
    priors: {
      ...deps.priors,
      async addAfter(owner, ref, after, options) {
        await deps.priors.addAfter(owner, ref, after);
        if (options?.isIntent !== true) return;
        const verdict = await awaitVerdict(
          journaled,
          createJournalCall(journaled, 'beforeEffect', 'priorState'),
          cancellationSignal(),
        );
        if (verdict.kind !== 'stored' && verdict.kind !== 'deferred') throw new StaleAttempt(verdict.message);
      },
    },
  };
}

async function recordEffect(
  journaled: JournaledTask,
  work: () => Promise<ActionOutcome>,
): Promise<ActionOutcome> {
  const series = resumeAttemptSeries(journaled.task, journaled.deps.notes);
  const { progress } = series;
  if ('unrecorded' in progress && isObject(progress.unrecorded))
    return recordOutcome(journaled, progress.unrecorded as ActionOutcome, progress);

  const intent = createJournalCall(journaled, 'beforeEffect', {
    kind: 'intent',
    round: progress.round,
    prior: journaled.task.prior,
  });
  const verdict = await awaitJournal(journaled, endIfHeld(journaled.task, intent), progress);
  if (verdict.kind === 'wait')
    return series.conclude({ kind: 'interrupted', effect: 'None', message: verdict.message }, 'cancelled');
  if (verdict.kind === 'refused')
    return series.conclude({ ...notStarted(verdict.message), effect: 'None' }, undefined);

  const outcome = await recordOutcome(journaled, await work(), progress);
  if (verdict.kind === 'stored') return outcome;
  return {
    ...outcome,
    message: [outcome.message ?? [], `ran without the journal: ${verdict.message}`].flat().join('; '),
  };
}

/** The heartbeat carries the outcome, so that another worker repeats only the upload. */
async function recordOutcome(
  journaled: JournaledTask,
  outcome: ActionOutcome,
  progress: object,
): Promise<ActionOutcome> {
  const call = createJournalCall(journaled, 'afterEffect', { kind: 'outcome', outcome });
  await awaitJournal(journaled, call, { ...progress, unrecorded: outcome });
  return outcome;
}

async function recordPreparation<T extends CaptureOutcome | TargetsOutcome>(
  journaled: JournaledTask,
  work: () => Promise<T>,
): Promise<T | NotStarted> {
  const result = await work();
  const event = toEvent(result, journaled.task);
  if (event === undefined) return result;
  const verdict = await awaitJournal(
    journaled,
    createJournalCall(journaled, 'afterEffect', event),
    activityInfo().heartbeatDetails,
  );
  if (verdict.kind === 'wait') throw cancelledWhileWaiting();
  return verdict.kind === 'refused' ? notStarted(verdict.message) : result;
}

function toEvent(result: CaptureOutcome | TargetsOutcome, { round }: ActionTask): AttemptEvent | undefined {
  if (result.kind === 'clusters') return { kind: 'clusters', clusters: result.clusters };
  if (result.kind !== 'failed' && result.kind !== 'skipped') return undefined;
  const end = { reason: result.reason, message: result.message, round, retryCount: 0 };
  return {
    kind: 'outcome',
    outcome:
      result.kind === 'skipped'
        ? { phase: 'Skipped', ...end }
        : { phase: 'Failed', effect: result.effect ?? 'None', ...end },
  };
}

/** Returns why the activity must not act, if so. */
async function checkClaims(journaled: JournaledTask): Promise<string | undefined> {
  const verdict = await awaitJournal(
    journaled,
    createJournalCall(journaled, 'beforeEffect'),
    activityInfo().heartbeatDetails,
  );
  if (verdict.kind === 'wait') throw cancelledWhileWaiting();
  return verdict.kind === 'refused' ? verdict.message : undefined;
}

const describeLeftJob = ({ run }: ActionTask): string =>
  `its Job was not stopped, because this site was off and another may have adopted it; if not, delete the Job with the label ${LABELS.execution}=${effectOwnerOf(run).uid}`;

/** Settling stops a Job, which the other site may have adopted. */
async function fenceSettling(
  journaled: JournaledTask,
  work: () => Promise<ActionOutcome>,
): Promise<ActionOutcome> {
  const { task, journal, terms } = journaled;
  const { lingers } = traitsOf(task.type);
  // A user who cancels a held run must not have to release it.
  const isHeld = journal?.holds(terms) === true;
  if (isHeld && lingers !== true) return work();
  const message =
    isHeld && task.stop?.because === 'cancelled' ? describeLeftJob(task) : await checkClaims(journaled);
  if (message === undefined) return work();
  const outputs = lingers && { stopUnconfirmed: [unnamedJobOf(task.name)] };
  return {
    phase: 'Failed',
    reason: 'JournalUnavailable',
    message,
    outputs,
    effect: 'Unknown',
    round: task.round,
    retryCount: 0,
  };
}

async function fenceCleanUp(
  journaled: JournaledTask,
  work: () => Promise<CleanupOutcome>,
): Promise<CleanupOutcome> {
  const message = await checkClaims(journaled);
  return message === undefined ? work() : notStarted(message);
}

const notStarted = (message: string): { kind: 'failed'; reason: string; message: string } => ({
  kind: 'failed',
  reason: 'JournalUnavailable',
  message,
});
