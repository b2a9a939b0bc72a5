import { randomBytes } from 'node:crypto';
import { errorMessage } from '../api/core/errors.js';
import { pollUntil } from '../runtime/poll.js';
import type { Bench, Scenario } from './lib/bench.js';
import type { Figure } from './lib/figures.js';
import { readMachine, readVersions, watchLoad } from './lib/machine.js';
import type { Load, Versions } from './lib/machine.js';
import { canMeasureUsage } from './lib/processes.js';
import type { BenchProgress } from './lib/progress.js';
import { startRecorder } from './lib/recorder.js';
import { openLocalEnvironment } from './lib/local-environment.js';
import { openExternalSystem } from './lib/system.js';
import type { System } from './lib/system.js';
import type { BenchOptions } from './options.js';
import { createPeer } from './peers/index.js';
import type { Peer } from './peers/peer.js';
import { summarizeFigures } from './report/results.js';
import type { BenchResults, ScenarioResult } from './report/results.js';

const REPETITIONS = 3;
/** Removing a namespace with thousands of objects takes the control plane minutes. */
const REMOVAL_MS = 10 * 60_000;

/** Measures the chosen scenarios one after another. */
export async function runBench(
  options: BenchOptions,
  progress: BenchProgress,
  signal: AbortSignal,
): Promise<BenchResults> {
  const peer = createPeer(options.peer, options);
  const scenarios: ScenarioResult[] = [];
  const failures: BenchResults['failures'] = [];
  const seen: { versions?: Versions } = {};
  const startedAt = new Date().toISOString();
  for (const scenario of options.scenarios) {
    signal.throwIfAborted();
    progress.print(`${scenario.name}: ${scenario.summary}`);
    try {
      scenarios.push(await runScenario(scenario, { options, peer, progress, signal, seen }));
    } catch (error) {
      if (signal.aborted) throw error;
      const why = errorMessage(error);
      failures.push({ scenario: scenario.name, why });
      progress.print(`  not measured: ${why}`);
    }
  }
  if (seen.versions === undefined) throw new Error(failures[0]?.why ?? 'nothing was measured');
  return {
    format: 1,
    startedAt,
    peer: peer.name,
    setting: settingOf(options),
    env: options.env,
    versions: {
      ...seen.versions,
      ...(options.peerVersion !== undefined && { peer: options.peerVersion }),
    },
    machine: readMachine(),
    scenarios,
    failures,
  };
}

const settingOf = ({ kubeconfig, durable, dataDir }: BenchOptions): string => {
  if (kubeconfig !== undefined) return `cluster of ${kubeconfig}`;
  return `${durable ? 'durable' : 'ephemeral'}${dataDir === undefined ? '' : `, ${dataDir}`}`;
};

interface RunContext {
  options: BenchOptions;
  peer: Peer;
  progress: BenchProgress;
  signal: AbortSignal;
  seen: { versions?: Versions };
}

async function runScenario(scenario: Scenario, context: RunContext): Promise<ScenarioResult> {
  const { options, progress, signal } = context;
  const sizes = Object.fromEntries(
    Object.entries(scenario.sizes).map(([name, { value }]) => [name, options.sizes[name] ?? value]),
  );
  const wanted = options.repeat ?? (scenario.once === true ? 1 : REPETITIONS);
  const notes = new Set<string>();
  const repetitions: Figure[][] = [];
  const begun = performance.now();
  const load = watchLoad();
  let busy: Load;
  const ownsSystem = options.kubeconfig === undefined && options.dataDir === undefined;
  let system: System | undefined;
  const renew = async (): Promise<System> => {
    if (!ownsSystem)
      throw new Error(`scenario "${scenario.name}" starts its own environments: omit --data-dir`);
    await system?.close();
    system = undefined;
    return (system = await openSystem(context));
  };
  try {
    for (let repetition = 1; repetition <= wanted; repetition += 1) {
      signal.throwIfAborted();
      if (wanted > 1) progress.print(`  repetition ${repetition} of ${wanted}`);
      if (scenario.fresh === true && ownsSystem) await renew();
      system ??= await openSystem(context);
      repetitions.push(
        await runRepetition(scenario, context, {
          system,
          renew,
          openSecond: () => openSystem(context),
          sizes,
          notes,
          keep: ownsSystem && scenario.fresh === true,
        }),
      );
    }
  } finally {
    busy = load.end();
    await system?.close();
  }
  return {
    scenario: scenario.name,
    sizes,
    repetitions: repetitions.length,
    figures: summarizeFigures(repetitions),
    notes: [...notes],
    load: busy,
    seconds: Math.round((performance.now() - begun) / 1000),
  };
}

