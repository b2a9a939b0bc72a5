import { API_VERSION } from '../../api/core/group.js';
import { findEffectsHold } from '../../api/plan/read-back/names.js';
import { readinessIntervalMs } from '../../api/plan/readiness/interval.js';
import { CHECK_READINESS_ANNOTATION } from '../../api/plan/readiness/names.js';
import type { DRPlan } from '../../api/plan/types.js';
import type { Scenario } from '../lib/bench.js';
import { withBenchTimeout } from '../lib/load.js';
import { measureCosts } from '../lib/measure.js';
import { watchObjects } from '../lib/object-watch.js';
import { withProgressStep } from '../lib/progress.js';
import { createPlans, PLAN, untilReady } from './readiness.js';

const PROJECTED_PLANS = 200;
const LIMIT_MS = 120_000;

/**
 * A run of a plan with readiness checks is read back twice: at its end, and for the plan. So the run alone costs what
 * is measured for it, less two checks. Each requested check adds a reviewed write, which makes both figures upper bounds.
 */
export const effectsScenario: Scenario = {
  name: 'effects',
  summary: 'what the read-back adds to a run, and the share of a core for 200 Executed plans',
  sizes: {
    plans: { value: PROJECTED_PLANS, meaning: 'plans to execute and check' },
    actions: { value: 20, meaning: 'actions per plan, each of which applies a ConfigMap' },
  },
  needs: 'embedded',
  fresh: true,
  once: true,
  async run(bench) {
    const { kube } = bench.system;
    const namespace = await bench.namespace();
    const names = Array.from({ length: bench.size('plans') }, (_, index) => `plan-${index}`);
    const plans = await watchObjects<DRPlan>(kube, PLAN, namespace);
    const holds = ({ status }: DRPlan, request: string | undefined): boolean =>
      findEffectsHold(status)?.status === 'True' && status?.effectsCheck?.request === request;
    const measureEach = async (
      request: string | undefined,
      start: (name: string) => Promise<unknown>,
    ): Promise<number> => {
      const { figures } = await measureCosts(
        bench,
        { prefix: '', runs: names.length, ownWrites: names.length },
        async () => {
          for (const name of names) {
            await start(name);
            await withBenchTimeout(
              LIMIT_MS,
              () => `the effects of ${name} do not hold`,
              plans.until(name, (plan) => holds(plan, request)),
            );
          }
        },
      );
      return figures.find(({ name }) => name === 'CPU per run')?.value ?? NaN;
    };
    try {
      await withProgressStep(bench.progress, `preparing ${names.length} plans`, async () => {
        await createPlans(bench, namespace, names);
        for (const name of names) await untilReady(plans, name, undefined);
      });
      const run = await withProgressStep(bench.progress, 'executing every plan', () =>
        measureEach(undefined, (name) =>
          kube.create({
            apiVersion: API_VERSION,
            kind: 'DRPlanExecution',
            metadata: { namespace, name },
            spec: { planRef: name, operationType: 'Execute' },
          }),
        ),
      );
      const patch = { metadata: { annotations: { [CHECK_READINESS_ANNOTATION]: 'bench' } } };
      const check = await withProgressStep(bench.progress, 'checking every plan', () =>
        measureEach('bench', (name) => kube.patch({ ...PLAN, namespace, name }, patch, { kind: 'merge' })),
      );
      const share = (100 * check * PROJECTED_PLANS) / (readinessIntervalMs({}) / 1000);
      return [
        { name: 'one check', value: check, unit: 'CPU s', better: 'lower' },
        {
          name: 'run against one without read-back',
          value: (run - check) / (run - 2 * check),
          unit: 'times',
          better: 'lower',
        },
        { name: 'checks of 200 plans', value: share, unit: 'CPU %', better: 'lower' },
      ];
    } finally {
      await plans.close();
    }
  },
};
