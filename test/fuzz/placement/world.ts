/**
 * An in-memory model of a hub and two managed clusters, for testing placement logic. Its agents apply manifests, demote
 * and promote volumes, and lose data where real agents would (docs/dev/contracts/placement/1-resources.md, P4.4). The model is the
 * test oracle and is independent of the product's logic.
 */
import { compareFencingTokens } from '../../../api/placement/token.js';
import type {
  ClusterAnswer,
  HubFacts,
  PlacementObservation,
  VolSyncFacts,
  VrgFacts,
  VrgWant,
  DrpcFacts,
} from '../../../workflows/placement/contract/observation.js';
import { RECORDED_ANNOTATIONS } from '../../../workflows/placement/moves/plan.js';
import { parseAwaitedClaims } from '../../../api/placement/awaited-claims.js';
import { PLACEMENT_ANNOTATIONS } from '../../../api/placement/names.js';
import { parseRecordedPlan } from '../../../api/placement/recorded-plan.js';
import type { PlacementDesired, RecordedPlan, WriteToken } from '../../../workflows/placement/contract.js';
import type {
  PlacementMutation,
  ObserveTask,
  StoreAnswer,
  WriteResult,
} from '../../../workflows/placement/contract/activities.js';
import {
  findUnlistedClaims,
  reconcileVolSync,
  writeAndSyncClaims,
  type VolSyncModel,
} from './volsync-model.js';
import { parseStaleRequest } from '../../../api/placement/requests.js';
import { parseOldCopy } from '../../../api/placement/peer-copy.js';

export const CLUSTERS = ['east', 'west'] as const;
export type ModelClusterName = (typeof CLUSTERS)[number];
export const peerOf = (name: string): ModelClusterName => (name === 'east' ? 'west' : 'east');

interface Work extends VrgWant {
  uid: string;
  token: WriteToken;
  deleting: boolean;
  drpcUid: string;
  rdSpec?: string[];
}

interface Vrg extends VrgWant {
  token: WriteToken;
  drpcUid: string;
  generation: number;
  observedGeneration: number;
  state: string;
  prepared: boolean;
  synced: boolean;
  dataReady: boolean;
  dataProtected: boolean;
  clusterDataReady: boolean;
  rdSpec?: string[];
  volSync?: VolSyncFacts;
  claims?: string[];
  /** When the peer last received all lines. */
  syncedAt?: number;
  uid?: string;
  /** More than `rdSpec` has changed since the observed generation. Otherwise a secondary keeps its copy. */
  isRoleChanged?: boolean;
}

export interface ModelCluster {
  name: ModelClusterName;
  /** Whether the cluster's agents are running and can reach the hub. */
  alive: boolean;
  /** Whether the hub considers the cluster available. This lags behind `alive`. */
  available: boolean;
  /** Stalls the work and VRG agents. Views are still refreshed. */
  lazy: boolean;
  vrg?: Vrg;
  pvc: 'none' | 'there' | 'deleting';
  /** Whether the workload is running. */
  workload: boolean;
  /** The line numbers that the application has written. */
  lines: number[];
  /** The volume is resyncing from the peer and is incomplete. */
  resyncing: boolean;
  /** It was promoted during a resync. */
  isPartial?: boolean;
  /** It was promoted again without having been demoted, so it lacks all that its peer wrote after the failover. */
  isStale?: boolean;
  /** The cluster has not synced since it became primary. */
  isUnsynced?: boolean;
  /** The ticks for which the workload keeps running after its decision is gone. */
  lingersFor?: number;
  /** The VRG agent is removing virtual machines. */
  isCleaningUp?: true;
  view?: { vrg?: Vrg };
}

