import type { JournalStore } from '../store.js';

export interface MemoryJournalStore extends JournalStore {
  records: Map<string, unknown>;
  /** Runs before every call, which it can delay or fail. */
  before: (verb: string, name: string) => Promise<void> | void;
}

export function createMemoryStore(records = new Map<string, unknown>()): MemoryJournalStore {
  const call = async <T>(verb: string, name: string, work: () => T): Promise<T> => {
    await store.before(verb, name);
    return work();
  };
  const store: MemoryJournalStore = {
    url: 'https://s3.example/journal',
    records,
    before: () => undefined,
    write: (name, value) =>
      call('write', name, () => void records.set(name, JSON.parse(JSON.stringify(value)))),
    replace: (name, value) => store.write(name, value),
    read: <T>(name: string) => call('read', name, () => structuredClone(records.get(name)) as T | undefined),
    list: (prefix) =>
      call('list', prefix, () => [...records.keys()].filter((name) => name.startsWith(prefix)).sort()),
    remove: (name) => call('remove', name, () => void records.delete(name)),
    close: () => undefined,
  };
  return store;
}
