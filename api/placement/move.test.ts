import { expect, it } from 'vitest';
import { moveStateOf, type PlacementMove } from './move.js';
import { RAMEN_ANNOTATIONS } from './names.js';
import type { DRPlacementControl } from './types.js';

const TO_WEST: PlacementMove = { action: 'Failover', cluster: 'west', dryRun: false };

/** By default, the DRPlacementControl is at generation 2, has failed over to west and is cleaning up. */
const control = ({
  asked = 'west',
  home = 'west',
  observed = 2,
  proven = 2,
  phase = 'FailedOver',
  progression = 'Cleaning Up',
  available = 'FailedOver',
  step = 'F8',
  message = '',
}): DRPlacementControl => ({
  metadata: { name: 'shop', generation: 2, annotations: { [RAMEN_ANNOTATIONS.lastCluster]: home } },
  spec: { placementRef: {}, drPolicyRef: {}, pvcSelector: {}, action: 'Failover', failoverCluster: asked },
  status: {
    observedGeneration: observed,
    phase,
    progression,
    conditions: [
      { type: 'Available', status: 'True', reason: available, message, observedGeneration: proven },
      { type: 'Progressing', status: 'True', reason: step, message },
    ],
  },
});

it.each([
  [{}, 'done', 'moving'],
  [{ progression: 'Completed', step: 'Idle' }, 'done', 'done'],
  [{ progression: 'Completed', step: 'Idle', observed: 1 }, 'moving', 'moving'],
  [{ progression: 'WaitForReadiness' }, 'moving', 'moving'],
  [{ phase: 'Deleting' }, 'moving', 'moving'],
  [{ proven: 1 }, 'moving', 'moving'],
  [{ home: 'east' }, 'moving', 'moving'],
  [{ available: 'ValidationFailed', observed: 1 }, 'moving', 'moving'],
  [{ available: 'ValidationFailed' }, 'Refused', 'Refused'],
  [{ message: `R4; the newest spec is refused: why` }, 'Refused', 'Refused'],
  [{ step: 'Paused' }, 'WaitForUser', 'WaitForUser'],
  [{ asked: 'east' }, 'Superseded', 'Superseded'],
])('a move with %j is %s until Available, and %s until Completed [P15.2]', (given, ...wanted) => {
  const states = (['Available', 'Completed'] as const).map((until) =>
    moveStateOf(control(given), TO_WEST, until),
  );
  expect(states.map((state) => (state.kind === 'failed' ? state.reason : state.kind))).toEqual(wanted);
});
