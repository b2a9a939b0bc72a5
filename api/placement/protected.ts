/**
 * Evaluates whether a VRG's application is protected, using Ramen's checks in Ramen's order (P10.5). Pure, so that the
 * bridge and activities agree.
 */
import { objectsInList } from './managed-objects.js';
import type { RamenCondition, VolumeReplicationGroup } from './types.js';

/** The Protected condition derived from a VRG. */
export interface VrgProtection {
  ok: boolean;
  reason: 'Protected' | 'Progressing' | 'Error' | 'Unknown';
  /** The message of the first failing check. */
  message: string;
}

/** Condition reasons that indicate an error rather than work in progress. */
const ERROR_REASONS = new Set([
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
 * required
 * @param options.hasNoData whether the application has declared that it needs no volume
 */
export function evaluateVrgProtection(
  vrg: VolumeReplicationGroup,
  { isAsync, hasNoData = false }: { isAsync: boolean; hasNoData?: boolean },
): VrgProtection {
  const { metadata, spec, status } = vrg;
  if (status === undefined) return waiting('the VRG has no status yet');
  const conditions = objectsInList(status.conditions);
  const check = (type: string, isNeeded = true): VrgProtection | undefined => {
    const found = conditions.find((condition) => condition.type === type);
    if (found === undefined) return isNeeded ? waiting(`the VRG has no ${type} condition yet`) : undefined;
    if (found.observedGeneration !== undefined && found.observedGeneration !== metadata.generation)
      return waiting(`${type} is for generation ${found.observedGeneration}`);
    return found.status === 'True' ? undefined : failing(found);
  };
  const isPrimary = status.state === 'Primary';
  const needsVolumes = !hasNoData || objectsInList(status.protectedPVCs).length > 0;
  return (
    checkHooks(vrg) ??
    check('ClusterDataReady') ??
    // A primary's data must be ready; a secondary's must be replicated.
    check(isPrimary ? 'DataReady' : 'DataProtected') ??
    check('DestinationInfoAvailable', false) ??
    check('NoClusterDataConflict', false) ??
    checkObservedState(vrg) ??
    (spec.replicationState === 'primary' && needsVolumes ? checkVolumes(vrg, isAsync) : undefined) ??
    (isPrimary ? check('ClusterDataProtected') : undefined) ?? {
      ok: true,
      reason: 'Protected',
      message: 'the application is protected',
    }
  );
}

const waiting = (message: string): VrgProtection => ({ ok: false, reason: 'Progressing', message });

function failing({ type, reason, message, status }: RamenCondition): VrgProtection {
  const text = `${type}: ${message === undefined || message === '' ? reason : message}`;
  if (ERROR_REASONS.has(reason)) return { ok: false, reason: 'Error', message: text };
  return { ok: false, reason: status === 'Unknown' ? 'Unknown' : 'Progressing', message: text };
}

function checkObservedState({ metadata, spec, status }: VolumeReplicationGroup): VrgProtection | undefined {
  if (status?.observedGeneration !== metadata.generation)
    return waiting('the VRG has not observed its latest spec yet');
  const expected = spec.replicationState === 'primary' ? 'Primary' : 'Secondary';
  return status?.state === expected
    ? undefined
    : waiting(`the VRG is ${status?.state ?? 'in no state yet'}, not ${expected}`);
}

/** Ramen leaves HooksReady Unknown, at the VRG's first generation, until a hook runs. Only a failure counts (P18.1). */
function checkHooks({ metadata, status }: VolumeReplicationGroup): VrgProtection | undefined {
  const hooks = objectsInList(status?.conditions).find(({ type }) => type === 'HooksReady');
  const hasFailed =
    hooks?.status === 'False' &&
    hooks.reason === 'HookFailed' &&
    hooks.observedGeneration === metadata.generation;
  return hasFailed ? failing(hooks) : undefined;
}

/** A primary without claims reports all its conditions as True, although it protects nothing (P18.2). */
function checkVolumes(
  { metadata, spec, status }: VolumeReplicationGroup,
  isAsync: boolean,
): VrgProtection | undefined {
  if (objectsInList(status?.protectedPVCs).length === 0) {
    const namespaces = Array.isArray(spec.protectedNamespaces)
      ? spec.protectedNamespaces
      : [metadata.namespace];
    return waiting(`spec.pvcSelector selects no PersistentVolumeClaim in namespace ${namespaces.join(', ')}`);
  }
  return isAsync && !status?.lastGroupSyncTime
    ? waiting('no volume group has been synchronized yet')
    : undefined;
}
