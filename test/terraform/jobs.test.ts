/**
 * executionMode k8s: Jobs created as the workspace's service account, runners that authenticate with their pod's token,
 * and proof that a runner has died.
 */
import { randomUUID } from 'node:crypto';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { pollFor } from '../support/poll.js';
import { createIdentityCheck } from '../../activities/core/identity.js';
import { openIacServer, type IacServer } from '../../activities/terraform/iac-server.js';
import { JOB_LABEL } from '../../activities/terraform/job.js';
import { createJobActivities } from '../../activities/terraform/job-host.js';
import { LABELS } from '../../api/core/group.js';
import { TERRAFORM_API } from '../../api/terraform/annotations.js';
import { jobName } from '../../api/terraform/operation/terms.js';
import { SERVER_AUDIENCE, type RunPin } from '../../api/terraform/run-pin.js';
import { reviewPodToken } from '../../kube/caller.js';
import type { KubeObject } from '../../kube/object.js';
import { createLog } from '../../runtime/log.js';
import { mintServerToken } from '../../runtime/terraform/server-tokens.js';
import { cachePodReviews } from '../../components/terraform/server/auth/pods.js';
import type { OperationUpdate } from '../../workflows/terraform/contract/activities.js';
import { createAccount } from '../support/accounts.js';
import { openActionTestEnvironment, type ActionTestEnvironment } from '../support/action-driver.js';
import { servers } from '../support/servers.js';
import { fastAndSlowResources, recordingResource } from './support/configurations.js';
import { buildTarArchive, callActivity } from './support/hosts.js';
import { startJobKubelet, type JobKubelet } from './support/job-kubelet.js';
import { expectOk, startTestStateServer, type TestStateServer } from './support/state-server.js';
import { seedRun, preparePlan } from './support/runs.js';

const ACCOUNT = 'engine';
const PLACE = { mode: 'k8s' } as const;
let folder: string;
let server: TestStateServer;
let iac: IacServer;
let env: ActionTestEnvironment;
let player: JobKubelet;
let jobs: ReturnType<typeof createJobActivities>;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'drover-jobs-'));
  env = await openActionTestEnvironment(servers.kubeconfig);
  const { kube, namespace } = env;
  // These runs have no workspace, so admission would reject them.
  const labels = { [LABELS.admission]: 'disabled' };
  await kube.patch(
    { apiVersion: 'v1', kind: 'Namespace', name: namespace },
    { metadata: { labels } },
    { kind: 'merge' },
  );
  server = await startTestStateServer({
    folder: join(folder, 'server'),
    reviewPod: cachePodReviews((token) => reviewPodToken(kube, token, SERVER_AUDIENCE)),
  });
  const text = await mintServerToken(server.keyring, { purpose: 'worker', id: '' });
  iac = await openIacServer({ url: server.url }, { kind: 'text', text });
  await createAccount(kube, { namespace, name: ACCOUNT }, [
    { apiGroups: ['batch'], resources: ['jobs'], verbs: ['create', 'delete'] },
    { apiGroups: [''], resources: ['pods'], verbs: ['list'] },
  ]);
  await createAccount(kube, { namespace, name: 'nobody' }, []);
  player = await startJobKubelet(kube, namespace);
  jobs = createJobActivities({
    server: iac,
    pollMs: 200,
    times: { sync: 100, mirror: 20, endSession: 1000 },
    cluster: { kube, confirmIdentity: createIdentityCheck(), controllerIdentity: false },
    log: createLog({ component: 'worker', level: 'fatal' }),
  });
});
afterAll(async () => {
  await player.close();
  iac.close();
  await server.close();
  await env.close();
  await rm(folder, { recursive: true, force: true });
});

const readLines = async (file: string): Promise<string[]> =>
  (await readFile(join(folder, file), 'utf8').catch(() => '')).split('\n').filter((line) => line !== '');

async function makeK8sRun(
  files: string,
  { account = ACCOUNT, workspace = randomUUID(), job = {} } = {},
): Promise<string> {
  const { namespace } = env;
  const specs = {
    workspace: { configuration: {}, job: { image: 'engine:1', ...job }, serviceAccountName: account },
    run: { workspaceRef: { name: 'network' } },
    remoteData: [],
  } as NonNullable<RunPin['specs']>;
  // A Job whose owning run does not exist would be garbage collected.
  const owner = await env.kube.create<KubeObject>({
    apiVersion: TERRAFORM_API,
    kind: 'TerraformRun',
    metadata: { name: `run-${randomUUID().slice(0, 8)}`, namespace },
    spec: { workspaceRef: { name: 'network' } },
  });
  const variable = { key: 'SCRATCH', value: folder, variableType: 'environment' };
  return seedRun(server, workspace, {
    run: owner.metadata.uid ?? '',
    archive: await buildTarArchive({ 'main.tf': files }),
    variables: Buffer.from(JSON.stringify([{ ...variable, valueFormat: 'string', sensitive: false }])),
    pin: { executionMode: 'k8s', namespace, runName: owner.metadata.name, specs },
  });
}

