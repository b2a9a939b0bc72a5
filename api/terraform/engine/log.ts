/** Reads the logs of a run's operations incrementally, and parses the engine's lines. */
import { isObject, parseJson, textOf } from '../../core/json.js';
import { OPERATIONS_PATH } from '../operation/operation.js';
import { LOG_STREAMS, operationId, type LogStream } from '../operation/terms.js';

/** Lines from one stream of one operation. */
export interface LogPart {
  /** For example `plan-1` or `apply`. */
  operation: string;
  stream: LogStream;
  lines: string[];
}

/** The maximum number of plans per run (T7.4). */
const MAX_PLANS = 3;

/** The operations that a run can have, in order. */
export const OPERATION_NAMES = [
  ...Array.from({ length: MAX_PLANS }, (_, index) => `plan-${index + 1}`),
  'apply',
] as const;

/**
 * Creates a log reader for the run with the given uid. Each read continues where the previous one ended.
 *
 * @param get requests a path from drover-server, and returns undefined for the status 404
 */
export function createLogReader(
  get: (path: string) => Promise<Buffer | undefined>,
  run: string,
  operations: readonly string[] = OPERATION_NAMES,
): { read: (isEnd: boolean) => Promise<LogPart[]> } {
  const tails = new Map<string, { offset: number; rest: Buffer }>();

  async function readStream(
    operation: string,
    stream: LogStream,
    isEnd: boolean,
  ): Promise<LogPart | undefined> {
    const [, n] = /^plan-(\d+)$/.exec(operation) ?? [];
    const id = operationId(run, n === undefined ? { kind: 'apply' } : { kind: 'plan', n: Number(n) });
    const key = `${operation}/${stream}`;
    const { offset, rest } = tails.get(key) ?? { offset: 0, rest: Buffer.alloc(0) };
    const bytes = await get(`${OPERATIONS_PATH}/${id}/log/${stream}?offset=${offset}`);
    if (bytes === undefined) return undefined;
    const all = Buffer.concat([rest, bytes]);
    // The log may currently end in the middle of a line or a character.
    const end = isEnd ? all.length : all.lastIndexOf(0x0a) + 1;
    tails.set(key, { offset: offset + bytes.length, rest: all.subarray(end) });
    const text = all.subarray(0, end).toString('utf8');
    return { operation, stream, lines: text === '' ? [] : text.replace(/\n$/, '').split('\n') };
  }

  return {
    async read(isEnd) {
      const parts: LogPart[] = [];
      for (const operation of operations) {
        const found = await Promise.all(LOG_STREAMS.map((stream) => readStream(operation, stream, isEnd)));
        // If this plan is missing there is no later plan, but there may still be an apply.
        parts.push(...found.filter((part) => part !== undefined));
      }
      return parts;
    },
  };
}

/** All text is the engine's, and may contain control characters. */
export interface EngineLine {
  level: 'info' | 'warning' | 'error';
  summary: string;
  /** The file and line of a diagnostic. */
  location?: string | undefined;
  detail?: string | undefined;
}

/** Parses a line of JSON or plain output. Returns undefined if it has nothing to show. */
export function parseEngineLine(line: string): EngineLine | undefined {
  const value = line.startsWith('{') ? parseJson(line) : undefined;
  if (!isObject(value)) return line.trim() === '' ? undefined : { level: 'info', summary: line };
  const message = textOf(value['@message']);
  if (value.type === 'version') return undefined;
  if (!isObject(value.diagnostic)) return message === '' ? undefined : { level: 'info', summary: message };
  const { severity, summary, detail, range } = value.diagnostic;
  return {
    level: severity === 'error' ? 'error' : 'warning',
    summary: `${textOf(severity)}: ${textOf(summary)}`,
    location: isObject(range) ? formatSourceLocation(range) : undefined,
    detail: textOf(detail) || undefined,
  };
}

function formatSourceLocation({ filename, start }: Record<string, unknown>): string {
  const line = isObject(start) && typeof start.line === 'number' ? `:${start.line}` : '';
  return `${textOf(filename)}${line}`;
}
