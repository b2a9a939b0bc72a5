import { ApplicationFailure, CancellationScope } from '@temporalio/workflow';
import type { EntityEnd, EntityInput } from '../../core/contract-entity.js';
import { openEntity } from '../../core/entity.js';
import type { Entity } from '../../core/entity.js';
import { isPatched } from '../../core/patches.js';
import { hubRefusalOf, runPlacementActivity, type FailureListener } from '../activities.js';
import {
  decideDrClusterActions,
  refusedDrClusterActions,
  withHubError,
  withoutEventMessages,
} from './rules.js';
import type { ClusterMemory, DrClusterActions } from './rules.js';
import type { DrClusterDesired, DrClusterUpdate, PlacementAuthority } from '../contract.js';
import type { RemoveResult, WriteResult } from '../contract/activities.js';
import { upgradeDrClusterMessages } from '../legacy/upgrade-messages.js';
import { pollAfter, withDefaultTimes } from '../status/waits.js';

/** Interval between checks of the S3 store (P14.2). */
const STORE_MS = 600_000;
const MIRROR = { debounceMs: 20, intervalMs: 200 };

interface HubError {
  reason: string;
  message: string;
}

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
    const carried = input.carried?.state ?? { wasFenced: false, told: [] };
    let memory: ClusterMemory = isPatched('placement-compares-fields')
      ? withoutEventMessages(carried)
      : upgradeDrClusterMessages(carried);
    let inProgressSince: number | undefined;
    let refusal: HubError | undefined;
    const show = (update: DrClusterUpdate, error: HubError | undefined): void => {
      shown.update = error === undefined ? update : withHubError(update, error);
      entity.touch();
    };
    // The next reconcile replaces this status once the activity has ended.
    const onFailing: FailureListener = (message) => {
      const empty = { observedGeneration: entity.desired().generation, conditions: {}, maintenanceModes: [] };
      if (message !== undefined)
        show({ ...(shown.update ?? empty), events: undefined }, { reason: 'ActivityFailing', message });
    };
    for (;;) {
      const times = withDefaultTimes(entity.desired().spec.times);
      const actions = await reconcileOnce(entity, memory, STORE_MS * times.pollScale, onFailing);
      memory = actions.memory;
      show(actions.update, actions.writes.length + actions.removes.length > 0 ? refusal : undefined);
      if (actions.canRelease) {
        await entity.release();
        return { kind: 'retired' };
      }
      refusal = await applyActions(entity, actions, onFailing);
      if (refusal !== undefined && !isPatched('drcluster-reports-refused-writes')) refusal = undefined;
      if (entity.isHistoryLong()) await entity.continueAsNew(memory);
      inProgressSince =
        actions.isInProgress || refusal !== undefined ? (inProgressSince ?? Date.now()) : undefined;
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
  onFailing: FailureListener,
): Promise<DrClusterActions> {
  const isHealthy = memory.store?.kind === 'Listed' || memory.store?.kind === 'NoS3';
  const isDue =
    memory.storeAt === undefined || Date.now() - memory.storeAt >= (isHealthy ? storeMs : storeMs / 20);
  const desired = entity.desired();
  const obs = await runPlacementActivity(
    'placement.observeCluster',
    { authority: authorityOf(entity), store: isDue },
    { summary: isDue ? 'observe, and list the S3 store' : 'observe', onFailing },
  ).catch((error: unknown) => {
    const refusal = hubRefusalOf(error);
    if (refusal === undefined) throw error;
    return refusal;
  });
  if ('reason' in obs) return refusedDrClusterActions(obs, desired.generation, memory);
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

/** Returns the last write or removal that the hub refused. The next reconcile repeats it. */
async function applyActions(
  entity: ClusterEntity,
  { writes, removes }: DrClusterActions,
  onFailing: FailureListener,
): Promise<HubError | undefined> {
  let refusal: HubError | undefined;
  const check = (summary: string, result: WriteResult | RemoveResult): void => {
    throwIfUnsealed(result);
    if (result.kind === 'Forbidden' || result.kind === 'Rejected' || result.kind === 'Conflict')
      refusal = { reason: result.kind, message: `"${summary}" failed: ${result.message}` };
  };
  for (const mutation of writes) {
    const summary = `write ${mutation.kind}`;
    const task = { authority: authorityOf(entity), site: {}, mutation };
    check(summary, await runPlacementActivity('placement.write', task, { summary, onFailing }));
  }
  for (const target of removes) {
    const summary = `remove ${target.kind}`;
    const task = { authority: authorityOf(entity), site: {}, target };
    check(summary, await runPlacementActivity('placement.remove', task, { summary, onFailing }));
  }
  return refusal;
}

function throwIfUnsealed(result: { kind: string; message?: string }): void {
  if (result.kind === 'NotSealed')
    throw ApplicationFailure.nonRetryable(result.message ?? 'the request has no valid seal', 'NotSealed');
}
