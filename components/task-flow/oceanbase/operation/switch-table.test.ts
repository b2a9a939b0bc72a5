import { expect, test } from 'vitest';
import { nextRevertMove, nextSwitchoverMove } from './switch-table.js';

// Columns: the primary's role, the standby's role, and the side that was sent a statement; then the expected move
// forward, forward when overdue, and backward.
test.each([
  ['PRIMARY', 'STANDBY', 'none', 'demote', 'revert', 'unchanged'],
  ['PRIMARY', 'STANDBY', 'primary', 'demote', 'revert', 'wait'],
  ['PRIMARY', 'silent', 'none', 'wait', 'unchanged', 'unchanged'],
  ['PRIMARY', 'silent', 'primary', 'wait', 'wait', 'wait'],
  ['STANDBY', 'STANDBY', 'none', 'promote', 'revert', 'restore'],
  ['STANDBY', 'STANDBY', 'standby', 'promote', 'promote', 'wait'],
  ['STANDBY', 'silent', 'none', 'wait', 'revert', 'restore'],
  ['STANDBY', 'silent', 'standby', 'wait', 'wait', 'wait'],
  ['STANDBY', 'PRIMARY', 'standby', 'switched', 'switched', 'switched'],
  ['silent', 'PRIMARY', 'none', 'switched', 'switched', 'switched'],
  ['PRIMARY', 'PRIMARY', 'none', 'two primaries', 'two primaries', 'two primaries'],
  ['silent', 'STANDBY', 'primary', 'wait', 'wait', 'wait'],
  ['silent', 'silent', 'none', 'wait', 'wait', 'wait'],
  ['demoting', 'STANDBY', 'primary', 'demote', 'revert', 'demote'],
  ['promoting', 'STANDBY', 'primary', 'wait', 'revert', 'restore'],
  ['STANDBY', 'promoting', 'standby', 'promote', 'promote', 'wait'],
  ['PRIMARY', 'promoting', 'none', 'wait', 'wait', 'wait'],
] as const)(
  '[F8.4] picks the next move for primary %s and standby %s, with a statement sent to %s',
  (primary, standby, to, ...expected) => {
    const now = {
      primary,
      standby,
      sent: { primary: to === 'primary', standby: to === 'standby' },
      isOverdue: false,
    };
    expect([
      nextSwitchoverMove(now),
      nextSwitchoverMove({ ...now, isOverdue: true }),
      nextRevertMove(now),
    ]).toEqual(expected);
  },
);
