/** Reads the state outputs that are safe to publish (T5.5): not sensitive, free of secret values, and short. */
import { createReadStream } from 'node:fs';
import { mkdtemp, open, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createSecretRedactor } from '../../api/core/redact.js';
import { createJsonPathReader } from '../../api/terraform/json-paths.js';
import type { ByteRange } from '../../api/terraform/state.js';
import { collectSecretValues } from '../../api/terraform/variables.js';
import type { IacServer } from './iac-server.js';

/** Total size of names and values. */
const MAX_PUBLIC_BYTES = 1024;

interface FoundOutput {
  value?: ByteRange;
  isSensitive: boolean;
}

/**
 * Returns the outputs of the latest final state, as JSON values keyed by name. An output that contains the value of a
 * secret variable is omitted, even if the configuration does not mark it as sensitive.
 */
export const readPublicOutputs = (
  server: IacServer,
  operation: string,
): Promise<Record<string, string> | undefined> =>
  withStateFile(server, operation, async (file) => {
    const secrets = createSecretRedactor();
    for (const text of collectSecretValues(await server.variables(operation))) secrets.add(text);
    const isSecret = (text: string): boolean =>
      extractStrings(text).some((each) => secrets.redact(each) !== each);
    return readOutputsFromState(file, isSecret);
  });

/**
 * Downloads the latest final state, if there is one, to a private temporary file that exists only while `read` runs.
 */
export async function withStateFile<T>(
  server: Pick<IacServer, 'fetchState'>,
  operation: string,
  read: (file: string) => Promise<T>,
): Promise<T | undefined> {
  const folder = await mkdtemp(join(tmpdir(), 'drover-state-'));
  const file = join(folder, 'state.json');
  try {
    return (await server.fetchState(operation, file)) ? await read(file) : undefined;
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/** Returns the JSON text itself, plus every decoded key and string in it. */
function extractStrings(json: string): string[] {
  const found = [json];
  JSON.parse(json, (key, value: unknown) => {
    found.push(key);
    if (typeof value === 'string') found.push(value);
    return value;
  });
  return found;
}

/** Reads the publishable outputs of a state file in file order, skipping those that exceed the size limit. */
export async function readOutputsFromState(
  file: string,
  isSecret: (json: string) => boolean,
): Promise<Record<string, string>> {
  const found = await findOutputs(file);
  const handle = await open(file, 'r');
  try {
    const shown: Record<string, string> = {};
    let left = MAX_PUBLIC_BYTES;
    for (const [name, { value, isSensitive }] of found) {
      if (value === undefined || isSensitive) continue;
      const bytes = value.end - value.start;
      const needed = Buffer.byteLength(name) + bytes;
      if (needed > left) continue;
      const text = Buffer.alloc(bytes);
      await handle.read(text, 0, bytes, value.start);
      const json = text.toString('utf8');
      if (isSecret(json)) continue;
      shown[name] = json;
      left -= needed;
    }
    return shown;
  } finally {
    await handle.close();
  }
}

async function findOutputs(file: string): Promise<Map<string, FoundOutput>> {
  const found = new Map<string, FoundOutput>();
  const outputNamed = (name: string): FoundOutput => {
    const output = found.get(name) ?? { isSensitive: false };
    found.set(name, output);
    return output;
  };
  const reader = createJsonPathReader(
    { value: ['outputs', '{}', 'value'], sensitive: ['outputs', '{}', 'sensitive'] },
    ({ name, at, start, end, text }) => {
      const output = outputNamed(String(at[0]));
      // If the key appears twice, the output is sensitive when either value marks it so.
      if (name === 'sensitive') output.isSensitive ||= text !== 'false';
      else output.value = { start, end };
    },
  );
  for await (const chunk of createReadStream(file, { highWaterMark: 1 << 18 })) {
    if (!reader.push(chunk as Buffer)) break;
  }
  // An invalid or truncated document yields no outputs.
  return reader.end() === undefined ? found : new Map();
}
