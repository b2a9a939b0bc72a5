/**
 * Workers call run tasks and notify targets, with real HTTP services, a real server, and keys read as service accounts
 * of a real cluster (T10, T11).
 */
import { createHmac, randomUUID } from 'node:crypto';
import { spawn, type ChildProcess } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { ApplicationFailure } from '@temporalio/common';
import { MockActivityEnvironment } from '@temporalio/testing';
import { Client, Connection, type WorkflowHandle } from '@temporalio/client';
import { DefaultLogger, NativeConnection, Worker } from '@temporalio/worker';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { createEgressPolicy } from '../../activities/core/egress.js';
import { createIdentityCheck } from '../../activities/core/identity.js';
import { createTaskActivities } from '../../activities/terraform/tasks/activities.js';
import type { TaskDeps } from '../../activities/terraform/tasks/send.js';
import { createTaskServer } from '../../activities/terraform/tasks/task-server.js';
import { LABELS } from '../../api/core/group.js';
import { untraced } from '../../api/core/trace-context.js';
import { DIGEST_HEADER } from '../../api/terraform/operation/operation.js';
import type { PinnedRunTask, PinnedTarget, RunPin } from '../../api/terraform/run-pin.js';
import { mintServerToken } from '../../runtime/terraform/server-tokens.js';
import { openServerRequests, type ServerRequests } from '../../runtime/terraform/server-requests.js';
import { packageRoot } from '../../runtime/package-root.js';
import type { RunTask, RunTaskSpec } from '../../api/terraform/schema/run-task.js';
import { taskQueues, type ObjectRef } from '../../workflows/core/contract.js';
import {
  PING_WORKFLOW,
  pingWorkflowId,
  type PingAnswer,
  type TfPingInput,
} from '../../workflows/terraform/contract/ping.js';
import {
  TF_TIMES,
  runChildWorkflowIds,
  TF_WORKFLOWS,
  type RunEvent,
  type TaskResult,
  type TfNotifyInput,
  type TfTaskStageInput,
} from '../../workflows/terraform/contract.js';
import type { DeliveryAnswer } from '../../workflows/terraform/contract/activities.js';
import { createAccount } from '../support/accounts.js';
import { openActionTestEnvironment, type ActionTestEnvironment } from '../support/action-driver.js';
import { kill, repairStack } from '../support/stack-processes.js';
import { servers } from '../support/servers.js';
import type { ChildToStart } from './support/parent-workflow.js';
import { startTestStateServer, type TestStateServer } from './support/state-server.js';
import { ONE_RESOURCE_PLAN } from './support/prebuilt-plans.js';
import { installTerraformCrd } from './support/crds.js';
import { uploadPlan, seedRun } from './support/runs.js';

const KEY = 'canary-of-the-key';
/** Suppresses the logs of expected failures. */
const QUIET = { logger: new DefaultLogger('ERROR') };
const INPUTS = { archive: Buffer.from('archive'), variables: Buffer.from('[]') };

interface ReceivedRequest {
  path: string;
  headers: Record<string, string | string[] | undefined>;
  body: string;
}

type Respond = (received: ReceivedRequest) => Promise<{ status: number; text?: string; location?: string }>;

let folder: string;
let server: TestStateServer;
let env: ActionTestEnvironment;
let requests: ServerRequests;
let deps: TaskDeps;
let service: Server;
let url: string;
let received: ReceivedRequest[];
let respond: Respond;
let expectsPing: boolean;
let run: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'drover-send-'));
  [server, env] = await Promise.all([
    startTestStateServer({ folder }),
    openActionTestEnvironment(servers.kubeconfig),
  ]);
  const { kube, namespace } = env;
  const get = [{ apiGroups: [''], resources: ['secrets'], verbs: ['get'] }];
  await createAccount(kube, { namespace, name: 'reader' }, get);
  await createAccount(kube, { namespace, name: 'powerless' }, []);
  service = createServer((request, response) => {
    void (async () => {
      let body = '';
      for await (const chunk of request) body += String(chunk);
      // The stack's own bridge also pings the RunTasks of earlier tests, and may do so late.
      if (!expectsPing && body.includes('"stage":"test"')) return void response.end();
      const one = { path: request.url ?? '', headers: request.headers, body };
      received.push(one);
      const { status, text = '', location } = await respond(one);
      response.writeHead(status, location === undefined ? {} : { location }).end(text);
    })();
  });
  await new Promise<void>((resolve) => service.listen(0, '127.0.0.1', resolve));
  url = `http://127.0.0.1:${(service.address() as AddressInfo).port}`;
  const secret = { keys: { hmac: KEY, bot: `${url}/open-apis/bot/v2/hook/canary-of-the-url` } };
  await kube.create({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'keys', namespace },
    stringData: secret.keys,
  });
  requests = await openServerRequests({
    server: { url: server.url },
    token: { kind: 'text', text: await mintServerToken(server.keyring, { purpose: 'worker', id: '' }) },
    path: '/',
    digestHeader: DIGEST_HEADER,
  });
  deps = {
    server: createTaskServer(requests),
    secrets: { kube, confirmIdentity: createIdentityCheck(), controllerIdentity: false },
    outgoing: { egress: createEgressPolicy({ allowLoopback: true }), traceRequest: untraced },
  };
});
afterAll(async () => {
  requests.close();
  service.closeAllConnections();
  service.close();
  await Promise.all([server.close(), env.close()]);
  await rm(folder, { recursive: true, force: true });
});
beforeEach(() => {
  received = [];
  expectsPing = false;
  respond = () => Promise.resolve({ status: 200 });
});

