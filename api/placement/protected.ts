/** Whether what a VRG looks after is protected: the original's checks in their order (P10.5). Pure: bridge and activities agree on it. */
import { listOf } from './managed-objects.js';
import type { RamenCondition, VolumeReplicationGroup } from './types.js';

/** What condition Protected says of a VRG. */
export interface Protection {
  ok: boolean;
  reason: 'Protected' | 'Progressing' | 'Error' | 'Unknown';
  /** Of the first check that fails. */
  message: string;
}

/** Reasons of a condition that tell of a fault, not of work under way. */
const FAULTS = new Set([
  'Error',
  'UnknownError',
  'UploadError',
  'PeerClassNotFound',
  'StorageIDNotFound',
  'ClusterDataConflictPrimary',
  'ClusterDataConflictSecondary',
  'HookFailed',
]);

/**
 * Goes through the checks; the first one that fails gives reason and message.
 *
 * @param options.isAsync whether volumes are replicated at an interval (Regional): then a time of a group sync is awaited
 */
export function protectedOf(vrg: VolumeReplicationGroup, { isAsync }: { isAsync: boolean }): Protection {
  const { metadata, spec, status } = vrg;
  if (status === undefined) return waiting('the VRG has no status yet');
  const conditions = listOf(status.conditions);
  const check = (type: string, isNeeded = true): Protection | undefined => {
    const found = conditions.find((condition) => condition.type === type);
    if (found === undefined) return isNeeded ? waiting(`the VRG does not say ${type} yet`) : undefined;
    if (found.observedGeneration !== undefined && found.observedGeneration !== metadata.generation)
      return waiting(`${type} is of generation ${found.observedGeneration}`);
    return found.status === 'True' ? undefined : failing(found);
  };
  const isPrimary = status.state === 'Primary';
  return (
    check('HooksReady', false) ??
    check('ClusterDataReady') ??
    // A primary's data must be there; a secondary's must be a copy.
    check(isPrimary ? 'DataReady' : 'DataProtected') ??
    check('DestinationInfoAvailable', false) ??
    check('NoClusterDataConflict', false) ??
    atGeneration(vrg) ??
    (spec.replicationState === 'primary' && isAsync && hasVolumes(vrg) && !status.lastGroupSyncTime
      ? waiting('no group of volumes has been synchronized yet')
      : undefined) ??
    (isPrimary ? check('ClusterDataProtected') : undefined) ?? {
      ok: true,
      reason: 'Protected',
      message: 'the application is protected',
    }
  );
}

const waiting = (message: string): Protection => ({ ok: false, reason: 'Progressing', message });

function failing({ type, reason, message, status }: RamenCondition): Protection {
  const text = `${type}: ${message === undefined || message === '' ? reason : message}`;
  if (FAULTS.has(reason)) return { ok: false, reason: 'Error', message: text };
  return { ok: false, reason: status === 'Unknown' ? 'Unknown' : 'Progressing', message: text };
}

function atGeneration({ metadata, spec, status }: VolumeReplicationGroup): Protection | undefined {
  if (status?.observedGeneration !== metadata.generation)
    return waiting('the VRG has not looked at its newest spec yet');
  const awaited = spec.replicationState === 'primary' ? 'Primary' : 'Secondary';
  return status?.state === awaited
    ? undefined
    : waiting(`the VRG is ${status?.state ?? 'in no state yet'}, not ${awaited}`);
}

const hasVolumes = ({ status }: VolumeReplicationGroup): boolean =>
  Array.isArray(status?.protectedPVCs) && status.protectedPVCs.length > 0;
