/** Actions on a second, real control plane that is killed and restarted while they run. */
import { randomUUID } from 'node:crypto';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client, Connection } from '@temporalio/client';
import { bundleWorkflowCode, DefaultLogger, NativeConnection, Runtime } from '@temporalio/worker';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parse, stringify } from 'yaml';
import { poll } from '../support/poll.js';
import { createEgressPolicy } from '../../activities/core/egress.js';
import { createActivities } from '../../activities/index.js';
import type { Action, ActionStatus } from '../../api/plan/types.js';
import type { KubeClient } from '../../kube/client.js';
import type { KubeObject } from '../../kube/object.js';
import { down, up } from '../../local/index.js';
import type { UpOptions, UpResult } from '../../local/index.js';
import { taskQueues } from '../../workflows/core/contract.js';
import type { ActionOutcome, ActionTask } from '../../workflows/plan/contract/tasks.js';
import { connect, openActionTestEnvironment } from '../support/attempts.js';
import type { ActionTestEnvironment } from '../support/attempts.js';
import type { oneAction } from '../support/one-action.js';
import { createRandomKeySealer, sealTask } from '../support/seals.js';
import { servers } from '../support/servers.js';
import { startWorkers } from '../support/workers.js';
import type { StartedWorkers } from '../support/workers.js';

const cluster = `target-${randomUUID().slice(0, 8)}`;
const taskQueue = taskQueues(cluster).worker;
const sealer = createRandomKeySealer();
const SECRET = 'site-b';
let testEnv: ActionTestEnvironment;
let options: UpOptions;
let second: UpResult;
/** An admin client for the second cluster. */
let targetKube: KubeClient;
let native: NativeConnection;
let client: Client;
let workers: StartedWorkers;

beforeAll(async () => {
  testEnv = await openActionTestEnvironment(servers.kubeconfig);
  options = {
    dataDir: await mkdtemp(join(tmpdir(), 'drover-second-')),
    ephemeral: true,
    // Temporal, the bridge and the worker are shared with the first cluster.
    temporal: servers.temporal,
    temporalNamespace: servers.temporalNamespace,
    crdDir: 'deploy/crds',
    progress: () => undefined,
  };
  second = await up(options);
  targetKube = connect(second.kubeconfig);
  await targetKube.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: testEnv.namespace } });
  await secret(SECRET, await readFile(second.kubeconfig, 'utf8'));

  const logger = new DefaultLogger('ERROR');
  Runtime.install({ logger });
  native = await NativeConnection.connect({ address: servers.temporal });
  client = new Client({
    connection: await Connection.connect({ address: servers.temporal }),
    namespace: servers.temporalNamespace,
  });
  workers = await startWorkers({
    connection: native,
    namespace: servers.temporalNamespace,
    cluster,
    workflowBundle: await bundleWorkflowCode({
      workflowsPath: new URL('../support/one-action.ts', import.meta.url).pathname,
      logger,
    }),
    activities: createActivities({
      kube: testEnv.kube,
      sealer,
      egress: createEgressPolicy({ allowLoopback: true, apiServers: [testEnv.kube.server] }),
      log: pino({ level: 'silent' }),
      notes: { send: () => undefined },
      controllerIdentity: true,
    }),
  });
});
afterAll(async () => {
  await workers?.stop();
  await client?.connection.close();
  await native?.close();
  await down(options);
  await rm(options.dataDir, { recursive: true, force: true });
  await testEnv.close();
});

const secret = (name: string, kubeconfig: string): Promise<KubeObject> =>
  testEnv.kube.create({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name, namespace: testEnv.namespace },
    data: { kubeconfig: Buffer.from(kubeconfig).toString('base64') },
  });

let position = 0;

/** Starts an action as a run would. With `undo`, it undoes an earlier outcome instead. */
async function start(
  action: Partial<Action> & { type: 'Job' | 'KubernetesResource' },
  undo?: { at: ActionTask['at']; forward: ActionStatus },
) {
  const at = undo?.at ?? { stage: 0, workflow: 0, action: (position += 1) };
  const retry = { limit: 40, intervalMs: 500, backoffMultiplier: 1, maxIntervalMs: 500 };
  const named = { name: 'act', target: { kubeconfigSecretRef: { name: SECRET } }, ...action };
  const workflowId = `target-${randomUUID()}`;
  const handle = await client.workflow.start<typeof oneAction>('oneAction', {
    taskQueue,
    workflowId,
    args: [
      {
        input: {
          name: named.name,
          type: action.type,
          dependsOn: [],
          timeoutMs: 60_000,
          retry,
          capture: false,
          interruptible: true,
          uses: [],
        },
        bounds: { undoStepMs: 60_000, settleMs: 60_000, pauseReminderMs: 600_000 },
        task: sealTask(
          sealer,
          {
            run: { ...testEnv.run, cluster },
            at,
            direction: undo === undefined ? 'forward' : 'undo',
            round: 0,
            name: named.name,
            type: action.type,
            timeoutMs: 60_000,
            retry,
            body: { action: named, params: {}, manager: '0123456789ab' },
            outputs: {},
            phases: {},
            ...(undo !== undefined && { forward: undo.forward }),
          },
          workflowId,
        ),
      },
    ],
  });
  return { at, handle, result: (): Promise<ActionOutcome> => handle.result() };
}

