/** Records which commits the state has reached, and tells a fetch about the runs before it (T24.11). */
import { isUnderTarget } from '../../../../api/terraform/plans/destroy-guard.js';
import type { RunPin } from '../../../../api/terraform/run-pin.js';
import type { EarlierRuns, ReachedCommit } from '../../../../api/terraform/source/notes.js';
import { isSuccessfulRunPhase } from '../../../../api/terraform/run-ends.js';
import type { StateStore } from '../../store/state-store.js';
import { findRunOutcome } from '../inventory/record.js';
import { listFormerSecrets, visitResources } from '../review/secrets.js';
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
  const later = recorded.filter(({ at }) => at > (snapshot?.at ?? ''));
  const findNewest = async (): Promise<string | undefined> =>
    later.findLast(({ isComplete, commit }) => isComplete && commit !== undefined)?.run ??
    (snapshot && run !== undefined && (await isAcceptedDrift(store, run)) ? recorded.at(-1)?.run : run);
  const newest = pin.specs?.isEmergency === true ? await findNewest() : undefined;
  const standIn = newest === undefined ? undefined : await describeStandIn(store, newest, pin);
  const ofAnySource = { ...secrets, standIn, targetsInState: await listTargetsInState(store, pin) };
  if (run === undefined || snapshot?.commit === undefined) return { reached: recorded, ...ofAnySource };
  const { commit, notes, at } = snapshot;
  // It has no record if release 0.2.0 ran it, or if a user freed its slot.
  const unrecorded: ReachedCommit[] = recorded.some((one) => one.run === run || one.at > at)
    ? []
    : [{ run, commit, at, isComplete: false }];
  // A plan without changes shows that converting is harmless, and an apply with targets does not.
  const matched = unrecorded.length === 0 ? recorded.findLast(({ isComplete }) => isComplete) : undefined;
  return { reached: [...recorded, ...unrecorded], lastApply: matched ?? { notes }, ...ofAnySource };
}

async function listTargetsInState(store: StateStore, { workspace, targets }: RunPin): Promise<string[]> {
  if (targets.length === 0) return [];
  const found = new Set<string>();
  await visitResources(store, workspace, ({ address }) => {
    for (const target of targets) if (isUnderTarget(address, [target])) found.add(target);
  });
  return [...found];
}

/** Such an apply changes the state, but no resource, so the files of the apply before it still match. */
const isAcceptedDrift = async (store: StateStore, run: string): Promise<boolean> =>
  (await readPinnedRun(store, run)).pin.options?.refreshOnly === true;

/**
 * Describes a run whose files are the workspace's own, and match all resources (T14.7). A plan without changes counts,
 * because that is what an edit of a dormant standby has.
 */
async function describeStandIn(store: StateStore, run: string, pin: RunPin): Promise<EarlierRuns['standIn']> {
  const snapshot = await readRunSnapshot(store, run);
  if (snapshot?.commit === undefined) return undefined;
  const { commit, commitMessage, notes } = snapshot;
  const { pin: last } = await readPinnedRun(store, run);
  const sourceOf = ({ specs, workdir, options }: RunPin): string => {
    const { url = '', ref = '' } = specs?.workspace.configuration.git ?? {};
    return JSON.stringify([url, ref, workdir, options?.varFiles]);
  };
  const isOfBranch = last.specs?.run.vcs?.pullRequest === undefined && notes?.isOffBranch !== true;
  const isWhole = last.targets.length === 0 && last.options?.refreshOnly !== true;
  const matches = isSuccessfulRunPhase(findRunOutcome(await store.operations.ofRun(run)));
  if (sourceOf(last) !== sourceOf(pin) || !isOfBranch || !isWhole || !matches) return undefined;
  const archive = await findRunArtefact(store, run, 'archive');
  return archive && { run, name: last.runName, commit, commitMessage, notes };
}