export interface PlacementWorld {
  now: number;
  clusters: Record<ModelClusterName, ModelCluster>;
  works: Partial<Record<ModelClusterName, Work>>;
  namespaceWorks: Set<string>;
  decision: { current?: string; retained: string[]; token?: WriteToken };
  placementMarked: boolean;
  claims: Partial<Record<ModelClusterName, string[]>>;
  activated: boolean;
  pendingFence?: string;
  fenced: Partial<Record<ModelClusterName, boolean>>;
  isMetro: boolean;
  /** The storage link carries nothing, so that resyncs and syncs stall. */
  isLinkDown?: boolean;
  intervalMs?: number;
  /** The selector matches no claim. */
  hasNoClaims?: true;
  /** The deployed claims that the selector misses. */
  unprotected?: string[];
  /** What the worker reads from the annotations and field managers of the object. */
  facts?: Partial<DrpcFacts>;
  /** The generation that an Emergency run has requested. */
  emergency?: number;
  /** The clusters whose whole copy was overwritten while the other's was incomplete. */
  overwritten: ModelClusterName[];
  annotations: Record<string, string>;
  spec: PlacementDesired;
  generation: number;
  deleting: boolean;
  released: boolean;
  uid: string;
  store: {
    known: boolean;
    isOneDown?: boolean;
    claims: string[];
    primary?: { cluster: ModelClusterName; at: string };
  };
  /** Invariant violations. Tests expect none. */
  violations: string[];
  nextLine: number;
  uids: number;
  /** Every value of the plan annotation, in write order. */
  plans: RecordedPlan[];
  hasFailedOver: boolean;
  /** Set if the application has VolSync claims. */
  volSync?: VolSyncModel;
  /** The status that Ramen left behind. */
  status?: { phase: string; progression: string };
}

export function createPlacementWorld(spec: Partial<PlacementDesired> = {}): PlacementWorld {
  const cluster = (name: ModelClusterName): ModelCluster => ({
    name,
    alive: true,
    available: true,
    lazy: false,
    pvc: 'none',
    workload: false,
    lines: [],
    resyncing: false,
  });
  return {
    now: 1_700_000_000_000,
    clusters: { east: cluster('east'), west: cluster('west') },
    works: {},
    namespaceWorks: new Set(),
    decision: { retained: [] },
    placementMarked: false,
    claims: {},
    activated: true,
    fenced: {},
    isMetro: false,
    overwritten: [],
    annotations: {},
    spec: { preferredCluster: 'east', digest: 'd', ...spec },
    generation: 1,
    deleting: false,
    released: false,
    uid: 'uid-1',
    store: { known: true, claims: ['app/data', 'app/logs'] },
    violations: [],
    nextLine: 1,
    uids: 0,
    plans: [],
    hasFailedOver: false,
  };
}

const iso = (world: PlacementWorld): string => new Date(world.now).toISOString();

/* ------------------------------------------------------------------ agents */

/** The work agent. Applies the ManifestWork, and never removes an annotation. */
export function applyWork(world: PlacementWorld, name: ModelClusterName): void {
  const cluster = world.clusters[name];
  const work = world.works[name];
  if (!cluster.alive || cluster.lazy || work === undefined) return;
  if (work.deleting) {
    if (cluster.pvc === 'deleting')
      world.violations.push(`P12.7: the VRG that kept the volume of ${name} was deleted`);
    if (cluster.vrg?.replicationState === 'primary' && cluster.vrg.state === 'Primary')
      delete world.store.primary;
    delete cluster.vrg;
    cluster.resyncing = false;
    delete world.works[name];
    return;
  }
  const before = cluster.vrg;
  const spec = {
    replicationState: work.replicationState,
    action: work.action ?? before?.action ?? ('' as const),
    prepareForFinalSync: work.prepareForFinalSync,
    runFinalSync: work.runFinalSync,
    dryRun: work.dryRun,
    rdSpec: work.rdSpec,
  };
  const test = work.test ?? before?.test;
  const changed = (Object.keys(spec) as (keyof typeof spec)[]).filter((key) => before?.[key] !== spec[key]);
  const isChanged = before === undefined || changed.length > 0;
  cluster.vrg = {
    ...(before ?? {
      generation: 0,
      observedGeneration: 0,
      state: 'Unknown',
      prepared: false,
      synced: false,
      dataReady: false,
      dataProtected: false,
      clusterDataReady: false,
    }),
    ...spec,
    ...(test !== undefined && { test }),
    token: work.token,
    drpcUid: work.drpcUid,
    generation: (before?.generation ?? 0) + (isChanged ? 1 : 0),
    isRoleChanged: before?.isRoleChanged === true || changed.some((key) => key !== 'rdSpec'),
  };
}

