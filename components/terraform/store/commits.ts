/** The commits that a workspace's state has most recently reached (T24.11). */
import type { Transact, WorkspaceDocuments } from './documents.js';

interface CommitRow {
  run: string;
  commit?: string | undefined;
  isComplete: boolean;
  notes?: object | undefined;
  at: string;
}

export interface CommitStore {
  /** Does nothing unless the run holds the slot, so the list is in the order of the turns. */
  append(workspace: string, reached: Omit<CommitRow, 'at'>): Promise<void>;
  /** Oldest first. */
  list(workspace: string): Promise<CommitRow[]>;
}

const KEY = 'commits';
/** As many runs can wait ahead of a push. */
const KEPT = 100;

/** The last run that found or left all resources as its files describe them. */
export const readLastCompleteRun = async (documents: WorkspaceDocuments): Promise<string | undefined> =>
  (await documents.get<CommitRow[]>(KEY))?.findLast(
    ({ isComplete, commit }) => isComplete && commit !== undefined,
  )?.run;

export const createCommitStore = (transact: Transact, now: () => Date): CommitStore => ({
  append: (workspace, reached) =>
    transact(workspace, async (documents) => {
      const { held } = await documents.workspaceRow();
      if (held?.kind !== 'run' || held.holder !== reached.run) return;
      const others = ((await documents.get<CommitRow[]>(KEY)) ?? []).filter(({ run }) => run !== reached.run);
      await documents.put(KEY, [...others, { ...reached, at: now().toISOString() }].slice(-KEPT));
    }),
  list: (workspace) =>
    transact(workspace, async (documents) => (await documents.get<CommitRow[]>(KEY)) ?? []),
});
