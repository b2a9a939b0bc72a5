/** Workspaces that have had the same namespace and name, one after the other (T9.6). */
import { createHash } from 'node:crypto';
import type { Transact } from './documents.js';

/** Where the object of a workspace is. */
interface Named {
  namespace: string;
  name: string;
}

/** An index from names to uids. States are kept by uid, which a workspace loses when it is created anew or restored. */
export interface Namesakes {
  /** Notes that a workspace has this name. May be repeated. */
  note(workspace: string, object: Named): Promise<void>;
  /** Uids of those that had the name before this workspace, the newest first. */
  before(workspace: string, object: Named): Promise<string[]>;
}

/** Takes the place of a workspace's uid for the records of the index. */
const INDEX = 'names';

/** The index of a store. */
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
