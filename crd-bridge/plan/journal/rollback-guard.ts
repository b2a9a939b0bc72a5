/** Keeps a cluster that has gone back in time from replacing the journal with its older objects (S10.5). */
import {
  addressMark,
  createBeatWriter,
  isClusterBehind,
  readMark,
  type HeartbeatCounts,
  type JournalHeartbeat,
} from '../../../runtime/journal/heartbeat.js';
import { CLUSTER_IS_BEHIND } from '../../../runtime/journal/journal.js';
import { readJournalState, updateJournalState } from '../../../shared/records/journal-state.js';
import type { RecordIndex } from './record-index.js';
import type { Site } from './site.js';

export interface RollbackGuard {
  /** @throws Error after it has made this installation a standby */
  assertClusterIsCurrent(): Promise<void>;
  writeHeartbeat(heartbeat: JournalHeartbeat): Promise<void>;
}

export function createRollbackGuard(
  { journal: { store }, kube, namespace }: Site,
  index: RecordIndex,
): RollbackGuard {
  const { claim } = index;
  const readCounts = (): Promise<HeartbeatCounts> => readJournalState(kube, namespace);
  const writeBeat = createBeatWriter(store, claim);
  /** The highest count that the cluster has shown. Until it is known, the bucket is asked. */
  let counted: number | undefined;
  let marked: number | undefined;

  async function isBehind(): Promise<boolean> {
    const least = counted;
    if (least === undefined && (await isClusterBehind(store, claim, readCounts))) return true;
    const { beats = 0 } = await readCounts();
    counted = Math.max(counted ?? 0, beats);
    return beats < (least ?? 0);
  }

  /** @returns the number of a mark that has the heartbeat's mode */
  async function ensureMark(newest: number, heartbeat: JournalHeartbeat): Promise<number> {
    if (newest === marked || (await readMark(store, claim, newest))?.mode === heartbeat.mode) return newest;
    const { heartbeats: next = 0 } = await updateJournalState(kube, namespace, ({ heartbeats = 0 }) => ({
      heartbeats: heartbeats + 1,
    }));
    await index.put(addressMark(claim, next), heartbeat, [addressMark(claim, newest)]);
    return next;
  }

  return {
    async assertClusterIsCurrent() {
      if (!(await isBehind())) return;
      await updateJournalState(kube, namespace, ({ site }) =>
        site.claim === claim ? { site: { ...site, phase: 'Standby' } } : {},
      );
      throw new Error(CLUSTER_IS_BEHIND);
    },
    async writeHeartbeat(heartbeat) {
      const { beats = 0, heartbeats = 0 } = await updateJournalState(kube, namespace, (state) => ({
        beats: (state.beats ?? 0) + 1,
      }));
      counted = Math.max(counted ?? 0, beats);
      marked = await ensureMark(heartbeats, heartbeat);
      await writeBeat({ ...heartbeat, beats, heartbeats: marked });
    },
  };
}
