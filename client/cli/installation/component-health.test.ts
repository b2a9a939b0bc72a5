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
const workerPolled = (secondsAgo: number): Facts => {
  const lastSeen = new Date(now.getTime() - secondsAgo * 1000);
  const value = [{ program: 'worker' as const, isPinning: false, processes: 1, lastSeen }];
  return {
    temporal: { kind: 'connected', address: 't:7233', namespace: 'n', pollers: { kind: 'read', value } },
  };
};
const bridgeReaches = (value: boolean): Facts => ({ bridgeReachesTemporal: { kind: 'read', value } });
const healthy = deployed({ bridge: 2, worker: 2 });

it.each<[string, Facts, string]>([
  ['no permissions', {}, 'not-checked not-checked not-checked'],
  ['no Deployments', deployed({}), 'not-checked not-checked not-checked'],
  ['ready pods alone', healthy, 'ok ok not-checked'],
  ['a bridge that reaches Temporal', { ...healthy, ...bridgeReaches(true) }, 'ok ok ok'],
  ['a bridge that is cut off', { ...healthy, ...workerPolled(1), ...bridgeReaches(false) }, 'ok ok problem'],
  ['a missing replica and a missing Deployment', deployed({ bridge: 1, temporal: 2 }), 'warning problem ok'],
  [
    'pods that have just stopped',
    { ...deployed({ bridge: 2, worker: 0 }), ...workerPolled(1) },
    'ok problem ok',
  ],
  ['a worker outside the cluster', { ...deployed({ bridge: 2 }), ...workerPolled(60) }, 'ok ok ok'],
  ['a stopped worker that Temporal still lists', workerPolled(200), 'problem problem ok'],
])('evaluates the bridge, the worker and Temporal with %s', (_, facts, levels) => {
  const findings = evaluateComponents({
    deployments: unknown,
    bridgeReachesTemporal: unknown,
    temporal: { kind: 'no-address' },
    now,
    ...facts,
  });
  expect(findings.map(({ level }) => level).join(' ')).toBe(levels);
});
