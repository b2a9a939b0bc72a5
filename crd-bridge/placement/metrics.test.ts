import { Registry } from 'prom-client';
import { expect, it } from 'vitest';
import { createPlacementMetrics } from './metrics.js';

const cacheOf = (objects: { metadata: { name: string } }[]) => ({
  list: () => objects,
  get: (_: unknown, name: string) => objects.find(({ metadata }) => metadata.name === name),
});

it('exports sync metrics only for policies that have a schedule [P18.9]', async () => {
  const peerClasses = [{ storageClassName: 'a' }];
  const policies = Object.entries({
    regional: ['5m', {}],
    metro: ['', {}],
    shared: ['5m', { sync: { peerClasses } }],
    zero: ['0m', { async: { peerClasses } }],
  }).map(([name, [schedulingInterval, status]]) => ({
    metadata: { name },
    spec: { schedulingInterval },
    status,
  }));
  const controls = policies.map(({ metadata }) => ({ metadata, spec: { drPolicyRef: metadata } }));
  const east = {
    metadata: { name: 'east' },
    status: { conditions: [{ type: 'CIDRsValidated', status: 'False' }] },
  };
  const caches = { policies: cacheOf(policies), controls: cacheOf(controls), clusters: cacheOf([east]) };
  const registry = new Registry();
  createPlacementMetrics(registry, caches as unknown as Parameters<typeof createPlacementMetrics>[1]);
  const lines = (await registry.metrics()).split('\n');
  expect(lines.filter((line) => /^ramen_(last_sync|policy)_/.test(line))).toEqual(
    Array.from({ length: 4 }, (): unknown => expect.stringContaining('"regional"')),
  );
  expect(lines.filter((line) => line.startsWith('ramen_workload_protection_status'))).toHaveLength(4);
  expect(lines).toContain('ramen_invalid_cidrs_detected{obj_type="DRCluster",obj_name="east"} 1');
});
