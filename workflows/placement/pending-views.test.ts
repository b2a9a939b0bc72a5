import { describe, expect, it } from 'vitest';
import type { PlacementObservation } from './contract/observation.js';
import { trackPendingViews } from './pending-views.js';

function afterUnansweredRead() {
  const clock = { now: 0 };
  const views = trackPendingViews(() => clock.now);
  const read = (pendingViews: Record<string, string>, fresh = ['east', 'west']) =>
    views.note(fresh, { pendingViews } as PlacementObservation);
  views.list(1);
  read({ east: 'e', west: 'w' });
  return { clock, views, read };
}

describe('the views of a fresh read [P3.4]', () => {
  it('are kept until both have answered a fresh read', () => {
    const { views, read } = afterUnansweredRead();
    read({ west: 'w' });
    read({}, []);
    expect(views.list(1)).toEqual({ east: 'e', west: 'w' });
    read({});
    expect(views.list(1)).toEqual({});
  });

  it('prove nothing about a later write or spec', () => {
    const { views } = afterUnansweredRead();
    views.forget('east');
    expect([views.list(1), views.list(2)]).toEqual([{ west: 'w' }, {}]);
  });

  it('expire two minutes after they were last unanswered', () => {
    const { clock, views, read } = afterUnansweredRead();
    clock.now = 121_000;
    read({ west: 'w' });
    expect(views.list(1)).toEqual({ west: 'w' });
  });
});
