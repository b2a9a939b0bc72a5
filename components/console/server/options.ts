/** The options of the console's server. */
import { editDistance } from '../../../api/core/similar-names.js';
import { isConfidentialUrl, isLoopbackHost } from '../../../runtime/loopback.js';
import { group, optional, setting } from '../../../runtime/options/option.js';
import type { ComponentDefinition, OptionValues } from '../../../runtime/options/option.js';
import { probeOptions } from '../../../runtime/options/shared.js';
import {
  host,
  listOf,
  matching,
  oneOf,
  path,
  port,
  text,
  valueType,
} from '../../../runtime/options/types.js';
import { SIGN_IN_METHODS } from '../protocol.js';

const SEE = 'operate/console.md';

const urlType = (form: string, accepts: (url: URL) => boolean) =>
  valueType<string>('url', form, (value) =>
    URL.canParse(value) && accepts(new URL(value)) ? value : undefined,
  );

const namespaceName = matching('namespace', 'the name of a namespace', /^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/);
const confidentialUrl = urlType('an https URL, or an http URL on loopback', isConfidentialUrl);

const { 'health-host': healthHost, 'health-port': healthPort, 'log-level': logLevel } = probeOptions('none');

const OPTIONS = {
  ...group('Listener', {
    url: optional(
      urlType(
        'an https URL without a path, or an http URL on loopback',
        (url) => isConfidentialUrl(url) && url.href === `${url.origin}/`,
      ),
      {
        description: 'address that users open; other hosts are rejected',
        otherwise: 'the listener',
        see: SEE,
      },
    ),
    host: setting(host, '127.0.0.1', { description: 'address to listen on for HTTP; use :: in a pod' }),
    port: setting(port, '8480', { description: 'port to listen on' }),
  }),
  ...group('Cluster', {
    kubeconfig: optional(path, {
      description:
        'kubeconfig with the address and CA of the API server; only sign-in links use its credentials',
      otherwise: "the pod's API server",
    }),
    'api-ca': optional(path, { description: "file with the CA of the pod's API server" }),
    'cluster-name': optional(text, {
      description: 'name of the cluster, which every page shows',
      otherwise: "the kubeconfig's context, or the host of --url",
    }),
    'plan-namespaces': setting(listOf(namespaceName), '', {
      description:
        'namespaces with plans; a user who may not list across namespaces starts in the first that they may read',
    }),
    'system-namespace': optional(namespaceName, {
      description: 'namespace in which Drover is installed, where the console reads whether it is a standby',
      otherwise: 'drover-system',
    }),
    'flow-groups': setting(
      listOf(matching('group', 'an API group with a dot', /^[a-z0-9-]+(\.[a-z0-9-]+)+$/)),
      '',
      {
        description: 'API groups of task-flow operators, whose kinds the console shows',
      },
    ),
  }),
  ...group('Sign-in', {
    'sign-in': setting(listOf(oneOf(...SIGN_IN_METHODS)), 'token', {
      description: 'ways to sign in',
      see: SEE,
    }),
    'session-key': optional(path, {
      description: 'file with at least 32 random characters that encrypt sessions; the same for all replicas',
      otherwise: 'a random key, on loopback only',
    }),
    'oidc-issuer': optional(confidentialUrl, { description: 'OIDC issuer, which the API server must trust' }),
    'oidc-client-id': optional(text, { description: 'OIDC client ID, which the API server must accept' }),
    'oidc-client-secret': optional(path, {
      description: 'file with the OIDC client secret',
      otherwise: 'a public client',
    }),
    'oidc-client-auth': optional(oneOf('client_secret_basic', 'client_secret_post'), {
      description: 'how the client secret is sent to the issuer',
      otherwise: 'client_secret_basic, unless the issuer offers only client_secret_post',
    }),
    'oidc-scopes': setting(listOf(text), 'openid,email,profile', {
      description: 'OIDC scopes to request; many issuers need offline_access for a refresh token',
    }),
    'oidc-parameters': setting(listOf(matching('name=value', 'NAME=VALUE', /^[\w.-]+=.+$/)), '', {
      description: 'further parameters of the authorization request, such as prompt=consent',
    }),
    'oidc-token': setting(oneOf('id', 'access'), 'id', {
      description: 'which OIDC token is sent to the API server; AKS needs access',
      see: SEE,
    }),
    'oidc-ca': optional(path, {
      description: "file with the issuer's CA",
      otherwise: 'the system trust store',
    }),
  }),
  ...group('Related services', {
    'iac-server-url': optional(confidentialUrl, {
      description: 'URL of drover-server, for Terraform plans and logs',
      see: SEE,
    }),
    'iac-server-ca': optional(path, {
      description: 'file with the CA of drover-server',
      otherwise: 'the system trust store',
    }),
    'iac-account': optional(matching('namespace/name', 'NAMESPACE/NAME', /^[a-z0-9-]+\/[a-z0-9.-]+$/), {
      description: 'service account whose token a user of a sign-in link requests for drover-server',
    }),
    'temporal-ui-url': optional(
      urlType('an http or https URL', ({ protocol }) => /^https?:$/.test(protocol)),
      { description: "address of Temporal's Web UI, which runs link to" },
    ),
  }),
  ...group('Probes and logging', {
    'health-host': healthHost,
    'health-port': healthPort,
    'log-level': logLevel,
  }),
};

export type ConsoleConfig = OptionValues<typeof OPTIONS>;

function checkConfig(config: ConsoleConfig): string[] {
  const methods = config['sign-in'];
  const isLocal =
    isLoopbackHost(config.host) && (config.url === undefined || isLoopbackHost(new URL(config.url).hostname));
  const rules: [isViolated: boolean, problem: string][] = [
    [methods.length === 0, `--sign-in is empty: set one or more of ${SIGN_IN_METHODS.join(', ')}`],
    [
      !isLocal && config.url === undefined,
      `--host is ${config.host}: set --url to the address that users open`,
    ],
    [
      !isLocal && config['session-key'] === undefined,
      '--session-key is missing: it is optional only on loopback',
    ],
    [methods.includes('link') && !isLocal, '--sign-in has link, which needs a loopback --host and --url'],
    [
      methods.includes('link') && (config.kubeconfig === undefined || config['session-key'] === undefined),
      '--sign-in has link: set --kubeconfig and --session-key',
    ],
    [
      methods.includes('oidc') &&
        (config['oidc-issuer'] === undefined || config['oidc-client-id'] === undefined),
      '--sign-in has oidc: set --oidc-issuer and --oidc-client-id',
    ],
    [
      !methods.includes('oidc') && config['oidc-issuer'] !== undefined,
      '--oidc-issuer is set but not used: add oidc to --sign-in',
    ],
    [
      config['oidc-client-auth'] !== undefined && config['oidc-client-secret'] === undefined,
      '--oidc-client-auth is set but not used: set --oidc-client-secret',
    ],
    [
      config.kubeconfig === undefined && config['api-ca'] === undefined,
      'no cluster is configured: set --kubeconfig, or --api-ca in a pod',
    ],
  ];
  return rules.flatMap(([isViolated, problem]) => (isViolated ? problem : []));
}

export const CONSOLE: ComponentDefinition<typeof OPTIONS> = {
  name: 'drover-console',
  summary: "Serves the web console, which acts with each user's own Kubernetes identity.",
  prefix: 'DROVER_CONSOLE',
  options: OPTIONS,
  check: checkConfig,
  editDistance,
};
