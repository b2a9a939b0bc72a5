import { setTimeout as sleep } from 'node:timers/promises';
import { GLOBAL_HUB_NAMESPACE, MIGRATION, MIGRATION_ANNOTATIONS } from '../../api/migration/names.js';
import { findMigrationCondition } from '../../api/migration/run-record.js';
import type { Migration } from '../../api/migration/schema.js';
import { isMigrationEndPhase } from '../../api/migration/stages.js';
import type { Bench, Scenario } from '../lib/bench.js';
import type { Figure, Unit } from '../lib/figures.js';
import { withHubs, type BenchHubs } from '../lib/hubs.js';
import { watchObjects } from '../lib/object-watch.js';
import { median } from '../lib/statistics.js';

const TWO_HUBS = ['hub-a', 'hub-b'];
const THREE_HUBS = [...TWO_HUBS, 'hub-c'];
const ROUNDS = 3;
const IDLE_MS = 20_000;

const lowerIsBetter = (name: string, value: number, unit: Unit): Figure => ({
  name,
  value,
  unit,
  better: 'lower',
});

export const migrationScenario: Scenario = {
  name: 'migration',
  summary: 'migrations between two hubs, with klusterlets that reconnect immediately',
  sizes: {
    singles: { value: 7, meaning: 'migrations of one cluster' },
    clusters: { value: 300, meaning: 'clusters of the largest migration' },
  },
  needs: 'embedded',
  once: true,
  run: (bench) =>
    withHubs({ names: TWO_HUBS }, {}, async (hubs) => {
      const singles: number[] = [];
      for (let index = 0; index < bench.size('singles'); index += 1)
        singles.push((await (await prepareMigration(hubs, { name: `one${index}`, count: 1 }))()).seconds);
      const figures = [lowerIsBetter('1 p50', median(singles), 's')];
      for (const count of new Set([50, bench.size('clusters')]))
        figures.push(...(await measure(bench, hubs, count)));
      await sleep(IDLE_MS);
      const before = await hubs.usage();
      await sleep(IDLE_MS);
      return [
        ...figures,
        lowerIsBetter(
          'idle agent',
          (((await hubs.usage()).agents - before.agents) / TWO_HUBS.length / (IDLE_MS / 1000)) * 100,
          'CPU %',
        ),
      ];
    }),
};

/** The migration benchmarks that are slow or need Java. */
export const migrationLargeScenario: Scenario = {
  name: 'migration-large',
  summary: 'the largest migration, a migration over Kafka, and six pairs of three hubs in both queue modes',
  sizes: {
    most: { value: 2000, meaning: 'clusters with native agents; 1 skips this case' },
    kafka: { value: 300, meaning: 'clusters over Kafka, which needs Java and Maven; 1 skips this case' },
    pair: { value: 5, meaning: 'clusters of each pair, which reconnect after 5 s; 1 skips this case' },
  },
  needs: 'embedded',
  once: true,
  async run(bench) {
    const figures: Figure[] = [];
    for (const [size, transport] of [
      ['most', 'native'],
      ['kafka', 'kafka'],
    ] as const) {
      if (bench.size(size) === 1) continue;
      const measured = await withHubs({ names: TWO_HUBS, transport }, {}, (hubs) =>
        measure(bench, hubs, bench.size(size)),
      );
      figures.push(...measured.map((figure) => ({ ...figure, name: `${transport} ${figure.name}` })));
    }
    if (bench.size('pair') === 1) return figures;
    const [byPair, global] = [
      await measureSixPairs('pair', bench.size('pair')),
      await measureSixPairs('global', bench.size('pair')),
    ];
    return [
      ...figures,
      lowerIsBetter('pairs at once', byPair, 's'),
      lowerIsBetter('pairs in turn', global, 's'),
      { name: 'pairs gain', value: global / byPair, unit: 'times', better: 'higher' },
    ];
  },
};

