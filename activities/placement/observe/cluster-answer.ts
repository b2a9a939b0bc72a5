/** Derives the state of a VRG on a managed cluster from its view: Found, Absent or Unknown (P3.3). Pure. */
import { isManagedClusterAvailable, isVrg, viewState } from '../../../api/placement/managed-objects.js';
import { compareFencingTokens } from '../../../api/placement/token.js';
import type { ManagedCluster, ManagedClusterView } from '../../../api/placement/types.js';
import type { ClusterAnswer } from '../../../workflows/placement/contract/observation.js';
import { vrgFacts } from '../vrg/facts.js';

/**
 * Interprets a cluster's view of the VRG.
 *
 * @param options.isNew whether the view was created after the caller asked
 * @param options.awaited the token at or above which a result counts as fresh
 */
export function toClusterAnswer(
  cluster: ManagedCluster | undefined,
  view: ManagedClusterView | undefined,
  options: { isNew: boolean; awaited?: string; isAsync: boolean },
): ClusterAnswer {
  const result = view?.status?.result;
  const vrg = isVrg(result) ? vrgFacts(result, options.isAsync) : undefined;
  const at = view?.status?.conditions?.[0]?.lastTransitionTime;
  const when = at === undefined ? {} : { at };
  const unknown = (
    reason: Extract<ClusterAnswer, { kind: 'Unknown' }>['reason'],
    message: string,
  ): ClusterAnswer => ({
    kind: 'Unknown',
    reason,
    message,
    ...(vrg !== undefined && { last: vrg }),
    ...when,
  });
  if (cluster === undefined) return unknown('NoManagedCluster', 'the ManagedCluster does not exist');
  if (!isManagedClusterAvailable(cluster))
    return unknown(
      'NotAvailable',
      'ManagedClusterConditionAvailable is not True: its agent is not reporting',
    );
  if (view === undefined) return unknown('NoAnswer', 'its view was removed');
  const state = viewState(view);
  const message = view.status?.conditions?.[0]?.message ?? '';
  switch (state) {
    case 'processing':
      return unknown('NoAnswer', 'its view has no result yet');
    case 'failed':
      return unknown('Failed', `its view failed: ${message.slice(0, 300)}`);
    case 'malformed':
      return unknown('Malformed', 'its view does not have exactly one condition of type Processing');
    case 'absent':
      return { kind: 'Absent', fresh: options.isNew, ...when };
    case 'found': {
      if (vrg === undefined)
        return unknown('Malformed', 'its view does not contain a VolumeReplicationGroup');
      const { awaited } = options;
      const isAwaited = awaited !== undefined && compareFencingTokens(vrg.token, awaited) >= 0;
      return { kind: 'Found', fresh: options.isNew || isAwaited, vrg, ...when };
    }
    default:
      return state satisfies never;
  }
}
