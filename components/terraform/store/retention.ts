/** Removes expired data (T1.6, T5.1, T9.3). */
import type { StoreBackend } from './backend.js';
import type { WorkspaceDocuments, Transact } from './documents.js';
import { listInventoryBlobs } from './inventory.js';
import type { ArtifactRow, OperationRow, PinRow, TaskRow, VersionRow } from './rows.js';
import { dropArtefact } from './runs.js';
import { dropTasks } from './tasks.js';
import { listStateVersions, removeStateVersion } from './versions.js';
import { sweepNotices } from './notices.js';
import { readLastCompleteRun } from './commits.js';

const DAY_MS = 24 * 60 * 60 * 1000;
const TEMP_MS = DAY_MS;
const LATE_MS = 30 * DAY_MS;
const RUN_MS = 7 * DAY_MS;
/** Only a git repository is larger. */
const LARGE_BYTES = 64 * 1024 ** 2;
/** A run task may download the configuration for this long after its result. */
const LARGE_FILES_MS = 10 * 60_000;
/** A blob that no record refers to after this long was abandoned by its writer. */
const ORPHAN_MS = DAY_MS;

/** Removes expired data from all workspaces. It is safe to repeat, and to interrupt at any point. */
export async function sweepStore(
  {
    backend,
    transact,
    isWorkspace,
  }: { backend: StoreBackend; transact: Transact; isWorkspace: (uid: string) => boolean },
  now: number,
): Promise<void> {
  await backend.sweepDrafts(now - ORPHAN_MS);
  for (const workspace of (await backend.workspaces()).filter(isWorkspace)) {
    // List the blobs first, so that blobs written later are not considered.
    const blobs = await backend.blobs(workspace);
    const referenced = await transact(workspace, async (documents) => {
      await sweepVersions(documents, now);
      await sweepRuns(documents, now);
      await sweepNotices(documents, now - RUN_MS);
      return listReferencedBlobs(documents);
    });
    for (const { name, at } of blobs) {
      if (at < now - ORPHAN_MS && !referenced.has(name)) await backend.deleteBlob(workspace, name);
    }
  }
}

async function sweepVersions(documents: WorkspaceDocuments, now: number): Promise<void> {
  for (const { row } of await documents.list<VersionRow>('aside')) {
    const age = row.kind === 'late' ? LATE_MS : TEMP_MS;
    if (Date.parse(row.at) < now - age) await removeStateVersion(documents, row);
  }
}

async function sweepRuns(documents: WorkspaceDocuments, now: number): Promise<void> {
  const needed = [(await documents.workspaceRow()).lastApply, await readLastCompleteRun(documents)];
  for (const { key, row } of await documents.list<PinRow>('pin')) {
    const { run, endedAt, isGone } = row;
    if (isGone === true || endedAt === undefined) continue;
    if (Date.parse(endedAt) < now - LARGE_FILES_MS)
      await dropLargeFiles(documents, run, needed.includes(run));
    if (needed.includes(run) || Date.parse(endedAt) >= now - RUN_MS) continue;
    await deleteRunData(documents, run);
    // Leave a tombstone so that the run is never pinned again.
    await documents.put(key, { ...row, pin: null, isGone: true });
  }
}

/**
 * A week of copies of a large repository would fill the store, and its commit names the same files. An Emergency run may
 * need those that the state matches (T14.7).
 */
async function dropLargeFiles(documents: WorkspaceDocuments, run: string, isNeeded: boolean): Promise<void> {
  const archive = await documents.get<ArtifactRow>(`artefact/${run}/archive`);
  if (archive === undefined || archive.bytes <= LARGE_BYTES) return;
  await dropArtefact(documents, `artefact/${run}/planDirectory`);
  if (!isNeeded) await dropArtefact(documents, `artefact/${run}/archive`);
}

async function deleteRunData(documents: WorkspaceDocuments, run: string): Promise<void> {
  for (const key of await documents.keys(`artefact/${run}`)) await dropArtefact(documents, key);
  await dropTasks(documents, run);
  for (const name of ['snapshot', 'permit']) await documents.delete(`${name}/${run}`);
  for (const { key, row } of await documents.list<OperationRow>('operation')) {
    if (row.run !== run) continue;
    for (const piece of await documents.keys(`log/${row.id}`)) await documents.delete(piece);
    await documents.delete(`beat/${row.id}`);
    await documents.delete(key);
  }
}

async function listReferencedBlobs(documents: WorkspaceDocuments): Promise<Set<string>> {
  const artefacts = await documents.list<ArtifactRow>('artefact');
  const tasks = await documents.list<TaskRow>('task');
  const versions = await listStateVersions(documents);
  return new Set([
    ...artefacts.map(({ row }) => row.blob),
    ...versions.map(({ content }) => content.blob),
    ...tasks.flatMap(({ row }) => (row.outcomes === undefined ? [] : [row.outcomes.blob])),
    ...(await listInventoryBlobs(documents)),
  ]);
}
