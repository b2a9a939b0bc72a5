import { expect, it } from 'vitest';
import { awaitsCluster } from './evacuation.js';
import type { DRPlacementControl } from './types.js';

it('selects the cleanup of a detached cluster, whose wait names no cluster [P28.4]', () => {
  const plan = {
    uid: '',
    startedAt: '',
    fence: 1,
    plan: 2,
    generation: 2,
    dryRun: false,
    action: 'Failover',
    sequence: 'failover',
    home: 'east',
    target: 'west',
    clusters: ['east', 'west'],
    before: { phase: '' },
    decision: { current: 'east', retained: [] },
  };
  const waitingAt = (step: string) =>
    ({
      metadata: {
        annotations: {
          'dr.bkbcs.tencent.com/plan': JSON.stringify(plan),
          'dr.bkbcs.tencent.com/waits': JSON.stringify([{ reason: 'Rejected', step, subjects: [] }]),
          'drplacementcontrol.ramendr.openshift.io/last-app-deployment-cluster': 'west',
        },
      },
    }) as unknown as DRPlacementControl;
  expect(['east', 'west', 'north'].filter((cluster) => awaitsCluster(waitingAt('F8'), cluster))).toEqual([
    'east',
  ]);
  expect(awaitsCluster(waitingAt('F7'), 'east')).toBe(false);
  const status = { conditions: [{ type: 'Available', status: 'True' }] };
  expect(awaitsCluster({ ...waitingAt('F7'), status } as DRPlacementControl, 'east')).toBe(true);
});
