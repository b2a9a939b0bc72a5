import { describe, expect, it } from 'vitest';
import { RAMEN_ANNOTATIONS } from '../../../api/placement/names.js';
import { describeSituation } from '../../../api/placement/situation.js';
import type { DRPlacementControl, DrpcStatus } from '../../../api/placement/types.js';
import { listSituationFacts } from './situation.js';

const onEast = (status: DrpcStatus) =>
  ({
    metadata: { name: 'shop', annotations: { [RAMEN_ANNOTATIONS.lastCluster]: 'east' } },
    status,
  }) as DRPlacementControl;
const fieldsOf = (status: DrpcStatus, isMetro = false) =>
  Object.fromEntries(listSituationFacts(onEast(status), isMetro).map(({ label, value }) => [label, value]));

describe('with the primary cluster down [P10.7]', () => {
  const idle: DrpcStatus = {
    phase: 'Deployed',
    lastGroupSyncTime: '2026-01-01T09:59:00Z',
    conditions: [
      {
        type: 'Protected',
        status: 'Unknown',
        reason: 'Unknown',
        message: 'east is unavailable',
        lastTransitionTime: '2026-01-01T10:00:00Z',
      },
    ],
  };

  it('an idle application shows since when, and what a failover loses', () => {
    expect(fieldsOf(idle)).toEqual({
      Now: 'The application is placed on east, which does not respond',
      'Down since': '2026-01-01T10:00:00Z',
      'At risk': 'A failover loses the writes after 2026-01-01T09:59:00Z',
    });
  });

  it('a Metro application is not said to lose writes', () => {
    expect(fieldsOf(idle, true)).not.toHaveProperty('At risk');
    const plan = {
      sequence: 'failover',
      home: 'east',
      target: 'west',
      clusters: ['east', 'west'],
      before: {},
    };
    const running = { plan, step: 'F3' } as never;
    expect(describeSituation({ running, unresponsive: [], isMetro: true }).risk).toBeUndefined();
    expect(describeSituation({ running, unresponsive: [] }).risk).toContain('lost');
  });

  it('an application that is being deleted is not said to run', () => {
    const message = 'last seen: no answer. The application is placed on east, which does not respond';
    const conditions = [{ type: 'Progressing', status: 'True' as const, reason: 'X2', message }];
    expect(fieldsOf({ phase: 'Deleting', conditions })).toMatchObject({
      Now: expect.stringContaining('does not respond'),
      'At risk': expect.stringContaining('can no longer fail over'),
    });
  });
});
