import { API_VERSION } from '../../api/core/group.js';
import { isTerminalExecution } from '../../api/core/phase.js';
import type { Action, DRPlan, DRPlanExecution } from '../../api/plan/types.js';
import type { Bench, Scenario } from '../lib/bench.js';
import type { Figure } from '../lib/figures.js';
import { withBenchTimeout } from '../lib/load.js';
import { measureCosts } from '../lib/measure.js';
import { watchObjects } from '../lib/object-watch.js';
import { withProgressStep } from '../lib/progress.js';

const WARM_UP = 3;
const LIMIT_MS = 120_000;
const typeOf = (kind: string): { apiVersion: string; kind: string } => ({ apiVersion: API_VERSION, kind });

/** Its figures are meant for `--compare` with a release that has no such check. */
export const firstWriteScenario: Scenario = {
  name: 'first-write',
  summary: 'the CPU of Planned and Emergency runs, with and without objects to check before the first write',
  sizes: {
    runs: { value: 20, meaning: 'runs of each case, one at a time' },
    calls: { value: 3, meaning: 'HTTP actions of a run without objects' },
    objects: { value: 20, meaning: 'actions of a run with objects, each of which applies a ConfigMap' },
  },
  async run(bench) {
    const calls = Array.from({ length: bench.size('calls') }, (_, index): Action => {
      const url = `${bench.recorder.url}/$(planName)/0/0/${index}`;
      return { name: `call-${index}`, type: 'HTTP', http: { method: 'GET', url } };
    });
    const writes = Array.from({ length: bench.size('objects') }, (_, index): Action => {
      const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: `$(planName)-${index}` } };
      const resource = { operation: 'Apply', manifest: JSON.stringify(object) };
      return { name: `apply-${index}`, type: 'KubernetesResource', resource };
    });
    return [
      ...(await measureCase(bench, { prefix: 'calls', runMode: 'Planned', actions: calls })),
      ...(await measureCase(bench, { prefix: 'objects', runMode: 'Planned', actions: writes })),
      ...(await measureCase(bench, { prefix: 'emergency', runMode: 'Emergency', actions: writes })),
    ];
  },
};

async function measureCase(
  bench: Bench,
  { prefix, runMode, actions }: { prefix: string; runMode: string; actions: Action[] },
): Promise<Figure[]> {
  const { kube } = bench.system;
  const namespace = await bench.namespace();
  const runs = bench.size('runs');
  const names = Array.from({ length: WARM_UP + runs }, (_, index) => `${prefix}-${index}`);
  const create = (kind: string, name: string, spec: object): Promise<unknown> =>
    kube.create({ ...typeOf(kind), metadata: { namespace, name }, spec });
  const plans = await watchObjects<DRPlan>(kube, typeOf('DRPlan'), namespace);
  const executions = await watchObjects<DRPlanExecution>(kube, typeOf('DRPlanExecution'), namespace);
  const execute = async (some: readonly string[]): Promise<void> => {
    for (const name of some) {
      await create('DRPlanExecution', name, { planRef: name, operationType: 'Execute', runMode });
      const ended = executions.until(name, ({ status }) => isTerminalExecution(status?.phase));
      await withBenchTimeout(LIMIT_MS, () => `${name} has not ended`, ended);
      const { phase, message } = executions.objects.get(name)?.object.status ?? {};
      if (phase !== 'Succeeded') throw new Error(`${name} ended as ${phase}: ${message}`);
    }
  };
  try {
    await create('DRWorkflow', prefix, { actions });
    for (const name of names) {
      await create('DRPlan', name, {
        stages: [{ name: 'all', workflows: [{ workflowRef: { name: prefix } }] }],
      });
      const ready = plans.until(name, ({ status }) => status?.phase === 'Ready');
      await withBenchTimeout(LIMIT_MS, () => `${name} is not Ready`, ready);
    }
    await execute(names.slice(0, WARM_UP));
    const { figures } = await withProgressStep(bench.progress, `${runs} runs, ${prefix}`, () =>
      measureCosts(bench, { prefix, runs, ownWrites: runs }, () => execute(names.slice(WARM_UP))),
    );
    return figures;
  } finally {
    await Promise.all([plans.close(), executions.close()]);
  }
}
