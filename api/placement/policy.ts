/** The replication settings of a DRPolicy. */
import type { DRPolicy } from './types.js';

/** Whether a policy replicates synchronously, with both clusters sharing one storage system (Metro DR). */
export function isMetro({ spec, status }: DRPolicy): boolean {
  if ((status?.sync?.peerClasses ?? []).length > 0) return true;
  if ((status?.async?.peerClasses ?? []).length > 0) return false;
  return spec.schedulingInterval === undefined || /^0*[mhd]?$/.test(spec.schedulingInterval);
}

const UNITS = { m: 60_000, h: 3_600_000, d: 86_400_000 };

/** Returns the interval between syncs, or 0 if there is no schedule. */
export function schedulingIntervalMs({ spec }: Pick<DRPolicy, 'spec'>): number {
  const [, amount = '0', unit = 'm'] = /^(\d+)([mhd])$/.exec(spec.schedulingInterval ?? '') ?? [];
  return Number(amount) * UNITS[unit as keyof typeof UNITS];
}
