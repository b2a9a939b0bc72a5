/**
 * Stores the records of a workspace as files. A transaction with one write commits by a rename. A transaction with
 * several first commits a journal, also by a rename, and then applies it. A journal left by a crash is replayed before
 * the next transaction.
 */
import { mkdir, open, readFile, readdir, rename, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { PRIVATE_FILE, syncFolder, writeDurably } from '../../../../runtime/terraform/durable-files.js';
import type { BackendRecords } from '../backend.js';

/** `null` marks a deletion. */
type Writes = Map<string, Buffer | null>;

const JOURNAL = 'journal';
const DRAFT = /\.draft$/;

/** Runs transactions on the records in a folder. The caller must serialize them. */
export function createRecordFolder(folder: string): {
  transact<T>(work: (records: BackendRecords) => Promise<T>, soft: boolean): Promise<T>;
} {
  const journal = join(folder, JOURNAL);
  const records = join(folder, 'records');
  const pathOf = (key: string): string => join(records, `${key}.rec`);
  let mayHaveJournal = true;

  async function applyWrites(writes: Writes, soft: boolean): Promise<void> {
    const touched = new Set<string>();
    for (const [key, value] of writes) {
      const path = pathOf(key);
      if (!soft) touched.add(dirname(path));
      if (value === null) await rm(path, { force: true });
      else await write(path, value, soft);
    }
    for (const each of touched) await syncFolder(each).catch(ignoreMissingFile);
  }

  async function commit(writes: Writes, soft: boolean): Promise<void> {
    if (writes.size === 0) return;
    // Soft writes are applied in the order they were made, and their readers tolerate a partial result.
    if (writes.size === 1 || soft) return applyWrites(writes, soft);
    await createDurableFolder(folder);
    const text = JSON.stringify([...writes].map(([key, value]) => [key, value?.toString('base64') ?? null]));
    mayHaveJournal = true;
    await writeDurably(journal, text);
    await applyWrites(writes, false);
    await removeJournal();
  }

  /** The removal must be durable before any later write, because a journal that reappeared would undo that write. */
  async function removeJournal(): Promise<void> {
    await rm(journal, { force: true });
    await syncFolder(folder);
    mayHaveJournal = false;
  }

  async function recover(): Promise<void> {
    if (!mayHaveJournal) return;
    const text = await readFile(journal, 'utf8').catch(ignoreMissingFile);
    mayHaveJournal = text !== undefined;
    if (text === undefined) return;
    await applyWrites(parseJournal(text), false);
    await removeJournal();
  }

  return {
    async transact(work, soft) {
      await recover();
      const writes: Writes = new Map();
      const get: BackendRecords['get'] = async (key) => {
        const written = writes.get(key);
        if (written !== undefined) return written ?? undefined;
        return readFile(pathOf(key)).catch(ignoreMissingFile);
      };
      const keys: BackendRecords['keys'] = async (under) =>
        mergeKeys(await listFiles(join(records, under)), under, writes);
      const result = await work({
        get,
        keys,
        async entries(under) {
          const values = await Promise.all(
            (await keys(under)).map(async (key) => ({ key, value: await get(key) })),
          );
          return values.flatMap(({ key, value }) => (value === undefined ? [] : [{ key, value }]));
        },
        put: (key, value) => Promise.resolve(void writes.set(key, value)),
        delete: (key) => Promise.resolve(void writes.set(key, null)),
      });
      await commit(writes, soft);
      return result;
    },
  };
}

function parseJournal(text: string): Writes {
  const entries = JSON.parse(text) as [string, string | null][];
  return new Map(entries.map(([key, value]) => [key, value === null ? null : Buffer.from(value, 'base64')]));
}

async function write(path: string, value: Buffer, soft: boolean): Promise<void> {
  await createDurableFolder(dirname(path), soft);
  const draft = `${path}.draft`;
  const file = await open(draft, 'w', PRIVATE_FILE);
  try {
    await file.writeFile(value);
    if (!soft) await file.sync();
  } finally {
    await file.close();
  }
  await rename(draft, path);
  if (!soft) await syncFolder(dirname(path));
}

/** Creates a folder and makes its directory entry durable. */
export async function createDurableFolder(path: string, soft = false): Promise<void> {
  const made = await mkdir(path, { recursive: true, mode: 0o700 });
  if (made === undefined || soft) return;
  for (let at = path; at.length >= made.length; at = dirname(at)) await syncFolder(dirname(at));
}

async function listFiles(folder: string): Promise<string[]> {
  const entries = await readdir(folder, { withFileTypes: true, recursive: true }).catch(ignoreMissingFile);
  return (entries ?? [])
    .filter((entry) => entry.isFile() && !DRAFT.test(entry.name))
    .map(({ parentPath, name }) => join(parentPath, name).slice(folder.length + 1));
}

function mergeKeys(names: string[], under: string, writes: Writes): string[] {
  const keys = new Set(names.map((name) => `${under}/${name.slice(0, -'.rec'.length)}`));
  for (const [key, value] of writes) {
    if (!key.startsWith(`${under}/`)) continue;
    if (value === null) keys.delete(key);
    else keys.add(key);
  }
  return [...keys].sort();
}

/** Turns a "not found" error into undefined, and rethrows any other. */
export function ignoreMissingFile(error: unknown): undefined {
  if (['ENOENT', 'ENOTDIR'].includes((error as NodeJS.ErrnoException).code ?? '')) return undefined;
  throw error;
}
