import { expect, it } from 'vitest';
import { evaluateComponents, type InstallationEvidence } from './component-health.js';

type Facts = Partial<InstallationEvidence>;

const now = new Date('2030-01-01T00:00:00Z');
const unknown = { kind: 'unknown', why: 'forbidden' } as const;
const deployed = (replicas: Record<string, number>): Facts => ({
  deployments: {
    kind: 'read',
    value: Object.entries(replicas).map(([name, ready]) => ({
      component: name,
      namespace: 'n',
      name,
      ready,
      desired: 2,
    })),
  },
});
const polled = (secondsAgo: number, programs: ('bridge' | 'worker')[] = ['bridge', 'worker']): Facts => {
  const lastSeen = new Date(now.getTime() - secondsAgo * 1000);
  const value = programs.map((program) => ({ program, isPinning: false, processes: 1, lastSeen }));
  return {
    temporal: { kind: 'connected', address: 't:7233', namespace: 'n', pollers: { kind: 'read', value } },
  };
};
const bridgeReaches = (value: boolean): Facts => ({ bridgeReachesTemporal: { kind: 'read', value } });
const lease = (value: boolean): Facts => ({ bridgeHoldsLease: { kind: 'read', value } });
const healthy = deployed({ bridge: 2, worker: 2 });

it.each<[string, Facts, string]>([
  ['no permissions', {}, 'not-checked not-checked not-checked'],
  ['no Deployments and unreadable Leases', deployed({}), 'not-checked not-checked not-checked'],
  ['an uninstalled release', { ...deployed({}), ...lease(false) }, 'problem problem not-checked'],
  ['a Lease alone', { ...deployed({}), ...lease(true) }, 'ok not-checked not-checked'],
  ['pollers alone', { ...deployed({}), ...polled(1) }, 'ok ok ok'],
  ["a deployed bridge's Lease", { ...deployed({ bridge: 2 }), ...lease(true) }, 'ok problem not-checked'],
  ['a ready worker that does not poll', { ...healthy, ...polled(1, ['bridge']) }, 'ok problem ok'],
  ['ready pods alone', healthy, 'ok ok not-checked'],
  ['a bridge that reaches Temporal', { ...healthy, ...bridgeReaches(true) }, 'ok ok ok'],
  ['a bridge that is cut off', { ...healthy, ...polled(1), ...bridgeReaches(false) }, 'ok ok problem'],
  ['a missing replica and a missing Deployment', deployed({ bridge: 1, temporal: 2 }), 'warning problem ok'],
  ['pods that have just stopped', { ...deployed({ bridge: 2, worker: 0 }), ...polled(1) }, 'ok problem ok'],
  ['a worker outside the cluster', { ...deployed({ bridge: 2 }), ...polled(60) }, 'ok ok ok'],
  ['a stopped worker that Temporal still lists', polled(200), 'problem problem ok'],
])('evaluates the bridge, the worker and Temporal with %s', (_, facts, levels) => {
  const findings = evaluateComponents({
    deployments: unknown,
    bridgeHoldsLease: unknown,
    bridgeReachesTemporal: unknown,
    temporal: { kind: 'no-address' },
    now,
    ...facts,
  });
  expect(findings.map(({ level }) => level).join(' ')).toBe(levels);
});
