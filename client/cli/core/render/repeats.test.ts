import { expect, it } from 'vitest';
import { withoutRepeats } from './repeats.js';

const CAUSE = 'GET https://db.example returned 503';

it.each([
  [`stage "db" failed: ${CAUSE}`, 'stage "db" failed'],
  [
    `paused: action "ping" failed: ${CAUSE}; retry, skip or abort`,
    'paused: action "ping" failed; retry, skip or abort',
  ],
  [`cannot undo "ping": ${CAUSE}`, 'cannot undo "ping"'],
  [`the run failed (${CAUSE}); revert it`, 'the run failed; revert it'],
  [CAUSE, ''],
  ['nothing is repeated: ', 'nothing is repeated: '],
])('shortens %j to %j', (text, short) => {
  expect(withoutRepeats(text, [CAUSE, 'failed'])).toBe(short);
});
