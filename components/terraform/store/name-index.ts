/** Tracks successive workspaces that had the same namespace and name (T9.6). */
import { createHash } from 'node:crypto';
import type { Transact } from './documents.js';

interface NamespacedName {
  namespace: string;
  name: string;
}

/** An index from names to UIDs. States are stored by UID, which changes when a workspace is recreated or restored. */
export interface WorkspaceNameIndex {
  /** Records that a workspace has this name. Idempotent. */
  note(workspace: string, object: NamespacedName): Promise<void>;
  /** Lists the UIDs of the workspaces that had the name before this one, newest first. */
  before(workspace: string, object: NamespacedName): Promise<string[]>;
  /** Returns the UID of the last workspace that got the name. */
  newest(object: NamespacedName): Promise<string | undefined>;
}

/** Used in place of a workspace UID for the records of the index. */
const INDEX = 'names';

export function createWorkspaceNameIndex(transact: Transact): WorkspaceNameIndex {
  const keyOf = ({ namespace, name }: NamespacedName): string =>
    `name/${createHash('sha256').update(`${namespace}/${name}`).digest('hex')}`;
  return {
    note: (workspace, object) =>
      transact(INDEX, async (documents) => {
        const uids = (await documents.get<string[]>(keyOf(object))) ?? [];
        if (!uids.includes(workspace)) await documents.put(keyOf(object), [workspace, ...uids]);
      }),
    newest: (object) =>
      transact(INDEX, async (documents) => (await documents.get<string[]>(keyOf(object)))?.[0]),
    before: (workspace, object) =>
      transact(INDEX, async (documents) => {
        const uids = (await documents.get<string[]>(keyOf(object))) ?? [];
        return uids.slice(uids.indexOf(workspace) + 1);
      }),
  };
}
