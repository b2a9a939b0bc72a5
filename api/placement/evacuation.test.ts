import { expect, it } from 'vitest';
import { cleanupProgressOf, planEvacuation, type Evacuation } from './evacuation.js';
import { PLACEMENT_ANNOTATIONS, RAMEN_ANNOTATIONS } from './names.js';
import type { DRPlacementControl } from './types.js';

const DEPLOYED = {
  uid: 'u',
  fence: 1,
  plan: 1,
  generation: 1,
  action: 'Deploy',
  sequence: 'deploy',
  home: 'east',
  target: 'east',
  clusters: ['east', 'west'],
  dryRun: false,
  decision: { current: null, retained: [] },
  before: { phase: '' },
  startedAt: '',
  done: 'Completed',
};
const failover = (failoverCluster: string, dryRun = false) => ({
  action: 'Failover',
  failoverCluster,
  dryRun,
});

function decide({
  on = 'east',
  spec = {},
  plan = {},
  peer = 'True',
  progressing = 'Idle',
  evacuation = {} as Partial<Evacuation>,
}) {
  const annotations: Record<string, string> = {
    [RAMEN_ANNOTATIONS.lastCluster]: on,
    [PLACEMENT_ANNOTATIONS.plan]: JSON.stringify({ ...DEPLOYED, ...plan }),
  };
  const conditions = [
    { type: 'PeerReady', status: peer, message: 'Cleaning' },
    { type: 'Progressing', reason: progressing },
  ];
  const control = {
    metadata: { annotations },
    spec: { preferredCluster: 'east', ...spec },
    status: { conditions },
  } as DRPlacementControl;
  const [entry] = planEvacuation([control], {
    from: 'east',
    action: 'Failover',
    unavailable: ['east'],
    ...evacuation,
  });
  if (entry?.kind !== 'move') return entry?.message ?? 'not selected';
  return `${entry.isRequested ? 'follow' : 'request'} ${entry.move.action} to ${entry.move.cluster}`;
}

it.each<[string, Parameters<typeof decide>[0]]>([
  ['request Failover to west', {}],
  [
    'request Failover to west',
    { spec: { action: 'Relocate' }, plan: { sequence: 'relocate', done: undefined }, peer: 'False' },
  ],
  ['request Failover to west', { spec: failover('east') }],
  ['follow Failover to west', { spec: failover('west'), peer: 'False' }],
  [
    'follow Failover to west',
    { on: 'west', spec: failover('west'), plan: { target: 'west', done: undefined } },
  ],
  ['not selected', { on: 'west', spec: failover('west'), plan: { target: 'west' } }],
  ['not selected', { on: 'west' }],
  [
    'it is in the middle of Failover to east',
    { on: 'west', spec: failover('east'), evacuation: { unavailable: [] } },
  ],
  ['request Failover to west', { on: 'west', spec: { action: 'Relocate' } }],
  [
    'request Failover to west',
    {
      on: 'west',
      spec: { action: 'Relocate', preferredCluster: 'west' },
      plan: { target: 'west', done: undefined },
    },
  ],
  [
    'it is in the middle of Relocate to west',
    { spec: { action: 'Relocate', preferredCluster: 'west' }, evacuation: { unavailable: [] } },
  ],
  ['request Failover to west', { spec: { action: 'Relocate', preferredCluster: 'west' } }],
  [
    'it is in the middle of a test failover; end the test, or keep its copy with "drover placement promote"',
    { spec: failover('west', true) },
  ],
  ['it is paused for your decision', { progressing: 'Paused' }],
  ['its peer west is not ready: Cleaning', { peer: 'False' }],
  ['its peer west is unavailable', { evacuation: { unavailable: ['west'] } }],
  ['east is unavailable, so only a failover can leave it', { evacuation: { action: 'Relocate' } }],
  ['Drover has not deployed or adopted it yet', { plan: { clusters: [] } }],
])('evacuates east: %s, for %j [P28.1]', (expected, application) => {
  expect(decide(application)).toBe(expected);
});

it.each([
  ['Idle', undefined, 'available'],
  ['F9', undefined, 'restoring'],
  ['Idle', '2026-01-01T00:00:00Z', 'restoring'],
])('counts an abandoned cleanup at %s, deleted at %s, as %s [P28.4]', (reason, deletionTimestamp, stage) => {
  const status = { progression: 'Cleaning Up', conditions: [{ type: 'Progressing', reason }] };
  expect(
    cleanupProgressOf({ metadata: { deletionTimestamp }, spec: {}, status } as DRPlacementControl),
  ).toEqual({ stage });
});
