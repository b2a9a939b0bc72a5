import type { Peer, ReadContext } from '../../../api/task-flow/context.js';

/** Creates the declared clients at once, and any other on first use. */
export function createPeers(
  declared: readonly Peer<unknown>[],
  env: Parameters<Peer<unknown>>[0],
): ReadContext['use'] {
  const clients = new Map(declared.map((peer) => [peer, peer(env)]));
  return <T>(peer: Peer<T>) => {
    if (!clients.has(peer)) clients.set(peer, peer(env));
    return clients.get(peer) as T;
  };
}
