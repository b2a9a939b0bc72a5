/** The results of validating a DRPlacementControl (P2). */

type DrpcRejectionReason =
  | 'Invalid'
  | 'UnsupportedField'
  | 'PlacementConflict'
  | 'VrgConflict'
  | 'ForeignNamespace'
  | 'NamespaceMismatch'
  | 'LeftBehind';

/** A validation result. `message` gives the field path, the value and the allowed values. */
export type DrpcFinding =
  | { kind: 'refused'; reason: DrpcRejectionReason; message: string }
  | { kind: 'awaited'; message: string }
  | {
      kind: 'warning';
      reason: 'PreferredClusterIgnored' | 'NetworkMappingIgnored' | 'ClusterReplicasIgnored';
      message: string;
    };

export const refused = (message: string, reason: DrpcRejectionReason = 'Invalid'): DrpcFinding => ({
  kind: 'refused',
  reason,
  message,
});
export const awaited = (message: string): DrpcFinding => ({ kind: 'awaited', message });
