/** Outputs of a state that everybody may see (T5.5): not sensitive, without anything that was secret to the engine, and short. */
import { createReadStream } from 'node:fs';
import { mkdtemp, open, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { secretsOf } from '../../api/core/redact.js';
import { createPlaceReader } from '../../api/terraform/json-paths.js';
import type { ByteRange } from '../../api/terraform/state.js';
import { secretTexts } from '../../api/terraform/variables.js';
import type { IacServer } from './iac-server.js';

/** Of names and values together. */
const MAX_SHOWN_BYTES = 1024;

interface FoundOutput {
  value?: ByteRange;
  isSensitive: boolean;
}

/**
 * Outputs of the newest final state, as JSON by their names. One in which the value of a secret variable stands is left out,
 * whatever its configuration says of it.
 */
export const shownOutputs = (
  server: IacServer,
  operation: string,
): Promise<Record<string, string> | undefined> =>
  readingState(server, operation, async (file) => {
    const secrets = secretsOf();
    for (const text of secretTexts(await server.variables(operation))) secrets.add(text);
    const isSecret = (text: string): boolean => texts(text).some((each) => secrets.redact(each) !== each);
    return outputsIn(file, isSecret);
  });

/** Reads the newest final state, where there is one. It is on the disk for that time only, for nobody else to read. */
export async function readingState<T>(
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

/** A value as it stands in JSON, and the texts in it as they are. */
function texts(json: string): string[] {
  const found = [json];
  JSON.parse(json, (key, value: unknown) => {
    found.push(key);
    if (typeof value === 'string') found.push(value);
    return value;
  });
  return found;
}

/** Reads the outputs of a state that are shown: those that fit, in the order in which they stand. */
export async function outputsIn(
  file: string,
  isSecret: (json: string) => boolean,
): Promise<Record<string, string>> {
  const found = await findOutputs(file);
  const handle = await open(file, 'r');
  try {
    const shown: Record<string, string> = {};
    let left = MAX_SHOWN_BYTES;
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
  const of = (name: string): FoundOutput => {
    const output = found.get(name) ?? { isSensitive: false };
    found.set(name, output);
    return output;
  };
  const reader = createPlaceReader(
    { value: ['outputs', '{}', 'value'], sensitive: ['outputs', '{}', 'sensitive'] },
    ({ name, at, start, end, text }) => {
      const output = of(String(at[0]));
      // Said twice, it counts where one of both says so.
      if (name === 'sensitive') output.isSensitive ||= text !== 'false';
      else output.value = { start, end };
    },
  );
  for await (const chunk of createReadStream(file, { highWaterMark: 1 << 18 })) {
    if (!reader.push(chunk as Buffer)) break;
  }
  // What is no JSON to its end shows nothing.
  return reader.end() === undefined ? found : new Map();
}
