/** The replication settings of a DRPolicy. */
import { GROUP } from '../core/group.js';
import type { DRPolicy } from './types.js';

/** Whether a policy replicates synchronously, with both clusters sharing one storage system (Metro DR). */
export function isMetro({ spec, status }: DRPolicy): boolean {
  if ((status?.sync?.peerClasses ?? []).length > 0) return true;
  if ((status?.async?.peerClasses ?? []).length > 0) return false;
  return spec.schedulingInterval === undefined || /^0*[mhd]?$/.test(spec.schedulingInterval);
}

/** The condition that reports the discovery of a policy's peerClasses (P22.4). */
export const PEER_CLASSES_DISCOVERED = 'PeerClassesDiscovered';
/** On a DRPolicy: the StorageClasses of P22.5, separated by commas. */
export const UNLABELLED_CLASSES_ANNOTATION = `${GROUP}/unlabelled-storage-classes`;

/**
 * Returns why a first deploy must wait for the policy's peerClasses, if it must. The condition is Unknown only for a
 * limited time, so clusters that never report their classes delay a deploy but do not block it (P22.4).
 */
export function findPeerClassWait({ status }: DRPolicy): string | undefined {
  if ([status?.async, status?.sync].some((each) => (each?.peerClasses ?? []).length > 0)) return undefined;
  const condition = status?.conditions?.find(({ type }) => type === PEER_CLASSES_DISCOVERED);
  return condition?.status === 'Unknown' ? (condition.message ?? condition.reason) : undefined;
}

/** The StorageClasses whose peerClass would stop the replication of an existing VRG (P22.5). */
export const unlabelledStorageClasses = ({ metadata }: DRPolicy): string[] =>
  metadata.annotations?.[UNLABELLED_CLASSES_ANNOTATION]?.split(',') ?? [];

const UNITS = { m: 60_000, h: 3_600_000, d: 86_400_000 };

/** Returns the interval between syncs, or 0 if there is no schedule. */
export function schedulingIntervalMs({ spec }: Pick<DRPolicy, 'spec'>): number {
  const [, amount = '0', unit = 'm'] = /^(\d+)([mhd])$/.exec(spec.schedulingInterval ?? '') ?? [];
  return Number(amount) * UNITS[unit as keyof typeof UNITS];
}
