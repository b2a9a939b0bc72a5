import { expect, test } from 'vitest';
import { MAX_SCN } from '../database/views/tenant.js';
import { describeLag } from './log-source.js';

test('[F7.19] a standby lags if it should follow the log and is more than ten minutes behind', () => {
  const standby = { name: 's', role: 'STANDBY', replaysUntil: MAX_SCN, syncedAt: 0 };
  expect(describeLag(standby, 601_000)).toContain('only up to 1970-01-01T00:00:00');
  expect(describeLag(standby, 599_000)).toBeUndefined();
  expect(describeLag({ ...standby, replaysUntil: 1n }, 601_000)).toBeUndefined();
  expect(describeLag({ ...standby, role: 'PRIMARY' }, 601_000)).toBeUndefined();
});
