import { keyOf, type KubeClient } from '../../kube/client.js';
import { KubeError } from '../../kube/error.js';
import type { TypedObject } from '../../kube/object.js';
import { createChildClusters } from './child-clusters.js';
import { applyChildObject, childObjectId, removeChildObject } from './child-objects.js';
import { simulatorFieldManager } from './field-manager.js';
import { clusternetNames } from './labels.js';
import { clusterLagMs } from './reconcile.js';
import type { Description, ManagedCluster } from './world.js';

export interface DeployResult {
  /** Whether to retry even if nothing changes. */
  later: boolean;
  warnings: { reason: string; message: string }[];
}

/**
 * Deploys the contents of Descriptions to real child clusters, as Clusternet's deployers do. Each change is processed
 * once, the previous phase stays until the new change completes, and nothing is checked afterward.
 */
export interface Deployer {
  /** The last processed generation of each Description. */
  readonly handled: ReadonlyMap<string, number>;
  deploy(description: Description, cluster: ManagedCluster): Promise<DeployResult>;
  undeploy(description: Description, cluster: ManagedCluster): Promise<DeployResult>;
  close(): Promise<void>;
}

/** The retry delay of a failed deployment doubles from 5 ms up to 1000 s. */
const minRetryMs = 5;
const maxRetryMs = 1_000_000;
const done: DeployResult = { later: false, warnings: [] };
const later: DeployResult = { later: true, warnings: [] };

/** Creates a deployer that reads each child cluster's credentials from the Secret in its namespace. */
export function createDeployer(options: {
  kube: KubeClient;
  log: (line: string) => void;
  now: () => Date;
}): Deployer {
  const { kube, log, now } = options;
  const children = createChildClusters(kube);
  const schedule = createDeploySchedule(now);
  const handled = new Map<string, number>();
  /** The objects deployed last, by Description UID. */
  const deployed = new Map<string, TypedObject[]>();

  /** Removes the objects that a Description no longer contains, then applies the rest. Returns the errors. */
  async function syncObjects(child: KubeClient, description: Description): Promise<string[]> {
    const { uid = '', name, namespace = '' } = description.metadata;
    const objects = objectsOf(description);
    const keep = new Set(objects.map(childObjectId));
    for (const former of deployed.get(uid) ?? []) {
      if (!keep.has(childObjectId(former))) await removeChildObject(child, former);
    }
    deployed.set(uid, objects);
    const problems: string[] = [];
    for (const object of objects) {
      const problem = await applyChildObject(child, object, `${namespace}.${name}`);
      if (problem !== undefined) problems.push(problem);
    }
    return problems;
  }

  async function setStatus(description: Description, phase: string, reason: string): Promise<void> {
    if (description.status?.phase === phase && (description.status.reason ?? '') === reason) return;
    await patchDescription(kube, description, { status: { phase, reason } }, 'status');
  }

  return {
    handled,
    async deploy(description, cluster) {
      const { uid = '', generation = 0, name, namespace = '' } = description.metadata;
      const change = `${uid}/${generation}`;
      if (!schedule.isDue(change, clusterLagMs(cluster))) return later;
      const child = await children.open(namespace);
      if (child === undefined) {
        // Emit one Event and do not retry until the Description changes, which is how the real deployer behaves.
        handled.set(uid, generation);
        const text = `secret "${clusternetNames.deployerSecret}" not found`;
        return { later: false, warnings: [{ reason: 'FailedSynced', message: text }] };
      }
      const problems = await syncObjects(child, description);
      log(`deploy ${namespace}/${name}: ${problems.join('; ') || 'applied'}`);
      if (problems.length > 0) {
        await setStatus(description, 'Failure', problems.join('; '));
        schedule.failed(change);
        return later;
      }
      handled.set(uid, generation);
      schedule.done(change);
      await setStatus(description, 'Success', '');
      return done;
    },
    async undeploy(description) {
      const { uid = '', name, namespace = '', finalizers = [], resourceVersion } = description.metadata;
      const child = await children.open(namespace);
      if (child === undefined) return later;
      for (const object of objectsOf(description)) await removeChildObject(child, object);
      log(`undeploy ${namespace}/${name}`);
      handled.delete(uid);
      deployed.delete(uid);
      await patchDescription(kube, description, {
        metadata: {
          finalizers: finalizers.filter((one) => one !== clusternetNames.finalizer),
          resourceVersion,
        },
      });
      return done;
    },
    close: () => children.close(),
  };
}

/** Tracks when each change of a Description is due. */
interface DeploySchedule {
  /** @param lagMs the delay from when a change is first seen until it is due */
  isDue(change: string, lagMs: number): boolean;
  failed(change: string): void;
  done(change: string): void;
}

function createDeploySchedule(now: () => Date): DeploySchedule {
  const due = new Map<string, number>();
  const failures = new Map<string, number>();
  return {
    isDue(change, lagMs) {
      const at = due.get(change) ?? now().getTime() + lagMs;
      due.set(change, at);
      return now().getTime() >= at;
    },
    failed(change) {
      const before = failures.get(change) ?? 0;
      failures.set(change, before + 1);
      due.set(change, now().getTime() + Math.min(minRetryMs * 2 ** before, maxRetryMs));
    },
    done(change) {
      due.delete(change);
      failures.delete(change);
    },
  };
}

async function patchDescription(
  kube: KubeClient,
  description: Description,
  body: Record<string, unknown>,
  subresource?: 'status',
): Promise<void> {
  try {
    await kube.patch(keyOf(description), body, {
      kind: 'merge',
      fieldManager: simulatorFieldManager,
      ...(subresource && { subresource }),
    });
  } catch (error) {
    // Lost a race with another writer. The next pass sees the result.
    if (!(error instanceof KubeError) || error.code === 0) throw error;
  }
}

/** Helm charts are not installed, because their Descriptions contain only values. */
function objectsOf({ spec }: Description): TypedObject[] {
  if (spec.deployer === 'Helm') return [];
  return (spec.raw ?? []).map((raw) => JSON.parse(Buffer.from(raw, 'base64').toString()) as TypedObject);
}
