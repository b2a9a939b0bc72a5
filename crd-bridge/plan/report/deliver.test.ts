import { randomBytes } from 'node:crypto';
import { describe, expect, it, vi } from 'vitest';
import { ANNOTATIONS } from '../../../api/core/group.js';
import { reportNameOf, unpackReport } from '../../../api/plan/report/stored.js';
import { createRunGraph } from '../../../api/plan/runs/graph.js';
import type { DRReport } from '../../../api/plan/schema/report.js';
import { largeRun, recoveredRun, sampleCondition } from '../../../api/plan/testing/sample-runs.js';
import type { DRPlan, DRPlanExecution } from '../../../api/plan/types.js';
import type { KubeClient } from '../../../kube/client.js';
import type { KubeObject } from '../../../kube/object.js';
import { parseBucketUrl } from '../../../runtime/s3/settings.js';
import { findCondition } from '../../core/status/conditions.js';
import { findRemovableExecutions } from '../retention/retention.js';
import { trimExecution } from '../status/stub.js';
import { createInMemoryReplica } from '../testing/replicas.js';
import { createPlanTestWorld, NAMESPACE, seedPlanAndExecution } from '../testing/world.js';
import { deliverReport, type ReportDeps } from './deliver.js';
import type { ReportUploader } from './upload.js';

const HOUR_MS = 3_600_000;

/** A bridge with an in-memory API server, whose plan keeps two reports. */
function setUp(upload?: ReportUploader) {
  const world = createPlanTestWorld();
  seedPlanAndExecution(world);
  world.put({ ...world.plan(), spec: { ...world.plan().spec, report: { keep: 2 } } });
  const replica = createInMemoryReplica(world);
  const created = new Set<string>();
  const reports = (): DRReport[] =>
    [...created].flatMap((name) => world.read<DRReport | undefined>('DRReport', name) ?? []);
  const kube = {
    ...world.kube,
    create(object: KubeObject) {
      if (object.kind === 'DRReport') created.add(object.metadata.name);
      return world.kube.create({ ...object, metadata: { ...object.metadata, uid: 'uid' } });
    },
    replace: (object: KubeObject) => Promise.resolve(world.put(object)),
    list: () => Promise.resolve({ metadata: {}, items: reports() }),
    delete: ({ name }: { name: string }) => Promise.resolve(world.remove('DRReport', name)),
  } as unknown as KubeClient;
  const deps: ReportDeps = { ...replica.deps, kube, upload, ownNamespace: () => Promise.resolve(NAMESPACE) };
  const read = (name: string): DRPlanExecution => world.read('DRPlanExecution', name);
  return {
    world,
    replica,
    reports,
    read,
    /** Stores an execution that has ended and is owed a report. */
    end(name: string, { agoMs = 0, from = recoveredRun(), stamp = '' } = {}): void {
      const conditions = [
        sampleCondition('Finished', 'True', 'Succeeded'),
        sampleCondition('ReportStored', 'Unknown', 'ReportPending'),
      ];
      const completionTime = new Date(Date.now() - agoMs).toISOString();
      const temporal = { workflowId: `dr/c/ns/${name}/${stamp.slice(0, 8)}` };
      const execution = world.put({
        ...from,
        metadata: {
          name,
          namespace: NAMESPACE,
          uid: `${name}-uid`,
          annotations: { [ANNOTATIONS.stamp]: stamp },
        },
        spec: { ...from.spec, planRef: 'p' },
        status: { ...from.status, conditions, completionTime, temporal },
      });
      deps.caches.executions.learn(execution);
    },
    deliver: (name: string) => deliverReport(deps, trimExecution(read(name))),
    stateOf: (name: string) => findCondition(read(name).status?.conditions, 'ReportStored'),
  };
}

/** An uploader that fails while `isDown` returns true, and records what it was given. */
function createStore(isDown: (folder: string) => boolean) {
  const attempts: ReadonlyMap<string, Buffer>[] = [];
  const upload: ReportUploader = (folder, files) => {
    attempts.push(files);
    return isDown(folder)
      ? Promise.reject(new Error('store is down'))
      : Promise.resolve({ kind: 'uploaded', location: folder });
  };
  return { attempts, upload };
}

