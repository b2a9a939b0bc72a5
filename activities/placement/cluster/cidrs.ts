/** Validates the CIDRs that fencing blocks (P23.4). Pure. */
import { BlockList, isIP } from 'node:net';
import type { CidrValidation } from '../../../workflows/placement/contract/cluster.js';

const MAX_LISTED = 20;

interface Subnet {
  address: string;
  prefix: number;
  family: 'ipv4' | 'ipv6';
}

function parseCidr(cidr: string): Subnet | undefined {
  const [, address = '', prefix = ''] = /^([^/%]+)\/(0|[1-9]\d{0,2})$/.exec(cidr) ?? [];
  const version = isIP(address);
  if (version === 0 || Number(prefix) > (version === 4 ? 32 : 128)) return undefined;
  return { address, prefix: Number(prefix), family: version === 4 ? 'ipv4' : 'ipv6' };
}

function contains(outer: Subnet, inner: Subnet): boolean {
  if (outer.family !== inner.family || outer.prefix > inner.prefix) return false;
  const list = new BlockList();
  list.addSubnet(outer.address, outer.prefix, outer.family);
  return list.check(inner.address, inner.family);
}

/** @param detected the addresses of the cluster's storage clients, as its DRClusterConfig reports them */
export function validateCidrs(cidrs: readonly string[], detected: readonly string[]): CidrValidation {
  if (cidrs.length === 0) return { ok: true, reason: 'Succeeded', message: 'spec.cidrs is empty' };
  const malformed = cidrs.filter((cidr) => parseCidr(cidr) === undefined);
  if (malformed.length > 0)
    return {
      ok: false,
      reason: 'InvalidCIDRsFormat',
      message: `spec.cidrs has malformed entries: ${list(malformed)}; write each as an address and a prefix length, such as 10.0.0.0/24`,
    };
  const subnets = cidrs.flatMap((cidr) => parseCidr(cidr) ?? []);
  const missing = detected.filter((cidr) => {
    const inner = parseCidr(cidr);
    return inner !== undefined && !subnets.some((outer) => contains(outer, inner));
  });
  if (missing.length > 0)
    return {
      ok: false,
      reason: 'DetectedCIDRsUnconfigured',
      message: `the cluster reaches its storage from ${list(missing)}, which a fence would not block; add them to spec.cidrs`,
    };
  return {
    ok: true,
    reason: 'Succeeded',
    message: 'spec.cidrs covers every storage client that the cluster reports',
  };
}

const list = (cidrs: readonly string[]): string =>
  cidrs
    .slice(0, MAX_LISTED)
    .map((cidr) => JSON.stringify(cidr.slice(0, 60)))
    .join(', ') + (cidrs.length > MAX_LISTED ? ` and ${cidrs.length - MAX_LISTED} more` : '');