const keyIn = (key: string) => ({ name: 'keys', key });
const taskOf = (more: Partial<PinnedRunTask> = {}): PinnedRunTask => ({
  name: 'scan',
  namespace: env.namespace,
  endpointUrl: `${url}/scan?x=1`,
  stages: ['pre_plan'],
  enforcementLevel: 'mandatory',
  enabled: true,
  overridable: false,
  timeoutSeconds: 600,
  maxRunSeconds: 3600,
  ...more,
});
const about = {
  requester: 'ann',
  createdAt: '2026-11-30T10:00:00.000Z',
  description: '\u001b[31mmove\u0000',
};
const COMMIT = 'c0ffee'.padEnd(40, '0');
const PULL_REQUEST = {
  workspace: { configuration: { git: { url: 'git@git.example.com:team/infra.git', ref: 'main' } } },
  run: {
    workspaceRef: { name: 'network' },
    vcs: {
      commit: COMMIT,
      branch: 'fix/<b>"x"',
      pullRequest: { number: 7, url: 'https://git.example.com/team/infra/pulls/7' },
    },
  },
  remoteData: [],
};
const makeTaskRun = (task: Partial<PinnedRunTask>, pin: Partial<RunPin> = {}): Promise<string> =>
  seedRun(server, randomUUID(), {
    ...INPUTS,
    pin: { namespace: env.namespace, about, tasks: [taskOf(task)], workdir: 'env', ...pin },
  });

const send = (stage: PinnedRunTask['stages'][number] = 'pre_plan', own = deps): Promise<TaskResult> =>
  new MockActivityEnvironment({}, QUIET).run(createTaskActivities(own).tfSendTask, {
    run,
    stage,
    task: 'scan',
  });
const results = async (stage: PinnedRunTask['stages'][number] = 'pre_plan'): Promise<TaskResult> =>
  (await createTaskActivities(deps).tfTaskResults({ run, stage }))[0]!;
/** Expects the attempt to fail, and returns the failure with its message and retry delay. */
const expectFailure = (work: Promise<unknown>): Promise<ApplicationFailure> =>
  work.then(
    () => expect.unreachable('it succeeded'),
    (error: ApplicationFailure) => error,
  );
const sentBody = (n = 0): Record<string, unknown> => JSON.parse(received[n]!.body) as Record<string, unknown>;

/** Reports a result as a run task service does. */
async function sendCallback(body: Record<string, unknown>, attributes: object): Promise<number> {
  const response = await fetch(body.task_result_callback_url as string, {
    method: 'PATCH',
    headers: {
      authorization: `Bearer ${body.access_token as string}`,
      'content-type': 'application/vnd.api+json',
    },
    body: JSON.stringify({ data: { type: 'task-results', attributes } }),
  });
  return response.status;
}

