import { ApplicationFailure, CancellationScope } from '@temporalio/workflow';
import type { EntityEnd, EntityInput } from '../core/contract-entity.js';
import { openEntity } from '../core/entity.js';
import type { Entity } from '../core/entity.js';
import { forbiddenBy, placementActivity } from './activities.js';
import { clusterTurn, forbiddenTurn } from './cluster-rules.js';
import type { ClusterMemory, ClusterTurn } from './cluster-rules.js';
import type { DrClusterDesired, DrClusterUpdate, PlacementAuthority } from './contract.js';
import { upgradeDrClusterMessages } from './upgrade-messages.js';
import { pollAfter, timesOf } from './waits.js';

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
    let movesSince: number | undefined;
    for (;;) {
      const times = timesOf(entity.desired().spec.times);
      const turn = await lookOnce(entity, memory, STORE_MS * times.pollScale);
      memory = turn.memory;
      shown.update = turn.update;
      entity.touch();
      if (turn.isFree) {
        await entity.release();
        return { kind: 'retired' };
      }
      await carryOut(entity, turn);
      if (entity.isLong()) await entity.carryOn(memory);
      movesSince = turn.moves ? (movesSince ?? Date.now()) : undefined;
      const poll =
        movesSince === undefined ? STORE_MS * times.pollScale : pollAfter(Date.now() - movesSince, times);
      await entity.news(poll);
    }
  });
}

const authorityOf = (entity: ClusterEntity): PlacementAuthority<DrClusterDesired> => {
  const retire = entity.retiring();
  return { entity: entity.identity, desired: entity.desired(), ...(retire !== undefined && { retire }) };
};

async function lookOnce(entity: ClusterEntity, memory: ClusterMemory, storeMs: number): Promise<ClusterTurn> {
  const isWell = memory.store?.kind === 'Listed' || memory.store?.kind === 'NoS3';
  const isDue =
    memory.storeAt === undefined || Date.now() - memory.storeAt >= (isWell ? storeMs : storeMs / 20);
  const observe = placementActivity(
    entity.identity,
    'placement.observeCluster',
    isDue ? 'observe, and list the S3 store' : 'observe',
  );
  const desired = entity.desired();
  const obs = await observe({ authority: authorityOf(entity), store: isDue }).catch((error: unknown) => {
    const message = forbiddenBy(error);
    if (message === undefined) throw error;
    return message;
  });
  if (typeof obs === 'string') return forbiddenTurn(obs, desired.generation, memory);
  if ((obs.generation ?? Infinity) < desired.generation)
    throw ApplicationFailure.nonRetryable('the hub was rolled back to an earlier generation', 'HubPutBack');
  // A force-deleted object no longer exists.
  const deleting = obs.deleting ?? entity.retiring() !== undefined;
  const turn = clusterTurn({ ...obs, deleting }, desired, {
    ...memory,
    ...(isDue && { storeAt: Date.now() }),
  });
  // Nothing is changed while Ramen's hub operator is running (P1.4).
  return obs.leaseHeld ? { ...turn, writes: [], removes: [], isFree: false } : turn;
}

async function carryOut(entity: ClusterEntity, { writes, removes }: ClusterTurn): Promise<void> {
  for (const mutation of writes) {
    const result = await placementActivity(
      entity.identity,
      'placement.write',
      `write ${mutation.kind}`,
    )({ authority: authorityOf(entity), site: {}, mutation });
    refuseUnsealed(result);
  }
  for (const target of removes) {
    const result = await placementActivity(
      entity.identity,
      'placement.remove',
      `remove ${target.kind}`,
    )({ authority: authorityOf(entity), site: {}, target });
    refuseUnsealed(result);
  }
}

function refuseUnsealed(result: { kind: string; message?: string }): void {
  if (result.kind === 'NotSealed')
    throw ApplicationFailure.nonRetryable(result.message ?? 'the request has no valid seal', 'NotSealed');
}
