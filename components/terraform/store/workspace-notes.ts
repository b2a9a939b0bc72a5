/** Records that outlive the runs of a workspace: its kept variables (T14.5) and the secrets that it has had (T5.5). */
import type { Transact } from './documents.js';
import type { WorkspaceRow } from './rows.js';

type NoteName = 'kept' | 'secrets' | 'secretsReadAt';

export interface WorkspaceNoteStore {
  read<T>(workspace: string, name: NoteName): Promise<T | undefined>;
  /** @param change returns undefined to leave the note as it is */
  update<T>(
    workspace: string,
    name: NoteName,
    change: (note: T | undefined, row: WorkspaceRow) => T | undefined,
  ): Promise<void>;
}

export const createWorkspaceNoteStore = (transact: Transact): WorkspaceNoteStore => ({
  read: <T>(workspace: string, name: NoteName) => transact(workspace, (documents) => documents.get<T>(name)),
  update: (workspace, name, change) =>
    transact(workspace, async (documents) => {
      const next = change(await documents.get(name), await documents.workspaceRow());
      if (next !== undefined) await documents.put(name, next);
    }),
});
