/** Assesses the peer's copy from the bridge's caches (P29.4). */
import { primaryClusterOf, vrgNamespaceOf, declaresNoData } from '../../api/placement/control.js';
import {
  isManagedClusterAvailable,
  isVrg,
  objectsInList,
  viewState,
} from '../../api/placement/managed-objects.js';
import { RAMEN_ANNOTATIONS, vrgViewName } from '../../api/placement/names.js';
import {
  assessPeerCopy,
  OLD_AFTER_INTERVALS,
  type PeerCopy,
  withoutAge,
} from '../../api/placement/peer-copy.js';
import { schedulingIntervalMs } from '../../api/placement/policy.js';
import { recordedPlanOf } from '../../api/placement/recorded-plan.js';
import type { DRPlacementControl } from '../../api/placement/types.js';
import type { PlacementCaches } from './caches.js';
import { SLOW_VIEW_SECONDS } from '../../api/placement/crowd.js';
import { copyOriginOf } from '../../api/placement/recorded-copy.js';

export interface ObservedCopy {
  copy: PeerCopy;
  /** When a current copy becomes old, unless it is synced. */
  oldAt?: number;
}

/** Undefined unless the view of the primary has a result, even if that is from before an outage. */
export function observePeerCopy(
  control: DRPlacementControl,
  { managed, views }: Pick<PlacementCaches, 'managed' | 'views'>,
  now: number,
): ObservedCopy | undefined {
  const [primary = '', plan] = [primaryClusterOf(control), recordedPlanOf(control)];
  const cluster = plan?.clusters.find((each) => each !== primary);
  if (cluster === undefined) return undefined;
  const view = views.get(primary, vrgViewName(control.metadata.name, vrgNamespaceOf(control)));
  const vrg = view?.status?.result;
  if (view === undefined || !isVrg(vrg)) return undefined;
  const { metadata, spec, status } = vrg;
  const isOwn = metadata.annotations?.[RAMEN_ANNOTATIONS.drpcUid] === control.metadata.uid;
  if (!isOwn || spec.replicationState !== 'primary' || status?.state !== 'Primary') return undefined;
  const isAnswering =
    viewState(view) === 'found' && isManagedClusterAvailable(managed.get(undefined, primary));
  const intervalMs =
    spec.sync === undefined ? schedulingIntervalMs({ spec: { drClusters: [], ...spec.async } }) : undefined;
  const assess = (answeredAt: number): PeerCopy =>
    assessPeerCopy({
      cluster,
      intervalMs,
      report: {
        hasClaims: objectsInList(status.protectedPVCs).length > 0,
        lastSync: status.lastGroupSyncTime,
      },
      answeredAt: isAnswering ? answeredAt : undefined,
      origin: copyOriginOf(plan, primary),
      hasNoData: declaresNoData(control),
    });
  const copy = assess(now);
  if ((copy.kind !== 'Old' && copy.kind !== 'Current') || copy.lastSync === undefined || !intervalMs)
    return { copy };
  const limit = Date.parse(copy.lastSync) + OLD_AFTER_INTERVALS * intervalMs;
  if (copy.kind === 'Current') return { copy, oldAt: limit };
  // A view does not say when it was last read, only how often.
  const oldAt = limit + 1000 * Math.max(view.spec.scope.updateIntervalSeconds ?? 0, SLOW_VIEW_SECONDS);
  return now < oldAt ? { copy: assess(limit), oldAt } : { copy: withoutAge(copy) };
}
