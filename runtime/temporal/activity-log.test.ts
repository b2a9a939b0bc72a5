import { expect, it } from 'vitest';
import { createActivityLogInterceptor } from './activity-log.js';

it('adds the subject of an activity to its log attributes once the input is known', async () => {
  const about = (input: unknown): Record<string, string> =>
    typeof input === 'string' ? { plan: input } : {};
  const interceptors = createActivityLogInterceptor(about)({} as never);
  const attributes = (): unknown =>
    interceptors.outbound?.getLogAttributes?.({ activityId: '1' }, (given) => given);
  expect(attributes()).toEqual({ activityId: '1' });
  const result = await interceptors.inbound?.execute?.({ args: ['p'], headers: {} }, () =>
    Promise.resolve('done'),
  );
  expect(result).toBe('done');
  expect(attributes()).toEqual({ activityId: '1', plan: 'p' });
});
