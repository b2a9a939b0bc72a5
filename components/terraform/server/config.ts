/** The options of drover-server. */
import { editDistance } from '../../../api/core/similar-names.js';
import { TOKEN_PURPOSES, type TokenBearer } from '../../../runtime/terraform/server-tokens.js';
import { group, optional, setting } from '../../../runtime/options/option.js';
import type { OptionValues, ComponentDefinition } from '../../../runtime/options/option.js';
import { INSTALLATION, probeOptions } from '../../../runtime/options/shared.js';
import { count, host, onOff, path, port, text, valueType } from '../../../runtime/options/types.js';
import { isConfidentialUrl, isLoopbackHost } from '../../../runtime/loopback.js';

/** The purposes that `--token-for` accepts. Operation and task tokens are minted on demand. */
const PRINTABLE_PURPOSES = TOKEN_PURPOSES.filter((each) => each !== 'operation' && each !== 'task');

const bearer = valueType<TokenBearer>('who', 'bridge, worker, or pool/NAME', (value) => {
  const [word, id = '', ...more] = value.split('/');
  const purpose = PRINTABLE_PURPOSES.find((each) => each === word);
  const isValid = purpose !== undefined && more.length === 0 && (purpose === 'pool') === (id !== '');
  return isValid ? { purpose, id } : undefined;
});

const account = valueType<string>('namespace/name', 'a service account, as NAMESPACE/NAME', (value) =>
  /^[a-z0-9-]+\/[a-z0-9.-]+$/.test(value) ? `system:serviceaccount:${value.replace('/', ':')}` : undefined,
);

const STORE = group('Store', {
  'store-dir': optional(path, {
    description: 'directory of the store, for a single server',
    see: 'terraform/server.md#storage',
  }),
  'store-url': optional(
    { ...text, placeholder: 'url' },
    {
      description:
        'database URL of the store, such as postgres://user:password@host/drover?sslmode=verify-full; set it with the environment variable, because other users can read command lines',
      see: 'terraform/server.md#storage',
    },
  ),
  'store-connections': setting(count({ max: 200 }), '10', {
    description: 'maximum number of database connections',
  }),
  'store-keys': optional(path, {
    description:
      'directory of the keys that encrypt the store and sign tokens; without them, all stored data is lost',
    see: 'terraform/server.md#keys',
  }),
});

const LISTENER = group('Listener', {
  host: setting(host, '127.0.0.1', {
    description: 'address to listen on; a non-loopback address requires a certificate',
  }),
  port: setting(port, '8444', { description: 'port to listen on' }),
  'tls-cert': optional(path, { description: 'TLS certificate file; reloaded every minute' }),
  'tls-key': optional(path, { description: 'TLS private key file' }),
  'bridge-account': optional(account, {
    description:
      'service account whose pods authenticate as the bridge, with a projected token for the audience drover-server',
    see: 'terraform/server.md#tokens',
  }),
  'worker-account': optional(account, {
    description: 'service account whose pods authenticate as the worker, in the same way',
    see: 'terraform/server.md#tokens',
  }),
  'log-api-tokens': setting(onOff, 'false', {
    description:
      'also accept tokens issued for the API server, which the console sends, but only to read logs and plan text',
    see: 'terraform/server.md#logs-and-plans-in-the-console',
  }),
  'token-for': optional(bearer, {
    description: 'print a token for the bridge, the worker or a pool, and exit',
    see: 'terraform/server.md#tokens',
  }),
});

const PUBLIC = group('Public listener', {
  'public-url': optional(
    { ...text, placeholder: 'url' },
    {
      description:
        'URL at which run tasks reach the public listener, such as https://tasks.example.org; if unset, no run tasks are called',
      see: 'terraform/server.md#run-tasks',
    },
  ),
  'public-host': setting(host, '127.0.0.1', {
    description: 'address of the public listener; a non-loopback address requires a certificate',
  }),
  'public-port': setting(port, '8445', { description: 'port of the public listener' }),
  'public-tls-cert': optional(path, {
    description: 'TLS certificate file of the public listener; reloaded every minute',
  }),
  'public-tls-key': optional(path, { description: 'TLS private key file of the public listener' }),
});

const OPTIONS = {
  ...group('Installation', { kubeconfig: INSTALLATION.kubeconfig }),
  ...STORE,
  ...LISTENER,
  ...PUBLIC,
  ...probeOptions('none'),
};

/** The server's option values, by option name. */
export type ServerConfig = OptionValues<typeof OPTIONS>;

export const SERVER: ComponentDefinition<typeof OPTIONS> = {
  name: 'drover-server',
  summary:
    'Stores the states, plans and records of Terraform runs, and serves them to runners, workers and engines.',
  options: OPTIONS,
  check: (config) => [
    ...(config['store-keys'] === undefined ? ['--store-keys (or DROVER_STORE_KEYS) is required'] : []),
    ...((config['store-dir'] === undefined) === (config['store-url'] === undefined) &&
    config['token-for'] === undefined
      ? ['exactly one of --store-dir and --store-url (or their environment variables) is required']
      : []),
    ...checkListener({ host: '--host', cert: '--tls-cert', key: '--tls-key' }, config),
    ...checkListener(
      { host: '--public-host', cert: '--public-tls-cert', key: '--public-tls-key' },
      {
        host: config['public-host'],
        'tls-cert': config['public-tls-cert'],
        'tls-key': config['public-tls-key'],
      },
    ),
    ...(config['bridge-account'] !== undefined && config['bridge-account'] === config['worker-account']
      ? ['--bridge-account and --worker-account must differ: only the bridge may permit an apply']
      : []),
    ...checkPublicUrl(config['public-url']),
  ],
  editDistance,
};

function checkListener(
  names: { host: string; cert: string; key: string },
  { host: address, 'tls-cert': cert, 'tls-key': key }: Pick<ServerConfig, 'host' | 'tls-cert' | 'tls-key'>,
): string[] {
  return [
    ...((cert === undefined) === (key === undefined)
      ? []
      : [`${names.cert} and ${names.key} must be set together`]),
    ...(cert !== undefined || isLoopbackHost(address)
      ? []
      : [
          `${names.host} ${address} is not a loopback address; set ${names.cert} and ${names.key}, because requests carry tokens`,
        ]),
  ];
}

/** The URL may be that of a proxy that terminates TLS. */
function checkPublicUrl(written: string | undefined): string[] {
  if (written === undefined) return [];
  const url = URL.canParse(written) ? new URL(written) : undefined;
  const isValid =
    url !== undefined &&
    isConfidentialUrl(url) &&
    [url.username, url.password, url.search, url.hash].every((part) => part === '') &&
    url.pathname === '/';
  return isValid
    ? []
    : [
        `--public-url ${written} must be https://HOST, without a path; http is allowed only on loopback, because requests carry tokens`,
      ];
}
