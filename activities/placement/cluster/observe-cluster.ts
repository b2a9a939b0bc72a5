/** `placement.observeDrCluster`: reads the hub's state of a DRCluster (P14.2, P14.3). */
import { isManagedClusterAvailable, viewState } from '../../../api/placement/managed-objects.js';
import { DR_CLUSTER_WORK_NAME, DRPC, NO_S3, RAMEN_API } from '../../../api/placement/names.js';
import { isMetro } from '../../../api/placement/policy.js';
import type {
  DRCluster,
  DRPlacementControl,
  DRPolicy,
  ManifestWork,
  RamenCondition,
} from '../../../api/placement/types.js';
import type { DrClusterObservation } from '../../../workflows/placement/contract/cluster.js';
import {
  maintenanceClaimantsOf,
  listMaintenanceWorks,
  maintenanceModeInWork,
  buildMaintenanceView,
} from '../claims.js';
import { missingManagedCluster } from './config.js';
import { readCidrValidation } from './fence-plan.js';
import { observeFences } from './observe-fence.js';
import type { PlacementHubClient } from '../hub.js';
import { recordedPlanOf } from '../../../api/placement/recorded-plan.js';
import { ensureView } from '../observe/views.js';
import { readRamenSettings } from '../settings.js';
import { withS3Profile, type S3StoreContext } from '../stores/store.js';
import { findFenceHolder } from './fence-holders.js';

export async function observeDrCluster(
  stores: S3StoreContext,
  { name, listsStore }: { name: string; listsStore: boolean },
): Promise<DrClusterObservation> {
  const { hub } = stores;
  const at = new Date(hub.kube.now()).toISOString();
  const [{ isHeld: leaseHeld }, drCluster, policies] = await Promise.all([
    hub.lease(),
    hub.drCluster(name),
    hub.list<DRPolicy>({ apiVersion: RAMEN_API, kind: 'DRPolicy' }),
  ]);
  const own = policies.filter(({ spec }) => spec.drClusters.includes(name));
  const peersIn = (some: DRPolicy[]): string[] =>
    [...new Set(some.flatMap(({ spec }) => spec.drClusters))].filter((each) => each !== name).sort();
  const peers = peersIn(own.filter(isMetro));
  const work = await hub.work(name, DR_CLUSTER_WORK_NAME);
  const problem = await findClusterProblem(hub, name, work);
  const { fence, fenceable } = await observeFences(
    hub,
    { name, drCluster },
    { metroPeers: peers, allPeers: peersIn(own), mayWrite: !leaseHeld },
  );
  // Read the claims first. A plan is recorded before it makes a claim, so none of these claims can be mistaken for one
  // without a plan.
  const modes = await listMaintenanceWorks(hub, name);
  const drpcs = modes.length > 0 || fence !== undefined ? await hub.list<DRPlacementControl>(DRPC) : [];
  const isDeleting = drCluster?.metadata.deletionTimestamp !== undefined;
  const isLifted =
    fence !== undefined &&
    drCluster !== undefined &&
    (isDeleting || drCluster.spec.clusterFence !== 'Fenced');
  const heldBy = isLifted ? await findFenceHolder(hub, drCluster, drpcs) : undefined;
  // The deletion of a lost cluster must end, so it leaves a fence that is still needed (P23.5).
  const leavesFence = isDeleting && own.length === 0 && heldBy !== undefined;
  return {
    at,
    leaseHeld,
    peers,
    policies: own.map(({ metadata }) => metadata.name).sort(),
    ...(drCluster !== undefined && {
      deleting: drCluster.metadata.deletionTimestamp !== undefined,
      generation: drCluster.metadata.generation ?? 0,
      cidrs: await readCidrValidation(hub, drCluster),
    }),
    ...(listsStore && drCluster !== undefined && { store: await probeStore(stores, drCluster) }),
    ...(work !== undefined && { clusterWork: clusterWorkFacts(work) }),
    ...(problem !== undefined && { problem }),
    fenceable,
    ...(fence !== undefined && !leavesFence && { fence }),
    ...(heldBy !== undefined && { heldBy }),
    maintenanceModes: await readMaintenanceModes(hub, name, { works: modes, drpcs }),
  };
}

