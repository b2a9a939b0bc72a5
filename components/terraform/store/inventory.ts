/** The outbox of a workspace's inventories. An entry is kept until it is delivered, however long that takes (T31.4). */
import { isDeepStrictEqual } from 'node:util';
import type { Transact, WorkspaceDocuments } from './documents.js';
import { StoreRefused } from './refused.js';
import type { StoredContent } from './rows.js';

export interface InventoryRow {
  /** The latest recorded inventory. `entries` is what the next one is compared with. */
  latest?: { sequence: number; run: string; entries: StoredContent };
  delivered?: { sequence: number; at: string };
  settings?: unknown;
  /** Why the inventory of the latest run could not be built. */
  unrecorded?: string;
}

export interface OutboxRow {
  id: string;
  sequence: number;
  runName: string;
  at: string;
  body: StoredContent;
  /** Why the last attempt failed. */
  failure?: string;
}

/** The inventory record, and the oldest entry that has not been delivered. */
export type InventoryState = InventoryRow & { next?: OutboxRow };

export interface InventoryStore {
  read(workspace: string): Promise<InventoryState>;
  configure(workspace: string, settings: unknown): Promise<InventoryState>;
  /**
   * Appends a run's inventory. A repetition has no effect.
   *
   * @throws StoreRefused `OtherTurn` if the entry does not follow the latest one
   */
  append(workspace: string, entry: OutboxRow, latest: { run: string; entries: StoredContent }): Promise<void>;
  /** Records why a run has no inventory, unless a concurrent request has appended it. */
  noteUnrecorded(workspace: string, run: string, message: string): Promise<void>;
  /** Records an attempt, which succeeded unless `failure` is set. It is ignored for all entries but the oldest. */
  recordAttempt(workspace: string, attempt: { sequence: number; failure?: string }): Promise<void>;
}

const INVENTORY = 'inventory';
const OUTBOX = 'outbox';
const outboxKey = (sequence: number): string => `${OUTBOX}/${String(sequence).padStart(10, '0')}`;

export function createInventoryStore(transact: Transact, now: () => Date): InventoryStore {
  const within = <T>(
    workspace: string,
    work: (documents: WorkspaceDocuments, row: InventoryRow) => Promise<T>,
  ): Promise<T> =>
    transact(workspace, async (documents) => work(documents, (await documents.get(INVENTORY)) ?? {}));

  return {
    read: (workspace) => within(workspace, withNextEntry),
    configure: (workspace, settings) =>
      within(workspace, async (documents, row) => {
        if (!isDeepStrictEqual(row.settings, settings)) await documents.put(INVENTORY, { ...row, settings });
        return withNextEntry(documents, { ...row, settings });
      }),
    append: (workspace, entry, { run, entries }) =>
      within(workspace, async (documents, { latest, unrecorded: _, ...rest }) => {
        if (latest?.run === run) return;
        const { sequence } = entry;
        if (sequence !== (latest?.sequence ?? 0) + 1)
          throw new StoreRefused('OtherTurn', `inventory ${sequence} was recorded by another run`);
        await documents.put(outboxKey(sequence), entry);
        await documents.put(INVENTORY, { ...rest, latest: { sequence, run, entries } });
        if (latest !== undefined) documents.drop(latest.entries.blob);
      }),
    noteUnrecorded: (workspace, run, unrecorded) =>
      within(workspace, async (documents, row) => {
        if (row.latest?.run !== run) await documents.put(INVENTORY, { ...row, unrecorded });
      }),
    recordAttempt: (workspace, { sequence, failure }) =>
      within(workspace, async (documents, row) => {
        const { next } = await withNextEntry(documents, row);
        if (next?.sequence !== sequence) return;
        if (failure !== undefined) {
          await documents.put(outboxKey(sequence), { ...next, failure });
          return;
        }
        await documents.delete(outboxKey(sequence));
        await documents.put(INVENTORY, { ...row, delivered: { sequence, at: now().toISOString() } });
        documents.drop(next.body.blob);
      }),
  };
}

async function withNextEntry(documents: WorkspaceDocuments, row: InventoryRow): Promise<InventoryState> {
  const next = await documents.get<OutboxRow>(outboxKey((row.delivered?.sequence ?? 0) + 1));
  return { ...row, ...(next !== undefined && { next }) };
}

/** Lists the blobs that the inventory records refer to. */
export async function listInventoryBlobs(documents: WorkspaceDocuments): Promise<string[]> {
  const { latest } = (await documents.get<InventoryRow>(INVENTORY)) ?? {};
  if (latest === undefined) return [];
  return [latest.entries.blob, ...(await documents.list<OutboxRow>(OUTBOX)).map(({ row }) => row.body.blob)];
}
