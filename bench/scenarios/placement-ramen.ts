/** Drover and then Ramen's hub operator move the same applications between the same simulated clusters. */
import { setTimeout as sleep } from 'node:timers/promises';
import { decisionFacts } from '../../activities/placement/decision.js';
import { findRamenCondition } from '../../api/placement/control.js';
import { buildMovePatch } from '../../api/placement/move.js';
import { DRPC, placementDecisionName } from '../../api/placement/names.js';
import type { DRPlacementControl, PlacementDecision } from '../../api/placement/types.js';
import { SIM_KINDS } from '../../local/placement/kinds.js';
import { classifyRequest, counterDeltas, readApiCounters } from '../lib/api-requests.js';
import type { Bench, Scenario } from '../lib/bench.js';
import type { Figure } from '../lib/figures.js';
import { BENCH_NAMESPACE, openPlacementHub, type PlacementHub } from '../lib/hub.js';
import { watchObjects, type ObjectWatch } from '../lib/object-watch.js';
import { readProcessUsage } from '../lib/processes.js';
import { withProgressStep } from '../lib/progress.js';
import { median, sum } from '../lib/statistics.js';
import { startRamenHub } from '../peers/ramen-hub.js';

/** Time for the work that follows the last action, or a takeover, to finish. */
const SETTLE_MS = 30_000;
/** The managed clusters' agents make these writes, not the hub's controller. */
const AGENT_WRITES = /(manifestworks|managedclusterviews|managedclusters)\/status$/;

interface Comparison {
  bench: Bench;
  hub: PlacementHub;
  decisions: ObjectWatch<PlacementDecision>;
  few: string[];
  many: string[];
}

interface Contender {
  name: 'Drover' | 'Ramen';
  pids: number[];
  /** The cluster to which it moves the applications. */
  target: 'east' | 'west';
}

export const placementRamenScenario: Scenario = {
  name: 'placement-ramen',
  summary: "failovers and idle cost of Drover and of Ramen's hub operator, whose binary RAMEN_OPERATOR names",
  needs: 'embedded',
  fresh: true,
  once: true,
  sizes: {
    moves: { value: 3, meaning: 'applications that fail over one after another' },
    applications: { value: 100, meaning: 'applications that fail over at once' },
    seconds: { value: 60, meaning: 'seconds to measure at rest' },
  },
  async run(bench) {
    const binary = process.env.RAMEN_OPERATOR;
    if (binary === undefined) {
      bench.note("not measured: set RAMEN_OPERATOR to the path of Ramen's operator binary");
      return [];
    }
    const hub = await openPlacementHub(bench);
    const decisions = await watchObjects<PlacementDecision>(
      bench.system.kube,
      SIM_KINDS.decision,
      BENCH_NAMESPACE,
    );
    try {
      const few = await hub.deploy(bench.size('moves'));
      const comparison = { bench, hub, decisions, few, many: await hub.deploy(bench.size('applications')) };
      const { bridge = 0, worker = 0, temporal = 0 } = await bench.system.pids();
      const drover = await measure(comparison, {
        name: 'Drover',
        pids: [bridge, worker, temporal],
        target: 'west',
      });
      await Promise.all([hub.embedded.stop('bridge'), hub.embedded.stop('worker')]);
      const operator = await startRamenHub(binary, bench.system);
      const ramen = await Promise.race([
        measure(comparison, { name: 'Ramen', pids: [operator.pid], target: 'east' }),
        operator.exited,
      ]).finally(() => operator.stop());
      return drover.flatMap((ours, index) => sideBySide(ours, ramen[index] ?? ours));
    } finally {
      await Promise.all([hub.controls.close(), decisions.close()]);
    }
  },
};

