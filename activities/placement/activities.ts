/** The worker's placement activities (P16). */
import { PLACEMENT_ANNOTATIONS, RAMEN_ANNOTATIONS } from '../../api/placement/names.js';
import type {
  PlacementActivities,
  StoreAnswer,
  WriteResult,
  WriteTask,
} from '../../workflows/placement/contract-activities.js';
import { vouchResolve } from './authority.js';
import { claim, releaseClaims } from './claims.js';
import { writeDecision } from './decision.js';
import type { PlacementDeps } from './deps.js';
import { writeClusterWork, writeFence } from './fence.js';
import { reading, writing } from './frame.js';
import { namesOf, type Hub } from './hub.js';
import { observe } from './observe.js';
import { observeCluster } from './observe-cluster.js';
import { markPlacement } from './placement-marks.js';
import { remove } from './remove.js';
import { readScene } from './scene.js';
import { newestPrimary } from './store.js';
import { failoverIdsOf } from './vrg-facts.js';
import { adoptVrg, writeNamespace, writeVrg } from './works.js';

export function createPlacementActivities(deps: PlacementDeps): PlacementActivities {
  return {
    'placement.observe': (task) => reading(deps, task, ({ hub, signal }) => observe(hub, task, signal)),
    'placement.observeCluster': (task) =>
      reading(deps, task, (stores) =>
        observeCluster(stores, { name: task.authority.entity.name, listsStore: task.store }),
      ),
    'placement.store': (task) =>
      reading(deps, task, async (stores) => {
        const { namespace, name } = task.authority.entity;
        const { names, drClusters } = await readScene(stores.hub, { namespace, name }, task.site);
        return storeAnswer(
          await newestPrimary(stores, { name, vrgNamespace: names.vrgNamespace }, drClusters),
        );
      }),
    'placement.write': (task) => writing(deps, task, (hub) => write(hub, task)),
    'placement.remove': (task) =>
      writing(deps, task, async (hub) => {
        const { entity, desired } = task.authority;
        const place = { namespace: entity.namespace, name: entity.name };
        if ('s3ProfileName' in desired.spec)
          return remove(hub, task.target, { names: namesOf(place, ''), placement: '' });
        const { names } = await readScene(hub, place, task.site);
        return remove(hub, task.target, { names, placement: desired.spec.placement ?? '' });
      }),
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
        kind: 'Found',
        cluster: annotations[RAMEN_ANNOTATIONS.destinationCluster] ?? '',
        at: lastUpdateTime,
        action: vrg.spec.action ?? '',
        failoverIds: failoverIdsOf(vrg),
        ...(drpcUid !== undefined && { drpcUid }),
        ...(token !== undefined && { token }),
        ...(lastGroupSyncTime !== undefined && { lastGroupSyncTime }),
      };
    }
    default:
      return newest satisfies never;
  }
}

async function write(hub: Hub, { authority, site, mutation, token }: WriteTask): Promise<WriteResult> {
  const { namespace, name, uid } = authority.entity;
  const place = { namespace, name };
  const stamped = token ?? '';
  const scene = () => readScene(hub, place, site);
  switch (mutation.kind) {
    case 'namespace':
      return writeNamespace(hub, await readScene(hub, place, site, { isBrief: true }), mutation.cluster);
    case 'vrg':
      return writeVrg(hub, await scene(), { cluster: mutation.cluster, want: mutation.want, token: stamped });
    case 'adopt':
      return adoptVrg(hub, await scene(), { cluster: mutation.cluster, token: stamped });
    case 'decision':
    case 'placement': {
      const drpc = await hub.drpc(place);
      if (drpc === undefined) return { kind: 'Missing', message: 'the DRPlacementControl no longer exists' };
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
      if (drCluster === undefined) return { kind: 'Missing', message: `DRCluster ${name} no longer exists` };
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
