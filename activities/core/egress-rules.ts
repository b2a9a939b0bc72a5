/** The egress policy's rules for rejecting hosts and addresses, and their messages. */
import ipaddr from 'ipaddr.js';
import { normalizeHost } from '../../api/core/text.js';
import { hostOf, portOf, parseIpAddress } from './addresses.js';
import type { Address, HostResolver } from './addresses.js';
import { createEndpointMatcher } from './endpoints.js';
import type { ProtectedEndpoint } from './endpoints.js';
import { matchesHost } from '../../api/core/allowed-hosts.js';

/** Egress policy settings. List entries are host names, `*.example.org`, IP addresses or CIDRs. */
export interface EgressOptions {
  /** The namespace of the installation. */
  ownNamespace?: string;
  /** If not empty, only these hosts are allowed. An entry given as an address or CIDR can allow any address range. */
  allow?: readonly string[];
  /** Always blocked. Takes precedence over `allow`. */
  deny?: readonly string[];
  /** Whether loopback addresses are allowed. Only for the local environment. */
  allowLoopback?: boolean;
  /** URLs of the cluster's own API servers. Blocked unless `allow` lists them by address. */
  apiServers?: readonly string[];
  /** Drover's own endpoints. Always blocked, under any name, address or notation. */
  never?: readonly ProtectedEndpoint[];
  /** An HTTP proxy for all connections, except those to hosts that match an entry in the format of NO_PROXY. */
  proxy?: { url: URL; except: readonly string[] } | undefined;
}

export interface EgressRules {
  /** Returns why one of a host's addresses is blocked, or undefined if it is allowed. */
  refuseAddress: (host: string, address: Address, port: number) => string | undefined;
  /** Returns why a host is blocked, as far as that is known before DNS resolution. */
  refuseHost: (host: string, port: number) => string | undefined;
  /** Whether the allow list has an entry for this name, as opposed to one for its addresses. */
  isAllowedByName: (host: string) => boolean;
  /** Resolves the host names used in the rules again. */
  refresh: () => Promise<unknown>;
}

type Cidr = [Address, number];

interface HostList {
  names: string[];
  cidrs: Cidr[];
}

/** Cloud metadata endpoints outside the link-local range. They serve credentials. */
const METADATA = ['100.100.100.200', '168.63.129.16', '192.0.0.192', 'fd00:ec2::254', 'fd20:ce::254'].map(
  (text) => ipaddr.process(text).toNormalizedString(),
);
/** Address ranges that actions may reach by default. */
const ALLOWED_RANGES: ReadonlySet<string> = new Set(['unicast', 'private', 'uniqueLocal', 'carrierGradeNat']);
/** Descriptions of blocked ranges. Any other blocked range is reported as special-purpose. */
const REFUSED_RANGES: Record<string, string> = {
  unspecified: 'the unspecified address',
  loopback: 'a loopback address',
  linkLocal: 'a link-local address, which cloud providers use for instance metadata',
  deprecatedSiteLocal: 'a site-local address',
  multicast: 'a multicast address',
  broadcast: 'the broadcast address',
  reserved: 'a reserved address',
  discard: 'a discard address',
};
/**
 * Ports of etcd, kubelet, kube-controller-manager, kube-scheduler and Temporal. On a private address, nothing else is
 * expected to listen on them.
 */
const CONTROL_PLANE_PORTS = new Set([2379, 2380, 10250, 10255, 10257, 10259, 7233, 7243]);
/** Appended only to rejections that the allow list can override. */
export const ALLOW_HOST_HINT =
  "; an administrator can add it to the worker's egress allow list, DROVER_EGRESS_ALLOW";
const ALLOW_ADDRESS_HINT =
  "; an administrator can add the address to the worker's egress allow list, DROVER_EGRESS_ALLOW";
/** Whether a rejection message states that the allow list can override it. */
export const isFixableByAllowList = (refusal: string): boolean =>
  [ALLOW_HOST_HINT, ALLOW_ADDRESS_HINT].some((hint) => refusal.endsWith(hint));

const API_SERVER_NAMES = new Set([
  'kubernetes',
  'kubernetes.default',
  'kubernetes.default.svc',
  'kubernetes.default.svc.cluster.local',
]);

