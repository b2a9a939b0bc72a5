/**
 * Tests recovery on real control planes and Temporal servers, after the loss of both, of the control plane only, and of
 * Temporal only.
 */
import { mkdtemp, readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client, Connection } from '@temporalio/client';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ANNOTATIONS, API_VERSION, FINALIZERS } from '../../api/core/group.js';
import { clusterId } from '../../api/core/cluster-id.js';
import type { Action, DRPlanExecution } from '../../api/plan/types.js';
import type { KubeClient } from '../../kube/client.js';
import { readClusterUid } from '../../kube/cluster-id.js';
import { loadKubeConfig } from '../../kube/config.js';
import { createKubeClient } from '../../kube/kubeconfig-client.js';
import type { KubeObject } from '../../kube/object.js';
import { down, up } from '../../local/index.js';
import type { UpResult } from '../../local/index.js';
import { droverIn } from '../support/drover-in.js';
import { restartDeadComponents, kill } from '../support/stack-processes.js';
import { startRecorder } from '../support/recorder.js';
import type { Recorder } from '../support/recorder.js';
import { startSecondTemporal } from '../support/second-temporal.js';
import { servers } from '../support/servers.js';
import { condition, http, openStack, poll } from '../support/stack.js';
import type { Stack } from '../support/stack.js';
import { logResult } from '../soak/sizes.js';

const SECRET = 'site';
const SITE_NAMESPACE = 'default';
/** Sweep often: the test can only show that the bridge leaves a run alone after a sweep has happened. */
const FAST_SWEEP_ENV = { DROVER_ORPHAN_INTERVAL: '500ms', DROVER_ORPHAN_CONFIRM: '1s' };

let stack: Stack;
let recorder: Recorder;
/** The surviving cluster, which holds the objects that the plans change. */
let site: UpResult & { dataDir: string; kube: KubeClient };
let archive: string;
const dataDirs: string[] = [];
/** Executions by plan: one for each restore, one that is still waiting, and one for the loss of Temporal. */
const ran = new Map<string, DRPlanExecution>();

const newDataDir = async (): Promise<string> => {
  const dataDir = await mkdtemp(join(tmpdir(), 'drover-plane-'));
  dataDirs.push(dataDir);
  return dataDir;
};
const connect = (kubeconfig: string): KubeClient => createKubeClient(loadKubeConfig({ file: kubeconfig }));

/** Starts a control plane, with a new or the existing Temporal server, and optionally a bridge and a worker. */
const startControlPlane = (
  dataDir: string,
  options: { temporal?: string; programs: boolean },
): Promise<UpResult> =>
  up({
    dataDir,
    ephemeral: true,
    crdDir: 'deploy/crds',
    ...(options.temporal !== undefined && {
      temporal: options.temporal,
      temporalNamespace: servers.temporalNamespace,
    }),
    ...(options.programs && {
      bridge: { command: process.execPath, args: ['dist/programs/crd-bridge.js'], env: FAST_SWEEP_ENV },
      worker: { command: process.execPath, args: ['dist/programs/worker.js'] },
    }),
    progress: () => undefined,
  });

const readSiteValue = async (name: string): Promise<unknown> => {
  const key = { apiVersion: 'v1', kind: 'ConfigMap', namespace: SITE_NAMESPACE, name };
  return (await site.kube.get<KubeObject & { data?: Record<string, string> }>(key))?.data?.['at'];
};
/** Creates the team's own Secret, which a Drover backup does not include. */
const createSiteSecret = async (kube: KubeClient): Promise<void> => {
  await kube.create({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: SECRET, namespace: stack.namespace },
    data: { kubeconfig: Buffer.from(await readFile(site.kubeconfig, 'utf8')).toString('base64') },
  });
};

/** Runs a plan that makes a reversible HTTP call and changes an object in the surviving cluster. */
async function runMove(plan: string): Promise<void> {
  const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: plan, namespace: SITE_NAMESPACE } };
  await site.kube.create({ ...object, data: { at: 'a' } });
  const flip: Action = {
    name: 'flip',
    type: 'KubernetesResource',
    target: { kubeconfigSecretRef: { name: SECRET } },
    resource: { operation: 'Apply', manifest: JSON.stringify({ ...object, data: { at: 'b' } }) },
  };
  const rollback = { http: { url: `${recorder.url}/${plan}/undo` } };
  await stack.simplePlan(plan, [http('call', `${recorder.url}/${plan}/call`, { rollback }), flip]);
  const ended = await stack.ended(await stack.execute(plan));
  expect(ended.status?.phase, ended.status?.message).toBe('Succeeded');
  expect(await readSiteValue(plan)).toBe('b');
  ran.set(plan, ended);
}

