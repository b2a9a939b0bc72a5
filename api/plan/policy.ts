/** Combines the DRPolicies for a namespace into the rules that its plans must follow. */
import { formatTruncatedList, normalizeHost } from '../core/text.js';
import { findEscalation } from './escalation.js';
import { isObject } from '../core/json.js';
import type { DRPolicySpec, Escalation, KindRule } from './schema/policy.js';
import { refuseTokenDestination } from './cloud/audiences.js';
import type { TokenDestination } from './cloud/audiences.js';

/**
 * The combined policies for one namespace. Each method returns the reason for a rejection, or undefined if the request
 * is allowed.
 */
export interface Policy {
  /**
   * Checks a write to an object. Omit `operation` for a step that follows from an allowed operation, such as an undo.
   */
  refuseObject(object: Record<string, unknown>, operation?: string): string | undefined;
  /** Checks the namespace of an Exec or a Service call, and the pod once it is known. */
  refusePodAccess(access: PodAccess, namespace: string, pod?: Record<string, unknown>): string | undefined;
  /** Checks a host that an HTTP or Notify action connects to. */
  refuseHost(host: string, port: number): string | undefined;
  /** Whether `refuseHost` allows only the hosts of a list. */
  listsHosts?: boolean;
  /** Checks the API server of an action's `target`. */
  refuseCluster(host: string, port: number): string | undefined;
  /** Checks the ServiceAccount that a plan acts as. Undefined means the controller's own identity. */
  refuseAccount(name: string | undefined): string | undefined;
  /** Checks the audience and the receiver of a token of the plan's ServiceAccount. */
  refuseToken(destination: TokenDestination): string | undefined;
  /** Headers that every HTTP request must carry, by lowercase name. */
  headers?: Readonly<Record<string, string>>;
}

/** The lists of a DRPolicy that open pods to plans. */
export type PodAccess = 'exec' | 'services';

const ALLOW_HINT = 'an administrator can allow it in a DRPolicy for the namespace';

/**
 * Combines the policies for a namespace. As with NetworkPolicy, a list is enforced as soon as any policy sets it, and
 * the lists of several policies are additive. With no policy, everything that the ServiceAccount may do is allowed,
 * except escalations and ServiceAccount tokens.
 *
 * @param isUnknown returns true for a value that is not known yet; such a value is never rejected
 */
export function policyFor(
  namespace: string,
  policies: readonly DRPolicySpec[],
  isUnknown: (value: unknown) => boolean = () => false,
): Policy {
  const own = policies.filter((policy) => matchesNamespace(policy.namespaces ?? ['*'], namespace));
  const union = <T>(of: (policy: DRPolicySpec) => readonly T[] | undefined): T[] | undefined => {
    const lists = own.map(of).filter((list) => list !== undefined);
    return lists.length === 0 ? undefined : lists.flat();
  };
  const kinds = union((policy) => policy.kinds);
  const hosts = union((policy) => policy.hosts);
  const clusters = union((policy) => policy.clusters);
  const accounts = union((policy) => policy.serviceAccounts);
  const allowed = new Set<Escalation>(own.flatMap((policy) => policy.allow ?? []));

  const refuseAddress =
    (list: readonly string[] | undefined, field: string) =>
    (host: string, port: number): string | undefined =>
      list === undefined || isUnknown(host) || list.some((entry) => matchesHost(entry, host, port))
        ? undefined
        : `${host}:${port} is not among the ${field} that a DRPolicy allows for plans in namespace ${namespace} (${formatList(list)}); ${ALLOW_HINT}`;

  return {
    refuseObject(object, operation) {
      const { apiVersion, kind } = object;
      const metadata = isObject(object.metadata) ? object.metadata : {};
      const what = `${String(kind)} ${String(metadata.name)}`;
      const found = findEscalation(object);
      if (found !== undefined && !allowed.has(found.class)) {
        return `${what} is refused as ${found.class}: ${found.why}; ${ALLOW_HINT} (allow: [${found.class}])`;
      }
      if (kinds === undefined || [apiVersion, kind, metadata.namespace, operation].some(isUnknown)) {
        return undefined;
      }
      if (kinds.some((rule) => allowsObject(rule, object, operation, namespace))) return undefined;
      const verb = operation === undefined ? 'write' : operation.toLowerCase();
      const where = typeof metadata.namespace === 'string' ? ` in namespace ${metadata.namespace}` : '';
      return `plans in namespace ${namespace} may not ${verb} ${String(apiVersion)} ${what}${where}; ${ALLOW_HINT} (kinds)`;
    },
    refusePodAccess: createPodAccessCheck(own, namespace, isUnknown),
    refuseHost: refuseAddress(hosts, 'hosts'),
    listsHosts: hosts !== undefined,
    refuseCluster: refuseAddress(clusters, 'clusters'),
    refuseToken: (destination) =>
      refuseTokenDestination(union((policy) => policy.audiences) ?? [], destination, namespace),
    refuseAccount(name) {
      if (accounts === undefined || (name !== undefined && accounts.includes(name))) return undefined;
      return `plans in namespace ${namespace} may act as ${formatList(accounts)}, but not as ${name ?? 'the controller'}; ${ALLOW_HINT} (serviceAccounts)`;
    },
  };
}

