import { expect, it } from 'vitest';
import { takeSnapshot } from '../snapshot/snapshot.js';
import type { Action } from '../types.js';
import { findOverlaps } from './overlap.js';

const post = (path: string, body?: string) => ({
  type: 'HTTP',
  http: { method: 'POST', url: `https://a.example/${path}`, body },
});
const apply = (name: string, kind = 'ConfigMap') => ({
  type: 'KubernetesResource',
  resource: {
    operation: 'Apply',
    manifest: `{ apiVersion: v1, kind: ${kind}, metadata: { name: '${name}' } }`,
  },
});

function runOf(runMode: 'Drill' | 'Planned', actions: object[]) {
  const metadata = { name: 'p', namespace: 'ns' };
  const spec = {
    stages: [{ name: 's', workflows: [{ workflowRef: { name: 'w' } }] }],
    globalParams: [{ name: 'zone', value: 'live' }],
    drill: { fence: {}, default: 'Run', params: [{ name: 'zone', value: 'test' }] },
  };
  const { snapshot } = takeSnapshot({
    plan: { metadata, spec },
    execution: { metadata, spec: { planRef: 'p', operationType: 'Execute', runMode } },
    lookup: () => ({
      metadata,
      spec: { actions: actions.map((one, n) => ({ name: `a${n}`, ...one }) as Action) },
    }),
  });
  return { name: runMode, snapshot };
}

it.each<[string, object[], string[]]>([
  ['the same object', [apply('web')], ['a0']],
  ['an object of its own', [apply('{{ .params.zone }}')], []],
  ['a name that only the run knows', [apply('{{ .outputs.x.values.name }}')], ['a0']],
  ['a request without a rollback', [post('start')], []],
  [
    'another request with the same rollback',
    [{ ...post('start', '{{ .params.zone }}'), rollback: post('stop', '{{ .executionName }}') }],
    ['a0'],
  ],
  [
    'a rollback of its own',
    [{ ...post('{{ .params.zone }}'), rollback: post('stop/{{ .params.zone }}') }],
    [],
  ],
  [
    'a rollback Job that mounts the same claim',
    [
      apply('db', 'PersistentVolumeClaim'),
      {
        ...post('seed'),
        rollback: {
          type: 'Job',
          job: {
            namespace: 'ns',
            template: {
              spec: { template: { spec: { volumes: [{ persistentVolumeClaim: { claimName: 'db' } }] } } },
            },
          },
        },
      },
    ],
    ['a0', 'a1'],
  ],
  ['the same rollback hook', [post('start'), { ...post('stop'), hookType: 'post-rollback' }], ['a1']],
  [
    'a nested plan with the same rollback',
    [{ type: 'Plan', plan: { name: 'n' }, rollback: apply('web') }],
    ['a0'],
  ],
])('compares a drill with a real run: %s [O4.10]', (_, actions, expected) => {
  const real = { ...runOf('Planned', actions), includes: (at: string) => at === '0/0/0' };
  expect(findOverlaps(runOf('Drill', actions), real).map(({ action }) => action)).toEqual(expected);
});

it('counts the parameters of a retry [O4.10]', () => {
  const actions = [apply('{{ .params.zone }}')];
  const stageStatuses = [{ workflowExecutions: [{ paramOverrides: [{ params: { zone: 'test' } }] }] }];
  expect(findOverlaps(runOf('Drill', actions), { ...runOf('Planned', actions), stageStatuses })).toHaveLength(
    1,
  );
});

it('can ignore the bodies of requests [O4.10]', () => {
  const actions = [{ ...post('start', '{{ .params.zone }}'), rollback: post('stop', '{{ .params.zone }}') }];
  const count = (ignoresBodies) =>
    findOverlaps(runOf('Drill', actions), runOf('Planned', actions), { ignoresBodies }).length;
  expect([count(false), count(true)]).toEqual([0, 1]);
});

it.each([
  [undefined, 0],
  ['scale', 1],
])(
  "leaves the drill's own object only to a write without a mark: subresource %s [O4.10]",
  (subresource, count) => {
    const actionStatuses = [
      { name: 'a0', type: 'KubernetesResource', phase: 'Succeeded', outputs: { created: [{ uid: 'u' }] } },
    ];
    const stageStatuses = [
      { name: 's', workflowExecutions: [{ workflowRef: { name: 'w' }, actionStatuses }] },
    ];
    const real = runOf('Planned', [{ ...apply('web'), resource: { ...apply('web').resource, subresource } }]);
    expect(findOverlaps({ ...runOf('Drill', [apply('web')]), stageStatuses }, real)).toHaveLength(count);
  },
);
