/** Drover and Ramen's hub operator fail the same applications over, each in an environment of its own. */
import { setTimeout as sleep } from 'node:timers/promises';
import { isManagedClusterAvailable } from '../../api/placement/managed-objects.js';
import type { ManagedCluster } from '../../api/placement/types.js';
import { SIM_KINDS } from '../../local/placement/kinds.js';
import type { Bench, Scenario } from '../lib/bench.js';
import { watchFailovers, type Failovers } from '../lib/failovers.js';
import { costFigure, type Figure } from '../lib/figures.js';
import { openPlacementHub, type PlacementHub } from '../lib/hub.js';
import { meterHubCosts, type HubCosts } from '../lib/hub-costs.js';
import { readProcessUsage } from '../lib/processes.js';
import { withProgressStep } from '../lib/progress.js';
import { median, sum } from '../lib/statistics.js';
import { startRamenHub } from '../peers/ramen-hub.js';
import { meterEvacuation } from '../lib/evacuation-costs.js';

/** How many applications have a higher priority than the others. */
const URGENT = 10;
/** Smaller costs per application are the control plane's own. */
const MIN_DETAIL = 0.05;
/** The writes that follow the last failover count too. */
const AFTERMATH_MS = 10_000;

interface Contest {
  bench: Bench;
  hub: PlacementHub;
  failovers: Failovers;
  few: string[];
  many: string[];
  /** The processes of the contender. */
  pids: Record<string, number>;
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
    seconds: { value: 60, meaning: 'seconds to settle, and then to measure at rest' },
    cases: { value: 2, meaning: '1 fails over from a dead cluster, 2 also from a live one' },
  },
  async run(bench) {
    const drover = await withContest(bench, measure);
    const binary = process.env.RAMEN_OPERATOR;
    if (binary === undefined) {
      bench.note("Ramen is not measured: set RAMEN_OPERATOR to the path of its operator's binary");
      return drover;
    }
    const ramen = await withContest(await bench.withFreshSystem(), (contest) =>
      measureRamen(contest, binary),
    );
    return sideBySide(drover, ramen);
  },
};

async function withContest(bench: Bench, run: (contest: Contest) => Promise<Figure[]>): Promise<Figure[]> {
  const hub = await openPlacementHub(bench);
  // The console's watches would burden both contenders.
  await hub.embedded.kill('server');
  const failovers = await watchFailovers(bench.system.kube, hub.controls);
  try {
    const many = await hub.deploy(bench.size('moves') + bench.size('applications'));
    const few = many.splice(0, bench.size('moves'));
    await hub.embedded.limitViewAgents();
    const { bridge = 0, worker = 0, temporal = 0 } = await bench.system.pids();
    return await run({ bench, hub, failovers, few, many, pids: { bridge, worker, temporal } });
  } finally {
    await Promise.all([hub.controls.close(), failovers.close()]);
  }
}

/** Ramen takes over the applications that Drover has deployed. */
async function measureRamen(contest: Contest, binary: string): Promise<Figure[]> {
  const { bench, hub } = contest;
  await Promise.all([hub.embedded.stop('bridge'), hub.embedded.stop('worker')]);
  await hub.embedded.kill('temporal');
  const operator = await startRamenHub(binary, bench.system);
  const measuring = measure({ ...contest, pids: { ramen: operator.pid } });
  return Promise.race([measuring, operator.exited]).finally(() => operator.stop());
}

async function measure(contest: Contest): Promise<Figure[]> {
  const { bench, many } = contest;
  const step = <T>(text: string, work: () => Promise<T>): Promise<T> =>
    withProgressStep(bench.progress, text, work);
  await step('settling', () => Promise.all([waitForSyncs(contest), sleep(bench.size('seconds') * 1000)]));
  const figures = await step('at rest', () => measureRest(contest));
  const hasLiveCase = bench.size('cases') > 1;
  if (hasLiveCase)
    figures.push(
      ...(await step('failovers, one by one', () => measureSingles(contest))),
      ...(await step(`${many.length} failovers from a live cluster`, () =>
        measureAll(contest, 'alive', 'west'),
      )),
    );
  const [source, target] = hasLiveCase ? (['west', 'east'] as const) : (['east', 'west'] as const);
  await step(`losing ${source}`, () => loseSite(contest, source));
  figures.push(
    ...(await step(`${many.length} failovers from a dead cluster`, () =>
      measureAll(contest, 'dead', target),
    )),
  );
  for (const [name, pid] of Object.entries(contest.pids))
    figures.push(costFigure(`peak memory, ${name}`, (await readProcessUsage(pid))?.peakMiB ?? NaN, 'MiB'));
  return figures;
}

const ownCpuOf = ({ pids }: Contest, { cpuSeconds }: HubCosts): number =>
  sum(Object.keys(pids).map((name) => cpuSeconds[name] ?? 0));

