/** Records which commits the state has reached, and tells a fetch about the runs before it (T24.11). */
import type { RunPin } from '../../../../api/terraform/run-pin.js';
import type { EarlierRuns, ReachedCommit } from '../../../../api/terraform/source/notes.js';
import { isSuccessfulRunPhase } from '../../../../api/terraform/run-ends.js';
import type { StateStore } from '../../store/state-store.js';
import { findRunOutcome } from '../inventory/record.js';
import { listFormerSecrets } from '../review/secrets.js';
import { findRunArtefact, readPinnedRun, readRunSnapshot } from './plans.js';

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

export async function describeEarlierRuns(store: StateStore, pin: RunPin): Promise<EarlierRuns> {
  const { workspace } = pin;
  const { lastApply: run } = await store.slots.slot(workspace);
  const recorded = await store.commits.list(workspace);
  const secrets = await listFormerSecrets(store, workspace);
  const snapshot = run === undefined ? undefined : await readRunSnapshot(store, run);
  if (run === undefined || snapshot?.commit === undefined) return { reached: recorded, ...secrets };
  const { commit, notes, at } = snapshot;
  // It has no record if release 0.2.0 ran it, or if a user freed its slot.
  const unrecorded: ReachedCommit[] = recorded.some((one) => one.run === run || one.at > at)
    ? []
    : [{ run, commit, at, isComplete: false }];
  // A plan without changes shows that converting is harmless, and an apply with targets does not.
  const matched = unrecorded.length === 0 ? recorded.findLast(({ isComplete }) => isComplete) : undefined;
  const name = pin.specs?.isEmergency === true ? await findStandIn(store, run, pin) : undefined;
  return {
    reached: [...recorded, ...unrecorded],
    lastApply: matched ?? { notes },
    ...secrets,
    standIn:
      name === undefined ? undefined : { run, name, commit, commitMessage: snapshot.commitMessage, notes },
  };
}

/** Returns the name of the last apply if all resources match its files, and those are the workspace's own (T14.7). */
async function findStandIn(store: StateStore, lastApply: string, pin: RunPin): Promise<string | undefined> {
  const { pin: last } = await readPinnedRun(store, lastApply);
  const sourceOf = ({ specs, workdir, options }: RunPin): string => {
    const { url = '', ref = '' } = specs?.workspace.configuration.git ?? {};
    return JSON.stringify([url, ref, workdir, options?.varFiles]);
  };
  const isOwn =
    sourceOf(last) === sourceOf(pin) && (last.specs?.run.vcs === undefined || last.specs.isPush === true);
  const isWhole = last.targets.length === 0 && last.options?.refreshOnly !== true;
  if (!isOwn || !isWhole || findRunOutcome(await store.operations.ofRun(lastApply)) !== 'applied')
    return undefined;
  return (await findRunArtefact(store, lastApply, 'archive')) && last.runName;
}
