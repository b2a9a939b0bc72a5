import { expect, it } from 'vitest';
import { createHistory, writeDeployment, type SampleStep } from '../testing/histories.js';
import { findActionsInUse } from './real-runs.js';

const scale = (replicas: number, name = 'web') => writeDeployment(name, { spec: { replicas } });
const inDoubt = (step: SampleStep): SampleStep => ({ ...step, status: { phase: 'Failed' } });
const request = (path: string) => ({
  type: 'HTTP',
  http: { method: 'POST', url: `https://a.example/${path}` },
});
const bySelector = {
  type: 'KubernetesResource',
  resource: {
    operation: 'Patch',
    selector: { matchLabels: { tier: 'web' } },
    manifest:
      '{ apiVersion: apps/v1, kind: Deployment, metadata: { namespace: west }, spec: { replicas: 1 } }',
  },
};
const unrendered = { type: 'KubernetesResource', resource: { manifest: '{{ .outputs.x.values.manifest }}' } };
const withRollback = { ...request('on'), rollback: request('off') };
const running = { status: { phase: 'Running', stageStatuses: [] } };
const team = { namespace: 'team' };

type Run = [name: string, step: SampleStep, more?: object];

it.each<[string, SampleStep, Run[], string | undefined]>([
  ['a failover', scale(1), [['failover', scale(1)]], 'execution "failover" of plan "failover"'],
  ['a failed failover', scale(1), [['failover', inDoubt(scale(1))]], '"failover"'],
  ['a running failover', scale(1), [['failover', scale(1), running]], '"failover"'],
  ['a failover of what it selects', bySelector, [['failover', scale(1)]], '"failover"'],
  ['a failover with the same rollback', withRollback, [['failover', withRollback]], '"failover"'],
  [
    'a failover whose revert skipped it',
    scale(1),
    [['failover', scale(1), { status: { revertedBy: { name: 'r' } } }]],
    '"failover"',
  ],
  [
    'a failover in another namespace',
    scale(1),
    [['failover', scale(1), team]],
    'a real run in another namespace,',
  ],
  [
    'a failback that it may not overlap',
    scale(1),
    [
      ['own', scale(1), { plan: 'p' }],
      ['back', scale(0)],
    ],
    '"back"',
  ],
  [
    'a failover after an install',
    scale(1),
    [
      ['install', scale(0)],
      ['failover', scale(1)],
    ],
    '"failover"',
  ],
  [
    'a failover and an install of other fields',
    scale(1),
    [
      ['failover', scale(1)],
      ['install', writeDeployment('web', { spec: { paused: true } })],
    ],
    '"failover"',
  ],
  ['a running plan that cannot be rendered', scale(1), [['other', unrendered, running]], undefined],
  ['an install that it may overlap', scale(1), [['install', scale(0)]], undefined],
  ['such a plan in another namespace', scale(1), [['setup', scale(0), team]], undefined],
  [
    'a failover and its failback',
    scale(1),
    [
      ['failover', scale(1)],
      ['failback', scale(0)],
    ],
    undefined,
  ],
  [
    'its own failover and the failback',
    scale(1),
    [
      ['own', scale(1), { plan: 'p' }],
      ['failback', scale(0)],
    ],
    undefined,
  ],
  ['a reverted failover', scale(1), [['failover', scale(1), { status: { undone: ['0/0/0'] } }]], undefined],
  ['a failover of another object', scale(1), [['failover', scale(1, 'db')]], undefined],
  [
    'a failover that selected another object',
    scale(1),
    [['failover', { ...bySelector, status: scale(1, 'db').status }]],
    undefined,
  ],
  [
    'a run in another namespace that has recorded nothing',
    scale(1),
    [['failover', scale(1), { ...team, ...running }]],
    undefined,
  ],
  ['the same request without a rollback', request('on'), [['failover', request('on')]], undefined],
])('decides what a drill skips after %s [O4.11]', async (_, step, runs, expected) => {
  const history = createHistory();
  for (const [name, real, more] of runs) history.add(name, [real], more);
  const { snapshot } = history.add('drill', [step], {
    plan: 'p',
    spec: { runMode: 'Drill' },
    status: { drillCoverage: {} },
    drill: {
      fence: { namespaces: ['west'] },
      default: 'Run',
      mayOverlap: ['install', 'failback', 'team/setup'],
    },
  });
  const plan = { metadata: { name: 'p', namespace: 'dr' } };
  const inUse = await findActionsInUse(history.deps, plan, { name: 'drill', snapshot });
  expect([...inUse.values()]).toEqual(expected === undefined ? [] : [expect.stringContaining(expected)]);
});
