/** Runs the placement reconciler against the in-memory model. */
import type { Desired } from '../../../workflows/core/contract-entity.js';
import type {
  PlacementDesired,
  PlacementUpdate,
  PlacementResolveRequest,
} from '../../../workflows/placement/contract.js';
import type { ObserveTask, WriteResult } from '../../../workflows/placement/contract/activities.js';
import { EpochOver } from '../../../workflows/placement/epoch-over.js';
import { createPlacementContext } from '../../../workflows/placement/context.js';
import type { PlacementEffects, PlacementContext } from '../../../workflows/placement/context-types.js';
import { reconcilePlacement } from '../../../workflows/placement/reconcile.js';
import { initialPlacementState } from '../../../workflows/placement/state.js';
import { stepNameOf } from '../../../workflows/placement/moves/plan.js';
import { queryModelStore, observe, recordAnnotations, tick, writeHub } from './world.js';
import type { ModelClusterName, PlacementWorld } from './world.js';

/** Simulates the loss of a workflow and all of its state. */
export class WorkflowLostError extends Error {}

export interface PlacementDriver {
  world: PlacementWorld;
  placement: PlacementContext;
  updates: PlacementUpdate[];
  events: string[];
  words: PlacementResolveRequest[];
  writes: string[];
  /** The most recent observation and its time. */
  lastObserved?: Pick<ObserveTask, 'pace' | 'slowed'> & { at: number };
  /** Called before every effect, to advance or disturb the model. */
  beforeEffect: (what: string) => void;
  /** Whether the reconciler is waiting only for changes, or for its next check of the VolSync key. */
  idle: boolean;
  /** Replaces the response of a write that has also promoted, as the retry after a lost response does. */
  promotionResponse?: WriteResult;
  /** Whether other placements are moving too. */
  isCrowded?: boolean;
  /** Replaces the spec. */
  setSpec: (spec: Partial<PlacementDesired>) => void;
  /** Reconciles until `test` passes. */
  until: (what: string, test: () => boolean, maxReconciles?: number) => Promise<void>;
  /** Reconciles until the reconciler is idle. */
  runUntilIdle: (maxReconciles?: number) => Promise<void>;
  /** Discards the workflow's state and starts a new epoch. */
  restart: () => void;
  step: () => string | undefined;
  reconcile: () => Promise<boolean>;
}