/** The VRG agent. */
export function reconcileVrg(world: PlacementWorld, name: ModelClusterName): void {
  const cluster = world.clusters[name];
  const { vrg } = cluster;
  if (!cluster.alive || cluster.lazy || vrg === undefined) return;
  if (vrg.observedGeneration !== vrg.generation) {
    vrg.observedGeneration = vrg.generation;
    if (vrg.state === 'Secondary' && vrg.isRoleChanged === false) return;
    vrg.isRoleChanged = false;
    vrg.dataReady = false;
    vrg.dataProtected = false;
    vrg.clusterDataReady = false;
    vrg.state = 'Unknown';
    return;
  }
  if (vrg.replicationState === 'primary') {
    if (cluster.pvc === 'deleting' && !vrg.prepareForFinalSync && !vrg.runFinalSync) {
      world.violations.push(`P4.4: the volume of ${name} was deleted while its VRG was an unflagged primary`);
      cluster.pvc = 'none';
      cluster.lines = [];
    }
    if (cluster.resyncing && !vrg.dryRun) {
      cluster.isPartial = true;
      if (world.plans.at(-1)?.copy?.kind !== 'Incomplete')
        world.violations.push(`P4.4: ${name} was promoted while it copied its peer's data`);
    }
    cluster.resyncing = false;
    if (cluster.pvc === 'none' || vrg.claims === undefined) vrg.claims = [...world.store.claims];
    if (cluster.pvc === 'none') cluster.pvc = 'there';
    vrg.state = 'Primary';
    vrg.dataReady = true;
    vrg.dataProtected = true;
    vrg.clusterDataReady = true;
    if (vrg.prepareForFinalSync) vrg.prepared = true;
    if (vrg.runFinalSync) vrg.synced = true;
    if (!vrg.dryRun) world.store.primary = { cluster: name, at: iso(world) };
    return;
  }
  delete vrg.syncedAt;
  vrg.prepared = false;
  vrg.synced = false;
  vrg.clusterDataReady = true;
  const peer = world.clusters[peerOf(name)];
  const doesResync = vrg.action === 'Failover' || vrg.test === 'true';
  if (doesResync) {
    if (cluster.workload || vrg.dataProtected) return;
    if (!cluster.resyncing && !cluster.isPartial && peer.isPartial === true) {
      world.overwritten.push(name);
      peer.isPartial = false;
    }
    // Neither a test copy nor an old primary is meant here: the application has written on this cluster alone.
    if (!cluster.resyncing && vrg.test !== 'true' && peer.isStale === true) {
      world.overwritten.push(name);
      peer.isStale = false;
    }
    cluster.isStale = false;
    cluster.isPartial = false;
    cluster.resyncing = true;
    cluster.pvc = 'none';
    vrg.dataReady = true;
    vrg.state = 'Secondary';
    if (
      peer.alive &&
      !world.isLinkDown &&
      peer.vrg?.replicationState === 'primary' &&
      peer.vrg.state === 'Primary'
    ) {
      cluster.lines = [...peer.lines];
      cluster.resyncing = false;
      vrg.dataProtected = true;
    }
    return;
  }
  if (cluster.pvc === 'there' || cluster.workload) return;
  // The final writes must reach the peer before the data counts as protected.
  if (vrg.state !== 'Secondary' && vrg.action === 'Relocate') {
    if (!peer.alive || world.isLinkDown) return;
    if (cluster.pvc === 'deleting') peer.lines = [...cluster.lines];
    if (peer.resyncing && peer.vrg !== undefined) {
      peer.resyncing = false;
      peer.vrg.dataProtected = true;
    }
  }
  cluster.pvc = 'none';
  vrg.dataReady = true;
  vrg.dataProtected = true;
  vrg.state = 'Secondary';
}

/** GitOps. Runs the workload on every cluster that has a decision, including a retained one. */
export function reconcileWorkload(world: PlacementWorld, name: ModelClusterName): void {
  const cluster = world.clusters[name];
  // If there is no PlacementDecision, GitOps removes nothing.
  if (!cluster.alive || world.decision.token === undefined) return;
  const isWanted = world.decision.current === name || world.decision.retained.includes(name);
  if (isWanted) {
    const { vrg } = cluster;
    if (!cluster.workload && cluster.pvc === 'none') {
      if (vrg?.replicationState === 'primary' && !vrg.clusterDataReady)
        world.violations.push(`P4.4d: the workload started on ${name} before its data was restored`);
      if (vrg?.replicationState === 'secondary') return;
    }
    if (cluster.pvc === 'deleting') return;
    cluster.workload = true;
    return;
  }
  if (!cluster.workload) return;
  if (cluster.lingersFor) return void (cluster.lingersFor -= 1);
  cluster.workload = false;
  if (cluster.pvc === 'there') cluster.pvc = 'deleting';
}

