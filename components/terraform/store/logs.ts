/**
 * Stores an operation's log in pieces. For a long log, half of the size limit goes to its beginning and half to its end
 * (T1.6). The middle is dropped, and readers see a note about the gap.
 */
import type { WorkspaceDocuments } from './documents.js';

/** New text of a stream, starting at byte `offset`. */
export interface LogPart {
  offset: number;
  text: string;
}

/** A new piece starts once the current one reaches this many bytes. */
const PIECE_BYTES = 64 * 1024;
const DIGITS = 15;

/** Runs `work` in a transaction. */
type InTransaction = <T>(work: (documents: WorkspaceDocuments) => Promise<T>) => Promise<T>;

/**
 * Appends the bytes of a part that are not stored yet.
 *
 * @param options.stored the stream's length so far
 * @param options.maxBytes the size limit, half for the beginning and half for the end
 * @returns the stream's new length. A part that would leave a gap is not stored.
 */
export async function appendLog(
  documents: WorkspaceDocuments,
  log: string,
  part: LogPart | undefined,
  { stored, maxBytes }: { stored: number; maxBytes: number },
): Promise<number> {
  if (stored === 0 && part?.offset === 0) await deleteLog(documents, log);
  if (part === undefined || part.offset > stored) return stored;
  const fresh = Buffer.from(part.text).subarray(stored - part.offset);
  if (fresh.length === 0) return stored;
  const keys = await documents.keys(folderOf(log));
  const last = keys.at(-1);
  const piece = last === undefined ? undefined : await documents.getBytes(last);
  const isOpen =
    last !== undefined &&
    piece !== undefined &&
    piece.length < PIECE_BYTES &&
    startOf(last) + piece.length === stored;
  if (isOpen) await documents.putBytes(last, Buffer.concat([piece, fresh]));
  else await documents.putBytes(keyOf(log, stored), fresh);
  const end = stored + fresh.length;
  await dropMiddle(documents, keys, { end, half: maxBytes / 2 });
  return end;
}

/** Removes the pieces between the retained beginning and end. */
async function dropMiddle(
  documents: WorkspaceDocuments,
  keys: readonly string[],
  { end, half }: { end: number; half: number },
): Promise<void> {
  for (const [index, key] of keys.entries()) {
    const next = keys[index + 1];
    if (next === undefined || startOf(next) > end - half) return;
    if (startOf(key) >= half) await documents.delete(key);
  }
}

/** Deletes a stream that is restarting because some of it was lost. */
async function deleteLog(documents: WorkspaceDocuments, log: string): Promise<void> {
  for (const key of await documents.keys(folderOf(log))) await documents.delete(key);
}

/** Streams a log from an offset, with a marker line where bytes were dropped. */
export async function* readLog(within: InTransaction, log: string, offset: number): AsyncIterable<Buffer> {
  const keys = await within((documents) => documents.keys(folderOf(log)));
  let at = offset;
  for (const key of keys) {
    const start = startOf(key);
    const piece = await within((documents) => documents.getBytes(key));
    if (piece === undefined || start + piece.length <= at) continue;
    if (start > at) yield Buffer.from(`\n... ${start - at} bytes omitted ...\n`);
    yield start < at ? piece.subarray(at - start) : piece;
    at = start + piece.length;
  }
}

const folderOf = (log: string): string => `log/${log}`;
const keyOf = (log: string, start: number): string =>
  `${folderOf(log)}/${String(start).padStart(DIGITS, '0')}`;
const startOf = (key: string): number => Number(key.slice(-DIGITS));