const start = (run: string, operation: string) =>
  callActivity(jobs.tfStartOperation, { run, operation, place: PLACE });
async function untilOver(run: string, operation: string): Promise<OperationUpdate> {
  let revision = 0;
  return pollFor('the end', async () => {
    const update = await callActivity(jobs.tfWatchOperation, {
      run,
      operation,
      revision,
      place: PLACE,
      waitMs: 10_000,
    });
    revision = update.revision;
    return update.end === undefined ? undefined : update;
  });
}

const readJob = (operation: string) =>
  env.kube.get({ apiVersion: 'batch/v1', kind: 'Job', namespace: env.namespace, name: jobName(operation) });

/** Runs an operation in its pod. */
async function runOperation(run: string, operation: string): Promise<OperationUpdate> {
  await start(run, operation);
  await player.runPod(jobName(operation));
  return untilOver(run, operation);
}

async function planAndPermit(run: string): Promise<void> {
  const { end } = await runOperation(run, `${run}-plan-1`);
  if (end?.verdict.kind !== 'plan' || end.verdict.plan === undefined)
    throw new Error(`no plan: ${JSON.stringify(end)}`);
  const permit = { planDigest: end.verdict.plan.digest, answers: [] };
  await expectOk(server.bridge('PUT', `/runs/v1/${run}/permit`, permit));
}

