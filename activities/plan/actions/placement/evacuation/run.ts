/** The forward direction of an evacuation (P28.5). */
import { NOTHING_TESTED } from '../../../../../api/plan/drill/incomplete.js';
import { ANNOTATIONS } from '../../../../../api/core/group.js';
import type { Refusal } from '../../../../../api/core/refusal.js';
import { countOf, describeListScope } from '../../../../../api/core/text.js';
import { unproven } from '../../../../../api/core/warning.js';
import { lastMoveOf, moveOf, hasMoveBegun } from '../../../../../api/placement/move.js';
import type { PlacementAction } from '../../../../../api/placement/recorded-plan.js';
import { explainEmptySelection, MAX_CONCURRENT_REQUESTS } from '../../../../../api/placement/selection.js';
import { sleepUnlessAborted } from '../../../../../runtime/poll.js';
import type { Attempt, AttemptResult } from '../../../attempt/handler.js';
import { isMarkedBy } from '../../../objects/marks.js';
import {
  placementKeyOf,
  readClusterHealth,
  readPlacements,
  refuseByPolicy,
  type PlacementsByName,
} from './hub.js';
import { openMoveJournal, type JournalEntry, type MoveJournal, type JournalEntries } from './journal.js';
import { concludeMoves, pollMoves } from './poll.js';
import type { ApplicationProgress } from './progress.js';
import { createRequestSender, type DueRequest, type RequestSender } from './requests.js';
import { evaluateSelection, renderEvacuationSelection, type EvacuationSelection } from './selection.js';
import { leaveToSettle, withdrawMove } from '../withdrawal.js';
import { forEachWithLimit } from '../../../../../runtime/concurrency.js';

interface Run {
  attempt: Attempt;
  selection: EvacuationSelection;
  journal: MoveJournal;
  sender: RequestSender;
  /** As last read. */
  controls?: PlacementsByName;
}

/** A cancelled attempt keeps sending until its next heartbeat, and a rollback must not overtake it. */
const SENDER_STOPS_WITHIN_MS = 30_000;

const countEntries = (journal: MoveJournal, state: JournalEntry['state']): number =>
  [...journal.entries().values()].filter((entry) => entry.state === state).length;

const toUnknownEffect = ({ reason, message }: Refusal): AttemptResult => ({
  kind: 'failed',
  reason,
  message,
  effect: 'Unknown',
});

export async function runEvacuation(attempt: Attempt, action: PlacementAction): Promise<AttemptResult> {
  const journal = await openMoveJournal(attempt);
  if (!journal.ok) return toUnknownEffect(journal);
  // An error in a retry must not report that the action had no effect, because a revert would then skip it.
  if (journal.entries().size > 0) attempt.beforeEffect();
  const selection = renderEvacuationSelection(attempt, action);
  const run: Run = { attempt, selection, journal, sender: createRequestSender(attempt) };
  const polled = await pollMoves(attempt, () => reconcile(run));
  const unconfirmed = journal.entries().size > 0 ? 'Unknown' : 'None';
  const result = concludeMoves(attempt, polled, countEntries(journal, 'sent') > 0 ? 'Done' : unconfirmed);
  const hasWaiting = [...journal.entries()].some(([name, { forward }]) => {
    const control = run.controls?.get(name);
    return control !== undefined && !hasMoveBegun(control, forward);
  });
  if (
    result.kind === 'failed' &&
    polled.ending === 'timeout' &&
    hasWaiting &&
    attempt.task.direction === 'forward'
  )
    return leaveToSettle(attempt, result.message);
  if (result.kind !== 'succeeded' || polled.all?.length !== 0) return result;
  const message = `no application ${describeListScope(selection.scope)} is on ${selection.from}`;
  return {
    ...result,
    message,
    ...(selection.isTest ? { reason: NOTHING_TESTED } : { isUnproven: unproven('NoEvidence.noApplication') }),
  };
}

/** Selects again each time, so that a success leaves nothing on the cluster, whatever has been deployed meanwhile. */
async function reconcile(run: Run): Promise<ApplicationProgress[] | Refusal> {
  const { attempt, selection, journal, sender } = run;
  const controls = await readPlacements(attempt, selection.scope, journal.entries());
  run.controls = controls;
  const listed = [...controls.values()];
  const message = explainEmptySelection(listed, selection.scope, selection.from);
  if (message !== undefined) return { reason: 'NothingSelected', message };
  const problem =
    (await confirmMarkedRequests(run, controls)) ?? (await journal.write(listUnrecordedMoves(run, controls)));
  if (problem !== undefined) return problem;
  const { unavailable } = await readClusterHealth(attempt, listed, selection.from);
  const all = evaluateSelection(selection, { controls, recorded: journal.entries(), unavailable });
  const due = sender.listDue(all);
  return checkFence(attempt, due) ?? (await recordAndSend(run, due)) ?? sender.addFailures(all);
}

/** Finds the requests whose response was lost, or whose worker was. */
function confirmMarkedRequests(
  { attempt, journal }: Run,
  controls: PlacementsByName,
): Promise<Refusal | undefined> {
  const marked = [...journal.entries()].filter(([name, { state }]) => {
    const control = controls.get(name);
    return state === 'sending' && control !== undefined && isMarkedBy(control, attempt.key);
  });
  return journal.write(marked.map(([, entry]) => ({ ...entry, state: 'sent' })));
}

