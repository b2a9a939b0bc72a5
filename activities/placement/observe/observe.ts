/** `placement.observe`: reads the hub's state of a DRPlacementControl and the VRGs on its clusters (P3). */
import { findRamenCondition, declaresNoData, primaryClusterOf } from '../../../api/placement/control.js';
import { isFencedNow } from '../../../api/placement/fenced.js';
import { schedulingIntervalMs } from '../../../api/placement/policy.js';
import { vrgInWork } from '../../../api/placement/managed-objects.js';
import { PLACEMENT_ANNOTATIONS, RAMEN_ANNOTATIONS, RAMEN_FINALIZERS } from '../../../api/placement/names.js';
import type {
  DRCluster,
  DRPlacementControl,
  DRPolicy,
  ManifestWork,
  RamenCondition,
  VolumeReplicationGroup,
} from '../../../api/placement/types.js';
import type { ObserveTask } from '../../../workflows/placement/contract/activities.js';
import {
  lastVrgOf,
  type ClusterAnswer,
  type DrpcFacts,
  type HubClusterFacts,
  type HubFacts,
  type PlacementObservation,
} from '../../../workflows/placement/contract/observation.js';
import { findClaimedModes, listMaintenanceWorks } from '../claims.js';
import { decisionFacts } from '../decision.js';
import type { PlacementHubClient } from '../hub.js';
import { validateDrpcOnHub } from './validate.js';
import { readDrpcContext, type DrpcContext } from '../drpc-context.js';
import { queryCluster, slowDownView, type ClusterReading } from './query-cluster.js';
import { readRamenSettings, type RamenSettingsResult } from '../settings.js';
import { isVrgManifestCurrent } from '../vrg/current.js';
import { parseAwaitedClaims } from '../../../api/placement/awaited-claims.js';
import { listLiveStores } from '../stores/store.js';
import { listStoredClaims } from '../stores/stored-claims.js';
import { workFacts } from './work-facts.js';
import type { UserPlacement } from '../../../api/placement/placement-rule.js';
import { needsPeerCopies } from '../../../api/placement/recipe.js';
import { findFreshRequestTime, findMoveOrigins } from '../../../api/placement/request-origin.js';
import { parseStaleRequest } from '../../../api/placement/requests.js';
import {
  findUnprotectedClaims,
  listDeployedClaims,
  listExpendableClaims,
} from '../../../api/placement/deployed-claims.js';
import { parseOldCopy } from '../../../api/placement/peer-copy.js';

/** Also creates or recreates views, as the task requests. */
export async function observeDrpc(
  hub: PlacementHubClient,
  task: ObserveTask,
  signal: AbortSignal,
): Promise<PlacementObservation> {
  const { namespace, name, uid } = task.authority.entity;
  const scene = await readDrpcContext(hub, { namespace, name }, task.site, { isBrief: task.isBrief });
  const queried = task.clusters === 'both' ? scene.clusters : task.clusters;
  const unread = (task.slowed ?? []).filter((cluster) => !queried.includes(cluster));
  const [readings, claims] = await Promise.all([
    Promise.all(
      queried.map(async (cluster): Promise<[string, ClusterReading]> => [
        cluster,
        await queryCluster({ hub, scene, cluster, task, signal }),
      ]),
    ),
    Promise.all(
      scene.clusters.map(async (cluster) =>
        task.isBrief ? [] : findClaimedModes(await listMaintenanceWorks(hub, cluster), uid),
      ),
    ),
    Promise.all(unread.map((cluster) => slowDownView({ hub, scene, cluster, task, signal }))),
  ]);
  const clusters = Object.fromEntries(readings.map(([cluster, { answer }]) => [cluster, answer]));
  const live = Object.fromEntries(readings.map(([cluster, { vrg }]) => [cluster, vrg]));
  const liveStores = task.isBrief
    ? undefined
    : await listLiveStores({ hub, signal }, scene.drClusters, task.abandoned);
  return {
    stored: needsStoredClaims(task, Object.values(clusters))
      ? await listStoredClaims({ hub, signal }, scene)
      : undefined,
    unprotectedClaims: task.listsDeployedClaims && (await listUnprotectedClaims(hub, scene, live)),
    pendingViews: Object.fromEntries(
      readings.flatMap(([cluster, { pendingView }]) => (pendingView ? [[cluster, pendingView]] : [])),
    ),
    isCrowded: hub.viewBudget.isCrowded(scene.clusters),
    at: new Date(hub.kube.now()).toISOString(),
    // Read after the views, so that no view is newer than the manifest it is compared with.
    hub: { liveStores, ...(await readHubFacts(hub, scene, task, { answers: clusters, live, claims })) },
    clusters,
  };
}

