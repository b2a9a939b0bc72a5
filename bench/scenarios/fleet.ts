import { setTimeout as sleep } from 'node:timers/promises';
import { APPLICATION_TYPE } from '../../api/plan/application/names.js';
import type { DRApplication } from '../../api/plan/application/schema.js';
import { SITE_NAMES } from '../../local/sites/names.js';
import type { Bench, Scenario } from '../lib/bench.js';
import { costFigure, findFigureValue, type Figure } from '../lib/figures.js';
import { deployFleet, FLEET_LABEL, type Fleet, type SiteName } from '../lib/fleet.js';
import { measureFleetMove, type FleetMove } from '../lib/fleet-move.js';
import { withBenchTimeout, withClosing } from '../lib/load.js';
import { measureCosts } from '../lib/measure.js';
import { watchObjects } from '../lib/object-watch.js';
import { timeProgressStep, withProgressStep } from '../lib/progress.js';

const GROWTH = 10;
const SILENT_CASES = 2;

export const fleetScenario: Scenario = {
  name: 'fleet',
  summary: 'all applications of a live and of a silent site, until every workload is ready, against kubectl',
  sizes: {
    fewest: { value: 5, meaning: 'applications in the first case; each further case has ten times as many' },
    most: { value: 500, meaning: 'applications in the last case' },
    workloads: { value: 10, meaning: 'Deployments of each application' },
    cases: {
      value: 4,
      meaning: '1 moves from a silent site, 2 also when that is known, 3 from a live one, 4 with two workers',
    },
    idle: { value: 300, meaning: 'seconds without a move, after the last case is set up' },
  },
  needs: 'embedded',
  fresh: true,
  once: true,
  async run(first) {
    const figures: Figure[] = [];
    for (let [bench, count] = [first, first.size('fewest')]; count <= first.size('most'); count *= GROWTH) {
      if (figures.length > 0) bench = await bench.withFreshSystem();
      const fleet = await deployFleet(bench, count, bench.size('workloads'));
      const own = await withClosing(fleet, measureFleet(bench, fleet));
      const growth = ['silent', 'silent CPU per move'].flatMap((name) => {
        const [now, before] = [
          findFigureValue(own, name),
          findFigureValue(figures, `${count / GROWTH} ${name}`),
        ];
        const total = name === 'silent' ? now : now * GROWTH;
        const label = `${name.replace(' per move', '')} against ${count / GROWTH}`;
        return Number.isNaN(before) ? [] : costFigure(label, total / before, '');
      });
      figures.push(...[...own, ...growth].map((one) => ({ ...one, name: `${count} ${one.name}` })));
    }
    return figures;
  },
};

async function measureFleet(bench: Bench, fleet: Fleet): Promise<Figure[]> {
  const figures: Figure[] = [];
  // A large fleet takes an hour, so its figures are shown as they come.
  const keep = (found: readonly Figure[]): void => {
    figures.push(...found);
    for (const { name, value, unit } of found.filter(({ detail }) => detail === undefined))
      bench.progress.print(`  ${name}: ${Number(value.toPrecision(3))} ${unit}`);
  };
  const floor = await measureKubectl(bench, fleet);
  keep([costFigure('kubectl starts', floor.start, 's')]);
  if (floor.move !== undefined) keep([costFigure('kubectl stops and starts', floor.move, 's')]);
  keep(await protect(bench, fleet));
  keep(await measureIdle(bench, fleet));

  const move = async (options: FleetMove, floorSeconds = Number.NaN): Promise<void> => {
    const own = await measureFleetMove(bench, fleet, options);
    keep([
      ...own,
      costFigure(`${options.name} against kubectl`, findFigureValue(own, options.name) / floorSeconds, ''),
    ]);
  };
  const moveFromSilent = async (name: string, from: SiteName): Promise<void> => {
    const thaw = await bench.system.embedded?.freezeSite(from);
    try {
      const [first] = fleet.applications;
      // The check of one application finds the silence, and fails for it.
      if (name === 'known')
        await fleet
          .drover('ready', `${first}-to-site-a`, '--now', '-n', `${first}-dr`)
          .catch(() => undefined);
      await move({ name, from, isEmergency: true }, floor.start);
    } finally {
      await thaw?.();
    }
    const seconds = await timeProgressStep(bench.progress, 'stopping the returned site', () =>
      fleet.awaitReplicas(from, 0),
    );
    keep([costFigure(`${name} return until stopped`, seconds, 's')]);
  };
  const cases: [SiteName, (from: SiteName) => Promise<void>][] = [
    ['site-a', (from) => moveFromSilent('silent', from)],
    ['site-b', (from) => moveFromSilent('known', from)],
    ['site-a', (from) => move({ name: 'live', from }, floor.move)],
    ['site-b', (from) => move({ name: 'two workers', from, losesWorker: true }, floor.move)],
  ];
  for (const [index, [from, run]] of cases.slice(0, bench.size('cases')).entries()) {
    if (index > 0) await awaitChecks(bench, fleet, from);
    await run(from);
  }
  return figures;
}

