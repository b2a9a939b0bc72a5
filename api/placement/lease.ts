/** The Lease of Ramen's own hub operator: while that holds it, Drover leaves its kinds alone (P1.4). */
import { RAMEN_LEASE } from './names.js';

/** A Lease, as far as it is read. */
export interface Lease {
  spec?: { holderIdentity?: string | null; renewTime?: string; leaseDurationSeconds?: number };
}

/** Where a Lease does not say: the time that OpenShift's operators use. */
const DEFAULT_LEASE_SECONDS = 137;

/** Where the Lease is, by the namespace of the operator. */
export const leaseKey = (
  namespace: string,
): Record<'apiVersion' | 'kind' | 'namespace' | 'name', string> => ({
  apiVersion: 'coordination.k8s.io/v1',
  kind: 'Lease',
  namespace,
  name: RAMEN_LEASE,
});

/** Whether somebody holds it at a time, given in milliseconds. */
export function isHeld(lease: Lease | undefined, now: number): boolean {
  const { holderIdentity, renewTime = '', leaseDurationSeconds = DEFAULT_LEASE_SECONDS } = lease?.spec ?? {};
  return (holderIdentity ?? '') !== '' && Date.parse(renewTime) + leaseDurationSeconds * 1000 > now;
}
