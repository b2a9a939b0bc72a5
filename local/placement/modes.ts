/** Simulates the storage side of MaintenanceMode and NetworkFence during a failover. */
import type { KubeObject } from '../../kube/object.js';
import { DelayTracker, type SimAgent, type SimAgentContext } from './agent.js';
import { createSimCache, splitCacheKey } from './cache.js';
import { SIM_KINDS, setSimCondition, type SimCondition } from './kinds.js';
import { createSimWorkQueue } from './queue.js';

interface Mode extends KubeObject {
  spec?: { modes?: string[]; targetID?: string; storageProvisioner?: string };
  status?: { conditions?: SimCondition[]; state?: string };
}

interface Fence extends KubeObject {
  spec?: { fenceState?: string; networkFenceClassName?: string };
  status?: { result?: string; message?: string };
}

/** Creates the agent that activates requested maintenance modes. */
export function createModeAgent(context: SimAgentContext): SimAgent {
  const { own, settings, log } = context;
  const delays = new DelayTracker();
  const queue = createSimWorkQueue({
    name: 'maintenance mode',
    log,
    handle: async (key) => {
      const { name } = splitCacheKey(key);
      const mode = modes.get(undefined, name);
      if (mode === undefined || settings.now.modeNever) return mode === undefined ? undefined : 500;
      const { generation = 0, uid } = mode.metadata;
      const remainingMs = delays.remainingMs(`${uid}/${generation}`, settings.now.modeDelay);
      const isDone = remainingMs === 0;
      const state = isDone ? 'Completed' : 'Progressing';
      if (mode.status?.state === state) return isDone ? undefined : remainingMs;
      const conditions = setSimCondition(mode.status?.conditions ?? [], {
        type: 'FailoverActivated',
        status: isDone ? 'True' : 'False',
        reason: isDone ? 'MaintenanceModeCompleted' : 'MaintenanceModeProgressing',
        message: isDone
          ? 'maintenance mode failover is active'
          : 'maintenance mode failover is being activated',
        observedGeneration: generation,
      });
      const status = { state, observedGeneration: generation, conditions };
      await own.patch({ ...SIM_KINDS.mode, name }, { status }, { kind: 'merge', subresource: 'status' });
      return isDone ? undefined : remainingMs;
    },
  });
  const modes = createSimCache<Mode>({ ...SIM_KINDS.mode, kube: own, log, onKey: (key) => queue.add(key) });
  return { run: (signal) => Promise.all([modes.run(signal), queue.run(signal)]) };
}

/**
 * Creates the agent that fences a cluster off from the shared storage. The cluster's name comes from the NetworkFence's
 * name.
 */
export function createFenceAgent(context: SimAgentContext): SimAgent {
  const { own, settings, storage, log } = context;
  const delays = new DelayTracker();
  const queue = createSimWorkQueue({
    name: 'network fence',
    log,
    handle: async (key) => {
      const { name } = splitCacheKey(key);
      const fence = fences.get(undefined, name);
      if (fence === undefined || settings.now.fenceNever) return fence === undefined ? undefined : 500;
      const remainingMs = delays.remainingMs(
        `${fence.metadata.uid}/${fence.metadata.generation}`,
        settings.now.fenceDelay,
      );
      if (remainingMs > 0) return remainingMs;
      const { fenceState = 'Fenced', networkFenceClassName: className = '' } = fence.spec ?? {};
      const prefix = className === '' ? 'network-fence-' : `network-fence-${className}-`;
      const isPossible =
        className === '' || (await own.get({ ...SIM_KINDS.fenceClass, name: className })) !== undefined;
      if (isPossible && name.startsWith(prefix))
        await storage.fence(name.slice(prefix.length), fenceState === 'Fenced');
      const operation = fenceState === 'Fenced' ? 'fencing' : 'unfencing';
      const status = isPossible
        ? { result: 'Succeeded', message: `${operation} operation successful` }
        : { result: 'Failed', message: `NetworkFenceClass ${className} does not exist` };
      if (fence.status?.message !== status.message)
        await own.patch({ ...SIM_KINDS.fence, name }, { status }, { kind: 'merge', subresource: 'status' });
      return isPossible ? undefined : 500;
    },
  });
  const fences = createSimCache<Fence>({
    ...SIM_KINDS.fence,
    kube: own,
    log,
    onKey: (key) => queue.add(key),
  });
  return { run: (signal) => Promise.all([fences.run(signal), queue.run(signal)]) };
}
