import { setTimeout as sleep } from 'node:timers/promises';
import { timeWaitingForAgents } from '../lib/agent-waits.js';
import type { Bench, Scenario } from '../lib/bench.js';
import { latencyFigures, type Figure } from '../lib/figures.js';
import { openPlacementHub, type PlacementHub } from '../lib/hub.js';
import { measureCosts } from '../lib/measure.js';
import { readProcessUsage } from '../lib/processes.js';
import { withProgressStep } from '../lib/progress.js';
import { sum } from '../lib/statistics.js';

const HUB_SCENARIO_OPTIONS = { needs: 'embedded', fresh: true, once: true } as const;
/** Time for the work that follows a deployment or a restart to finish. */
const SETTLE_MS = 20_000;
/** Time for the workflow run that follows a plan to start. */
const REST_MS = 2000;

export const placementScenario: Scenario = {
  ...HUB_SCENARIO_OPTIONS,
  name: 'placement',
  summary:
    'many concurrent failovers, sequential failovers and relocations, then many failovers from a dead primary cluster',
  sizes: {
    moves: { value: 9, meaning: 'applications that move one after another' },
    applications: { value: 100, meaning: 'applications that fail over at once' },
  },
  async run(bench) {
    const hub = await openPlacementHub(bench);
    try {
      const few = await hub.deploy(bench.size('moves'));
      const many = await hub.deploy(bench.size('applications'));
      return [
        // This goes first because it also warms up the processes.
        ...(await allAtOnce(bench, hub, many)),
        ...(await oneByOne(bench, hub, { names: few, action: 'Failover', cluster: 'west' })),
        ...(await oneByOne(bench, hub, { names: few, action: 'Relocate', cluster: 'east' })),
        await failOverFromDeadPrimary(bench, hub, many),
      ];
    } finally {
      await hub.controls.close();
    }
  },
};

export const placementIdleScenario: Scenario = {
  ...HUB_SCENARIO_OPTIONS,
  name: 'placement-idle',
  summary: 'the cost of protected applications while idle, and during a restart of the bridge',
  sizes: {
    applications: { value: 1000, meaning: 'idle applications' },
    seconds: { value: 600, meaning: 'seconds to measure' },
  },
  async run(bench) {
    const hub = await openPlacementHub(bench);
    try {
      const memory = async (): Promise<number> =>
        (await readProcessUsage((await bench.system.pids()).bridge ?? 0))?.rssMiB ?? 0;
      const empty = await memory();
      const names = await hub.deploy(bench.size('applications'));
      await sleep(SETTLE_MS);
      const [seconds, events] = [bench.size('seconds'), await countHistoryEvents(hub, names)];
      const { figures } = await withProgressStep(bench.progress, `${seconds} s idle`, () =>
        measureCosts(bench, { prefix: '', runs: 1, per: '', ownWrites: 0 }, () => sleep(seconds * 1000)),
      );
      return [
        {
          name: 'bridge and worker',
          value: (100 * cpuOf(figures, ['bridge', 'worker'])) / seconds,
          unit: 'CPU %',
          better: 'lower',
        },
        {
          name: 'new events',
          value: (await countHistoryEvents(hub, names)) - events,
          unit: 'events',
          better: 'lower',
        },
        { name: 'more memory, bridge', value: (await memory()) - empty, unit: 'MiB', better: 'lower' },
        {
          name: 'writes after a restart',
          value: await writesAfterRestart(hub),
          unit: 'requests',
          better: 'lower',
        },
        ...figures,
      ];
    } finally {
      await hub.controls.close();
    }
  },
};

