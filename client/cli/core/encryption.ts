import type { DataConverter } from '@temporalio/common';
import { errorMessage } from '../../../api/core/errors.js';
import type { KubeClient } from '../../../kube/client.js';
import type { KeySource } from '../../../runtime/encryption/keyring.js';
import { CliError } from './cli-error.js';
import type { CommandContext } from './context.js';

const SECRET_PREFIX = 'secret:';

/**
 * Resolves the source of the payload encryption keys from `--encryption-keys`, then DROVER_ENCRYPTION_KEYS. The value
 * is a directory or `secret:NAMESPACE/NAME`. With a Secret, anyone who can read it can read the payloads.
 *
 * @returns undefined if neither is set
 * @throws CliError if the value is malformed
 */
export function resolveKeySource(
  context: Pick<CommandContext, 'options' | 'environment'>,
  kube: () => Promise<KubeClient>,
): string | KeySource | undefined {
  const text = context.options.encryptionKeys ?? context.environment.env['DROVER_ENCRYPTION_KEYS'];
  if (!text) return undefined;
  if (!text.startsWith(SECRET_PREFIX)) return text;
  const [namespace, name, ...rest] = text.slice(SECRET_PREFIX.length).split('/');
  if (!namespace || !name || rest.length > 0) {
    throw new CliError(`invalid encryption key source "${text}"`, {
      hints: ['specify a directory of keys, or a Secret as secret:NAMESPACE/NAME'],
    });
  }
  return async () => readSecretEntries(await kube(), namespace, name);
}

export async function readSecretEntries(
  kube: KubeClient,
  namespace: string,
  name: string,
): Promise<Record<string, string>> {
  const secret = await kube.get<{ data?: Record<string, string> }>({
    apiVersion: 'v1',
    kind: 'Secret',
    namespace,
    name,
  });
  if (secret === undefined) throw new CliError(`Secret "${name}" not found in namespace "${namespace}"`);
  return Object.fromEntries(
    Object.entries(secret.data ?? {}).map(([key, value]) => [
      key,
      Buffer.from(value, 'base64').toString('utf8'),
    ]),
  );
}

/**
 * Creates the CLI's data converter.
 *
 * @throws CliError if the keys cannot be loaded
 */
export async function clientDataConverter(
  context: Pick<CommandContext, 'options' | 'environment' | 'terminal'>,
  kube: () => Promise<KubeClient>,
): Promise<DataConverter> {
  const keys = resolveKeySource(context, kube);
  const { createDataConverter } = await import('../../../runtime/encryption/data-converter.js');
  try {
    return await createDataConverter({
      keys,
      onFault: (error) => {
        context.terminal.note(`cannot reload the encryption keys: ${String(error)}`);
      },
    });
  } catch (error) {
    if (error instanceof CliError) throw error;
    throw new CliError(errorMessage(error), { cause: error });
  }
}
