/** The stored data of runs: pin, snapshot, permit and artifacts (T2.6, T5.1, T6.2, T6.5). The first write wins. */
import type { StoreBackend } from './backend.js';
import type { ContentStore } from './contents.js';
import type { WorkspaceDocuments, Transact } from './documents.js';
import { StoreRefused } from './refused.js';
import type { ArtifactRow, StoredContent, PinRow } from './rows.js';
import { cancelOpenTasks, requireTasksPassed, type TaskGate } from './tasks.js';

/** All methods are idempotent. */
export interface RunStore {
  /**
   * Pins a run, which records its workspace and what it will do. A run is pinned only once.
   *
   * @returns the first pin that was stored
   * @throws StoreRefused `UnknownRun` if the run's data has expired
   */
  pin(run: string, workspace: string, pin: unknown): Promise<PinRow>;
  /** @throws StoreRefused `UnknownRun` */
  pinOf(run: string): Promise<PinRow>;
  /**
   * Stores a write-once document: `snapshot` or `permit`.
   *
   * @param gates the run tasks that must have passed or been overridden
   * @returns the first value that was stored
   * @throws StoreRefused `TasksNotPassed`
   */
  putOnce(
    run: string,
    name: WriteOnceDocument,
    value: unknown,
    gates?: readonly TaskGate[],
  ): Promise<unknown>;
  once(run: string, name: WriteOnceDocument): Promise<unknown>;
  /** Stores an artifact. @throws StoreRefused `OtherDigest` if different content is stored under its name */
  putArtefact(run: string, name: string, content: StoredContent): Promise<ArtifactRow>;
  artefacts(run: string): Promise<ArtifactRow[]>;
  /** Removes artifacts that will be created again. */
  discard(run: string, names: readonly string[]): Promise<void>;
  /** Marks the run as ended, which starts its retention period. */
  finish(run: string): Promise<PinRow>;
}

/** The write-once documents of a run. */
export type WriteOnceDocument = 'snapshot' | 'permit';

export function createRunStore(options: {
  backend: Pick<StoreBackend, 'bindRun' | 'workspaceOf'>;
  transact: Transact;
  contents: ContentStore;
  now: () => Date;
}): RunStore {
  const { backend, transact, contents, now } = options;

  /** Runs a transaction in the workspace of a pinned run. */
  async function within<T>(
    run: string,
    work: (documents: WorkspaceDocuments, row: PinRow) => Promise<T>,
  ): Promise<T> {
    const workspace = await backend.workspaceOf(run);
    if (workspace === undefined) throw unknownRun(run);
    return transact(workspace, async (documents) => {
      const row = await documents.get<PinRow>(`pin/${run}`);
      if (row === undefined || row.isGone === true) throw unknownRun(run);
      return work(documents, row);
    });
  }

  return {
    async pin(run, workspace, pin) {
      // A crash between the two steps leaves the run bound but not pinned. A retry pins it.
      const bound = await backend.bindRun(run, workspace);
      if (bound !== workspace)
        throw new StoreRefused('BadRequest', `run ${run} belongs to workspace ${bound}, not to ${workspace}`);
      return transact(workspace, async (documents) => {
        const before = await documents.get<PinRow>(`pin/${run}`);
        if (before?.isGone === true) throw unknownRun(run);
        if (before !== undefined) return before;
        const row: PinRow = { run, workspace, pin, at: now().toISOString() };
        await documents.put(`pin/${run}`, row);
        return row;
      });
    },
    pinOf: (run) => within(run, (_, row) => Promise.resolve(row)),
    putOnce: (run, name, value, gates = []) =>
      within(run, async (documents) => {
        const before = await documents.get(`${name}/${run}`);
        if (before !== undefined) return before;
        await requireTasksPassed(documents, gates);
        await documents.put(`${name}/${run}`, value);
        return value;
      }),
    once: (run, name) => within(run, (documents) => documents.get(`${name}/${run}`)),
    putArtefact: (run, name, content) =>
      within(run, async (documents, { workspace }) => {
        const before = await documents.get<ArtifactRow>(artefactKey(run, name));
        if (before !== undefined) await contents.discard(workspace, content);
        if (before?.digest === content.digest) return before;
        if (before !== undefined)
          throw new StoreRefused(
            'OtherDigest',
            `${name} of run ${run} is already stored with digest ${before.digest}`,
          );
        const row: ArtifactRow = { ...content, name, at: now().toISOString() };
        await documents.put(artefactKey(run, name), row);
        return row;
      }),
    artefacts: (run) =>
      within(run, async (documents) =>
        (await documents.list<ArtifactRow>(`artefact/${run}`)).map(({ row }) => row),
      ),
    discard: (run, names) =>
      within(run, async (documents) => {
        for (const name of names) await dropArtefact(documents, artefactKey(run, name));
      }),
    finish: (run) =>
      within(run, async (documents, row) => {
        if (row.endedAt !== undefined) return row;
        await cancelOpenTasks(documents, run, now());
        const ended: PinRow = { ...row, endedAt: now().toISOString() };
        await documents.put(`pin/${run}`, ended);
        return ended;
      }),
  };
}

const artefactKey = (run: string, name: string): string => `artefact/${run}/${name}`;
const unknownRun = (run: string): StoreRefused =>
  new StoreRefused('UnknownRun', `run ${run} is not pinned, or its data has expired`);

/** Removes an artifact and its content. */
export async function dropArtefact(documents: WorkspaceDocuments, key: string): Promise<void> {
  const row = await documents.get<ArtifactRow>(key);
  if (row === undefined) return;
  await documents.delete(key);
  documents.drop(row.blob);
}