describe('the condition ReportStored', () => {
  it('is added when the run of a plan with spec.report starts, and only then [O7.5]', async () => {
    const { world, replica, stateOf } = setUp();
    await replica.reconcile();
    expect(stateOf('e')).toMatchObject({ status: 'Unknown', reason: 'ReportPending' });
    expect(world.execution().status?.phase).toBe('Running');

    const plain = createPlanTestWorld();
    seedPlanAndExecution(plain);
    await createInMemoryReplica(plain).reconcile();
    expect(plain.execution().status?.conditions?.map(({ type }) => type)).toEqual([
      'Succeeded',
      'Finished',
      'Progressing',
    ]);
  });

  it('keeps an expired execution until its report is delivered [O7.5]', async () => {
    const bridge = setUp();
    const failed = recoveredRun();
    bridge.end('old', { from: { ...failed, status: { phase: 'Failed' } }, agoMs: HOUR_MS });
    const removable = (): number => {
      const view = {
        graph: createRunGraph([trimExecution(bridge.read('old'))]),
        plan: (): DRPlan => bridge.world.plan(),
      };
      return findRemovableExecutions(view, 'ns/p', { ttlMs: 0 }, Date.now()).length;
    };
    expect(removable()).toBe(0);
    await bridge.deliver('old');
    expect(removable()).toBe(1);
  });
});