async function measure(comparison: Comparison, contender: Contender): Promise<Figure[]> {
  const { bench, few, many } = comparison;
  const step = <T>(text: string, work: () => Promise<T>): Promise<T> =>
    withProgressStep(bench.progress, `${contender.name}: ${text}`, work);
  await step('settling', () => sleep(SETTLE_MS));
  const seconds = bench.size('seconds');
  const rest = await step(`${seconds} s at rest`, () =>
    countCosts(bench, contender, () => sleep(seconds * 1000)),
  );
  const single = await step('failovers, one by one', () =>
    countCosts(bench, contender, async () => {
      const times = [];
      for (const name of few) times.push(await failOver(comparison, name, contender.target));
      return times;
    }),
  );
  const all = await step(`${many.length} failovers at once`, () =>
    countCosts(bench, contender, () =>
      Promise.all(many.map((name) => failOver(comparison, name, contender.target))),
    ),
  );
  const figure = (name: string, value: number, unit: Figure['unit']): Figure => ({
    name,
    value,
    unit,
    better: 'lower',
  });
  return [
    figure('one, decision', median(single.value.map(({ decided }) => decided)), 's'),
    figure('one, completed', median(single.value.map(({ completed }) => completed)), 's'),
    figure('at once, median decision', median(all.value.map(({ decided }) => decided)), 's'),
    figure('at once, last decision', Math.max(...all.value.map(({ decided }) => decided)), 's'),
    figure('at once, last completed', Math.max(...all.value.map(({ completed }) => completed)), 's'),
    // The request for each failover is the load generator's write.
    figure('at once, writes each', all.writes / many.length - 1, 'requests'),
    figure(
      "at once, writes each with the agents'",
      (all.writes + all.agentWrites) / many.length - 1,
      'requests',
    ),
    figure('at once, CPU each', all.cpuSeconds / many.length, 'CPU s'),
    figure('at rest, writes per minute', (60 * rest.writes) / seconds, 'requests'),
    figure('at rest, CPU', (100 * rest.cpuSeconds) / seconds, 'CPU %'),
  ];
}

const sideBySide = (drover: Figure, ramen: Figure): Figure[] => [
  { ...drover, name: `${drover.name}: Drover` },
  { ...ramen, name: `${ramen.name}: Ramen` },
  ...(ramen.value > 0
    ? [
        {
          ...drover,
          name: `${drover.name}: ratio`,
          value: drover.value / ramen.value,
          unit: 'times' as const,
        },
      ]
    : []),
];

/** @returns the seconds from the request until the decision names the target, and until the peer is ready again */
async function failOver(
  { bench, hub, decisions }: Comparison,
  name: string,
  cluster: string,
): Promise<{ decided: number; completed: number }> {
  const began = performance.now();
  const { metadata } = await bench.system.kube.patch<DRPlacementControl>(
    { ...DRPC, namespace: BENCH_NAMESPACE, name },
    { spec: buildMovePatch({ action: 'Failover', cluster, dryRun: false }) },
    { kind: 'merge' },
  );
  const decided = await decisions.until(
    placementDecisionName(name),
    (one) => decisionFacts([one]).current === cluster,
  );
  const completed = await hub.controls.until(name, (control) => {
    const peerReady = findRamenCondition(control, 'PeerReady');
    const isReady = peerReady?.status === 'True' && peerReady.observedGeneration === metadata.generation;
    return isReady && control.status?.progression === 'Completed';
  });
  return { decided: (decided.at - began) / 1000, completed: (completed.at - began) / 1000 };
}

/** Counts the hub's API writes, Events included, and the contender's CPU time while `work` runs. */
async function countCosts<T>(
  { system }: Bench,
  { pids }: Contender,
  work: () => Promise<T>,
): Promise<{ value: T; writes: number; agentWrites: number; cpuSeconds: number }> {
  const readCpu = async (): Promise<number> =>
    sum((await Promise.all(pids.map(readProcessUsage))).map((usage) => usage?.cpuSeconds ?? 0));
  const [before, cpuBefore] = [await readApiCounters(system.kube), await readCpu()];
  const value = await work();
  const cpuSeconds = (await readCpu()) - cpuBefore;
  const all = [...counterDeltas((await readApiCounters(system.kube)).requests, before.requests)].filter(
    ([counter]) => ['write', 'event'].includes(classifyRequest(counter)),
  );
  const count = (byAgents: boolean): number =>
    sum(all.filter(([counter]) => AGENT_WRITES.test(counter) === byAgents).map(([, requests]) => requests));
  return { value, writes: count(false), agentWrites: count(true), cpuSeconds };
}
