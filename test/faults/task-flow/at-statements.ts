/**
 * A session in which the simulator holds statements before or after they take effect, while each component in turn is
 * killed or frozen.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { OperatorTestEnvironment } from '../../../scripts/task-flow/test-environment.js';
import { print } from '../runner.js';
import { LATE_STATEMENTS } from './audit.js';
import { nthProcessFault, injectProcessFault, FLOW_VICTIMS } from './process-faults.js';
import { lifecycleScenario } from './lifecycle-scenario.js';
import { runFaultSession, runFlowScenario } from './session.js';
import type { FaultSessionResult } from './session.js';

/** How long to let flows reach the hold. */
const GATHER_MS = 4000;
/** Without a time in which writes pass, a task of several statements starves, and no fault reaches the later flows. */
const RECOVER_MS = 6000;

/** Injects faults until both the `faults` and `strikes` counts are reached, or a violation is found. */
export const injectFaultsAtStatements = (
  targets: Record<'faults' | 'strikes' | 'journeys' | 'from', number>,
): Promise<FaultSessionResult> =>
  runFaultSession({}, async (environment) => {
    const violations: string[] = [];
    const injected: string[] = [];
    let isInjecting = true;
    let rounds = 0;
    const scenarios = Array.from({ length: targets.journeys }, async (_, index) => {
      // Staggered, so that one fault hits different tasks.
      await sleep(index * GATHER_MS);
      while (isInjecting) violations.push(...(await runFlowScenario(environment, lifecycleScenario)));
    });
    const isEnough = (): boolean => rounds >= targets.strikes && injected.length >= targets.faults;
    for (; !isEnough() && violations.length === 0; rounds += 1)
      injected.push(...(await injectFault(environment, targets.from + rounds)));
    isInjecting = false;
    await Promise.all(scenarios);
    return { strikes: rounds, struck: injected, violations };
  });

/** @returns the tasks that the flows were running */
async function injectFault(environment: OperatorTestEnvironment, number: number): Promise<string[]> {
  const { simulator } = environment;
  const { signal, victim } = nthProcessFault(number);
  const mode =
    (number + Math.floor(number / (2 * FLOW_VICTIMS.length))) % 2 === 0 ? 'hold-after' : 'hold-before';
  await simulator.addFault({ mode: 'lost', statement: 'writes', times: 1 });
  await simulator.addFault({ mode: 'error', times: 3 });
  for (const statement of LATE_STATEMENTS)
    if (number % 3 === 2) await simulator.addFault({ mode: 'late', statement, times: 1 });
  const { id } = await simulator.addFault({ mode, statement: 'writes' });
  const held = async (): Promise<number> =>
    (await simulator.faults()).find((fault) => fault.id === id)?.hits ?? 0;
  await causeConflicts(environment);
  for (let tries = 0; tries < 3 && (await held()) === 0; tries += 1) await sleep(GATHER_MS);
  const tasks = [...environment.caches].flatMap(([kind, cache]) =>
    cache
      .list()
      .flatMap(({ status }) =>
        status?.operationContext
          ? [`${kind}: ${status.operationContext.task || 'before the first task'}`]
          : [],
      ),
  );
  print(`${signal} ${victim}: ${tasks.length} flows in progress, ${await held()} statements in ${mode}`);
  await injectProcessFault(
    environment,
    { signal, victim },
    () => victim !== 'oceanbase' && simulator.clear(),
  );
  await simulator.clear();
  await sleep(RECOVER_MS);
  return tasks;
}

/** Repeatedly labels the objects that have a running flow, so that the operator's writes get 409 conflicts. */
async function causeConflicts({ caches, kube }: OperatorTestEnvironment): Promise<void> {
  for (const end = Date.now() + GATHER_MS; Date.now() < end; await sleep(100))
    for (const cache of caches.values())
      for (const { metadata } of cache.list().filter(({ status }) => status?.operationContext)) {
        const key = {
          apiVersion: cache.apiVersion,
          kind: cache.kind,
          namespace: metadata.namespace,
          name: metadata.name,
        };
        await kube
          .patch(key, { metadata: { labels: { storm: String(Date.now()) } } }, { kind: 'merge' })
          .catch(() => undefined);
      }
}