/** The application writes a line, and the storage replicates it. */
export function writeAndSync(world: PlacementWorld, name: ModelClusterName): void {
  const cluster = world.clusters[name];
  const { vrg } = cluster;
  if (!cluster.alive || vrg?.replicationState !== 'primary' || vrg.state !== 'Primary') return;
  if (cluster.workload && cluster.pvc === 'there') {
    cluster.lines.push(world.nextLine);
    world.nextLine += 1;
  }
  const peer = world.clusters[peerOf(name)];
  const isReplicating =
    peer.alive && peer.vrg?.replicationState === 'secondary' && peer.vrg.state === 'Secondary';
  if (!isReplicating || vrg.dryRun || peer.resyncing || world.isLinkDown) return;
  peer.lines = [...cluster.lines];
  vrg.syncedAt = world.now;
}

export function refreshView(world: PlacementWorld, name: ModelClusterName): void {
  const cluster = world.clusters[name];
  if (!cluster.alive) return;
  cluster.view = cluster.vrg === undefined ? {} : { vrg: { ...cluster.vrg } };
}

/** Runs every agent once on each cluster. */
export function tick(world: PlacementWorld): void {
  for (const name of CLUSTERS) {
    applyWork(world, name);
    reconcileVrg(world, name);
    reconcileVolSync(world, name);
    reconcileWorkload(world, name);
    writeAndSyncClaims(world, name);
    writeAndSync(world, name);
    refreshView(world, name);
    const cluster = world.clusters[name];
    cluster.available = cluster.alive;
  }
}

/* --------------------------------------------------------------------- hub */

const condition = (isTrue: boolean, observedGeneration: number) => ({
  status: isTrue ? 'True' : 'False',
  reason: 'Model',
  message: 'model',
  observedGeneration,
});

function toVrgFacts(vrg: Vrg, { pvc, isUnsynced, isCleaningUp }: ModelCluster): VrgFacts {
  const at = vrg.observedGeneration;
  return {
    uid: vrg.uid ?? 'vrg',
    deleting: false,
    generation: vrg.generation,
    observedGeneration: at,
    token: vrg.token || undefined,
    drpcUid: vrg.drpcUid,
    replicationState: vrg.replicationState,
    action: vrg.action ?? '',
    dryRun: vrg.dryRun,
    state: vrg.state,
    prepareForFinalSync: vrg.prepareForFinalSync,
    runFinalSync: vrg.runFinalSync,
    ...(vrg.test !== undefined && { test: vrg.test }),
    prepareForFinalSyncComplete: vrg.prepared,
    finalSyncComplete: vrg.synced,
    conditions: {
      DataReady: condition(vrg.dataReady, at),
      DataProtected: condition(vrg.dataProtected, at),
      ClusterDataReady: condition(vrg.clusterDataReady, at),
      ClusterDataProtected: condition(vrg.state === 'Primary', at),
    },
    protected: { ok: vrg.state === 'Primary' && isUnsynced !== true, message: '' },
    failoverIds:
      vrg.replicationState === 'primary' ? [{ replicationId: 'rep-1', storageProvisioner: 'csi' }] : [],
    holdingPvcs: pvc === 'there' && vrg.replicationState === 'secondary' ? ['data'] : [],
    isCleaningUp,
    ...(vrg.syncedAt !== undefined && { lastGroupSyncTime: new Date(vrg.syncedAt).toISOString() }),
    stores: ['s3-east', 's3-west'],
    claims: pvc === 'none' ? [] : (vrg.claims ?? []),
    ...(vrg.volSync !== undefined && { volSync: vrg.volSync }),
  };
}

