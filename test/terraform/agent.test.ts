/**
 * An agent executes the runs of its pool without Kubernetes access. If it is killed during an apply, the next agent
 * resumes the run (T2.5, T16.1).
 */
import { execFileSync } from 'node:child_process';
import { mkdir, mkdtemp, readFile, rm, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { pollFor } from '../support/poll.js';
import { TERRAFORM_GROUP } from '../../api/terraform/kind-names.js';
import type { KubeObject } from '../../kube/object.js';
import { openStack, type Stack } from '../support/stack.js';
import { startAgentProcess } from './support/agent-process.js';
import { fastAndSlowResources } from './support/configurations.js';
import { ensureRealProviders } from './support/real-providers.js';
import { startReleaseMirror } from './support/release-mirror.js';
import { createWorkspaceHelpers } from './support/workspaces.js';

const POOL = 'north';
const API = `${TERRAFORM_GROUP}/v1alpha1`;
let folder: string;
let stack: Stack;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'drover-agent-'));
  stack = await openStack();
  const metadata = { name: 'engine', namespace: stack.namespace };
  await stack.kube.create({ apiVersion: 'v1', kind: 'ServiceAccount', metadata });
});
afterAll(async () => {
  await stack.close();
  await rm(folder, { recursive: true, force: true });
});

async function startAgent(options = {}): ReturnType<typeof startAgentProcess> {
  const agent = await startAgentProcess(stack.kube, { pool: POOL, folder, ...options });
  onTestFinished(agent.kill);
  return agent;
}

const create = (kind: string, name: string, spec: object): Promise<KubeObject> =>
  stack.create<KubeObject>({ apiVersion: API, kind, metadata: { name, namespace: stack.namespace }, spec });
const readLines = async (file: string): Promise<string[]> =>
  (await readFile(join(folder, file), 'utf8').catch(() => '')).split('\n').filter((line) => line !== '');
const finalStatusOf = (name: string) => createWorkspaceHelpers(stack).ended(name);

it("executes the runs of its pool, and after a kill during an apply the host's next agent resumes without repeating work [T2.5] [T16.1] [T7.4]", async () => {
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
  expect(await finalStatusOf('one')).toMatchObject({ phase: 'applied' });
  expect(await readLines('created')).toEqual(['first', 'slow']);
});

it('without an engine downloads one from the mirror in its settings, and stops on SIGTERM [T2.7]', async () => {
  const host = join(folder, 'bare');
  await mkdir(host);
  await symlink(execFileSync('which', ['gpgv'], { encoding: 'utf8' }).trim(), join(host, 'gpgv'));
  const mirror = await startReleaseMirror(host);
  onTestFinished(() => mirror.close());
  const { path, version } = (await ensureRealProviders()).engines.terraform;
  const { archive } = await mirror.publish('terraform', version, await readFile(path));
  const agent = await startAgent({
    pool: 'bare',
    folder: host,
    env: {
      PATH: host,
      DROVER_IAC_ENGINE_DOWNLOADS: 'true',
      DROVER_IAC_TERRAFORM_MIRROR: mirror.downloads.mirrors.terraform,
      DROVER_IAC_ENGINE_KEYS: mirror.downloads.keysFile,
    },
  });
  await create('Workspace', 'downloaded', {
    serviceAccountName: 'engine',
    executionMode: 'agent',
    agentPool: 'bare',
    autoApply: true,
    terraformVersion: version,
    configuration: { files: { 'main.tf': 'resource "terraform_data" "a" {}' } },
  });
  await create('TerraformRun', 'two', { workspaceRef: { name: 'downloaded' } });
  const status = await finalStatusOf('two');
  expect(status.phase, JSON.stringify(status)).toBe('applied');
  expect(mirror.requests).toContain(archive);
  expect(await agent.stop()).toBe(0);
});