export function createPlacementDriver(
  world: PlacementWorld,
  options: { ticks?: number } = {},
): PlacementDriver {
  const driver: PlacementDriver = {
    world,
    updates: [],
    events: [],
    words: [],
    writes: [],
    idle: false,
    beforeEffect: () => {
      for (let n = 0; n < (options.ticks ?? 1); n += 1) tick(world);
    },
    setSpec(spec) {
      world.spec = { digest: 'd', ...spec };
      world.generation += 1;
      if (world.facts !== undefined) delete world.facts.origins;
      driver.idle = false;
    },
    async until(what, test, maxReconciles = 400) {
      for (let n = 0; n < maxReconciles; n += 1) {
        if (test()) return;
        if (await driver.reconcile()) break;
      }
      if (!test()) throw new Error(`timed out waiting for ${what}: ${dumpDriverState(driver)}`);
    },
    async runUntilIdle(maxReconciles = 400) {
      await driver.until('idle', () => driver.idle, maxReconciles);
    },
    restart() {
      driver.placement = open();
      driver.idle = false;
    },
    step: () => {
      const { running } = driver.placement.state;
      return running === undefined ? undefined : stepNameOf(running);
    },
    async reconcile() {
      driver.idle = false;
      try {
        return await reconcilePlacement(driver.placement);
      } catch (error) {
        if (!(error instanceof WorkflowLostError || error instanceof EpochOver)) throw error;
        driver.restart();
        return false;
      }
    },
    placement: undefined as unknown as PlacementContext,
  };
  const desired = (): Desired<PlacementDesired> => ({
    generation: world.generation,
    spec: world.spec,
    seal: '',
  });
  const recordUpdate = (update: PlacementUpdate): void => {
    driver.updates.push(update);
    for (const { reason, message } of update.events ?? []) driver.events.push(`${reason}: ${message}`);
  };
  const effects: PlacementEffects = {
    now: () => world.now,
    observe: (task) => {
      driver.beforeEffect('observe');
      driver.lastObserved = { ...task, at: world.now };
      world.now += 10;
      return Promise.resolve({ ...observe(world, task), isCrowded: driver.isCrowded });
    },
    write: (mutation, token, _summary, promotion) => {
      const { generation } = world;
      driver.beforeEffect(`write ${mutation.kind}`);
      world.now += 10;
      const result = writeHub(world, mutation, token);
      driver.writes.push(`${driver.step() ?? '-'} ${JSON.stringify(mutation)} ${result.kind}`);
      if (promotion === undefined || result.kind !== 'Written') return Promise.resolve(result);
      const { token: own, ...vrg } = promotion;
      for (const next of [
        { kind: 'namespace', cluster: vrg.cluster },
        { kind: 'vrg', ...vrg },
      ] as const) {
        driver.beforeEffect(`write ${next.kind}`);
        const { kind } = world.generation === generation ? writeHub(world, next, own) : { kind: 'Skipped' };
        if (kind !== 'Written' && kind !== 'Unchanged') return Promise.resolve({ kind: 'Written' });
        driver.writes.push(`F5 ${JSON.stringify(next)} ${kind}`);
      }
      return Promise.resolve(driver.promotionResponse ?? { ...result, isPromoted: true });
    },
    remove: (target) => {
      driver.beforeEffect('remove');
      driver.writes.push(`- remove ${JSON.stringify(target)}`);
      switch (target.kind) {
        case 'vrgWork': {
          const work = world.works[target.cluster as ModelClusterName];
          if (work !== undefined) work.deleting = true;
          break;
        }
        case 'namespaceWork':
          world.namespaceWorks.delete(target.cluster);
          break;
        case 'placement':
          world.placementMarked = false;
          break;
        case 'volSyncKey':
          if (world.volSync !== undefined) world.volSync.hasKey = false;
          break;
        case 'peerCopies':
        case 'view':
        case 'fenceWork':
        case 'clusterWork':
          break;
      }
      return Promise.resolve({ kind: 'Requested' });
    },
    store: () => Promise.resolve(queryModelStore(world)),
    record: (annotations, status) => {
      driver.beforeEffect('record');
      recordAnnotations(world, annotations);
      recordUpdate(status);
      return Promise.resolve();
    },
    mirror: recordUpdate,
    release: () => {
      world.released = true;
      return Promise.resolve();
    },
    wait: (ms) => {
      driver.beforeEffect('wait');
      world.now += ms ?? 0;
      const { state, request } = driver.placement;
      const awaitsKeyCheck =
        state.volSync !== undefined && (state.running ?? request) === undefined && (ms ?? 0) > 60_000;
      driver.idle = ms === undefined || awaitsKeyCheck;
      return Promise.resolve();
    },
    checkpoint: (state) => {
      // State is serialized as JSON when the workflow continues as new.
      Object.assign(state, JSON.parse(JSON.stringify(state)));
      return Promise.resolve();
    },
    desired,
    retiring: () => (world.deleting ? { reason: 'deleted', seal: '' } : undefined),
    takeManualRequests: () => driver.words.splice(0),
    isPatched: () => true,
  };
  const open = (): PlacementContext =>
    createPlacementContext(
      effects,
      { namespace: 'app', name: 'app', uid: world.uid },
      initialPlacementState(),
    );
  driver.placement = open();
  return driver;
}

export const dumpDriverState = ({ placement, world, writes, events }: PlacementDriver): string =>
  JSON.stringify(
    {
      running: placement.state.running?.record,
      index: placement.state.running?.index,
      part: placement.state.running?.part,
      waiting: placement.waiting,
      request: placement.request,
      paused: placement.state.paused,
      stuck: placement.state.stuck,
      works: world.works,
      decision: world.decision,
      clusters: world.clusters,
      violations: world.violations,
      spec: world.spec,
      generation: world.generation,
      handled: placement.state.handled,
      events,
      writes: writes.slice(-25),
    },
    undefined,
    1,
  );
