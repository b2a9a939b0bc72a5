import { describe, expect, it } from 'vitest';
import type { DRCluster } from '../../../api/placement/types.js';
import { validateCidrs } from './cidrs.js';
import { buildFencePlan, selectFenceClasses } from './fence-plan.js';
import { summarizeFences, type ObservedFence } from './observe-fence.js';

const cidrs = ['10.0.0.0/16'];
const east: DRCluster = { metadata: { name: 'east' }, spec: { s3ProfileName: 's3', cidrs } };

describe('the fences of a cluster', () => {
  it('are one per class that serves a StorageClass [P23.2]', () => {
    const sc = ['x', 'y'].map((name) => ({ name, provisioner: 'csi', labels: { storageid: 'shared' } }));
    const nfc = [
      { name: 'rbd', provisioner: 'csi', labels: {}, fences: ['other', 'shared'] },
      { name: 'driver', provisioner: 'other', labels: {}, fences: ['shared'] },
      { name: 'storage', provisioner: 'csi', labels: {}, fences: ['other'] },
    ];
    expect(buildFencePlan(east, 'west', selectFenceClasses({ sc, nfc }))).toEqual({
      ok: true,
      fences: [
        {
          name: 'network-fence-rbd-east',
          work: 'east-rbd-west-nf-mw',
          storage: { networkFenceClassName: 'rbd' },
        },
      ],
    });
  });

  it('need the storage annotations only without classes [P23.2]', () => {
    expect(buildFencePlan(east, 'west', [])).toEqual({
      ok: false,
      message: expect.stringContaining('storage-driver'),
    });
    const annotations = {
      'drcluster.ramendr.openshift.io/storage-driver': 'csi',
      'drcluster.ramendr.openshift.io/storage-clusterid': 'id',
    };
    expect(buildFencePlan({ ...east, metadata: { name: 'east', annotations } }, 'west', [])).toEqual({
      ok: true,
      fences: [
        {
          name: 'network-fence-east',
          work: 'east-west-nf-mw',
          storage: { driver: 'csi', parameters: { clusterID: 'id' } },
        },
      ],
    });
  });

  const fence = (name: string, fenceState: string, result?: string): ObservedFence => ({
    work: { metadata: { name, uid: name }, spec: {} },
    peer: 'west',
    name: `network-fence-${name}-east`,
    spec: { fenceState, cidrs },
    ...(result !== undefined && { result }),
  });
  const plan = buildFencePlan(east, 'west', ['a', 'b']);
  const summarize = (...fences: ObservedFence[]) => summarizeFences(fences, { peer: 'west', cidrs, plan });
  const done = fence('a', 'Fenced', 'Succeeded');

  it('have succeeded only if every one has [P23.3]', () => {
    expect(summarize(done, fence('b', 'Fenced', 'Succeeded'))).toMatchObject({
      state: 'Fenced',
      result: 'Succeeded',
    });
    expect(summarize(done, fence('b', 'Fenced', 'Failed'))).toMatchObject({
      result: 'Failed',
      message: 'NetworkFence network-fence-b-east on west: Failed',
    });
    expect(summarize(done, fence('b', 'Fenced')).result).toBeUndefined();
  });

  it.each([
    ['is missing', []],
    ['is Unfenced', [fence('b', 'Unfenced', 'Succeeded')]],
    ['lacks a CIDR', [{ ...fence('b', 'Fenced', 'Succeeded'), spec: { fenceState: 'Fenced', cidrs: [] } }]],
  ])('are incomplete if one %s [P23.3]', (_, others) => {
    const summary = summarize(done, ...others);
    expect(summary).toMatchObject({ state: 'Fenced', isIncomplete: true });
    expect(summary.result).toBeUndefined();
  });

  it('are all unfenced, including those of classes that are gone [P23.3]', () => {
    const open = fence('a', 'Unfenced', 'Succeeded');
    expect(summarize(open, fence('gone', 'Fenced', 'Succeeded')).state).toBe('Fenced');
    expect(summarize(open, fence('gone', 'Unfenced')).result).toBeUndefined();
    expect(summarize(open, fence('gone', 'Unfenced', 'Succeeded'))).toMatchObject({
      state: 'Unfenced',
      result: 'Succeeded',
      uid: 'a',
      otherUids: ['gone'],
    });
  });
});

describe('spec.cidrs', () => {
  it.each([
    '10.0.0.1',
    '10.0.0.0/33',
    '10.0.0/8',
    '10.0.0.0/',
    ' 10.0.0.0/8',
    '::1/129',
    'fe80::1%eth0/64',
    '',
  ])('is malformed with %j [P23.4]', (cidr) => {
    expect(validateCidrs([...cidrs, cidr], [])).toMatchObject({
      ok: false,
      reason: 'InvalidCIDRsFormat',
      message: expect.stringContaining(`: ${JSON.stringify(cidr)};`),
    });
  });

  it('must cover every reported client, unless it is empty [P23.4]', () => {
    const own = [...cidrs, 'fd00::/64'];
    expect(validateCidrs(own, ['10.0.3.4/32', '10.0.0.0/16', 'fd00::7/128']).ok).toBe(true);
    for (const detected of ['10.1.0.1/32', '10.0.0.0/8', 'fd01::7/128'])
      expect(validateCidrs(own, [detected])).toMatchObject({
        ok: false,
        message: expect.stringContaining(detected),
      });
    expect(validateCidrs([], ['10.1.0.1/32']).ok).toBe(true);
  });
});
