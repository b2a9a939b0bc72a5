/**
 * An agent executes the runs of its pool without Kubernetes access. If it is killed during an apply, the next agent
 * resumes the run (T2.5, T16.1).
 */
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { pollFor } from '../support/poll.js';
import { TERRAFORM_GROUP } from '../../api/terraform/kind-names.js';
import type { KubeObject } from '../../kube/object.js';
import { openStack, type Stack } from '../support/stack.js';
import { startAgentProcess } from './support/agent-process.js';
import { fastAndSlowResources } from './support/configurations.js';

const POOL = 'north';
const API = `${TERRAFORM_GROUP}/v1alpha1`;
let folder: string;
let stack: Stack;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'drover-agent-'));
  stack = await openStack();
});
afterAll(async () => {
  await stack.close();
  await rm(folder, { recursive: true, force: true });
});

async function startAgent(): ReturnType<typeof startAgentProcess> {
  const agent = await startAgentProcess(stack.kube, { pool: POOL, folder });
  onTestFinished(agent.kill);
  return agent;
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
  const agent = await startAgent();
  await pollFor('the slow resource', async () => (await readLines('created')).includes('slow'));
  await agent.kill();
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
