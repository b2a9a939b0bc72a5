/** Outputs of another workspace, for a run whose pin lets it see them (T9.4). */
import { createHash } from 'node:crypto';
import { MAX_OUTPUTS_BYTES } from '../../../../api/terraform/bounds.js';
import type { RunPin } from '../../../../api/terraform/run-pin.js';
import type { StateStore } from '../../store/state-store.js';
import { Refusal } from '../http/refusal.js';
import type { Answer } from '../http/route.js';
import { lookThrough } from '../state-reading.js';

/**
 * The object of outputs in the newest final state of the source, cut out byte by byte: nothing else of the state leaves the
 * server.
 *
 * @throws Refusal `Forbidden` where the pin names no such source that shares, `NotStored` where that has no state
 */
export async function remoteOutputs(
  { versions }: Pick<StateStore, 'versions'>,
  { run, specs }: Pick<RunPin, 'run' | 'specs'>,
  dataName: string,
): Promise<Answer> {
  const source = specs?.remoteData.find((each) => each.dataName === dataName)?.workspace;
  if (source === undefined)
    throw new Refusal('Forbidden', `run ${run} is pinned without outputs called ${JSON.stringify(dataName)}`);
  const newest = await versions.newest(source);
  if (newest === undefined) throw new Refusal('NotStored', `the workspace of ${dataName} has no state`);
  const { outputs } = await lookThrough(versions.read(source, newest));
  const bytes =
    outputs === undefined
      ? Buffer.from('{}')
      : await cut(versions.read(source, newest), outputs, MAX_OUTPUTS_BYTES);
  const digest = createHash('sha256').update(bytes).digest('hex');
  return { kind: 'bytes', source: once(bytes), digest, bytes: bytes.length, type: 'application/json' };
}

/** Bytes from a place up to another. @throws Refusal `TooLarge` */
async function cut(
  source: AsyncIterable<Uint8Array>,
  { start, end }: { start: number; end: number },
  maxBytes: number,
): Promise<Buffer> {
  if (end - start > maxBytes)
    throw new Refusal('TooLarge', `the outputs have ${end - start} bytes; allowed are ${maxBytes}`);
  const parts: Uint8Array[] = [];
  let at = 0;
  for await (const chunk of source) {
    const next = at + chunk.length;
    if (next > start) parts.push(chunk.subarray(Math.max(0, start - at), Math.min(chunk.length, end - at)));
    at = next;
    if (at >= end) break;
  }
  return Buffer.concat(parts);
}

async function* once(bytes: Buffer): AsyncIterable<Uint8Array> {
  yield await Promise.resolve(bytes);
}
