import { afterEach, expect, it, vi } from 'vitest';
import { LABELS } from '../../../api/core/group.js';
import { createJournal } from '../../../runtime/journal/journal.js';
import { createMemoryStore } from '../../../runtime/journal/testing/memory-store.js';
import type { KubeObject, ObjectKey } from '../../../kube/object.js';
import { createPlanJournal } from './plan-journal.js';
import { openSite } from './site.js';

afterEach(() => vi.useRealTimers());
let version = 0;

async function openBridge({
  cluster = 'a',
  standby = false,
  store = createMemoryStore(),
  objects = new Map<string, KubeObject>(),
} = {}) {
  const put = (object: KubeObject) =>
    objects.set(`${object.kind}/${object.metadata.name}`, {
      ...object,
      metadata: {
        namespace: 'n',
        uid: object.metadata.name,
        ...object.metadata,
        resourceVersion: String(++version),
      },
    });
  const kube = {
    create: put,
    replace: put,
    get: ({ kind, name }: ObjectKey) => objects.get(`${kind}/${name}`),
    list: ({ kind }: ObjectKey) => ({
      metadata: {},
      items: [...objects.values()].filter((one) => one.kind === kind),
    }),
  };
  const journal = createJournal(store, 'Required', AbortSignal.abort());
  const site = await openSite({
    journal,
    kube,
    cluster,
    standby,
    namespace: 'n',
    readSealKeys: () => Promise.resolve({ k: 'key' }),
  });
  await site.reconcile();
  const plans = createPlanJournal(site, { get: () => undefined, list: () => [] });
  return {
    store,
    objects,
    site,
    put: (kind: string, name: string, more = {}) => put({ kind, metadata: { name }, ...more }),
    count: (category: string) =>
      [...store.records.keys()].filter((name) => name.split('/')[1] === category).length,
    audit: () => {
      vi.setSystemTime(Date.now() + 600_000);
      return plans.copier().step();
    },
  };
}

const run = (phase: string) => ({
  spec: { planRef: 'p' },
  status: {
    phase,
    snapshotRef: { name: 's' },
    stageStatuses: [{ workflowExecutions: [{ actionStatuses: [{ type: 'KubernetesResource', phase }] }] }],
  },
});

it('stores a finished run after what it needs, and prunes its records with it [S10.1]', async () => {
  const { store, objects, put, count, audit } = await openBridge();
  put('DRPlan', 'p');
  put('ControllerRevision', 's');
  put('Secret', 'prior', { metadata: { name: 'prior', labels: { [LABELS.execution]: 'e' } } });
  put('DRPlanExecution', 'e', run('Running'));
  await store.write('000001-a/attempts/e.1', {});
  const settle = async () => {
    for (let round = 0; round < 3; round += 1) await audit();
    return ['drplanexecutions', 'attempts', 'prior-state', 'drplans', 'heartbeat', 'complete'].map(count);
  };
  expect(await settle()).toEqual([1, 1, 1, 1, 1, 1]);

  put('DRPlan', 'p', { status: { phase: 'Executed' } });
  put('DRPlanExecution', 'e', run('Succeeded'));
  store.before = (verb, name) =>
    verb === 'write' && name.includes('/drplans/') ? Promise.reject(new Error('no')) : undefined;
  expect(await settle()).toEqual([1, 1, 1, 1, 1, 1]);
  expect([...store.records.keys()].filter((name) => name.endsWith('.ended'))).toEqual([]);
  store.before = () => undefined;
  expect(await settle()).toEqual([1, 0, 1, 1, 1, 1]);

  objects.delete('DRPlanExecution/e');
  expect(await settle()).toEqual([0, 0, 0, 1, 1, 1]);
});

it('keeps the records of deleted objects for seven days, but no trigger [S10.14]', async () => {
  const { objects, put, count, audit } = await openBridge();
  const uid = (digit: string) => `${digit.repeat(8)}-0000-0000-0000-000000000000`;
  put('DRPlan', 'p', { metadata: { name: 'p', uid: uid('1') } });
  put('DRTrigger', 't');
  put('ControllerRevision', 's');
  put('Secret', 'prior', { metadata: { name: 'prior', labels: { [LABELS.execution]: 'e' } } });
  put('DRPlanExecution', 'e', run('Succeeded'));
  const settle = async (days: number) => {
    vi.setSystemTime(Date.now() + days * 24 * 3_600_000);
    for (let round = 0; round < 3; round += 1) await audit();
    return ['drplans', 'drtriggers', 'drplanexecutions', 'prior-state', 'deleted'].map(count);
  };
  expect(await settle(0)).toEqual([1, 1, 1, 1, 0]);
  for (const key of ['DRTrigger/t', 'ControllerRevision/s', 'DRPlanExecution/e']) objects.delete(key);
  put('DRPlan', 'p', { metadata: { name: 'p', uid: uid('2') } });
  expect(await settle(0)).toEqual([1, 0, 0, 0, 4]);
  expect(await settle(6.9)).toEqual([1, 0, 0, 0, 4]);
  expect(await settle(0.2)).toEqual([1, 0, 0, 0, 0]);
});

it('deletes nothing after a takeover, and stays a standby without the bucket [S10.4] [S10.5]', async () => {
  const { store, objects, site, put, count, audit } = await openBridge();
  put('DRPlan', 'p');
  await audit();
  objects.delete('DRPlan/p');
  await store.write('claims/000002-b', {});
  await audit();
  expect(count('drplans')).toBe(1);
  await site.reconcile();
  expect((await openBridge({ objects })).site.role().kind).toBe('standby');
});

it.each(['an older etcd', 'an empty one'])('does not replace the journal with %s [S10.5]', async (which) => {
  const { store, objects, put, count, audit } = await openBridge();
  await audit();
  const older = new Map(which === 'an older etcd' ? objects : []);
  put('DRPlan', 'p');
  await audit();
  const restored = await openBridge({ store, objects: older });
  await expect(restored.audit()).rejects.toThrow('newer than this cluster');
  expect(await restored.site.readRole()).toMatchObject({ kind: 'standby' });
  expect(count('drplans')).toBe(1);
});

it('makes only the first installation active, even if another has a copy of its ConfigMap [S10.5]', async () => {
  const { store, site: early } = await openBridge({ cluster: 's', standby: true });
  const first = await openBridge({ store });
  const others = [
    await openBridge({ store, cluster: 'b' }),
    await openBridge({ store, cluster: 'c', objects: new Map(first.objects) }),
  ];
  expect([first.site, early, ...others.map(({ site }) => site)].map((site) => site.role().kind)).toEqual([
    'active',
    'standby',
    'standby',
    'standby',
  ]);
});
