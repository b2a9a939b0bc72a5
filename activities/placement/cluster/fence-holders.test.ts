import { expect, it } from 'vitest';
import { PLACEMENT_ANNOTATIONS } from '../../../api/placement/names.js';
import { SAMPLE_PLACEMENT_PLAN } from '../../../api/testing/sample-objects.js';
import { findFenceHolder, recordFenceHolders } from './fence-holders.js';
import { DR_CLUSTER_ANNOTATION } from './work.js';

/** The application vm has failed over from east, whose decision is gone already. */
function setUp({ interval = '', state = 'Primary', done = undefined as string | undefined } = {}) {
  const plan = { ...SAMPLE_PLACEMENT_PLAN, action: 'Failover', home: 'east', target: 'west', done };
  const control = {
    metadata: {
      namespace: 'ops',
      name: 'vm',
      uid: 'u',
      annotations: { [PLACEMENT_ANNOTATIONS.plan]: JSON.stringify(plan) },
    },
    spec: { drPolicyRef: { name: 'policy' }, placementRef: { name: 'vm' } },
  };
  const controls = [control];
  const annotations: Record<string, string | null> = { [DR_CLUSTER_ANNOTATION]: 'east' };
  const fence = {
    metadata: { namespace: 'west', name: 'fence', annotations },
    spec: { workload: { manifests: [{ kind: 'NetworkFence', metadata: { name: 'fence' } }] } },
  };
  const result = {
    metadata: { name: 'vm', generation: 2 },
    spec: { replicationState: 'secondary' },
    status: { state, observedGeneration: 2 },
  };
  const hub = {
    list: ({ kind }) => Promise.resolve(kind === 'ManifestWork' ? [fence] : controls),
    policy: () => Promise.resolve({ spec: { schedulingInterval: interval } }),
    decisions: () =>
      Promise.resolve([{ metadata: {}, status: { decisions: [{ clusterName: 'west', reason: '' }] } }]),
    view: () => Promise.resolve({ status: { result } }),
    work: () => Promise.resolve(undefined),
    drCluster: () => Promise.resolve(undefined),
    kube: {
      patch(_: unknown, { metadata }: typeof fence) {
        for (const [key, value] of Object.entries(metadata.annotations))
          if (value === null) delete annotations[key];
          else annotations[key] = value;
      },
    },
  } as never;
  return {
    controls,
    record: () => recordFenceHolders(hub, 'east'),
    complete: () =>
      (control.metadata.annotations[PLACEMENT_ANNOTATIONS.plan] = JSON.stringify({
        ...plan,
        done: 'Completed',
      })),
    find: (stopped = '') =>
      findFenceHolder(
        hub,
        {
          metadata: {
            name: 'east',
            generation: 3,
            annotations: { [PLACEMENT_ANNOTATIONS.workloadsStopped]: stopped },
          },
        } as never,
        controls as never,
      ),
  };
}

it.each([
  ['a workload that has not stopped', {}, 'DRPlacementControl ops/vm'],
  ['an abandoned cleanup', { done: 'Abandoned' }, 'DRPlacementControl ops/vm'],
  ['a Secondary', { state: 'Secondary' }, undefined],
  ['a Regional application', { interval: '5m' }, undefined],
])('finds the holder of a fence for %s [P23.5]', async (_, options, holder) => {
  expect(await setUp(options).find()).toBe(holder);
});

it('keeps the fence after a deletion, until a user names the current generation [P23.5]', async () => {
  const { controls, record, find } = setUp({ done: 'Abandoned' });
  await record();
  controls.pop();
  expect(await find('2')).toBe('the workload of the deleted DRPlacementControl ops/vm');
  expect(await find('3')).toBeUndefined();
});

it('forgets an application that is deleted after its cleanup [P23.5]', async () => {
  const { controls, record, complete, find } = setUp();
  await record();
  complete();
  await record();
  controls.pop();
  expect(await find()).toBeUndefined();
});
