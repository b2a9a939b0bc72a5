import { expect, it } from 'vitest';
import { ANNOTATIONS, LABELS } from '../../../../api/core/group.js';
import { releaseDrillClaim } from './drill-claim.js';

const object = (kind, metadata = {}) => ({
  apiVersion: 'v1',
  kind,
  metadata: { namespace: 'ns', name: 'a', uid: kind, ...metadata },
});

it.each([
  ["another nested drill's workload", 'drill', 'drill', 'Always', ['Owner']],
  ['a workload that a drill only changed', undefined, 'drill', 'Always', []],
  ["a drill's workload that another run has written", 'drill', 'other', 'Always', []],
  ["a drill's workload that another drill has written", 'second', 'drill', 'Always', ['Owner']],
  ["a drill's rollback Job", undefined, 'drill', 'Never', ['Pod']],
  ["the run's own workload", undefined, 'real', 'Always', ['Pod']],
  ["the run's own Job", undefined, 'real', 'Never', [], 'used'],
  ['the Job of another nested run', undefined, 'other', 'Never', [], 'used'],
  ['a workload that a real run may have taken over between two drills', 'old', 'drill', 'Always', []],
  ['the Job of an earlier run', undefined, 'old', 'Never', []],
])(
  'a claim that is mounted by %s [O4.10]',
  async (_, creator, writer, restartPolicy, expected, result = 'released') => {
    const owner = object('Owner', {
      creationTimestamp: [creator, writer].includes('old') ? '2025' : '2026',
      labels: { [LABELS.execution]: writer },
      annotations: { [ANNOTATIONS.createdByDrill]: creator, [ANNOTATIONS.writtenByDrill]: 'drill' },
    });
    const pod = {
      ...object('Pod', { ownerReferences: [{ uid: 'Owner', controller: true }] }),
      status: { phase: restartPolicy === 'Never' ? 'Succeeded' : 'Running' },
      spec: { nodeName: 'n', restartPolicy, volumes: [{ persistentVolumeClaim: { claimName: 'a' } }] },
    };
    const deleted = [];
    const kube = {
      list: () => Promise.resolve({ items: [pod] }),
      get: () => Promise.resolve(owner),
      delete: ({ kind }) => Promise.resolve(deleted.push(kind)),
    };
    const { kind } = await releaseDrillClaim(object('PersistentVolumeClaim', { creationTimestamp: '2026' }), {
      kube,
      beforeEffect: () => undefined,
      task: { direction: 'forward', run: { uid: 'real', drills: ['first'] } },
    });
    expect(deleted).toEqual(['PersistentVolumeClaim', ...expected]);
    expect(kind).toBe(result);
  },
);