function answerFor(
  world: PlacementWorld,
  name: ModelClusterName,
  { fresh, awaited }: Pick<ObserveTask, 'fresh' | 'awaited'>,
): ClusterAnswer {
  const cluster = world.clusters[name];
  const isFresh = fresh === 'both' || fresh.includes(name);
  if (isFresh) refreshView(world, name);
  const { view } = cluster;
  const factsOf = (vrg: Vrg): VrgFacts => ({ ...toVrgFacts(vrg, cluster), hasNoClaims: world.hasNoClaims });
  const last = view?.vrg === undefined ? {} : { last: factsOf(view.vrg) };
  if (!cluster.available) return { kind: 'Unknown', reason: 'NotAvailable', message: 'unavailable', ...last };
  if (isFresh && !cluster.alive)
    return { kind: 'Unknown', reason: 'NoAnswer', message: 'no answer', ...last };
  if (view === undefined) return { kind: 'Unknown', reason: 'NoAnswer', message: 'no view yet' };
  const at = iso(world);
  if (view.vrg === undefined) return { kind: 'Absent', fresh: isFresh, at };
  const token = awaited[name];
  const hasAwaitedToken =
    token !== undefined && token !== '' && compareFencingTokens(view.vrg.token, token) >= 0;
  return { kind: 'Found', fresh: isFresh || hasAwaitedToken, vrg: factsOf(view.vrg), at };
}

export function observe(
  world: PlacementWorld,
  task: Omit<ObserveTask, 'authority' | 'site'>,
): PlacementObservation {
  const requested = task.clusters === 'both' ? [...CLUSTERS] : (task.clusters as ModelClusterName[]);
  return {
    at: iso(world),
    hub: readHubFacts(world, task),
    unprotectedClaims: task.listsDeployedClaims && listUnprotectedClaims(world),
    stored:
      task.listsStoredClaims &&
      (world.store.known
        ? { kind: 'Listed', profile: 's3-east', claims: world.store.claims }
        : { kind: 'Unknown', message: 'no store responds' }),
    clusters: Object.fromEntries(requested.map((name) => [name, answerFor(world, name, task)])),
  };
}

function listUnprotectedClaims({
  clusters,
  unprotected = [],
  facts,
}: PlacementWorld): Record<string, string[]> {
  const claims = unprotected.filter(
    (claim) => !facts?.hasNoData && !facts?.expendableClaims?.includes(claim),
  );
  const primaries = CLUSTERS.filter((name) => clusters[name].view?.vrg?.replicationState === 'primary');
  return Object.fromEntries(primaries.map((name) => [name, claims]));
}

function readHubFacts(
  world: PlacementWorld,
  { judge, isBrief }: Pick<ObserveTask, 'judge' | 'isBrief'>,
): HubFacts {
  const { decision, annotations: a, generation } = world;
  const home = world.spec.action === 'Failover' && world.spec.dryRun === true ? judge?.home : undefined;
  const isRefused = home !== undefined && home === world.spec.failoverCluster;
  return {
    leaseHeld: false,
    drpc: {
      generation,
      deleting: world.deleting,
      conditions: {},
      awaitedClaims: parseAwaitedClaims(a[PLACEMENT_ANNOTATIONS.claims]),
      ...world.status,
      staleRequest: parseStaleRequest(a[PLACEMENT_ANNOTATIONS.staleRequest]),
      oldCopy: parseOldCopy(a[PLACEMENT_ANNOTATIONS.oldCopy]),
      ...world.facts,
      ...(world.emergency === generation && { isEmergency: true }),
      ...(a[RECORDED_ANNOTATIONS.plan] !== undefined && { plan: a[RECORDED_ANNOTATIONS.plan] }),
      ...(a[RECORDED_ANNOTATIONS.lastAction] !== undefined && {
        lastAction: a[RECORDED_ANNOTATIONS.lastAction],
      }),
      ...(a[RECORDED_ANNOTATIONS.lastCluster] !== undefined && {
        lastCluster: a[RECORDED_ANNOTATIONS.lastCluster],
      }),
    },
    vrgNamespace: 'app',
    policy: {
      deleting: false,
      validated: true,
      isMetro: world.isMetro,
      clusters: ['east', 'west'],
      schedulingIntervalMs: world.intervalMs ?? 0,
      ...(world.volSync !== undefined && { allowsVolSync: true }),
    },
    placement: { uid: 'placement', deleting: false, isMarked: world.placementMarked },
    decision: {
      ...(decision.current !== undefined && { current: decision.current }),
      retained: [...decision.retained],
      token: decision.token || undefined,
      stray: false,
    },
    clusters: Object.fromEntries(CLUSTERS.map((name) => [name, hubCluster(world, name, isBrief === true)])),
    ...(judge !== undefined && {
      judgement: isRefused
        ? {
            kind: 'Refused',
            generation,
            reason: 'ValidationFailed',
            message: 'dryRun targets the primary cluster',
          }
        : { kind: 'Accepted', generation, warnings: [] },
    }),
  };
}

