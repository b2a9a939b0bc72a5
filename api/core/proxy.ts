/** Chooses an outbound proxy by the rules of Go's standard library, which kubectl and the Temporal CLI follow. */
import { BlockList, isIP } from 'node:net';

type Environment = Readonly<Record<string, string | undefined>>;

/** @param host a name or an address, without brackets */
export interface ProxyTarget {
  host: string;
  port: number;
}

/**
 * Returns the proxy that HTTPS_PROXY and NO_PROXY select for a server. Loopback servers never use one.
 *
 * @throws Error if HTTPS_PROXY is not a URL
 */
export function findEnvironmentProxy(target: ProxyTarget, env: Environment): URL | undefined {
  const proxy = env['HTTPS_PROXY'] || env['https_proxy'];
  const exceptions = (env['NO_PROXY'] || env['no_proxy'] || '').split(',');
  if (!proxy || target.host === 'localhost' || matchesNoProxy(['127.0.0.0/8', '::1', ...exceptions], target))
    return undefined;
  const url = proxy.includes('://') ? proxy : `http://${proxy}`;
  // The value may contain a password, so the message does not quote it.
  if (!URL.canParse(url)) throw new Error('HTTPS_PROXY is not a URL such as http://proxy.example:3128');
  return new URL(url);
}

/**
 * Whether a NO_PROXY list exempts a server. An entry is `*`, a CIDR, or an address or a domain with an optional port.
 * `example.com` includes its subdomains, and `.example.com` or `*.example.com` matches only them.
 */
export const matchesNoProxy = (entries: readonly string[], target: ProxyTarget): boolean =>
  entries.some((entry) => matchesEntry(entry.trim().toLowerCase(), target));

function matchesEntry(entry: string, { host, port }: ProxyTarget): boolean {
  if (entry === '*') return true;
  const withPort = /^(?:\[(.+)\]|([^:]+)):(\d+)$/.exec(entry);
  if (withPort !== null && Number(withPort[3]) !== port) return false;
  const pattern = withPort?.[1] ?? withPort?.[2] ?? entry.replace(/^\[(.+)\]$/, '$1');
  if (isIP(host) !== 0) return containsAddress(pattern, host);
  const [name, domain] = [host.toLowerCase(), pattern.replace(/^\*\./, '.')];
  return domain.startsWith('.') ? name.endsWith(domain) : domain !== '' && `.${name}`.endsWith(`.${domain}`);
}

function containsAddress(cidrOrAddress: string, address: string): boolean {
  const [network = '', bits] = cidrOrAddress.split('/');
  const version = isIP(network);
  const maxBits = version === 4 ? 32 : 128;
  const prefix = bits === undefined ? maxBits : /^\d+$/.test(bits) ? Number(bits) : Infinity;
  if (version !== isIP(address) || prefix > maxBits) return false;
  const family = version === 4 ? 'ipv4' : 'ipv6';
  const list = new BlockList();
  list.addSubnet(network, prefix, family);
  return list.check(address, family);
}

/** The host of a URL as {@link ProxyTarget} needs it. */
export const unbracketedHost = (url: URL): string => url.hostname.replace(/^\[|\]$/g, '');

/** The user name and password in a proxy URL, or undefined if it has none. */
export const proxyCredentials = ({
  username,
  password,
}: URL): { username: string; password: string } | undefined =>
  username === ''
    ? undefined
    : { username: decodeURIComponent(username), password: decodeURIComponent(password) };
