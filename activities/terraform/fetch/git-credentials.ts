/** Reads the credentials of a repository from their Secret (T23.1). */
import type { GitCredentials } from '../../../api/terraform/source/git-credentials.js';
import { parseGitUrl } from '../../../api/terraform/source/git-url.js';
import type { ConfigurationSpec } from '../../../api/terraform/schema/common.js';
import { OperationRefused } from '../../../shared/terraform/operation/refused.js';
import type { AccountReader } from './account.js';

/**
 * The keys for the URL's protocol are required. Those for the other protocol serve submodules and modules.
 *
 * @throws OperationRefused `SecretNotFound`, `SecretHostRefused`, `Forbidden`, `FetchFailed`
 */
export async function readGitCredentials(
  { url, credentialsSecretRef }: NonNullable<ConfigurationSpec['git']>,
  reader: Pick<AccountReader, 'secret'>,
): Promise<GitCredentials | undefined> {
  const parsed = parseGitUrl(url);
  if (credentialsSecretRef === undefined || parsed === undefined) return undefined;
  const secret = await reader.secret(
    credentialsSecretRef.name,
    'which holds the git credentials',
    parsed.host,
  );
  const readPair = (protocol: string, ...keys: [string, string]): [string, string] | undefined => {
    const missing = keys.find((key) => secret.find(key) === undefined);
    if (missing !== undefined && protocol === parsed.protocol)
      throw new OperationRefused(secret.missing(missing));
    const [first, second] = keys.map((key) => secret.find(key));
    return first === undefined || second === undefined ? undefined : [first, second];
  };
  const login = readPair('https', 'username', 'password');
  const key = readPair('ssh', 'ssh-privatekey', 'known_hosts');
  if (login?.some((text) => /[\r\n\0]/.test(text)) === true)
    throw new OperationRefused({
      reason: 'FetchFailed',
      message: `${secret.shown} has a line break in its username or password; each must be one line`,
    });
  return {
    ...(login !== undefined && { https: { username: login[0], password: login[1] } }),
    ...(key !== undefined && { ssh: { privateKey: key[0], knownHosts: key[1] } }),
  };
}
