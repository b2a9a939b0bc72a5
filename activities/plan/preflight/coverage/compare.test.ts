import { expect, it } from 'vitest';
import { compareWorkloads } from './compare.js';

const web = (replicas, pod = {}, metadata = {}) => ({
  kind: 'Deployment',
  metadata: { name: 'web', ...metadata },
  spec: {
    replicas,
    template: { spec: { containers: [{ name: 'main', image: 'east.example/web:1' }], ...pod } },
  },
});
const START = { kind: 'Deployment', metadata: { name: 'web' }, spec: { replicas: 2 } };
const mounting = (secret) => ({ volumes: [{ name: 'tls', secret }] });
const PULLING = web(0, { imagePullSecrets: [{ name: 'pull' }] });
const RESTORE = { action: 'restore', onlyCreates: true };
const NO_SECRETS = new Map([['Secret', new Set()]]);

it.each([
  [
    'a twin from another registry',
    { to: [web(0, { containers: [{ name: 'main', image: 'west.example/web:1' }] })] },
    'Covered',
  ],
  ['a step that only stops it', { writes: [{ ...START, spec: { replicas: 0 } }] }, 'NotStarted'],
  ['a step that only a run can render', { writes: [], unknownSteps: [{ action: 'nested' }] }, 'NotChecked'],
  [
    'such a step for another object',
    { writes: [], unknownSteps: [{ action: 'copy', objects: [{ kind: 'Deployment', name: 'api' }] }] },
    'NotStarted',
  ],
  [
    'such a step for all of its kind',
    { writes: [], unknownSteps: [{ action: 'all', objects: [{ kind: 'Deployment' }] }] },
    'NotChecked',
  ],
  ['a restore and a stopped twin', { writes: [], unknownSteps: [RESTORE] }, 'NotStarted'],
  ['a restore and no twin', { to: [], writes: [], unknownSteps: [RESTORE] }, 'NotChecked'],
  [
    'a restore and a missing Secret',
    { to: [web(0, mounting({ secretName: 'tls' }))], present: NO_SECRETS, unknownSteps: [RESTORE] },
    'NotChecked',
  ],
  ['a twin that the plan creates', { to: [], writes: [web(2)] }, 'Covered'],
  ['a twin that always runs', { to: [web(1)], writes: [] }, 'RunsOnBoth'],
  ['a warm twin that the plan scales up', { to: [web(1)] }, 'Covered'],
  ['no replicas anywhere', { from: [web(0)], writes: [] }, 'Idle'],
  [
    'an operator',
    { from: [web(2, {}, { ownerReferences: [{ kind: 'Kafka', name: 'bus', controller: true }] })], to: [] },
    'Owned',
  ],
  [
    'a missing Secret',
    { to: [web(0, mounting({ secretName: 'tls' }))], present: NO_SECRETS },
    'DependencyMissing',
  ],
  [
    'an optional Secret',
    { to: [web(0, mounting({ secretName: 'tls', optional: true }))], present: NO_SECRETS },
    'Covered',
  ],
  ['Secrets that cannot be listed', { to: [web(0, mounting({ secretName: 'tls' }))] }, 'Covered'],
  [
    'a Secret that the plan writes',
    {
      to: [web(0, mounting({ secretName: 'tls' }))],
      present: NO_SECRETS,
      writes: [START, { kind: 'Secret', metadata: { name: 'tls' } }],
    },
    'Covered',
  ],
  [
    'a silent source and no pull Secret',
    { from: undefined, to: [PULLING], present: NO_SECRETS },
    'DependencyMissing',
  ],
  ['a silent source', { from: undefined }, 'NotChecked'],
  [
    'a silent source and a missing Secret',
    { from: undefined, to: [web(0, mounting({ secretName: 'tls' }))], present: NO_SECRETS },
    'DependencyMissing',
  ],
  [
    'a pull Secret that only the source has',
    { to: [PULLING], present: NO_SECRETS, sourceSecrets: new Set(['pull']) },
    'DependencyMissing',
  ],
  [
    'a pull Secret that no site has',
    { to: [PULLING], present: NO_SECRETS, sourceSecrets: new Set() },
    'Covered',
  ],
])('judges a workload with %s [O5.10]', (_, facts, result) => {
  const usual = {
    destination: 'west',
    from: [web(2)],
    to: [web(0)],
    present: new Map(),
    writes: [START],
    unknownSteps: [],
    exclude: [],
  };
  expect(compareWorkloads({ ...usual, ...facts }).map((row) => row.result)).toEqual([result]);
});
