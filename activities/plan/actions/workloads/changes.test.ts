import { describe, expect, it } from 'vitest';
import { planStart, planStop } from './changes.js';
import {
  numberOr,
  specOf,
  classifySite,
  describeUnaccountedPods,
  KEDA_PAUSE,
  KEDA_PAUSE_AT,
} from './site.js';
import type { KubeObject } from '../../../../kube/object.js';
import type { Inventory } from '../../../../api/plan/application/inventory.js';
import type { Change } from './changes.js';
import type { SurveyScope } from './site.js';

const VERSIONS: Record<string, string> = {
  Pod: 'v1',
  Job: 'batch/v1',
  CronJob: 'batch/v1',
  Rollout: 'argoproj.io/v1alpha1',
  ScaledObject: 'keda.sh/v1alpha1',
  ScaledJob: 'keda.sh/v1alpha1',
  HorizontalPodAutoscaler: 'autoscaling/v2',
  Cluster: 'postgresql.cnpg.io/v1',
};
const object = (kind: string, name: string, spec = {}, metadata = {}) => ({
  apiVersion: VERSIONS[kind] ?? 'apps/v1',
  kind,
  metadata: { namespace: 'shop', name, uid: `${kind}/${name}`, ...metadata },
  spec,
});
const ownedBy = (kind: string, name: string) => ({
  ownerReferences: [{ apiVersion: VERSIONS[kind] ?? 'apps/v1', kind, name, uid: `${kind}/${name}` }],
});
const SCOPE = { namespaces: ['shop'], exclude: [], covered: [] };
const PAUSED = { annotations: { [KEDA_PAUSE]: 'true' } };
const web = (replicas: number, metadata = {}) => object('Deployment', 'web', { replicas }, metadata);
const keda = (spec = {}, metadata = PAUSED) =>
  object('ScaledObject', 'web', { scaleTargetRef: { name: 'web' }, ...spec }, metadata);
const hpa = (spec: object) =>
  object('HorizontalPodAutoscaler', 'web', { scaleTargetRef: { kind: 'Deployment', name: 'web' }, ...spec });

function siteOf(objects: KubeObject[], scope: Partial<SurveyScope> = {}) {
  const { exclude } = { ...SCOPE, ...scope };
  const workloads = objects
    .filter(
      ({ kind, spec, metadata }) =>
        'replicas' in (spec as object) &&
        !metadata.ownerReferences &&
        !exclude.includes(`${kind}/${metadata.name}`),
    )
    .map((one) => ({ object: one, replicas: numberOr(specOf(one).replicas, 0) }));
  return classifySite({ objects, workloads, unlisted: [], missingNamespaces: [] }, { ...SCOPE, ...scope });
}

const inventoryOf = (workload = {}, more = {}) => ({
  site: 'a',
  takenAt: '2027-01-01T00:00:00Z',
  workloads: [
    {
      namespace: 'shop',
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      name: 'web',
      replicas: 12,
      ready: true,
      images: [],
      ...workload,
    },
  ],
  cronJobs: [],
  autoscalers: [{ namespace: 'shop', kind: 'ScaledObject', name: 'web', paused: false }],
  claims: [],
  entryPoints: [],
  ...more,
});
const start = (objects: KubeObject[], inventory: Inventory | undefined, isEmergency = false) =>
  planStart(siteOf(objects), SCOPE, { inventory, isEmergency });
const summarize = (changes: Change[]) =>
  Object.fromEntries(
    changes.map(({ task: { object: one } }) => [
      `${one.kind}/${one.metadata.name}`,
      one.spec ?? one.metadata.annotations,
    ]),
  );

describe('the pods of a site [S18.3]', () => {
  const pod = (metadata: object) => object('Pod', 'p', {}, metadata);
  it.each([
    [
      'of a Rollout',
      [
        object('Rollout', 'web', { replicas: 1 }),
        object('ReplicaSet', 'r', {}, ownedBy('Rollout', 'web')),
        pod(ownedBy('ReplicaSet', 'r')),
      ],
      {},
      'workload',
    ],
    ['of a Job', [object('Job', 'j'), pod(ownedBy('Job', 'j'))], {}, 'job'],
    ['of a deleted Deployment', [pod(ownedBy('ReplicaSet', 'r'))], {}, 'ending'],
    ['without an owner', [pod({})], {}, 'unaccounted'],
    ['of an operator', [pod(ownedBy('Cluster', 'db'))], {}, 'unaccounted'],
    ['that a data entry covers', [pod(ownedBy('Cluster', 'db'))], { covered: ['Cluster/db'] }, undefined],
    ['that is excluded', [pod(ownedBy('Cluster', 'db'))], { exclude: ['shop/Cluster/db'] }, undefined],
    [
      'whose namesake is excluded',
      [pod(ownedBy('Cluster', 'db'))],
      { exclude: ['other/Cluster/db'] },
      'unaccounted',
    ],
    ['of a DaemonSet', [pod(ownedBy('DaemonSet', 'd'))], {}, undefined],
    ['for debugging', [pod({ labels: { 'app.kubernetes.io/managed-by': 'kubectl-debug' } })], {}, undefined],
    ['that has finished', [{ ...pod({}), status: { phase: 'Succeeded' } }], {}, undefined],
  ])('classifies one %s', (_, objects, scope, role) => {
    expect(siteOf(objects, scope).pods[0]?.role).toBe(role);
  });

  it("names the top owner of an operator's StatefulSet", () => {
    const site = siteOf([
      object('StatefulSet', 'db', { replicas: 1 }, ownedBy('Cluster', 'db')),
      pod(ownedBy('StatefulSet', 'db')),
    ]);
    expect(describeUnaccountedPods(site)).toMatchObject([{ subject: 'shop/Cluster/db' }]);
  });
});

