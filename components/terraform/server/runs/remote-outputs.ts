/** Serves another workspace's outputs to a run whose pin allows it (T9.4). */
import { createHash } from 'node:crypto';
import { MAX_OUTPUTS_BYTES } from '../../../../api/terraform/bounds.js';
import type { RunPin } from '../../../../api/terraform/run-pin.js';
import { collectSecretValues } from '../../../../api/terraform/sensitive-values.js';
import type { StateStore } from '../../store/state-store.js';
import { RequestRefused } from '../http/refusal.js';
import type { RouteResponse } from '../http/route.js';
import { areSecretsUnknown, readSecretLists } from '../review/secrets.js';
import { scanStoredState } from '../state-reading.js';
import { readOutputTexts } from '../../../../api/terraform/state/outputs.js';

/**
 * Returns the outputs object of the source workspace's latest final state. It is extracted as a byte range, so no other
 * part of the state leaves the server.
 *
 * @throws RequestRefused `Forbidden` if the pin names no such source that shares its outputs, `NotStored` if the source
 *   has no state
 */
export async function readRemoteOutputs(
  { versions }: Pick<StateStore, 'versions'>,
  pin: Pick<RunPin, 'run' | 'specs'>,
  dataName: string,
): Promise<RouteResponse> {
  const source = requireSource(pin, dataName);
  const newest = await versions.newest(source);
  if (newest === undefined)
    throw new RequestRefused('NotStored', `the workspace of ${dataName} has no state`);
  const { outputs } = await scanStoredState(versions.read(source, newest));
  const bytes =
    outputs === undefined
      ? Buffer.from('{}')
      : await readRange(versions.read(source, newest), outputs, MAX_OUTPUTS_BYTES);
  const digest = createHash('sha256').update(bytes).digest('hex');
  return { kind: 'bytes', source: once(bytes), digest, bytes: bytes.length, type: 'application/json' };
}

/** Only the worker learns all of them. It passes on those that the outputs contain. */
export async function readRemoteSecrets(store: StateStore, pin: RunPin, dataName: string): Promise<string[]> {
  const source = requireSource(pin, dataName);
  const newest = (await areSecretsUnknown(store, source)) ? await store.versions.newest(source) : undefined;
  return newest === undefined
    ? collectSecretValues(await readSecretLists(store, source))
    : readOutputTexts(store.versions.read(source, newest));
}

function requireSource({ run, specs }: Pick<RunPin, 'run' | 'specs'>, dataName: string): string {
  const source = specs?.remoteData.find((each) => each.dataName === dataName)?.workspace;
  if (source === undefined)
    throw new RequestRefused(
      'Forbidden',
      `the pin of run ${run} has no remote outputs named ${JSON.stringify(dataName)}`,
    );
  return source;
}

/** Reads the bytes from `start` up to `end`. @throws RequestRefused `TooLarge` */
async function readRange(
  source: AsyncIterable<Uint8Array>,
  { start, end }: { start: number; end: number },
  maxBytes: number,
): Promise<Buffer> {
  if (end - start > maxBytes)
    throw new RequestRefused('TooLarge', `the outputs have ${end - start} bytes; the limit is ${maxBytes}`);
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
