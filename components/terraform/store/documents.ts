/** Stores records as encrypted JSON, each bound to its workspace and key. */
import type { StoreBackend, BackendRecords } from './backend.js';
import type { StoreCipher } from './cipher.js';
import type { WorkspaceRow } from './rows.js';

/** The decrypted records of one workspace, inside a transaction. */
export interface WorkspaceDocuments {
  readonly workspace: string;
  get<T>(key: string): Promise<T | undefined>;
  put(key: string, row: unknown): Promise<void>;
  delete(key: string): Promise<void>;
  /** Lists the records whose keys start with `<folder>/`, in key order. */
  list<T>(folder: string): Promise<{ key: string; row: T }[]>;
  keys(folder: string): Promise<string[]>;
  /** Reads raw bytes instead of JSON. */
  getBytes(key: string): Promise<Buffer | undefined>;
  putBytes(key: string, bytes: Uint8Array): Promise<void>;
  /** Reads the workspace's own record, or returns an initial one if there is none. */
  workspaceRow(): Promise<WorkspaceRow>;
  putWorkspace(row: WorkspaceRow): Promise<void>;
  /** Schedules a blob for removal after the transaction commits. */
  drop(blob: string): void;
}

/** Runs `work` on the records of a workspace as one transaction. */
export type Transact = <T>(
  workspace: string,
  work: (documents: WorkspaceDocuments) => Promise<T>,
  options?: { soft?: boolean },
) => Promise<T>;

const WORKSPACE = 'workspace';

/**
 * Creates the transaction function. Dropped blobs are removed after the commit, and any that remain are swept later.
 */
export function createTransact(backend: StoreBackend, cipher: StoreCipher): Transact {
  return async (workspace, work, options) => {
    const dropped: string[] = [];
    const result = await backend.transact(
      workspace,
      (records) => work(createDocuments(records, { workspace, cipher, dropped })),
      options,
    );
    for (const blob of dropped) await backend.deleteBlob(workspace, blob).catch(() => undefined);
    return result;
  };
}

function createDocuments(
  records: BackendRecords,
  { workspace, cipher, dropped }: { workspace: string; cipher: StoreCipher; dropped: string[] },
): WorkspaceDocuments {
  const locationOf = (key: string): string => `${workspace}/${key}`;
  const documents: WorkspaceDocuments = {
    workspace,
    async getBytes(key) {
      const sealed = await records.get(key);
      return sealed === undefined ? undefined : cipher.decryptRecord(locationOf(key), sealed);
    },
    putBytes: async (key, bytes) => records.put(key, await cipher.encryptRecord(locationOf(key), bytes)),
    async get<T>(key: string) {
      const bytes = await documents.getBytes(key);
      return bytes === undefined ? undefined : (JSON.parse(bytes.toString('utf8')) as T);
    },
    put: (key, row) => documents.putBytes(key, Buffer.from(JSON.stringify(row))),
    delete: (key) => records.delete(key),
    keys: (folder) => records.keys(folder),
    async list<T>(folder: string) {
      const found: { key: string; row: T }[] = [];
      for (const { key, value } of await records.entries(folder)) {
        const bytes = await cipher.decryptRecord(locationOf(key), value);
        found.push({ key, row: JSON.parse(bytes.toString('utf8')) as T });
      }
      return found;
    },
    workspaceRow: async () => (await documents.get<WorkspaceRow>(WORKSPACE)) ?? { turn: 0, lastVersion: 0 },
    putWorkspace: (row) => documents.put(WORKSPACE, row),
    drop: (blob) => dropped.push(blob),
  };
  return documents;
}
