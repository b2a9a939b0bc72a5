/**
 * Finds the Metro applications that may still run on a fenced cluster (P23.5). The fence's ManifestWorks record them,
 * because a workload outlives its DRPlacementControl.
 */
import { vrgNamespaceOf } from '../../../api/placement/control.js';
import { isFencedNow, isLeftUnclean, mayBeSecondWriter } from '../../../api/placement/fenced.js';
import { vrgInView, vrgInWork } from '../../../api/placement/managed-objects.js';
import { DRPC, PLACEMENT_ANNOTATIONS, vrgViewName, vrgWorkName } from '../../../api/placement/names.js';
import { isMetro } from '../../../api/placement/policy.js';
import { recordedPlanOf } from '../../../api/placement/recorded-plan.js';
import { placementNameOf } from '../../../api/placement/selection.js';
import type { DRCluster, DRPlacementControl } from '../../../api/placement/types.js';
import { decisionFacts } from '../decision.js';
import { HUB_OBJECT_KEYS, type PlacementHubClient } from '../hub.js';
import { vrgFacts } from '../vrg/facts.js';
import { listFences, type FenceWork } from './fence.js';

const { writerPrefix } = PLACEMENT_ANNOTATIONS;

const marksOf = ({ work }: FenceWork): [key: string, name: string][] =>
  Object.entries(work.metadata.annotations ?? {}).filter(([key]) => key.startsWith(writerPrefix));

const markKeyOf = ({ metadata }: DRPlacementControl): string => `${writerPrefix}${metadata.uid}`;

async function mayStillWrite(
  hub: PlacementHubClient,
  control: DRPlacementControl,
  cluster: string,
): Promise<boolean> {
  if (!isLeftUnclean(recordedPlanOf(control), cluster)) return false;
  const { metadata, spec } = control;
  const policy = await hub.policy(spec.drPolicyRef.name ?? '');
  if (policy !== undefined && !isMetro(policy)) return false;
  const [decisions, view, work] = await Promise.all([
    hub.decisions({ namespace: metadata.namespace ?? '', name: spec.placementRef.name ?? '' }),
    hub.view(cluster, vrgViewName(metadata.name, vrgNamespaceOf(control))),
    hub.work(cluster, vrgWorkName(metadata.name, vrgNamespaceOf(control))),
  ]);
  const vrg = vrgInView(view);
  return mayBeSecondWriter({
    isPlaced: decisionFacts(decisions).current === cluster,
    manifestToken: vrgInWork(work)?.metadata.annotations?.[PLACEMENT_ANNOTATIONS.token],
    vrg: vrg && vrgFacts(vrg, false),
  });
}

/** Marks the fences with the applications that have left, and removes a mark once their cleanup has completed. */
export async function recordFenceHolders(hub: PlacementHubClient, cluster: string): Promise<void> {
  const fences = await listFences(hub, cluster, []);
  if (fences.length === 0) return;
  const marked = new Set(fences.flatMap(marksOf).map(([key]) => key));
  const annotations: Record<string, string | null> = {};
  for (const control of await hub.list<DRPlacementControl>(DRPC)) {
    const key = markKeyOf(control);
    if (marked.has(key) && !isLeftUnclean(recordedPlanOf(control), cluster)) annotations[key] = null;
    else if (!marked.has(key) && (await mayStillWrite(hub, control, cluster)))
      annotations[key] = placementNameOf(control);
  }
  if (Object.keys(annotations).length === 0) return;
  for (const { peer, work } of fences)
    await hub.kube.patch(
      HUB_OBJECT_KEYS.work(peer, work.metadata.name),
      { metadata: { annotations } },
      { kind: 'merge' },
    );
}

/** Names an application that would write beside the cluster that took over, if the fence were lifted. */
export async function findFenceHolder(
  hub: PlacementHubClient,
  { metadata: { name, generation, annotations } }: DRCluster,
  controls: readonly DRPlacementControl[],
): Promise<string | undefined> {
  if (annotations?.[PLACEMENT_ANNOTATIONS.workloadsStopped] === String(generation)) return undefined;
  const isFenced = async (cluster: string): Promise<boolean> => {
    const found = await hub.drCluster(cluster);
    return found !== undefined && isFencedNow(found);
  };
  for (const control of controls)
    if ((await mayStillWrite(hub, control, name)) && !(await isFenced(recordedPlanOf(control)?.target ?? '')))
      return `DRPlacementControl ${placementNameOf(control)}`;
  const existing = new Set(controls.map(markKeyOf));
  const [, deleted] =
    (await listFences(hub, name, [])).flatMap(marksOf).find(([key]) => !existing.has(key)) ?? [];
  return deleted && `the workload of the deleted DRPlacementControl ${deleted}`;
}
