/**
 * Controls which hosts HTTP actions may reach. Addresses are checked after DNS resolution, and the connection uses
 * exactly the address that was checked, which prevents DNS rebinding.
 */
import { lookup } from 'node:dns/promises';
import { connect as connectSocket, isIP } from 'node:net';
import type { LookupFunction, Socket } from 'node:net';
import { createSecureContext, type SecureContext } from 'node:tls';
import ipaddr from 'ipaddr.js';
import { buildConnector } from 'undici';
import { matchesNoProxy } from '../../api/core/proxy.js';
import { normalizeHost } from '../../api/core/text.js';
import { abortable } from '../../kube/abortable.js';
import { hostOf, portOf, parseIpAddress } from './addresses.js';
import type { HostResolver } from './addresses.js';
import { codeOf } from './causes.js';
import { ALLOW_HOST_HINT, createEgressRules } from './egress-rules.js';
import type { EgressOptions } from './egress-rules.js';
import { openTunnel } from './proxy-tunnel.js';

/** Checks hosts and connects to the allowed ones. */
export interface EgressPolicy {
  /** The namespaces of Drover and Temporal, whose pods no action may reach through an API server either. */
  readonly ownNamespaces: readonly string[];
  /** Returns why a URL is blocked and how to fix that, or undefined if it is allowed. Does not resolve host names. */
  refuse(url: URL): string | undefined;
  /** Like `refuse`, for protocols other than HTTP. */
  refuseHost(host: string, port: number): string | undefined;
  /**
   * Returns a connector for one request. It fails with {@link EgressRefused} if the host resolves to a blocked address,
   * and calls `onConnect` once the connection is established.
   */
  connector(options: ConnectorOptions): buildConnector.connector;
  /**
   * Resolves a host and checks every address. For a process that opens its own connection and must use only these
   * addresses.
   *
   * @throws EgressRefused, or a network error
   */
  addresses(host: string, port: number): Promise<{ address: string; family: number }[]>;
  /**
   * Opens a TCP connection, for protocols other than HTTP.
   *
   * @throws EgressRefused, or a network error
   */
  connect(target: { host: string; port: number; signal: AbortSignal }): Promise<Socket>;
  isProxied(host: string, port: number): boolean;
  /** The same rules with direct connections. */
  withoutProxy(): EgressPolicy;
}

export interface ConnectorOptions {
  /** Skips verification of the server's certificate. */
  insecure: boolean;
  onConnect: (socket: Socket) => void;
  /**
   * CA bundle and client certificate in PEM, and the server name to verify. Defaults: the system CAs, no client
   * certificate, and the host name.
   */
  tls?: { ca?: string; cert?: string; key?: string; servername?: string };
}

/** Thrown when the egress policy blocks a host. */
export class EgressRefused extends Error {
  override readonly name = 'EgressRefused';
}

const CONNECT_TIMEOUT_MS = 10_000;
const UNRESOLVABLE = ['ENOTFOUND', 'EAI_AGAIN'];

/**
 * Creates an egress policy. Without `allow`, public and private addresses are allowed, while loopback, link-local,
 * metadata and reserved addresses and the cluster's own API are blocked (S1.6; SEC5). Only `options.proxy`
 * selects a proxy; environment variables do not.
 *
 * @throws Error if a list entry is not a host name, an IP address or a CIDR
 */
export function createEgressPolicy(
  options: EgressOptions = {},
  resolve: HostResolver = resolveAll,
): EgressPolicy {
  const rules = createEgressRules(options, resolve);
  const resolveAllowed: ResolveAllowed = async (host, port) => {
    const refused = rules.refuseHost(host, port);
    if (refused !== undefined) throw new EgressRefused(refused);
    const found = parseIpAddress(host) === undefined ? resolve(host) : [toCanonicalAddress(host)];
    const [addresses] = await Promise.all([found, rules.refresh()]);
    for (const { address: text } of addresses) {
      const address = parseIpAddress(text);
      // One blocked address rejects the whole name, because DNS rebinding attacks use mixed responses.
      const why =
        address === undefined ? `${host} has no valid address` : rules.refuseAddress(host, address, port);
      if (why !== undefined) throw new EgressRefused(why);
    }
    return addresses;
  };
  /** The proxy connects to the addresses that were checked. It resolves a name only if the allow list names it. */
  const listTunnelTargets = async (host: string, port: number): Promise<string[]> => {
    try {
      return (await resolveAllowed(host, port)).map(({ address }) => address);
    } catch (error) {
      if (!UNRESOLVABLE.includes(codeOf(error) ?? '')) throw error;
      if (rules.isAllowedByName(host)) return [host];
      // A resolver outage must stay retryable.
      if (codeOf(error) !== 'ENOTFOUND') throw error;
      throw new EgressRefused(
        `${host} cannot be resolved here, so its addresses cannot be checked${ALLOW_HOST_HINT}`,
      );
    }
  };
  const { proxy } = options;
  const isProxied = (host: string, port: number): boolean =>
    proxy !== undefined && !matchesNoProxy(proxy.except, { host, port });
  const tunnel: Tunnel = (host, port, signal) => {
    if (proxy === undefined || !isProxied(host, port)) return undefined;
    return listTunnelTargets(host, port).then((hosts) =>
      openTunnel(proxy.url, { hosts, port, timeoutMs: CONNECT_TIMEOUT_MS, signal }),
    );
  };
  return {
    ownNamespaces: listOwnNamespaces(options),
    isProxied,
    withoutProxy: () => createEgressPolicy({ ...options, proxy: undefined }, resolve),
    refuse(url) {
      const host = hostOf(url);
      if (url.protocol !== 'http:' && url.protocol !== 'https:') {
        return `its scheme is ${JSON.stringify(url.protocol)}; only http and https are allowed`;
      }
      if (url.username !== '' || url.password !== '') {
        return 'it contains a user name or password; use headersFrom with a Secret';
      }
      return rules.refuseHost(host, portOf(url));
    },
    refuseHost: (host, port) => rules.refuseHost(normalizeHost(host), port),
    addresses: (host, port) => resolveAllowed(normalizeHost(host), port),
    connector: (connectorOptions) => createConnector(resolveAllowed, tunnel, connectorOptions),
    connect: (target) =>
      tunnel(normalizeHost(target.host), target.port, target.signal) ?? openSocket(resolveAllowed, target),
  };
}

