import { describe, expect, it } from 'vitest';
import type { KubeObject } from '../../../../kube/object.js';
import { evaluateReadiness } from './readiness.js';
import type { ReadinessOptions } from './readiness.js';

/** Returns `ready`, or the reason after `waiting: ` or `never: `. */
function evaluate(type: string, fields: object, options: Partial<ReadinessOptions> = {}): string {
  const [apiVersion, kind] = type.split(' ');
  const object = { apiVersion, kind, metadata: { name: 'one', generation: 2 }, ...fields } as KubeObject;
  const result = evaluateReadiness(object, { ignoreGeneration: false, expectsStatus: true, ...options });
  return result.holds ? 'ready' : `${result.isTerminal ? 'never' : 'waiting'}: ${result.why}`;
}

const is = (type: string, status: string, more: object = {}) => ({ type, status, ...more });
const having = (...conditions: unknown[]) => ({ conditions });
const counts = (
  replicas: number,
  updatedReplicas: number,
  readyReplicas: number,
  available = readyReplicas,
) => ({
  observedGeneration: 2,
  replicas,
  updatedReplicas,
  readyReplicas,
  availableReplicas: available,
});
const pods = (desiredNumberScheduled: number, updatedNumberScheduled: number, numberAvailable: number) => ({
  observedGeneration: 2,
  desiredNumberScheduled,
  updatedNumberScheduled,
  numberAvailable,
});
const STALE = 'waiting: its controller has not observed generation 2 yet';
const DEADLINE = having(is('Progressing', 'False', { reason: 'ProgressDeadlineExceeded' }));
const REVISIONS = { currentRevision: 'a', updateRevision: 'b' };
const ON_DELETE = { updateStrategy: { type: 'OnDelete' } };
const partition = (at: number) => ({ updateStrategy: { rollingUpdate: { partition: at } } });
const WIDGET = 'example.com/v1 Widget';

const CASES: Record<string, [expected: string, status: object, spec?: object][]> = {
  'argoproj.io/v1alpha1 Application': [
    ['ready', { health: { status: 'Healthy' }, sync: { status: 'Synced' } }],
    ['waiting: its health is Degraded', { health: { status: 'Degraded' } }],
  ],
  'velero.io/v1 Restore': [
    ['ready', { phase: 'Completed', progress: { totalItems: 3 } }],
    ['never: it completed without any item', { phase: 'Completed', progress: {} }],
    ['never: its phase is PartiallyFailed', { phase: 'PartiallyFailed' }],
  ],
  'example.com/v1 Database': [
    ['waiting: status.phase is Failed', { phase: 'Failed', ...having(is('Ready', 'True')) }],
    ['waiting: Available is False', having(is('Available', 'False'))],
    ['waiting: Synced is False', having(is('Synced', 'False'))],
    ['waiting: status.phase is Paused', { phase: 'Paused', ...having(is('Available', 'True')) }],
    ['waiting: status.ceph is HEALTH_ERR', { phase: 'Ready', ceph: { health: 'HEALTH_ERR' } }],
    [STALE, { observedGeneration: '1' }],
    [STALE, having(is('Programmed', 'True', { observedGeneration: 1 }))],
  ],
  'v1 Service': [
    ['waiting: its load balancer has no address yet', { loadBalancer: {} }, { type: 'LoadBalancer' }],
  ],
  'apps/v1 Deployment': [
    ['ready', counts(3, 3, 3), { replicas: 3 }],
    ['ready', { observedGeneration: 2 }, { replicas: 0 }],
    [STALE, {}, { replicas: 0 }],
    [STALE, { ...counts(1, 1, 1), ...DEADLINE, observedGeneration: 1 }],
    ['waiting: 1 of 3 replicas are updated', counts(4, 1, 3), { replicas: 3 }],
    ['waiting: 0 of 1 replicas are ready', counts(1, 1, 0)],
    ['waiting: 0 of 1 replicas are available', counts(1, 1, 1, 0)],
    ['waiting: 2 old replicas have not terminated', counts(3, 1, 3)],
    ['never: Progressing is False: ProgressDeadlineExceeded', { ...counts(2, 1, 1), ...DEADLINE }],
  ],
  'apps/v1 StatefulSet': [
    ['ready', counts(3, 3, 3), { replicas: 3 }],
    ['ready', { ...counts(3, 1, 3), ...REVISIONS }, { replicas: 3, ...partition(2) }],
    ['ready', { ...counts(3, 0, 3), ...REVISIONS }, { replicas: 3, ...ON_DELETE }],
    ['waiting: 1 of 2 replicas are updated', counts(3, 1, 3), { replicas: 3, ...partition(1) }],
    ['waiting: the update to revision b is not complete', { ...counts(1, 1, 1), ...REVISIONS }],
  ],
  'apps/v1 DaemonSet': [
    ['ready', pods(2, 2, 2)],
    ['ready', { observedGeneration: 2 }],
    ['ready', pods(2, 0, 2), ON_DELETE],
    ['waiting: 1 of 2 pods are updated', pods(2, 1, 2)],
    ['waiting: 1 of 2 pods are available', pods(2, 2, 1)],
  ],
  'apps/v1 ReplicaSet': [
    ['ready', counts(1, 0, 1)],
    ['waiting: 0 of 1 replicas are ready', counts(1, 0, 0)],
  ],
  'batch/v1 Job': [
    ['ready', having(is('Complete', 'True'))],
    ['waiting: it has not completed', { active: 1, failed: 1 }],
    ['never: Failed is True: DeadlineExceeded', having(is('Failed', 'True', { reason: 'DeadlineExceeded' }))],
  ],
  'v1 Pod': [
    ['ready', { phase: 'Running', ...having(is('Ready', 'True')) }],
    ['ready', { phase: 'Succeeded', ...having(is('Ready', 'False')) }],
    ['waiting: its phase is Pending', {}],
    [
      'waiting: PodScheduled is False: no nodes',
      having(is('PodScheduled', 'False', { message: 'no nodes' })),
    ],
    ['waiting: Ready is False', { phase: 'Running', ...having(is('Ready', 'False')) }],
    ['never: its phase is Failed', { phase: 'Failed' }],
  ],
  'v1 PersistentVolumeClaim': [
    ['ready', { phase: 'Bound' }],
    ['waiting: its phase is Pending', { phase: 'Pending' }],
    ['never: its phase is Lost', { phase: 'Lost' }],
  ],
  'apiextensions.k8s.io/v1 CustomResourceDefinition': [
    ['ready', having(is('Established', 'True'))],
    ['waiting: it is not established', { conditions: null }],
    ['never: NamesAccepted is False', having(is('NamesAccepted', 'False'))],
  ],
  [WIDGET]: [
    ['ready', { observedGeneration: 2, ...having(is('Ready', 'True')) }],
    [
      'ready',
      { observedGeneration: '5f6d', ...having(null, is('Other', 'False', { observedGeneration: 1 })) },
    ],
    [STALE, { observedGeneration: 1, ...having(is('Ready', 'True')) }],
    [STALE, having(is('Ready', 'True', { observedGeneration: 1 }))],
    [STALE, having(is('Stalled', 'True', { observedGeneration: 1 }))],
    ['waiting: Reconciling is True', having(is('Ready', 'True'), is('Reconciling', 'True'))],
    ['waiting: Ready is False', having(is('Ready', 'False'))],
    ['waiting: Ready is Unknown', having(is('Ready', 'Unknown'))],
    ['never: Stalled is True', having(is('Ready', 'False'), is('Stalled', 'True'))],
  ],
  // The rules of a built-in kind do not apply to its namesake in another group.
  'example.com/v1 Job': [['ready', having(is('Ready', 'True'))]],
};