beforeAll(async () => {
  recorder = await startRecorder();
  stack = await openStack('restore');
  const dataDir = await newDataDir();
  const result = await up({
    dataDir,
    ephemeral: true,
    temporal: servers.temporal,
    temporalNamespace: servers.temporalNamespace,
    progress: () => undefined,
  });
  site = { ...result, dataDir, kube: connect(result.kubeconfig) };
  await createSiteSecret(stack.kube);
  for (const plan of ['both-lost', 'plane-lost', 'temporal-lost']) await runMove(plan);
  await stack.simplePlan('waits', [{ name: 'wait', type: 'Wait', wait: { duration: '24h' } }]);
  const waiting = await stack.until(
    await stack.execute('waits'),
    ({ status }) => status?.stageStatuses?.[0]?.phase === 'Running',
  );
  ran.set('waits', waiting);
  archive = join(await mkdtemp(join(tmpdir(), 'drover-backup-')), 'drover.tar');
  const taken = await droverIn(
    servers.dataDir,
    'backup',
    archive,
    '--with-secrets',
    '--accept',
    `UnencryptedSecrets:${archive}`,
  );
  expect(taken, taken.err).toMatchObject({ code: 0 });
  expect(taken.err).toContain('executions had not finished');
});
afterAll(async () => {
  for (const dataDir of dataDirs) await down({ dataDir, progress: () => undefined }).catch(() => undefined);
  await stack?.close();
  await recorder?.close();
});

/** Reads an object of the test namespace from the given control plane. */
const objectIn = (kube: KubeClient, kind: string, name: string) => ({
  get: async <T>(): Promise<T> => {
    const found = await kube.get<T>({ apiVersion: API_VERSION, kind, namespace: stack.namespace, name });
    if (found === undefined) throw new Error(`${kind} ${name} does not exist`);
    return found;
  },
});
const executionIn = (kube: KubeClient, plan: string): Promise<DRPlanExecution> =>
  objectIn(kube, 'DRPlanExecution', ran.get(plan)?.metadata.name ?? '').get<DRPlanExecution>();

async function revertIn(kube: KubeClient, plan: string): Promise<DRPlanExecution> {
  const name = `${plan}-revert`;
  await kube.create({
    apiVersion: API_VERSION,
    kind: 'DRPlanExecution',
    metadata: { name, namespace: stack.namespace },
    spec: {
      planRef: plan,
      operationType: 'Revert',
      revertExecutionRef: ran.get(plan)?.metadata.name ?? '',
    },
  });
  return poll(
    () => objectIn(kube, 'DRPlanExecution', name).get<DRPlanExecution>(),
    ({ status }) => ['Succeeded', 'Failed', 'Cancelled'].includes(status?.phase ?? ''),
  );
}

/** Asserts that the restored execution is a record that does not run again, and that it can be reverted. */
async function expectReverted(kube: KubeClient, plan: string): Promise<void> {
  const copy = await executionIn(kube, plan);
  const { uid } = ran.get(plan)?.metadata ?? {};
  expect(copy.metadata.annotations).toMatchObject({ [ANNOTATIONS.stamp]: uid });
  expect(copy.status).toMatchObject({ phase: 'Succeeded', stageStatuses: [{ phase: 'Succeeded' }] });
  const revert = await revertIn(kube, plan);
  expect(revert.status, revert.status?.message).toMatchObject({ phase: 'Succeeded' });
  expect(condition(await executionIn(kube, plan), 'FullyReverted')).toMatchObject({ status: 'True' });
  expect(await readSiteValue(plan)).toBe('a');
  expect(recorder.effects(`/${plan}/undo`)).toBe(1);
  expect(recorder.of(`/${plan}/call`)).toHaveLength(1);
}

/** Asserts that an execution can be reverted in the original cluster after Temporal has lost its data. */
async function expectRevertedHere(plan: string): Promise<void> {
  const revert = await revertIn(stack.kube, plan);
  expect(revert.status, revert.status?.message).toMatchObject({ phase: 'Succeeded' });
  expect(await readSiteValue(plan)).toBe('a');
  expect(recorder.effects(`/${plan}/undo`)).toBe(1);
}

/** Asserts that the copy of the execution that was active at backup time has failed, and that its plan is unlocked. */
async function expectLiveRunFailed(kube: KubeClient): Promise<void> {
  const copy = await poll(
    () => executionIn(kube, 'waits'),
    ({ status }) => status?.phase === 'Failed',
  );
  expect(copy.status).toMatchObject({ reason: 'RestoredCopy' });
  expect(copy.status?.message).toContain(
    `it was running as "${ran.get('waits')?.status?.temporal?.workflowId ?? ''}"`,
  );
  const plan = await objectIn(kube, 'DRPlan', 'waits').get<{ status?: { currentExecution?: unknown } }>();
  expect(plan.status?.currentExecution).toBeUndefined();
}