async function listUnprotectedClaims(
  hub: PlacementHubClient,
  { drpc, names }: DrpcContext,
  live: ClusterFactsInput['live'],
): Promise<PlacementObservation['unprotectedClaims']> {
  if (drpc === undefined) return undefined;
  const deployed = await listDeployedClaims(hub.gitOpsObjects(names.drpc.namespace), drpc);
  const claims: Record<string, string[]> = {};
  for (const [cluster, vrg] of Object.entries(live))
    if (vrg?.spec.replicationState === 'primary')
      claims[cluster] = findUnprotectedClaims(deployed, drpc, vrg);
  // A fresh read of a silent primary discards its view's last result, which status still has.
  const primary = primaryClusterOf(drpc);
  const protectedPVCs = drpc.status?.resourceConditions?.resourceMeta?.protectedpvcs?.map((name) => ({
    name,
  }));
  if (primary !== undefined && live[primary] === undefined && protectedPVCs !== undefined)
    claims[primary] = findUnprotectedClaims(deployed, drpc, { status: { protectedPVCs } });
  return claims;
}

function needsStoredClaims({ listsStoredClaims }: ObserveTask, answers: readonly ClusterAnswer[]): boolean {
  if (listsStoredClaims !== 'ifBothRespond') return listsStoredClaims !== undefined;
  // A relocation waits for a silent cluster anyway, and that cluster's store would delay the next request.
  return (
    answers.every(({ kind }) => kind === 'Found') &&
    answers.some((answer) => (lastVrgOf(answer)?.claims ?? []).length > 0)
  );
}

async function readHubFacts(
  hub: PlacementHubClient,
  scene: DrpcContext,
  { authority: { desired, retire }, judge: validation, isBrief }: ObserveTask,
  {
    answers,
    live,
    claims,
  }: { answers: Record<string, ClusterAnswer>; live: ClusterFactsInput['live']; claims: string[][] },
): Promise<HubFacts> {
  const placementName = desired.spec.placement;
  const { drpc, policy, clusters, names } = scene;
  const place = { namespace: names.drpc.namespace, name: placementName ?? '' };
  const [settings, lease, placement, decisions, works] = await Promise.all([
    isBrief ? undefined : readRamenSettings(hub),
    hub.lease(),
    placementName === undefined ? undefined : hub.placement(place),
    placementName === undefined ? [] : hub.decisions(place),
    Promise.all(clusters.map((cluster) => hub.work(cluster, names.work))),
  ]);
  const byCluster = Object.fromEntries(clusters.map((cluster, index) => [cluster, works[index]]));
  const clusterEntries = await Promise.all(
    clusters.map(async (cluster, index): Promise<[string, HubClusterFacts]> => [
      cluster,
      await readClusterFacts(hub, {
        scene,
        cluster,
        works: byCluster,
        claims: claims[index] ?? [],
        live,
        settings,
        isRetiring: retire !== undefined,
      }),
    ]),
  );
  const judgement =
    validation === undefined
      ? undefined
      : await validateDrpcOnHub(hub, validation, { scene, placement, decisions, works, answers });
  return {
    leaseHeld: lease.isHeld,
    leaseRenewedAt: lease.renewedAt,
    ...(drpc !== undefined && { drpc: drpcFacts(drpc, hub.kube.now()) }),
    vrgNamespace: names.vrgNamespace,
    ...(policy !== undefined && { policy: policyFacts(policy, scene.isMetro) }),
    ...(placement !== undefined && { placement: placementFacts(placement, names.drpc) }),
    decision: decisionFacts(decisions),
    clusters: Object.fromEntries(clusterEntries),
    ...(judgement !== undefined && { judgement }),
  };
}

interface ClusterFactsInput {
  isRetiring: boolean;
  scene: DrpcContext;
  cluster: string;
  works: Record<string, ManifestWork | undefined>;
  claims: string[];
  /** Undefined in a brief observation. */
  settings: RamenSettingsResult | undefined;
  /** The VRGs in the views that were read. */
  live: Record<string, VolumeReplicationGroup | undefined>;
}

async function readClusterFacts(
  hub: PlacementHubClient,
  { scene, cluster, works, claims, live, isRetiring, settings }: ClusterFactsInput,
): Promise<HubClusterFacts> {
  const { drpc, policy, names, drClusters } = scene;
  const [namespaceWork, view] = await Promise.all([
    isRetiring ? hub.work(cluster, names.namespaceWork) : undefined,
    isRetiring ? hub.view(cluster, names.view) : undefined,
  ]);
  const work = works[cluster];
  const peer = scene.clusters.find((other) => other !== cluster) ?? '';
  const isCurrent = (before: VolumeReplicationGroup): boolean =>
    // Manifests are synced with the spec only while the placement is idle.
    settings === undefined ||
    drpc === undefined ||
    isVrgManifestCurrent(
      {
        drpc,
        policy,
        drClusters,
        cluster,
        vrgNamespace: names.vrgNamespace,
        before,
        peer: vrgInWork(works[peer]),
        live: live[cluster],
        ...(settings.kind === 'read' && { settings: settings.settings }),
      },
      Object.values(live).find((vrg) => vrg?.spec.replicationState === 'primary'),
    );
  const drCluster = drClusters.find(({ metadata }) => metadata.name === cluster);
  return {
    ...(work !== undefined && { work: workFacts(work, live[peer], isCurrent) }),
    ...(namespaceWork?.metadata.uid !== undefined && { namespaceWork: namespaceWork.metadata.uid }),
    ...(view?.metadata.uid !== undefined && { view: view.metadata.uid }),
    ...(drCluster !== undefined && { drCluster: drClusterFacts(drCluster) }),
    claims,
  };
}

