/**
 * An agent executes the runs of its pool without Kubernetes access. If it is killed during an apply, the next agent
 * resumes the run (T2.5, T16.1).
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { pollFor } from '../support/poll.js';
import { TERRAFORM_GROUP } from '../../api/terraform/kind-names.js';
import { clusterId } from '../../api/core/cluster-id.js';
import { readClusterUid } from '../../kube/cluster-id.js';
import type { KubeObject } from '../../kube/object.js';
import { dataPaths } from '../../local/paths.js';
import { packageRoot } from '../../runtime/package-root.js';
import { mintServerToken } from '../../components/terraform/shared/server-tokens.js';
import { openStack, type Stack } from '../support/stack.js';
import { servers } from '../support/servers.js';
import { fastAndSlowResources } from './support/configurations.js';
import { openTestKeyring } from './support/state-server.js';

const POOL = 'north';
const API = `${TERRAFORM_GROUP}/v1alpha1`;
let folder: string;
let stack: Stack;
let agent: ChildProcess | undefined;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'drover-agent-'));
  stack = await openStack();
  const keyring = await openTestKeyring(dataPaths(servers.dataDir).server.keys);
  await writeFile(join(folder, 'token'), await mintServerToken(keyring, { purpose: 'pool', id: POOL }));
});
afterEach(() => stopAgent('SIGKILL'));
afterAll(async () => {
  await stack.close();
  await rm(folder, { recursive: true, force: true });
});

/** Starts an agent that can reach Temporal and the state server, but no cluster. */
async function startAgent(): Promise<void> {
  const cluster = clusterId(await readClusterUid(stack.kube));
  agent = spawn(process.execPath, [join(packageRoot(), 'dist', 'programs', 'worker.js')], {
    env: {
      PATH: process.env.PATH,
      TEMPORAL_ADDRESS: servers.temporal,
      TEMPORAL_NAMESPACE: servers.temporalNamespace,
      DROVER_IAC_POOL: POOL,
      DROVER_IAC_CLUSTER: cluster,
      DROVER_IAC_SERVER_URL: servers.endpoints.server ?? '',
      DROVER_IAC_SERVER_TOKEN: join(folder, 'token'),
      DROVER_IAC_WORK_DIR: join(folder, 'work'),
    },
    stdio: 'ignore',
  });
}

async function stopAgent(signal: NodeJS.Signals): Promise<void> {
  if (agent === undefined || agent.exitCode !== null) return;
  const ended = new Promise<void>((resolve) => agent!.once('exit', () => resolve()));
  agent.kill(signal);
  await ended;
  agent = undefined;
}

const create = (kind: string, name: string, spec: object): Promise<KubeObject> =>
  stack.create<KubeObject>({ apiVersion: API, kind, metadata: { name, namespace: stack.namespace }, spec });
const readLines = async (file: string): Promise<string[]> =>
  (await readFile(join(folder, file), 'utf8').catch(() => '')).split('\n').filter((line) => line !== '');

it("executes the runs of its pool, and after a kill during an apply the host's next agent resumes without repeating work [T2.5] [T16.1] [T7.4]", async () => {
  const { namespace, kube } = stack;
  await kube.create({ apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'engine', namespace } });
  await create('Workspace', 'network', {
    serviceAccountName: 'engine',
    executionMode: 'agent',
    agentPool: POOL,
    autoApply: true,
    configuration: { files: { 'main.tf': fastAndSlowResources(5) } },
    variables: [{ key: 'SCRATCH', value: folder, variableType: 'environment' }],
  });
  await create('TerraformRun', 'one', { workspaceRef: { name: 'network' } });
  await startAgent();
  await pollFor('the slow resource', async () => (await readLines('created')).includes('slow'));
  await stopAgent('SIGKILL');
  await startAgent();
  const phase = (): Promise<string | undefined> =>
    kube
      .get<KubeObject & { status?: { phase?: string } }>({
        apiVersion: API,
        kind: 'TerraformRun',
        namespace,
        name: 'one',
      })
      .then((found) => found?.status?.phase);
  await pollFor('the end of the run', async () => !['pending', 'running', undefined].includes(await phase()));
  expect(await phase()).toBe('applied');
  expect(await readLines('created')).toEqual(['first', 'slow']);
});
