/** A fault session: starts the system, runs plans under faults and collects the results. */
import { setTimeout as sleep } from 'node:timers/promises';
import { errorMessage } from '../../api/core/errors.js';
import { startEffectEndpoint } from './endpoint.js';
import { createUnderFaults } from './retry.js';
import { runFaultScenario } from './scenarios.js';
import { startObjectTracker } from './object-tracker.js';
import type { ObjectTracker } from './object-tracker.js';
import type { SessionOptions } from './options.js';
import type { ExternalTargets } from './external-operations.js';
import { watchTransitions } from './oracle.js';
import { startSystemUnderTest, whenAllReady } from './system-under-test.js';
import type { SystemUnderTest } from './system-under-test.js';
import { ORDINARY_KINDS, BOUNDARIES_BY_KIND } from './plans.js';
import type { FaultScenarioKind } from './plans.js';
import { findScenarioId } from './boundaries.js';
import { createRandom } from './random.js';
import type { Random } from './random.js';
import { isLongSession, formatFaultAction, buildFaultSchedule } from './schedule.js';
import type { ScheduledFault } from './schedule.js';
import { SCRIPTED_SCENARIOS } from './scripted-scenario-names.js';
import { runScriptedScenario } from './scripted-scenarios.js';
import type { ScriptedScenario } from './scripted-scenario-names.js';
import type { FaultSessionContext } from './session-context.js';
import { createPlanFaultInjector } from './fault-injector.js';
import type { PlanFaultInjector, InjectedPlanFault } from './fault-injector.js';
import { checkClusterForLeaks, createTenant } from './tenant.js';

export interface PlanSessionResult {
  injected: readonly InjectedPlanFault[];
  /** Faults that were never injected. */
  missed: readonly ScheduledFault[];
  violations: string[];
  /** The number of scenarios that ran. */
  scenarioCount: number;
  scriptedScenarios: readonly ScriptedScenario[];
  notes: string[];
}

/** The session stops after this many violations. */
const MAX_VIOLATIONS = 20;
/** The kinds for boundaries that every run crosses. Short runs cross them more often. */
const DEFAULT_KINDS: readonly FaultScenarioKind[] = ['short', 'short', 'switch', 'rollback'];

/** Runs a session in its own data directory. */
export async function runPlanFaultSession(
  options: SessionOptions & { dataDir: string; disk: boolean },
  log: (line: string) => void,
  abort: AbortSignal,
): Promise<PlanSessionResult> {
  const random = createRandom(options.seed);
  const live = new Set<string>();
  const externalTargets: ExternalTargets = new Map();
  const resets = new Set<string>();
  const violations: string[] = [];
  const injector = createPlanFaultInjector({
    faults: buildFaultSchedule({
      random,
      count: options.faults,
      only: options.only,
      pauseMs: options.pause * 1000,
      disk: options.disk,
    }),
    isLive: (scenario) => live.has(scenario),
    log,
    externalTargets,
    cooldownMs: 500,
  });
  const burstRandom = createRandom(options.seed + 1);
  const nextBurstRandom = (): number => burstRandom.next();
  const endpoint = await startEffectEndpoint(injector.intercept);
  const system = await startSystemUnderTest({
    dataDir: options.dataDir,
    intercept: injector.intercept,
    random: nextBurstRandom,
    log,
    replicas: options.replicas,
  });
  let objects: ObjectTracker | undefined;
  try {
    await prepare(system);
    objects = await startObjectTracker(system.kube);
    watchTransitions(
      objects,
      (name, violation) => violations.push(`${findScenarioId(name)} ${name}: ${violation}`),
      (name) => resets.has(findScenarioId(name) ?? ''),
    );
    log(
      `up with ${options.replicas} bridge(s) and worker(s); ${injector.pending.length} faults, seed ${options.seed}`,
    );
    injector.begin(system);
    const context: FaultSessionContext = {
      system,
      endpoint,
      objects,
      externalTargets,
      injector,
      random,
      log,
    };
    const scriptedScenarios =
      options.pieces ??
      (isLongSession({ count: options.faults, only: options.only }) ? SCRIPTED_SCENARIOS : []);
    for (const scripted of scriptedScenarios) {
      log(`scripted scenario ${scripted}`);
      const report = (violation: string): void => {
        violations.push(`scripted scenario ${scripted}: ${violation}`);
        log(`VIOLATION ${violations.at(-1)}`);
      };
      await runScriptedScenario(scripted, context, report).catch((error: unknown) => {
        report(errorMessage(error));
      });
    }
    const end = Date.now() + options.seconds * 1000;
    const scenarioCount = await runScenarios(context, {
      live,
      resets,
      violations,
      atOnce: options.journeys,
      kinds: options.kinds,
      isOver: () => abort.aborted || Date.now() > end || violations.length >= MAX_VIOLATIONS,
    });
    await checkClusterForLeaks(system, (violation) => violations.push(violation));
    const notes = [...system.instances.map((instance) => instance.process), ...servers(system)].flatMap(
      ({ name, unexpectedExits }) =>
        unexpectedExits === 0 ? [] : [`${name} exited unexpectedly ${unexpectedExits} times`],
    );
    return {
      injected: injector.injected,
      missed: injector.pending,
      violations,
      scenarioCount,
      scriptedScenarios,
      notes,
    };
  } finally {
    injector.stop();
    await objects?.close();
    await system.close();
    await endpoint.close();
  }
}