const configMap = (name: string) =>
  `{apiVersion: v1, kind: ConfigMap, metadata: {name: ${name}, namespace: ${testEnv.namespace}}}`;
const find = (kube: KubeClient, kind: string, name: string, apiVersion = 'v1') =>
  kube.get({ apiVersion, kind, namespace: testEnv.namespace, name });

function statusOf(outcome: ActionOutcome): ActionStatus {
  const { phase, round } = outcome;
  const outputs = 'outputs' in outcome ? outcome.outputs : undefined;
  return { name: 'act', phase, round, ...(outputs !== undefined && { outputs }) };
}

/** Kills the second API server and returns a function that restarts it. */
function killServer(): () => Promise<void> {
  const { apiserver } = second.endpoints.pids;
  if (apiserver === null) throw new Error('the second control plane has no API server');
  process.kill(apiserver, 'SIGKILL');
  return async () => {
    second = await up(options);
    expect(second.started).toContain('apiserver');
  };
}

describe('actions with a target', () => {
  it('act on that cluster only, and are undone there [S3.54]', async () => {
    const made = await start({ type: 'KubernetesResource', resource: { manifest: configMap('one') } });
    const outcome = await made.result();
    expect(outcome).toMatchObject({ phase: 'Succeeded', retryCount: 0 });
    expect(await find(targetKube, 'ConfigMap', 'one')).toBeDefined();
    expect(await find(testEnv.kube, 'ConfigMap', 'one')).toBeUndefined();

    const undone = await start(
      { type: 'KubernetesResource', resource: { manifest: configMap('one') } },
      { at: made.at, forward: statusOf(outcome) },
    );
    expect(await undone.result()).toMatchObject({ phase: 'Succeeded' });
    expect(await find(targetKube, 'ConfigMap', 'one')).toBeUndefined();
  });

  it('are retried while the cluster is down, name the cluster, and succeed once it is back [S3.54]', async () => {
    const restart = killServer();
    const action = await start({ type: 'KubernetesResource', resource: { manifest: configMap('two') } });
    let message = '';
    await poll(async () => {
      const { raw } = await action.handle.describe();
      message = JSON.stringify(raw.pendingActivities?.map(({ lastFailure }) => lastFailure) ?? []);
      return message.includes('cannot be reached');
    });
    expect(message).toContain(
      `Kubernetes API of cluster \\"drover\\" from Secret ${testEnv.namespace}/${SECRET} (${second.endpoints.kubernetes}) cannot be reached`,
    );
    await restart();
    const outcome = await action.result();
    expect(outcome).toMatchObject({ phase: 'Succeeded' });
    expect(outcome.retryCount).toBeGreaterThan(0);
    expect(await find(targetKube, 'ConfigMap', 'two')).toBeDefined();
  });

  it('find their Job again after the cluster restarts', async () => {
    const pod = {
      metadata: { annotations: { 'sim.drover.dev/duration': '4s' } },
      spec: { restartPolicy: 'Never', containers: [{ name: 'main', image: 'example/none' }] },
    };
    const action = await start({
      type: 'Job',
      job: { namespace: testEnv.namespace, template: { spec: { backoffLimit: 0, template: pod } } },
    });
    const jobs = () =>
      targetKube.list({ apiVersion: 'batch/v1', kind: 'Job' }, { namespace: testEnv.namespace });
    await poll(async () => (await jobs()).items.length === 1);
    await killServer()();
    expect(await action.result()).toMatchObject({ phase: 'Succeeded' });
    expect((await jobs()).items).toHaveLength(1);
    const here = await testEnv.kube.list(
      { apiVersion: 'batch/v1', kind: 'Job' },
      { namespace: testEnv.namespace },
    );
    expect(here.items).toEqual([]);
  });

  it('fail permanently on a disallowed kubeconfig, before anything is sent', async () => {
    const kubeconfig = parse(await readFile(second.kubeconfig, 'utf8')) as {
      users: { user: Record<string, unknown> }[];
    };
    const [user] = kubeconfig.users;
    if (user === undefined) throw new Error('the kubeconfig has no user');
    user.user = { exec: { apiVersion: 'client.authentication.k8s.io/v1', command: 'touch' } };
    await secret('with-exec', stringify(kubeconfig));
    const action = await start({
      type: 'KubernetesResource',
      resource: { manifest: configMap('three') },
      target: { kubeconfigSecretRef: { name: 'with-exec' } },
    });
    expect(await action.result()).toMatchObject({
      phase: 'Failed',
      reason: 'InvalidKubeconfig',
      effect: 'None',
      message: expect.stringContaining('user "drover:admin": exec is not allowed'),
    });
  });
});