/** @throws Error if a list entry is not a host name, an IP address or a CIDR */
export function createEgressRules(options: EgressOptions, resolve: HostResolver): EgressRules {
  const allow = parseList('allow', options.allow ?? []);
  const deny = parseList('deny', options.deny ?? []);
  const limited = allow.names.length + allow.cidrs.length > 0;
  const never = createEndpointMatcher(options.never ?? [], resolve);
  const apiServers = createEndpointMatcher(
    (options.apiServers ?? []).map((server) => {
      const url = new URL(server);
      return { host: hostOf(url), port: portOf(url), what: "the cluster's own API" };
    }),
    resolve,
  );

  function refuseAddress(host: string, address: Address, port: number): string | undefined {
    const shown = parseIpAddress(host) === undefined ? `${host} (${address.toString()})` : host;
    const own = never.at(host, port, address);
    if (own !== undefined) return describeOwnEndpoint(`${shown}:${port}`, own);
    if (covered(deny, address)) return `${shown} is on the deny list`;
    if (covered(allow, address)) return undefined;
    if (apiServers.at(host, port, address) !== undefined) {
      return `${shown}:${port} is the cluster's own API${ALLOW_ADDRESS_HINT}`;
    }
    const special = describeSpecialAddress(address, options.allowLoopback === true);
    if (special !== undefined) return `${shown} ${special}${ALLOW_ADDRESS_HINT}`;
    if (limited && !listed(allow, host)) return `${shown} is not on the allow list${ALLOW_HOST_HINT}`;
    if (CONTROL_PLANE_PORTS.has(port) && isPrivate(address) && !listed(allow, host)) {
      return `${shown}:${port} is a control plane port${ALLOW_HOST_HINT}`;
    }
    return undefined;
  }

  function refuseHost(host: string, port: number): string | undefined {
    const address = parseIpAddress(host);
    if (address !== undefined) return refuseAddress(host, address, port);
    const own = never.at(host, port);
    if (own !== undefined) return describeOwnEndpoint(`${host}:${port}`, own);
    if (listed(deny, host)) return `${host} is on the deny list`;
    if (API_SERVER_NAMES.has(host) && !listed(allow, host)) {
      return `${host} is the cluster's own API${ALLOW_HOST_HINT}`;
    }
    return limited && allow.cidrs.length === 0 && !listed(allow, host)
      ? `${host} is not on the allow list${ALLOW_HOST_HINT}`
      : undefined;
  }

  return {
    refuseAddress,
    refuseHost,
    isAllowedByName: (host) => listed(allow, host),
    refresh: () => Promise.all([never.refresh(), apiServers.refresh()]),
  };
}

const listed = (list: HostList, host: string): boolean => list.names.some((name) => matchesHost(name, host));

const covered = (list: HostList, address: Address): boolean =>
  list.cidrs.some((cidr) => cidr[0].kind() === address.kind() && address.match(cidr));

const describeOwnEndpoint = (shown: string, { what }: ProtectedEndpoint): string =>
  `${shown} is ${what}: actions cannot reach Drover's own endpoints, regardless of the allow list`;

/** Describes a special-purpose address that actions must not reach. Returns undefined for other addresses. */
function describeSpecialAddress(address: Address, allowLoopback: boolean): string | undefined {
  if (METADATA.includes(address.toNormalizedString())) return 'serves cloud metadata';
  const range = address.range();
  if (ALLOWED_RANGES.has(range) || (range === 'loopback' && allowLoopback)) return undefined;
  return `is ${REFUSED_RANGES[range] ?? `a special-purpose address (${range})`}`;
}

const isPrivate = (address: Address): boolean =>
  ['private', 'uniqueLocal', 'carrierGradeNat', 'loopback'].includes(address.range());

function parseList(what: string, entries: readonly string[]): HostList {
  const list: HostList = { names: [], cidrs: [] };
  for (const written of entries) {
    const entry = normalizeHost(written.trim());
    if (ipaddr.isValidCIDR(entry)) {
      const [address, bits] = ipaddr.parseCIDR(entry);
      list.cidrs.push([address, bits]);
    } else if (ipaddr.isValid(entry)) {
      const address = ipaddr.process(entry);
      list.cidrs.push([address, address.kind() === 'ipv4' ? 32 : 128]);
    } else if (/^(\*\.)?[a-z0-9_]([a-z0-9_.-]*[a-z0-9_])?$/.test(entry)) {
      list.names.push(entry);
    } else {
      throw new Error(
        `egress ${what} list: ${JSON.stringify(written)} is not a host name, "*.domain", an IP address or a CIDR`,
      );
    }
  }
  return list;
}
