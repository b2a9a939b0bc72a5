/**
 * Evaluates whether a VRG's application is protected, using Ramen's checks in Ramen's order (P10.5). Pure, so that the
 * bridge and activities agree.
 */
import { listOf } from './managed-objects.js';
import type { RamenCondition, VolumeReplicationGroup } from './types.js';

/** The Protected condition derived from a VRG. */
export interface Protection {
  ok: boolean;
  reason: 'Protected' | 'Progressing' | 'Error' | 'Unknown';
  /** The message of the first failing check. */
  message: string;
}

/** Condition reasons that indicate an error rather than work in progress. */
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
 * Runs the checks in order. The first failure supplies the reason and message.
 *
 * @param options.isAsync whether volumes are replicated on a schedule (Regional DR), in which case a group sync time is
 *   required
 */
export function protectedOf(vrg: VolumeReplicationGroup, { isAsync }: { isAsync: boolean }): Protection {
  const { metadata, spec, status } = vrg;
  if (status === undefined) return waiting('the VRG has no status yet');
  const conditions = listOf(status.conditions);
  const check = (type: string, isNeeded = true): Protection | undefined => {
    const found = conditions.find((condition) => condition.type === type);
    if (found === undefined) return isNeeded ? waiting(`the VRG has no ${type} condition yet`) : undefined;
    if (found.observedGeneration !== undefined && found.observedGeneration !== metadata.generation)
      return waiting(`${type} is for generation ${found.observedGeneration}`);
    return found.status === 'True' ? undefined : failing(found);
  };
  const isPrimary = status.state === 'Primary';
  return (
    check('HooksReady', false) ??
    check('ClusterDataReady') ??
    // A primary's data must be ready; a secondary's must be replicated.
    check(isPrimary ? 'DataReady' : 'DataProtected') ??
    check('DestinationInfoAvailable', false) ??
    check('NoClusterDataConflict', false) ??
    atGeneration(vrg) ??
    (spec.replicationState === 'primary' && isAsync && hasVolumes(vrg) && !status.lastGroupSyncTime
      ? waiting('no volume group has been synchronized yet')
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
    return waiting('the VRG has not observed its latest spec yet');
  const awaited = spec.replicationState === 'primary' ? 'Primary' : 'Secondary';
  return status?.state === awaited
    ? undefined
    : waiting(`the VRG is ${status?.state ?? 'in no state yet'}, not ${awaited}`);
}

const hasVolumes = ({ status }: VolumeReplicationGroup): boolean =>
  Array.isArray(status?.protectedPVCs) && status.protectedPVCs.length > 0;
