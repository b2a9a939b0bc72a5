/** Simulates the storage side of MaintenanceMode and NetworkFence during a failover. */
import type { KubeObject } from '../../kube/object.js';
import { Delays, type Agent, type Surroundings } from './agent.js';
import { createCache, partsOf } from './cache.js';
import { KINDS, setCondition, type Condition } from './kinds.js';
import { createQueue } from './queue.js';

interface Mode extends KubeObject {
  spec?: { modes?: string[]; targetID?: string; storageProvisioner?: string };
  status?: { conditions?: Condition[]; state?: string };
}

interface Fence extends KubeObject {
  spec?: { fenceState?: string };
  status?: { result?: string; message?: string };
}

/** Creates the agent that activates requested maintenance modes. */
export function createModeAgent(at: Surroundings): Agent {
  const { own, knobs, log } = at;
  const delays = new Delays();
  const queue = createQueue({
    name: 'maintenance mode',
    log,
    handle: async (key) => {
      const { name } = partsOf(key);
      const mode = modes.get(undefined, name);
      if (mode === undefined || knobs.now.modeNever) return mode === undefined ? undefined : 500;
      const { generation = 0, uid } = mode.metadata;
      const left = delays.left(`${uid}/${generation}`, knobs.now.modeDelay);
      const isDone = left === 0;
      const state = isDone ? 'Completed' : 'Progressing';
      if (mode.status?.state === state) return isDone ? undefined : left;
      const conditions = setCondition(mode.status?.conditions ?? [], {
        type: 'FailoverActivated',
        status: isDone ? 'True' : 'False',
        reason: isDone ? 'MaintenanceModeCompleted' : 'MaintenanceModeProgressing',
        message: isDone
          ? 'maintenance mode failover is active'
          : 'maintenance mode failover is being activated',
        observedGeneration: generation,
      });
      const status = { state, observedGeneration: generation, conditions };
      await own.patch({ ...KINDS.mode, name }, { status }, { kind: 'merge', subresource: 'status' });
      return isDone ? undefined : left;
    },
  });
  const modes = createCache<Mode>({ ...KINDS.mode, kube: own, log, onKey: (key) => queue.add(key) });
  return { run: (signal) => Promise.all([modes.run(signal), queue.run(signal)]) };
}

const FENCE_NAME = /^network-fence-(.+)$/;

/**
 * Creates the agent that fences a cluster off from the shared storage. The cluster's name comes from the NetworkFence's
 * name.
 */
export function createFenceAgent(at: Surroundings): Agent {
  const { own, knobs, storage, log } = at;
  const delays = new Delays();
  const queue = createQueue({
    name: 'network fence',
    log,
    handle: async (key) => {
      const { name } = partsOf(key);
      const fence = fences.get(undefined, name);
      if (fence === undefined || knobs.now.fenceNever) return fence === undefined ? undefined : 500;
      const left = delays.left(`${fence.metadata.uid}/${fence.metadata.generation}`, knobs.now.fenceDelay);
      if (left > 0) return left;
      const cluster = FENCE_NAME.exec(name)?.[1];
      const { fenceState = 'Fenced' } = fence.spec ?? {};
      if (cluster !== undefined) await storage.fence(cluster, fenceState === 'Fenced');
      const message =
        fenceState === 'Fenced' ? 'fencing operation successful' : 'unfencing operation successful';
      const status = { result: 'Succeeded', message };
      if (fence.status?.message !== message)
        await own.patch({ ...KINDS.fence, name }, { status }, { kind: 'merge', subresource: 'status' });
      return undefined;
    },
  });
  const fences = createCache<Fence>({ ...KINDS.fence, kube: own, log, onKey: (key) => queue.add(key) });
  return { run: (signal) => Promise.all([fences.run(signal), queue.run(signal)]) };
}