describe('delivering a report', () => {
  it('uploads the stored bytes after a failure, although the status has changed since [O7.5] [O11.3]', async () => {
    const store = createStore(() => store.attempts.length === 1);
    const bridge = setUp(store.upload);
    bridge.end('a');
    await expect(bridge.deliver('a')).rejects.toThrow('store is down');
    expect(bridge.stateOf('a')).toMatchObject({
      status: 'Unknown',
      reason: 'StoreFailing',
      message: 'store is down; retrying',
    });
    const changed = bridge.read('a');
    bridge.world.put({ ...changed, status: { ...changed.status, undone: ['0/0/0'] } });
    await bridge.deliver('a');
    expect(bridge.stateOf('a')).toMatchObject({ status: 'True', reason: 'Stored' });
    expect(store.attempts[1]).toEqual(store.attempts[0]);
  });

  it('gives up 24 hours after the run, and leaves its phase alone [O7.5]', async () => {
    const bridge = setUp(createStore(() => true).upload);
    bridge.end('a', { agoMs: 25 * HOUR_MS });
    await bridge.deliver('a');
    expect(bridge.stateOf('a')).toMatchObject({ status: 'False', reason: 'StoreUnreachable' });
    expect(bridge.read('a').status?.phase).toBe('Succeeded');
    expect(bridge.reports()).toHaveLength(1);
  });

  it.each([
    ['is not gzip', (spec: DRReport['spec']) => ({ ...spec, json: { ...spec.json, gzip: 'AAAA' } })],
    ['is the signed report of another execution', (spec: DRReport['spec']) => spec],
  ])('does not adopt or upload an existing DRReport that %s [O7.5]', async (_, change) => {
    const store = createStore(() => false);
    const bridge = setUp(store.upload);
    bridge.end('a');
    await bridge.deliver('a');
    bridge.end('b');
    const [genuine] = bridge.reports() as [DRReport];
    bridge.world.put({
      ...genuine,
      metadata: { name: reportNameOf(bridge.read('b').metadata) },
      spec: change(genuine.spec),
    });
    await bridge.deliver('b');
    expect(bridge.stateOf('b')).toMatchObject({ status: 'False', reason: 'NameTaken' });
    expect(store.attempts).toHaveLength(1);
  });

  it('does not sign the status of a restored execution [O7.5]', async () => {
    const bridge = setUp();
    bridge.end('a', { stamp: '5f0c1a2b-0000-4000-8000-000000000001' });
    await bridge.deliver('a');
    expect(bridge.stateOf('a')).toMatchObject({ status: 'False', reason: 'RestoredCopy' });
    expect(bridge.reports()).toEqual([]);
  });

  it('omits the messages of a report that is too large, and reports one that still is [O7.5]', async () => {
    const noise = (bytes: number): string => randomBytes(bytes).toString('base64');
    const bridge = setUp();
    bridge.end('wordy', { from: largeRun(() => noise(280)) });
    await bridge.deliver('wordy');
    const [report] = bridge.reports() as [DRReport];
    expect(unpackReport(report)?.html.content.toString()).toContain('The messages of steps are omitted');
    const huge = recoveredRun();
    huge.spec.params = [{ name: 'blob', value: noise(900_000) }];
    bridge.end('huge', { from: huge });
    await bridge.deliver('huge');
    expect(bridge.stateOf('huge')).toMatchObject({ status: 'False', reason: 'TooLarge' });
  });

  it('keeps the newest reports, and an older one until it is uploaded [O7.1]', async () => {
    let isDown = true;
    const bridge = setUp(createStore((folder) => isDown && folder.includes('/stuck')).upload);
    const kept = (): string[] => bridge.reports().map(({ spec }) => spec.executionName);
    for (const [index, name] of ['stuck', 'b', 'c', 'd'].entries()) {
      bridge.end(name, { agoMs: (9 - index) * 1000 });
      await bridge.deliver(name).catch(() => undefined);
    }
    expect(kept()).toEqual(['stuck', 'c', 'd']);
    isDown = false;
    await bridge.deliver('stuck');
    expect(kept()).toEqual(['c', 'd']);
  });

  it('keeps the report of a real run, however many drills and reverts of drills follow [O7.1]', async () => {
    const bridge = setUp();
    const run = recoveredRun();
    const drillSnapshot = { runMode: 'Drill', plan: bridge.world.plan(), workflows: {}, stages: [] };
    vi.spyOn(bridge.replica.deps.snapshots, 'read').mockResolvedValue(drillSnapshot);
    const modes = [
      { runMode: 'Emergency' },
      { runMode: 'Drill' },
      { operationType: 'Revert', runMode: 'Planned' },
      { runMode: 'Drill' },
      { operationType: 'Revert', runMode: 'Planned' },
    ];
    for (const [index, mode] of modes.entries()) {
      const status = { ...run.status, snapshotRef: { name: 'snapshot', digest: 'd' } };
      const from = { ...run, spec: { ...run.spec, ...mode }, status };
      bridge.end(`run-${index}`, { agoMs: (9 - index) * 1000, from });
      await bridge.deliver(`run-${index}`);
    }
    expect(bridge.reports().map(({ spec }) => spec.executionName)).toEqual(['run-0', 'run-3', 'run-4']);
  });

  it('signs with a new key after the Secret is deleted, and keeps the old key published [O7.3]', async () => {
    const bridge = setUp();
    for (const name of ['a', 'b']) {
      bridge.world.remove('Secret', 'drover-report-key');
      bridge.end(name);
      await bridge.deliver(name);
    }
    const { data } = bridge.world.read<{ data: object }>('ConfigMap', 'drover-report-keys');
    expect(Object.keys(data)).toEqual(bridge.reports().map(({ spec }) => spec.keyId));
  });
});

it('accepts only a plain URL with a bucket as --report-s3-url [O7.5]', () => {
  expect(parseBucketUrl('https://s3.example.com:9000/audit/dr/eu/')).toEqual({
    endpoint: 'https://s3.example.com:9000',
    bucket: 'audit',
    prefix: 'dr/eu/',
  });
  const invalid = [
    's3://audit/x',
    'https://s3.example.com',
    'https://u:p@s3.example.com/b',
    'https://s3.example.com/b?x',
    'https://s3.example.com/a b',
    'b',
  ];
  expect(invalid.map(parseBucketUrl)).toEqual(invalid.map(() => undefined));
});
