/**
 * The storage layer of the store: each workspace's records and blobs, in files or in PostgreSQL. A backend provides
 * durability and does not interpret the data. All rules are implemented once, above it.
 */

/**
 * The records of one workspace, inside a transaction. A key consists of segments of letters, digits and `-`, separated
 * by `/`.
 */
export interface BackendRecords {
  get: (key: string) => Promise<Buffer | undefined>;
  /** Later reads in the same transaction see the write. */
  put: (key: string, value: Buffer) => Promise<void>;
  delete: (key: string) => Promise<void>;
  /** Lists the keys that start with `<folder>/`, in order. */
  keys: (folder: string) => Promise<string[]>;
  /** Like `keys`, with the values. */
  entries: (folder: string) => Promise<{ key: string; value: Buffer }[]>;
}

export interface BlobEntry {
  name: string;
  /** When the write started, in milliseconds since the epoch. */
  at: number;
}

/** Stores records and blobs. Every method throws {@link StoreUnavailable} if the storage is unreachable. */
export interface StoreBackend {
  /**
   * Runs a transaction on the records of a workspace. Transactions of one workspace are serialized across all callers.
   * Once the promise resolves, all writes are durable, even after a power loss. If `work` throws, nothing is written.
   *
   * @param options.soft the writes may be lost in a power failure, because the caller repeats them every second
   */
  transact<T>(
    workspace: string,
    work: (records: BackendRecords) => Promise<T>,
    options?: { soft?: boolean },
  ): Promise<T>;
  /** Binds a run to a workspace unless it is already bound. @returns the workspace of the first binding */
  bindRun(run: string, workspace: string): Promise<string>;
  workspaceOf(run: string): Promise<string | undefined>;
  /** Lists the UIDs of all workspaces that have records. */
  workspaces(): Promise<string[]>;
  /**
   * Stores a blob. If the source throws, nothing is stored.
   *
   * @param name called after the source has ended
   */
  putBlob(workspace: string, source: AsyncIterable<Uint8Array>, name: () => string): Promise<void>;
  /** @throws BlobMissing on the first read if the blob does not exist */
  getBlob(workspace: string, name: string): AsyncIterable<Uint8Array>;
  deleteBlob(workspace: string, name: string): Promise<void>;
  /** Lists the blobs of a workspace, except those that are still being written. */
  blobs(workspace: string): Promise<BlobEntry[]>;
  /** Removes abandoned partial writes that started before the given time. */
  sweepDrafts(before: number): Promise<void>;
  close(): Promise<void>;
}

/** The storage is unreachable or not writable. The request may have taken effect, and can be retried. */
export class StoreUnavailable extends Error {
  override readonly name = 'StoreUnavailable';
}

/** A record refers to a blob that does not exist. */
export class BlobMissing extends Error {
  override readonly name = 'BlobMissing';
}

/** Stored data failed verification: it was modified, truncated or moved from elsewhere. */
export class StoreDamaged extends Error {
  override readonly name = 'StoreDamaged';
}