async function measureRest(contest: Contest): Promise<Figure[]> {
  const seconds = contest.bench.size('seconds');
  const readCosts = await meterHubCosts(contest.bench.system, contest.pids);
  await sleep(seconds * 1000);
  const costs = await readCosts();
  return [
    costFigure('at rest, writes per minute', (60 * costs.writes) / seconds, 'requests'),
    costFigure('at rest, CPU', (100 * ownCpuOf(contest, costs)) / seconds, 'CPU %'),
  ];
}

async function measureSingles({ failovers, few }: Contest): Promise<Figure[]> {
  const [decisions, completions]: [number[], number[]] = [[], []];
  for (const name of few) {
    const failover = await failovers.request(name, { cluster: 'west', since: performance.now() });
    decisions.push(await failover.decided);
    completions.push(await failover.completed());
  }
  return [
    costFigure('one, decision', median(decisions), 's'),
    costFigure('one, completed', median(completions), 's'),
  ];
}

const waitForSyncs = ({ hub, few, many }: Contest): Promise<void> => hub.waitForSyncs([...few, ...many]);

/** Kills a cluster once its applications have synced, and waits until the hub has noticed. */
async function loseSite(contest: Contest, name: 'east' | 'west'): Promise<void> {
  const { bench, hub } = contest;
  await waitForSyncs(contest);
  await hub.embedded.killSite(name);
  const key = { ...SIM_KINDS.managedCluster, name };
  while (isManagedClusterAvailable(await bench.system.kube.get<ManagedCluster>(key))) await sleep(1000);
}

/** Requests the failovers in order of priority, as `drover placement failover --from` does. */
async function measureAll(contest: Contest, source: 'alive' | 'dead', cluster: string): Promise<Figure[]> {
  const { bench, hub, failovers, many, pids } = contest;
  const meter = 'worker' in pids ? await meterEvacuation(bench, hub, many) : undefined;
  const readCosts = await meterHubCosts(bench.system, pids);
  const since = performance.now();
  const request = (names: string[], priority?: number) =>
    Promise.all(names.map((name) => failovers.request(name, { cluster, since, priority })));
  const all = [...(await request(many.slice(0, URGENT), 1)), ...(await request(many.slice(URGENT)))];
  const isDecided = new AbortController();
  const plans = meter?.runPlans(isDecided.signal);
  const decisions = await Promise.all(all.map(({ decided }) => decided));
  isDecided.abort();
  const untilDecided = await readCosts();
  // The cleanup of a dead cluster never completes.
  const ends = await Promise.all(all.map((one) => (source === 'alive' ? one.completed() : one.available())));
  await sleep(AFTERMATH_MS);
  const costs = await readCosts();
  const lastUrgent = Math.max(...decisions.slice(0, URGENT));
  const each = (name: string, total: number, unit: Figure['unit']): Figure =>
    costFigure(name, total / many.length, unit);
  const details = [
    ...Object.entries(untilDecided.cpuSeconds).map(([name, used]) =>
      each(`CPU to decide, ${name}`, used, 'CPU s'),
    ),
    ...[...costs.requests].map(([counter, count]) => each(counter, count, 'requests')),
  ];
  return [
    costFigure('median decision', median(decisions), 's'),
    costFigure('last decision', Math.max(...decisions), 's'),
    // A cluster's view agent makes at most five, whichever controller asks.
    costFigure(
      'view updates a second',
      (untilDecided.requests.get('PUT managedclusterviews/status') ?? 0) / Math.max(...decisions),
      'requests',
    ),
    costFigure('last urgent decision', lastUrgent, 's'),
    costFigure(
      'decided before an urgent one',
      decisions.slice(URGENT).filter((at) => at < lastUrgent).length,
      '',
    ),
    costFigure(`last ${source === 'alive' ? 'completed' : 'available'}`, Math.max(...ends), 's'),
    // The request for each failover is the load generator's write.
    each('writes each', costs.writes - many.length, 'requests'),
    each("writes each with the agents'", costs.writes + costs.agentWrites - many.length, 'requests'),
    each('CPU each', ownCpuOf(contest, costs), 'CPU s'),
    ...((await plans) ?? []),
    ...((await meter?.countHistories()) ?? []),
    ...details.filter(({ value }) => value >= MIN_DETAIL).map((one): Figure => ({ ...one, detail: true })),
  ].map((one) => ({ ...one, name: `${source}, ${one.name}` }));
}

const sideBySide = (drover: Figure[], ramen: Figure[]): Figure[] =>
  [...new Set([...drover, ...ramen].map(({ name }) => name))].flatMap((name) => {
    const [ours, theirs] = [drover, ramen].map((figures) => figures.find((one) => one.name === name));
    const isComparable = ours !== undefined && !ours.detail && theirs !== undefined && theirs.value > 0;
    return [
      ours && { ...ours, name: `${name}: Drover` },
      theirs && { ...theirs, name: `${name}: Ramen` },
      isComparable ? costFigure(`${name}: ratio`, ours.value / theirs.value, 'times') : undefined,
    ].filter((one) => one !== undefined);
  });
