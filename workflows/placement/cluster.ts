import { ApplicationFailure, CancellationScope } from '@temporalio/workflow';
import type { EntityEnd, EntityInput } from '../core/contract-entity.js';
import { openEntity } from '../core/entity.js';
import type { Entity } from '../core/entity.js';
import { forbiddenMessageOf, placementActivity } from './activities.js';
import { decideDrClusterActions, forbiddenDrClusterActions } from './cluster-rules.js';
import type { ClusterMemory, DrClusterActions } from './cluster-rules.js';
import type { DrClusterDesired, DrClusterUpdate, PlacementAuthority } from './contract.js';
import { upgradeDrClusterMessages } from './upgrade-messages.js';
import { pollAfter, withDefaultTimes } from './waits.js';

/** Interval between checks of the S3 store (P14.2). */
const STORE_MS = 600_000;
const MIRROR = { debounceMs: 20, intervalMs: 200 };

type ClusterEntity = Entity<DrClusterDesired, ClusterMemory, DrClusterUpdate>;

/** Manages one DRCluster: its S3 store, its fencing and its MaintenanceModes (P14.2, P14.3). */
export async function drCluster(input: EntityInput<DrClusterDesired, ClusterMemory>): Promise<EntityEnd> {
  return CancellationScope.nonCancellable(async () => {
    const shown: { update?: DrClusterUpdate; text: string } = { text: '' };
    const entity: ClusterEntity = await openEntity<DrClusterDesired, ClusterMemory, DrClusterUpdate>(input, {
      mirror: MIRROR,
      collect: () => {
        const text = JSON.stringify(shown.update);
        if (text === shown.text) return undefined;
        shown.text = text;
        return shown.update;
      },
    });
    let memory: ClusterMemory = upgradeDrClusterMessages(
      input.carried?.state ?? { wasFenced: false, told: [] },
    );
    let inProgressSince: number | undefined;
    for (;;) {
      const times = withDefaultTimes(entity.desired().spec.times);
      const actions = await reconcileOnce(entity, memory, STORE_MS * times.pollScale);
      memory = actions.memory;
      shown.update = actions.update;
      entity.touch();
      if (actions.canRelease) {
        await entity.release();
        return { kind: 'retired' };
      }
      await applyActions(entity, actions);
      if (entity.isHistoryLong()) await entity.continueAsNew(memory);
      inProgressSince = actions.isInProgress ? (inProgressSince ?? Date.now()) : undefined;
      const poll =
        inProgressSince === undefined
          ? STORE_MS * times.pollScale
          : pollAfter(Date.now() - inProgressSince, times);
      await entity.waitForChange(poll);
    }
  });
}

const authorityOf = (entity: ClusterEntity): PlacementAuthority<DrClusterDesired> => {
  const retire = entity.retiring();
  return { entity: entity.identity, desired: entity.desired(), ...(retire !== undefined && { retire }) };
};

async function reconcileOnce(
  entity: ClusterEntity,
  memory: ClusterMemory,
  storeMs: number,
): Promise<DrClusterActions> {
  const isHealthy = memory.store?.kind === 'Listed' || memory.store?.kind === 'NoS3';
  const isDue =
    memory.storeAt === undefined || Date.now() - memory.storeAt >= (isHealthy ? storeMs : storeMs / 20);
  const observe = placementActivity(
    entity.identity,
    'placement.observeCluster',
    isDue ? 'observe, and list the S3 store' : 'observe',
  );
  const desired = entity.desired();
  const obs = await observe({ authority: authorityOf(entity), store: isDue }).catch((error: unknown) => {
    const message = forbiddenMessageOf(error);
    if (message === undefined) throw error;
    return message;
  });
  if (typeof obs === 'string') return forbiddenDrClusterActions(obs, desired.generation, memory);
  if ((obs.generation ?? Infinity) < desired.generation)
    throw ApplicationFailure.nonRetryable('the hub was rolled back to an earlier generation', 'HubPutBack');
  // A force-deleted object no longer exists.
  const deleting = obs.deleting ?? entity.retiring() !== undefined;
  const actions = decideDrClusterActions({ ...obs, deleting }, desired, {
    ...memory,
    ...(isDue && { storeAt: Date.now() }),
  });
  // Nothing is changed while Ramen's hub operator is running (P1.4).
  return obs.leaseHeld ? { ...actions, writes: [], removes: [], canRelease: false } : actions;
}

async function applyActions(entity: ClusterEntity, { writes, removes }: DrClusterActions): Promise<void> {
  for (const mutation of writes) {
    const result = await placementActivity(
      entity.identity,
      'placement.write',
      `write ${mutation.kind}`,
    )({ authority: authorityOf(entity), site: {}, mutation });
    throwIfUnsealed(result);
  }
  for (const target of removes) {
    const result = await placementActivity(
      entity.identity,
      'placement.remove',
      `remove ${target.kind}`,
    )({ authority: authorityOf(entity), site: {}, target });
    throwIfUnsealed(result);
  }
}

function throwIfUnsealed(result: { kind: string; message?: string }): void {
  if (result.kind === 'NotSealed')
    throw ApplicationFailure.nonRetryable(result.message ?? 'the request has no valid seal', 'NotSealed');
}