/** Creates the clusters, and returns a function that migrates them. */
async function prepareMigration(
  hubs: BenchHubs,
  options: { name: string; count: number; from?: string; to?: string; reconnect?: string },
): Promise<() => Promise<{ seconds: number; workflowId: string }>> {
  const { name, count, from = 'hub-a', to = 'hub-b', reconnect } = options;
  const clusters = Array.from({ length: count }, (_, index) => `${name}-${index}`);
  await hubs.addClusters(from, clusters, { leaseSeconds: 3600 });
  if (reconnect !== undefined) await hubs.setDelays(clusters, { reconnect });
  const metadata = { namespace: GLOBAL_HUB_NAMESPACE, name };
  return async () => {
    // Polling would add a significant share to the API server load that the migration causes.
    const watch = await watchObjects<Migration>(hubs.global, MIGRATION, GLOBAL_HUB_NAMESPACE);
    const began = performance.now();
    await hubs.global.create({
      ...MIGRATION,
      metadata,
      spec: { from, to, includedManagedClusters: clusters },
    });
    const { object: now, at } = await watch
      .until(name, ({ status }) => isMigrationEndPhase(status?.phase))
      .finally(() => void watch.close());
    const seconds = (at - began) / 1000;
    const oracle = await hubs.oracle();
    if (
      findMigrationCondition(now, 'ResourceCleaned')?.status !== 'True' ||
      clusters.some((cluster) => oracle.clusters[cluster] !== to || cluster in oracle.violations)
    )
      throw new Error(
        `migration ${name} did not move all its clusters: ${JSON.stringify([now.status, oracle.violations])}`,
      );
    return { seconds, workflowId: now.metadata.annotations?.[MIGRATION_ANNOTATIONS.workflowId] ?? '' };
  };
}

async function measure({ progress }: Bench, hubs: BenchHubs, count: number): Promise<Figure[]> {
  const move = await prepareMigration(hubs, { name: `of${count}`, count });
  progress.print(`  moving ${count} clusters`);
  const before = await hubs.usage();
  const { seconds, workflowId } = await move();
  const after = await hubs.usage();
  const { historyLength, historySize = 0 } = await hubs.temporal.workflow.getHandle(workflowId).describe();
  return [
    lowerIsBetter(`${count} time`, seconds, 's'),
    ...(['temporal', 'bridge and worker', 'agents'] as const).map((component) =>
      lowerIsBetter(`${count} ${component}`, after[component] - before[component], 'CPU s'),
    ),
    lowerIsBetter(`${count} writes a cluster`, (after.writes - before.writes) / count, 'requests'),
    lowerIsBetter(`${count} agent peak`, after.agentPeakMiB, 'MiB'),
    lowerIsBetter(`${count} events`, historyLength, 'events'),
    lowerIsBetter(`${count} history`, historySize / 1024, 'KiB'),
  ];
}

/**
 * Returns the seconds until all six migrations have finished. It is the median of several rounds, because the first
 * runs on cold servers.
 */
const measureSixPairs = (queue: string, count: number): Promise<number> =>
  withHubs({ names: THREE_HUBS }, { DROVER_MIGRATION_QUEUE: queue }, async (hubs) => {
    const pairs = THREE_HUBS.flatMap((from) =>
      THREE_HUBS.filter((to) => to !== from).map((to) => ({ from, to })),
    );
    const rounds: number[] = [];
    while (rounds.length < ROUNDS) {
      const moves = await Promise.all(
        pairs.map((pair, index) =>
          prepareMigration(hubs, { ...pair, name: `r${rounds.length}p${index}`, count, reconnect: '5s' }),
        ),
      );
      rounds.push(
        Math.max(...(await Promise.all(moves.map((move) => move()))).map(({ seconds }) => seconds)),
      );
      // The namespaces of the clusters are still being removed.
      await sleep(IDLE_MS / 2);
    }
    return median(rounds);
  });
