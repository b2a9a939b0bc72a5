/** What the notifications of a run need and leave behind. Neither depends on a pin (T11.4, T11.5). */
import type { StoreBackend } from './backend.js';
import type { Transact, WorkspaceDocuments } from './documents.js';

/** The fields that the store and the server read. The others are kept as they are. */
type Notice = Record<'run' | 'workspace' | 'namespace' | 'runName', string>;

interface DeliveryLog {
  attempts: unknown[];
  leftOut: number;
}

export interface NoticeStore {
  put(notice: Notice): Promise<void>;
  get(run: string): Promise<Notice | undefined>;
  record(run: string, attempt: unknown): Promise<void>;
  log(run: string): Promise<DeliveryLog>;
}

interface NoticeRow extends DeliveryLog {
  notice?: Notice;
  at?: string;
}

const FOLDER = 'notice';
const KEPT_ATTEMPTS = 100;
const EMPTY: NoticeRow = { attempts: [], leftOut: 0 };

export function createNoticeStore(
  backend: Pick<StoreBackend, 'bindRun' | 'workspaceOf'>,
  transact: Transact,
  now: () => Date,
): NoticeStore {
  /** @returns the row before the change */
  async function access(run: string, change?: (row: NoticeRow) => Partial<NoticeRow>): Promise<NoticeRow> {
    const workspace = await backend.workspaceOf(run);
    if (workspace === undefined) return EMPTY;
    return transact(workspace, async (documents) => {
      const row = (await documents.get<NoticeRow>(`${FOLDER}/${run}`)) ?? EMPTY;
      if (change !== undefined)
        await documents.put(`${FOLDER}/${run}`, { ...row, ...change(row), at: now().toISOString() });
      return row;
    });
  }
  return {
    async put(notice) {
      await backend.bindRun(notice.run, notice.workspace);
      await access(notice.run, () => ({ notice }));
    },
    get: async (run) => (await access(run)).notice,
    async record(run, attempt) {
      await access(run, ({ attempts, leftOut }) => ({
        attempts: [...attempts, attempt].slice(-KEPT_ATTEMPTS),
        leftOut: leftOut + Number(attempts.length >= KEPT_ATTEMPTS),
      }));
    },
    async log(run) {
      const { attempts, leftOut } = await access(run);
      return { attempts, leftOut };
    },
  };
}

/** @param before Unix milliseconds */
export async function sweepNotices(documents: WorkspaceDocuments, before: number): Promise<void> {
  for (const key of await documents.keys(FOLDER))
    if (Date.parse((await documents.get<NoticeRow>(key))?.at ?? '') < before) await documents.delete(key);
}
