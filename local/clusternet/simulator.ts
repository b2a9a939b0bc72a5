/**
 * The simulator is an independent oracle: the only Drover code that it uses is the Kubernetes client. Clusternet's
 * selection, patching and rendering are reimplemented here from its observed behavior, so that a bug in Drover is not
 * masked by the same bug here.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { errorMessage } from '../../api/core/errors.js';
import type { KubeClient } from '../../kube/client.js';
import { KubeError } from '../../kube/error.js';
import type { TypedObject } from '../../kube/object.js';
import { sleepUnlessAborted } from '../../runtime/poll.js';
import { createDeployer, type Deployer } from './deploy.js';
import { simulatorFieldManager } from './field-manager.js';
import { reconcileClusternet } from './reconcile.js';
import {
  clusternetResources,
  type ClusternetResource,
  type ClusternetSnapshot,
  type SimulatorWrite,
} from './world.js';

export interface SimulatorOptions {
  kube: KubeClient;
  log: (line: string) => void;
  signal: AbortSignal;
  now?: () => Date;
}

/** Watch events within this window are handled in one pass. */
const debounceMs = 30;
/** The longest interval between passes, for heartbeats and retries of failed writes. */
const idlePassMs = 5000;
/** The interval between passes while delayed work is pending. */
const waitingPassMs = 250;

/** Runs the simulator until the signal aborts. */
export async function runSimulator(options: SimulatorOptions): Promise<void> {
  const { kube, log, signal, now = () => new Date() } = options;
  const caches = new Map<ClusternetResource, Map<string, TypedObject>>();
  let triggerPass: () => void = () => undefined;
  const watchers = (Object.keys(clusternetResources) as ClusternetResource[]).map((resource) =>
    watchResource({
      kube,
      log,
      signal,
      resource,
      onChange: (cache) => (caches.set(resource, cache), triggerPass()),
    }),
  );
  const warned = new Set<string>();
  const deployer = createDeployer({ kube, log, now });
  while (!signal.aborted) {
    const triggered = new Promise<void>((resolve) => (triggerPass = resolve));
    let isWaiting = false;
    if (caches.size === watchers.length) {
      const world = {
        ...Object.fromEntries([...caches].map(([resource, cache]) => [resource, [...cache.values()]])),
        handled: deployer.handled,
      } as unknown as ClusternetSnapshot;
      isWaiting = world.descriptions.some(({ metadata }) => metadata.deletionTimestamp !== undefined);
      for (const write of reconcileClusternet(world, now())) {
        isWaiting = (await perform({ kube, log, write, warned, deployer })) === 'later' || isWaiting;
      }
    }
    const idle = new AbortController();
    const stop = (): void => idle.abort();
    signal.addEventListener('abort', stop, { once: true });
    if (signal.aborted) stop();
    const pause = isWaiting ? waitingPassMs : idlePassMs;
    await Promise.race([triggered, sleepUnlessAborted(pause, idle.signal)]);
    signal.removeEventListener('abort', stop);
    idle.abort();
    await sleep(debounceMs);
  }
  await Promise.all([...watchers, deployer.close()]);
}

/** Maintains a cache of all objects of one resource with list and watch. */
async function watchResource(options: {
  kube: KubeClient;
  log: (line: string) => void;
  signal: AbortSignal;
  resource: ClusternetResource;
  onChange: (cache: Map<string, TypedObject>) => void;
}): Promise<void> {
  const { kube, log, signal, resource, onChange } = options;
  const { group: apiVersion, kind } = clusternetResources[resource];
  while (!signal.aborted) {
    try {
      const list = await kube.list<TypedObject>({ apiVersion, kind }, { signal });
      // List items do not include their kind.
      const cache = new Map<string, TypedObject>(
        list.items.map((object) => [object.metadata.uid ?? '', { ...object, apiVersion, kind }]),
      );
      onChange(cache);
      const { resourceVersion } = list.metadata;
      const watch = { resourceVersion, timeoutSeconds: 3600, signal };
      for await (const event of kube.watch<TypedObject>({ apiVersion, kind }, watch)) {
        if (event.type === 'BOOKMARK') continue;
        const { uid = '' } = event.object.metadata;
        if (event.type === 'DELETED') cache.delete(uid);
        else cache.set(uid, event.object);
        onChange(cache);
      }
    } catch (error) {
      if (signal.aborted) return;
      // The resourceVersion has expired, so list again.
      if (error instanceof KubeError && error.code === 410) continue;
      log(`${resource}: ${errorMessage(error)}; retrying in 1 s`);
      await sleepUnlessAborted(1000, signal);
    }
  }
}