/** A restored journal lacks what the continued run has requested after the backup (S9.4). */
function listUnrecordedMoves(
  { attempt, journal, selection }: Run,
  controls: PlacementsByName,
): JournalEntry[] {
  if (attempt.task.resume === undefined) return [];
  return [...controls].flatMap(([name, control]) => {
    const move = moveOf(control.spec);
    // The mark outlasts a later move by hand.
    const isOwn =
      isMarkedBy(control, attempt.key) &&
      move.action !== undefined &&
      move.cluster !== selection.from &&
      move.dryRun === selection.isTest;
    return isOwn && !journal.entries().has(name)
      ? toEntry({ request: { control, move } }, selection, 'sent')
      : [];
  });
}

/** As for other actions, one object outside a drill's fence keeps all from being written (O4.3). */
function checkFence(attempt: Attempt, due: readonly DueRequest[]): Refusal | undefined {
  if (attempt.task.run.fence === undefined) return undefined;
  const [message] = due.flatMap(({ request }) => refuseByPolicy(attempt, request.control) ?? []);
  return message === undefined ? undefined : { reason: 'PolicyRefused', message };
}

async function recordAndSend(
  { attempt, selection, journal, sender }: Run,
  due: readonly DueRequest[],
): Promise<Refusal | undefined> {
  if (due.length === 0) return undefined;
  // The other requests only accept a loss.
  const moves = due.filter(({ stage }) => stage === 'queued');
  const record = (): Promise<Refusal | undefined> => {
    attempt.beforeEffect();
    return journal.write(
      moves.map((one) => toEntry(one, selection, sender.resultOf(one)?.state ?? 'sending')),
    );
  };
  const problem = await record();
  if (problem !== undefined) return problem;
  await sender.send(due);
  return record();
}

const toEntry = (
  { request: { control, move }, promotesTest }: Pick<DueRequest, 'request' | 'promotesTest'>,
  { from, scope }: EvacuationSelection,
  state: JournalEntry['state'],
): JournalEntry => ({
  key: placementKeyOf(control),
  state,
  forward: move,
  back: move.dryRun ? lastMoveOf(control) : { action: 'Relocate', cluster: from, dryRun: false },
  scope,
  earlierKey: control.metadata.annotations?.[ANNOTATIONS.key],
  promotesTest,
});

/** Returns the entries whose request it has withdrawn. */
async function withdrawRequests(attempt: Attempt, entries: JournalEntries): Promise<JournalEntries> {
  const withdrawn = new Map<string, JournalEntry>();
  const controls = await readRecordedPlacements(attempt, entries);
  await forEachWithLimit([...entries], MAX_CONCURRENT_REQUESTS, async ([name, entry]) => {
    const control = controls.get(name);
    if (control !== undefined && (await withdrawMove(attempt, control, entry.forward)))
      withdrawn.set(name, entry);
  });
  return withdrawn;
}

const readRecordedPlacements = async (
  attempt: Attempt,
  entries: JournalEntries,
): Promise<PlacementsByName> => {
  const last = [...entries.values()].at(-1);
  return last === undefined ? new Map() : readPlacements(attempt, last.scope ?? {}, entries);
};

/** A move that has begun goes on (P15.3). The undo finds out which of the unconfirmed requests have arrived. */
export async function settleEvacuation(
  attempt: Attempt,
  senderStopsWithinMs = SENDER_STOPS_WITHIN_MS,
): Promise<AttemptResult> {
  const first = await openMoveJournal(attempt);
  const early = first.ok ? await withdrawRequests(attempt, first.entries()) : [];
  // The journal cannot show that the attempt has stopped, because its next poll may select another application.
  await sleepUnlessAborted(senderStopsWithinMs, attempt.signal);
  attempt.signal.throwIfAborted();
  const journal = await openMoveJournal(attempt);
  if (!journal.ok) return toUnknownEffect(journal);
  const withdrawn = new Map([...early, ...(await withdrawRequests(attempt, journal.entries()))]);
  const controls = await readRecordedPlacements(attempt, withdrawn);
  // Without its entry, the undo leaves an application alone, and a retry requests its move again.
  const unmoved = [...withdrawn].flatMap(([name, entry]) => {
    const control = controls.get(name);
    return control !== undefined && hasMoveBegun(control, entry.forward)
      ? []
      : { ...entry, state: 'refused' as const };
  });
  const problem = await journal.write(unmoved);
  if (problem !== undefined) return toUnknownEffect(problem);
  const [sent, { size }] = [countEntries(journal, 'sent'), journal.entries()];
  const count =
    size === 0 ? 'any requested move' : `${sent < size ? 'up to ' : ''}${countOf(size, 'requested move')}`;
  return {
    kind: 'failed',
    reason: 'Interrupted',
    message: `${count} will continue in the background${unmoved.length === 0 ? '' : `; withdrew ${countOf(unmoved.length, 'request')}`}`,
    outputs: { priorRef: attempt.task.prior },
    effect: sent > 0 ? 'Done' : 'Unknown',
  };
}
