/** The store for states, plans and operation records. Its rules are implemented once, for all backends. */
import { EventEmitter } from 'node:events';
import { LRUCache } from 'lru-cache';
import { KeyRingError, type KeyRing } from '../../../runtime/encryption/key-ring.js';
import type { Backend } from './backend.js';
import { createContents, type Contents } from './contents.js';
import { createTransact } from './documents.js';
import { createNamesakes, type Namesakes } from './namesakes.js';
import { createOperations, type Operations } from './operations.js';
import { sweep } from './retention.js';
import { createRuns, type Runs } from './runs.js';
import { createSeals } from './seals.js';
import { createSlots, type Slots } from './slots.js';
import { createTasks, type Tasks } from './tasks.js';
import { createVersions, type Versions } from './versions.js';

/** Methods throw `StoreRefused` when they reject a request, and `StoreUnavailable` while the backend is unreachable. */
export interface StateStore {
  slots: Slots;
  namesakes: Namesakes;
  versions: Versions;
  runs: Runs;
  operations: Operations;
  tasks: Tasks;
  contents: Contents;
  /**
   * Calls the listener after this process changes an operation or the tasks of a run. @returns a function that
   * unsubscribes
   */
  onChange(id: string, listener: () => void): () => void;
  /** Throws StoreUnavailable if the backend is unreachable. */
  look(): Promise<void>;
  /** Removes expired data, and registers the keyring's active key if it is new. */
  sweep(): Promise<void>;
  close(): Promise<void>;
}

/** Used in place of a workspace UID for records that belong to no workspace. */
const ITSELF = 'store';
const MAX_KNOWN_RUNS = 10_000;
const WORKSPACE = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;

/**
 * Opens a store. The backend is closed when the store is closed, and also if opening fails.
 *
 * @param options.keyring the encryption keys; must contain every key that was ever used
 * @param options.streams the log streams of an operation
 * @throws KeyRingError if a key that encrypts stored content is missing or has changed
 */
export async function openStateStore(options: {
  backend: Backend;
  ring: KeyRing;
  streams: readonly string[];
  /** The size limit of each log stream of an operation. */
  maxLogBytes: number;
  now?: () => Date;
}): Promise<StateStore> {
  const { ring, streams, maxLogBytes, now = () => new Date() } = options;
  const backend = rememberRuns(options.backend);
  const seals = createSeals(ring);
  const transact = createTransact(backend, seals);
  const contents = createContents(backend, seals);
  const changes = new EventEmitter();
  changes.setMaxListeners(0);
  try {
    await checkKeys(backend, ring);
  } catch (error) {
    await backend.close();
    throw error;
  }
  return {
    slots: createSlots(transact, now),
    namesakes: createNamesakes(transact),
    versions: createVersions(transact, contents, now),
    runs: createRuns({ backend, transact, contents, now }),
    operations: createOperations({
      backend,
      transact,
      streams,
      maxLogBytes,
      now,
      onChange: (id) => changes.emit(id),
    }),
    tasks: createTasks({ backend, transact, contents, now, onChange: (run) => changes.emit(run) }),
    contents,
    onChange(id, listener) {
      changes.on(id, listener);
      return () => changes.off(id, listener);
    },
    async look() {
      await backend.workspaceOf(ITSELF);
    },
    async sweep() {
      await checkKeys(backend, ring);
      await sweep({ backend, transact, isWorkspace: (uid) => WORKSPACE.test(uid) }, now().getTime());
    },
    close: () => backend.close(),
  };
}

/** Caches the workspace of each run, which never changes. */
function rememberRuns(backend: Backend): Backend {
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
async function checkKeys(backend: Backend, ring: KeyRing): Promise<void> {
  const seals = createSeals(ring);
  await backend.transact(ITSELF, async (records) => {
    const known = new Set<string>();
    for (const { key, value } of await records.entries('key')) {
      const id = decodeURIComponent(key.slice('key/'.length));
      known.add(id);
      if ((await ring.find(id)) === undefined) {
        throw new KeyRingError(
          `the store has content encrypted with the key "${id}", which is not in the keyring; restore the key, or that content is lost`,
        );
      }
      await seals.openRecord(key, value).catch((error: unknown) => {
        throw new KeyRingError(`the key "${id}" differs from the key that the store was written with`, {
          cause: error,
        });
      });
    }
    const { id } = await ring.active();
    const key = `key/${encodeURIComponent(id)}`;
    if (!known.has(id)) await records.put(key, await seals.sealRecord(key, Buffer.from(id)));
  });
}
