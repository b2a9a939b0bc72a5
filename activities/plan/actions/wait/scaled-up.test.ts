import { expect, it, onTestFinished, vi } from 'vitest';
import type { Attempt } from '../../attempt/handler.js';
import { createScaleUpCheck } from './scaled-up.js';

const key = { apiVersion: 'apps/v1', kind: 'Deployment', namespace: 'shop', name: 'web' };
const stopped = { metadata: { namespace: 'shop', name: 'web', uid: 'live' }, spec: { replicas: 0 } };
const recordOf = (uid: string, after: object[] = [{ key }]) => ({
  ok: true,
  state: {
    documents: [
      { key, operation: 'Apply', object: { metadata: { uid } }, intent: { spec: { replicas: 2 } } },
    ],
    after,
  },
});
const on = (name: string) => ({ kubeconfigSecretRef: { name } });

async function review(
  find: () => Promise<object>,
  { name = 'web', target = undefined as object | undefined, task = {} } = {},
) {
  const manifest = `{ apiVersion: apps/v1, kind: Deployment, metadata: { name: '${name}' }, spec: { replicas: 2 } }`;
  const actions = [
    { name: 'start', type: 'KubernetesResource', target, resource: { operation: 'Apply', manifest } },
  ];
  const snapshot = {
    plan: {
      name: 'p',
      namespace: 'shop',
      spec: { stages: [{ name: 's', workflows: [{ workflowRef: { name: 'w' } }] }] },
    },
    workflows: { 'shop/w': { spec: { actions } } },
    params: [],
  };
  const attempt = {
    action: { wait: { ready: true } },
    task: { run: { name: 'run', operation: 'Execute' }, direction: 'forward', ...task },
    snapshots: { read: () => Promise.resolve(snapshot) },
    priors: { find },
  };
  const check = createScaleUpCheck(attempt as unknown as Attempt, 'Deployment');
  await check.lookUp([stopped]);
  return check.review({ kind: 'met' }, [stopped]);
}
const finds = (record: object) => () => Promise.resolve(record);

it.each([
  ['it has been recreated since', recordOf('earlier'), {}],
  ['another kubeconfig reaches the same cluster', recordOf('live'), { target: on('west') }],
  ['an output named it', recordOf('live'), { name: '{{ .outputs.find.values.name }}' }],
  ['a retry changed its name', recordOf('live'), { name: 'wbe' }],
])('a workload that the run scaled up is not ready at zero if %s [S8.15]', async (_, record, options) => {
  expect(await review(finds(record), options)).toMatchObject({ kind: 'waiting' });
});

it.each([
  ['its namesake at the other site was scaled up', recordOf('other'), { target: on('west') }],
  ['the write never happened', recordOf('live', []), {}],
  ['the Wait is a rollback', recordOf('live'), { task: { direction: 'undo' } }],
  [
    'a rollback may have come first',
    recordOf('live'),
    { task: { runPhase: 'Failed', run: { name: 'run', operation: 'Execute', rollsBack: true } } },
  ],
])('a workload is ready at zero if %s [S8.15]', async (_, record, options) => {
  expect(await review(finds(record), options)).toEqual({ kind: 'met' });
});

it('passes with a warning if the record is unreadable, or does not come in time [S8.15]', async () => {
  const doubting = (cause: string) => ({
    kind: 'met',
    doubt: expect.stringContaining(`not known whether this run scaled it up: ${cause}`),
  });
  expect(await review(finds({ ok: false, message: 'it is forged' }))).toEqual(doubting('it is forged'));
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const silent = review(() => new Promise(() => undefined));
  await vi.advanceTimersByTimeAsync(10_000);
  expect(await silent).toEqual(doubting('timed out'));
});
