import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { API_VERSION } from '../../api/core/group.js';
import { isRetryable } from '../../kube/error.js';
import type { TypedObject } from '../../kube/object.js';
import type { Bench, Scenario } from '../lib/bench.js';
import { installCommands } from '../lib/command.js';
import { latencyFigures, type Figure } from '../lib/figures.js';
import { latencies } from '../lib/load.js';
import { measureRuns } from '../lib/measure-runs.js';
import { measureCosts } from '../lib/measure.js';
import { withProgressStep } from '../lib/progress.js';
import { createFinishedExecutions, measureBridgeStart } from './readmission.js';

/** Time for the bridge to finish its last writes for a run. */
const SETTLE_MS = 5000;
const REMOVING_MS = 60_000;

export const retainedScenario: Scenario = {
  name: 'retained',
  summary:
    '20,000 plans and 100,000 finished executions: bridge start, new runs, listing, and removal of old executions',
  sizes: {
    plans: { value: 20_000, meaning: 'plans; one is run, the others are copies of it' },
    each: { value: 5, meaning: 'finished executions per plan' },
    limit: { value: 1024, meaning: "the bridge's memory limit in MiB, of which half is heap" },
  },
  needs: 'embedded',
  fresh: true,
  once: true,
  async run(bench) {
    const { embedded } = bench.system;
    if (embedded === undefined) throw new Error('restarting the bridge requires the local environment');
    await seedFinishedExecutions(bench);
    const listed = await withProgressStep(bench.progress, 'listing them', () => measureListing(bench));
    const heapMiB = bench.size('limit') / 2;
    const started = await measureBridgeStart(bench, embedded, { heapMiB });
    const { ended } = await measureRuns(bench, {
      shape: { stages: 1, actions: 1 },
      prefix: '1x1',
      count: 25,
      warmUp: 5,
      parallel: 1,
      limitMs: 120_000,
      text: 'measuring new runs',
    });
    await embedded.stop('bridge');
    await embedded.restore({ heapMiB, env: { DROVER_HISTORY_LIMIT: '1' } });
    const removing = await withProgressStep(bench.progress, 'removing old executions', () =>
      measureCosts(bench, { prefix: 'removing,', runs: 1, per: 'a minute', ownWrites: 0, memory: true }, () =>
        sleep(REMOVING_MS),
      ),
    );
    return [...started, ...latencyFigures('1x1', latencies(ended)), ...listed, ...removing.figures];
  },
};

/** Creates `plans` plans with `each` finished executions, and leaves the bridge stopped. */
export async function seedFinishedExecutions(bench: Bench): Promise<void> {
  const { embedded } = bench.system;
  if (embedded === undefined) throw new Error('writing to etcd requires the local environment');
  await createFinishedExecutions(bench, { plans: 1, executions: bench.size('each') });
  await sleep(SETTLE_MS);
  await embedded.stop('bridge');
  const planAndExecutions = [
    ...(await listAll(bench, 'DRPlan')),
    ...(await listAll(bench, 'DRPlanExecution')),
  ];
  await withProgressStep(bench.progress, 'copying a plan and its executions', () =>
    embedded.seedEtcd(copies(planAndExecutions, bench.size('plans') - 1)),
  );
  await withProgressStep(bench.progress, "waiting for the API server's cache", () =>
    waitForWatchCache(bench),
  );
}

export const listAll = async ({ system }: Bench, kind: string): Promise<TypedObject[]> =>
  (await system.kube.list<TypedObject>({ apiVersion: API_VERSION, kind })).items;

/**
 * Generates copies of objects whose names start with that of the first. Each copy has its own names and
 * UIDs.
 */
export function* copies(objects: readonly TypedObject[], count: number): Generator<TypedObject> {
  const original = JSON.stringify(objects);
  for (let index = 0; index < count; index += 1) {
    let text = original.replaceAll(objects[0]?.metadata.name ?? '', `copy-${index}`);
    for (const { metadata } of objects) text = text.replaceAll(metadata.uid ?? '', randomUUID());
    yield* JSON.parse(text) as TypedObject[];
  }
}

/** A list times out while the API server's cache is behind etcd. */
export async function waitForWatchCache({ system }: Bench): Promise<void> {
  const { metadata } = await system.kube.list({ apiVersion: 'v1', kind: 'Namespace' });
  const version = metadata.resourceVersion;
  for (;;) {
    try {
      for (const kind of ['DRPlan', 'DRPlanExecution'])
        await system.kube.list(
          { apiVersion: API_VERSION, kind },
          { namespace: 'default', resourceVersion: version, resourceVersionMatch: 'NotOlderThan' },
        );
      return;
    } catch (error) {
      if (!isRetryable(error)) throw error;
      await sleep(1000);
    }
  }
}

async function measureListing({ system }: Bench): Promise<Figure[]> {
  const installed = await installCommands();
  try {
    const { ms, peakMiB } = await installed.run(['--kubeconfig', system.kubeconfig, 'get', '-A']);
    return [
      { name: 'get', value: ms / 1000, unit: 's', better: 'lower' },
      { name: 'get memory peak', value: peakMiB, unit: 'MiB', better: 'lower' },
    ];
  } finally {
    await installed.close();
  }
}
