/** Finds `drover-server` and obtains a token that authenticates the user to it. */
import { readFile } from 'node:fs/promises';
import { errorMessage } from '../../../../api/core/errors.js';
import { SERVER_AUDIENCE } from '../../../../api/terraform/run-pin.js';
import { isForbidden, KubeError } from '../../../../kube/error.js';
import { isLoopbackHost } from '../../../../runtime/loopback.js';
import { CliError } from '../../core/cli-error.js';
import type { ClusterConnection } from '../../core/cluster.js';
import type { CommandContext } from '../../core/context.js';

/** Options shared by all commands that call the server. */
export interface ServerOptions {
  /** The server's URL. */
  server?: string;
  /** Path to a file of CA certificates. */
  serverCa?: string;
  /** `NAME` or `NAMESPACE/NAME` of the ServiceAccount to authenticate as. */
  account?: string;
  /** Path to a file that contains a token for the server. */
  tokenFile?: string;
}

/** The server's address and the user's credentials. */
export interface ServerAccess {
  url: string;
  /** CA certificates in PEM format. If absent, the system's CAs are used. */
  ca?: string;
  token: string;
  /** When the token expires, if known. */
  expiresAt?: string;
  /** Describes the token's owner in messages. */
  identity: string;
}

/** The ConfigMap that publishes the server's address: `url`, and optionally `ca.crt` and `logApiTokens`. */
const SERVER_CONFIG_MAP = { namespace: 'drover-system', name: 'drover-server' };
/**
 * The default ServiceAccount in the local environment, where anyone with access to the data dir has full permissions.
 */
const LOCAL_ACCOUNT = 'drover-system/drover-person';
const TOKEN_SECONDS = 3600;

interface ConfigMap {
  metadata: { name: string };
  data?: Record<string, string>;
}

/**
 * Finds the server and obtains a token for it.
 *
 * @throws CliError that names the missing option
 */
export async function resolveServerAccess(
  context: CommandContext,
  cluster: ClusterConnection,
  options: ServerOptions,
): Promise<ServerAccess> {
  const [endpoint, token] = await Promise.all([
    resolveEndpoint(context, cluster, options),
    resolveToken(context, cluster, options),
  ]);
  return { ...endpoint, ...token };
}

/** The user has named neither a ServiceAccount nor a token file. */
class NoServerTokenError extends CliError {}

/**
 * {@link resolveServerAccess} for logs and plan text, which the server may also serve for the user's own API token
 * (O10.12). That token is good for the whole cluster, so it is sent only if the installation has opted in, and only to
 * the published address or a port-forward.
 */
export async function resolveLogAccess(
  context: CommandContext,
  cluster: ClusterConnection,
  options: ServerOptions,
): Promise<ServerAccess> {
  try {
    return await resolveServerAccess(context, cluster, options);
  } catch (error) {
    if (!(error instanceof NoServerTokenError)) throw error;
    const refuse = (hint: string): CliError => new CliError(error.message, { hints: [...error.hints, hint] });
    const published = await readPublishedSettings(cluster);
    if (published.logApiTokens !== 'true')
      throw refuse(
        "or have an administrator set the chart value server.logApiTokens, so that your kubeconfig's token can read logs and plans",
      );
    const endpoint = await resolveEndpoint(context, cluster, options);
    const isForwarded = URL.canParse(endpoint.url) && isLoopbackHost(new URL(endpoint.url).hostname);
    if (endpoint.url !== published.url && !isForwarded)
      throw refuse(
        `or use the address ${published.url}, because your kubeconfig's token is sent to no other host`,
      );
    const token = await cluster.readToken?.();
    if (token === undefined)
      throw refuse('or use a kubeconfig with a token; the server does not accept client certificates');
    return { ...endpoint, token, identity: "your kubeconfig's token" };
  }
}

async function readPublishedSettings({ kube }: ClusterConnection): Promise<Record<string, string>> {
  try {
    return (
      (await kube.get<ConfigMap>({ apiVersion: 'v1', kind: 'ConfigMap', ...SERVER_CONFIG_MAP }))?.data ?? {}
    );
  } catch (error) {
    if (isForbidden(error)) return {};
    throw error;
  }
}