const servers = (system: SystemUnderTest) =>
  (['etcd', 'apiserver', 'temporal'] as const).flatMap((role) => system.processes(role));

async function prepare({ kube }: SystemUnderTest): Promise<void> {
  await createUnderFaults(() =>
    kube.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'faults' } }),
  );
  await createTenant(kube, 'faults');
  // The Manifest that the Subscriptions distribute.
  await createUnderFaults(() =>
    kube.create({
      apiVersion: 'apps.clusternet.io/v1alpha1',
      kind: 'Manifest',
      metadata: {
        name: 'configmaps-faults-app',
        namespace: 'clusternet-reserved',
        labels: {
          'apps.clusternet.io/config.group': '',
          'apps.clusternet.io/config.version': 'v1',
          'apps.clusternet.io/config.kind': 'ConfigMap',
          'apps.clusternet.io/config.name': 'app',
          'apps.clusternet.io/config.namespace': 'faults',
        },
      },
      template: {
        apiVersion: 'v1',
        kind: 'ConfigMap',
        metadata: { name: 'app', namespace: 'faults' },
        data: { site: 'a' },
      },
    }),
  );
}

interface ScenarioLoopOptions {
  live: Set<string>;
  /** The scenarios whose run is reset. */
  resets: Set<string>;
  violations: string[];
  atOnce: number;
  /** If set, only these kinds run. */
  kinds: readonly FaultScenarioKind[] | undefined;
  isOver: () => boolean;
}

/** Starts scenarios until every fault is injected or the time is up, then waits for the running ones. */
async function runScenarios(
  context: FaultSessionContext,
  { live, resets, violations, atOnce, kinds, isOver }: ScenarioLoopOptions,
): Promise<number> {
  const { system, injector, log } = context;
  const running = new Map<string, Promise<void>>();
  let count = 0;
  while (injector.pending.length > 0 && !isOver()) {
    if (running.size >= atOnce) {
      await Promise.race([...running.values(), sleep(1000)]);
      continue;
    }
    count += 1;
    const id = `j${count}`;
    const kind =
      kinds === undefined ? chooseScenarioKind(injector.pending, context.random) : context.random.pick(kinds);
    live.add(id);
    if (kind === 'reset') resets.add(id);
    const report = (violation: string): void => {
      violations.push(`${id} (${kind}): ${violation}; faults: ${describeInjectedFaults(injector, id)}`);
      log(`VIOLATION ${violations.at(-1)}`);
    };
    running.set(
      id,
      runFaultScenario(kind, id, context, report)
        .catch((error: unknown) => {
          report(errorMessage(error));
        })
        .finally(() => {
          live.delete(id);
          running.delete(id);
        }),
    );
  }
  injector.stop();
  log(`${injector.injected.length} faults injected; waiting for ${running.size} running plans`);
  await whenAllReady(system);
  await Promise.all(running.values());
  return count;
}

/** Chooses a scenario kind that crosses the boundary of a random pending fault. */
function chooseScenarioKind(pending: readonly ScheduledFault[], random: Random): FaultScenarioKind {
  const fault = random.pick(pending);
  if (fault.action.kind === 'outside') return fault.action.operation;
  const kinds = ORDINARY_KINDS.filter((kind) => BOUNDARIES_BY_KIND[kind].includes(fault.boundary));
  return random.pick(kinds.length > 0 ? kinds : DEFAULT_KINDS);
}

const describeInjectedFaults = (injector: PlanFaultInjector, scenario: string): string =>
  injector.injected
    .filter((injected) => injected.scenario === scenario)
    .map(({ fault }) => `${formatFaultAction(fault.action)} ${fault.side} ${fault.boundary}`)
    .join(', ') || 'none directly';
