import { describe, expect, it } from 'vitest';
import { resolveBody, takeSnapshot } from '../../../api/plan/snapshot/snapshot.js';
import { predictOutage } from './survey.js';
import { warnOfToleratedOutputs } from './tolerated.js';

const emergency = { timeout: '10s', retryLimit: 0, tolerateFailure: true };
const call = (name: string, url: string, more = {}) => ({
  name,
  type: 'HTTP',
  http: { url: `https://${url}` },
  ...more,
});
const old = (name = 'read', more = {}) =>
  call(name, 'old.example', { emergency, outputs: { leader: 'response.json.leader' }, ...more });
const reader = (more = {}, filter = '') =>
  call('use', `new.example/{{ .outputs.read.values.leader${filter} }}`, more);
const planOf = (name: string, spec = {}) => ({
  metadata: { name, namespace: 'dr' },
  spec: { stages: [{ name: 's', workflows: [{ workflowRef: { name } }] }], ...spec },
});
const workflowOf = (actions: object[]) => ({ metadata: { name: 'p' }, spec: { actions } });
const snapshotOf = (actions: object[], spec = {}) =>
  takeSnapshot({
    plan: planOf('p', spec),
    execution: { spec: { operationType: 'Execute', runMode: 'Emergency' } },
    lookup: () => workflowOf(actions),
  } as never).snapshot;

async function predict(actions: object[], { spec = {}, down = 'old.example', objects = {} } = {}) {
  const kube = { get: ({ kind }: { kind: string }) => Promise.resolve<unknown>(objects[kind]) } as never;
  const { forecast } = await predictOutage(snapshotOf(actions, spec), [down], {
    kube,
    definitions: kube,
    signal: new AbortController().signal,
  });
  return { ...forecast, results: forecast.steps?.map(({ action, result }) => `${action} ${result}`) };
}

describe('the forecast of an outage [O5.8]', () => {
  it.each([
    ['needs the output', reader(), 'Fails', ['use Fails']],
    ['has a default', reader({}, ' | default "a"'), 'Recovers', []],
    ['checks the phase', reader({ when: 'phases["read"] == "Succeeded"' }), 'Recovers', ['use Skipped']],
    [
      'reads it in its condition',
      call('use', 'new.example', { when: 'outputs.read.values.leader == "a"' }),
      'Unknown',
      ['use Unknown'],
    ],
    [
      'runs only in a Planned run',
      call('use', 'old.example', { when: 'runMode == "Planned"' }),
      'Recovers',
      [],
    ],
    [
      'gets its host from an output',
      call('use', '{{ .outputs.read.values.leader | default "a" }}.example'),
      'Unknown',
      ['use Unknown'],
    ],
  ])('of a step after a tolerated one that %s', async (_, step, verdict, results) => {
    expect(await predict([old(), step])).toMatchObject({ verdict, results: ['read Tolerated', ...results] });
  });

  it('adds up steps in sequence and fixed waits, but not steps in parallel', async () => {
    const spec = { objectives: { rto: '30s' } };
    const wait = { name: 'ttl', type: 'Wait', wait: { duration: '5s' } };
    expect(await predict([wait, old('a'), old('b')], { spec })).toMatchObject({
      verdict: 'TooSlow',
      timeLost: '30s',
    });
    expect(
      await predict([wait, old('a', { dependsOn: ['ttl'] }), old('b', { dependsOn: [] })], { spec }),
    ).toMatchObject({
      verdict: 'Recovers',
      timeLost: '15s',
    });
  });

  it.each([
    [{ site: { name: 'east' } }, 'Hangs'],
    [{ site: { name: 'east', fallbackAfter: '30s' } }, 'Delayed'],
    [{ site: { name: 'east' }, emergency }, 'Tolerated'],
  ])('of a step at a dead site with %j', async (more, result) => {
    expect((await predict([call('a', 'new.example', more)], { down: 'east' })).results).toEqual([
      `a ${result}`,
    ]);
  });

  it('follows a nested plan, and does not pass one that it cannot read', async () => {
    const actions = [old(), { name: 'nested', type: 'Plan', plan: { name: 'inner' } }];
    const objects = { DRPlan: planOf('inner'), DRWorkflow: workflowOf([call('drain', 'OLD.example:443')]) };
    expect((await predict(actions, { objects })).results).toEqual([
      'read Tolerated',
      'nested Fails',
      'drain Fails',
    ]);
    expect((await predict(actions)).verdict).toBe('Unknown');
  });

  it('knows that a step whose condition is false has no outputs', async () => {
    expect((await predict([old('read', { when: 'runMode == "Planned"' }), reader()])).results).toEqual([
      'use Fails',
    ]);
  });

  it('allows for the rollback of a tolerated nested plan', async () => {
    const actions = [
      {
        name: 'nested',
        type: 'Plan',
        plan: { name: 'inner' },
        emergency: { timeout: '1h', tolerateFailure: true },
      },
    ];
    const objects = {
      DRPlan: planOf('inner', { onFailure: 'Rollback' }),
      DRWorkflow: workflowOf([call('drain', 'old.example')]),
    };
    expect(await predict(actions, { objects, spec: { objectives: { rto: '50m' } } })).toMatchObject({
      verdict: 'TooSlow',
    });
  });

  it('refuses a name that no step uses', async () => {
    expect(await predict([old()], { down: 'old.example:8443' })).toMatchObject({
      verdict: 'Invalid',
      message: expect.stringContaining('the plan uses old.example'),
    });
  });
});

it('a preflight warns of a step that needs the output of a tolerated one [O4.9]', () => {
  const actions = [old(), reader()];
  const snapshot = snapshotOf(actions);
  const body = resolveBody(snapshot, { stage: 0, workflow: 0, action: 1 });
  expect(warnOfToleratedOutputs(body, actions as never, snapshot)).toMatchObject([
    { level: 'warning', reason: 'UndefinedOutput' },
  ]);
  expect(warnOfToleratedOutputs(body, actions as never, { ...snapshot, runMode: 'Planned' })).toEqual([]);
});
