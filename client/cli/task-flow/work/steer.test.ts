import { afterEach, expect, it, vi } from 'vitest';
import { awaitRescueResult } from './steer.js';

afterEach(() => void vi.useRealTimers());

it.each([
  ['reset', undefined, 'has been withdrawn', [{ resourceVersion: '7' }]],
  ['cancel', undefined, 'has not been processed yet', []],
  ['reset', { status: 'Successful' }, 'Successful', []],
] as const)(
  '[F6.7] a %s whose status is %j at the timeout ends with "%s"',
  async (verb, status, text, expected) => {
    const deletions: unknown[] = [];
    const kube = {
      get() {
        vi.setSystemTime(Date.now() + 120_000);
        return Promise.resolve({ metadata: { resourceVersion: '7' }, status });
      },
      delete: (_key: unknown, options: unknown) => Promise.resolve(deletions.push(options)),
    };
    const key = { apiVersion: 'example.com/v1', kind: 'CacheRescue', name: 'r' };
    expect(await awaitRescueResult(kube as never, key, verb).then(JSON.stringify, String)).toContain(text);
    expect(deletions).toEqual(expected);
  },
);