async function perform(options: {
  kube: KubeClient;
  log: (line: string) => void;
  write: SimulatorWrite;
  warned: Set<string>;
  deployer: Deployer;
}): Promise<'done' | 'later'> {
  const { kube, log, write, warned, deployer } = options;
  try {
    switch (write.op) {
      case 'warn':
        await warn(kube, write, warned);
        return 'done';
      case 'deploy':
      case 'undeploy': {
        const result = await deployer[write.op](write.description, write.cluster);
        for (const { reason, message } of result.warnings) {
          await warn(kube, { op: 'warn', object: write.description, reason, message }, warned);
        }
        return result.later ? 'later' : 'done';
      }
      case 'create':
      case 'patch':
      case 'delete':
        log(`${describe(write)}${await send(kube, write)}`);
    }
  } catch (error) {
    const failed = error instanceof KubeError && error.code !== 0;
    log(
      failed && isStored(write)
        ? `FAILED ${describe(write)}: ${error.code} ${error.message}`
        : `${write.op}: ${errorMessage(error)}`,
    );
  }
  return 'done';
}

/** A write to an object that the simulator watches. */
type StoredWrite = Extract<SimulatorWrite, { op: 'create' | 'patch' | 'delete' }>;

const isStored = (write: SimulatorWrite): write is StoredWrite => 'resource' in write;

function describe(write: StoredWrite): string {
  const { name, namespace = '' } = write.op === 'create' ? write.object.metadata : write;
  const part = write.op === 'patch' && write.subresource !== undefined ? `/${write.subresource}` : '';
  return `${write.op} ${write.resource}${part} ${namespace}/${name}`;
}

/** Performs a write. Returns a suffix for its log line. */
async function send(kube: KubeClient, write: StoredWrite): Promise<string> {
  try {
    if (write.op === 'create') {
      await kube.create(write.object, { fieldManager: simulatorFieldManager });
      return '';
    }
    const { group: apiVersion, kind, namespaced } = clusternetResources[write.resource];
    const { name, namespace } = write;
    const key = { apiVersion, kind, name, ...(namespaced && namespace !== undefined && { namespace }) };
    if (write.op === 'delete') {
      return (await kube.delete(key, { uid: write.uid })) ? '' : ': already deleted';
    }
    const { subresource } = write;
    const options = {
      kind: 'merge',
      fieldManager: simulatorFieldManager,
      ...(subresource && { subresource }),
    } as const;
    await kube.patch(key, write.body, options);
    return '';
  } catch (error) {
    // Lost a race with another writer. The next pass sees the result.
    if (error instanceof KubeError && [404, 409].includes(error.code))
      return `: ${error.code} ${error.message}`;
    throw error;
  }
}

async function warn(
  kube: KubeClient,
  write: Extract<SimulatorWrite, { op: 'warn' }>,
  warned: Set<string>,
): Promise<void> {
  const { object, reason, message } = write;
  const { name, namespace = 'default', uid, generation } = object.metadata;
  const key = `${uid}/${generation}/${reason}/${message}`;
  if (warned.has(key)) return;
  warned.add(key);
  const time = new Date().toISOString();
  await kube.raw({
    method: 'POST',
    path: `/api/v1/namespaces/${namespace}/events`,
    query: { fieldManager: simulatorFieldManager },
    body: {
      apiVersion: 'v1',
      kind: 'Event',
      metadata: { generateName: `${name.slice(0, 200)}.`, namespace },
      involvedObject: { apiVersion: object.apiVersion, kind: object.kind, name, namespace, uid },
      type: 'Warning',
      reason,
      message,
      source: { component: 'clusternet-simulator' },
      firstTimestamp: time,
      lastTimestamp: time,
      count: 1,
    },
  });
}