describe('a request to a task', () => {
  it("has all payload fields, and its exact bytes are signed with a key read as the task's service account [T10.2]", async () => {
    run = await makeTaskRun({
      stages: ['post_plan'],
      hmacKeySecretRef: keyIn('hmac'),
      serviceAccountName: 'reader',
    });
    await uploadPlan(server, run, ONE_RESOURCE_PLAN);
    expect(await send('post_plan')).toMatchObject({ name: 'scan', status: 'running' });
    const { path, headers, body } = received[0]!;
    expect(path).toBe('/scan?x=1');
    expect(headers['content-type']).toBe('application/json');
    expect(headers['user-agent']).toBe('drover');
    expect(headers['x-tfc-task-signature']).toBe(createHmac('sha512', KEY).update(body).digest('hex'));
    const payload = sentBody();
    expect(JSON.stringify(payload)).toBe(body);
    const base = `${server.publicUrl}/api/v2/task-results/${payload.task_result_id as string}`;
    const pin = await deps.server.pin(run);
    expect(payload).toEqual({
      payload_version: 1,
      stage: 'post_plan',
      access_token: expect.stringMatching(/^drover1\.task\./),
      capabilities: { outcomes: true },
      configuration_version_download_url: `${base}/configuration`,
      configuration_version_id: `cv-${run}`,
      is_speculative: false,
      organization_name: env.namespace,
      run_app_url: '',
      run_created_at: about.createdAt,
      run_created_by: 'ann',
      run_id: run,
      run_message: 'move',
      task_result_callback_url: `${base}/callback`,
      task_result_enforcement_level: 'mandatory',
      task_result_id: expect.stringMatching(/^taskrs-[0-9a-f]{32}$/),
      vcs_branch: null,
      vcs_commit_url: null,
      vcs_pull_request_url: null,
      vcs_repo_url: null,
      workspace_app_url: '',
      workspace_id: pin.workspace,
      workspace_name: 'network',
      workspace_working_directory: 'env',
      plan_json_api_url: `${base}/plan-json`,
      plan_changes: { add: 1, change: 0, destroy: 0 },
      resource_changes_api_url: `${base}/resource-changes`,
      task_id: run,
      task_type: 'plan_and_apply',
      task_status: 'running',
      task_description: 'move',
      task_created_at: about.createdAt,
      task_created_by: 'ann',
      task_app_url: null,
      workspace_workdir: 'env',
      workspace_terraform_version: '1.11.4',
      timeout_seconds: 600,
      workspace_execution_mode: 'local',
    });
  });

  it('describes the commit of a run from git [T10.2]', async () => {
    run = await makeTaskRun({}, { specs: PULL_REQUEST });
    await send();
    expect(sentBody()).toMatchObject({
      vcs_branch: 'fix/<b>"x"',
      vcs_commit_url: `https://git.example.com/team/infra/commit/${COMMIT}`,
      vcs_pull_request_url: 'https://git.example.com/team/infra/pulls/7',
      vcs_repo_url: 'https://git.example.com/team/infra',
    });
  });

  it('has no signature without a key, and no plan URL before the plan [T10.2]', async () => {
    run = await makeTaskRun({}, { about: undefined, type: 'plan_only' });
    await send();
    expect(received[0]!.headers).not.toHaveProperty('x-tfc-task-signature');
    const payload = sentBody();
    expect(payload).not.toHaveProperty('plan_json_api_url');
    expect(payload).toMatchObject({ is_speculative: true, run_created_by: '', run_message: '' });
    expect(payload.workspace_terraform_version).toBe('');
    expect(Date.parse(payload.run_created_at as string)).not.toBeNaN();
  });

  it('is not sent, even unsigned, if its service account cannot read the key [T10.2]', async () => {
    const cases: [Partial<PinnedRunTask>, RegExp][] = [
      [{ serviceAccountName: 'powerless' }, /^Forbidden: .*keys/],
      [{ serviceAccountName: 'nobody' }, /^Forbidden: /],
      [{}, /^NoServiceAccount: .* set spec.serviceAccountName$/],
      [{ serviceAccountName: 'reader', hmacKeySecretRef: keyIn('none') }, /^SecretNotFound: .*"none"/],
    ];
    for (const [task, message] of cases) {
      run = await makeTaskRun({ hmacKeySecretRef: keyIn('hmac'), ...task });
      const result = await send();
      expect([result.status, result.message]).toEqual(['error', expect.stringMatching(message)]);
      expect(await results()).toMatchObject({ status: 'error' });
    }
    expect(received).toEqual([]);
  });

  it('is sent five times with one ID within two minutes, after which the task is unreachable [T10.3]', async () => {
    run = await makeTaskRun({});
    respond = () => Promise.resolve({ status: 500, text: 'out of \u001b[1morder' });
    let waits = 0;
    for (let n = 1; n < 5; n += 1) {
      const { message, nextRetryDelay, nonRetryable } = await expectFailure(send());
      expect(nonRetryable).toBe(false);
      expect(message).toMatch(/^127\.0\.0\.1:\d+ returned HTTP 500 \("out of order"\)$/);
      waits += Number(/^(\d+) s$/.exec(String(nextRetryDelay))![1]);
    }
    // The fifth attempt still fits if the first four use their full timeout.
    expect(waits).toBeLessThan(120 - 4 * 15);
    const result = await send();
    expect(result.status).toBe('unreachable');
    expect(result.message).toContain('returned HTTP 500');
    expect(new Set(received.map((_, n) => sentBody(n).task_result_id)).size).toBe(1);
    await send();
    expect(received).toHaveLength(5);
  });

  it('is completed by a callback that arrives before or without a 200 response [T10.3]', async () => {
    run = await makeTaskRun({});
    respond = async ({ body }) => {
      const payload = JSON.parse(body) as Record<string, unknown>;
      expect(await sendCallback(payload, { status: 'passed', message: 'early' })).toBe(200);
      return { status: 503 };
    };
    expect(await send()).toMatchObject({ status: 'passed', message: 'early' });
    run = await makeTaskRun({});
    respond = async ({ body }) => {
      await sendCallback(JSON.parse(body) as Record<string, unknown>, { status: 'failed' });
      return { status: 200 };
    };
    expect(await send()).toMatchObject({ status: 'failed' });
    expect(await results()).toMatchObject({ status: 'failed' });
  });

  it('does not follow redirects, and is not sent to an address that the egress policy blocks [T10.2]', async () => {
    run = await makeTaskRun({});
    respond = () => Promise.resolve({ status: 307, location: `${url}/elsewhere` });
    expect((await expectFailure(send())).message).toMatch(/returned HTTP 307; redirects are not followed$/);
    expect(received.map(({ path }) => path)).toEqual(['/scan?x=1']);
    run = await makeTaskRun({});
    const strict = { ...deps, outgoing: { ...deps.outgoing, egress: createEgressPolicy() } };
    expect(await send('pre_plan', strict)).toMatchObject({
      status: 'error',
      message: expect.stringMatching(/^EgressRefused: 127\.0\.0\.1:\d+ is not allowed/) as string,
    });
    expect(received).toHaveLength(1);
  });

  it('redacts its token and key from error messages [T10.2] [T2.3]', async () => {
    run = await makeTaskRun({ hmacKeySecretRef: keyIn('hmac'), serviceAccountName: 'reader' });
    respond = ({ body }) => {
      const { access_token: token } = JSON.parse(body) as { access_token: string };
      return Promise.resolve({ status: 400, text: `${KEY} ${token}` });
    };
    const { message } = await expectFailure(send());
    expect(message).toMatch(/returned HTTP 400 \("\[redacted\] \[redacted\]"\)$/);
    expect((await results()).message).toBe(message);
  });

  it('is never sent if it is cancelled first [T10.6]', async () => {
    run = await makeTaskRun({});
    const { tfCancelTasks } = createTaskActivities(deps);
    expect(await tfCancelTasks({ run, stage: 'pre_plan' })).toMatchObject([{ status: 'cancelled' }]);
    expect(await send()).toMatchObject({ status: 'cancelled' });
    expect(received).toEqual([]);
    run = randomUUID();
    expect((await expectFailure(send())).nonRetryable).toBe(true);
  });

  it('cannot reach other server routes through a forged run, stage or task [T2.6]', async () => {
    run = await makeTaskRun({});
    const { workspace } = await deps.server.pin(run);
    const { tfTaskResults, tfCancelTasks, tfSendTask } = createTaskActivities(deps);
    const forged = [
      `../../state/v1/${workspace}?`,
      `${run}/slot?x=`,
      '..',
      '%2e%2e',
      `${run}/tasks/pre_plan/scan/call#`,
      `x/../${run}`,
    ];
    for (const made of forged) {
      const stage = made as 'pre_plan';
      for (const work of [
        () => tfTaskResults({ run: made, stage: 'pre_plan' }),
        () => tfTaskResults({ run, stage }),
        () => tfCancelTasks({ run, stage }),
        () => new MockActivityEnvironment({}, QUIET).run(tfSendTask, { run: made, stage, task: made }),
      ])
        expect([made, (await expectFailure(work())).nonRetryable]).toEqual([made, true]);
    }
    expect((await results()).status).toBe('pending');
    expect(received).toEqual([]);
  });
});

