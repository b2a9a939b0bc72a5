/** Downloads the inputs of an operation into its folder (T8.1). */
import { readFile, rename } from 'node:fs/promises';
import { errorMessage } from '../../../api/core/errors.js';
import { collectMaskedTexts } from '../../../api/terraform/sensitive-values.js';
import type { ArtifactName, Variable } from '../../../api/terraform/operation/terms.js';
import type { OperationContext } from './context.js';
import { OperationRefused } from '../../../shared/terraform/operation/refused.js';
import { retryUntilAnswered } from './retry.js';
import { writeDurably } from '../../../runtime/terraform/durable-files.js';
import { ServerRefused } from '../../../runtime/terraform/server-requests.js';

/**
 * Downloads an artifact to a file. No file is created if the operation has no such artifact.
 *
 * @returns whether the artifact exists
 * @throws OperationRefused `FetchFailed`
 */
export async function fetchArtefact(
  context: OperationContext,
  name: ArtifactName,
  path: string,
): Promise<boolean> {
  const { order, client } = context;
  const digest = order.operation.inputs[name];
  if (digest === undefined) return false;
  const part = `${path}.part`;
  const found = await fetchWithRetry(context, `artifact ${name}`, () => client.fetchArtefact(name, part));
  if (found !== digest) {
    throw new OperationRefused({
      reason: 'FetchFailed',
      message: `artifact ${name} was stored with digest ${found}, but the operation expects ${digest}`,
    });
  }
  await rename(part, path);
  return true;
}

/** Downloads the latest final state. @returns its digest, or undefined if there is no state */
export async function fetchState(context: OperationContext, path: string): Promise<string | undefined> {
  const part = `${path}.part`;
  const digest = await fetchWithRetry(context, 'the state', () => context.client.fetchState(part));
  if (digest !== undefined) await rename(part, path);
  return digest;
}

async function fetchWithRetry<T>(
  { times, interruption }: OperationContext,
  what: string,
  request: () => Promise<T>,
): Promise<T> {
  try {
    return await retryUntilAnswered(request, {
      forMs: times.transfer,
      isOver: () => interruption.cause() !== undefined,
    });
  } catch (error) {
    const message = errorMessage(error);
    const refused = error instanceof ServerRefused ? `${error.reason}: ` : '';
    throw new OperationRefused({ reason: 'FetchFailed', message: `${what}: ${refused}${message}` });
  }
}

/** Downloads the variables and registers their secret values for redaction from all logs. */
export async function fetchVariables(context: OperationContext): Promise<Variable[]> {
  const path = context.paths.variablesJson;
  if (!(await fetchArtefact(context, 'variables', path))) return [];
  const content = await readFile(path, 'utf8');
  // Recovery redacts the log with this file, also after a power loss.
  await writeDurably(path, content);
  const variables = JSON.parse(content) as Variable[];
  for (const text of collectMaskedTexts(variables)) context.secrets.add(text);
  return variables;
}
