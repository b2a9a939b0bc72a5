/** The activities of placements on a worker (P16). */
import { Context } from '@temporalio/activity';
import { ApplicationFailure } from '@temporalio/common';
import { PLACEMENT_ANNOTATIONS, RAMEN_ANNOTATIONS } from '../../api/placement/names.js';
import { KubeError, isRetryable } from '../../kube/error.js';
import { PLACEMENT_WORKFLOWS, type PlacementAuthority } from '../../workflows/placement/contract.js';
import type {
  PlacementActivities,
  RemoveResult,
  StoreAnswer,
  WriteResult,
  WriteTask,
} from '../../workflows/placement/contract-activities.js';
import { refuseOutdated, refuseUnsealed, vouchResolve, type NotSealed } from './authority.js';
import { claim, releaseClaims } from './claims.js';
import { writeDecision } from './decision.js';
import type { PlacementDeps } from './deps.js';
import { writeClusterWork, writeFence } from './fence.js';
import { namesOf, openHub, type Hub } from './hub.js';
import { observe } from './observe.js';
import { observeCluster } from './observe-cluster.js';
import { markPlacement } from './placement-marks.js';
import { remove } from './remove.js';
import { readScene } from './scene.js';
import { newestPrimary } from './store.js';
import { failoverIdsOf } from './vrg-facts.js';
import { adoptVrg, writeNamespace, writeVrg } from './works.js';

/** Makes them. */
export function createPlacementActivities(deps: PlacementDeps): PlacementActivities {
  const open = (): { hub: Hub; signal: AbortSignal } => {
    const signal = Context.current().cancellationSignal;
    return { hub: openHub(deps, signal), signal };
  };
  return {
    async 'placement.observe'(task) {
      await insist(deps, task.authority, PLACEMENT_WORKFLOWS.placement);
      const { hub, signal } = open();
      return thrown(() => observe(hub, task, signal));
    },
    async 'placement.observeCluster'({ authority, store }) {
      await insist(deps, authority, PLACEMENT_WORKFLOWS.cluster);
      const { hub, signal } = open();
      const { name } = authority.entity;
      return thrown(() => observeCluster({ hub, signal }, { name, listsStore: store }));
    },
    'placement.write': (task) =>
      asValue<WriteResult>(async () => {
        const { hub } = open();
        return (await mayWrite(deps, hub, task)) ?? write(hub, task);
      }),
    'placement.remove': (task) =>
      asValue<RemoveResult>(async () => {
        const { hub } = open();
        const refused = await mayWrite(deps, hub, task);
        if (refused !== undefined) return refused;
        const { kind, namespace, name } = task.authority.entity;
        if (kind !== 'DRPlacementControl')
          return remove(hub, task.target, { names: namesOf({ namespace, name }, ''), placement: '' });
        const { names, drpc } = await readScene(hub, { namespace, name }, task.site);
        return remove(hub, task.target, { names, placement: drpc?.spec.placementRef.name ?? '' });
      }),
    async 'placement.store'({ authority, site }) {
      await insist(deps, authority, PLACEMENT_WORKFLOWS.placement);
      const { hub, signal } = open();
      const { namespace, name } = authority.entity;
      const scene = await thrown(() => readScene(hub, { namespace, name }, site));
      const { vrgNamespace } = scene.names;
      const newest = await thrown(() =>
        newestPrimary({ hub, signal }, { name, vrgNamespace }, scene.drClusters),
      );
      return storeAnswer(newest);
    },
    'placement.vouchResolve': (task) => vouchResolve(deps, task),
  };
}

function storeAnswer(newest: Awaited<ReturnType<typeof newestPrimary>>): StoreAnswer {
  switch (newest.kind) {
    case 'none':
      return { kind: 'None' };
    case 'unknown':
      return { kind: 'Unknown', message: newest.message };
    case 'found': {
      const { vrg } = newest;
      const annotations = vrg.metadata.annotations ?? {};
      const drpcUid = annotations[RAMEN_ANNOTATIONS.drpcUid];
      const token = annotations[PLACEMENT_ANNOTATIONS.token];
      const { lastGroupSyncTime, lastUpdateTime = '' } = vrg.status ?? {};
      return {
        ...{ kind: 'Found', cluster: annotations[RAMEN_ANNOTATIONS.destinationCluster] ?? '' },
        ...{ at: lastUpdateTime, action: vrg.spec.action ?? '', failoverIds: failoverIdsOf(vrg) },
        ...(drpcUid !== undefined && { drpcUid }),
        ...(token !== undefined && { token }),
        ...(lastGroupSyncTime !== undefined && { lastGroupSyncTime }),
      };
    }
    default:
      return newest satisfies never;
  }
}

