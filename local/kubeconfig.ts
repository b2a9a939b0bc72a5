/** The content of a kubeconfig with a client certificate. */
export interface KubeconfigOptions {
  /** Name of the context, the cluster and (with the user's name) the user. */
  name: string;
  /** `https://127.0.0.1:PORT`. */
  server: string;
  /** The server's CA certificate in PEM format. */
  ca: string;
  user: string;
  /** The user's client certificate and key, PEM. */
  cert: string;
  key: string;
}

/** Renders a kubeconfig as JSON, which is also valid YAML. Everything is inline, so that the file can be copied. */
export function renderKubeconfig(options: KubeconfigOptions): string {
  const base64 = (text: string): string => Buffer.from(text).toString('base64');
  const config = {
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': options.name,
    contexts: [{ name: options.name, context: { cluster: options.name, user: options.user } }],
    clusters: [
      {
        name: options.name,
        cluster: { server: options.server, 'certificate-authority-data': base64(options.ca) },
      },
    ],
    users: [
      {
        name: options.user,
        user: {
          'client-certificate-data': base64(options.cert),
          'client-key-data': base64(options.key),
        },
      },
    ],
  };
  return `${JSON.stringify(config, null, 2)}\n`;
}

/** Adds a context for each of the other outputs of {@link renderKubeconfig}. */
export function addContexts(text: string, others: readonly { name: string; kubeconfig: string }[]): string {
  const config = JSON.parse(text) as Record<'contexts' | 'clusters' | 'users', object[]>;
  for (const { name, kubeconfig } of others) {
    const { clusters, users } = JSON.parse(kubeconfig) as typeof config;
    config.contexts.push({ name, context: { cluster: name, user: name } });
    config.clusters.push({ ...clusters[0], name });
    config.users.push({ ...users[0], name });
  }
  return `${JSON.stringify(config, null, 2)}\n`;
}

/**
 * Parses the output of {@link renderKubeconfig}.
 * @throws Error for any other kubeconfig
 */
export function parseKubeconfig(text: string): { server: string; ca: string; cert: string; key: string } {
  const config = JSON.parse(text) as {
    clusters: { cluster: Record<string, string> }[];
    users: { user: Record<string, string> }[];
  };
  const cluster = config.clusters[0]?.cluster;
  const user = config.users[0]?.user;
  const decode = (value: string | undefined): string => Buffer.from(value ?? '', 'base64').toString('utf8');
  if (cluster?.['server'] === undefined || user === undefined)
    throw new Error('not a kubeconfig written by Drover');
  return {
    server: cluster['server'],
    ca: decode(cluster['certificate-authority-data']),
    cert: decode(user['client-certificate-data']),
    key: decode(user['client-key-data']),
  };
}
