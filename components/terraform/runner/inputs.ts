/** Downloads the inputs of an operation into its folder (T8.1). */
import { readFile, rename } from 'node:fs/promises';
import { errorMessage } from '../../../api/core/errors.js';
import { secretTexts } from '../../../api/terraform/variables.js';
import type { ArtefactName, Variable } from '../../../api/terraform/operation-terms.js';
import type { Context } from './context.js';
import { Refused } from './refused.js';
import { untilAnswered } from './retry.js';
import { ServerRefused } from '../shared/server-requests.js';

/**
 * Downloads an artifact to a file. No file is created if the operation has no such artifact.
 *
 * @returns whether the artifact exists
 * @throws OperationRefused `FetchFailed`
 */
export async function fetchArtefact(context: Context, name: ArtefactName, path: string): Promise<boolean> {
  const { order, client } = context;
  const digest = order.operation.inputs[name];
  if (digest === undefined) return false;
  const part = `${path}.part`;
  const found = await fetching(context, `artifact ${name}`, () => client.fetchArtefact(name, part));
  if (found !== digest) {
    throw new Refused({
      reason: 'FetchFailed',
      message: `artifact ${name} was stored with digest ${found}, but the operation expects ${digest}`,
    });
  }
  await rename(part, path);
  return true;
}

/** Downloads the latest final state. @returns its digest, or undefined if there is no state */
export async function fetchState(context: Context, path: string): Promise<string | undefined> {
  const part = `${path}.part`;
  const digest = await fetching(context, 'the state', () => context.client.fetchState(part));
  if (digest !== undefined) await rename(part, path);
  return digest;
}

async function fetching<T>(
  { times, interruption }: Context,
  what: string,
  ask: () => Promise<T>,
): Promise<T> {
  try {
    return await untilAnswered(ask, {
      forMs: times.transfer,
      isOver: () => interruption.cause() !== undefined,
    });
  } catch (error) {
    const message = errorMessage(error);
    const refused = error instanceof ServerRefused ? `${error.reason}: ` : '';
    throw new Refused({ reason: 'FetchFailed', message: `${what}: ${refused}${message}` });
  }
}

/** Downloads the variables and registers their secret values for redaction from all logs. */
export async function fetchVariables(context: Context): Promise<Variable[]> {
  const path = context.paths.variablesJson;
  if (!(await fetchArtefact(context, 'variables', path))) return [];
  const variables = JSON.parse(await readFile(path, 'utf8')) as Variable[];
  for (const text of secretTexts(variables)) context.secrets.add(text);
  return variables;
}