/** Unlike the other lists, these apply even if they are absent, so that an older policy still confines its plans. */
function createPodAccessCheck(
  policies: readonly DRPolicySpec[],
  planNamespace: string,
  isUnknown: (value: unknown) => boolean,
): Policy['refusePodAccess'] {
  return (access, namespace, pod) => {
    const list = policies.flatMap((policy) => policy[access] ?? []);
    const isListed = isUnknown(namespace) ? list.length > 0 : matchesNamespace(list, namespace);
    if (policies.length > 0 && !isListed)
      return `plans in namespace ${planNamespace} may not ${access === 'exec' ? 'run commands' : 'call Services'}${isUnknown(namespace) ? '' : ` in namespace ${namespace}`} (allowed: ${formatList(list)}); ${ALLOW_HINT} (${access})`;
    // A forwarded port gives access to the node only on the node's network.
    const reachesPrivileges = access === 'exec' || (isObject(pod?.spec) && pod.spec.hostNetwork === true);
    const found =
      pod && reachesPrivileges ? findEscalation({ ...pod, apiVersion: 'v1', kind: 'Pod' }) : undefined;
    return found === undefined || policies.some(({ allow = [] }) => allow.includes(found.class))
      ? undefined
      : `it is refused as ${found.class}: ${found.why}; ${ALLOW_HINT} (allow: [${found.class}])`;
  };
}

function allowsObject(
  rule: KindRule,
  { apiVersion, kind, metadata }: Record<string, unknown>,
  operation: string | undefined,
  planNamespace: string,
): boolean {
  const group = typeof apiVersion === 'string' && apiVersion.includes('/') ? apiVersion.split('/')[0] : '';
  const inList = (list: readonly string[], value: unknown): boolean =>
    list.includes('*') || list.includes(String(value));
  if (!inList(rule.apiGroups, group) || !inList(rule.kinds, kind)) return false;
  if (operation !== undefined && !(rule.operations ?? [operation]).some((one) => one === operation)) {
    return false;
  }
  const namespace = isObject(metadata) ? metadata.namespace : undefined;
  // For a cluster-scoped kind, being listed in the rule is enough.
  if (typeof namespace !== 'string') return true;
  return matchesNamespace(rule.namespaces ?? [planNamespace], namespace);
}

/** Whether a namespace matches one of the patterns: an exact name, `prefix*` or `*`. */
function matchesNamespace(patterns: readonly string[], namespace: string): boolean {
  return patterns.some((pattern) =>
    pattern.endsWith('*') ? namespace.startsWith(pattern.slice(0, -1)) : pattern === namespace,
  );
}

/** Whether an entry such as `host`, `host:port` or `*.domain` covers an address. */
export function matchesHost(entry: string, host: string, port: number): boolean {
  const { name, port: wanted } = splitHost(entry);
  if (wanted !== undefined && wanted !== port) return false;
  const asked = normalizeHost(host);
  return name.startsWith('*.')
    ? asked.endsWith(name.slice(1)) && asked.length > name.length - 1
    : asked === normalizeHost(name);
}

/** Parses `host`, `host:port`, `[address]:port` or a bare IPv6 address. */
function splitHost(entry: string): { name: string; port?: number } {
  const bracketed = /^\[([^\]]*)\](?::([0-9]+))?$/.exec(entry);
  const simple = bracketed ?? /^([^:]*)(?::([0-9]+))?$/.exec(entry);
  if (simple === null) return { name: entry };
  const [, name = '', port] = simple;
  return { name, ...(port !== undefined && { port: Number(port) }) };
}

/** Formats the entries of an allow list for a message. */
export const formatList = (list: readonly string[]): string => formatTruncatedList(list, 8) || 'none';
