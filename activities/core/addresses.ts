import { normalizeHost } from '../../api/core/text.js';

/** Parses and normalizes hosts and IP addresses, whichever notation they use. */
import ipaddr from 'ipaddr.js';

/** An IPv4 or IPv6 address. */
export type Address = ipaddr.IPv4 | ipaddr.IPv6;

/** Networks may translate this block however they like (RFC 8215), so the real destination is unknown. */
const LOCAL_NAT64 = ipaddr.parseCIDR('64:ff9b:1::/48');

/**
 * Parses an IP address, including decimal, octal and hexadecimal notations and zones. Returns undefined for a host
 * name.
 */
export function parseIpAddress(text: string): Address | undefined {
  const bare = text.split('%', 1)[0] ?? text;
  return ipaddr.isValid(bare) ? unwrap(ipaddr.parse(bare)) : undefined;
}

/** Extracts the IPv4 address embedded in an IPv6 address (mapped, compatible, translated or 6to4). */
function unwrap(address: Address): Address {
  if (address.kind() === 'ipv4') return address;
  const v6 = address as ipaddr.IPv6;
  const bytes = v6.toByteArray();
  const embedded = (offset: number): ipaddr.IPv4 => new ipaddr.IPv4(bytes.slice(offset, offset + 4));
  switch (v6.range()) {
    case 'ipv4Mapped':
    case 'rfc6145':
      return embedded(12);
    case 'rfc6052':
      return hasUnknownTranslation(v6) ? v6 : embedded(12);
    case '6to4':
      return embedded(2);
    default: {
      const compatible =
        bytes.slice(0, 12).every((byte) => byte === 0) && bytes.slice(12, 15).some((byte) => byte > 0);
      return compatible ? embedded(12) : v6;
    }
  }
}

/** Whether an intermediate network may translate the address into any other address. */
export const hasUnknownTranslation = (address: Address): boolean =>
  address.kind() === 'ipv6' && (address.match(LOCAL_NAT64) || address.range() === 'teredo');

/** The normalized host of a URL. */
export const hostOf = (url: URL): string => normalizeHost(url.hostname);

/** Port of an http or https URL. */
export const portOf = (url: URL): number => Number(url.port) || (url.protocol === 'https:' ? 443 : 80);

/** Resolves a host name to all its addresses. */
export type HostResolver = (host: string) => Promise<{ address: string; family: number }[]>;
