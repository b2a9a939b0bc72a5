import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import type { KubeClient } from '../../../kube/client.js';
import { KubeError } from '../../../kube/error.js';
import { createPolicyCache, withPolicyGuard } from './policies.js';
import { policyFor } from '../../../api/plan/policy.js';

beforeEach(() => {
  vi.useFakeTimers();
});
afterEach(() => {
  vi.useRealTimers();
});

const unreachable = new KubeError('down', { code: 0, reason: 'Unreachable' });
const role = { apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'Role', metadata: { name: 'r' } };

it('caches policies for five seconds, or until they are invalidated', async () => {
  const list = vi.fn().mockResolvedValue({ items: [] });
  const policies = createPolicyCache({ list } as unknown as KubeClient);
  await Promise.all([policies.forNamespace('a'), policies.forNamespace('b')]);
  await policies.forNamespace('a');
  expect(list).toHaveBeenCalledTimes(1);
  vi.advanceTimersByTime(5001);
  await policies.forNamespace('a');
  expect(list).toHaveBeenCalledTimes(2);
  policies.invalidate();
  list.mockResolvedValue({ items: [{ spec: { allow: ['RBAC'] } }] });
  expect((await policies.forNamespace('a')).refuseObject(role)).toBeUndefined();
});

it('uses cached policies while the API server is unavailable, and fails if there are none', async () => {
  const list = vi.fn().mockRejectedValue(unreachable);
  const policies = createPolicyCache({ list } as unknown as KubeClient);
  await expect(policies.forNamespace('a')).rejects.toBe(unreachable);
  list.mockResolvedValueOnce({ items: [{ spec: { hosts: [] } }] });
  await policies.forNamespace('a');
  vi.advanceTimersByTime(5001);
  expect((await policies.forNamespace('a')).refuseHost('x', 443)).toContain('not among the hosts');
  policies.invalidate();
  const forbidden = new KubeError('no', { code: 403, reason: 'Forbidden' });
  list.mockRejectedValueOnce(forbidden);
  await expect(policies.forNamespace('a')).rejects.toBe(forbidden);
});

it('waits only briefly for a silent API server if it has policies to fall back on', async () => {
  const list = vi.fn().mockResolvedValue({ items: [] });
  const policies = createPolicyCache({ list } as unknown as KubeClient);
  await policies.forNamespace('a');
  policies.invalidate();
  await policies.forNamespace('a');
  expect(list.mock.calls).toEqual([
    [expect.anything(), undefined],
    [expect.anything(), { timeoutMs: 3000 }],
  ]);
});

it('applies no policies if the DRPolicy CRD is not installed', async () => {
  const list = vi.fn().mockRejectedValue(new KubeError('?', { code: 404, reason: 'KindNotFound' }));
  const policy = await createPolicyCache({ list } as unknown as KubeClient).forNamespace('a');
  expect(policy.refuseHost('x', 443)).toBeUndefined();
  expect(policy.refuseObject(role)).toContain('refused as RBAC');
});

it('guards every kind of write, but no reads', async () => {
  const sent = vi.fn().mockResolvedValue(undefined);
  const kube = withPolicyGuard(
    {
      create: sent,
      replace: sent,
      patch: sent,
      delete: sent,
      get: sent,
      as: () => kube,
    } as unknown as KubeClient,
    policyFor('a', []),
  );
  const key = { ...role, name: 'r' };
  for (const write of [
    () => kube.create(role),
    () => kube.replace(role),
    () => kube.patch(key, {}, { kind: 'merge' }),
    () => kube.patch(key, [], { kind: 'json' }),
    () => kube.delete(key),
    () => kube.as({ user: 'x' }).create(role),
  ]) {
    await expect(write()).rejects.toMatchObject({ reason: 'PolicyRefused' });
  }
  const deployment = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'd' };
  const patch = { spec: { template: { spec: { hostNetwork: true } } } };
  await expect(kube.patch(deployment, patch, { kind: 'merge' })).rejects.toMatchObject({
    reason: 'PolicyRefused',
  });
  expect(sent).not.toHaveBeenCalled();
  await kube.get(key);
  await kube.patch(deployment, { spec: { replicas: 2 } }, { kind: 'merge' });
  expect(sent).toHaveBeenCalledTimes(2);
});