function hubCluster(
  world: PlacementWorld,
  name: ModelClusterName,
  isBrief: boolean,
): HubFacts['clusters'][string] {
  const work = world.works[name];
  const claims = isBrief ? [] : (world.claims[name] ?? []);
  return {
    ...(work !== undefined && {
      work: {
        uid: work.uid,
        deleting: work.deleting,
        drpcUid: work.drpcUid,
        token: work.token || undefined,
        replicationState: work.replicationState,
        action: work.action ?? '',
        dryRun: work.dryRun,
        prepareForFinalSync: work.prepareForFinalSync,
        runFinalSync: work.runFinalSync,
        ...(work.test !== undefined && { test: work.test }),
        isCurrent: true,
        ...(work.rdSpec !== undefined && { destinations: work.rdSpec }),
        ...(findUnlistedClaims(world, name).length > 0 && { isVolSyncBehind: true }),
      },
    }),
    ...(world.namespaceWorks.has(name) && { namespaceWork: `ns-${name}` }),
    ...((!isBrief || world.isMetro) && {
      drCluster: {
        deleting: false,
        fenced: world.fenced[name] === true,
        ...(world.pendingFence !== undefined && { pendingFence: world.pendingFence }),
        activated: world.activated ? claims : [],
      },
    }),
    claims,
  };
}

/** Whether any plan so far was a Failover, which may have two primaries (I1). */
const mayHaveTwoPrimaries = ({ plans }: PlacementWorld): boolean =>
  plans.some(({ action, sequence }) => action === 'Failover' && sequence !== 'revert');

export function writeHub(
  world: PlacementWorld,
  mutation: PlacementMutation,
  token: WriteToken | undefined,
): WriteResult {
  switch (mutation.kind) {
    case 'namespace':
      world.namespaceWorks.add(mutation.cluster);
      return { kind: 'Written' };
    case 'placement':
      world.placementMarked = true;
      return { kind: 'Written' };
    case 'claim': {
      const name = mutation.cluster as ModelClusterName;
      world.claims[name] = [...new Set([...(world.claims[name] ?? []), mutation.replicationId])];
      return { kind: 'Written' };
    }
    case 'release':
      world.claims = {};
      return { kind: 'Written' };
    case 'decision':
      return writeDecision(world, mutation, token ?? '');
    case 'vrg':
      checkPromotion(world, mutation.cluster as ModelClusterName, mutation.want);
      return writeWork(world, mutation.cluster as ModelClusterName, mutation.want, token ?? '');
    case 'volSync':
      return writeDestinations(world, mutation.cluster as ModelClusterName, mutation.remove, token ?? '');
    case 'volSyncKey': {
      const { volSync } = world;
      if (volSync === undefined || volSync.hasKey) return { kind: 'Unchanged' };
      if (volSync.keyError !== undefined) return { kind: 'Rejected', message: volSync.keyError };
      volSync.hasKey = true;
      return { kind: 'Written' };
    }
    case 'vrgSettings':
      return { kind: 'Rejected', message: 'the manifests of this model have no settings' };
    case 'peerCopies':
      return { kind: 'Written' };
    case 'adopt': {
      const vrg = world.clusters[mutation.cluster as ModelClusterName].view?.vrg;
      if (vrg === undefined) return { kind: 'Missing', message: 'no view' };
      return writeWork(world, mutation.cluster as ModelClusterName, vrg, token ?? '');
    }
    case 'fence':
    case 'drCluster':
    case 'sweepClaims':
      return { kind: 'Invalid', message: 'only valid for a DRCluster' };
  }
}

