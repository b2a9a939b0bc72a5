/** Runs the placement reconciler against the in-memory model. */
import type { Desired } from '../../../workflows/core/contract-entity.js';
import type { PlacementDesired, PlacementUpdate, Resolve } from '../../../workflows/placement/contract.js';
import type { ObserveTask } from '../../../workflows/placement/contract-activities.js';
import { EpochOver, openLife } from '../../../workflows/placement/life.js';
import type { Effects, Life } from '../../../workflows/placement/life.js';
import { look } from '../../../workflows/placement/look-after.js';
import { unknownPlacement } from '../../../workflows/placement/state.js';
import { stepNameOf } from '../../../workflows/placement/plan.js';
import { askStore, observe, recordOn, tick, writeHub } from './world.js';
import type { Name, World } from './world.js';

/** Simulates the loss of a workflow and all of its state. */
export class Lost extends Error {}

export interface Driver {
  world: World;
  life: Life;
  updates: PlacementUpdate[];
  events: string[];
  words: Resolve[];
  writes: string[];
  /** The most recent observation and its time. */
  lastObserved?: Pick<ObserveTask, 'pace' | 'slowed'> & { at: number };
  /** Called before every effect, to advance or disturb the model. */
  meanwhile: (what: string) => void;
  /** Whether the reconciler is waiting only for changes, with no timer. */
  idle: boolean;
  /** Replaces the spec. */
  ask: (spec: Partial<PlacementDesired>) => void;
  /** Reconciles until `test` passes. */
  until: (what: string, test: () => boolean, looks?: number) => Promise<void>;
  /** Reconciles until the reconciler is idle. */
  rest: (looks?: number) => Promise<void>;
  /** Discards the workflow's state and starts a new epoch. */
  restart: () => void;
  step: () => string | undefined;
  look: () => Promise<boolean>;
}

export function drive(world: World, options: { ticks?: number } = {}): Driver {
  const driver: Driver = {
    world,
    updates: [],
    events: [],
    words: [],
    writes: [],
    idle: false,
    meanwhile: () => {
      for (let n = 0; n < (options.ticks ?? 1); n += 1) tick(world);
    },
    ask(spec) {
      world.spec = { digest: 'd', ...spec };
      world.generation += 1;
      driver.idle = false;
    },
    async until(what, test, looks = 400) {
      for (let n = 0; n < looks; n += 1) {
        if (test()) return;
        if (await driver.look()) break;
      }
      if (!test()) throw new Error(`timed out waiting for ${what}: ${describe(driver)}`);
    },
    async rest(looks = 400) {
      await driver.until('idle', () => driver.idle, looks);
    },
    restart() {
      driver.life = open();
      driver.idle = false;
    },
    step: () => {
      const { running } = driver.life.state;
      return running === undefined ? undefined : stepNameOf(running);
    },
    async look() {
      driver.idle = false;
      try {
        return await look(driver.life);
      } catch (error) {
        if (!(error instanceof Lost || error instanceof EpochOver)) throw error;
        driver.restart();
        return false;
      }
    },
    life: undefined as unknown as Life,
  };
  const desired = (): Desired<PlacementDesired> => ({
    generation: world.generation,
    spec: world.spec,
    seal: '',
  });
  const take = (update: PlacementUpdate): void => {
    driver.updates.push(update);
    for (const { reason, message } of update.events ?? []) driver.events.push(`${reason}: ${message}`);
  };
  const effects: Effects = {
    now: () => world.now,
    observe: (task) => {
      driver.meanwhile('observe');
      driver.lastObserved = { ...task, at: world.now };
      world.now += 10;
      return Promise.resolve(observe(world, task));
    },
    write: (mutation, token) => {
      driver.meanwhile(`write ${mutation.kind}`);
      world.now += 10;
      const result = writeHub(world, mutation, token);
      driver.writes.push(`${driver.step() ?? '-'} ${JSON.stringify(mutation)} ${result.kind}`);
      return Promise.resolve(result);
    },
    remove: (target) => {
      driver.meanwhile('remove');
      driver.writes.push(`- remove ${JSON.stringify(target)}`);
      switch (target.kind) {
        case 'vrgWork': {
          const work = world.works[target.cluster as Name];
          if (work !== undefined) work.deleting = true;
          break;
        }
        case 'namespaceWork':
          world.namespaceWorks.delete(target.cluster);
          break;
        case 'placement':
          world.placementMarked = false;
          break;
        case 'view':
        case 'fenceWork':
        case 'clusterWork':
          break;
      }
      return Promise.resolve({ kind: 'Requested' });
    },
    store: () => Promise.resolve(askStore(world)),
    record: (annotations, status) => {
      driver.meanwhile('record');
      recordOn(world, annotations);
      take(status);
      return Promise.resolve();
    },
    mirror: take,
    release: () => {
      world.released = true;
      return Promise.resolve();
    },
    wait: (ms) => {
      driver.meanwhile('wait');
      world.now += ms ?? 0;
      driver.idle = ms === undefined;
      return Promise.resolve();
    },
    rest: (state) => {
      // State is serialized as JSON when the workflow continues as new.
      Object.assign(state, JSON.parse(JSON.stringify(state)));
      return Promise.resolve();
    },
    desired,
    retiring: () => (world.deleting ? { reason: 'deleted', seal: '' } : undefined),
    words: () => driver.words.splice(0),
  };
  const open = (): Life =>
    openLife(effects, { namespace: 'app', name: 'app', uid: world.uid }, unknownPlacement());
  driver.life = open();
  return driver;
}

export const describe = ({ life, world, writes, events }: Driver): string =>
  JSON.stringify(
    {
      running: life.state.running?.record,
      index: life.state.running?.index,
      part: life.state.running?.part,
      waiting: life.waiting,
      request: life.request,
      paused: life.state.paused,
      stuck: life.state.stuck,
      works: world.works,
      decision: world.decision,
      clusters: world.clusters,
      violations: world.violations,
      spec: world.spec,
      generation: world.generation,
      handled: life.state.handled,
      events,
      writes: writes.slice(-25),
    },
    undefined,
    1,
  );
