/**
 * The Lease of Ramen's hub operator. While that operator holds it, Drover does not reconcile Ramen resources (P1.4).
 */
import { RAMEN_LEASE } from './names.js';

/** The fields of a Lease that Drover reads. */
export interface RamenLease {
  spec?: { holderIdentity?: string | null; renewTime?: string; leaseDurationSeconds?: number };
}

/** The duration that OpenShift operators use. It applies if the Lease does not specify one. */
const DEFAULT_LEASE_SECONDS = 137;

export const ramenLeaseKey = (
  namespace: string,
): Record<'apiVersion' | 'kind' | 'namespace' | 'name', string> => ({
  apiVersion: 'coordination.k8s.io/v1',
  kind: 'Lease',
  namespace,
  name: RAMEN_LEASE,
});

/** Whether the Lease is held at `now`, in epoch milliseconds. */
export function isRamenLeaseHeld(lease: RamenLease | undefined, now: number): boolean {
  const { holderIdentity, renewTime = '', leaseDurationSeconds = DEFAULT_LEASE_SECONDS } = lease?.spec ?? {};
  return (holderIdentity ?? '') !== '' && Date.parse(renewTime) + leaseDurationSeconds * 1000 > now;
}

/** The fields of the hub operator's Deployment that Drover reads. */
export interface RamenDeployment {
  metadata: { namespace?: string; name: string };
  status?: { replicas?: number; conditions?: { type: string; lastUpdateTime?: string }[] };
}

/** Finds an operator that holds no Lease in Ramen's namespace: it runs elsewhere, or without leader election. */
export const RAMEN_DEPLOYMENTS = {
  type: { apiVersion: 'apps/v1', kind: 'Deployment' },
  fieldSelector: 'metadata.name=ramen-hub-operator',
} as const;

export const hasRamenPods = ({ status }: RamenDeployment): boolean => (status?.replicas ?? 0) > 0;
