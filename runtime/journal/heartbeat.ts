/** The record with which the active bridge shows how current the journal is, even while nothing changes. */
import { parseRecordName } from './names.js';
import type { JournalMode } from './settings.js';
import type { JournalStore } from './store.js';

export interface JournalHeartbeat {
  time: string;
  mode: JournalMode;
  /** The age of the oldest change that was not copied yet. */
  lagSeconds: number;
}

export async function readJournalHeartbeat(
  store: JournalStore,
  claim: string,
): Promise<JournalHeartbeat | undefined> {
  const read = async (): Promise<JournalHeartbeat | undefined> => {
    const newest = (await store.list(`${claim}/heartbeat/`)).sort().at(-1);
    return newest === undefined ? undefined : store.read(newest);
  };
  // The bridge may have replaced it between the two calls.
  return (await read()) ?? read();
}

export async function countJournalHeartbeats(store: JournalStore, claim: string): Promise<number> {
  const names = await store.list(`${claim}/heartbeat/`);
  return Math.max(0, ...names.map((name) => Number(parseRecordName(name)?.version ?? 0)));
}
