import { expect, it } from 'vitest';
import type { BenchResults } from '../report/results.js';
import { predictFleetFailover, predictOnOneMachine } from './model.js';
import { formatModelReport } from './report.js';

const costs = { temporal: 0.2, worker: 0.1, bridge: 0.04, apiserver: 0.1, etcd: 0.02 };
const fleet = { clusters: 100, plans: 50, clusterCores: 2, workers: 1, temporalCores: 8, databaseCores: 4 };

it('predicts that shared components are the bottleneck of a large fleet', () => {
  const { seconds, passages, runs, runsPerMinute } = predictFleetFailover(costs, fleet);
  expect(runs).toBe(5000);
  expect(passages[0]?.name).toBe('Temporal, 8 cores for all');
  expect(seconds).toBeCloseTo((5000 * 0.2) / 8 / 0.85);
  expect(runsPerMinute).toBeCloseTo((5000 / seconds) * 60);
});

it('includes the database only if it was measured', () => {
  expect(predictFleetFailover(costs, fleet).passages.map(({ name }) => name)).not.toContain(
    'PostgreSQL, 4 cores for all',
  );
  const measured = { ...costs, postgres: 0.15 };
  expect(predictFleetFailover(measured, fleet).passages[0]).toEqual({
    name: 'PostgreSQL, 4 cores for all',
    seconds: (5000 * 0.15) / 4 / 0.85,
  });
  expect(predictOnOneMachine(measured, { cores: 2, runs: 100 })).toBeCloseTo((100 * 0.61) / 2 / 0.85);
});

it('predicts that a single cluster is limited by its cores, or by one thread if it has spare cores', () => {
  const alone = { ...fleet, clusters: 1 };
  expect(predictFleetFailover(costs, alone).passages[0]?.name).toBe('a cluster, 2 cores');
  const large = { ...alone, clusterCores: 64, temporalCores: 64 };
  expect(predictFleetFailover(costs, large).passages[0]?.name).toBe(
    'workflow thread of the worker of a cluster',
  );
  expect(predictFleetFailover(costs, { ...large, workers: 4 }).passages[0]?.name).toBe(
    'the bridge of a cluster, one thread',
  );
});

it('sums all costs when everything runs on one machine', () => {
  expect(predictOnOneMachine(costs, { cores: 2, runs: 100 })).toBeCloseTo((100 * 0.46) / 2 / 0.85);
});

function results(names: Record<string, number>): BenchResults {
  const figures = Object.entries(names).map(([name, value]) => ({
    name,
    unit: 's' as const,
    median: value,
    min: value,
    max: value,
    values: [value],
  }));
  return {
    machine: { cpu: 'x', cores: 2, memoryGiB: 8, platform: 'linux x64' },
    scenarios: [{ scenario: 'throughput', figures }],
  } as unknown as BenchResults;
}

it('reads a measurement and compares the prediction with it', () => {
  const lines = formatModelReport(
    results({
      '3x3 throughput': 200,
      '3x3 all ended after': 30,
      ...Object.fromEntries(
        Object.entries(costs).map(([name, value]) => [`3x3 CPU per run, ${name}`, value]),
      ),
    }),
    { shape: '3x3', fleet },
  );
  expect(lines[0]).toContain('0.460 CPU seconds');
  expect(lines[1]).toBe(
    'measured here: 100 runs at once in 30.0 s on 2 cores; the model predicts 27.1 s (0.90x)',
  );
  expect(lines[3]).toContain('5000 runs finish within 147 s');
});

it('reports a missing figure', () => {
  expect(() => formatModelReport(results({}), { shape: '3x3', fleet })).toThrow(
    'no figure "3x3 CPU per run, temporal" in the throughput scenario; create one with: npm run bench -- throughput --out FILE',
  );
});
