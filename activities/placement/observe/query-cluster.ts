/** Reads a cluster's VRG through its view, and sets how often that view is refreshed (P3.4, P3.6). */
import {
  findOtherWorkOwner,
  isManagedClusterAvailable,
  viewState,
  vrgInView,
} from '../../../api/placement/managed-objects.js';
import type { ManagedClusterView, VolumeReplicationGroup } from '../../../api/placement/types.js';
import type { KubeObject } from '../../../kube/object.js';
import type { ObserveTask } from '../../../workflows/placement/contract/activities.js';
import { awaitsProtection, type ClusterAnswer } from '../../../workflows/placement/contract/observation.js';
import type { DrpcContext } from '../drpc-context.js';
import { isMissingNamespace } from '../hub-errors.js';
import type { PlacementHubClient } from '../hub.js';
import { toClusterAnswer } from './cluster-answer.js';
import { buildVrgView, reconcileView, recreateView } from './views.js';
import { idleViewSeconds } from '../../../api/placement/crowd.js';

/** How long to wait for the result of a new view. In a crowd, the agent has a queue. */
const FRESH_MS = { alone: 5000, crowded: 30_000 };

/** A cluster's result, and the whole VRG that it is derived from. */
export interface ClusterReading {
  answer: ClusterAnswer;
  vrg?: VolumeReplicationGroup;
  pendingView?: string;
}

interface ClusterQuery {
  hub: PlacementHubClient;
  scene: DrpcContext;
  cluster: string;
  task: ObserveTask;
  signal: AbortSignal;
}

/** A cluster without a namespace on the hub can have no view. It must not keep the other cluster from being read. */
export const queryCluster = (query: ClusterQuery): Promise<ClusterReading> =>
  readView(query).catch((error: unknown) => {
    if (!isMissingNamespace(error)) throw error;
    const message = `its view cannot be created: ${error.message}`;
    return { answer: { kind: 'Unknown', reason: 'Failed', message } };
  });

async function readView(query: ClusterQuery): Promise<ClusterReading> {
  const { hub, scene, cluster, task } = query;
  const managed = await hub.managedCluster(cluster);
  const reading = { isNew: false, isAsync: !scene.isMetro, awaited: task.awaited[cluster] };
  if (managed === undefined) return { answer: toClusterAnswer(undefined, undefined, reading) };
  // Until the first placement, the names may turn out to belong to another DRPlacementControl, whose view must not be
  // touched (P2.9).
  const other =
    task.site.vrgNamespace === undefined
      ? findOtherWorkOwner(await hub.work(cluster, scene.names.work), scene.names.drpc)
      : undefined;
  if (other !== undefined)
    return { answer: { kind: 'Unknown', reason: 'NoAnswer', message: `its view belongs to ${other}` } };
  const isAvailable = isManagedClusterAvailable(managed);
  const pace = isAvailable && !task.slowed?.includes(cluster) ? task.pace : 'slow';
  // An unavailable cluster would not answer a new view, so keep the old one for users to inspect.
  const isAsked = isAvailable && (task.fresh === 'both' || task.fresh.includes(cluster));
  if (isAsked && task.judge !== undefined) hub.viewBudget.noteRequest(cluster, scene.names.view);
  const mayTrust = task.trusted === cluster && isCrowded(query) && hub.viewBudget.hasJustAnswered(cluster);
  const found = isAsked && !mayTrust ? undefined : await hub.view(cluster, scene.names.view);
  if (isAsked && !showsAwaitedSecondary(toClusterAnswer(managed, found, reading))) {
    const renewed = await renewView(query, pace === 'fast');
    if (renewed !== undefined && viewState(renewed) === 'found') hub.viewBudget.noteAnswer(cluster);
    // The cluster may have become unavailable in the meantime.
    return {
      answer: toClusterAnswer(await hub.managedCluster(cluster), renewed, { ...reading, isNew: true }),
      vrg: vrgInView(renewed),
      pendingView: renewed && viewState(renewed) === 'processing' ? renewed.metadata.uid : undefined,
    };
  }
  const shown = toClusterAnswer(managed, found, reading);
  // The first read after a promotion shows it only if the agent has just answered.
  if (task.mayRecall && isPromoted(shown) && isTarget(query)) hub.viewBudget.noteAnswer(cluster);
  const isFast = pace !== 'slow' && isStillAwaited(query, shown);
  const current = await reconcileView(hub, await buildPacedView(query, isFast, found), found);
  return { answer: toClusterAnswer(managed, current, reading), vrg: vrgInView(current) };
}

/** Only decides whether to ask. The workflow decides whether Secondary is confirmed. */
const showsAwaitedSecondary = (answer: ClusterAnswer): boolean =>
  answer.kind === 'Found' &&
  answer.fresh &&
  answer.vrg.state === 'Secondary' &&
  answer.vrg.observedGeneration === answer.vrg.generation;

/** Only a hint for the pace. The workflow decides whether the restore is proven. */
const isPromoted = (answer: ClusterAnswer): boolean =>
  answer.kind === 'Found' && answer.fresh && answer.vrg.state === 'Primary';

const isTarget = ({ task, cluster }: ClusterQuery): boolean =>
  task.authority.desired.spec.failoverCluster === cluster;

function isStillAwaited(query: ClusterQuery, answer: ClusterAnswer): boolean {
  const { task, cluster } = query;
  if (task.pace === 'untilProtected') return !isCrowded(query) && awaitsProtection(answer);
  // A failover waits for its source only after it has demoted it.
  const isSource = task.authority.desired.spec.action === 'Failover' && !isTarget(query);
  return !((task.slowedOnceReady === cluster || isSource) && isPromoted(answer) && isCrowded(query));
}

async function renewView(query: ClusterQuery, isFast: boolean): Promise<ManagedClusterView | undefined> {
  const { hub, cluster, task, signal } = query;
  const view = await buildPacedView(query, isFast);
  // Only new requests wait long, because the bridge limits their number. The source of a failover is probably down.
  const { action, failoverCluster } = task.authority.desired.spec;
  const isRequest =
    task.judge !== undefined &&
    task.pendingViews?.[cluster] === undefined &&
    task.fresh !== 'both' &&
    (action !== 'Failover' || cluster === failoverCluster);
  const waitMs = (): number => (isRequest && isCrowded(query) ? FRESH_MS.crowded : FRESH_MS.alone);
  return recreateView(hub, view, { waitMs, signal, keptUid: task.pendingViews?.[cluster] });
}

export async function slowDownView(query: ClusterQuery): Promise<void> {
  const { hub, scene, cluster } = query;
  const found = await hub.view(cluster, scene.names.view);
  const view = await buildPacedView(query, false, found);
  if (found !== undefined) await reconcileView(hub, view, found);
}

const isCrowded = ({ hub, scene }: ClusterQuery): boolean => hub.viewBudget.isCrowded(scene.clusters);

async function buildPacedView(
  { hub, scene: { names }, cluster }: ClusterQuery,
  isFast: boolean,
  found?: ManagedClusterView,
): Promise<KubeObject> {
  const current = found?.spec.scope.updateIntervalSeconds;
  const isSecondary = vrgInView(found)?.spec.replicationState === 'secondary';
  const idle = isFast ? undefined : idleViewSeconds(await hub.countViews(cluster), isSecondary);
  return buildVrgView(
    cluster,
    names,
    hub.viewBudget.intervalFor({ cluster, name: names.view, isFast, current, idle }),
  );
}
