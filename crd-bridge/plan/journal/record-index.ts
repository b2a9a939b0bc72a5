/** The records that exist under this installation's claim, and those that are out of date. */
import { forEachWithLimit } from '../../../runtime/concurrency.js';
import { ignoreDamage } from '../../../runtime/journal/heartbeat.js';
import { listClaimRecords } from '../../../runtime/journal/claims.js';
import type { Journal } from '../../../runtime/journal/journal.js';
import {
  addressDeleted,
  formatRecordName,
  parseRecordName,
  type RecordAddress,
  type RecordCategory,
  type RecordName,
} from '../../../runtime/journal/names.js';

type RecordKey = Pick<RecordAddress, 'category' | 'id'>;

export interface RecordIndex {
  readonly claim: string;
  versionsOf(key: RecordKey): readonly RecordName[];
  has(address: RecordKey & { version: string }): boolean;
  /** Lists the bucket again, which also has what workers and other bridges have written. Returns all names. */
  reload(): Promise<string[]>;
  all(): RecordName[];
  /**
   * Writes a record unless it exists.
   *
   * @param replaced the versions that existed before the value was read, and so cannot be newer
   */
  put(address: RecordAddress, value: unknown, replaced: readonly RecordName[]): Promise<void>;
  /** Lets an existing record stand for a version that differs from it in nothing that a takeover restores. */
  extend(record: RecordName, version: string): void;
  retire(records: readonly RecordName[]): void;
  /** Retires the records of deleted objects, after it has stored those that a takeover can restore (S10.14). */
  retireDeleted(records: readonly RecordName[]): Promise<void>;
  /** Deletes some of the retired records. */
  prune(): Promise<void>;
}

export const COPY_CONCURRENCY = 4;
const PRUNE_BATCH = 500;
/** A key or a policy that was removed on purpose must not come back, and neither must a trigger. */
const KEPT_AFTER_DELETION: ReadonlySet<RecordCategory> = new Set([
  'drplans',
  'drworkflows',
  'drplanexecutions',
  'snapshots',
  'prior-state',
]);
const keyOf = ({ category, id }: RecordKey): string => `${category}/${id}`;

export function createRecordIndex(journal: Journal, claim: string): RecordIndex {
  const { store } = journal;
  const records = new Map<string, readonly RecordName[]>();
  const retired = new Set<string>();
  /** By the name of a record. */
  const extensions = new Map<string, string>();
  const versionsOf = (key: RecordKey): readonly RecordName[] => records.get(keyOf(key)) ?? [];
  const othersOf = (record: RecordName): RecordName[] =>
    versionsOf(record).filter(({ name }) => name !== record.name);
  const add = (record: RecordName): void => void records.set(keyOf(record), [...othersOf(record), record]);
  const all = (): RecordName[] => [...records.values()].flat();
  const has: RecordIndex['has'] = (address) =>
    versionsOf(address).some(({ name, version }) =>
      [version, extensions.get(name)].includes(address.version),
    );

  function retire(old: readonly RecordName[]): void {
    for (const record of old) {
      retired.add(record.name);
      extensions.delete(record.name);
      records.set(keyOf(record), othersOf(record));
    }
  }

  async function keepDeleted(record: RecordName): Promise<void> {
    if (!KEPT_AFTER_DELETION.has(record.category)) return;
    // If the record is gone, another replica has moved it.
    const value = await store.read(record.name).catch(ignoreDamage);
    if (value === undefined) return;
    const address = addressDeleted(record, Date.now());
    const name = formatRecordName(claim, address);
    await store.write(name, value);
    add({ ...address, name });
  }

  return {
    claim,
    versionsOf,
    has,
    retire,
    all,
    extend: ({ name }, version) => void extensions.set(name, version),
    async reload() {
      const before = new Set(all().map(({ name }) => name));
      const names = await listClaimRecords(store, claim);
      const putMeanwhile = all().filter(({ name }) => !before.has(name));
      records.clear();
      for (const record of [...names.flatMap((name) => parseRecordName(name) ?? []), ...putMeanwhile])
        if (!retired.has(record.name)) add(record);
      return names;
    },
    async put(address, value, replaced) {
      const name = formatRecordName(claim, address);
      retired.delete(name);
      if (!versionsOf(address).some((known) => known.name === name)) await store.write(name, value);
      add({ ...address, name });
      retire(replaced.filter((old) => old.name !== name));
    },
    retireDeleted: (deleted) =>
      forEachWithLimit(deleted, COPY_CONCURRENCY, async (record) => {
        await keepDeleted(record);
        retire([record]);
      }),
    async prune() {
      const names = [...retired].slice(0, PRUNE_BATCH);
      // Their replacements are stored already. So either this check finds a takeover, or the takeover finds them.
      if (names.length === 0 || (await journal.beforeEffect({ claim, mode: 'Required' })).kind !== 'stored')
        return;
      await forEachWithLimit(names, COPY_CONCURRENCY, async (name) => {
        if (retired.has(name)) await store.remove(name);
        retired.delete(name);
      });
    },
  };
}