describe('planStop [S18.2]', () => {
  it('ends a pause that holds a workload above zero, and keeps one at zero', () => {
    const pausedAt = (count: string) =>
      planStop(siteOf([web(0), keda({}, { annotations: { [KEDA_PAUSE_AT]: count } })]))[0];
    expect(pausedAt('2').task.object.metadata.annotations).toEqual({
      [KEDA_PAUSE]: 'true',
      [KEDA_PAUSE_AT]: null,
    });
    expect([pausedAt('2').isNeeded, pausedAt('0').isNeeded]).toEqual([true, false]);
  });

  it('leaves the autoscaler of an excluded workload alone', () => {
    expect(planStop(siteOf([web(2), keda({}, {})], { exclude: ['Deployment/web'] }))).toEqual([]);
  });
});

describe('planStart [S18.5]', () => {
  it.each([
    ["the inventory's count", [web(0)], {}, { replicas: 12, isAwaited: true }],
    ['a higher count that runs', [web(20)], {}, { replicas: 20, isAwaited: true }],
    ["an autoscaler's maximum", [web(0), hpa({ maxReplicas: 5 })], {}, { replicas: 5, isAwaited: true }],
    [
      "an autoscaler's minimum",
      [web(0), keda({ minReplicaCount: 20 })],
      {},
      { replicas: 20, isAwaited: true },
    ],
    ['no wait for what was unready', [web(0)], { ready: false }, { replicas: 12, isAwaited: false }],
    [
      'no wait for what was idle',
      [web(0), keda({ minReplicaCount: 2, idleReplicaCount: 0 })],
      { replicas: 0 },
      { replicas: 0, isAwaited: false },
    ],
    ['nothing for what was stopped', [web(0), hpa({ minReplicas: 2 })], { replicas: 0 }, undefined],
  ])('chooses %s', (_, objects, recorded, expected) => {
    const change = start(objects, inventoryOf(recorded)).changes.find(({ group }) => group === 'workload');
    expect(change && { ...change.task.object.spec, isAwaited: change.isAwaited }).toEqual(expected);
  });

  it("holds a workload at the count of the old site's pause", () => {
    const autoscalers = [
      { namespace: 'shop', kind: 'ScaledObject', name: 'web', paused: true, pausedReplicas: 12 },
    ];
    const { changes } = start(
      [web(0), keda({ maxReplicaCount: 3 }, { annotations: { [KEDA_PAUSE_AT]: '0' } })],
      inventoryOf({}, { autoscalers }),
    );
    expect(summarize(changes)).toMatchObject({
      'Deployment/web': { replicas: 12 },
      'ScaledObject/web': { [KEDA_PAUSE_AT]: '12' },
    });
  });

  it.each([
    [true, '2027-01-02T00:00:00Z', ['shop/Deployment/web']],
    [true, '2026-12-31T00:00:00Z', []],
    [false, '2027-01-02T00:00:00Z', []],
  ])(
    'starts what the inventory lacks only in an emergency (%s), if it is newer (%s)',
    (isEmergency, creationTimestamp, guessed) => {
      expect(
        start([web(0, { creationTimestamp })], inventoryOf({}, { workloads: [] }), isEmergency).guessed,
      ).toEqual(guessed);
    },
  );

  it("without an inventory, starts neither a Rollout's template nor a CronJob that a user has suspended", () => {
    const managedFields = [{ manager: 'drover/move/stop', fieldsV1: { 'f:spec': { 'f:suspend': {} } } }];
    const { changes } = start(
      [
        web(0),
        object('Rollout', 'web', { replicas: 0, workloadRef: { kind: 'Deployment', name: 'web' } }),
        object('CronJob', 'purge', { suspend: true }),
        object('CronJob', 'report', { suspend: true }, { managedFields }),
      ],
      undefined,
    );
    expect(summarize(changes)).toEqual({
      'Rollout/web': { replicas: 1 },
      'CronJob/report': { suspend: false },
    });
  });
});
