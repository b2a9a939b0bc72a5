import { join } from 'node:path';
import type { DataConverter } from '@temporalio/common';
import { chainCodecs, compressingConverter, createCompressionCodec } from '../compression.js';
import { packageRoot } from '../package-root.js';
import { createDirectoryKeySource } from './key-folder.js';
import { openKeyring } from './keyring.js';
import { createEncryptionCodec } from './payload-codec.js';
import type { KeySource } from './keyring.js';

/** The built failure converter module, which the components and the encrypted workflow bundle load. */
export const FAILURE_CONVERTER_PATH = join(
  packageRoot(),
  ...['dist', 'runtime', 'encryption', 'failure-converter.js'],
);

/** Whether the converter encrypts payloads. */
export const isEncrypted = (converter: DataConverter): boolean =>
  converter.failureConverterPath !== undefined;

/**
 * Creates an installation's data converter. A single codec compresses large payloads and, if keys are configured,
 * encrypts all payloads.
 *
 * @param options.keys a key directory or key source; if undefined, payloads are not encrypted
 * @throws KeyringError if the keys are unusable; it never falls back to plaintext
 */
export async function createDataConverter(options: {
  keys: string | KeySource | undefined;
  onFault: (error: unknown) => void;
}): Promise<DataConverter> {
  const { keys, onFault } = options;
  if (keys === undefined) return compressingConverter();
  const keyring = await openKeyring({
    source: typeof keys === 'string' ? createDirectoryKeySource(keys) : keys,
    onFault,
  });
  return {
    payloadCodecs: [chainCodecs(createCompressionCodec(), createEncryptionCodec(keyring))],
    failureConverterPath: FAILURE_CONVERTER_PATH,
  };
}
