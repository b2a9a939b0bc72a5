/** The changes that the journal does not have yet. */
import { errorMessage } from '../../../api/core/errors.js';
import { forEachWithLimit } from '../../../runtime/concurrency.js';
import { addressObject } from '../../../runtime/journal/names.js';
import { BucketUnavailableError } from '../../../runtime/journal/store.js';
import { COPIED_TYPES, copyObject, type CopiedCategory, type CopyDeps, type ObjectName } from './copy.js';
import { COPY_CONCURRENCY } from './record-index.js';

export interface PendingCopy extends ObjectName {
  category: CopiedCategory;
  /** Absent if the object was deleted, or has to be read again. */
  resourceVersion?: string;
  /** A change goes before what an audit has found missing. */
  isUrgent: boolean;
}

interface Entry extends PendingCopy {
  since: number;
  failure?: { message: string; retryAt: number };
}

export interface Backlog {
  add(change: PendingCopy): void;

  find(
    category: CopiedCategory,
    object: ObjectName,
  ): { isUrgent: boolean; problem: string | undefined } | undefined;
  /** The time of the oldest change, or Infinity. */
  oldest(): number;
  problem(): string | undefined;
  /**
   * @returns whether more is due at once
   * @throws BucketUnavailableError
   */
  copyBatch(deps: CopyDeps, mayCopy: (change: PendingCopy) => boolean): Promise<boolean>;
  clear(): void;
}

const BATCH = 100;
const RETRY_MS = 10_000;
const keyOf = (category: string, { namespace = '', name }: ObjectName): string =>
  `${category}/${namespace}/${name}`;

export function createBacklog(): Backlog {
  const entries = new Map<string, Entry>();

  async function copy(deps: CopyDeps, entry: Entry): Promise<void> {
    const [key, startedAt] = [keyOf(entry.category, entry), Date.now()];
    try {
      await copyObject(deps, entry.category, entry);
      const latest = entries.get(key);
      entries.delete(key);
      if (latest !== undefined && latest !== entry)
        entries.set(key, { ...latest, since: startedAt, failure: undefined });
    } catch (error) {
      const message = `cannot copy ${COPIED_TYPES[entry.category].kind} ${entry.namespace ?? ''}/${entry.name}: ${errorMessage(error)}`;
      entries.set(key, {
        ...entry,
        ...entries.get(key),
        failure: { message, retryAt: startedAt + RETRY_MS },
      });
      if (error instanceof BucketUnavailableError) throw error;
    }
  }

  return {
    add(change) {
      const key = keyOf(change.category, change);
      const known = entries.get(key);
      // An audit's list may be older than the change that is known.
      if (known === undefined || change.isUrgent)
        entries.set(key, { ...change, since: known?.since ?? Date.now(), failure: known?.failure });
    },
    find(category, object) {
      const entry = entries.get(keyOf(category, object));
      return entry && { isUrgent: entry.isUrgent, problem: entry.failure?.message };
    },
    oldest: () => [...entries.values()].reduce((oldest, { since }) => Math.min(oldest, since), Infinity),
    problem: () => [...entries.values()].find(({ failure }) => failure !== undefined)?.failure?.message,
    async copyBatch(deps, mayCopy) {
      const due = [...entries.values()]
        .filter((entry) => (entry.failure?.retryAt ?? 0) <= Date.now() && mayCopy(entry))
        .sort((a, b) => Number(b.isUrgent) - Number(a.isUrgent));
      await forEachWithLimit(due.slice(0, BATCH), COPY_CONCURRENCY, async (entry) => {
        const key = keyOf(entry.category, entry);
        if (entries.get(key) === entry && deps.index.has(addressObject(entry.category, entry)))
          entries.delete(key);
        else await copy(deps, entry);
      });
      return due.length > BATCH;
    },
    clear: () => entries.clear(),
  };
}
