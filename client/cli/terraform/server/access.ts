/** Where `drover-server` is, and a token of the person for it. */
import { readFile } from 'node:fs/promises';
import { errorMessage } from '../../../../api/core/errors.js';
import { SERVER_AUDIENCE } from '../../../../api/terraform/run-pin.js';
import { KubeError } from '../../../../kube/error.js';
import { CliError } from '../../core/cli-error.js';
import type { Cluster } from '../../core/cluster.js';
import type { CommandContext } from '../../core/context.js';

/** Options of every command that asks the server. */
export interface ServerOptions {
  /** URL. */
  server?: string;
  /** File of certificates to trust. */
  serverCa?: string;
  /** `NAME` or `NAMESPACE/NAME` of a ServiceAccount that speaks for the person. */
  account?: string;
  /** File of a token for the server. */
  tokenFile?: string;
}

/** A server, and who asks it. */
export interface ServerAccess {
  url: string;
  /** Certificates to trust, as PEM; absent: those of the system. */
  ca?: string;
  token: string;
  /** When the token ends; absent: not known. */
  expiresAt?: string;
  /** Whose it is, for messages. */
  whose: string;
}

/** Namespace and name of what says where the server of an installation is: a ConfigMap with `url` and perhaps `ca.crt`. */
const INSTALLATION = { namespace: 'drover-system', name: 'drover-server' };
/** Account of people in the embedded default, where whoever has the data dir may do everything. */
const EMBEDDED_ACCOUNT = 'drover-system/drover-person';
const TOKEN_SECONDS = 3600;

interface ConfigMap {
  metadata: { name: string };
  data?: Record<string, string>;
}

/**
 * Finds the server and gets a token for it.
 *
 * @throws CliError that says what to give
 */
export async function openServer(
  context: CommandContext,
  cluster: Cluster,
  options: ServerOptions,
): Promise<ServerAccess> {
  const [place, token] = await Promise.all([
    placeOf(context, cluster, options),
    tokenOf(context, cluster, options),
  ]);
  return { ...place, ...token };
}

async function placeOf(
  { environment }: CommandContext,
  cluster: Cluster,
  options: ServerOptions,
): Promise<{ url: string; ca?: string }> {
  const ca = options.serverCa === undefined ? {} : { ca: await readText(options.serverCa, '--server-ca') };
  const named = options.server ?? (environment.env.DROVER_IAC_SERVER_URL || undefined);
  if (named !== undefined) return { url: named, ...ca };
  if (cluster.embedded !== undefined) {
    const url = cluster.embedded.endpoints.server ?? undefined;
    if (url !== undefined) return { url };
    throw new CliError('no drover-server runs in this data dir', {
      hints: ['bring it up with "drover up", which leaves alone what runs'],
    });
  }
  const said = await cluster.kube
    .get<ConfigMap>({ apiVersion: 'v1', kind: 'ConfigMap', ...INSTALLATION })
    .catch((error: unknown) => {
      if (error instanceof KubeError && error.code === 403) return undefined;
      throw error;
    });
  const { url, 'ca.crt': installed } = said?.data ?? {};
  if (url !== undefined) return { url, ...(installed !== undefined && { ca: installed }), ...ca };
  throw new CliError('it is not known where drover-server is', {
    hints: [
      'give it with --server URL (or DROVER_IAC_SERVER_URL), and --server-ca FILE where its certificate needs one',
      `or keep it in ConfigMap ${INSTALLATION.namespace}/${INSTALLATION.name}, keys "url" and "ca.crt", for everybody to read`,
    ],
  });
}

/** A token for the server: one that was given, else one of a ServiceAccount that the person may make tokens of. */
async function tokenOf(
  { environment, program }: CommandContext,
  cluster: Cluster,
  options: ServerOptions,
): Promise<Pick<ServerAccess, 'token' | 'expiresAt' | 'whose'>> {
  if (options.tokenFile !== undefined) {
    const token = (await readText(options.tokenFile, '--token-file')).trim();
    return { token, whose: `the token of ${options.tokenFile}` };
  }
  const account =
    options.account ??
    (environment.env.DROVER_TF_ACCOUNT || undefined) ??
    ((cluster.embedded?.endpoints.server ?? null) === null ? undefined : EMBEDDED_ACCOUNT);
  if (account === undefined) {
    throw new CliError('drover-server is asked with a token that is for it alone', {
      hints: [
        `give a ServiceAccount that speaks for you: --account [NAMESPACE/]NAME (or DROVER_TF_ACCOUNT); ${program} asks the cluster for a token of it`,
        'or a file with a token of audience drover-server: --token-file FILE',
      ],
    });
  }
  const parts = account.split('/');
  const name = parts.pop() ?? '';
  return accountToken(cluster, { namespace: parts[0] ?? cluster.namespace, name });
}

async function accountToken(
  { kube }: Cluster,
  { namespace, name }: { namespace: string; name: string },
): Promise<Pick<ServerAccess, 'token' | 'expiresAt' | 'whose'>> {
  const answer = await kube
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
          ? `there is no ServiceAccount "${name}" in namespace ${namespace}`
          : `you may not make a token of ServiceAccount ${namespace}/${name}: ${error.message}`,
        {
          hints: [
            `make one: kubectl -n ${namespace} create serviceaccount ${name}; grant it, in API group iac.drover.dev: get and update on workspaces/state, unlock on workspaces, get on terraformruns/log`,
          ],
          cause: error,
        },
      );
    });
  const { token, expirationTimestamp } = answer.status;
  return {
    token,
    whose: `ServiceAccount ${namespace}/${name}`,
    ...(expirationTimestamp !== undefined && { expiresAt: expirationTimestamp }),
  };
}

async function readText(path: string, option: string): Promise<string> {
  try {
    return await readFile(path, 'utf8');
  } catch (error) {
    throw new CliError(`${option} ${path} cannot be read: ${errorMessage(error)}`, { cause: error });
  }
}
