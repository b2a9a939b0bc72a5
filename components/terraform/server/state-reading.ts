/** Validates a state while it is being stored, so that an incomplete state never reaches the store (T8.4, T8.5). */
import { createStateReader, type StateFacts, type StateReading } from '../../../api/terraform/state/state.js';
import type { ContentStore } from '../store/contents.js';
import type { NewState } from '../store/versions.js';
import { RequestRefused } from './http/refusal.js';

/**
 * Stores a state if it is complete.
 *
 * @param accept called with the state's digest; throws to reject it
 * @throws RequestRefused `NotWhole`
 */
export async function storeCompleteState(
  contents: ContentStore,
  workspace: string,
  source: AsyncIterable<Uint8Array>,
  accept?: (digest: string) => void,
): Promise<NewState> {
  let resourceCount = 0;
  let facts: StateFacts | undefined;
  const reader = createStateReader(() => {
    resourceCount += 1;
  });
  const read = async function* (): AsyncIterable<Uint8Array> {
    for await (const chunk of source) {
      // Keep reading after a parse error, so that the client finishes sending before it gets the response.
      reader.push(chunk);
      yield chunk;
    }
    const reading = reader.end();
    if (reading.kind !== 'whole')
      throw new RequestRefused('NotWhole', `the body is not a complete state: ${reading.problem}`);
    ({ facts } = reading);
  };
  const content = await contents.keep(workspace, read(), accept);
  return { content, facts: facts!, resourceCount };
}

/** Scans a stored state for its metadata and byte offsets. */
export async function scanStoredState(
  source: AsyncIterable<Uint8Array>,
): Promise<Extract<StateReading, { kind: 'whole' }>> {
  const reader = createStateReader();
  for await (const chunk of source) reader.push(chunk);
  const reading = reader.end();
  if (reading.kind !== 'whole') throw new Error(`a stored state is incomplete: ${reading.problem}`);
  return reading;
}

/** Replaces the digits of the serial in a state and leaves every other byte unchanged. */
export async function* replaceSerial(
  source: AsyncIterable<Uint8Array>,
  { start, end }: { start: number; end: number },
  serial: number,
): AsyncIterable<Uint8Array> {
  let at = 0;
  for await (const chunk of source) {
    const next = at + chunk.length;
    if (at < start) yield chunk.subarray(0, Math.min(chunk.length, start - at));
    if (at <= start && start < next) yield Buffer.from(String(serial));
    if (next > end) yield chunk.subarray(Math.max(0, end - at));
    at = next;
  }
}