describe('workflows', () => {
  const cluster = `tasks-${randomUUID().slice(0, 8)}`;
  let worker: Worker;
  let parents: Worker;
  let running: Promise<unknown>;
  let client: Client;
  let native: NativeConnection;
  let removeCrd: () => Promise<void>;
  beforeAll(async () => {
    removeCrd = await installTerraformCrd(env.kube, 'RunTask');
    const { temporal: address, temporalNamespace: namespace } = servers;
    native = await NativeConnection.connect({ address });
    client = new Client({ connection: await Connection.connect({ address }), namespace });
    worker = await Worker.create({
      connection: native,
      namespace,
      taskQueue: taskQueues(cluster).worker,
      workflowBundle: { codePath: join(packageRoot(), 'dist', 'workflow-bundle.js') },
      activities: createTaskActivities(deps),
    });
    parents = await Worker.create({
      connection: native,
      namespace,
      taskQueue: `${cluster}-parents`,
      workflowsPath: join(packageRoot(), 'test', 'terraform', 'support', 'parent-workflow.ts'),
    });
    running = Promise.all([worker.run(), parents.run()]);
    // The bridge also pings new RunTasks. Stop it, so that only the tests send pings.
    const labels = { [LABELS.admission]: 'disabled' };
    const own = { apiVersion: 'v1', kind: 'Namespace', name: env.namespace };
    await env.kube.patch(own, { metadata: { labels } }, { kind: 'merge' });
    await kill('bridge');
  });
  afterAll(async () => {
    worker.shutdown();
    parents.shutdown();
    await running;
    await repairStack();
    await client.connection.close();
    await native.close();
    await removeCrd();
  });

  /** Creates a RunTask and pings it as the bridge does. */
  async function ping(spec: Partial<RunTaskSpec>, change: Partial<ObjectRef> = {}): Promise<PingAnswer> {
    const made = await env.kube.create<RunTask>({
      apiVersion: 'iac.drover.dev/v1alpha1',
      kind: 'RunTask',
      metadata: { name: `task-${randomUUID().slice(0, 8)}`, namespace: env.namespace },
      spec: { endpointUrl: `${url}/scan`, ...spec },
    });
    expectsPing = true;
    const { name, namespace, uid, generation } = made.metadata;
    const object = { name, namespace, uid, ...change } as ObjectRef;
    return client.workflow.execute(PING_WORKFLOW, {
      workflowId: pingWorkflowId(cluster, object, generation ?? 1),
      taskQueue: taskQueues(cluster).worker,
      args: [{ cluster, object } satisfies TfPingInput],
    }) as Promise<PingAnswer>;
  }

  it('a ping sends a signed test request, and only HTTP 200 counts as success [T10.1] [T10.2]', async () => {
    const signed = { hmacKeySecretRef: keyIn('hmac'), serviceAccountName: 'reader' };
    expect(await ping(signed)).toEqual({ kind: 'answered' });
    expect(sentBody()).toMatchObject({ stage: 'test', access_token: 'test-token', run_id: '' });
    const { headers, body } = received[0]!;
    expect(headers['x-tfc-task-signature']).toBe(createHmac('sha512', KEY).update(body).digest('hex'));
    respond = () => Promise.resolve({ status: 204 });
    expect(await ping({})).toMatchObject({ reason: 'NotAnswered', message: expect.stringContaining('204') });
    expect(await ping({ ...signed, serviceAccountName: 'powerless' })).toMatchObject({ reason: 'Forbidden' });
    expect(received).toHaveLength(2);
  });

  it('a ping requires a matching object in the cluster [T10.1]', async () => {
    expect(await ping({}, { uid: randomUUID() })).toMatchObject({ reason: 'Gone' });
    expect(await ping({}, { name: 'another' })).toMatchObject({ reason: 'Gone' });
    expect(received).toEqual([]);
  });

  /** Starts a child workflow as a run does. @returns the child's handle */
  async function startAsRun(
    child: { type: string; id: (parent: string) => string },
    inputOf: (parent: string) => unknown,
  ): Promise<WorkflowHandle> {
    const parent = `${cluster}/${run}`;
    const workflowId = child.id(parent);
    const toStart: ChildToStart = {
      type: child.type,
      workflowId,
      taskQueue: taskQueues(cluster).worker,
      input: inputOf(parent),
    };
    await client.workflow.start('parentOfTasks', {
      workflowId: parent,
      taskQueue: `${cluster}-parents`,
      args: [toStart],
    });
    const handle = client.workflow.getHandle(workflowId);
    await expect
      .poll(
        () =>
          handle.describe().then(
            () => true,
            () => false,
          ),
        { timeout: 30_000 },
      )
      .toBe(true);
    return handle;
  }
  const startStage = (): Promise<WorkflowHandle> =>
    startAsRun(
      { type: TF_WORKFLOWS.taskStage, id: (parent) => runChildWorkflowIds.tasks(parent, 'pre_plan') },
      (parent) =>
        ({
          cluster,
          parent,
          run,
          stage: 'pre_plan',
          tasks: [{ name: 'scan', isMandatory: true, timeoutMs: 600_000, maxRunMs: 3_600_000 }],
          times: TF_TIMES,
        }) satisfies TfTaskStageInput,
    );

  it('a stage retries a task, accepts its heartbeat, and ends as soon as the result arrives [T10.3] [T10.5] [T17.1]', async () => {
    run = await makeTaskRun({});
    respond = () => Promise.resolve({ status: received.length === 1 ? 503 : 200 });
    const handle = await startStage();
    await expect.poll(() => received.length, { timeout: 30_000 }).toBe(2);
    expect(sentBody(1).task_result_id).toBe(sentBody(0).task_result_id);
    expect(await sendCallback(sentBody(1), { status: 'running' })).toBe(200);
    await expect.poll(async () => (await results()).status, { timeout: 30_000 }).toBe('running');
    const reportedAt = Date.now();
    expect(await sendCallback(sentBody(1), { status: 'passed', message: 'fine' })).toBe(200);
    expect(await handle.result()).toMatchObject([{ name: 'scan', status: 'passed', message: 'fine' }]);
    // If the callback were missed, the wait would take a minute, and each of its requests ten seconds.
    expect(Date.now() - reportedAt).toBeLessThan(5000);
  });

  it('cancelling a stage cancels its unfinished tasks, and later callbacks are rejected [T10.4] [T10.6]', async () => {
    run = await makeTaskRun({});
    const handle = await startStage();
    await expect.poll(() => received.length, { timeout: 30_000 }).toBe(1);
    await handle.cancel();
    expect(await handle.result()).toMatchObject([{ name: 'scan', status: 'cancelled' }]);
    expect(await sendCallback(sentBody(), { status: 'passed' })).toBe(410);
    expect(await results()).toMatchObject({ status: 'cancelled' });
  });

  it("a notification is sent to every target, with each target's retry count [T11.1] [T11.3]", async () => {
    const target: PinnedTarget = {
      name: 'ops',
      namespace: env.namespace,
      notificationType: 'webhook',
      endpointUrl: `${url}/hook`,
      events: ['task_failed'],
      enabled: true,
      retryCount: 1,
      retryIntervalSeconds: 1,
      timeoutSeconds: 5,
    };
    const notifications = [target, { ...target, name: 'other', endpointUrl: `${url}/other` }];
    run = await makeTaskRun({}, { notifications });
    respond = ({ path }) => Promise.resolve({ status: path === '/hook' ? 500 : 200 });
    const handle = await startAsRun(
      { type: TF_WORKFLOWS.notify, id: (parent) => runChildWorkflowIds.notify(parent, 'task_failed') },
      (parent) =>
        ({
          cluster,
          parent,
          run,
          event: 'task_failed',
          targets: ['ops', 'other'],
        }) satisfies TfNotifyInput,
    );
    const deliveries: unknown = await handle.result();
    expect(deliveries).toMatchObject([
      { name: 'ops', status: 'failed', responseStatusCode: 500 },
      { name: 'other', status: 'success', responseStatusCode: 200 },
    ]);
    expect(received.filter(({ path }) => path === '/hook')).toHaveLength(2);
  });
});