function writeDestinations(
  world: PlacementWorld,
  name: ModelClusterName,
  remove: string[] | undefined,
  token: WriteToken,
): WriteResult {
  const work = world.works[name];
  if (work === undefined) return { kind: 'Missing', message: 'no manifest' };
  const { rdSpec: before = [] } = work;
  const rdSpec =
    remove === undefined
      ? [...before, ...findUnlistedClaims(world, name)]
      : before.filter((claim) => !remove.includes(claim));
  const result = writeWork(world, name, work, token);
  const written = world.works[name];
  if (result.kind === 'Written' && written !== undefined && rdSpec.length !== before.length)
    written.rdSpec = rdSpec.length > 0 ? rdSpec : undefined;
  return result;
}

function writeWork(
  world: PlacementWorld,
  name: ModelClusterName,
  want: VrgWant,
  token: WriteToken,
): WriteResult {
  const before = world.works[name];
  if (before?.deleting === true) return { kind: 'Deleting', message: 'it is being deleted' };
  if (before !== undefined && compareFencingTokens(before.token, token) > 0)
    return { kind: 'Superseded', token: before.token };
  world.uids += 1;
  const test = want.test ?? before?.test;
  const action = want.action ?? before?.action;
  world.works[name] = {
    uid: before?.uid ?? `work-${world.uids}`,
    token,
    deleting: false,
    drpcUid: world.uid,
    replicationState: want.replicationState,
    prepareForFinalSync: want.prepareForFinalSync,
    runFinalSync: want.runFinalSync,
    dryRun: want.dryRun,
    rdSpec: (before ?? world.clusters[name].view?.vrg)?.rdSpec,
    ...(action !== undefined && { action }),
    ...(test !== undefined && { test }),
  };
  const primaries = CLUSTERS.filter((each) => {
    const work = world.works[each];
    return work?.replicationState === 'primary' && !work.dryRun;
  });
  if (primaries.length > 1 && !mayHaveTwoPrimaries(world))
    world.violations.push('I1: two manifests are primary');
  return { kind: 'Written' };
}

function returnsToStalePrimary({ plans, clusters }: PlacementWorld, name: ModelClusterName): boolean {
  const { sequence, target, decision } = plans.at(-1) ?? {};
  const [{ vrg, lines }, peer] = [clusters[name], clusters[peerOf(name)]];
  const isBack = sequence === 'failover' && target === name && decision?.retained.includes(name) === true;
  const isPeerWhole = !peer.isPartial && !peer.isStale && decision?.current === peer.name;
  return (
    isBack && isPeerWhole && vrg?.state === 'Primary' && peer.lines.some((line) => !lines.includes(line))
  );
}

/** Checks I2 and P4.4b. */
function checkPromotion(world: PlacementWorld, name: ModelClusterName, want: VrgWant): void {
  const before = world.works[name];
  const plan = world.plans.at(-1);
  const isClearingFlag =
    before?.replicationState === 'primary' &&
    want.replicationState === 'primary' &&
    (before.prepareForFinalSync || before.runFinalSync) &&
    !want.prepareForFinalSync &&
    !want.runFinalSync;
  const hasDecision = world.decision.current === name || world.decision.retained.includes(name);
  if (isClearingFlag && !hasDecision)
    world.violations.push(`P4.4b: the final sync flag of ${name} is cleared after its decision was removed`);
  if (want.replicationState === 'primary' && returnsToStalePrimary(world, name))
    world.clusters[name].isStale = true;
  if (want.replicationState !== 'primary' || before?.replicationState === 'primary') return;
  if (plan?.sequence === 'relocate' && plan.done === undefined) {
    const old = world.clusters[peerOf(name)];
    const isSameCluster = plan.home === plan.target;
    const demoted = isSameCluster ? world.clusters[name] : old;
    if (demoted.vrg?.state !== 'Secondary' || demoted.vrg.replicationState !== 'secondary')
      world.violations.push(`I2: ${name} is promoted before ${demoted.name} is Secondary`);
    if (world.works[old.name]?.replicationState === 'primary')
      world.violations.push(`I2: ${name} is promoted while the manifest of ${old.name} is primary`);
  }
}

