import { describe, expect, it, vi } from 'vitest';
import { KubeError } from './error.js';
import { toConflictIfStale } from './stale-patch.js';

const change = { op: 'remove', path: '/status/stageStatuses/0/message' };
const pinned = [{ op: 'replace', path: '/metadata/resourceVersion', value: '7' }, change];
const rejection = new KubeError('the server rejected our request', { code: 422, reason: 'Invalid' });

const readerAt = (resourceVersion: string) =>
  vi.fn(() =>
    Promise.resolve({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'shop', resourceVersion } }),
  );

describe('toConflictIfStale', () => {
  it('returns a Conflict that keeps the rejection if the object has changed', async () => {
    expect(await toConflictIfStale(rejection, pinned, readerAt('8'))).toMatchObject({
      code: 409,
      reason: 'Conflict',
      message: '"shop" has been modified since it was read (the server rejected our request)',
      cause: rejection,
    });
  });

  it('returns the rejection if the object has not changed', async () => {
    expect(await toConflictIfStale(rejection, pinned, readerAt('7'))).toBe(rejection);
  });

  it('fails with the error of the read if it cannot tell', async () => {
    const outage = new KubeError('etcd is unavailable', { code: 503, reason: 'ServiceUnavailable' });
    await expect(toConflictIfStale(rejection, pinned, () => Promise.reject(outage))).rejects.toBe(outage);
  });

  const details = { causes: [{ field: 'status.phase', message: 'Unsupported value: "Over"' }] };

  it.each([
    ['a failed validation', new KubeError('invalid', { code: 422, reason: 'Invalid', details }), pinned],
    ['another status code', new KubeError('forbidden', { code: 403, reason: 'Forbidden' }), pinned],
    ['a JSON patch without a version', rejection, [change]],
    ['a merge patch', rejection, { metadata: { resourceVersion: '7' } }],
  ])('returns the error without a read for %s', async (_case, error, patch) => {
    const read = readerAt('8');
    expect(await toConflictIfStale(error, patch, read)).toBe(error);
    expect(read).not.toHaveBeenCalled();
  });
});