describe('a restore', () => {
  it('into an empty control plane and Temporal, with a running bridge, yields records that can be reverted [S5.60]', async () => {
    const dataDir = await newDataDir();
    const began = performance.now();
    const { kubeconfig, endpoints } = await startControlPlane(dataDir, { programs: true });
    const kube = connect(kubeconfig);
    const isUp = performance.now();
    const missing = await droverIn(dataDir, 'restore', archive, '--yes');
    expect(missing.err).toMatch(/the cluster is missing namespace.*nothing was restored/s);
    expect(missing.code).toBe(3);
    const restored = await droverIn(dataDir, 'restore', archive, '--create-namespaces', '--yes');
    expect(restored, restored.err).toMatchObject({ code: 0 });
    const isRestored = performance.now();
    await createSiteSecret(kube);
    await expectLiveRunFailed(kube);
    await expectReverted(kube, 'both-lost');
    logResult(
      `both lost: up ${((isUp - began) / 1000).toFixed(1)} s, restored ${((isRestored - isUp) / 1000).toFixed(1)} s, reverted ${((performance.now() - isRestored) / 1000).toFixed(1)} s`,
    );
    const plan = await objectIn(kube, 'DRPlan', 'plane-lost').get<{ status?: object }>();
    expect(plan.status).toMatchObject({ phase: 'Executed' });
    // Only the revert has run in the new Temporal server.
    const connection = await Connection.connect({ address: endpoints.temporal });
    const ids: string[] = [];
    const temporal = new Client({ connection, namespace: endpoints.temporalNamespace });
    for await (const { workflowId, type } of temporal.workflow.list())
      if (type === 'drPlanExecution') ids.push(workflowId);
    await connection.close();
    expect(ids).toEqual([expect.stringContaining('/both-lost-revert/')]);
    await down({ dataDir, progress: () => undefined });
  });

  it('into an empty control plane with the old Temporal lists the open runs and never sweeps them [S5.60]', async () => {
    const dataDir = await newDataDir();
    const old = ran.get('waits')?.status?.temporal?.workflowId ?? '';
    const { kubeconfig } = await startControlPlane(dataDir, { temporal: servers.temporal, programs: false });
    const kube = connect(kubeconfig);
    const restored = await droverIn(dataDir, 'restore', archive, '--create-namespaces', '--yes');
    expect(restored, restored.err).toMatchObject({ code: 0 });
    const id = clusterId(await readClusterUid(stack.kube));
    expect(restored.out).toContain(`was Running at backup time: ${stack.namespace}/`);
    expect(restored.out).toMatch(new RegExp(`open Temporal runs of cluster ${id}: .*${old}`));
    await createSiteSecret(kube);
    await startControlPlane(dataDir, { temporal: servers.temporal, programs: true });
    await expectLiveRunFailed(kube);
    await expectReverted(kube, 'plane-lost');

    const orphan = await createOrphanRun(kube);
    await poll(
      () => stack.temporal.workflow.getHandle(orphan).describe(),
      ({ status }) => status.name !== 'RUNNING',
    );
    const { status } = await stack.temporal.workflow.getHandle(old).describe();
    expect(status.name).toBe('RUNNING');
    const doctor = await droverIn(dataDir, 'doctor');
    expect(doctor.out).toMatch(new RegExp(`runs of other clusters .*for cluster ${id}: .*${old}`));
    await down({ dataDir, progress: () => undefined });
  });

  it('with an empty Temporal lets the user end active runs and revert finished ones [S5.15] [S5.61]', async () => {
    const second = await startSecondTemporal();
    try {
      const elsewhere = { TEMPORAL_ADDRESS: second.address };
      await kill('bridge', 'worker');
      await restartDeadComponents(elsewhere, elsewhere);
      const running = ran.get('waits')!;
      const stuck = await stack.until(
        running,
        (now) => condition(now, 'Progressing')?.reason === 'TemporalMismatch',
      );
      expect(condition(stuck, 'Progressing')?.message).toContain(
        `drover cancel ${running.metadata.name} --temporal-lost`,
      );
      const lost = await droverIn(
        servers.dataDir,
        ...['cancel', running.metadata.name, '-n', stack.namespace, '--temporal-lost', '--yes'],
      );
      expect(lost, lost.err).toMatchObject({ code: 0 });
      const ended = await stack.ended(running);
      expect(ended.status).toMatchObject({ phase: 'Failed', reason: 'RunLost' });
      expect((await stack.getPlan('waits')).status?.currentExecution).toBeUndefined();
      await expectRevertedHere('temporal-lost');
    } finally {
      await second.stop();
    }
  });
});

/**
 * Starts a run in the new cluster and force-deletes its execution, so that the bridge sweeps it. @returns the workflow
 * ID
 */
async function createOrphanRun(kube: KubeClient): Promise<string> {
  const { namespace } = stack;
  const key = { apiVersion: API_VERSION, kind: 'DRPlanExecution', namespace, name: 'orphan' };
  await kube.create({
    ...key,
    metadata: { name: 'orphan', namespace },
    spec: { planRef: 'waits', operationType: 'Execute' },
  });
  const started = await poll(
    () => kube.get<DRPlanExecution>(key),
    (now) => now?.status?.stageStatuses?.[0]?.phase === 'Running',
  );
  // Remove the finalizer first, so that the bridge does not see the execution terminating.
  await kube.patch(key, { metadata: { finalizers: null } }, { kind: 'merge' });
  expect(started?.metadata.finalizers).toContain(FINALIZERS.execution);
  await kube.delete(key);
  return started?.status?.temporal?.workflowId ?? '';
}
