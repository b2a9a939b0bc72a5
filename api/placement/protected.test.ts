import { describe, expect, it } from 'vitest';
import { evaluateVrgProtection } from './protected.js';
import type { RamenCondition, VolumeReplicationGroup } from './types.js';

const condition = (type: string, more: Partial<RamenCondition> = {}): RamenCondition => ({
  type,
  status: 'True',
  reason: 'Ready',
  message: '',
  observedGeneration: 2,
  ...more,
});
const GOOD = ['ClusterDataReady', 'DataReady', 'NoClusterDataConflict', 'ClusterDataProtected'];

function vrg(
  changed: Record<string, Partial<RamenCondition> | null> = {},
  status: Partial<VolumeReplicationGroup['status']> = {},
): VolumeReplicationGroup {
  const types = [...new Set([...GOOD, ...Object.keys(changed)])];
  return {
    metadata: { name: 'app', namespace: 'shop', generation: 2 },
    spec: { pvcSelector: {}, replicationState: 'primary', s3Profiles: [] },
    status: {
      state: 'Primary',
      observedGeneration: 2,
      protectedPVCs: [{ name: 'data' }],
      lastGroupSyncTime: '2026-01-01T00:00:00Z',
      conditions: types.flatMap((type) => (changed[type] === null ? [] : [condition(type, changed[type])])),
      ...status,
    },
  };
}
const REGIONAL = { isAsync: true };

describe('the Protected condition', () => {
  it('is true for a primary that passes every check [P10.5]', () => {
    expect(evaluateVrgProtection(vrg(), REGIONAL)).toMatchObject({ ok: true, reason: 'Protected' });
  });

  it("reports the first failing check, in Ramen's order [P10.5]", () => {
    const bad = { status: 'False', reason: 'Progressing', message: 'not yet' } as const;
    const order = ['ClusterDataReady', 'DataReady', 'DestinationInfoAvailable', 'NoClusterDataConflict'];
    for (const [index, type] of order.entries()) {
      const broken = Object.fromEntries(order.slice(index).map((each) => [each, bad]));
      expect(evaluateVrgProtection(vrg(broken), REGIONAL).message).toBe(`${type}: not yet`);
    }
    expect(evaluateVrgProtection(vrg({ ClusterDataProtected: bad }), REGIONAL).message).toBe(
      'ClusterDataProtected: not yet',
    );
  });

  it.each([
    ['Unknown', 'Initializing', 1, true],
    ['False', 'HookFailed', 1, true],
    ['False', 'Progressing', 2, true],
    ['False', 'HookFailed', 2, false],
  ] as const)(
    'with HooksReady=%s, reason %s, at generation %i is %s [P18.1]',
    (status, reason, observedGeneration, ok) => {
      const protection = evaluateVrgProtection(
        vrg({ HooksReady: { status, reason, observedGeneration } }),
        REGIONAL,
      );
      expect(protection).toMatchObject({ ok, reason: ok ? 'Protected' : 'Error' });
    },
  );

  it.each([true, false])('is false without claims, and names pvcSelector (async: %s) [P18.2]', (isAsync) => {
    const empty = vrg({ DataReady: { reason: 'Unused' } }, { protectedPVCs: undefined });
    expect(evaluateVrgProtection(empty, { isAsync })).toMatchObject({
      ok: false,
      message: 'spec.pvcSelector selects no PersistentVolumeClaim in namespace shop',
    });
  });

  it('does not trust a condition from an older generation [P10.5]', () => {
    expect(evaluateVrgProtection(vrg({ DataReady: { observedGeneration: 1 } }), REGIONAL)).toEqual({
      ok: false,
      reason: 'Progressing',
      message: 'DataReady is for generation 1',
    });
  });

  it('distinguishes an error from work in progress [P10.5]', () => {
    const fault = { ClusterDataProtected: { status: 'False', reason: 'UploadError' } } as const;
    expect(evaluateVrgProtection(vrg(fault), REGIONAL)).toMatchObject({ ok: false, reason: 'Error' });
  });

  it('requires a volume sync only for asynchronous replication [P10.5]', () => {
    const never = vrg({}, { lastGroupSyncTime: undefined });
    expect(evaluateVrgProtection(never, REGIONAL).ok).toBe(false);
    expect(evaluateVrgProtection(never, { isAsync: false }).ok).toBe(true);
  });

  it('is false until the VRG has a status and reaches its desired state [P10.5]', () => {
    expect(evaluateVrgProtection(vrg({}, { observedGeneration: 1 }), REGIONAL).ok).toBe(false);
    expect(
      evaluateVrgProtection(vrg({ DataProtected: {} }, { state: 'Unknown' }), REGIONAL).message,
    ).toContain('is Unknown, not Primary');
    const { status: _, ...bare } = vrg();
    expect(evaluateVrgProtection(bare, REGIONAL).ok).toBe(false);
  });
});