describe('the example run task', () => {
  let child: ChildProcess;
  let endpointUrl: string;
  beforeAll(async () => {
    child = spawn(process.execPath, [join(packageRoot(), 'examples', 'terraform', 'run-task.mjs')], {
      env: { HOST: '127.0.0.1', PORT: '0', HMAC_KEY: KEY, MAX_DESTROYED: '0' },
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    const [line] = await new Promise<string[]>((resolve) => {
      createInterface({ input: child.stdout! }).once('line', (text) => resolve([text]));
    });
    endpointUrl = `http://127.0.0.1:${/\d+$/.exec(line!)![0]}/`;
  });
  afterAll(() => child.kill());

  const ended = async (): Promise<TaskResult> => {
    for (;;) {
      const result = await results('post_plan');
      if (!['pending', 'running'].includes(result.status)) return result;
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
  };

  it('reads the plan, passes or fails it, and rejects invalid signatures [T10.2] [T10.4]', async () => {
    const signed = { hmacKeySecretRef: keyIn('hmac'), serviceAccountName: 'reader' };
    const one = { ...signed, endpointUrl, stages: ['post_plan'] as PinnedRunTask['stages'] };
    run = await makeTaskRun(one);
    await uploadPlan(server, run, ONE_RESOURCE_PLAN);
    await send('post_plan');
    expect(await ended()).toMatchObject({
      status: 'passed',
      message: '0 of 1 resources will be destroyed; the limit is 0',
    });
    const destroying = {
      ...ONE_RESOURCE_PLAN,
      artefacts: new Map([
        ...ONE_RESOURCE_PLAN.artefacts,
        ['planJson', Buffer.from('{"resource_changes":[{"change":{"actions":["delete","create"]}}]}')],
      ]),
    };
    run = await makeTaskRun(one);
    await uploadPlan(server, run, destroying);
    await send('post_plan');
    expect(await ended()).toMatchObject({ status: 'failed', message: expect.stringMatching(/^1 of 1/) });
    run = await makeTaskRun({ endpointUrl });
    expect((await expectFailure(send())).message).toMatch(/returned HTTP 401$/);
    for (const [body, status] of [
      ['', 401],
      ['not json', 400],
    ] as const) {
      const signature = status === 401 ? 'x' : createHmac('sha512', KEY).update(body).digest('hex');
      const headers = { 'x-tfc-task-signature': signature };
      expect((await fetch(endpointUrl, { method: 'POST', body, headers })).status).toBe(status);
    }
  });
});

describe('a notification target', () => {
  const targetOf = (more: Partial<PinnedTarget> = {}): PinnedTarget => ({
    name: 'ops',
    namespace: env.namespace,
    notificationType: 'webhook',
    endpointUrl: `${url}/hook`,
    events: ['approval_required'],
    enabled: true,
    retryCount: 2,
    retryIntervalSeconds: 7,
    timeoutSeconds: 5,
    ...more,
  });
  const makeTargetRun = async (more: Partial<PinnedTarget> = {}): Promise<void> => {
    // An advisory task does not block the plan.
    const enforcementLevel = 'advisory';
    run = await makeTaskRun({ enforcementLevel }, { notifications: [targetOf(more)] });
  };
  const deliver = (
    attempt = 1,
    more: { about?: string; reason?: string; event?: RunEvent } = {},
  ): Promise<DeliveryAnswer> =>
    new MockActivityEnvironment({ attempt }, QUIET).run(createTaskActivities(deps).tfDeliver, {
      run,
      event: 'approval_required' as const,
      target: 'ops',
      attempt: 1,
      ...more,
    });
  const bot = {
    notificationType: 'lark_robot' as const,
    secretRef: { name: 'keys', key: 'hmac' },
    endpointUrlFrom: { name: 'keys', key: 'bot' },
    serviceAccountName: 'reader',
  };
  const makeBotRun = async (): Promise<void> => {
    const { endpointUrl: _, ...rest } = targetOf(bot);
    run = await makeTaskRun({}, { notifications: [rest] });
  };

  it('receives JSON with IDs, the event and a signature, which custom headers cannot override [T11.1] [T11.3]', async () => {
    await makeTargetRun({
      secretRef: keyIn('hmac'),
      serviceAccountName: 'reader',
      customHeaders: { 'X-Team': 'blue', 'X-IaC-Event': 'forged', 'x-iac-signature': 'forged' },
    });
    await uploadPlan(server, run, ONE_RESOURCE_PLAN);
    expect(await deliver()).toEqual({ status: 'success', responseStatusCode: 200 });
    const { headers, body, path } = received[0]!;
    expect(path).toBe('/hook');
    expect(headers).toMatchObject({
      'x-team': 'blue',
      'x-iac-event': 'approval_required',
      'x-iac-signature': `sha256=${createHmac('sha256', KEY).update(body).digest('hex')}`,
    });
    const pin = await deps.server.pin(run);
    expect(sentBody()).toEqual({
      event: 'approval_required',
      timestamp: expect.any(String) as string,
      task: {
        id: run,
        name: pin.runName,
        type: 'plan_and_apply',
        status: 'apply_pending',
        description: 'move',
        created_by: 'ann',
        created_at: about.createdAt,
        app_url: null,
        plan_changes: { add: 1, change: 0, destroy: 0 },
      },
      workspace: {
        id: pin.workspace,
        name: 'network',
        namespace: env.namespace,
        terraform_version: '1.11.4',
        app_url: null,
      },
    });
  });

  it('is told the commit, as JSON or as plain text in a card [T11.1]', async () => {
    for (const notificationType of ['webhook', 'lark_robot'] as const) {
      run = await makeTaskRun({}, { specs: PULL_REQUEST, notifications: [targetOf({ notificationType })] });
      respond = () => Promise.resolve({ status: 200, text: '{"code":0}' });
      await deliver();
    }
    expect(sentBody(0)).toMatchObject({
      task: { vcs: { commit: COMMIT, branch: 'fix/<b>"x"', pull_request: 7 } },
    });
    const text = { tag: 'plain_text', content: 'commit c0ffee000000 on fix/<b>"x"' };
    expect(sentBody(1)).toMatchObject({ card: { elements: expect.arrayContaining([{ tag: 'div', text }]) } });
  });

  it('is told the reason of a failure, which is one word [T11.1]', async () => {
    await makeTargetRun({ events: ['task_failed'] });
    await deliver(1, { event: 'task_failed', reason: 'FetchFailed' });
    expect(sentBody()).toMatchObject({ task: { reason: 'FetchFailed', error_message: null } });
    expect(await deliver(1, { event: 'task_failed', reason: 'call this number' })).toMatchObject({
      status: 'failed',
    });
    expect(received).toHaveLength(1);
  });

  it('does not receive unsubscribed events, events that did not occur, or arbitrary text [T11.1]', async () => {
    await makeTargetRun({ events: ['approval_required', 'task_applying', 'task_completed'] });
    for (const forged of [
      { event: 'drift_detected' },
      { event: 'task_applying' },
      { event: 'task_completed' },
      { about: 'go to evil.example' },
    ] as const)
      expect(await deliver(1, forged)).toMatchObject({ status: 'failed' });
    expect(received).toEqual([]);
  });

  it('is retried with its configured count and interval, after which its last response is reported [T11.3]', async () => {
    await makeTargetRun();
    respond = () => Promise.resolve({ status: 500, text: 'no' });
    for (const attempt of [1, 2]) {
      const { nextRetryDelay, nonRetryable } = await expectFailure(deliver(attempt));
      expect([nextRetryDelay, nonRetryable]).toEqual(['7 s', false]);
    }
    expect(await deliver(3)).toEqual({
      status: 'failed',
      responseStatusCode: 500,
      errorMessage: expect.stringMatching(/^127\.0\.0\.1:\d+ returned HTTP 500 \("no"\)$/) as string,
    });
    expect(received[0]!.headers).not.toHaveProperty('x-iac-signature');
    respond = () => Promise.resolve({ status: 410 });
    expect(await deliver()).toMatchObject({ status: 'failed', responseStatusCode: 410 });
    respond = () => Promise.resolve({ status: 302, location: `${url}/elsewhere` });
    expect((await expectFailure(deliver())).message).toMatch(
      /returned HTTP 302; redirects are not followed$/,
    );
    expect(received.map(({ path }) => path)).not.toContain('/elsewhere');
  });

  it('is not notified if its key or URL cannot be read, or if it sets a reserved HTTP header [T11.2] [T11.3]', async () => {
    const cases: [Partial<PinnedTarget>, RegExp][] = [
      [{ secretRef: keyIn('hmac'), serviceAccountName: 'powerless' }, /^Forbidden: /],
      [{ secretRef: keyIn('hmac') }, /^NoServiceAccount: /],
      [{ endpointUrlFrom: keyIn('hmac'), serviceAccountName: 'reader' }, /^InvalidURL: /],
      [{ customHeaders: { 'Transfer-Encoding': 'chunked' } }, /^InvalidHeader: /],
      [{ customHeaders: { Host: 'internal' } }, /^InvalidHeader: /],
    ];
    for (const [target, message] of cases) {
      await makeTargetRun(target);
      expect(await deliver()).toEqual({
        status: 'failed',
        errorMessage: expect.stringMatching(message) as string,
      });
    }
    expect(received).toEqual([]);
  });

  it.each([
    ['wecom_robot', '{"errcode":0}', '{"errcode":93000}', '{"errcode":45009}'],
    ['dingtalk_robot', '{"errcode":0}', '{"errcode":310000}', '{"errcode":130101}'],
    ['teams', '1', 'returned HTTP error 400', 'returned HTTP error 429'],
  ] as const)(
    'of type %s is delivered only if the response body says so [T11.3]',
    async (notificationType, ok, final, busy) => {
      await makeTargetRun({ notificationType });
      respond = () => Promise.resolve({ status: 200, text: ok });
      expect(await deliver()).toEqual({ status: 'success', responseStatusCode: 200 });
      expect(received[0]!.body.toString()).toContain('approval_required: network');
      respond = () => Promise.resolve({ status: 200, text: final });
      expect(await deliver()).toMatchObject({ status: 'failed', responseStatusCode: 200 });
      respond = () => Promise.resolve({ status: 200, text: busy });
      expect((await expectFailure(deliver())).nonRetryable).toBe(false);
    },
  );

  it('of type pagerduty receives an event with the routing key [T11.3]', async () => {
    await makeTargetRun({
      notificationType: 'pagerduty',
      secretRef: keyIn('hmac'),
      serviceAccountName: 'reader',
    });
    respond = () => Promise.resolve({ status: 202, text: '{"status":"success"}' });
    expect(await deliver()).toEqual({ status: 'success', responseStatusCode: 202 });
    expect(sentBody()).toMatchObject({
      routing_key: KEY,
      payload: { summary: 'approval_required: network', severity: 'info' },
    });
  });

  it('that is a Lark bot receives a plain-text card, signed again on each attempt, and its URL is never revealed [T11.2] [T11.3]', async () => {
    await makeBotRun();
    respond = () => Promise.resolve({ status: 200, text: '{"code":11232,"msg":"too many"}' });
    const { message } = await expectFailure(deliver());
    expect(message).toMatch(/^127\.0\.0\.1:\d+ returned HTTP 200 .*11232.*; Lark returns code 0/);
    respond = () => Promise.resolve({ status: 200, text: '{"code":0}' });
    await new Promise((resolve) => setTimeout(resolve, 1100));
    expect(await deliver(2)).toEqual({ status: 'success', responseStatusCode: 200 });
    const [first, second] = [sentBody(0), sentBody(1)];
    for (const { timestamp, sign } of [first, second]) {
      const right = createHmac('sha256', `${timestamp as string}\n${KEY}`).digest('base64');
      expect(sign).toBe(right);
    }
    expect(Number(second.timestamp)).toBeGreaterThan(Number(first.timestamp));
    expect(JSON.stringify(first.card)).toContain('"content":"move"');
    expect(JSON.stringify(first.card)).not.toContain('lark_md');
    respond = ({ path }) => Promise.resolve({ status: 500, text: path });
    expect((await expectFailure(deliver())).message).not.toContain('canary-of-the-url');
  });

  it('that is a Lark bot succeeds only on code 0, is not retried on 190xx, and receives at most 20 KB [T11.3]', async () => {
    await makeBotRun();
    const cases: [string, 'again' | 'failed' | 'success'][] = [
      ['{"code":0}', 'success'],
      ['{"StatusCode":0,"StatusMessage":"success"}', 'success'],
      ['{"code":19021}', 'failed'],
      ['{"code":19024}', 'failed'],
      ['{"code":9499}', 'again'],
      ['ok', 'again'],
    ];
    for (const [text, end] of cases) {
      respond = () => Promise.resolve({ status: 200, text });
      const what = await deliver().then(
        ({ status }) => status,
        () => 'again',
      );
      expect([text, what]).toEqual([text, end]);
    }
    const [description, requester] = ['\u{1f692}'.repeat(2000), '\u{1f692}'.repeat(2000)];
    const { endpointUrl: _, ...rest } = targetOf(bot);
    run = await makeTaskRun({}, { notifications: [rest], about: { ...about, requester, description } });
    received = [];
    respond = () => Promise.resolve({ status: 200, text: '{"code":0}' });
    await deliver(1, { about: 'HostSilent' });
    expect(Buffer.byteLength(received[0]!.body)).toBeLessThanOrEqual(20 * 1024);
  });
});
