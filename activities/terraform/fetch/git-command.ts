/**
 * Runs the system's git against one remote (T5.2, T23.1). It connects only to checked addresses, and ignores all
 * repository, user and system configuration.
 */
import { isIP } from 'node:net';
import { join } from 'node:path';
import { errorMessage } from '../../../api/core/errors.js';
import { createSecretRedactor } from '../../../api/core/redact.js';
import type { GitCredentials } from '../../../api/terraform/source/git-credentials.js';
import { parseGitUrl, type GitUrl } from '../../../api/terraform/source/git-url.js';
import {
  quoteForShell,
  toGitConfigEnvironment,
  writeHttpsLogin,
  writeSshCommand,
  type GitSetting,
} from '../../../shared/terraform/operation/git-access.js';
import { OperationRefused } from '../../../shared/terraform/operation/refused.js';
import { createPrivateFolder } from '../../../runtime/terraform/durable-files.js';
import { EgressRefused, type EgressPolicy } from '../../core/egress.js';
import { explainGitError, knownHostName } from './git-errors.js';
import { NotFetched } from './not-fetched.js';
import { runProcess } from './run-process.js';
import { openGitTunnel, type GitTunnel } from './git-tunnel.js';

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
 * @throws OperationRefused `FetchFailed`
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
  // With these, git streams large files, and its memory does not grow with the repository.
  'fetch.unpackLimit': '1',
  'core.bigFileThreshold': '16m',
  'core.packedGitWindowSize': '16m',
  'core.packedGitLimit': '64m',
});

export interface GitAccess {
  url: GitUrl;
  run: GitCommand;
  /** Runs a command on the host of an SSH remote. */
  overSsh: GitCommand;
}

/** How git reaches the host: directly at checked addresses, or through a tunnel. */
type Route = { addresses: Addresses } | { tunnel: GitTunnel };

/**
 * @throws OperationRefused `EgressRefused`, `FetchFailed`
 * @throws NotFetched if the host cannot be resolved
 */
export async function openGitAccess(
  remote: GitRemote,
  { egress, folder, env, signal }: GitOptions,
): Promise<GitAccess> {
  const url = parseGitUrl(remote.url);
  if (url === undefined) throw egressRefusal(remote.url, 'git is used only over HTTPS and SSH');
  const addresses = await resolveAddresses(url, egress);
  const home = join(folder, 'home');
  await createPrivateFolder(home);
  const secrets = createSecretRedactor();
  secrets.add(remote.credentials?.https?.password ?? '');
  const run: GitCommand = async (args) => {
    const route: Route =
      addresses === undefined ? { tunnel: await openGitTunnel(url, egress) } : { addresses };
    const tunnel = 'tunnel' in route ? route.tunnel : undefined;
    try {
      const transport = await configureTransport(url, remote, home, route);
      const own = buildEnvironment(env, home, [
        ...SETTINGS,
        [`protocol.${url.protocol}.allow`, 'always'],
        ...transport,
      ]);
      const { code, out, err } = await runProcess('git', args, { env: own, folder: home, signal });
      if (code === 0) return out;
      if (tunnel?.failure() !== undefined) throw toConnectionError(remote.url, tunnel.failure());
      const { message: cause, isPermanent } = explainGitError(
        url,
        secrets.redact(err).replaceAll(`${home}/`, ''),
      );
      const message = `${remote.url}: git exited with code ${code}: ${cause}`;
      throw isPermanent ? new OperationRefused({ reason: 'FetchFailed', message }) : new NotFetched(message);
    } finally {
      tunnel?.close();
    }
  };
  const login = url.protocol === 'ssh' && url.user !== undefined ? `${url.user}@${url.host}` : url.host;
  const toWord = (text: string): string => (/^[\w./~-]+$/.test(text) ? text : quoteForShell(text));
  return {
    url,
    run,
    overSsh: (words) => run(['ssh', '-p', String(url.port), '--', login, words.map(toWord).join(' ')]),
  };
}

function buildEnvironment(
  env: NodeJS.ProcessEnv,
  home: string,
  settings: readonly GitSetting[],
): Record<string, string> {
  const certificates = env.GIT_SSL_CAINFO ?? env.SSL_CERT_FILE;
  return {
    PATH: env.PATH ?? '/usr/local/bin:/usr/bin:/bin',
    HOME: home,
    LC_ALL: 'C',
    GIT_CONFIG_NOSYSTEM: '1',
    GIT_CONFIG_GLOBAL: '/dev/null',
    GIT_ATTR_NOSYSTEM: '1',
    GIT_TERMINAL_PROMPT: '0',
    ...(certificates !== undefined && { GIT_SSL_CAINFO: certificates }),
    ...toGitConfigEnvironment(settings),
  };
}

type Addresses = Awaited<ReturnType<EgressPolicy['addresses']>>;

const egressRefusal = (what: string, why: string): OperationRefused =>
  new OperationRefused({ reason: 'EgressRefused', message: `${what} is not allowed: ${why}` });

const toConnectionError = (what: string, error: unknown): Error =>
  error instanceof EgressRefused
    ? egressRefusal(what, error.message)
    : new NotFetched(`${what}: ${errorMessage(error)}`);

/** @returns undefined if the host is reached through the proxy, which checks each connection when it is opened */
async function resolveAddresses(url: GitUrl, egress: EgressPolicy): Promise<Addresses | undefined> {
  const { host, port } = url;
  const shown = url.protocol === 'https' ? url.origin : `ssh://${host}:${port}`;
  const why = url.protocol === 'https' ? egress.refuse(new URL(url.origin)) : egress.refuseHost(host, port);
  if (why !== undefined) throw egressRefusal(shown, why);
  try {
    return egress.isProxied(host, port) ? undefined : await egress.addresses(host, port);
  } catch (error) {
    throw toConnectionError(shown, error);
  }
}

/** Returns the settings that supply the credentials and keep git from resolving the host again. */
async function configureTransport(
  url: GitUrl,
  { url: text, credentials: { https, ssh } = {} }: GitRemote,
  home: string,
  route: Route,
): Promise<GitSetting[]> {
  const addresses = 'tunnel' in route ? [{ address: '127.0.0.1', family: 4 }] : route.addresses;
  if (url.protocol === 'https') {
    const listed = addresses.map(({ address, family }) => (family === 6 ? `[${address}]` : address));
    const resolve: GitSetting = ['http.curloptResolve', `${url.host}:${url.port}:${listed.join(',')}`];
    const login = https === undefined ? [] : await writeHttpsLogin(home, url.origin, https);
    if ('tunnel' in route) return [['http.proxy', `http://127.0.0.1:${route.tunnel.port}`], ...login];
    return isIP(url.host) === 0 ? [resolve, ...login] : login;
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
  const base = await writeSshCommand(home, '*', ssh, pinned);
  // Of two ports on its command line, ssh takes the first.
  const command = 'tunnel' in route ? `${base} -p ${route.tunnel.port}` : base;
  return [
    ['core.sshCommand', command],
    ['alias.ssh', `!${command}`],
  ];
}