function drClusterFacts(cluster: DRCluster): NonNullable<HubClusterFacts['drCluster']> {
  const { metadata, status } = cluster;
  const isTrue = (conditions: RamenCondition[] | undefined, type: string): RamenCondition | undefined =>
    conditions?.find((condition) => condition.type === type && condition.status === 'True');
  return {
    deleting: metadata.deletionTimestamp !== undefined,
    fenced: isFencedNow(cluster),
    ...(cluster.spec.clusterFence === 'Fenced' &&
      !isFencedNow(cluster) && {
        pendingFence: findRamenCondition(cluster, 'Fenced')?.message ?? 'no status yet',
      }),
    activated: (status?.maintenanceModes ?? [])
      .filter(({ conditions }) => isTrue(conditions, 'FailoverActivated') !== undefined)
      .map(({ targetID }) => targetID),
  };
}

function policyFacts({ metadata, spec, status }: DRPolicy, metro: boolean): NonNullable<HubFacts['policy']> {
  const [first = '', second = ''] = spec.drClusters;
  return {
    deleting: metadata.deletionTimestamp !== undefined,
    validated: (status?.conditions ?? []).some(
      ({ type, status: is }) => type === 'Validated' && is === 'True',
    ),
    isMetro: metro,
    clusters: [first, second],
    schedulingIntervalMs: schedulingIntervalMs({ spec }),
    ...(!metro && { allowsVolSync: true }),
  };
}

function placementFacts(
  { metadata }: UserPlacement,
  drpc: { namespace: string; name: string },
): NonNullable<HubFacts['placement']> {
  const { annotations = {}, finalizers = [] } = metadata;
  return {
    uid: metadata.uid ?? '',
    deleting: metadata.deletionTimestamp !== undefined,
    isMarked:
      finalizers.includes(RAMEN_FINALIZERS.drpc) &&
      annotations[RAMEN_ANNOTATIONS.drpcName] === drpc.name &&
      annotations[RAMEN_ANNOTATIONS.drpcNamespace] === drpc.namespace,
  };
}

const MAX_PLAN = 4096;

function drpcFacts(drpc: DRPlacementControl, now: number): DrpcFacts {
  const { metadata, status } = drpc;
  const annotations = metadata.annotations ?? {};
  const text = (name: string): string | undefined => annotations[name];
  const condition = (type: string): { status: string; reason: string } | undefined => {
    const found = status?.conditions?.find((each) => each.type === type);
    return found === undefined ? undefined : { status: found.status, reason: found.reason };
  };
  const [available, peerReady] = [condition('Available'), condition('PeerReady')];
  const primary = status?.resourceConditions?.resourceMeta;
  return {
    generation: metadata.generation ?? 0,
    isStatusStale: findRamenCondition({ status }, 'Progressing')?.observedGeneration === undefined,
    deleting: metadata.deletionTimestamp !== undefined,
    ...(needsPeerCopies(drpc) && { needsPeerCopies: true }),
    ...omitUndefined({
      plan: text(PLACEMENT_ANNOTATIONS.plan)?.slice(0, MAX_PLAN),
      awaitedClaims: parseAwaitedClaims(text(PLACEMENT_ANNOTATIONS.claims)),
      lastAction: text(RAMEN_ANNOTATIONS.lastAction),
      lastCluster: text(RAMEN_ANNOTATIONS.lastCluster),
      appNamespace: text(RAMEN_ANNOTATIONS.appNamespace),
      testDryRun: text(RAMEN_ANNOTATIONS.testFailover),
      phase: status?.phase,
      progression: status?.progression,
      preferredDecision: status?.preferredDecision?.clusterName,
      lastGroupSyncTime: status?.lastGroupSyncTime,
      protectsClaims: primary && (primary.protectedpvcs ?? []).length > 0,
      hasNoData: declaresNoData(drpc) || undefined,
      expendableClaims: listExpendableClaims(drpc),
      origins: findMoveOrigins(drpc),
      requestedAt: findFreshRequestTime(drpc, now),
      staleRequest: parseStaleRequest(text(PLACEMENT_ANNOTATIONS.staleRequest)),
      oldCopy: parseOldCopy(text(PLACEMENT_ANNOTATIONS.oldCopy)),
      isEmergency: text(PLACEMENT_ANNOTATIONS.emergency) === String(metadata.generation) || undefined,
    }),
    conditions: omitUndefined({ Available: available, PeerReady: peerReady }),
  };
}

function omitUndefined<T extends Record<string, unknown>>(fields: T): { [K in keyof T]?: NonNullable<T[K]> } {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as {
    [K in keyof T]?: NonNullable<T[K]>;
  };
}
