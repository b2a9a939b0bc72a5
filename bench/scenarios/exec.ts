import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { API_VERSION } from '../../api/core/group.js';
import type { Action } from '../../api/plan/types.js';
import type { Bench, Scenario } from '../lib/bench.js';
import type { Figure } from '../lib/figures.js';
import { isTerminal, watchRuns, withBenchTimeout } from '../lib/load.js';
import { readProcessUsage, resetPeak } from '../lib/processes.js';
import { withProgressStep } from '../lib/progress.js';
import { median } from '../lib/statistics.js';

const LIMIT_MS = 600_000;
const POD = 'shell';
const ACCOUNT = 'bench';
const WARM_UP_ROUNDS = 3;

/** It reads one object. A Wait with a duration would not reach a worker. */
const EMPTY: Action = {
  name: 'step',
  type: 'Wait',
  wait: { for: { apiVersion: 'v1', kind: 'Pod', name: POD }, ready: true },
};
const execAction = (command: string[], stdin?: string): Action => ({
  name: 'step',
  type: 'Exec',
  timeout: '10m',
  exec: { pod: { name: POD }, command, stdin },
});

export const execScenario: Scenario = {
  name: 'exec',
  summary: "an Exec action against kubectl exec, and the worker's memory while a command prints much",
  sizes: {
    runs: { value: 30, meaning: 'rounds of two Execs, kubectl exec and an empty action' },
    megabytes: { value: 100, meaning: 'output of a command; another prints ten times as much' },
  },
  needs: 'containers',
  async run(bench) {
    const place = { bench, namespace: await bench.namespace() };
    await startPod(place);
    return [
      ...(await withProgressStep(bench.progress, 'timing commands', () => measureTimes(place))),
      ...(await withProgressStep(bench.progress, 'printing output', () => measureMemory(place))),
    ];
  },
};

interface Place {
  bench: Bench;
  namespace: string;
}

/** Returns how long it took. */
async function runKubectl({ bench, namespace }: Place, line: string): Promise<number> {
  const args = ['--kubeconfig', bench.system.kubeconfig, '--namespace', namespace, ...line.split(' ')];
  const begun = performance.now();
  await promisify(execFile)('kubectl', args, { timeout: LIMIT_MS });
  return performance.now() - begun;
}

async function startPod(place: Place): Promise<void> {
  const { bench, namespace } = place;
  await runKubectl(place, `create serviceaccount ${ACCOUNT}`);
  await runKubectl(place, 'create role exec --verb get,list,watch,create --resource pods,pods/exec');
  await runKubectl(place, `create rolebinding exec --role exec --serviceaccount ${namespace}:${ACCOUNT}`);
  const container = {
    name: POD,
    image: 'busybox:1',
    command: ['sleep', '1d'],
    resources: { requests: { cpu: '100m' } },
  };
  await bench.system.kube.create({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace, name: POD },
    spec: { containers: [container], terminationGracePeriodSeconds: 0 },
  });
  await runKubectl(place, `wait pod/${POD} --for condition=Ready --timeout 5m`);
}

/** Runs a new plan of one action, and returns the latency of the run. */
async function timeAction(place: Place, name: string, action: Action): Promise<number> {
  const { bench, namespace } = place;
  const { peer, system } = bench;
  const create = (kind: string, spec: object): Promise<unknown> =>
    system.kube.create({ apiVersion: API_VERSION, kind, metadata: { namespace, name }, spec });
  await create('DRWorkflow', { actions: [action] });
  await create('DRPlan', {
    serviceAccountName: ACCOUNT,
    stages: [{ name: 's', workflows: [{ workflowRef: { name } }] }],
  });
  await runKubectl(place, `wait drplan/${name} --for condition=Ready --timeout 5m`);
  const watch = await watchRuns(bench, namespace);
  try {
    await create('DRPlanExecution', { planRef: name, operationType: 'Execute' });
    const begun = performance.now();
    const ended = watch.until(name, (found) => isTerminal(peer.phase(found)));
    const { object, at } = await withBenchTimeout(LIMIT_MS, () => `${name} did not end`, ended);
    if (peer.phase(object) !== 'succeeded')
      throw new Error(`${name} did not succeed: ${peer.explain(object)}`);
    return at - begun;
  } finally {
    await watch.close();
  }
}

/** The four alternate, so that a drift of the machine stays out of the ratio. */
async function measureTimes(place: Place): Promise<Figure[]> {
  const rounds: Record<'exec' | 'input' | 'empty' | 'kubectl', number>[] = [];
  for (let round = 0; round < WARM_UP_ROUNDS + place.bench.size('runs'); round += 1)
    rounds.push({
      exec: await timeAction(place, `exec-${round}`, execAction(['true'])),
      input: await timeAction(place, `input-${round}`, execAction(['cat'], 'text')),
      empty: await timeAction(place, `empty-${round}`, EMPTY),
      kubectl: await runKubectl(place, `exec ${POD} -- true`),
    });
  const p50 = (key: keyof (typeof rounds)[number]): number =>
    median(rounds.slice(WARM_UP_ROUNDS).map((round) => round[key]));
  const ratio = (name: string, ms: number): Figure => ({
    name: `${name} against kubectl exec plus an empty action`,
    value: ms / (p50('kubectl') + p50('empty')),
    unit: 'times',
    better: 'lower',
  });
  return [
    { name: 'Exec p50', value: p50('exec'), unit: 'ms', better: 'lower' },
    { name: 'empty action p50', value: p50('empty'), unit: 'ms', better: 'lower' },
    { name: 'kubectl exec p50', value: p50('kubectl'), unit: 'ms' },
    ratio('Exec', p50('exec')),
    ratio('Exec with stdin', p50('input')),
  ];
}

async function measureMemory(place: Place): Promise<Figure[]> {
  const { worker } = await place.bench.system.pids();
  if (worker === undefined) {
    place.bench.note('memory is measured only with --pid worker=PID');
    return [];
  }
  const measurePeak = async (megabytes: number): Promise<number> => {
    await resetPeak(worker);
    await timeAction(
      place,
      `print-${megabytes}`,
      execAction(['dd', 'if=/dev/zero', 'bs=1000000', `count=${megabytes}`]),
    );
    const usage = await readProcessUsage(worker);
    if (usage === undefined) throw new Error(`the worker (process ${worker}) has exited`);
    return usage.peakMiB;
  };
  const size = place.bench.size('megabytes');
  const [none, some, tenfold] = [await measurePeak(0), await measurePeak(size), await measurePeak(size * 10)];
  return [
    { name: 'worker peak, no output', value: none, unit: 'MiB', better: 'lower' },
    { name: 'worker peak, output', value: some, unit: 'MiB', better: 'lower' },
    { name: 'worker peak, tenfold output', value: tenfold, unit: 'MiB', better: 'lower' },
    {
      name: 'worker peak, tenfold output against output',
      value: tenfold / some,
      unit: 'times',
      better: 'lower',
    },
  ];
}
