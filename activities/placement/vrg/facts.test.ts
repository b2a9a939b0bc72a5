import { expect, it } from 'vitest';
import type { VolumeReplicationGroup } from '../../../api/placement/types.js';
import { claimFactsOf, restoreFactsOf } from './facts.js';

const claim = (name: string, ready: object = {}) => ({
  namespace: 'shop',
  name,
  conditions: [{ type: 'DataReady', status: 'True', observedGeneration: 3, ...ready }],
});
const protectedPVCs = [
  claim('data'),
  claim('stale', { observedGeneration: 2 }),
  claim('pending', { status: 'False', message: 'PVC not bound yet' }),
  { ...claim('files'), protectedByVolSync: true },
];
const factsWith = (...s3Profiles: string[]) =>
  claimFactsOf({
    metadata: { generation: 3 },
    spec: { s3Profiles },
    status: { protectedPVCs },
  } as VolumeReplicationGroup);

it('lists the bound claims that a store restores, and marks entries of an earlier generation [P27.1] [P27.2]', () => {
  expect(factsWith('s3-east')).toEqual({
    claims: ['shop/data', 'shop/stale'],
    unreadyClaims: ['shop/stale'],
    staleClaims: ['shop/stale'],
  });
  expect(factsWith('NoS3')).toEqual({});
});

it('keeps the cause of a failed restore, unless it is from an earlier generation', () => {
  const message = `${'failed to restore: '.repeat(20)}conflicting claimKey shop/data`;
  const conditions = [{ type: 'ClusterDataReady', reason: 'Error', observedGeneration: 3, message }];
  const at = (generation: number) =>
    restoreFactsOf({ metadata: { generation }, status: { conditions } } as VolumeReplicationGroup);
  expect(at(3).restoreError).toMatch(/^….*conflicting claimKey shop\/data$/);
  expect(at(4)).toEqual({});
});
