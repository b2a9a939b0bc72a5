import { API_VERSION } from '../../api/core/group.js';
import { readinessIntervalMs } from '../../api/plan/readiness/interval.js';
import { CHECK_READINESS_ANNOTATION, findRecoveryReady } from '../../api/plan/readiness/names.js';
import type { Action, DRPlan } from '../../api/plan/types.js';
import type { Bench, Scenario } from '../lib/bench.js';
import type { Figure } from '../lib/figures.js';
import { forEachConcurrently, withBenchTimeout } from '../lib/load.js';
import { measureCosts } from '../lib/measure.js';
import { watchObjects } from '../lib/object-watch.js';
import type { ObjectWatch } from '../lib/object-watch.js';
import { withProgressStep } from '../lib/progress.js';

export const PLAN = { apiVersion: API_VERSION, kind: 'DRPlan' };
const EVALUATION_LIMIT_MS = 120_000;

/**
 * Measures one evaluation of every plan, and divides its CPU time by the default interval. The evaluations are requested
 * one after another, as they would be due. Each request adds a reviewed write, so the figure is an upper bound.
 */
export const readinessScenario: Scenario = {
  name: 'readiness',
  summary: 'the share of a core that the readiness checks of 500 plans take',
  sizes: {
    plans: { value: 500, meaning: 'plans with readiness checks' },
    actions: { value: 9, meaning: 'actions per plan, each of which applies a ConfigMap' },
  },
  needs: 'embedded',
  fresh: true,
  once: true,
  async run(bench) {
    const namespace = await bench.namespace();
    const names = Array.from({ length: bench.size('plans') }, (_, index) => `plan-${index}`);
    const plans = await watchObjects<DRPlan>(bench.system.kube, PLAN, namespace);
    try {
      await withProgressStep(bench.progress, `preparing ${names.length} plans`, async () => {
        await createPlans(bench, namespace, names);
        for (const name of names) await untilReady(plans, name, undefined);
      });
      const options = {
        prefix: '',
        runs: names.length,
        per: 'per evaluation',
        ownWrites: names.length,
        memory: true,
      };
      const { figures } = await withProgressStep(bench.progress, 'evaluating every plan', () =>
        measureCosts(bench, options, async () => {
          const patch = { metadata: { annotations: { [CHECK_READINESS_ANNOTATION]: 'bench' } } };
          for (const name of names) {
            await bench.system.kube.patch({ ...PLAN, namespace, name }, patch, { kind: 'merge' });
            await untilReady(plans, name, 'bench');
          }
        }),
      );
      return [...listCoreShares(figures, names.length), ...figures];
    } finally {
      await plans.close();
    }
  },
};

export async function createPlans(bench: Bench, namespace: string, names: string[]): Promise<void> {
  const { kube } = bench.system;
  const actions = Array.from({ length: bench.size('actions') }, (_, index): Action => {
    const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: `$(planName)-${index}` } };
    const resource = { operation: 'Apply', manifest: JSON.stringify(object) };
    return { name: `apply-${index}`, type: 'KubernetesResource', resource };
  });
  await kube.create({
    ...PLAN,
    kind: 'DRWorkflow',
    metadata: { namespace, name: 'apply' },
    spec: { actions },
  });
  const spec = {
    readiness: {},
    stages: [{ name: 'apply', workflows: [{ workflowRef: { name: 'apply' } }] }],
  };
  await forEachConcurrently(names, (name) => kube.create({ ...PLAN, metadata: { namespace, name }, spec }));
}

export const untilReady = (
  plans: ObjectWatch<DRPlan>,
  name: string,
  request: string | undefined,
): Promise<unknown> =>
  withBenchTimeout(
    EVALUATION_LIMIT_MS * (request === undefined ? 5 : 1),
    () => `${name} is not ready: ${findRecoveryReady(plans.objects.get(name)?.object ?? {})?.message}`,
    plans.until(
      name,
      (plan) => findRecoveryReady(plan)?.status === 'True' && plan.status?.readiness?.request === request,
    ),
  );

function listCoreShares(figures: readonly Figure[], plans: number): Figure[] {
  const secondsOf = (suffix: string): number =>
    figures.find(({ name }) => name === `CPU per evaluation${suffix}`)?.value ?? NaN;
  const share = (name: string, seconds: number): Figure => ({
    name,
    value: (100 * seconds * plans) / (readinessIntervalMs({}) / 1000),
    unit: 'CPU %',
    better: 'lower',
  });
  return [
    share('all processes', secondsOf('')),
    share('bridge and worker', secondsOf(', bridge') + secondsOf(', worker')),
  ];
}
