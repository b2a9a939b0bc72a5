/** The worker's placement activities (P16). */
import { PLACEMENT_ANNOTATIONS, RAMEN_ANNOTATIONS } from '../../api/placement/names.js';
import type {
  PlacementActivities,
  StoreAnswer,
  WriteResult,
  WriteTask,
} from '../../workflows/placement/contract/activities.js';
import { verifyPlacementResolve } from './authority.js';
import { claimMaintenanceMode, releaseMaintenanceClaims } from './claims.js';
import { writePlacementDecision } from './decision.js';
import type { PlacementDeps } from './deps.js';
import { applyClusterMutation, configureAndObserveCluster } from './cluster/activities.js';
import { runPlacementRead, runPlacementWrite } from './run-authorized.js';
import { drpcObjectNames, type PlacementHubClient } from './hub.js';
import { observeDrpc } from './observe/observe.js';
import { markPlacement } from './placement-marks.js';
import { removePlacementTarget } from './remove.js';
import { readDrpcContext } from './drpc-context.js';
import { findNewestPrimary } from './stores/store.js';
import { writeVolSyncKey } from './vrg/volsync-key.js';
import { claimFactsOf, failoverIdsOf, volSyncFactsOf } from './vrg/facts.js';
import {
  adoptVrg,
  writeNamespaceWork,
  writeVolSyncEntries,
  writeVrgSettings,
  writeVrgWork,
} from './works.js';
import { writePeerCopies } from './peer-copies.js';
import { promoteAfterDecision } from './promote.js';
import { Context } from '@temporalio/activity';

export function createPlacementActivities(deps: PlacementDeps): PlacementActivities {
  return {
    'placement.observe': (task) =>
      runPlacementRead(deps, task, ({ hub, signal }) => observeDrpc(hub, task, signal)),
    'placement.observeCluster': (task) => configureAndObserveCluster(deps, task),
    'placement.store': (task) =>
      runPlacementRead(deps, task, async (stores) => {
        const { namespace, name } = task.authority.entity;
        const { names, drClusters } = await readDrpcContext(stores.hub, { namespace, name }, task.site);
        return toStoreAnswer(
          await findNewestPrimary(stores, { name, vrgNamespace: names.vrgNamespace }, drClusters),
        );
      }),
    'placement.write': (task) =>
      runPlacementWrite(deps, task, async (hub) =>
        promoteAfterDecision(hub, task, await applyMutation(hub, task)),
      ),
    'placement.remove': (task) =>
      runPlacementWrite(deps, task, async (hub) => {
        const { entity, desired } = task.authority;
        const place = { namespace: entity.namespace, name: entity.name };
        if ('s3ProfileName' in desired.spec)
          return removePlacementTarget(hub, task.target, {
            names: drpcObjectNames(place, ''),
            placement: '',
          });
        const { names } = await readDrpcContext(hub, place, task.site);
        return removePlacementTarget(hub, task.target, { names, placement: desired.spec.placement ?? '' });
      }),
    'placement.vouchResolve': (task) => verifyPlacementResolve(deps, task),
  };
}

function toStoreAnswer(newest: Awaited<ReturnType<typeof findNewestPrimary>>): StoreAnswer {
  switch (newest.kind) {
    case 'none':
      return { kind: 'None' };
    case 'unknown':
      return { ...newest, kind: 'Unknown' };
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
        claims: claimFactsOf(vrg).claims,
        volSyncClaims: volSyncFactsOf(vrg).claims,
        ...(drpcUid !== undefined && { drpcUid }),
        ...(token !== undefined && { token }),
        ...(lastGroupSyncTime !== undefined && { lastGroupSyncTime }),
      };
    }
    default:
      return newest satisfies never;
  }
}

async function applyMutation(
  hub: PlacementHubClient,
  { authority, site, mutation, token }: WriteTask,
): Promise<WriteResult> {
  const { namespace, name, uid } = authority.entity;
  const place = { namespace, name };
  const fencingToken = token ?? '';
  const scene = () => readDrpcContext(hub, place, site);
  switch (mutation.kind) {
    case 'namespace':
      return writeNamespaceWork(
        hub,
        await readDrpcContext(hub, place, site, { isBrief: true }),
        mutation.cluster,
      );
    case 'vrg':
      return writeVrgWork(hub, await scene(), {
        cluster: mutation.cluster,
        want: mutation.want,
        token: fencingToken,
      });
    case 'volSync':
      return writeVolSyncEntries(hub, await scene(), { ...mutation, token: fencingToken });
    case 'vrgSettings':
      return writeVrgSettings(hub, await scene(), { ...mutation, token: fencingToken });
    case 'peerCopies':
      return writePeerCopies(hub, await scene(), {
        ...mutation,
        signal: Context.current().cancellationSignal,
      });
    case 'volSyncKey':
      return writeVolSyncKey(hub, await scene());
    case 'adopt':
      return adoptVrg(hub, await scene(), { cluster: mutation.cluster, token: fencingToken });
    case 'decision':
    case 'placement': {
      const drpc = await hub.drpc(place);
      if (drpc === undefined) return { kind: 'Missing', message: 'the DRPlacementControl no longer exists' };
      const target = { namespace, name: drpc.spec.placementRef.name ?? '' };
      if (mutation.kind === 'placement') return markPlacement(hub, target, place);
      const { current, retained } = mutation;
      return writePlacementDecision(hub, target, { wanted: { current, retained }, token: fencingToken });
    }
    case 'claim': {
      const { cluster, replicationId, storageProvisioner } = mutation;
      return claimMaintenanceMode(hub, { cluster, uid, replicationId, storageProvisioner });
    }
    case 'release':
      return releaseMaintenanceClaims(hub, { clusters: mutation.clusters, uids: [uid] });
    case 'fence':
    case 'drCluster':
    case 'sweepClaims':
      return applyClusterMutation(hub, name, mutation);
    default:
      return mutation satisfies never;
  }
}