async function oneByOne(
  bench: Bench,
  hub: PlacementHub,
  { names, action, cluster }: { names: string[]; action: 'Failover' | 'Relocate'; cluster: string },
): Promise<Figure[]> {
  const prefix = action.toLowerCase();
  const times: { began: number; placed: number; completed: number; asking: number }[] = [];
  const viewLatency = await hub.watchViewLatency();
  await hub.waitForSyncs(names);
  await sleep(REST_MS);
  const runs = await Promise.all(names.map((name) => hub.run(name)));
  const finishCount = await countWritesFor(hub, names);
  const { figures } = await withProgressStep(bench.progress, `${prefix}, one by one`, () =>
    measureCosts(bench, { prefix, runs: names.length, per: 'each', ownWrites: names.length }, async () => {
      for (const name of names) {
        const before = viewLatency.waited();
        times.push({
          began: Date.now(),
          ...(await hub.move(name, action, cluster)),
          asking: viewLatency.waited() - before,
        });
      }
    }),
  );
  const writes = await finishCount();
  await viewLatency.close();
  const histories = await Promise.all(runs.map(({ history }) => history()));
  return [
    ...latencyFigures(
      `${prefix} own time`,
      times.map(
        ({ began, completed, asking }, index) =>
          completed - asking - timeWaitingForAgents(histories[index] ?? {}, began, began + completed),
      ),
    ),
    ...latencyFigures(
      `${prefix} fresh answers`,
      times.map(({ asking }) => asking),
    ),
    { name: `${prefix} own writes`, value: writes / names.length, unit: 'requests', better: 'lower' },
    ...latencyFigures(
      `${prefix} placed`,
      times.map(({ placed }) => placed),
    ),
    ...latencyFigures(
      `${prefix} completed`,
      times.map(({ completed }) => completed),
    ),
    ...figures,
  ];
}

/** Leaves out the status writes of the other applications, which go on syncing. @returns a function that ends the count */
async function countWritesFor(hub: PlacementHub, names: string[]): Promise<() => Promise<number>> {
  const before = await hub.writes();
  let others = 0;
  const stop = hub.controls.onChange(({ object }) => {
    if (!names.includes(object.metadata.name)) others += 1;
  });
  return async () => {
    stop();
    return (await hub.writes()) - before - others;
  };
}

async function allAtOnce(bench: Bench, hub: PlacementHub, names: string[]): Promise<Figure[]> {
  await hub.waitForSyncs(names);
  const { value: times, figures } = await withProgressStep(
    bench.progress,
    `${names.length} failovers at once`,
    () =>
      measureCosts(
        bench,
        { prefix: 'at once', runs: names.length, per: 'each', ownWrites: names.length, memory: true },
        () => Promise.all(names.map((name) => hub.move(name, 'Failover', 'west'))),
      ),
  );
  return [
    {
      name: 'at once last placed',
      value: Math.max(...times.map(({ placed }) => placed)) / 1000,
      unit: 's',
      better: 'lower',
    },
    {
      name: 'at once CPU of bridge, worker and Temporal',
      value: cpuOf(figures, ['bridge', 'worker', 'temporal']),
      unit: 'CPU s',
      better: 'lower',
    },
    ...figures,
  ];
}

/** The hub has not noticed the outage yet, so each failover queries its primary cluster for five seconds. */
async function failOverFromDeadPrimary(bench: Bench, hub: PlacementHub, names: string[]): Promise<Figure> {
  await hub.waitForSyncs(names);
  await hub.embedded.killSite('west');
  const times = await withProgressStep(
    bench.progress,
    `${names.length} failovers from a dead primary cluster`,
    () => Promise.all(names.map((name) => hub.place(name, 'Failover', 'east'))),
  );
  return { name: 'home dead, last placed', value: Math.max(...times) / 1000, unit: 's', better: 'lower' };
}

const cpuOf = (figures: Figure[], processes: string[]): number =>
  sum(
    figures.flatMap(({ name, unit, value }) =>
      unit === 'CPU s' && processes.some((one) => name.endsWith(`, ${one}`)) ? value : [],
    ),
  );

async function countHistoryEvents(hub: PlacementHub, names: string[]): Promise<number> {
  let events = 0;
  for (const name of names) events += (await hub.run(name)).events;
  return events;
}

async function writesAfterRestart({ embedded, controls }: PlacementHub): Promise<number> {
  let writes = 0;
  const stop = controls.onChange(() => void (writes += 1));
  await embedded.kill('bridge');
  await embedded.restore();
  await sleep(SETTLE_MS);
  stop();
  return writes;
}
