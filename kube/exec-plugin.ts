/** Runs a kubeconfig's credential plugin by the protocol of client-go. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { text as readText } from 'node:stream/consumers';
import type { Cluster } from '@kubernetes/client-node';
import { errorMessage } from '../api/core/errors.js';
import { isObject, parseJson } from '../api/core/json.js';
import { KubeError } from './error.js';

/** The `exec` block of a kubeconfig user. */
export interface ExecPlugin {
  apiVersion?: string;
  command: string;
  args?: string[] | null;
  env?: { name: string; value: string }[] | null;
  installHint?: string;
  provideClusterInfo?: boolean;
  interactiveMode?: 'Never' | 'IfAvailable' | 'Always';
  /** The cluster's `client.authentication.k8s.io/exec` extension. */
  clusterConfig?: unknown;
}

export interface PluginCredentials {
  token: string | undefined;
  /** PEM. */
  certificate: { cert: string; key: string } | undefined;
  /** Milliseconds since the epoch. Credentials without an expiry last until the server rejects them. */
  expiresAt: number;
}

/**
 * Runs the plugin once. It inherits stderr, where plugins print login prompts and errors.
 *
 * @throws KubeError with code 401 if the plugin fails or returns no credentials
 */
export async function runExecPlugin(plugin: ExecPlugin, cluster: Cluster): Promise<PluginCredentials> {
  try {
    return parseExecCredential(await readPluginOutput(plugin, cluster), plugin);
  } catch (error) {
    const isMissing = (error as NodeJS.ErrnoException).code === 'ENOENT';
    const reason = isMissing
      ? `it was not found; ${plugin.installHint?.trim() || 'install it'}`
      : errorMessage(error);
    throw new KubeError(`credential plugin ${plugin.command} failed: ${reason}`, {
      code: 401,
      reason: 'Unauthorized',
      cause: error,
    });
  }
}

async function readPluginOutput(plugin: ExecPlugin, cluster: Cluster): Promise<string> {
  const interactive = plugin.interactiveMode !== 'Never' && process.stdin.isTTY === true;
  if (plugin.interactiveMode === 'Always' && !interactive)
    throw new Error('its interactiveMode is Always, but standard input is not a terminal');
  const request = {
    kind: 'ExecCredential',
    apiVersion: plugin.apiVersion,
    spec: {
      interactive,
      ...(plugin.provideClusterInfo === true && { cluster: await describeCluster(cluster, plugin) }),
    },
  };
  const child = spawn(plugin.command, plugin.args ?? [], {
    env: {
      ...process.env,
      ...Object.fromEntries((plugin.env ?? []).map(({ name, value }) => [name, value])),
      KUBERNETES_EXEC_INFO: JSON.stringify(request),
    },
    stdio: [interactive ? 'inherit' : 'ignore', 'pipe', 'inherit'],
  });
  const [output] = await Promise.all([readText(child.stdout), once(child, 'close')]);
  if (child.exitCode !== 0) throw new Error(`it exited with ${child.exitCode ?? child.signalCode}`);
  return output;
}

async function describeCluster(cluster: Cluster, { clusterConfig }: ExecPlugin): Promise<object> {
  const { server, caData, caFile, tlsServerName, skipTLSVerify, proxyUrl } = cluster;
  return {
    server,
    'tls-server-name': tlsServerName,
    'insecure-skip-tls-verify': skipTLSVerify || undefined,
    'certificate-authority-data': caData ?? (caFile ? await readFile(caFile, 'base64') : undefined),
    'proxy-url': proxyUrl,
    config: clusterConfig ?? null,
  };
}

function parseExecCredential(output: string, { apiVersion }: ExecPlugin): PluginCredentials {
  const response = parseJson(output);
  if (!isObject(response) || !isObject(response['status']))
    throw new Error('its output is not an ExecCredential with a status');
  const returned = response['apiVersion'];
  if (apiVersion !== undefined && returned !== undefined && returned !== apiVersion)
    throw new Error(`it returned ${JSON.stringify(returned)}, but the kubeconfig asks for ${apiVersion}`);
  const status = response['status'] as Record<string, string | undefined>;
  const { token, clientCertificateData: cert, clientKeyData: key, expirationTimestamp } = status;
  const certificate = cert && key ? { cert, key } : undefined;
  if (!token && certificate === undefined)
    throw new Error('it returned neither a token nor a certificate with its key');
  return {
    token: token || undefined,
    certificate,
    expiresAt: expirationTimestamp ? Date.parse(expirationTimestamp) : Infinity,
  };
}
