/**
 * Reads a growing file line by line. The same bytes always yield the same text, so a read can restart from the
 * beginning.
 */
import { open } from 'node:fs/promises';
import type { FileHandle } from 'node:fs/promises';
import { ignoreEnoent } from '../../../runtime/missing-file.js';

/** Each read continues where the previous one stopped. */
export interface LineReader {
  /**
   * Returns the next complete lines, including their line breaks: about `maxBytes` in total and at least one line, or
   * none if no more are available yet.
   *
   * @param isOver the file has stopped growing, so trailing text without a line break counts as a line
   */
  next(maxBytes: number, isOver: boolean): Promise<string[]>;
  close(): Promise<void>;
}

const CHUNK = 64 * 1024;
const NEWLINE = 0x0a;

/**
 * Creates a reader that starts at the beginning of a file. The file does not have to exist yet.
 *
 * @param maxLine the maximum line length in bytes. A longer line is truncated, with a note of its full length.
 */
export function createLineReader(path: string, maxLine: number): LineReader {
  let file: FileHandle | undefined;
  let offset = 0;
  /** The bytes read so far of the incomplete line, at most `maxLine`. */
  let parts: Buffer[] = [];
  let kept = 0;
  let length = 0;

  const take = (piece: Buffer): void => {
    length += piece.length;
    const bytesToKeep = Math.min(piece.length, maxLine - kept);
    if (bytesToKeep <= 0) return;
    // Copy the bytes, because the buffer is reused.
    parts.push(Buffer.from(piece.subarray(0, bytesToKeep)));
    kept += bytesToKeep;
  };
  const finish = (): string => {
    const text = Buffer.concat(parts).toString('utf8');
    const note = length > kept ? `… (truncated: the line has ${length} bytes)` : '';
    parts = [];
    kept = 0;
    length = 0;
    return text + note;
  };

  return {
    async next(maxBytes, isOver) {
      file ??= await open(path, 'r').catch(ignoreEnoent);
      if (file === undefined) return [];
      const lines: string[] = [];
      const buffer = Buffer.allocUnsafe(CHUNK);
      for (let given = 0; given < maxBytes || lines.length === 0;) {
        const { bytesRead } = await file.read(buffer, 0, CHUNK, offset);
        if (bytesRead === 0) {
          if (isOver && length > 0) lines.push(finish());
          break;
        }
        offset += bytesRead;
        given += bytesRead;
        let from = 0;
        for (
          let at = buffer.indexOf(NEWLINE);
          at >= 0 && at < bytesRead;
          at = buffer.indexOf(NEWLINE, from)
        ) {
          take(buffer.subarray(from, at));
          lines.push(`${finish()}\n`);
          from = at + 1;
        }
        take(buffer.subarray(from, bytesRead));
      }
      return lines;
    },
    async close() {
      await file?.close();
    },
  };
}
