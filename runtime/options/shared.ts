/** Options that bridge and worker share, so that one environment does for both. */
import { readUnsealedUntil } from '../unsealed-until.js';
import { group, optional, setting } from './option.js';
import type { Option, ValueType } from './option.js';
import { host, listOf, onOff, oneOf, path, port, text } from './types.js';

/** Until when runs without seals may go on. */
const unsealedUntil: ValueType<Date> = {
  placeholder: 'time',
  read(value) {
    const until = readUnsealedUntil(value);
    return until instanceof Date ? { value: until } : until;
  },
};

/** Which cluster, which installation, whose rights. */
export const INSTALLATION = group('Installation', {
  kubeconfig: optional(path, { means: 'kubeconfig file', otherwise: "the pod's own account" }),
  namespace: optional(
    { ...text, placeholder: 'name' },
    {
      means: 'namespace of the installation, where its Secrets are',
      otherwise: 'that of the pod, else drover-system',
    },
  ),
  'controller-identity': setting(onOff, 'false', {
    means:
      "let plans without a service account act with the controller's own rights; bridge and worker must agree",
    see: 'authority.md',
  }),
});

/** Where states of Terraform runs are kept. */
export const IAC_SERVER = group('Terraform runs', {
  'iac-server-url': optional(
    { ...text, placeholder: 'url' },
    {
      means: 'address of drover-server, such as https://drover-server:8444; http only on loopback',
      otherwise: 'Terraform runs wait, and say so',
      see: 'server.md',
    },
  ),
  'iac-server-token': optional(path, { means: 'file of the token for it; read anew at each request' }),
  'iac-server-ca': optional(path, {
    means: 'file of the certificates that it is trusted by',
    otherwise: "the system's",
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

/** The kinds of Ramen's hub. */
export const RAMEN = group('Placements', {
  'ramen-namespace': setting({ ...text, placeholder: 'name' }, 'ramen-system', {
    means: "namespace of the settings and of the Lease of Ramen's hub operator",
  }),
});

/** Whom the worker acts as on that hub, and whom it believes there. */
export const PLACEMENT_ACCOUNT = group('Placements', {
  'placement-service-account': optional(account, {
    means: 'service account that writes on the hub for placements',
    otherwise: 'placements fail with Forbidden, unless --controller-identity is set',
  }),
  'gitops-namespaces': setting(listOf({ ...text, placeholder: 'name' }), 'openshift-gitops,argocd', {
    means: 'namespaces of the hub from which an ApplicationSet may have another namespace protected',
  }),
});

/** Whom the worker acts as for migrations. */
export const MIGRATION_ACCOUNT = group('Migrations', {
  'migration-service-account': optional(account, {
    means: 'service account that reads hubs and issues credentials for migrations',
    otherwise: 'migrations fail, unless --controller-identity is set',
    see: 'migration.md',
  }),
});

/** Keys of what passes through Temporal. */
export const KEYS = group('Encryption and seals', {
  'encryption-keys': optional(path, {
    means: 'folder of the keys that payloads in Temporal are encrypted with',
    otherwise: 'payloads are in the clear',
    see: 'encryption.md',
  }),
  'seal-ring': optional(path, {
    means: 'file of the keys of seals',
    otherwise: 'Secret drover-seal in the namespace of the installation',
    see: 'operating.md#keys-of-seals',
  }),
  'accept-unsealed-until': optional(unsealedUntil, {
    means: 'moment, at most 24h ahead, until which runs that a release without seals has begun go on',
    see: 'operating.md#keys-of-seals',
  }),
});

/** Options about probes, metrics, profiles and the log. */
type ProbeOptions = Record<'health-host' | 'log-level', Option<string>> &
  Record<'health-port' | 'metrics-port' | 'profile-port', Option<number | undefined>> &
  Record<'metrics-exemplars', Option<boolean>>;

/**
 * Probes, metrics, profiles and the log.
 *
 * @param healthPort what holds where no port is given
 */
export const probes = (healthPort: string): ProbeOptions =>
  group('Probes, metrics, profiles and log', {
    'health-host': setting(host, '127.0.0.1', {
      means: 'address that probes and metrics are served on; 0.0.0.0 in a pod',
    }),
    'health-port': optional(port, {
      means: 'port of /healthz, /readyz and /metrics',
      otherwise: healthPort,
    }),
    'metrics-port': optional(port, { means: 'a further port of the same; may be the same one' }),
    'metrics-exemplars': setting(onOff, 'false', {
      means:
        'histograms name a trace beside each bucket, and metrics are served in the format of OpenMetrics; needs traces',
      see: 'observability.md#exemplars',
    }),
    'profile-port': optional(port, {
      means: 'port, on the loopback interface alone, at which those who may take profiles of the program',
      otherwise: 'none',
      see: 'observability.md#profiles',
    }),
    'log-level': setting(oneOf('trace', 'debug', 'info', 'warn', 'error', 'fatal'), 'info', {
      means: 'least severe lines that are logged, in JSON, on standard output',
    }),
  });

/** Ports that every program may listen on, by flag. Probes and metrics may share one. */
export const portsOf = (
  values: Readonly<Record<'health-port' | 'metrics-port' | 'profile-port', number | undefined>>,
): Record<string, number | undefined> => ({
  '--health-port': values['health-port'],
  ...(values['metrics-port'] !== values['health-port'] && { '--metrics-port': values['metrics-port'] }),
  '--profile-port': values['profile-port'],
});

/** What is wrong with ports, by flag: two servers cannot listen on one. */
export function portClashes(ports: Readonly<Record<string, number | undefined>>): string[] {
  const taken = new Map<number, string>();
  return Object.entries(ports).flatMap(([flag, port]) => {
    if (port === undefined || port === 0) return [];
    const other = taken.get(port);
    taken.set(port, flag);
    return other === undefined ? [] : [`${other} and ${flag} are both ${port}: give each a port of its own`];
  });
}