/** Reading tells nobody anything, but it makes views: only who may write reads. */
async function insist<S>(deps: PlacementDeps, authority: PlacementAuthority<S>, type: string): Promise<void> {
  const refused = await refuseUnsealed(deps, authority, type);
  if (refused !== undefined) throw ApplicationFailure.nonRetryable(refused.message, refused.kind);
}

type Asked = Pick<WriteTask, 'authority'>;

/** Why nothing may be written: nobody vouches for it, or another controller has the Lease (P1.4, P16). */
async function mayWrite(
  deps: PlacementDeps,
  hub: Hub,
  { authority }: Asked,
): Promise<NotSealed | { kind: 'LeaseHeld'; message: string } | undefined> {
  const { entity } = authority;
  const isPlacement = entity.kind === 'DRPlacementControl';
  const type = isPlacement ? PLACEMENT_WORKFLOWS.placement : PLACEMENT_WORKFLOWS.cluster;
  const refused = await refuseUnsealed(deps, authority as PlacementAuthority<unknown>, type);
  if (refused !== undefined) return refused;
  if (isPlacement) {
    const outdated = refuseOutdated(authority, await hub.drpc(entity));
    if (outdated !== undefined) return outdated;
  }
  return (await hub.isLeaseHeld())
    ? { kind: 'LeaseHeld', message: 'the original hub operator holds its Lease: scale it down first' }
    : undefined;
}

async function write(hub: Hub, { authority, site, mutation, token }: WriteTask): Promise<WriteResult> {
  const { namespace, name, uid } = authority.entity;
  const place = { namespace, name };
  const stamped = token ?? '';
  const scene = () => readScene(hub, place, site);
  switch (mutation.kind) {
    case 'namespace':
      return writeNamespace(hub, await scene(), mutation.cluster);
    case 'vrg':
      return writeVrg(hub, await scene(), { cluster: mutation.cluster, want: mutation.want, token: stamped });
    case 'adopt':
      return adoptVrg(hub, await scene(), { cluster: mutation.cluster, token: stamped });
    case 'decision':
    case 'placement': {
      const drpc = await hub.drpc(place);
      if (drpc === undefined) return { kind: 'Missing', message: 'the DRPlacementControl is gone' };
      const target = { namespace, name: drpc.spec.placementRef.name ?? '' };
      if (mutation.kind === 'placement') return markPlacement(hub, target, place);
      const { current, retained } = mutation;
      return writeDecision(hub, target, { wanted: { current, retained }, token: stamped });
    }
    case 'claim': {
      const { cluster, replicationId, storageProvisioner } = mutation;
      return claim(hub, { cluster, uid, replicationId, storageProvisioner });
    }
    case 'release':
      return releaseClaims(hub, { clusters: mutation.clusters, uids: [uid] });
    case 'fence': {
      const drCluster = await hub.drCluster(name);
      if (drCluster === undefined) return { kind: 'Missing', message: `DRCluster ${name} is gone` };
      return writeFence(hub, drCluster, mutation);
    }
    case 'drCluster':
      return writeClusterWork(hub, name);
    case 'sweepClaims':
      return releaseClaims(hub, { clusters: [name], uids: mutation.uids });
    default:
      return mutation satisfies never;
  }
}

/** What an API server refuses for good is a value; all else is thrown, to be tried again. */
async function asValue<R extends { kind: string }>(
  run: () => Promise<R>,
): Promise<R | { kind: 'Forbidden'; message: string }> {
  try {
    return await run();
  } catch (error) {
    if (!(error instanceof KubeError)) throw error;
    if (error.code === 403 || error.code === 401) return { kind: 'Forbidden', message: error.message };
    if (error.code === 422 || error.code === 400)
      return { kind: 'Invalid', message: error.message } as unknown as R;
    throw retry(error);
  }
}

async function thrown<T>(run: () => Promise<T>): Promise<T> {
  try {
    return await run();
  } catch (error) {
    throw error instanceof KubeError ? retry(error) : error;
  }
}

const retry = (error: KubeError): ApplicationFailure =>
  ApplicationFailure.create({
    ...{ message: error.message, type: error.code === 403 ? 'Forbidden' : error.reason, cause: error },
    nonRetryable: !isRetryable(error) && error.code >= 400 && error.code < 500 && error.code !== 403,
  });