describe.each(Object.entries(CASES))('readiness of %s [S8.15]', (type, cases) => {
  it.each(cases.map(([expected, status, spec]) => ({ expected, status, spec })))(
    '%#: $expected',
    ({ expected, status, spec }) => {
      expect(evaluate(type, { spec, status })).toBe(expected);
    },
  );
});

describe('readiness of any kind [S8.15]', () => {
  it.each([
    [having(is('Ready', 'True'), is('Synced', 'False')), 'it is Ready, but Synced is False'],
    [having(is('Ready', 'True'), is('Failed', 'True')), 'it is Ready, but Failed is True'],
    [{ phase: 'Updating', ...having(is('Ready', 'True')) }, 'it is Ready, but status.phase is Updating'],
    [
      having(is('Ready', 'True'), is('Degraded', 'True'), is('Paused', 'True')),
      'it appears ready, but Paused is True',
    ],
    [
      { phase: 'Ready', cephStatus: { health: 'HEALTH_ERR' } },
      'it appears ready, but status.cephStatus.health is HEALTH_ERR',
    ],
    [{ paused: true, phase: 'Running' }, 'it appears ready, but status.paused is true'],
    [{ phase: 'Stopped' }, 'it appears ready, but status.phase is Stopped'],
  ])('waits for a status that contradicts itself: %j', (status, why) => {
    expect(evaluate(WIDGET, { status })).toBe(`waiting: ${why}`);
  });

  it.each([
    [{ phase: 'Running', replicas: 3 }, 'it reports none of its 3 replicas as ready'],
    [having(is('Ready', 'True'), is('Degraded', 'True')), 'it is Ready, but Degraded is True'],
    [having(is('Ready', 'True'), is('Healthy', 'Unknown')), 'it is Ready, but Healthy is Unknown'],
    [
      { phase: 'Ready', ceph: { health: 'HEALTH_WARN' } },
      'it appears ready, but status.ceph.health is HEALTH_WARN',
    ],
    [
      { phase: 'Ready', mirroringStatus: { summary: { health: 'ERROR' } } },
      'it appears ready, but status.mirroringStatus.summary.health is ERROR',
    ],
  ])('only doubts what is unknown, or usual without a peer: %j', (status, doubt) => {
    const object = { apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'one' }, status };
    expect(evaluateReadiness(object, { ignoreGeneration: false, expectsStatus: true })).toEqual({
      holds: true,
      doubt,
    });
  });

  it.each([
    { phase: 'Ready', ceph: { health: 'HEALTH_OK', previousHealth: 'HEALTH_WARN' } },
    { phase: 'Succeeded', nodes: { first: { phase: 'Failed' } }, lastCheck: { health: 'Error' } },
  ])('does not doubt a status for its past: %j', (status) => {
    const object = { apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'one' }, status };
    expect(evaluateReadiness(object, { ignoreGeneration: false, expectsStatus: true })).toEqual({
      holds: true,
    });
  });

  it('needs a status only if the kind has that subresource', () => {
    expect(evaluate(WIDGET, {})).toBe('waiting: it has no status yet');
    expect(evaluate('v1 ConfigMap', {}, { expectsStatus: false })).toBe('ready');
  });

  it('does not hold for an object that is missing or terminating', () => {
    const metadata = { name: 'one', deletionTimestamp: '2026-01-01T00:00:00Z' };
    expect(evaluate(WIDGET, { metadata, status: {} })).toBe('waiting: it is being deleted');
    expect(evaluateReadiness(null, { ignoreGeneration: false, expectsStatus: false })).toEqual({
      holds: false,
    });
  });

  it('accepts a stale status with ignoreGeneration', () => {
    expect(evaluate(WIDGET, { status: { observedGeneration: 1 } }, { ignoreGeneration: true })).toBe('ready');
  });
});
