/** The store for states, plans and operation records. Its rules are implemented once, for all backends. */
import { EventEmitter } from 'node:events';
import { LRUCache } from 'lru-cache';
import { KeyringError, type Keyring } from '../../../runtime/encryption/keyring.js';
import type { StoreBackend } from './backend.js';
import { createContentStore, type ContentStore } from './contents.js';
import { createTransact } from './documents.js';
import { createInventoryStore, type InventoryStore } from './inventory.js';
import { createWorkspaceNameIndex, type WorkspaceNameIndex } from './name-index.js';
import { createOperationStore, type OperationStore } from './operations.js';
import { sweepStore } from './retention.js';
import { createRunStore, type RunStore } from './runs.js';
import { createStoreCipher } from './cipher.js';
import { createSlotStore, type SlotStore } from './slots.js';
import { createTaskStore, type TaskStore } from './tasks.js';
import { createVersionStore, type VersionStore } from './versions.js';
import { createCommitStore, type CommitStore } from './commits.js';
import { createNoticeStore, type NoticeStore } from './notices.js';
import { createWorkspaceNoteStore, type WorkspaceNoteStore } from './workspace-notes.js';

/** Methods throw `StoreRefused` when they reject a request, and `StoreUnavailable` while the backend is unreachable. */
export interface StateStore {
  slots: SlotStore;
  namesakes: WorkspaceNameIndex;
  versions: VersionStore;
  runs: RunStore;
  operations: OperationStore;
  tasks: TaskStore;
  inventory: InventoryStore;
  commits: CommitStore;
  notices: NoticeStore;
  notes: WorkspaceNoteStore;
  contents: ContentStore;
  /**
   * Calls the listener after this process changes an operation or the tasks of a run. @returns a function that
   * unsubscribes
   */
  onChange(id: string, listener: () => void): () => void;
  /** Throws StoreUnavailable if the backend is unreachable. */
  ping(): Promise<void>;
  /** Removes expired data, and registers the keyring's active key if it is new. */
  sweep(): Promise<void>;
  close(): Promise<void>;
}

/** Used in place of a workspace UID for records that belong to no workspace. */
const STORE_SCOPE = 'store';
const MAX_KNOWN_RUNS = 10_000;
const WORKSPACE = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;

/**
 * Opens a store. The backend is closed when the store is closed, and also if opening fails.
 *
 * @param options.keyring the encryption keys; must contain every key that was ever used
 * @param options.streams the log streams of an operation
 * @throws KeyringError if a key that encrypts stored content is missing or has changed
 */
export async function openStateStore(options: {
  backend: StoreBackend;
  keyring: Keyring;
  streams: readonly string[];
  /** The size limit of each log stream of an operation. */
  maxLogBytes: number;
  now?: () => Date;
}): Promise<StateStore> {
  const { keyring, streams, maxLogBytes, now = () => new Date() } = options;
  const backend = cacheRunBindings(options.backend);
  const cipher = createStoreCipher(keyring);
  const transact = createTransact(backend, cipher);
  const contents = createContentStore(backend, cipher);
  const changes = new EventEmitter();
  changes.setMaxListeners(0);
  try {
    await checkKeys(backend, keyring);
  } catch (error) {
    await backend.close();
    throw error;
  }
  return {
    slots: createSlotStore(transact, now),
    namesakes: createWorkspaceNameIndex(transact),
    versions: createVersionStore(transact, contents, now),
    runs: createRunStore({ backend, transact, contents, now }),
    operations: createOperationStore({
      backend,
      transact,
      streams,
      maxLogBytes,
      now,
      onChange: (id) => changes.emit(id),
    }),
    tasks: createTaskStore({ backend, transact, contents, now, onChange: (run) => changes.emit(run) }),
    inventory: createInventoryStore(transact, now),
    commits: createCommitStore(transact, now),
    notices: createNoticeStore(backend, transact, now),
    notes: createWorkspaceNoteStore(transact),
    contents,
    onChange(id, listener) {
      changes.on(id, listener);
      return () => changes.off(id, listener);
    },
    async ping() {
      await backend.workspaceOf(STORE_SCOPE);
    },
    async sweep() {
      await checkKeys(backend, keyring);
      await sweepStore({ backend, transact, isWorkspace: (uid) => WORKSPACE.test(uid) }, now().getTime());
    },
    close: () => backend.close(),
  };
}

/** Caches the workspace of each run, which never changes. */
function cacheRunBindings(backend: StoreBackend): StoreBackend {
  const known = new LRUCache<string, string>({ max: MAX_KNOWN_RUNS });
  return {
    ...backend,
    async workspaceOf(run) {
      const found = known.get(run) ?? (await backend.workspaceOf(run));
      if (found !== undefined) known.set(run, found);
      return found;
    },
  };
}

/** Verifies the keyring. Every key that was ever used has left a marker record that only it can decrypt. */
async function checkKeys(backend: StoreBackend, keyring: Keyring): Promise<void> {
  const cipher = createStoreCipher(keyring);
  await backend.transact(STORE_SCOPE, async (records) => {
    const known = new Set<string>();
    for (const { key, value } of await records.entries('key')) {
      const id = decodeURIComponent(key.slice('key/'.length));
      known.add(id);
      if ((await keyring.find(id)) === undefined) {
        throw new KeyringError(
          `the store has content encrypted with the key "${id}", which is not in the keyring; restore the key, or that content is lost`,
        );
      }
      await cipher.decryptRecord(key, value).catch((error: unknown) => {
        throw new KeyringError(`the key "${id}" differs from the key that the store was written with`, {
          cause: error,
        });
      });
    }
    const { id } = await keyring.active();
    const key = `key/${encodeURIComponent(id)}`;
    if (!known.has(id)) await records.put(key, await cipher.encryptRecord(key, Buffer.from(id)));
  });
}
