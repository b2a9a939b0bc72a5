/** A hub with protected applications that have no volumes, so that their clusters respond immediately. */
import type { History } from '@temporalio/common/proto-utils';
import { annotatedEpoch } from '../../api/core/epoch-annotation.js';
import { homeOf, isAtRest } from '../../api/placement/control.js';
import { specFor } from '../../api/placement/move.js';
import { DRPC } from '../../api/placement/names.js';
import type { DRPlacementControl } from '../../api/placement/types.js';
import { applyObject } from '../../local/apply.js';
import { KINDS } from '../../local/placement/kinds.js';
import { samplePolicies, sampleProtection } from '../../local/placement/sample.js';
import type { Bench } from './bench.js';
import { watchObjects, type ObjectWatch } from './object-watch.js';
import { writesOf } from './own-writes.js';
import { during } from './progress.js';
import { watchQuestions, type Questions } from './questions.js';
import type { Embedded } from './system.js';

export interface Hub {
  embedded: Embedded;
  controls: ObjectWatch<DRPlacementControl>;
  /** Deploys applications to east. @returns their names */
  deploy(count: number): Promise<string[]>;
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
  watchQuestions(): Promise<Questions>;
  /** Returns the number of writes by the bridge and the worker so far. */
  writes(): Promise<number>;
}

const namespace = 'protected';
const AT_ONCE = 10;

/** Turns a fresh local environment into a hub. No cleanup is needed, because the environment is deleted afterwards. */
export async function openHub({ system, progress }: Bench): Promise<Hub> {
  const { kube, embedded, temporal } = system;
  if (embedded === undefined || temporal === undefined) throw new Error('a hub needs the local environment');
  await during(progress, 'starting two clusters', () => embedded.addSites());
  for (const object of [{ ...KINDS.namespace, metadata: { name: namespace } }, ...samplePolicies()])
    await applyObject(kube, object);
  const controls = await watchObjects<DRPlacementControl>(kube, DRPC, namespace);
  const place: Hub['place'] = async (name, action, cluster) => {
    const began = performance.now();
    await kube.patch(
      { ...DRPC, namespace, name },
      { spec: specFor({ action, cluster, dryRun: false }) },
      { kind: 'merge' },
    );
    return (await controls.until(name, (control) => homeOf(control) === cluster)).at - began;
  };
  return {
    embedded,
    controls,
    async deploy(count) {
      const names = Array.from({ length: count }, (_, index) => `app-${controls.objects.size + index}`);
      const open = names.values();
      const lane = async (): Promise<void> => {
        for (const name of open) {
          for (const object of sampleProtection({ namespace, name })) await kube.create(object);
          await controls.until(name, isAtRest);
        }
      };
      await during(progress, `deploying ${count} applications`, () =>
        Promise.all(Array.from({ length: AT_ONCE }, lane)),
      );
      return names;
    },
    place,
    async move(name, action, cluster) {
      const began = performance.now();
      const placed = await place(name, action, cluster);
      return { placed, completed: (await controls.until(name, isAtRest)).at - began };
    },
    async run(name) {
      const { object } = await controls.until(name, () => true);
      const workflow = temporal.client.workflow.getHandle(annotatedEpoch(object.metadata)?.workflowId ?? '');
      const { workflowId, runId, historyLength } = await workflow.describe();
      return {
        events: historyLength,
        history: () => temporal.client.workflow.getHandle(workflowId, runId).fetchHistory(),
      };
    },
    watchQuestions: () => watchQuestions(kube, ['east', 'west']),
    writes: async () => writesOf([await embedded.readyUrl('bridge'), await embedded.readyUrl('worker')]),
  };
}
