/** Two sites on MinIO, each of which is also the target of its plans. Each test continues the previous one. */
import { ListObjectVersionsCommand } from '@aws-sdk/client-s3';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { API_VERSION } from '../../api/core/group.js';
import type { DRPlan } from '../../api/plan/types.js';
import { dataPaths } from '../../local/data/paths.js';
import { isRecordedProcessAlive, readState } from '../../local/data/state.js';
import { MINIO_BUCKET, startMinioBucket, type MinioBucket } from '../../scripts/minio.js';
import { poll } from '../support/poll.js';
import { startRecorder, type Recorder } from '../support/recorder.js';
import { startBucketGate } from './support/bucket-gate.js';
import {
  continuing,
  createFolder,
  destroySites,
  NAMESPACE,
  post,
  startSite,
  takeOver,
  type Site,
} from './support/sites.js';

let bucket: MinioBucket;
let gate: Awaited<ReturnType<typeof startBucketGate>>;
let recorder: Recorder;
let a: Site;
let b: Site;

beforeAll(async () => {
  [bucket, recorder] = await Promise.all([startMinioBucket(await createFolder()), startRecorder()]);
  gate = await startBucketGate(bucket);
  a = await startSite({ ...gate.env, DROVER_JOURNAL_MODE: 'Required' });
  b = await startSite({ ...gate.env, DROVER_JOURNAL_MODE: 'Required', DROVER_STANDBY: 'true' });
}, 600_000);
afterAll(() => Promise.all([destroySites(), recorder.close()]).then(() => gate.close()));

const keyOf = (kind: string, name: string, apiVersion = API_VERSION) => ({
  apiVersion,
  kind,
  namespace: NAMESPACE,
  name,
});
const removing = (name: string, more = {}) => ({
  name: `remove-${name}`,
  type: 'KubernetesResource',
  resource: {
    operation: 'Delete',
    manifest: `{ apiVersion: v1, kind: ConfigMap, metadata: { name: ${name} } }`,
  },
  ...more,
});
const countVersions = async (folder: string) => {
  const { Versions = [] } = await bucket.s3.send(new ListObjectVersionsCommand({ Bucket: MINIO_BUCKET }));
  return Versions.filter(({ Key }) => Key.includes(folder)).length;
};
const dryRunUntil = (text: string) =>
  poll(
    () => b.cli('takeover', '--dry-run'),
    ({ err }) => err.includes(text),
  );

it('runs and checks a takeover although no list of heartbeats ever ends [S10.9]', async () => {
  await poll(async () => (await countVersions('heartbeats/')) > 1);
  gate.decide = ({ prefix }) => (/^000001[^/]*\/(heartbeat\/)?$/.test(prefix ?? '') ? 'silent' : 'pass');
  const { worker, bridge } = (await readState(dataPaths(a.dataDir).state)).processes;
  for (const record of [worker, bridge]) {
    process.kill(record.pid, 'SIGKILL');
    await poll(async () => !(await isRecordedProcessAlive(record)));
  }
  await startSite({}, a.dataDir);
  await a.plan('aged', [[post(recorder.url, 'aged')]], { readiness: {} });
  expect((await a.run('aged')).status.phase).toBe('Succeeded');
  expect((await dryRunUntil('1 execution')).err).toMatch(/newest record +\d+s ago, in mode Required/);
  expect(await countVersions('/heartbeat/')).toBe(1);
});

it('does not copy a plan again for a readiness check [S10.1]', async () => {
  await a.plan('checked', [[post(recorder.url, 'checked')]], { readiness: {} });
  const check = async (marker: string) => {
    const annotations = { 'dr.bkbcs.tencent.com/check-readiness': marker };
    await a.kube.patch(keyOf('DRPlan', 'checked'), { metadata: { annotations } }, { kind: 'merge' });
    await poll(async () => (await a.getPlan('checked')).status?.readiness?.request === marker);
    // Changes are copied in order, and a new workflow shows when that has happened.
    const before = await countVersions('/drworkflows/');
    await a.create('DRWorkflow', marker, { actions: [post(recorder.url, marker)] });
    await poll(async () => (await countVersions('/drworkflows/')) > before);
    return countVersions('/drplans/');
  };
  const copies = await check('first');
  expect(await check('second')).toBe(copies);
});

it('fails a dry run for a read-only key, broken keys, a rejected namespace and a missing Secret [S10.11]', async () => {
  const { decide } = gate;
  const failure = async (text: string) => expect((await dryRunUntil(text)).code).toBe(3);
  for (const [method, verb] of [
    ['PUT', 'write to'],
    ['DELETE', 'delete from'],
  ]) {
    gate.decide = (request) =>
      request.method === method && request.name.startsWith('probes/')
        ? [403, 'AccessDenied']
        : decide(request);
    await failure(`cannot ${verb} the journal`);
  }
  gate.decide = decide;

  const second = join(bucket.env.DROVER_JOURNAL_KEYS, 'second');
  await writeFile(second, await readFile(join(bucket.env.DROVER_JOURNAL_KEYS, 'first')));
  await poll(b.state, ({ report }) => report.problem?.includes('the entry "active" must name one'));
  await rm(second);

  await a.plan('remote', [[removing('data', { target: { kubeconfigSecretRef: { name: 'west' } } })]]);
  await failure('not ready here: plan default/remote: Secret west does not exist here');
  const stringData = { kubeconfig: await readFile(join(b.dataDir, 'kubeconfig'), 'utf8') };
  await b.kube.create({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { namespace: NAMESPACE, name: 'west' },
    stringData,
  });
  expect(await dryRunUntil('DROVER_EGRESS_ALLOW: default/remote')).toMatchObject({ code: 0 });

  const policy = { apiVersion: 'admissionregistration.k8s.io/v1', metadata: { name: 'labels' } };
  const resourceRules = [
    { apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['namespaces'] },
  ];
  const validations = [{ expression: 'false', message: 'a namespace needs an owner' }];
  await b.kube.create({
    ...policy,
    kind: 'ValidatingAdmissionPolicy',
    spec: { matchConstraints: { resourceRules }, validations },
  });
  await b.kube.create({
    ...policy,
    kind: 'ValidatingAdmissionPolicyBinding',
    spec: { policyName: 'labels', validationActions: ['Deny'] },
  });
  await a.kube.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'team' } });
  await a.kube.create({
    apiVersion: API_VERSION,
    kind: 'DRWorkflow',
    metadata: { namespace: 'team', name: 'own' },
    spec: { actions: [post(recorder.url, 'own')] },
  });
  await failure('a namespace needs an owner');
  expect((await b.cli('takeover', '--yes')).err).toContain('nothing was changed');
  expect(await countVersions('claims/')).toBe(1);
  await b.kube.delete({
    apiVersion: policy.apiVersion,
    kind: 'ValidatingAdmissionPolicyBinding',
    name: 'labels',
  });
});

