/** Sends one log stream to the state server. Secrets are redacted before the text leaves the host (T5.5). */
import { MAX_LOG_LINE_BYTES } from '../../../api/terraform/bounds.js';
import { redactLogLine } from '../../../api/terraform/json/redact.js';
import type { StreamPart } from '../../../api/terraform/operation/operation.js';
import type { Redactor } from '../../../api/core/redact.js';
import { createLineReader } from './line-reader.js';

/** Yields a stream in parts. */
export interface LogSender {
  /**
   * Returns the next part, at most `maxBytes` long, or undefined if there is nothing new. A part is returned again
   * until it is confirmed.
   */
  part(maxBytes: number, isOver: boolean): Promise<StreamPart | undefined>;
  /** Confirms that the server has this many bytes. */
  confirm(bytes: number): Promise<void>;
  close(): Promise<void>;
}

/** Creates a sender for a growing file. Offsets refer to the redacted stream, which is fully determined by the file. */
export function createLogSender(path: string, redact: Redactor): LogSender {
  let reader = createLineReader(path, MAX_LOG_LINE_BYTES);
  /** The bytes that the server has not confirmed yet. */
  let unconfirmed = Buffer.alloc(0);
  /** The stream offset of the first unconfirmed byte. */
  let offset = 0;

  async function fill(maxBytes: number, isOver: boolean): Promise<boolean> {
    const lines = await reader.next(maxBytes, isOver);
    if (lines.length === 0) return false;
    unconfirmed = Buffer.concat([
      unconfirmed,
      ...lines.map((line) => Buffer.from(redactLogLine(line, redact))),
    ]);
    return true;
  }

  return {
    async part(maxBytes, isOver) {
      if (unconfirmed.length < maxBytes) await fill(maxBytes - unconfirmed.length, isOver);
      if (unconfirmed.length === 0) return undefined;
      return { offset, text: truncateUtf8(unconfirmed, maxBytes).toString('utf8') };
    },
    async confirm(bytes) {
      if (bytes < offset) {
        // The server has lost data, so restart the stream.
        await reader.close();
        reader = createLineReader(path, MAX_LOG_LINE_BYTES);
        unconfirmed = Buffer.alloc(0);
        offset = 0;
      }
      // The server can have more than this sender sent if another runner used this folder. Skip those bytes.
      while (bytes > offset + unconfirmed.length) {
        offset += unconfirmed.length;
        unconfirmed = Buffer.alloc(0);
        if (!(await fill(1 << 20, false))) return;
      }
      unconfirmed = unconfirmed.subarray(bytes - offset);
      offset = bytes;
    },
    close: () => reader.close(),
  };
}

/** Truncates UTF-8 bytes at a character boundary. */
function truncateUtf8(bytes: Buffer, max: number): Buffer {
  if (bytes.length <= max) return bytes;
  let end = max;
  // Bytes of the form 10xxxxxx are continuation bytes.
  while (end > 0 && (bytes[end]! & 0xc0) === 0x80) end -= 1;
  return bytes.subarray(0, end);
}
