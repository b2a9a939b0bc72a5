/** Reads the state outputs that are safe to publish (T5.5): not sensitive, free of secret values, and short. */
import { createReadStream } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { shortenAddress, type WithheldOutput } from '../../api/terraform/plan-facts.js';
import type { StateOutput } from '../../api/terraform/review.js';
import { MAX_WITHHELD_OUTPUTS } from '../../api/terraform/schema/review.js';
import { MAX_OUTPUT_BYTES } from '../../api/terraform/schema/run.js';
import { readStateOutputs } from '../../api/terraform/state-outputs.js';
import type { OperationEndUpdate } from '../../workflows/terraform/contract-activities.js';
import type { IacServer } from './iac-server.js';

type PublicOutputs = Pick<OperationEndUpdate, 'outputs' | 'withheldOutputs'>;

/** Returns the outputs of the latest final state, as JSON values keyed by name, and those that are withheld. */
export const readPublicOutputs = (server: IacServer, operation: string): Promise<PublicOutputs | undefined> =>
  withStateFile(server, operation, async (file) => {
    const variables = await server.variables(operation);
    return fitOutputs(await readStateOutputs(createReadStream(file, { highWaterMark: 1 << 18 }), variables));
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

/** Keeps the values that fit the size limit, in order, and lists every other output as withheld. */
function fitOutputs(all: readonly StateOutput[]): PublicOutputs {
  const shown = new Map<string, string>();
  const withheld: WithheldOutput[] = [];
  let left = MAX_OUTPUT_BYTES;
  for (const output of all) {
    const needed = 'json' in output ? Buffer.byteLength(output.name + output.json) : 0;
    if ('json' in output && needed <= left) {
      shown.set(output.name, output.json);
      left -= needed;
    } else {
      withheld.push({
        name: shortenAddress(output.name),
        reason: 'json' in output ? 'TooLarge' : output.withheld,
      });
    }
  }
  return {
    outputs: Object.fromEntries(shown),
    ...(withheld.length > 0 && { withheldOutputs: withheld.slice(0, MAX_WITHHELD_OUTPUTS) }),
  };
}