/** Without settings, `ramen-dr-cluster` cannot be written whole, and a part of it could uninstall the operator (P21.3). */
async function findClusterProblem(
  hub: PlacementHubClient,
  name: string,
  work: ManifestWork | undefined,
): Promise<DrClusterObservation['problem']> {
  if ((await hub.managedCluster(name)) === undefined) return missingManagedCluster(name);
  if (work !== undefined) return undefined;
  const read = await readRamenSettings(hub);
  if (read.kind !== 'bad') return undefined;
  return {
    reason: 'DrClustersDeployFailed',
    message: `ManifestWork ${name}/${DR_CLUSTER_WORK_NAME} is missing and cannot be created: ${read.message}`,
  };
}

function clusterWorkFacts({
  metadata,
  status,
}: ManifestWork): NonNullable<DrClusterObservation['clusterWork']> {
  const notApplied = status?.conditions?.find((each) => each.type === 'Applied' && each.status === 'False');
  return {
    uid: metadata.uid ?? '',
    deleting: metadata.deletionTimestamp !== undefined,
    ...(notApplied !== undefined && { notApplied: notApplied.message ?? notApplied.reason }),
  };
}

async function probeStore(
  stores: S3StoreContext,
  { spec }: DRCluster,
): Promise<NonNullable<DrClusterObservation['store']>> {
  if (spec.s3ProfileName === NO_S3) return { kind: 'NoS3' };
  const read = await readRamenSettings(stores.hub);
  if (read.kind === 'bad') return { kind: 'Failed', message: read.message };
  const profile = read.settings.profiles.find(({ s3ProfileName }) => s3ProfileName === spec.s3ProfileName);
  if (profile === undefined)
    return {
      kind: 'UnknownProfile',
      message: `spec.s3ProfileName: the Ramen config has no profile ${spec.s3ProfileName}; available: ${read.settings.profiles.map(({ s3ProfileName }) => s3ProfileName).join(', ') || 'none'}`,
    };
  const listed = await withS3Profile(stores, profile, (store, signal) => store.list(signal));
  if ('kind' in listed) return { kind: 'Failed', message: listed.message };
  return listed.ok ? { kind: 'Listed' } : { kind: 'Failed', message: listed.message };
}

async function readMaintenanceModes(
  hub: PlacementHubClient,
  name: string,
  { works, drpcs }: { works: readonly ManifestWork[]; drpcs: readonly DRPlacementControl[] },
): Promise<DrClusterObservation['maintenanceModes']> {
  const managed = await hub.managedCluster(name);
  const open = new Set(
    drpcs.flatMap(({ metadata }) => {
      const plan = recordedPlanOf({ metadata });
      return plan?.uid === metadata.uid && plan?.done === undefined ? [metadata.uid ?? ''] : [];
    }),
  );
  return Promise.all(
    works.map(async (work) => {
      const { targetID = '', storageProvisioner = '' } = maintenanceModeInWork(work) ?? {};
      // Releasing the last claim deletes the view, and a new claim may have arrived in the meantime.
      const isTerminating = work.metadata.deletionTimestamp !== undefined;
      const view = isTerminating ? undefined : await ensureView(hub, buildMaintenanceView(name, targetID));
      const isObserved =
        isManagedClusterAvailable(managed) && view !== undefined && viewState(view) === 'found';
      const { state = 'Unknown', conditions = [] } = isObserved
        ? ((view.status?.result as { status?: { state?: string; conditions?: RamenCondition[] } } | undefined)
            ?.status ?? {})
        : {};
      const claims = maintenanceClaimantsOf(work);
      return {
        storageProvisioner,
        targetID,
        state,
        claims,
        conditions: conditions.map(({ type, status, reason, message = '' }) => ({
          type,
          status,
          reason,
          message,
        })),
        staleClaims: claims.filter((uid) => !open.has(uid)),
      };
    }),
  );
}
