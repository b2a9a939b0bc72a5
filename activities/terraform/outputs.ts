/** Reads the state outputs and resource IDs that are safe to publish (T5.5): not sensitive, free of secret values, and short. */
import { createReadStream } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { shortenAddress, type WithheldOutput } from '../../api/terraform/plans/facts.js';
import type { StateOutput } from '../../api/terraform/review.js';
import { MAX_WITHHELD_OUTPUTS } from '../../api/terraform/schema/review.js';
import { MAX_OUTPUT_BYTES } from '../../api/terraform/schema/run.js';
import { readOutputSecrets, readStateOutputs } from '../../api/terraform/state/outputs.js';
import type { OperationEndUpdate } from '../../workflows/terraform/contract/activities.js';
import type { IacServer } from './iac-server.js';
import { createSecretRedactor, REDACTED } from '../../api/core/redact.js';
import type { ResourceMove } from '../../api/terraform/operation/result.js';
import { collectMaskedTexts } from '../../api/terraform/sensitive-values.js';
import { listSensitiveTexts, readStateResources } from '../../api/terraform/state/resources.js';

/** The ID of such a resource is its value, which is often a password or a key. */
const RANDOM_VALUE = /(^|\.)random_\w+\./;

type PublicOutputs = Pick<OperationEndUpdate, 'outputs' | 'withheldOutputs' | 'resourceIds'>;

/** Returns the outputs of the latest final state, as JSON values keyed by name, and those that are withheld. */
export const readPublicOutputs = (
  server: IacServer,
  operation: string,
  moves: readonly ResourceMove[] = [],
): Promise<PublicOutputs | undefined> =>
  withStateFile(server, operation, async (file) => {
    const variables = await server.variables(operation);
    const read = (): AsyncIterable<Uint8Array> => createReadStream(file, { highWaterMark: 1 << 18 });
    const outputs = await readStateOutputs(read(), variables);
    if (!moves.some(({ id }) => id)) return fitOutputs(outputs);
    const hidden = outputs.some((output) => 'withheld' in output) ? await readOutputSecrets(read()) : [];
    const attributes = new Set<string>();
    await readStateResources(
      read(),
      (resource) => listSensitiveTexts(resource).forEach((text) => attributes.add(text)),
      { withData: true },
    );
    const shown = moves.filter(({ address, id = '' }) => !RANDOM_VALUE.test(address) && !attributes.has(id));
    const resourceIds = maskResourceIds(shown, [...collectMaskedTexts(variables), ...hidden]);
    return { ...fitOutputs(outputs), ...(Object.keys(resourceIds).length > 0 && { resourceIds }) };
  });

/** An ID may be a part of a secret. A replacement has the ID of its new object. */
function maskResourceIds(moves: readonly ResourceMove[], secrets: readonly string[]): Record<string, string> {
  const { add, redact } = createSecretRedactor();
  for (const secret of secrets) add(secret);
  const mask = (id: string): string =>
    secrets.some((secret) => secret.includes(id)) ? REDACTED : shortenAddress(redact(id));
  return Object.fromEntries(
    moves
      .toSorted((one, other) => Number(one.action === 'create') - Number(other.action === 'create'))
      .flatMap(({ address, id }) => (id ? [[shortenAddress(address), mask(id)]] : [])),
  );
}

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