function writeDecision(
  world: PlacementWorld,
  { current, retained }: { current: string | null; retained: string[] },
  token: WriteToken,
): WriteResult {
  const before = world.decision;
  if (before.token !== undefined && compareFencingTokens(before.token, token) > 0)
    return { kind: 'Superseded', token: before.token };
  const had = CLUSTERS.filter((name) =>
    before.token === undefined
      ? world.clusters[name].workload
      : [before.current, ...before.retained].includes(name),
  );
  const has = [...retained, ...(current === null ? [] : [current])];
  if (current !== null && !had.includes(current as ModelClusterName)) {
    const { vrg } = world.clusters[current as ModelClusterName];
    const isReady = vrg?.replicationState === 'primary' && vrg.clusterDataReady;
    if (!isReady) world.violations.push(`I3: a decision names ${current}, which is not ready`);
  }
  for (const name of had.filter((each) => !has.includes(each))) {
    const work = world.works[name];
    const vrg = world.clusters[name].vrg;
    const isFlagged = work?.prepareForFinalSync === true || work?.runFinalSync === true;
    const isUnflagged =
      vrg?.replicationState === 'primary' && !vrg.prepareForFinalSync && !vrg.runFinalSync && !vrg.dryRun;
    if (work?.replicationState === 'primary' && !isFlagged && !work.dryRun)
      world.violations.push(
        `P4.4a: the decision for ${name} is removed while its manifest is an unflagged primary`,
      );
    if (isUnflagged)
      world.violations.push(`P4.4a: the decision for ${name} is removed while it is an unflagged primary`);
    const target = world.clusters[peerOf(name)].vrg;
    if (
      before.retained.includes(name) &&
      !(target?.replicationState === 'primary' && target.state === 'Primary') &&
      work?.dryRun !== true &&
      !world.clusters[name].vrg?.dryRun
    )
      world.violations.push(
        `I4: the retained decision for ${name} is removed while ${peerOf(name)} is not Ready`,
      );
  }
  world.decision = { ...(current !== null && { current }), retained: [...retained], token };
  return { kind: 'Written', decision: readHubFacts(world, {}).decision };
}

export function queryModelStore({ store, clusters }: PlacementWorld): StoreAnswer {
  if (!store.known) return { kind: 'Unknown', message: 'no store responds' };
  if (store.primary === undefined)
    return store.isOneDown
      ? { kind: 'Unknown', message: 'one store is down', isNoneElsewhere: true }
      : { kind: 'None' };
  const { cluster, at } = store.primary;
  return {
    kind: 'Found',
    cluster,
    at,
    action: '',
    claims: clusters[cluster].vrg?.claims,
    volSyncClaims: clusters[cluster].vrg?.volSync?.claims,
    failoverIds: [{ replicationId: 'rep-1', storageProvisioner: 'csi' }],
  };
}

export function recordAnnotations(world: PlacementWorld, annotations: Record<string, string | null>): void {
  for (const [key, value] of Object.entries(annotations)) {
    if (value === null) delete world.annotations[key];
    else world.annotations[key] = value;
  }
  const plan = parseRecordedPlan(annotations[RECORDED_ANNOTATIONS.plan] ?? undefined);
  if (plan === undefined) return;
  world.plans.push(plan);
  if (plan.action === 'Failover') world.hasFailedOver = true;
  if (plan.done === 'Completed' && !plan.dryRun) checkEnd(world, plan);
}

/** Checks I5. */
function checkEnd(world: PlacementWorld, { target, home, sequence }: RecordedPlan): void {
  const { current } = world.decision;
  if (sequence === 'revert' ? current !== home : current !== target)
    world.violations.push(`I5: a plan to ${target} ended with the decision on ${current ?? 'nothing'}`);
}

/** Restores a new hub from a backup. The object keeps only its annotations and spec, and gets a new UID. */
export function restoreHub(
  world: PlacementWorld,
  backup: Pick<PlacementWorld, 'annotations' | 'spec'> = world,
): void {
  const { annotations, spec } = backup;
  Object.assign(world, {
    annotations: { ...annotations },
    spec,
    uid: `${world.uid}'`,
    generation: 1,
    works: {},
    claims: {},
    decision: { retained: [] },
  });
  for (const name of CLUSTERS) delete world.clusters[name].view;
}

/** Takes a snapshot of the hub's etcd. @returns a function that restores the snapshot */
export function snapshotHub(world: PlacementWorld): () => void {
  const { annotations, spec, generation, works, claims, decision } = structuredClone(world);
  return () => void Object.assign(world, { annotations, spec, generation, works, claims, decision });
}
