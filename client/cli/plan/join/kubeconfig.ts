/** The kubeconfig that `drover join` stores. Of the user's context, it takes only the address and the CA. */
import { readFileSync } from 'node:fs';
import { DEFAULT_KUBECONFIG_KEY, readTargetKubeconfig } from '../../../../kube/target-kubeconfig.js';
import type { KubeObject } from '../../../../kube/object.js';
import type { NamedContext } from '../../core/named-context.js';

export const readSecretValue = (secret: KubeObject | undefined, key: string): string =>
  Buffer.from((secret?.data as Record<string, string> | undefined)?.[key] ?? '', 'base64').toString();

export function readStoredServer(secret: KubeObject | undefined): string | undefined {
  const config = readTargetKubeconfig(readSecretValue(secret, DEFAULT_KUBECONFIG_KEY));
  return config.ok ? config.cluster.server.href.replace(/\/+$/, '') : undefined;
}

/** It has a public certificate, and accepts the tokens of ServiceAccounts only if the cluster allows that. */
export const isGkeDnsEndpoint = (server: string): boolean =>
  URL.canParse(server) && new URL(server).hostname.endsWith('.gke.goog');

/** @param token a Secret with a ServiceAccount's token and the cluster's CA */
export function buildKubeconfig(
  name: string,
  server: string,
  token: KubeObject,
  { config, kube }: NamedContext,
): string {
  const { caData, caFile, skipTLSVerify, tlsServerName } = config.getCurrentCluster() ?? {};
  const isContextAddress = server === kube.server;
  const configured = caFile ? readFileSync(caFile, 'utf8') : Buffer.from(caData ?? '', 'base64').toString();
  // A context without a CA trusts the public ones, which a CA in the kubeconfig would replace.
  const isPublic = isContextAddress ? configured === '' && skipTLSVerify !== true : isGkeDnsEndpoint(server);
  const authorities = new Set(
    [configured, readSecretValue(token, 'ca.crt')].map((pem) => pem.trim()).filter(Boolean),
  );
  const cluster = {
    server,
    'certificate-authority-data': isPublic
      ? undefined
      : Buffer.from(`${[...authorities].join('\n')}\n`).toString('base64'),
    'tls-server-name': isContextAddress ? tlsServerName : undefined,
  };
  return JSON.stringify({
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': name,
    contexts: [{ name, context: { cluster: name, user: name } }],
    clusters: [{ name, cluster }],
    users: [{ name, user: { token: readSecretValue(token, 'token') } }],
  });
}
