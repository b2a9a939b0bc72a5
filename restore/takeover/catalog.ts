/** Reads the records that count in a takeover. */
import { forEachWithLimit } from '../../runtime/concurrency.js';
import { isDamagedRecord } from '../../runtime/journal/envelope.js';
import {
  parseRecordName,
  readDeleted,
  RECORD_CATEGORIES,
  type RecordCategory,
  type RecordName,
} from '../../runtime/journal/names.js';
import type { JournalStore } from '../../runtime/journal/store.js';
import type { DRPlan } from '../../api/plan/types.js';
import { claimClusterOf } from '../../runtime/journal/claims.js';
import { withWrittenFor } from '../restorable.js';

export const TAKEOVER_CONCURRENCY = 12;

export interface Catalog {
  readonly names: readonly string[];
  /** What could not be read so far. */
  readonly damage: ReadonlySet<string>;
  /** The IDs of the records that were damaged or gone. */
  readonly unread: ReadonlySet<string>;
  /** Oldest first. */
  all(category: RecordCategory): RecordName[];
  /** The newest record of each object, by ID. */
  current(category: RecordCategory): ReadonlyMap<string, RecordName>;
  /** Undefined if the record is damaged. */
  read<T>(record: RecordName): Promise<T | undefined>;
  /** Leaves out damaged records, and keeps the others in memory for the next catalog. */
  readAll<T>(records: Iterable<RecordName>): Promise<T[]>;
}

export interface CatalogSource {
  store: JournalStore;
  /** A name never gets other content. */
  cache: Map<string, unknown>;
  onProgress: (text: () => string) => void;
}

/** @param options.isFixed false before the claim, while the active site may still replace records */
export function createCatalog(
  { store, cache, onProgress }: CatalogSource,
  names: readonly string[],
  { isFixed }: { isFixed: boolean },
): Catalog {
  const [damage, unread] = [new Set<string>(), new Set<string>()];
  const records = names.toSorted().flatMap((name) => {
    const record = parseRecordName(name);
    if (record === undefined)
      damage.add(`${name} is not the name of a record; if it was renamed, rename it back`);
    return record ?? [];
  });
  const all: Catalog['all'] = (wanted) => records.filter(({ category }) => category === wanted);
  const newest = new Map(
    RECORD_CATEGORIES.map((category) => [
      category,
      new Map(all(category).map((record) => [record.id, record])),
    ]),
  );

  async function read<T>({ name, id, category }: RecordName): Promise<T | undefined> {
    try {
      const value = (cache.get(name) as T | undefined) ?? (await store.read<T>(name));
      if (value === undefined) unread.add(id);
      if (value === undefined && isFixed)
        damage.add(`record ${name} has been deleted; restore it from the bucket's versions`);
      // Whichever step restores a plan, it has the cluster of the claim that stored it.
      return category === 'drplans' && value !== undefined
        ? (withWrittenFor(value as DRPlan, claimClusterOf(name.split('/')[0] ?? '')) as T)
        : value;
    } catch (error) {
      if (!isDamagedRecord(error)) throw error;
      damage.add(error.message);
      unread.add(id);
      return undefined;
    }
  }

  return {
    names,
    damage,
    unread,
    all,
    read,
    current: (category) => newest.get(category) ?? new Map(),
    async readAll<T>(wanted: Iterable<RecordName>) {
      const list = [...wanted];
      await forEachWithLimit(list, TAKEOVER_CONCURRENCY, async (record) => {
        cache.set(record.name, await read(record));
        onProgress(() => `reading the journal: ${cache.size} records`);
      });
      return list.flatMap(({ name }) => (cache.get(name) as T | undefined) ?? []);
    },
  };
}

/** The records of deleted objects, with the category and the tags that they had. Oldest first for each name. */
export const listDeletedRecords = (catalog: Catalog, category: RecordCategory): RecordName[] =>
  catalog
    .all('deleted')
    .map((one) => readDeleted(one).record)
    .filter((record) => record.category === category);