it('stops the surviving site only after a decision, or if the plan says so [S10.10]', async () => {
  for (const name of ['web', 'shared', 'nested'])
    await b.kube.create({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace: NAMESPACE, name } });
  const wait = (name: string) => ({
    name: 'sync',
    type: 'HTTP',
    timeout: '20m',
    http: { url: `${recorder.url}/${name}?held` },
  });
  await a.plan('stops', [[wait('stops'), removing('web')]]);
  await a.plan('follows', [[wait('follows'), removing('shared')]], { writesFollowTakeover: true });
  await a.plan('inner', [[wait('inner'), removing('nested')]]);
  await a.plan('outer', [[{ name: 'nested', type: 'Plan', plan: { name: 'inner' } }]]);
  await a.create('DRTrigger', 'weekly', {
    planRef: 'stops',
    runMode: 'Preview',
    schedule: { cron: '0 0 29 2 *', timeZone: 'UTC' },
  });
  for (const plan of ['stops', 'follows', 'outer'])
    await a.start(plan, { runMode: 'Emergency' }, `${plan}-1`);
  await poll(() => ['stops', 'follows', 'inner'].every((name) => recorder.of(`/${name}`).length > 0));
  await dryRunUntil('1 trigger');
  expect((await takeOver(b)).err).toMatch(
    /set spec.writesFollowTakeover: default\/inner, default\/outer, default\/stops\n/,
  );
  for (const plan of ['stops', 'follows', 'inner']) recorder.release(`/${plan}`);

  const refused = await b.cli('continue', 'stops-1', '--yes');
  expect(refused.err).toMatch(/remove-web\) would now write to this cluster.*adding --in-this-cluster/);
  expect(await b.kube.get(keyOf('ConfigMap', 'web', 'v1'))).toBeDefined();
  for (const [plan, ...flags] of [['stops', '--in-this-cluster'], ['follows']]) {
    expect(await b.cli('continue', `${plan}-1`, '--yes', '--name', `${plan}-2`, ...flags)).toMatchObject({
      code: 0,
    });
    await poll(() => recorder.of(`/${plan}`).length > 1);
    recorder.release(`/${plan}`);
    expect((await b.ended(`${plan}-2`)).status.phase).toBe('Succeeded');
  }

  // The plan no longer has the write, but its interrupted run does.
  await b.kube.patch(keyOf('DRPlan', 'inner'), { spec: { writesFollowTakeover: true } }, { kind: 'merge' });
  await poll(
    () => b.getPlan('inner'),
    ({ metadata, status }: DRPlan) => status?.observedGeneration === metadata.generation,
  );
  const runMode = 'Emergency';
  const outer = await b.run('outer', { ...continuing('outer-1'), runMode });
  expect(JSON.stringify(outer.status)).toContain('would now write to this cluster');
  expect(await b.kube.get(keyOf('ConfigMap', 'nested', 'v1'))).toBeDefined();
  await b.start('outer', { ...continuing(outer.metadata.name), runMode, inThisCluster: true }, 'outer-3');
  await poll(() => recorder.of('/inner').length > 1);
  recorder.release('/inner');
  expect((await b.ended('outer-3')).status.phase).toBe('Succeeded');
});

it('returns to the starting state, and names a plan that the other site has deleted [S10.5]', async () => {
  await b.kube.delete(keyOf('DRPlan', 'checked'));
  await b.plan('live', [[post(recorder.url, 'live')]], { readiness: {} });
  await b.run('live');
  const reasonsAtB = async () =>
    ((await b.getPlan('live')) as DRPlan).status?.conditions
      ?.map(({ type, reason }) => `${type} ${reason}`)
      .join() ?? '';
  await poll(reasonsAtB, (reasons) => /EffectsHold/.test(reasons) && reasons.includes('PlanExecuted'));
  await Promise.all(['stops-1', 'follows-1'].map(a.ended));
  await poll(
    () => a.cli('takeover', '--dry-run'),
    ({ err }) => err.includes('the other site may have deleted them: DRPlan default/checked'),
  );
  expect((await takeOver(a)).out).toContain('DRTrigger default/weekly fires here from now on');
  // The standby does not learn of a failback, so it checks the plan again.
  await poll(reasonsAtB, (reasons) => !/EffectsHold|PlanExecuted|NotEvaluated/.test(reasons));
});
