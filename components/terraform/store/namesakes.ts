/** Tracks successive workspaces that had the same namespace and name (T9.6). */
import { createHash } from 'node:crypto';
import type { Transact } from './documents.js';

interface Named {
  namespace: string;
  name: string;
}

/** An index from names to UIDs. States are stored by UID, which changes when a workspace is recreated or restored. */
export interface Namesakes {
  /** Records that a workspace has this name. Idempotent. */
  note(workspace: string, object: Named): Promise<void>;
  /** Lists the UIDs of the workspaces that had the name before this one, newest first. */
  before(workspace: string, object: Named): Promise<string[]>;
}

/** Used in place of a workspace UID for the records of the index. */
const INDEX = 'names';

export function createNamesakes(transact: Transact): Namesakes {
  const keyOf = ({ namespace, name }: Named): string =>
    `name/${createHash('sha256').update(`${namespace}/${name}`).digest('hex')}`;
  return {
    note: (workspace, object) =>
      transact(INDEX, async (documents) => {
        const uids = (await documents.get<string[]>(keyOf(object))) ?? [];
        if (!uids.includes(workspace)) await documents.put(keyOf(object), [workspace, ...uids]);
      }),
    before: (workspace, object) =>
      transact(INDEX, async (documents) => {
        const uids = (await documents.get<string[]>(keyOf(object))) ?? [];
        return uids.slice(uids.indexOf(workspace) + 1);
      }),
  };
}
