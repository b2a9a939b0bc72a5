import { expect, it } from 'vitest';
import { evaluateReadiness } from './readiness.js';

const source = { repoURL: 'https://git.example/shop', path: 'active' };
const destination = { name: 'west', namespace: 'shop' };

function evaluate(
  { spec = {}, compared = {}, status = {}, sync = 'Synced', annotations = {} },
  ignoreGeneration = false,
) {
  const application = {
    apiVersion: 'argoproj.io/v1alpha1',
    kind: 'Application',
    metadata: { name: 'shop', annotations },
    spec: { source, destination, ...spec },
    status: {
      health: { status: 'Healthy' },
      sync: { status: sync, comparedTo: { source, destination, ...compared } },
      ...status,
    },
  };
  return evaluateReadiness(application, { ignoreGeneration, expectsStatus: false });
}

const syncedAfterStatus = {
  reconciledAt: '2026-03-01T02:00:00Z',
  operationState: { phase: 'Succeeded', finishedAt: '2026-03-01T02:00:05Z' },
};

it.each([
  ['spec.source differs', { compared: { source: { ...source, path: 'standby' } } }],
  ['spec.source differs', { compared: { source: { ...source, helm: { values: 'replicas: 0' } } } }],
  ['spec.sources differs', { spec: { sources: [source, source] }, compared: { sources: [source] } }],
  ['spec.destination differs', { compared: { destination: { ...destination, name: 'east' } } }],
  ['requested refresh', { annotations: { 'argocd.argoproj.io/refresh': 'hard' } }],
  ['before the end of the last sync', { sync: 'OutOfSync', status: syncedAfterStatus }],
])('an Application is stale: %s [S8.15]', (why, state) => {
  expect(evaluate(state)).toEqual({ holds: false, why: expect.stringContaining(why) });
  expect(evaluate(state, true).holds).toBe(true);
});

it.each([
  {},
  { spec: { source: { ...source, directory: { recurse: false }, targetRevision: '' }, sources: [] } },
  { compared: { source: { ...source, directory: { jsonnet: {} } } } },
  { spec: { sources: [source] }, compared: { source: { repoURL: '' }, sources: [source] } },
  { spec: { source: undefined, sourceHydrator: {} } },
  { compared: { destination: { ...destination, server: 'https://west.example' } } },
])('an Application is current with %j [S8.15]', (state) => {
  expect(evaluate(state)).toEqual({ holds: true });
});

it.each([
  [false, { selfHeal: true }],
  [true, { selfHeal: true, enabled: false }],
  [true, undefined],
])('an Application that is out of sync is ready: %s with %j [S8.15]', (holds, automated) => {
  expect(evaluate({ sync: 'OutOfSync', spec: { syncPolicy: { automated } } }).holds).toBe(holds);
});
