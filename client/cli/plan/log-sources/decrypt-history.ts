import type { LoadedDataConverter } from '@temporalio/common';
import { defaultPayloadConverter, type Payload } from '@temporalio/common';

/**
 * Decrypts the payloads of a history in place. Payloads for which the CLI has no key stay encrypted, so the rest of the
 * log can still be shown. Failure messages are restored from their encoded attributes.
 */
export async function decryptHistory(history: object, converter: LoadedDataConverter): Promise<void> {
  if (converter.payloadCodecs.length === 0) return;
  const failures: EncodedFailure[] = [];
  const payloads: Payload[] = [];
  visit(history, (value) => {
    if (isPayload(value)) payloads.push(value);
    if (isEncodedFailure(value)) failures.push(value);
  });
  await Promise.all(
    payloads.map(async (payload) => {
      try {
        let decoded = [payload];
        for (const codec of [...converter.payloadCodecs].reverse()) decoded = await codec.decode(decoded);
        Object.assign(payload, { metadata: decoded[0]?.metadata, data: decoded[0]?.data });
      } catch {
        // The CLI has no key for this payload.
      }
    }),
  );
  for (const failure of failures) {
    try {
      const { message } = defaultPayloadConverter.fromPayload<{ message: string }>(failure.encodedAttributes);
      failure.message = message;
    } catch {
      // The payload is still encrypted.
    }
  }
}

interface EncodedFailure {
  message?: string | null;
  encodedAttributes: Payload;
}

function visit(value: unknown, visitor: (object: object) => void): void {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return;
  visitor(value);
  for (const inner of Object.values(value)) visit(inner, visitor);
}

const isPayload = (value: object): value is Payload =>
  'data' in value && 'metadata' in value && typeof value.metadata === 'object';

const isEncodedFailure = (value: object): value is EncodedFailure =>
  'encodedAttributes' in value &&
  typeof value.encodedAttributes === 'object' &&
  value.encodedAttributes !== null;
