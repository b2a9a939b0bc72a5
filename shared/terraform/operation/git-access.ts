/**
 * Gives git the credentials of one host (T23.1, T23.3). They are kept in files, so that they appear in no command line,
 * environment variable or URL.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { GitCredentials } from '../../../api/terraform/source/git-credentials.js';
import { PRIVATE_FILE } from '../../../runtime/terraform/durable-files.js';

export type GitSetting = [key: string, value: string];

export const quoteForShell = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`;
const quoteForSsh = (path: string): string => JSON.stringify(path.replaceAll('%', '%%'));

async function writePrivate(folder: string, name: string, text: string): Promise<string> {
  const file = join(folder, name);
  // ssh rejects a key without a final newline.
  await writeFile(file, `${text}\n`, { mode: PRIVATE_FILE });
  return file;
}

/** Returns the git settings of a credential helper. Git itself consults it only for this origin, also after a redirect. */
export async function writeHttpsLogin(
  folder: string,
  origin: string,
  { username, password }: NonNullable<GitCredentials['https']>,
): Promise<GitSetting[]> {
  const file = await writePrivate(folder, 'login', `username=${username}\npassword=${password}`);
  const key = `credential.${origin}.helper`;
  // The empty value removes the host's own helpers, to which git would hand the password for storage.
  return [
    [key, ''],
    [key, `!f() { test "$1" != get || cat ${quoteForShell(file)}; }; f`],
  ];
}

/**
 * Returns an ssh command that trusts only the pinned host keys and offers the key to one host. It ignores the
 * configuration, the keys and the agent of the user that runs it.
 *
 * @param options more lines of ssh configuration for that host
 */
export async function writeSshCommand(
  folder: string,
  host: string,
  { privateKey, knownHosts }: NonNullable<GitCredentials['ssh']>,
  options: readonly string[] = [],
): Promise<string> {
  const lines = [
    `Host ${host}`,
    `IdentityFile ${quoteForSsh(await writePrivate(folder, 'identity', privateKey))}`,
    'PubkeyAuthentication yes',
    ...options,
    'Host *',
    `UserKnownHostsFile ${quoteForSsh(await writePrivate(folder, 'known_hosts', knownHosts))}`,
    ...['GlobalKnownHostsFile /dev/null', 'StrictHostKeyChecking yes', 'UpdateHostKeys no', 'CheckHostIP no'],
    ...['PubkeyAuthentication no', 'PreferredAuthentications publickey', 'IdentitiesOnly yes'],
    ...['IdentityAgent none', 'BatchMode yes', 'ConnectTimeout 10', 'ServerAliveInterval 20'],
  ];
  return `ssh -F ${quoteForShell(await writePrivate(folder, 'ssh_config', lines.join('\n')))}`;
}

/** Returns the environment variables that add git settings to those that `env` already has. */
export function toGitConfigEnvironment(
  settings: readonly GitSetting[],
  env: Readonly<Record<string, string>> = {},
): Record<string, string> {
  const first = Number(env.GIT_CONFIG_COUNT) || 0;
  const added = settings.flatMap(([key, value], index): GitSetting[] => [
    [`GIT_CONFIG_KEY_${first + index}`, key],
    [`GIT_CONFIG_VALUE_${first + index}`, value],
  ]);
  return { ...Object.fromEntries(added), GIT_CONFIG_COUNT: String(first + settings.length) };
}
