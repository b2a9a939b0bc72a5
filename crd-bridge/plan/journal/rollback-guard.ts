/** Keeps a cluster that has gone back in time from replacing the journal with its older objects (S10.5). */
import { readJournalState, updateJournalState } from '../../../shared/records/journal-state.js';
import { countJournalHeartbeats, type JournalHeartbeat } from '../../../runtime/journal/heartbeat.js';
import { CLUSTER_IS_BEHIND } from '../../../runtime/journal/journal.js';
import type { RecordIndex } from './record-index.js';
import type { Site } from './site.js';

const HEARTBEAT = { category: 'heartbeat', id: 'bridge' } as const;

/** @throws Error after it has made this installation a standby */
export async function assertClusterIsCurrent(
  { journal, kube, namespace }: Site,
  index: RecordIndex,
): Promise<void> {
  const known = index.versionsOf(HEARTBEAT);
  const stored =
    known.length > 0
      ? Math.max(...known.map(({ version }) => Number(version)))
      : await countJournalHeartbeats(journal.store, index.claim);
  if (((await readJournalState(kube, namespace)).heartbeats ?? 0) >= stored) return;
  await updateJournalState(kube, namespace, ({ site }) =>
    site.claim === index.claim ? { site: { ...site, phase: 'Standby' } } : {},
  );
  throw new Error(CLUSTER_IS_BEHIND);
}

export async function writeHeartbeat(
  { kube, namespace }: Site,
  index: RecordIndex,
  heartbeat: JournalHeartbeat,
): Promise<void> {
  const { heartbeats: count = 0 } = await updateJournalState(kube, namespace, ({ heartbeats = 0 }) => ({
    heartbeats: heartbeats + 1,
  }));
  const older = index.versionsOf(HEARTBEAT).filter(({ version }) => Number(version) < count);
  await index.put({ ...HEARTBEAT, version: String(count), tags: [] }, heartbeat, older);
}
