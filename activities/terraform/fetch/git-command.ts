/**
 * Runs the system's git against one remote (T5.2, T23.1). It connects only to checked addresses, and ignores all
 * repository, user and system configuration.
 */
import { isIP } from 'node:net';
import { join } from 'node:path';
import { errorMessage } from '../../../api/core/errors.js';
import { createSecretRedactor } from '../../../api/core/redact.js';
import type { GitCredentials } from '../../../api/terraform/git-credentials.js';
import { parseGitUrl, type GitUrl } from '../../../api/terraform/git-url.js';
import {
  toGitConfigEnvironment,
  writeHttpsLogin,
  writeSshCommand,
  type GitSetting,
} from '../../../components/terraform/runner/git-access.js';
import { OperationRefused } from '../../../components/terraform/runner/refused.js';
import { createPrivateFolder } from '../../../components/terraform/shared/durable-files.js';
import { EgressRefused, type EgressPolicy } from '../../core/egress.js';
import { explainGitError, knownHostName } from './git-errors.js';
import { NotFetched } from './not-fetched.js';
import { runProcess } from './run-process.js';

export interface GitRemote {
  url: string;
  credentials?: GitCredentials;
}

export interface GitOptions {
  egress: EgressPolicy;
  /** An empty directory. */
  folder: string;
  /** Only PATH and the certificate variables are passed on. */
  env: NodeJS.ProcessEnv;
  signal: AbortSignal;
}

/**
 * Runs git. @returns its output
 *
 * @throws Refused `FetchFailed`
 * @throws NotFetched if a retry may help
 */
export type GitCommand = (args: string[]) => Promise<string>;

const SETTINGS: readonly GitSetting[] = Object.entries({
  'protocol.allow': 'never',
  'http.followRedirects': 'false',
  'http.proxy': '',
  'http.lowSpeedLimit': '1000',
  'http.lowSpeedTime': '60',
  'core.hooksPath': '/dev/null',
  'submodule.recurse': 'false',
  'gc.auto': '0',
  'maintenance.auto': 'false',
  'tar.umask': '0022',
});

/**
 * @throws Refused `EgressRefused`, `FetchFailed`
 * @throws NotFetched if the host cannot be resolved
 */
export async function createGitCommand(remote: GitRemote, options: GitOptions): Promise<GitCommand> {
  const { folder, env, signal } = options;
  const url = parseGitUrl(remote.url);
  if (url === undefined) throw egressRefusal(remote.url, 'git is used only over HTTPS and SSH');
  const addresses = await resolveAddresses(url, options.egress);
  const home = join(folder, 'home');
  await createPrivateFolder(home);
  const certificates = env.GIT_SSL_CAINFO ?? env.SSL_CERT_FILE;
  const own = {
    PATH: env.PATH ?? '/usr/local/bin:/usr/bin:/bin',
    HOME: home,
    LC_ALL: 'C',
    GIT_CONFIG_NOSYSTEM: '1',
    GIT_CONFIG_GLOBAL: '/dev/null',
    GIT_ATTR_NOSYSTEM: '1',
    GIT_TERMINAL_PROMPT: '0',
    ...(certificates !== undefined && { GIT_SSL_CAINFO: certificates }),
    ...toGitConfigEnvironment([
      ...SETTINGS,
      [`protocol.${url.protocol}.allow`, 'always'],
      ...(await configureTransport(url, remote, { home, addresses })),
    ]),
  };
  const secrets = createSecretRedactor();
  secrets.add(remote.credentials?.https?.password ?? '');
  return async (args) => {
    const { code, out, err } = await runProcess('git', args, { env: own, folder: home, signal });
    if (code === 0) return out;
    const { message: cause, isPermanent } = explainGitError(
      url,
      secrets.redact(err).replaceAll(`${home}/`, ''),
    );
    const message = `${remote.url}: git exited with code ${code}: ${cause}`;
    throw isPermanent ? new OperationRefused({ reason: 'FetchFailed', message }) : new NotFetched(message);
  };
}

type Addresses = Awaited<ReturnType<EgressPolicy['addresses']>>;

const egressRefusal = (what: string, why: string): OperationRefused =>
  new OperationRefused({ reason: 'EgressRefused', message: `${what} is not allowed: ${why}` });

async function resolveAddresses(url: GitUrl, egress: EgressPolicy): Promise<Addresses> {
  const { host, port } = url;
  const shown = url.protocol === 'https' ? url.origin : `ssh://${host}:${port}`;
  const why = url.protocol === 'https' ? egress.refuse(new URL(url.origin)) : egress.refuseHost(host, port);
  if (why !== undefined) throw egressRefusal(shown, why);
  try {
    return await egress.addresses(host, port);
  } catch (error) {
    if (error instanceof EgressRefused) throw egressRefusal(shown, error.message);
    throw new NotFetched(`${shown}: ${errorMessage(error)}`);
  }
}

/** Returns the settings that supply the credentials and keep git from resolving the host again. */
async function configureTransport(
  url: GitUrl,
  { url: text, credentials: { https, ssh } = {} }: GitRemote,
  { home, addresses }: { home: string; addresses: Addresses },
): Promise<GitSetting[]> {
  if (url.protocol === 'https') {
    const listed = addresses.map(({ address, family }) => (family === 6 ? `[${address}]` : address));
    const resolve: GitSetting = ['http.curloptResolve', `${url.host}:${url.port}:${listed.join(',')}`];
    return [
      ...(isIP(url.host) === 0 ? [resolve] : []),
      ...(https === undefined ? [] : await writeHttpsLogin(home, url.origin, https)),
    ];
  }
  if (ssh === undefined)
    throw new OperationRefused({
      reason: 'FetchFailed',
      message: `${text}: SSH needs a private key and the host's public key; set configuration.git.credentialsSecretRef to a Secret with the keys ssh-privatekey and known_hosts`,
    });
  // ssh takes one address. Many clusters have no IPv6 route.
  const chosen = addresses.find(({ family }) => family === 4) ?? addresses[0];
  if (chosen === undefined) throw new NotFetched(`${url.host} has no address`);
  const pinned = [`HostName ${chosen.address}`, `HostKeyAlias ${knownHostName(url)}`];
  // The pattern is `*`, so that the pinned address applies however git spells the host.
  return [['core.sshCommand', await writeSshCommand(home, '*', ssh, pinned)]];
}
