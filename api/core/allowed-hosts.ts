/** Decides whether a Secret may be sent to a host (S8.12). */
import { ANNOTATIONS } from './group.js';

/** The parts of a Secret that the decision needs. */
export interface SecretOutline {
  metadata: { annotations?: Record<string, string> | undefined };
  data?: Record<string, string> | undefined;
}

const NOT_FIXED = "that address comes from the run's parameters, and is not one that the plan has fixed";

/** Whether `host` equals `name` or, if `name` is `*.domain`, is a subdomain of it. Both must be lowercase. */
export function matchesHost(name: string, host: string): boolean {
  return name.startsWith('*.')
    ? host.endsWith(name.slice(1)) && host.length > name.length - 1
    : host === name;
}

export const listIncludesHost = (list: string, host: string): boolean =>
  list.split(',').some((name) => matchesHost(name.trim().toLowerCase(), host.toLowerCase()));

export const describeUnlistedHost = (shown: string, host: string, allowed: string): string =>
  `${shown} may not be sent to ${host}: its annotation ${ANNOTATIONS.allowedHosts} allows ${JSON.stringify(allowed)}`;

/** @returns why the Secret may not be sent to a host that a request has given, or undefined if it may */
export function refuseGivenHost(
  { metadata, data = {} }: SecretOutline,
  shown: string,
  host: string,
): string | undefined {
  const allowed = metadata.annotations?.[ANNOTATIONS.allowedHosts];
  if (allowed !== undefined)
    return listIncludesHost(allowed, host) ? undefined : describeUnlistedHost(shown, host, allowed);
  // A CA is public, and is not sent.
  if (Object.keys(data).every((key) => key === 'ca.crt')) return undefined;
  return `${shown} may not be sent to ${host}: ${NOT_FIXED}; list the host in the Secret's annotation ${ANNOTATIONS.allowedHosts}, or set the address in the plan`;
}

/** For a credential that no annotated Secret stands behind. */
export const describeGivenHost = (shown: string, host: string): string =>
  `${shown} may not be sent to ${host}: ${NOT_FIXED}; list the host in spec.hosts of a DRPolicy, or set the address in the plan`;
