/**
 * The records with which the active bridge shows how current the journal is, even while nothing changes (S10.9).
 *
 * A list walks every deleted key of a versioned bucket, so these records are found by name:
 *
 * | Record | Name | Written |
 * |---|---|---|
 * | beat | `heartbeats/CLAIM/SLOT` | every ten seconds, over the one before |
 * | pointer to the newest slot | `heartbeats/CLAIM/newest` | once for each slot, which limits the versions of a key |
 * | mark | `CLAIM/heartbeat/bridge.NUMBER` | when the mode changes; release 0.3.0 writes and reads only these |
 */
import { packageVersion } from '../package-version.js';
import { isDamagedRecord, UnreadableRecordError } from './envelope.js';
import { formatRecordName, parseRecordName, type RecordName } from './names.js';
import type { JournalMode } from './settings.js';
import { FULL_LIST_TIMEOUT_MS, type JournalStore } from './store.js';

export interface JournalHeartbeat {
  time: string;
  mode: JournalMode;
  /** The age of the oldest change that was not copied yet. */
  lagSeconds: number;
}

/** A cluster raises each before the bucket gets the record. */
export interface HeartbeatCounts {
  beats?: number | undefined;
  /** The number of marks. */
  heartbeats?: number | undefined;
}

/** `revision` is that of the writer's release. Releases up to 0.4.0 do not store it. */
type Beat = JournalHeartbeat & { beats: number; heartbeats: number; revision?: number };

/** The revision of release 0.N is N (S8.21). */
const ownRevision = (): number => Number(packageVersion().split('.')[1]);

const BEATS_PER_SLOT = 1000;
/** A bridge may have raised the count and then died, and so may a second one. */
const MARK_OFFSETS = [0, -1, -2];

const nameSlot = (claim: string, slot: number | 'newest'): string => `heartbeats/${claim}/${slot}`;

export function addressMark(claim: string, number: number): RecordName {
  const address = { category: 'heartbeat' as const, id: 'bridge', version: String(number), tags: [] };
  return { ...address, name: formatRecordName(claim, address) };
}

export function createBeatWriter(store: JournalStore, claim: string): (beat: Beat) => Promise<void> {
  let pointedAt: number | undefined;
  return async (beat) => {
    const slot = Math.floor(beat.beats / BEATS_PER_SLOT);
    await store.replace(nameSlot(claim, slot), { ...beat, revision: ownRevision() });
    if (pointedAt === slot) return;
    await store.replace(nameSlot(claim, 'newest'), slot);
    pointedAt = slot;
    if (slot >= 2) await store.remove(nameSlot(claim, slot - 2));
  };
}

async function readBeat(store: JournalStore, claim: string): Promise<Beat | undefined> {
  const slot = await store.read<number>(nameSlot(claim, 'newest'));
  if (slot === undefined) return undefined;
  // A slow bridge can set the pointer back by one.
  const [own, next] = await Promise.all(
    [slot, slot + 1].map((one) => store.read<Beat>(nameSlot(claim, one))),
  );
  return next ?? own;
}

/** Treats a damaged record as absent. The bridge replaces a damaged heartbeat only after it has compared the counts. */
export const ignoreDamage = (error: unknown): undefined => {
  if (isDamagedRecord(error)) return undefined;
  throw error;
};

export const readMark = (
  store: JournalStore,
  claim: string,
  number: number,
): Promise<JournalHeartbeat | undefined> =>
  store.read<JournalHeartbeat>(addressMark(claim, number).name).catch(ignoreDamage);

/** This is slow on a bucket that release 0.3.0 has used for weeks. */
const listNewestMark = async (store: JournalStore, claim: string): Promise<string | undefined> =>
  (await store.list(`${claim}/heartbeat/`, FULL_LIST_TIMEOUT_MS)).sort().at(-1);

/**
 * @returns the name of the record that has the claim's mode, and the newest heartbeat
 * @throws UnreadableRecordError if a newer release writes the journal, whose runs this one must not take over
 */
export async function findJournalHeartbeat(
  store: JournalStore,
  claim: string,
): Promise<{ mark?: string | undefined; heartbeat?: JournalHeartbeat | undefined }> {
  const beat = await readBeat(store, claim).catch(ignoreDamage);
  if ((beat?.revision ?? 0) > ownRevision())
    throw new UnreadableRecordError(`heartbeats/${claim}`, 'NewerFormat', 'was written by a newer release');
  // A bridge that died while it changed the mode has replaced the mark that its last beat names.
  if (beat !== undefined && (await readMark(store, claim, beat.heartbeats)) !== undefined)
    return { mark: addressMark(claim, beat.heartbeats).name, heartbeat: beat };
  const mark = await listNewestMark(store, claim);
  return { mark, heartbeat: mark === undefined ? undefined : await readMark(store, claim, numberOf(mark)) };
}

const numberOf = (mark: string | undefined): number => Number(parseRecordName(mark ?? '')?.version ?? 0);

/** Whether the bucket has a heartbeat that the cluster has not counted, as after a restore of etcd (S10.5). */
export async function isClusterBehind(
  store: JournalStore,
  claim: string,
  readCounts: () => Promise<HeartbeatCounts>,
): Promise<boolean> {
  const beat = await readBeat(store, claim).catch(ignoreDamage);
  const { beats = 0, heartbeats = 0 } = await readCounts();
  if ((beat?.beats ?? 0) > beats) return true;
  // A bridge deletes a mark once it has stored a later one.
  const [later, ...recent] = await Promise.all(
    [1, ...MARK_OFFSETS].map((offset) => readMark(store, claim, Math.max(0, heartbeats + offset))),
  );
  if (later === undefined && recent.some(Boolean)) return false;
  return numberOf(await listNewestMark(store, claim)) > ((await readCounts()).heartbeats ?? 0);
}