/** Leaves the applications running at site A. Only the cases from a live site need the time of a whole move. */
async function measureKubectl(bench: Bench, fleet: Fleet): Promise<{ start: number; move?: number }> {
  const first = bench.size('cases') > SILENT_CASES ? 'site-b' : 'site-a';
  const start = await timeProgressStep(bench.progress, 'starting with kubectl', async () => {
    await fleet.scaleWithKubectl([first, 1]);
    await fleet.awaitReplicas(first, 1);
  });
  if (first === 'site-a') return { start };
  const move = await timeProgressStep(bench.progress, 'moving with kubectl', async () => {
    await fleet.scaleWithKubectl(['site-b', 0], ['site-a', 1]);
    await Promise.all([fleet.awaitReplicas('site-b', 0), fleet.awaitReplicas('site-a', 1)]);
  });
  return { start, move };
}

async function protect(bench: Bench, fleet: Fleet): Promise<Figure[]> {
  const { dir } = fleet;
  const commands: [string, ...string[]][] = [
    ['init', dir, '--primary', 'site-a', '--standby', 'site-b', '-l', FLEET_LABEL],
    ['validate', dir],
    ['rbac', dir],
    ...SITE_NAMES.map((site): [string, ...string[]] => [
      'join',
      site,
      '--from-context',
      site,
      '-f',
      dir,
      '--yes',
    ]),
    ['kubectl', 'apply', '-f', dir],
  ];
  const figures = new Map<string, Figure>();
  const time = async (...args: (typeof commands)[number]): Promise<void> => {
    const seconds = await timeProgressStep(bench.progress, `drover ${args[0]}`, () => fleet.drover(...args));
    figures.set(args[0], costFigure(`drover ${args[0]}`, seconds, 's'));
  };
  for (const args of commands) await time(...args);
  const checks = await awaitChecks(bench, fleet, 'site-a');
  if (findFigureValue(checks, 'not ready') === 0) await time('ready', '--from', 'site-a', '-A');
  await time('backup', `${dir}.tar.gz`, '--without-secrets');
  return [...figures.values(), ...checks];
}

/** Waits until every application has a verdict at the site. One that is not ready can still be moved. */
async function awaitChecks({ system, progress }: Bench, fleet: Fleet, site: SiteName): Promise<Figure[]> {
  const watch = await watchObjects<DRApplication>(system.kube, APPLICATION_TYPE, undefined);
  const verdictOf = ({ status }: DRApplication): string =>
    (status?.activeSite === site && status.conditions?.find(({ type }) => type === 'Ready')?.status) ||
    'Unknown';
  const all = Promise.all(
    fleet.applications.map((name) => watch.until(name, (one) => verdictOf(one) !== 'Unknown')),
  );
  const seconds = await timeProgressStep(progress, `checking the applications at ${site}`, () =>
    withClosing(
      watch,
      withBenchTimeout(fleet.limitMs, () => 'the checks did not end', all),
    ),
  );
  const unready = (await all).filter(({ object }) => verdictOf(object) !== 'True');
  return [costFigure('until checked', seconds, 's'), costFigure('not ready', unready.length, '')];
}

async function measureIdle(bench: Bench, { applications }: Fleet): Promise<Figure[]> {
  const seconds = bench.size('idle');
  if (applications.length * GROWTH <= bench.size('most')) return [];
  const options = { prefix: 'idle', runs: seconds / 100, per: 'in 100 s', ownWrites: 0 };
  const wait = (): Promise<void> => withProgressStep(bench.progress, 'idling', () => sleep(seconds * 1000));
  return (await measureCosts(bench, options, wait)).figures;
}