async function openSystem({ options, peer, progress, seen }: RunContext): Promise<System> {
  const { kubeconfig } = options;
  const system =
    kubeconfig === undefined
      ? await openLocalEnvironment({ ...options, controller: peer.name === 'drover', progress })
      : await openExternalSystem({ ...options, kubeconfig });
  try {
    seen.versions ??= await readVersions(system);
    const missing = await peer.missing(system.kube);
    if (missing.length > 0)
      throw new Error(`${peer.title} is not installed in the cluster: ${missing.join('; ')}`);
    return system;
  } catch (error) {
    await system.close();
    throw error;
  }
}

interface Repetition {
  system: System;
  renew: () => Promise<System>;
  openSecond: () => Promise<System>;
  sizes: Record<string, number>;
  notes: Set<string>;
  /** Skips cleanup, because the whole system is deleted afterwards. */
  keep: boolean;
}

async function runRepetition(
  scenario: Scenario,
  context: RunContext,
  repetition: Repetition,
): Promise<Figure[]> {
  const { options, peer, progress } = context;
  const { system: connected, sizes, notes, keep } = repetition;
  const system: System = {
    ...connected,
    pids: async () => ({ ...(await connected.pids()), ...options.pids }),
  };
  checkNeeds(scenario, system, options);
  if (!canMeasureUsage) notes.add('not running on Linux: CPU and memory are not measured');
  else if (Object.keys(await system.pids()).length === 0)
    notes.add('no local processes are known (--pid NAME=PID): CPU and memory are not measured');
  const recorder = await startRecorder({
    ...(options.recorderHost !== undefined && { host: options.recorderHost }),
    ...(options.recorderPort !== undefined && { port: options.recorderPort }),
  });
  const namespaces: string[] = [];
  const bench: Bench = {
    system,
    peer,
    recorder,
    progress,
    size(name) {
      const value = sizes[name];
      if (value === undefined) throw new Error(`scenario "${scenario.name}" has no size "${name}"`);
      return value;
    },
    commands: {
      ...(options.kill !== undefined && { kill: options.kill }),
      ...(options.restart !== undefined && { restart: options.restart }),
    },
    async namespace() {
      const name = `bench-${scenario.name}-${randomBytes(3).toString('hex')}`;
      await system.kube.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } });
      namespaces.push(name);
      if (options.serviceAccount !== undefined)
        await system.kube.create({
          apiVersion: 'v1',
          kind: 'ServiceAccount',
          metadata: { name: options.serviceAccount, namespace: name },
        });
      return name;
    },
    withFreshSystem: async () => ({ ...bench, system: await repetition.renew() }),
    async withSecondSystem(use) {
      const second = await repetition.openSecond();
      try {
        return await use({ ...bench, system: second });
      } finally {
        await second.close();
      }
    },
    note: (text) => notes.add(text),
  };
  try {
    return await scenario.run(bench);
  } finally {
    await recorder.close();
    if (!keep) await removeNamespaces(bench, namespaces);
  }
}

function checkNeeds({ name, needs }: Scenario, system: System, { kill, restart }: BenchOptions): void {
  if (needs === 'temporal' && system.temporal === undefined)
    throw new Error(
      `scenario "${name}" starts workflows directly: specify Temporal with --temporal HOST:PORT`,
    );
  if (needs === 'embedded' && system.embedded === undefined)
    throw new Error(`scenario "${name}" starts and stops the bridge: it needs the local environment`);
  if (needs === 'processes' && system.embedded === undefined && (kill === undefined || restart === undefined))
    throw new Error(`scenario "${name}" kills the controller: pass --kill COMMAND and --restart COMMAND`);
}

/** Deletes the namespaces and waits until they are gone, so that the deletion does not affect the next measurement. */
async function removeNamespaces({ system, progress }: Bench, names: readonly string[]): Promise<void> {
  const { kube } = system;
  const step = progress.begin("deleting the scenario's objects");
  try {
    const end = Date.now() + REMOVAL_MS;
    for (const name of names) await kube.delete({ apiVersion: 'v1', kind: 'Namespace', name });
    for (const name of names) {
      const isGone = async (): Promise<boolean> =>
        !(await kube.get({ apiVersion: 'v1', kind: 'Namespace', name }));
      if (!(await pollUntil(isGone, Boolean, { timeoutMs: end - Date.now(), everyMs: 500 })))
        throw new Error(`namespace ${name} still exists after ${REMOVAL_MS / 60_000} minutes`);
    }
  } finally {
    step.end();
  }
}
