import { describe, expect, it } from 'vitest';
import type { ManagedCluster, ManagedClusterView, RamenCondition } from '../../../api/placement/types.js';
import { toClusterAnswer } from './cluster-answer.js';

const AVAILABLE: ManagedCluster = {
  metadata: { name: 'east' },
  status: {
    conditions: [{ type: 'ManagedClusterConditionAvailable', status: 'True', reason: 'Lease' }],
  },
};
const UNAVAILABLE: ManagedCluster = {
  metadata: { name: 'east' },
  status: {
    conditions: [{ type: 'ManagedClusterConditionAvailable', status: 'Unknown', reason: 'Lease' }],
  },
};
const VRG = {
  metadata: { name: 'app', uid: 'u', generation: 3, annotations: { 'dr.bkbcs.tencent.com/token': '1.2.3' } },
  spec: { pvcSelector: {}, replicationState: 'primary', s3Profiles: [] },
  status: { state: 'Primary', observedGeneration: 3 },
};
const FETCHED: RamenCondition = { type: 'Processing', status: 'True', reason: 'GetResourceProcessing' };
const failed = (message: string): RamenCondition => ({
  type: 'Processing',
  status: 'False',
  reason: 'GetResourceFailed',
  message,
});
const view = (conditions?: RamenCondition[], result?: unknown): ManagedClusterView => ({
  metadata: { name: 'v' },
  spec: { scope: {} },
  status: { ...(conditions && { conditions }), ...(result !== undefined && { result }) },
});
const READ = { isNew: false, isAsync: true };

describe("reading a cluster's view", () => {
  it('returns Found for a result, which is fresh only if the view is new or has the awaited token [P3.3] [P3.4]', () => {
    const clusterView = view([FETCHED], VRG);
    expect(toClusterAnswer(AVAILABLE, clusterView, READ)).toMatchObject({ kind: 'Found', fresh: false });
    expect(toClusterAnswer(AVAILABLE, clusterView, { ...READ, isNew: true })).toMatchObject({ fresh: true });
    expect(toClusterAnswer(AVAILABLE, clusterView, { ...READ, awaited: '1.2.3' })).toMatchObject({
      fresh: true,
    });
    expect(toClusterAnswer(AVAILABLE, clusterView, { ...READ, awaited: '1.2.4' })).toMatchObject({
      fresh: false,
    });
    // A higher token proves that the awaited write was applied earlier.
    expect(toClusterAnswer(AVAILABLE, clusterView, { ...READ, awaited: '1.2.2' })).toMatchObject({
      fresh: true,
    });
  });

  it.each([
    'volumereplicationgroups.ramendr.openshift.io "app" not found',
    'the server could not find the requested resource',
  ])('returns Absent for the message %j, ignoring any stale result [P3.3]', (message) => {
    const answer = toClusterAnswer(AVAILABLE, view([failed(message)], VRG), { ...READ, isNew: true });
    expect(answer).toEqual({ kind: 'Absent', fresh: true });
  });

  it.each<[string, ManagedCluster | undefined, ManagedClusterView | undefined, string]>([
    ['no ManagedCluster', undefined, view([FETCHED], VRG), 'NoManagedCluster'],
    ['an unavailable cluster', UNAVAILABLE, view([FETCHED], VRG), 'NotAvailable'],
    [
      'an unavailable cluster that reports not found',
      UNAVAILABLE,
      view([failed('not found')]),
      'NotAvailable',
    ],
    ['no view', AVAILABLE, undefined, 'NoAnswer'],
    ['no condition', AVAILABLE, view([], VRG), 'NoAnswer'],
    ['two conditions', AVAILABLE, view([FETCHED, failed('x not found')], VRG), 'Malformed'],
    ['another condition', AVAILABLE, view([{ ...FETCHED, type: 'Other' }], VRG), 'Malformed'],
    [
      'another reason',
      AVAILABLE,
      view([{ ...failed('x not found'), reason: 'GetResourceTypeInvalid' }]),
      'Failed',
    ],
    ['another failure', AVAILABLE, view([failed('not found: connection refused')]), 'Failed'],
    ['a result that is not a VRG', AVAILABLE, view([FETCHED], { metadata: {} }), 'Malformed'],
    ['no result', AVAILABLE, view([FETCHED]), 'Malformed'],
    ['status Unknown', AVAILABLE, view([{ ...FETCHED, status: 'Unknown' }], VRG), 'Malformed'],
  ])('returns Unknown, never Absent, for %s [P3.3] [#830] [#254]', (_, cluster, clusterView, reason) => {
    expect(toClusterAnswer(cluster, clusterView, { ...READ, isNew: true })).toMatchObject({
      kind: 'Unknown',
      reason,
    });
  });

  it('returns Unknown with the last known state for an unavailable cluster [P3.4]', () => {
    const answer = toClusterAnswer(UNAVAILABLE, view([FETCHED], VRG), READ);
    expect(answer).toMatchObject({ kind: 'Unknown', last: { state: 'Primary' } });
  });
});