/**
 * Resolves a host and checks all of its addresses.
 *
 * @throws EgressRefused
 */
type ResolveAllowed = (host: string, port: number) => Promise<{ address: string; family: number }[]>;

/** Opens a tunnel through the proxy, or returns undefined if the host is reached directly. */
type Tunnel = (host: string, port: number, signal?: AbortSignal) => Promise<Socket> | undefined;

function createConnector(
  resolveAllowed: ResolveAllowed,
  tunnel: Tunnel,
  { insecure, onConnect, tls }: ConnectorOptions,
): buildConnector.connector {
  let secureContext: SecureContext | undefined;
  async function connect(target: buildConnector.Options, callback: buildConnector.Callback): Promise<void> {
    // Parsing the certificates takes as long as a handshake. A bad one fails the connection.
    secureContext ??= tls && createSecureContext(tls);
    const settings = {
      timeout: CONNECT_TIMEOUT_MS,
      servername: tls?.servername,
      secureContext,
      rejectUnauthorized: !insecure,
    };
    const host = normalizeHost(target.hostname);
    const isTls = target.protocol === 'https:';
    const port = Number(target.port) || (isTls ? 443 : 80);
    const httpSocket = await tunnel(host, port);
    if (httpSocket === undefined)
      buildConnector({ ...settings, lookup: createPinnedLookup(await resolveAllowed(host, port)) })(
        target,
        callback,
      );
    else if (isTls) buildConnector(settings)({ ...target, httpSocket }, callback);
    else callback(null, httpSocket);
  }
  return (target, callback) => {
    connect(target, (...result) => {
      if (result[0] === null) onConnect(result[1]);
      callback(...result);
    }).catch((error: unknown) => callback(error instanceof Error ? error : new Error(String(error)), null));
  };
}

async function openSocket(
  resolveAllowed: ResolveAllowed,
  target: Parameters<EgressPolicy['connect']>[0],
): Promise<Socket> {
  const host = normalizeHost(target.host);
  const { port, signal } = target;
  const lookup = createPinnedLookup(await abortable(resolveAllowed(host, port), signal));
  return new Promise<Socket>((resolve, reject) => {
    const socket = connectSocket({ host, port, lookup, signal, timeout: CONNECT_TIMEOUT_MS });
    socket.once('error', reject);
    socket.once('timeout', () => {
      socket.destroy(new Error(`no connection within ${CONNECT_TIMEOUT_MS / 1000} s`));
    });
    socket.once('connect', () => {
      socket.setTimeout(0);
      socket.off('error', reject);
      resolve(socket);
    });
  });
}

/** The address of a Service has the form `name.namespace`, optionally followed by `.svc` and a domain. */
const listOwnNamespaces = ({ ownNamespace, never = [] }: EgressOptions): string[] =>
  [ownNamespace, ...never.map(({ host }) => /^[^.]+\.([^.]+)(?:\.svc(?:\..*)?)?$/.exec(host)?.[1])].flatMap(
    (name) => name ?? [],
  );

const resolveAll: HostResolver = (host) => lookup(host, { all: true });

/** Returns a DNS lookup function that only yields the addresses that were checked. */
function createPinnedLookup(addresses: { address: string; family: number }[]): LookupFunction {
  return (_host, options, callback) => {
    const wanted = options.family === 4 || options.family === 6 ? options.family : undefined;
    const matching = addresses.filter(({ family }) => wanted === undefined || family === wanted);
    const [first] = matching;
    if (first === undefined) {
      callback(
        Object.assign(new Error('no address of the requested IP family'), { code: 'ENOTFOUND' }),
        '',
        0,
      );
    } else if (options.all === true) {
      callback(null, matching);
    } else {
      callback(null, first.address, first.family);
    }
  };
}

/** Converts notations such as `0x7f.1` to the canonical form. */
function toCanonicalAddress(address: string): { address: string; family: number } {
  const family = isIP(address);
  return family === 0 ? { address: ipaddr.parse(address).toString(), family: 4 } : { address, family };
}
