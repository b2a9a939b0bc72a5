/** Records which commits the state has reached, and tells a fetch about the runs before it (T24.11). */
import type { RunPin } from '../../../../api/terraform/run-pin.js';
import type { EarlierRuns, ReachedCommit } from '../../../../api/terraform/source/notes.js';
import { isSuccessfulRunPhase } from '../../../../api/terraform/run-ends.js';
import type { StateStore } from '../../store/state-store.js';
import { findRunOutcome } from '../inventory/record.js';
import { listFormerSecrets } from '../review/secrets.js';
import { readRunSnapshot } from './plans.js';

/** Call it before the run's slot is released. */
export async function recordReachedCommit(store: StateStore, pin: RunPin): Promise<void> {
  const { run, workspace, specs, targets, isDestroy, options } = pin;
  if (specs?.workspace.configuration.git === undefined || options?.refreshOnly === true) return;
  const outcome = findRunOutcome(await store.operations.ofRun(run));
  if (outcome === undefined) return;
  const isComplete = isSuccessfulRunPhase(outcome) && targets.length === 0 && !isDestroy;
  const { commit, notes } = (await readRunSnapshot(store, run)) ?? {};
  await store.commits.append(workspace, {
    run,
    isComplete,
    commit,
    notes: notes && { converts: notes.converts },
  });
}

export async function describeEarlierRuns(store: StateStore, workspace: string): Promise<EarlierRuns> {
  const { lastApply: run } = await store.slots.slot(workspace);
  const recorded = await store.commits.list(workspace);
  if (run === undefined) return { reached: recorded, secrets: [] };
  const secrets = await listFormerSecrets(store, workspace);
  const snapshot = await readRunSnapshot(store, run);
  if (snapshot?.commit === undefined) return { reached: recorded, secrets };
  const { commit, notes, at } = snapshot;
  // It has no record if release 0.2.0 ran it, or if a user freed its slot.
  const unrecorded: ReachedCommit[] = recorded.some((one) => one.run === run || one.at > at)
    ? []
    : [{ run, commit, at, isComplete: false }];
  // A plan without changes shows that converting is harmless, and an apply with targets does not.
  const matched = unrecorded.length === 0 ? recorded.findLast(({ isComplete }) => isComplete) : undefined;
  return { reached: [...recorded, ...unrecorded], lastApply: matched ?? { notes }, secrets };
}
