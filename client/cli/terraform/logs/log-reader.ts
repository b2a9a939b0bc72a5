/** Reads the logs of a run's operations incrementally, continuing where the previous read ended. */
import { OPERATIONS_PATH } from '../../../../api/terraform/operation.js';
import { LOG_STREAMS, operationId, type LogStream } from '../../../../api/terraform/operation-terms.js';
import { requireServerSuccess, type TfServerClient } from '../server/client.js';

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

/** Creates a log reader for the run with the given uid. */
export function createLogReader(
  client: Pick<TfServerClient, 'request'>,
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
    const response = await client.request('GET', `${OPERATIONS_PATH}/${id}/log/${stream}?offset=${offset}`);
    if (response.status === 404) return undefined;
    const { bytes } = requireServerSuccess(response);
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
