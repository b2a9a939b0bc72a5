import type { TemporalIdentity } from '../../temporal/temporal-identity.js';

export type { TemporalIdentity } from '../../temporal/temporal-identity.js';

/**
 * Whether a run recorded with these IDs is in a different Temporal from the connected one. If so, its absence from the
 * connected Temporal proves nothing (S5.15). The namespace ID decides, because a replicated namespace keeps it when it
 * fails over to another cluster.
 */
export function isInOtherTemporal(
  recorded: TemporalIdentity | undefined,
  connected: TemporalIdentity,
): boolean {
  const id = recorded?.namespaceId && connected.namespaceId ? 'namespaceId' : 'clusterId';
  return Boolean(recorded?.[id] && connected[id]) && recorded?.[id] !== connected[id];
}