describe('a Job', () => {
  it('is created once, as the service account, contains no secrets, and runs an operation [T7.2] [T2.3]', async () => {
    const run = await makeK8sRun(recordingResource('first'));
    const job = jobName(`${run}-plan-1`);
    const answer = await start(run, `${run}-plan-1`);
    expect(answer).toEqual({ kind: 'started', hostId: job, host: `Job ${env.namespace}/${job}` });
    expect(await start(run, `${run}-plan-1`)).toEqual(answer);
    const key = { apiVersion: 'batch/v1', kind: 'Job', namespace: env.namespace, name: job };
    const created = await env.kube.get<KubeObject & { spec: unknown }>(key);
    expect(created).toMatchObject({
      metadata: { ownerReferences: [{ kind: 'TerraformRun', uid: run }] },
      spec: { backoffLimit: 0, template: { spec: { serviceAccountName: ACCOUNT, restartPolicy: 'Never' } } },
    });
    expect(JSON.stringify(created)).not.toContain('drover1.');
    await planAndPermit(run);
    const { end } = await runOperation(run, `${run}-apply`);
    expect(end).toMatchObject({
      verdict: { kind: 'apply', verdict: { phase: 'applied' } },
      state: { resourceCount: 1 },
    });
    expect(await readLines('created')).toEqual(['first']);
  });

  it("has the workspace's labels, annotations, tolerations and node selector [T7.2]", async () => {
    const scheduling = {
      nodeSelector: { pool: 'infra' },
      tolerations: [{ key: 'dedicated', operator: 'Equal', value: 'infra', effect: 'NoSchedule' }],
    };
    const annotations = { 'sidecar.istio.io/inject': 'false' };
    const run = await makeK8sRun('', {
      job: { ...scheduling, annotations, labels: { team: 'net', [JOB_LABEL]: 'other' } },
    });
    await start(run, `${run}-plan-1`);
    const metadata = { annotations, labels: { team: 'net', [JOB_LABEL]: `${run}-plan-1` } };
    expect(await readJob(`${run}-plan-1`)).toMatchObject({
      metadata,
      spec: { template: { metadata, spec: scheduling } },
    });
  });

  it('is refused with the cause if Kubernetes rejects a label [T7.2]', async () => {
    const run = await makeK8sRun('', { job: { labels: { team: 'net ops' } } });
    expect(await start(run, `${run}-plan-1`)).toMatchObject({
      kind: 'refused',
      message: expect.stringContaining('"net ops"'),
    });
  });

  it('ends and is deleted when its runner dies beside a sidecar that keeps running [T7.5]', async () => {
    const run = await makeK8sRun('', { job: { nodeSelector: { pool: 'none' } } });
    const plan = `${run}-plan-1`;
    await start(run, plan);
    const runner = {
      nonce: 'a'.repeat(64),
      runner: { hostId: jobName(plan), bootId: 'b', pid: 1, startTime: '1' },
    };
    const engine = { name: 'terraform', version: '1.11.4', digest: '0'.repeat(64) };
    const token = await mintServerToken(server.keyring, { purpose: 'operation', id: plan });
    await expectOk(
      server.withToken(token)('POST', `/ops/v1/${plan}/begin`, { ...runner, engine, lineage: '', serial: 0 }),
    );
    // The Job's own pod cannot be given a second container, so this one takes its place.
    const { kube, namespace } = env;
    const key = { apiVersion: 'v1', kind: 'Pod', namespace };
    const [own] = await pollFor('a pod', async () => {
      const { items } = await kube.list(key, { namespace, labelSelector: `${JOB_LABEL}=${plan}` });
      return items.length === 1 ? items : undefined;
    });
    await kube.patch(
      { ...key, name: own.metadata.name },
      { metadata: { labels: { [JOB_LABEL]: null } } },
      { kind: 'merge' },
    );
    const containers = ['runner', 'proxy'].map((name) => ({ name, image: 'i' }));
    await kube.create({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'meshed', namespace, labels: { [JOB_LABEL]: plan } },
      spec: { nodeSelector: { pool: 'none' }, restartPolicy: 'Never', containers },
    });
    const report = (...states: object[]) => {
      const containerStatuses = states.map((state, index) => ({
        ...containers[index],
        state,
        imageID: '',
        ready: false,
        restartCount: 0,
      }));
      const status = { phase: 'Running', containerStatuses };
      return kube.patch({ ...key, name: 'meshed' }, { status }, { kind: 'merge', subresource: 'status' });
    };
    await report({ running: {} }, { running: {} });
    const watched = { run, operation: plan, revision: 100, place: PLACE, waitMs: 1000 };
    expect(await callActivity(jobs.tfWatchOperation, watched)).toMatchObject({ state: 'started' });
    await report({ terminated: { exitCode: 137, reason: 'OOMKilled' } }, { running: {} });
    expect(await untilOver(run, plan)).toMatchObject({ state: 'lost' });
    expect(await readJob(plan)).toBeUndefined();
  });

  it('is not created if the account lacks permission or the execution mode does not match [T7.2] [T2.5]', async () => {
    const run = await makeK8sRun('', { account: 'nobody' });
    expect(await start(run, `${run}-plan-1`)).toMatchObject({ kind: 'refused', reason: 'Forbidden' });
    const local = { run, operation: `${run}-plan-1`, place: { mode: 'local' } as const };
    expect(await callActivity(jobs.tfStartOperation, local)).toMatchObject({ kind: 'refused' });
  });

  it('whose pod dies during an apply leaves the outcome unknown [T7.5] [T8.7]', async () => {
    const workspace = randomUUID();
    const run = await makeK8sRun(fastAndSlowResources(30), { workspace });
    await planAndPermit(run);
    const apply = `${run}-apply`;
    await start(run, apply);
    await player.runPod(jobName(apply));
    await pollFor('the second resource', async () => (await readLines('created')).includes('slow'));
    // Anything that the runner has not yet reported is lost with its directory.
    const before = await pollFor('the server to receive the progress', async () => {
      const update = await callActivity(jobs.tfWatchOperation, {
        run,
        operation: apply,
        revision: 0,
        place: PLACE,
        waitMs: 0,
      });
      return update.moves.some(({ address }) => address === 'terraform_data.slow') ? update : undefined;
    });
    expect(before.state).toBe('started');
    await pollFor('the state of the first', async () =>
      (await server.store.versions.list(workspace)).find(({ resourceCount }) => resourceCount === 1),
    );
    player.crash(jobName(apply));
    const { end } = await untilOver(run, apply);
    expect(end?.verdict).toMatchObject({
      verdict: {
        phase: 'apply_unknown',
        reason: 'RunnerLost',
        message: expect.stringContaining(`; pod ${jobName(apply)}`),
      },
    });
    // The next plan starts from the stored state. Changes that started but did not finish are listed as in doubt.
    expect(end?.state).toMatchObject({ resourceCount: 1 });
    expect(end?.inDoubt).toEqual([{ address: 'terraform_data.slow', action: 'create', why: 'noEnd' }]);
  });

  it('forged for an operation that runs on a host does not prove that the runner died [T7.5] [SEC15]', async () => {
    const run = await seedRun(server, randomUUID(), {
      archive: await buildTarArchive({ 'main.tf': '' }),
      variables: Buffer.from('[]'),
      pin: {
        namespace: env.namespace,
        specs: {
          workspace: { configuration: {}, serviceAccountName: ACCOUNT },
          run: { workspaceRef: { name: 'network' } },
          remoteData: [],
        },
      },
    });
    const plan = `${run}-plan-1`;
    await preparePlan(server, run);
    const { kube, namespace } = env;
    await kube.create({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'pretended', namespace, labels: { [JOB_LABEL]: plan } },
      spec: { nodeName: 'nowhere', containers: [{ name: 'c', image: 'i' }] },
    });
    await kube.patch(
      { apiVersion: 'v1', kind: 'Pod', namespace, name: 'pretended' },
      { status: { phase: 'Succeeded' } },
      { kind: 'merge', subresource: 'status' },
    );
    const watched = { run, operation: plan, revision: 100, place: PLACE, waitMs: 2000 };
    expect(await callActivity(jobs.tfWatchOperation, watched)).toMatchObject({ state: 'prepared' });
  });

  it('is still waited for when its pod disappears, which does not prove that the runner died [T7.5]', async () => {
    const run = await makeK8sRun(fastAndSlowResources(30));
    const plan = `${run}-plan-1`;
    await start(run, plan);
    const { kube, namespace } = env;
    const pods = { namespace, labelSelector: `batch.kubernetes.io/job-name=${jobName(plan)}` };
    const list = async () => (await kube.list({ apiVersion: 'v1', kind: 'Pod' }, pods)).items;
    await pollFor('a pod', async () => (await list()).length === 1);
    await kube.delete(
      { apiVersion: 'batch/v1', kind: 'Job', namespace, name: jobName(plan) },
      { propagationPolicy: 'Background' },
    );
    await pollFor('no pod', async () => (await list()).length === 0);
    const watched = { run, operation: plan, revision: 100, place: PLACE, waitMs: 2000 };
    expect(await callActivity(jobs.tfWatchOperation, watched)).toMatchObject({ state: 'prepared' });
  });

  it('reports why its pod does not start [T7.2]', async () => {
    const run = await makeK8sRun('', { job: { nodeSelector: { no: 'where' } } });
    const operation = `${run}-plan-1`;
    await start(run, operation);
    const watched = { run, operation, revision: 100, place: PLACE, waitMs: 0 };
    const problem = await pollFor('the problem of the pod', async () => {
      const { podProblem } = await callActivity(jobs.tfWatchOperation, watched);
      return podProblem?.includes(': pod ') ? podProblem : undefined;
    });
    expect(problem).toMatch(/has not started: pod \S+ is not scheduled \(Unschedulable/);
  });

  it('that fails before the operation begins allows the plan to be retried [T16.2] [T7.5]', async () => {
    const run = await makeK8sRun('');
    const plan = `${run}-plan-1`;
    await start(run, plan);
    await player.fail(jobName(plan));
    expect((await untilOver(run, plan)).end?.verdict).toMatchObject({
      kind: 'revoked',
      reason: expect.stringContaining(`pod ${jobName(plan)}`),
    });
    expect(await readJob(plan)).toBeDefined();
    expect(await start(run, `${run}-plan-2`)).toMatchObject({ kind: 'started' });
  });
});