async function resolveEndpoint(
  { environment }: CommandContext,
  cluster: ClusterConnection,
  options: ServerOptions,
): Promise<{ url: string; ca?: string }> {
  const ca = options.serverCa === undefined ? {} : { ca: await readText(options.serverCa, '--server-ca') };
  const explicitUrl = options.server ?? (environment.env.DROVER_IAC_SERVER_URL || undefined);
  if (explicitUrl !== undefined) return { url: explicitUrl, ...ca };
  if (cluster.local !== undefined) {
    const url = cluster.local.endpoints.server ?? undefined;
    if (url !== undefined) return { url };
    throw new CliError('drover-server is not running in this data dir', {
      hints: ['start it with "drover up", which does not restart running components'],
    });
  }
  const { url, 'ca.crt': installed } = await readPublishedSettings(cluster);
  if (url !== undefined) return { url, ...(installed !== undefined && { ca: installed }), ...ca };
  throw new CliError('cannot determine the address of drover-server', {
    hints: [
      'pass --server URL (or set DROVER_IAC_SERVER_URL), and --server-ca FILE if it uses a private CA',
      `or publish it for all users in ConfigMap ${SERVER_CONFIG_MAP.namespace}/${SERVER_CONFIG_MAP.name}, keys "url" and "ca.crt"`,
    ],
  });
}

/**
 * Uses the token file if given. Otherwise requests a token for a ServiceAccount, which the user must be permitted to
 * do.
 */
async function resolveToken(
  { environment, program }: CommandContext,
  cluster: ClusterConnection,
  options: ServerOptions,
): Promise<Pick<ServerAccess, 'token' | 'expiresAt' | 'identity'>> {
  if (options.tokenFile !== undefined) {
    const token = (await readText(options.tokenFile, '--token-file')).trim();
    return { token, identity: `the token in ${options.tokenFile}` };
  }
  const account =
    options.account ??
    (environment.env.DROVER_TF_ACCOUNT || undefined) ??
    ((cluster.local?.endpoints.server ?? null) === null ? undefined : LOCAL_ACCOUNT);
  if (account === undefined) {
    throw new NoServerTokenError('drover-server requires a token issued specifically for it', {
      hints: [
        `pass a ServiceAccount with --account [NAMESPACE/]NAME (or DROVER_TF_ACCOUNT); ${program} requests a token for it from the cluster`,
        'or pass --token-file FILE with a token that has audience drover-server',
      ],
    });
  }
  const parts = account.split('/');
  const name = parts.pop() ?? '';
  return requestAccountToken(cluster, { namespace: parts[0] ?? cluster.namespace, name });
}

async function requestAccountToken(
  { kube }: ClusterConnection,
  { namespace, name }: { namespace: string; name: string },
): Promise<Pick<ServerAccess, 'token' | 'expiresAt' | 'identity'>> {
  const response = await kube
    .raw<{ status: { token: string; expirationTimestamp?: string } }>({
      method: 'POST',
      path: `/api/v1/namespaces/${encodeURIComponent(namespace)}/serviceaccounts/${encodeURIComponent(name)}/token`,
      body: {
        apiVersion: 'authentication.k8s.io/v1',
        kind: 'TokenRequest',
        spec: { audiences: [SERVER_AUDIENCE], expirationSeconds: TOKEN_SECONDS },
      },
    })
    .catch((error: unknown) => {
      if (!(error instanceof KubeError) || ![403, 404].includes(error.code)) throw error;
      throw new CliError(
        error.code === 404
          ? `ServiceAccount "${name}" not found in namespace ${namespace}`
          : `you are not allowed to create a token for ServiceAccount ${namespace}/${name}: ${error.message}`,
        {
          hints: [
            `create one: kubectl -n ${namespace} create serviceaccount ${name}; then grant it these verbs in API group iac.drover.dev: get and update on workspaces/state, unlock on workspaces, get on terraformruns/log, workspaces/outputs and workspaces/inventory`,
          ],
          cause: error,
        },
      );
    });
  const { token, expirationTimestamp } = response.status;
  return {
    token,
    identity: `ServiceAccount ${namespace}/${name}`,
    ...(expirationTimestamp !== undefined && { expiresAt: expirationTimestamp }),
  };
}

async function readText(path: string, option: string): Promise<string> {
  try {
    return await readFile(path, 'utf8');
  } catch (error) {
    throw new CliError(`cannot read ${option} ${path}: ${errorMessage(error)}`, { cause: error });
  }
}
