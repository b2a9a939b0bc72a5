/** Summarizes the NetworkFences of a DRCluster as one fence, which has succeeded once all of them have (P23.3). */
import { isManagedClusterAvailable, viewState } from '../../../api/placement/managed-objects.js';
import type { DRCluster, ManagedClusterView } from '../../../api/placement/types.js';
import type { DrClusterObservation } from '../../../workflows/placement/contract/cluster.js';
import { buildFenceView, listFences, type FenceSpec, type FenceWork } from './fence.js';
import { planFences, type FencePlan } from './fence-plan.js';
import type { PlacementHubClient } from '../hub.js';
import { ensureView } from '../observe/views.js';

type FenceFacts = NonNullable<DrClusterObservation['fence']>;
type FenceResult = Pick<FenceFacts, 'result' | 'message'>;
export type ObservedFence = FenceWork & FenceResult;

export async function observeFences(
  hub: PlacementHubClient,
  { name, drCluster }: { name: string; drCluster: DRCluster | undefined },
  { metroPeers, allPeers, mayWrite }: { metroPeers: string[]; allPeers: string[]; mayWrite: boolean },
): Promise<Pick<DrClusterObservation, 'fence' | 'fenceable'>> {
  const all = await listFences(hub, name, allPeers);
  // A fence on any other peer protects nothing, but unfencing must still remove it.
  const metroPeer = metroPeers.find((each) => all.some(({ peer }) => peer === each));
  const peer = metroPeer ?? all[0]?.peer;
  const fencer = metroPeer ?? metroPeers[0];
  const plan =
    drCluster === undefined || fencer === undefined ? undefined : await planFences(hub, drCluster, fencer);
  const fenceable = plan === undefined || plan.ok ? ({ ok: true } as const) : plan;
  if (peer === undefined) return { fenceable };
  const isAvailable = isManagedClusterAvailable(await hub.managedCluster(peer));
  const fences = await Promise.all(
    all
      .filter((fence) => fence.peer === peer)
      .map(async (fence) => {
        const wanted = buildFenceView(fence);
        // Hub backups do not contain views.
        const view =
          mayWrite && !isTerminating(fence)
            ? await ensureView(hub, wanted)
            : await hub.view(peer, wanted.metadata.name);
        return { ...fence, ...(isAvailable && readFenceResult(view, fence.spec)) };
      }),
  );
  const cidrs = drCluster?.spec.cidrs ?? [];
  const fence = summarizeFences(fences, { peer, cidrs, plan: metroPeer === undefined ? undefined : plan });
  return { fenceable, fence: { ...fence, ...(metroPeer === undefined && { isMisplaced: true }) } };
}

const isTerminating = ({ work }: FenceWork): boolean => work.metadata.deletionTimestamp !== undefined;

/** The state is Fenced while any manifest says so. */
export function summarizeFences(
  fences: readonly ObservedFence[],
  { peer, cidrs, plan }: { peer: string; cidrs: readonly string[]; plan: FencePlan | undefined },
): FenceFacts {
  const live = fences.filter((fence) => !isTerminating(fence));
  const [uid = '', ...otherUids] = fences.map(({ work }) => work.metadata.uid ?? '');
  const identity = { peer, uid, ...(otherUids.length > 0 && { otherUids }), deleting: live.length === 0 };
  if (!live.some(({ spec }) => spec.fenceState === 'Fenced'))
    return { ...identity, state: 'Unfenced', ...combineResults(live) };
  if (plan?.ok !== true) return { ...identity, state: 'Fenced' };
  const needed = live.filter(
    ({ name, spec }) =>
      plan.fences.some((wanted) => wanted.name === name) &&
      spec.fenceState === 'Fenced' &&
      cidrs.every((cidr) => spec.cidrs?.includes(cidr)),
  );
  return needed.length < plan.fences.length
    ? { ...identity, state: 'Fenced', isIncomplete: true }
    : { ...identity, state: 'Fenced', ...combineResults(needed) };
}

function combineResults(fences: readonly ObservedFence[]): FenceResult {
  const open = fences.filter(({ result }) => result !== 'Succeeded');
  const fence = open.find(({ result }) => result !== undefined) ?? open[0];
  if (fence === undefined) return fences.length > 0 ? { result: 'Succeeded' } : {};
  const where = `NetworkFence ${fence.name} on ${fence.peer}`;
  return fence.result === undefined
    ? { message: `${where} has no result yet` }
    : { result: fence.result, message: `${where}: ${fence.message ?? fence.result}` };
}

/**
 * Returns the result for what the manifest requests. A NetworkFence has no observedGeneration, so its message is used
 * to determine which state the result is for.
 */
function readFenceResult(view: ManagedClusterView | undefined, wanted: FenceSpec): FenceResult {
  if (view === undefined || viewState(view) !== 'found') return {};
  const { spec, status } = (view.status?.result ?? {}) as { spec?: FenceSpec; status?: FenceResult };
  const { result, message = '' } = status ?? {};
  const isOfOtherState =
    result === 'Succeeded' && /unfenc/i.test(message) !== (wanted.fenceState === 'Unfenced');
  const isApplied = spec?.fenceState === wanted.fenceState && String(spec?.cidrs) === String(wanted.cidrs);
  return isApplied && !isOfOtherState && result !== undefined ? { result, message } : {};
}
