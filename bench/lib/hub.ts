/** A hub with protected applications. Each has one volume and no workload, so that the simulated clusters have little to do. */
import type { History } from '@temporalio/common/proto-utils';
import { parseEpochAnnotation } from '../../api/core/epoch-annotation.js';
import { primaryClusterOf, isDrpcIdle } from '../../api/placement/control.js';
import { buildMovePatch } from '../../api/placement/move.js';
import { DRPC } from '../../api/placement/names.js';
import type { DRPlacementControl } from '../../api/placement/types.js';
import { applyObject } from '../../local/apply.js';
import { SIM_KINDS } from '../../local/placement/kinds.js';
import { samplePolicies, sampleProtection } from '../../local/placement/sample.js';
import type { Bench } from './bench.js';
import { watchObjects, type ObjectWatch } from './object-watch.js';
import { countApiWrites } from './own-writes.js';
import { withProgressStep } from './progress.js';
import { watchViewLatency, type ViewLatency } from './view-latency.js';
import type { LocalEnvironmentControl } from './system.js';
import type { KubeObject } from '../../kube/object.js';
import { SIM_APPLICATION_LABEL } from '../../local/placement/gitops.js';

export interface PlacementHub {
  embedded: LocalEnvironmentControl;
  controls: ObjectWatch<DRPlacementControl>;
  /** Deploys applications to east. @returns their names */
  deploy(count: number): Promise<string[]>;
  /** Waits until each has synced in its current cluster. A move before that is held (P29.2). */
  waitForSyncs(names: readonly string[]): Promise<void>;
  /** @returns the milliseconds from the request until the application was placed */
  place(name: string, action: 'Failover' | 'Relocate', cluster: string): Promise<number>;
  /** @returns the milliseconds from the request until the application was placed, and until the action completed */
  move(
    name: string,
    action: 'Failover' | 'Relocate',
    cluster: string,
  ): Promise<{ placed: number; completed: number }>;
  /** Returns the latest run of the application's workflow. A plan ends a workflow run. */
  run(name: string): Promise<{ events: number; history: () => Promise<History> }>;
  /** Measures how long views wait for their first result. */
  watchViewLatency(): Promise<ViewLatency>;
  /** Returns the number of writes by the bridge and the worker so far. */
  writes(): Promise<number>;
}

/** The namespace of the applications. */
export const BENCH_NAMESPACE = 'protected';
const CONCURRENCY = 10;

/** A move waits while an application protects no claim (P18.2), so each one needs a claim. */
function buildApplication(name: string): KubeObject & { data: Record<string, string> } {
  const claim = {
    ...SIM_KINDS.claim,
    metadata: { name, labels: { app: name } },
    spec: {
      storageClassName: 'regional',
      accessModes: ['ReadWriteOnce'],
      resources: { requests: { storage: '1Gi' } },
    },
  };
  return {
    ...SIM_KINDS.configMap,
    metadata: { namespace: BENCH_NAMESPACE, name, labels: { [SIM_APPLICATION_LABEL]: name } },
    data: { namespace: BENCH_NAMESPACE, manifests: JSON.stringify(claim) },
  };
}

/** Turns a fresh local environment into a hub. No cleanup is needed, because the environment is deleted afterwards. */
export async function openPlacementHub({ system, progress }: Bench): Promise<PlacementHub> {
  const { kube, embedded, temporal } = system;
  const namespace = BENCH_NAMESPACE;
  if (embedded === undefined || temporal === undefined) throw new Error('a hub needs the local environment');
  await withProgressStep(progress, 'starting two clusters', () => embedded.addSites());
  for (const object of [{ ...SIM_KINDS.namespace, metadata: { name: namespace } }, ...samplePolicies()])
    await applyObject(kube, object);
  const controls = await watchObjects<DRPlacementControl>(kube, DRPC, namespace);
  const place: PlacementHub['place'] = async (name, action, cluster) => {
    const began = performance.now();
    await kube.patch(
      { ...DRPC, namespace, name },
      { spec: buildMovePatch({ action, cluster, dryRun: false }) },
      { kind: 'merge' },
    );
    return (await controls.until(name, (control) => primaryClusterOf(control) === cluster)).at - began;
  };
  return {
    embedded,
    controls,
    async deploy(count) {
      const names = Array.from({ length: count }, (_, index) => `app-${controls.objects.size + index}`);
      const pending = names.values();
      const deployNext = async (): Promise<void> => {
        for (const name of pending) {
          for (const object of [buildApplication(name), ...sampleProtection({ namespace, name })])
            await kube.create(object);
          await controls.until(name, isDrpcIdle);
        }
      };
      await withProgressStep(progress, `deploying ${count} applications`, () =>
        Promise.all(Array.from({ length: CONCURRENCY }, deployNext)),
      );
      return names;
    },
    waitForSyncs: (names) =>
      withProgressStep(progress, `waiting for a sync of ${names.length} applications`, async () => {
        for (const name of names)
          await controls.until(name, ({ status }) => status?.lastGroupSyncTime !== undefined);
      }),
    place,
    async move(name, action, cluster) {
      const began = performance.now();
      const placed = await place(name, action, cluster);
      return { placed, completed: (await controls.until(name, isDrpcIdle)).at - began };
    },
    async run(name) {
      const { object } = await controls.until(name, () => true);
      const workflow = temporal.client.workflow.getHandle(
        parseEpochAnnotation(object.metadata)?.workflowId ?? '',
      );
      const { workflowId, runId, historyLength } = await workflow.describe();
      return {
        events: historyLength,
        history: () => temporal.client.workflow.getHandle(workflowId, runId).fetchHistory(),
      };
    },
    watchViewLatency: () => watchViewLatency(kube, ['east', 'west']),
    writes: async () =>
      countApiWrites([await embedded.readyUrl('bridge'), await embedded.readyUrl('worker')]),
  };
}
