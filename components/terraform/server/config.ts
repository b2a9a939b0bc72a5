/** What can be set on drover-server. */
import { editDistance } from '../../../api/core/near.js';
import { TOKEN_PURPOSES, type TokenBearer } from '../shared/server-tokens.js';
import { group, optional, setting } from '../../../runtime/options/option.js';
import type { OptionValues, Program } from '../../../runtime/options/option.js';
import { INSTALLATION, probes } from '../../../runtime/options/shared.js';
import { count, host, path, port, text, valueType } from '../../../runtime/options/types.js';

const LOOPBACK = /^(localhost|127(\.\d{1,3}){3}|::1)$/;

/** Those of operations and tasks are made when they are asked for. */
const PRINTED = TOKEN_PURPOSES.filter((each) => each !== 'operation' && each !== 'task');

const bearer = valueType<TokenBearer>('who', 'bridge, worker, or pool/NAME', (value) => {
  const [word, id = '', ...more] = value.split('/');
  const purpose = PRINTED.find((each) => each === word);
  const isRight = purpose !== undefined && more.length === 0 && (purpose === 'pool') === (id !== '');
  return isRight ? { purpose, id } : undefined;
});

const account = valueType<string>('namespace/name', 'a service account, as NAMESPACE/NAME', (value) =>
  /^[a-z0-9-]+\/[a-z0-9.-]+$/.test(value) ? `system:serviceaccount:${value.replace('/', ':')}` : undefined,
);

const STORE = group('Store', {
  'store-dir': optional(path, {
    means: 'folder of the store, for one server',
    see: 'server.md#where-the-store-is',
  }),
  'store-url': optional(
    { ...text, placeholder: 'url' },
    {
      means:
        'database of the store, such as postgres://user:password@host/drover?sslmode=verify-full; set it by its variable, since command lines can be read by others',
      see: 'server.md#where-the-store-is',
    },
  ),
  'store-connections': setting(count({ max: 200 }), '10', { means: 'connections to the database at once' }),
  'store-keys': optional(path, {
    means:
      'folder of the keys that the store is encrypted with, and tokens are made with; without them all of it is lost',
    see: 'server.md#keys',
  }),
});

const LISTENER = group('Listener', {
  host: setting(host, '127.0.0.1', {
    means: 'address that is served; others than loopback need a certificate',
  }),
  port: setting(port, '8444', { means: 'port that is served' }),
  'tls-cert': optional(path, { means: 'file of the certificate; read again every minute' }),
  'tls-key': optional(path, { means: 'file of its key' }),
  'bridge-account': optional(account, {
    means:
      'service account whose pods are let in as the bridge, by a projected token of audience drover-server',
    see: 'server.md#tokens',
  }),
  'worker-account': optional(account, { means: 'the same for the worker', see: 'server.md#tokens' }),
  'token-for': optional(bearer, {
    means: 'print a token for bridge, worker or a pool, and end',
    see: 'server.md#tokens',
  }),
});

const PUBLIC = group('Public listener', {
  'public-url': optional(
    { ...text, placeholder: 'url' },
    {
      means:
        'address at which run tasks reach the public listener, such as https://tasks.example.org; absent: no task is called',
      see: 'server.md#run-tasks',
    },
  ),
  'public-host': setting(host, '127.0.0.1', {
    means: 'address of the public listener; others than loopback need a certificate',
  }),
  'public-port': setting(port, '8445', { means: 'port of the public listener' }),
  'public-tls-cert': optional(path, { means: 'file of its certificate; read again every minute' }),
  'public-tls-key': optional(path, { means: 'file of its key' }),
});

const OPTIONS = {
  ...group('Installation', { kubeconfig: INSTALLATION.kubeconfig }),
  ...STORE,
  ...LISTENER,
  ...PUBLIC,
  ...probes('none'),
};

/** What the server was told, by name of the option. */
export type ServerConfig = OptionValues<typeof OPTIONS>;

/** The server. */
export const SERVER: Program<typeof OPTIONS> = {
  name: 'drover-server',
  summary:
    'Keeps states, plans and records of Terraform runs, and serves them to runners, workers and engines.',
  options: OPTIONS,
  check: (config) => [
    ...(config['store-keys'] === undefined ? ['--store-keys (or DROVER_STORE_KEYS) is needed'] : []),
    ...((config['store-dir'] === undefined) === (config['store-url'] === undefined) &&
    config['token-for'] === undefined
      ? ['either --store-dir or --store-url (or their variables) is needed']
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
      : [`${names.cert} and ${names.key} are given together or not at all`]),
    ...(cert !== undefined || LOOPBACK.test(address)
      ? []
      : [
          `${names.host} ${address} is not loopback: it needs ${names.cert} and ${names.key}, as tokens pass`,
        ]),
  ];
}

/** It may be that of a proxy, which ends TLS. */
function checkPublicUrl(written: string | undefined): string[] {
  if (written === undefined) return [];
  const url = URL.canParse(written) ? new URL(written) : undefined;
  const isGood =
    url !== undefined &&
    (url.protocol === 'https:' || (url.protocol === 'http:' && LOOPBACK.test(url.hostname))) &&
    [url.username, url.password, url.search, url.hash].every((part) => part === '') &&
    url.pathname === '/';
  return isGood
    ? []
    : [`--public-url ${written} must be https://HOST, without a path; http only on loopback, as tokens pass`];
}
