import { describe, expect, it } from 'vitest';
import { trackPendingViews } from './pending-views.js';

function afterUnansweredRead() {
  const clock = { now: 0 };
  const views = trackPendingViews(() => clock.now);
  const read = (pendingViews: Record<string, string>) => views.note({ pendingViews });
  views.list(1);
  read({ east: 'e', west: 'w' });
  return { clock, views, read };
}

describe('the views of a fresh read [P3.4]', () => {
  it('are kept for further reads after they have answered', () => {
    const { views, read } = afterUnansweredRead();
    read({ west: 'w' });
    read({});
    expect(views.list(1)).toEqual({ east: 'e', west: 'w' });
  });

  it('prove nothing about a later write or spec', () => {
    const { views } = afterUnansweredRead();
    views.forget();
    expect([views.list(1), afterUnansweredRead().views.list(2)]).toEqual([{}, {}]);
  });

  it('expire two minutes after they were last unanswered', () => {
    const { clock, views, read } = afterUnansweredRead();
    clock.now = 121_000;
    read({ west: 'w' });
    expect(views.list(1)).toEqual({ west: 'w' });
  });
});
