import type { TemporalIdentity } from '../../client/runs/temporal-identity.js';

export type { TemporalIdentity } from '../../client/runs/temporal-identity.js';

/**
 * Whether a run recorded with these IDs is in a different Temporal from the connected one. If so, its absence from the
 * connected Temporal proves nothing (S5.15).
 */
export function isInOtherTemporal(
  recorded: TemporalIdentity | undefined,
  connected: TemporalIdentity,
): boolean {
  return (
    differs(recorded?.clusterId, connected.clusterId) || differs(recorded?.namespaceId, connected.namespaceId)
  );
}

const differs = (recorded: string | undefined, connected: string | undefined): boolean =>
  (recorded ?? '') !== '' && (connected ?? '') !== '' && recorded !== connected;
