/** Keeps the end of a log of any size as plain lines. */
import { StringDecoder } from 'node:string_decoder';
import { stripVTControlCharacters } from 'node:util';
import { cutText, withoutControls } from '../../../../api/core/text.js';
import type { JobLogGap } from '../../protocol.js';

export const MAX_LOG_LINES = 1000;
/** The kubelet stops after this many bytes. A runtime splits lines at 16 KiB, so the last lines normally fit. */
export const MAX_LOG_BYTES = 32 * 1024 * 1024;
const MAX_LINE_CHARACTERS = 2000;

export async function readLogTail(
  body: AsyncIterable<Buffer>,
): Promise<{ lines: string[]; gaps: JobLogGap[] }> {
  const decoder = new StringDecoder();
  const gaps = new Set<JobLogGap>();
  const lines: string[] = [];
  const push = (line: string): void => {
    const cut = cutText(line, MAX_LINE_CHARACTERS, '…');
    if (cut !== line) gaps.add('LinesCut');
    if (lines.push(cut) <= MAX_LOG_LINES) return;
    lines.shift();
    gaps.add('StartOmitted');
  };
  let [open, bytes] = ['', 0];
  for await (const chunk of body) {
    bytes += chunk.length;
    const parts = (open + decoder.write(chunk)).split('\n');
    // One character more than a line may have, in two code units each, proves that it was cut.
    open = (parts.pop() ?? '').slice(0, 2 * (MAX_LINE_CHARACTERS + 1));
    parts.forEach(push);
    if (bytes >= MAX_LOG_BYTES) {
      gaps.add('EndOmitted');
      break;
    }
  }
  if (open !== '') push(open);
  // A progress bar redraws its line after a carriage return.
  const toText = (line: string): string =>
    withoutControls(stripVTControlCharacters(line).replaceAll(/\r(?!$)/g, ' '));
  return { lines: lines.map(toText), gaps: [...gaps] };
}