describe('the token of a pod', () => {
  it("grants access only to its own Job's operation, and other pods' tokens do not [T2.3]", async () => {
    const { kube, namespace } = env;
    const run = await makeK8sRun('');
    const plan = `${run}-plan-1`;
    await start(run, plan);
    const podOf = (name: string): Promise<KubeObject> =>
      kube.create<KubeObject>({
        apiVersion: 'v1',
        kind: 'Pod',
        metadata: { name, namespace },
        spec: { serviceAccountName: ACCOUNT, containers: [{ name: 'c', image: 'i' }] },
      });
    const statusOf = async (token: string, path = plan): Promise<number> =>
      (await server.withToken(token)('GET', `/ops/v1/${path}`)).status;
    const own = await podOf(`${jobName(plan)}-abcde`);
    const stranger = await podOf(`stranger-${run.slice(0, 8)}`);
    expect(await statusOf(await player.token(own, ACCOUNT))).toBe(200);
    expect(await statusOf(await player.token(own, ACCOUNT), `${run}-plan-2`)).toBe(403);
    expect(await statusOf(await player.token(stranger, ACCOUNT))).toBe(403);
    // A pod has no access to an operation that runs on a host, regardless of the pod's name.
    const other = await seedRun(server, randomUUID(), {
      archive: Buffer.from('a'),
      variables: Buffer.from('[]'),
      pin: { namespace },
    });
    const named = await podOf(`${jobName(`${other}-plan-1`)}-abcde`);
    expect(await statusOf(await player.token(named, ACCOUNT), `${other}-plan-1`)).toBe(403);
  });
});
