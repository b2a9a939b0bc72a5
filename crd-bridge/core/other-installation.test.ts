import { describe, expect, it } from 'vitest';
import { KubeError } from '../../kube/error.js';
import { createOtherInstallationCheck } from './other-installation.js';

const deployment = (namespace: string, creationTimestamp: string, replicas?: number) => ({
  metadata: { namespace, name: 'drover-bridge', creationTimestamp },
  spec: { ...(replicas !== undefined && { replicas }) },
});
const check = (items: unknown[] | Error, namespace = 'here') =>
  createOtherInstallationCheck(
    { namespace },
    {
      list: (() =>
        items instanceof Error ? Promise.reject(items) : Promise.resolve({ items, metadata: {} })) as never,
    },
  )();

describe('a second installation in a cluster', () => {
  it('starts nothing while the first one exists, and the first one continues', async () => {
    const both = [deployment('here', '2026-01-02T00:00:00Z'), deployment('there', '2026-01-01T00:00:00Z')];
    expect(await check(both)).toMatch(
      /Deployment there\/drover-bridge.*one installation serves all namespaces.*uninstall this one/,
    );
    expect(await check(both, 'there')).toBeUndefined();
    expect(await check([deployment('there', '2026-01-01T00:00:00Z')])).toContain('there/drover-bridge');
  });

  it('is not detected if it has no replicas or listing Deployments is forbidden', async () => {
    expect(await check([])).toBeUndefined();
    expect(await check([deployment('there', '2026-01-01T00:00:00Z', 0)])).toBeUndefined();
    expect(await check(new KubeError('no', { code: 403, reason: 'Forbidden' }))).toBeUndefined();
    await expect(check(new KubeError('away', { code: 0, reason: 'Unreachable' }))).rejects.toThrow(
      /cannot check for another Drover.*away/,
    );
  });
});
