/** Options shared by the bridge and the worker, so that one set of environment variables configures both. */
import { readUnsealedUntil } from '../keys/unsealed-until.js';
import { group, optional, setting } from './option.js';
import type { Option, ValueType } from './option.js';
import { host, listOf, onOff, oneOf, path, pathOrEmpty, port, text } from './types.js';

/** The deadline until which unsealed runs may continue. */
const unsealedUntil: ValueType<Date> = {
  placeholder: 'time',
  read(value) {
    const until = readUnsealedUntil(value);
    return until instanceof Date ? { value: until } : until;
  },
};

/** Options that select the cluster, the installation and the identity to act as. */
export const INSTALLATION = group('Installation', {
  kubeconfig: optional(pathOrEmpty, {
    description: 'path to a kubeconfig file',
    otherwise: "the pod's service account",
  }),
  namespace: optional(
    { ...text, placeholder: 'name' },
    {
      description: 'namespace of the installation, which holds its Secrets',
      otherwise: "the pod's namespace, or drover-system",
    },
  ),
  'controller-identity': setting(onOff, 'false', {
    description:
      "allow plans without a service account to use the controller's own permissions; must match on the bridge and the worker",
    see: 'plans/permissions.md',
  }),
});

/** Options for reaching the Terraform state server. */
export const IAC_SERVER = group('Terraform runs', {
  'iac-server-url': optional(
    { ...text, placeholder: 'url' },
    {
      description:
        'URL of drover-server, such as https://drover-server:8444; http is allowed only on loopback',
      otherwise: 'Terraform runs wait and report the missing setting',
      see: 'terraform/server.md',
    },
  ),
  'iac-server-token': optional(path, {
    description: 'file with the bearer token for drover-server; read again for each request',
  }),
  'iac-server-ca': optional(path, {
    description: 'file with the CA certificates used to verify drover-server',
    otherwise: 'the system trust store',
  }),
});

/** A service account, as `namespace/name`. */
const account: ValueType<{ namespace: string; name: string }> = {
  placeholder: 'namespace/name',
  read(value) {
    const [namespace = '', name = '', ...more] = value.split('/');
    return namespace === '' || name === '' || more.length > 0
      ? { problem: 'must be <namespace>/<name> of a service account' }
      : { value: { namespace, name } };
  },
};

/** Options for the Ramen hub. */
export const RAMEN = group('Placements', {
  'ramen-namespace': setting({ ...text, placeholder: 'name' }, 'ramen-system', {
    description: "namespace of the Ramen hub operator's configuration and Lease",
  }),
});

/** The identity that the worker uses on the hub, and the namespaces that it trusts there. */
export const PLACEMENT_ACCOUNT = group('Placements', {
  'placement-service-account': optional(account, {
    description: 'service account used for placement writes on the hub',
    otherwise: 'placements fail with Forbidden, unless --controller-identity is set',
  }),
  'gitops-namespaces': setting(listOf({ ...text, placeholder: 'name' }), 'openshift-gitops,argocd', {
    description: 'hub namespaces whose ApplicationSets may request protection of another namespace',
  }),
});

/** The identity that the worker uses for migrations. */
export const MIGRATION_ACCOUNT = group('Migrations', {
  'migration-service-account': optional(account, {
    description: 'service account used to read hubs and issue credentials for migrations',
    otherwise: 'migrations fail, unless --controller-identity is set',
    see: 'hub-migration/overview.md',
  }),
});

/** Keys that encrypt and seal Temporal payloads. */
export const KEYS = group('Encryption and seals', {
  'encryption-keys': optional(path, {
    description: 'directory of the keys used to encrypt Temporal payloads',
    otherwise: 'payloads are not encrypted',
    see: 'operate/encryption.md',
  }),
  'seal-ring': optional(path, {
    description: 'file with the seal keyring',
    otherwise: "Secret drover-seal in the installation's namespace",
    see: 'operate/seal-keys.md',
  }),
  'accept-unsealed-until': optional(unsealedUntil, {
    description: 'time, at most 24h ahead, until which unsealed runs may continue without being adopted',
    see: 'operate/security.md',
  }),
});

type ProbeOptions = Record<'health-host' | 'log-level', Option<string>> &
  Record<'health-port' | 'metrics-port' | 'profile-port', Option<number | undefined>> &
  Record<'metrics-exemplars', Option<boolean>>;

/**
 * Defines the options for probes, metrics, profiling and logging.
 *
 * @param healthPort describes the default of `--health-port` in help
 */
export const probeOptions = (healthPort: string): ProbeOptions =>
  group('Probes, metrics, profiling and logging', {
    'health-host': setting(host, '127.0.0.1', {
      description: 'bind address for probes and metrics; use :: in a pod',
    }),
    'health-port': optional(port, {
      description: 'port for /healthz, /readyz and /metrics',
      otherwise: healthPort,
    }),
    'metrics-port': optional(port, {
      description: 'additional port for the same endpoints; may equal --health-port',
    }),
    'metrics-exemplars': setting(onOff, 'false', {
      description:
        'attach trace exemplars to histogram buckets and serve metrics in OpenMetrics format; requires tracing',
      see: 'operate/observability.md#exemplars',
    }),
    'profile-port': optional(port, {
      description: 'loopback-only port on which authorized users can profile the process',
      otherwise: 'none',
      see: 'operate/observability.md#profiles',
    }),
    'log-level': setting(oneOf('trace', 'debug', 'info', 'warn', 'error', 'fatal'), 'info', {
      description: 'minimum log level; logs are written to standard output as JSON',
    }),
  });

/** The ports that every component can listen on, by flag. Probes and metrics may share one. */
export const probePortsByFlag = (
  values: Readonly<Record<'health-port' | 'metrics-port' | 'profile-port', number | undefined>>,
): Record<string, number | undefined> => ({
  '--health-port': values['health-port'],
  ...(values['metrics-port'] !== values['health-port'] && { '--metrics-port': values['metrics-port'] }),
  '--profile-port': values['profile-port'],
});

/** Reports flags that are set to the same port. */
export function findPortConflicts(ports: Readonly<Record<string, number | undefined>>): string[] {
  const taken = new Map<number, string>();
  return Object.entries(ports).flatMap(([flag, port]) => {
    if (port === undefined || port === 0) return [];
    const other = taken.get(port);
    taken.set(port, flag);
    return other === undefined
      ? []
      : [`${other} and ${flag} are both ${port}: use a different port for each`];
  });
}
