/**
 * Matches endpoints regardless of notation: by name, by any address the name resolves to and, for this machine, by any
 * of its addresses. Otherwise a different notation could bypass a rule.
 */
import { networkInterfaces } from 'node:os';
import { LRUCache } from 'lru-cache';
import ipaddr from 'ipaddr.js';
import { normalizeHost } from '../../api/core/text.js';
import { hostOf, hasUnknownTranslation, portOf, parseIpAddress } from './addresses.js';
import type { Address, HostResolver } from './addresses.js';
import { matchesHost } from '../../api/core/allowed-hosts.js';

export interface ProtectedEndpoint {
  /** A name, `*.domain`, an address, a CIDR, or {@link THIS_MACHINE}. */
  host: string;
  port: number;
  /** A description for messages, such as `Temporal's Web UI`. */
  what: string;
}

export interface EndpointMatcher {
  /**
   * Returns the matching endpoint, or undefined.
   *
   * @param host normalized with {@link normalizeHost}
   * @param address an address of that host, if known
   */
  at(host: string, port: number, address?: Address): ProtectedEndpoint | undefined;
  /** Resolves the endpoints' host names, unless that was done recently. Never throws. */
  refresh(): Promise<void>;
}

/** Matches every address of the machine that this process runs on. */
export const THIS_MACHINE = '127.0.0.1';

/** Host names are resolved again after this time. */
const FRESH_MS = 5000;
/** How long a resolved address keeps matching. Many names return only some of their addresses on each lookup. */
const REMEMBERED_MS = 10 * 60_000;
const MAX_REMEMBERED = 4096;
/** An unresponsive DNS server must not delay a failover. */
const DNS_TIMEOUT_MS = 1000;

export function createEndpointMatcher(
  endpoints: readonly ProtectedEndpoint[],
  resolve: HostResolver,
): EndpointMatcher {
  const named = endpoints.map((place) => ({ place, name: normalizeHost(place.host) }));
  const fixed = named.flatMap(({ place, name }) => {
    const address = parseIpAddress(name);
    return address === undefined ? [] : [{ place, address }];
  });
  const ranges = named.flatMap(({ place, name }) =>
    ipaddr.isValidCIDR(name) ? [{ place, cidr: ipaddr.parseCIDR(name) }] : [],
  );
  const toResolve = named.filter(
    ({ name }) => parseIpAddress(name) === undefined && !ipaddr.isValidCIDR(name) && !name.startsWith('*.'),
  );
  const ports = new Map(endpoints.map((place) => [place.port, place]));
  const seen = new LRUCache<string, { place: ProtectedEndpoint; address: Address }>({
    max: MAX_REMEMBERED,
    ttl: REMEMBERED_MS,
  });
  let lastLookup: { at: number; done: Promise<void> } | undefined;

  async function resolveNames(): Promise<void> {
    await Promise.all(
      toResolve.map(async ({ place, name }) => {
        const found = await resolve(name).catch(() => []);
        for (const { address: text } of found) {
          const address = parseIpAddress(text);
          if (address !== undefined) seen.set(`${address.toString()}:${place.port}`, { place, address });
        }
      }),
    );
  }

  function byAddress(address: Address, port: number): ProtectedEndpoint | undefined {
    const onPort = ports.get(port);
    if (onPort === undefined) return undefined;
    // The address could be translated to any endpoint on this port.
    if (hasUnknownTranslation(address)) return onPort;
    const own = ownAddresses();
    const isLocal = isLocalAddress(address, own);
    const matches = (entry: { place: ProtectedEndpoint; address: Address }): boolean =>
      entry.place.port === port &&
      (entry.address.toString() === address.toString() || (isLocal && isLocalAddress(entry.address, own)));
    return (
      fixed.find(matches)?.place ??
      [...seen.values()].find(matches)?.place ??
      ranges.find(
        ({ place, cidr: [network, bits] }) =>
          place.port === port && network.kind() === address.kind() && address.match(network, bits),
      )?.place
    );
  }

  return {
    at(host, port, address) {
      const byName = named.find(({ place, name }) => place.port === port && matchesHost(name, host));
      if (byName !== undefined) return byName.place;
      return address === undefined ? undefined : byAddress(address, port);
    },
    async refresh() {
      if (toResolve.length === 0) return;
      if (lastLookup === undefined || Date.now() - lastLookup.at > FRESH_MS) {
        lastLookup = { at: Date.now(), done: resolveNames() };
      }
      let timer: NodeJS.Timeout | undefined;
      const timeout = new Promise<void>((end) => (timer = setTimeout(end, DNS_TIMEOUT_MS)));
      await Promise.race([lastLookup.done, timeout]);
      clearTimeout(timer);
    },
  };
}

/** Not cached, because a machine's addresses can change while the process runs. */
function ownAddresses(): Set<string> {
  const all = Object.values(networkInterfaces()).flatMap((list) => list ?? []);
  return new Set(all.map(({ address }) => parseIpAddress(address)?.toString() ?? address));
}

/**
 * Loopback addresses count as this machine. So does the unspecified address, which operating systems connect to
 * locally.
 */
const isLocalAddress = (address: Address, own: ReadonlySet<string>): boolean =>
  ['loopback', 'unspecified'].includes(address.range()) || own.has(address.toString());

const ENDPOINT_SYNTAX = /^(?<host>\[[^\]]+\]|[^:[\]]+):(?<port>\d{1,5})$/;

/**
 * Parses an http or https URL, or `HOST:PORT` where the host is a name, `*.domain`, an IP address (IPv6 in brackets) or
 * a CIDR.
 *
 * @returns undefined if the text has none of these forms
 */
export function parseEndpoint(text: string): Pick<ProtectedEndpoint, 'host' | 'port'> | undefined {
  if (/^https?:\/\//i.test(text)) {
    const url = URL.canParse(text) ? new URL(text) : undefined;
    return url && { host: hostOf(url), port: portOf(url) };
  }
  const { host = '', port = '' } = ENDPOINT_SYNTAX.exec(text)?.groups ?? {};
  const name = normalizeHost(host);
  const isHost =
    parseIpAddress(name) !== undefined ||
    ipaddr.isValidCIDR(name) ||
    /^(\*\.)?[a-z0-9_]([a-z0-9_.-]*[a-z0-9_])?$/.test(name);
  const number = Number(port);
  return isHost && number > 0 && number <= 65_535 ? { host: name, port: number } : undefined;
}
