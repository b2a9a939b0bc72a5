/** A team moves a repository and its state to Drover: whole runs with real providers, in every execution mode (T19). */
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { ENGINE_NAMES, type EngineName } from '../../api/terraform/engine/engine.js';
import { jobName, operationId } from '../../api/terraform/operation/terms.js';
import type { WorkspaceSpec } from '../../api/terraform/schema/workspace.js';
import { createAccount } from '../support/accounts.js';
import { drover } from '../support/drover.js';
import { pollFor } from '../support/poll.js';
import { servers } from '../support/servers.js';
import { repairStack, restartDeadComponents, stop } from '../support/stack-processes.js';
import { openStack, unique, type Stack } from '../support/stack.js';
import { startAgentProcess } from './support/agent-process.js';
import { getRejectionMessage } from './support/iac-objects.js';
import { startJobKubelet } from './support/job-kubelet.js';
import { ensureRealProviders, type RealProviders } from './support/real-providers.js';
import { createWorkspaceHelpers, type WorkspaceHelpers } from './support/workspaces.js';

let real: RealProviders;
let stack: Stack;
let iac: WorkspaceHelpers;
let folder: string;
beforeAll(async () => {
  real = await ensureRealProviders();
  await stop('worker');
  await restartDeadComponents({}, real.workerEnv);
  stack = await openStack('tf-adopt');
  iac = createWorkspaceHelpers(stack);
  folder = await mkdtemp(join(tmpdir(), 'drover-adoption-'));
}, 900_000);
afterAll(async () => {
  await stack.close();
  await repairStack();
  await rm(folder, { recursive: true, force: true });
});

/** Runs `drover tf` and asserts its exit code. @returns all of its output */
async function tf(code: number, ...args: string[]): Promise<string> {
  const { code: actual, out, err } = await drover('tf', ...args, '-n', stack.namespace);
  expect(actual, `tf ${args.join(' ')}: ${out}${err}`).toBe(code);
  return out + err;
}

const settingsOf = (engine: EngineName): Partial<WorkspaceSpec> => ({
  engine,
  terraformVersion: real.engines[engine].version,
});

/** A repository with a backend, a CLI workspace and a var-file. */
const repositoryFiles = (states: string): Record<string, string> => ({
  'backend.tf': `terraform {\n  backend "local" { workspace_dir = "${states}" }\n}\n`,
  'main.tf': `
variable "words" { type = number }
variable "zones" {
  type    = list(string)
  default = []
}
resource "random_pet" "cluster" {
  prefix = terraform.workspace
  length = var.words
}
output "zones" { value = var.zones }`,
  'prod.tfvars': 'words = 3\n',
});
const ADOPTED = { overrideBackend: true, terraformWorkspace: 'prod', varFiles: ['prod.tfvars'] };

/** Applies the repository as its team did before Drover. @returns the file that `state pull` wrote */
async function applyAndPullState(engine: EngineName, files: Record<string, string>): Promise<string> {
  const cwd = join(folder, engine);
  await mkdir(cwd);
  for (const [name, text] of Object.entries(files)) await writeFile(join(cwd, name), text);
  const env = { PATH: process.env.PATH, TF_CLI_CONFIG_FILE: real.cliConfigFile, CHECKPOINT_DISABLE: '1' };
  const run = (...args: string[]) => promisify(execFile)(real.engines[engine].path, args, { cwd, env });
  await run('init');
  await run('workspace', 'new', 'prod');
  await run('apply', '-auto-approve', '-var-file=prod.tfvars');
  const file = join(cwd, 'pulled.tfstate');
  await writeFile(file, (await run('state', 'pull')).stdout);
  return file;
}

it.each(ENGINE_NAMES)(
  'on %s, autoApply waits while the state is empty, and the plan is empty once the state is pushed [T19.2] [T19.1] [T19.7]',
  async (engine) => {
    const files = repositoryFiles(join(folder, `${engine}-states`));
    const pulled = await applyAndPullState(engine, files);
    const name = await iac.workspace('', { ...settingsOf(engine), ...ADOPTED, configuration: { files } });

    const early = await iac.start(name);
    const { acknowledge, planDigest = '' } = await iac.until(early, (status) => 'acknowledge' in status);
    expect(acknowledge).toEqual([
      { word: 'EmptyState', why: expect.stringContaining(`drover tf state push ${name}`) as string },
    ]);
    await iac.annotate('TerraformRun', early, { 'iac.drover.dev/approve': planDigest });
    expect(await iac.event(early, 'Acknowledge')).toContain('ack=EmptyState');
    await tf(0, 'reject', early, '--yes');
    await iac.untilWorkspace(name, ({ status }) => status?.state !== 'waiting_apply' && !status?.lock);

    await tf(0, 'state', 'push', name, '--file', pulled, '--yes');
    await iac.untilWorkspace(name, ({ status }) => (status?.stateVersion?.resourceCount ?? 0) > 0);
    expect(await iac.ended(await iac.start(name))).toMatchObject({ phase: 'planned_and_finished' });
    const run = unique('run');
    await tf(0, 'run', name, '--name', run, '--var', 'zones=["a","b"]', '--yes');
    const { changesAdd, outputs } = await iac.ended(run);
    expect([changesAdd, JSON.parse(outputs?.zones ?? '')]).toEqual([0, ['a', 'b']]);
  },
);

it('an acknowledged first apply creates the resources, and invalid settings are rejected [T19.2] [T19.3] [T19.6]', async () => {
  const configuration = { files: repositoryFiles(join(folder, 'unused')) };
  const name = await iac.workspace('', { ...settingsOf('terraform'), ...ADOPTED, configuration });
  const run = unique('run');
  expect(await tf(5, 'run', name, '--name', run, '--log-level', 'info', '--yes')).toContain('state is empty');
  await tf(0, 'approve', run, '--ack', 'EmptyState', '--watch', '--yes');
  expect(await iac.ended(run)).toMatchObject({ phase: 'applied', changesAdd: 1 });
  expect(await tf(0, 'logs', run)).toContain('[INFO]');

  expect(await getRejectionMessage(iac.change('Workspace', name, { varFiles: ['../a.tfvars'] }))).toContain(
    'spec.varFiles[0]: is "../a.tfvars", which is outside the configuration',
  );
  expect(await getRejectionMessage(iac.start(name, { refreshOnly: true, isDestroy: true }))).toContain(
    'refreshOnly cannot be used with',
  );
});

it('a run that waits for the path of its workspace reports that in status [T19.8]', async () => {
  const [holding, go] = [join(folder, 'holding'), join(folder, 'go')];
  const wait = `touch ${holding}; until test -e ${go}; do sleep 0.1; done; echo {}`;
  const main = `data "external" "wait" { program = ["sh", "-c", "${wait}"] }\noutput "path" { value = path.cwd }`;
  const name = await iac.workspace(main, { ...settingsOf('terraform'), autoApply: false });
  onTestFinished(() => writeFile(go, ''));
  await iac.start(name, { type: 'plan_only' });
  await pollFor('the first plan', () => existsSync(holding));
  const run = await iac.start(name);
  expect(JSON.stringify(await iac.waitForProgressReason(run, 'WorkdirBusy'))).toContain(
    'uses abspath() or path.cwd',
  );
  await writeFile(go, '');
  await iac.waitForProgressReason(run, 'ApprovalRequired');
  await tf(0, 'reject', run, '--yes');
});

/** Uses every provider. The ConfigMap is in the real API server, where the test can read and change it. */
const manyProviders = (configMap: string): Record<string, string> => ({
  'main.tf': `
provider "kubernetes" { config_path = ${JSON.stringify(servers.kubeconfig)} }
resource "random_id" "release" { byte_length = 4 }
resource "time_static" "created" {}
resource "tls_private_key" "host" { algorithm = "ED25519" }
data "external" "colour" { program = ["echo", "{\\"name\\": \\"blue\\"}"] }
data "archive_file" "site" {
  type        = "zip"
  source_dir  = "\${path.module}/site"
  output_path = "\${path.module}/site.zip"
}
resource "null_resource" "upload" {
  provisioner "local-exec" { command = "test -s site.zip" }
}
data "local_file" "index" { filename = "\${path.module}/site/index.html" }
resource "kubernetes_config_map_v1" "site" {
  metadata {
    name      = "${configMap}"
    namespace = "${stack.namespace}"
  }
  data = {
    colour  = data.external.colour.result.name
    index   = data.local_file.index.content
    key     = tls_private_key.host.public_key_openssh
    release = "\${random_id.release.hex} \${time_static.created.year}"
  }
}`,
  'site/index.html': 'welcome',
});

const configMapKey = (name: string) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  namespace: stack.namespace,
  name,
});

async function expectDeployed(run: string, configMap: string): Promise<void> {
  const status = await iac.ended(run);
  expect(status, status.message).toMatchObject({ phase: 'applied', changesAdd: 5 });
  expect(await stack.kube.get(configMapKey(configMap))).toMatchObject({
    data: { colour: 'blue', index: 'welcome', key: expect.stringMatching(/^ssh-ed25519 /) as string },
  });
}

it('an agent applies a configuration with real providers, and a refresh-only run accepts its drift [T2.5] [T19.6]', async () => {
  const agent = await startAgentProcess(stack.kube, { pool: 'real', folder, env: real.workerEnv });
  onTestFinished(agent.kill);
  const name = await iac.workspace('', {
    ...settingsOf('opentofu'),
    executionMode: 'agent',
    agentPool: 'real',
    configuration: { files: manyProviders('by-agent') },
  });
  await expectDeployed(await iac.start(name), 'by-agent');

  await stack.kube.patch(configMapKey('by-agent'), { data: { colour: 'red' } }, { kind: 'merge' });
  expect(await tf(0, 'run', name, '--refresh-only', '--yes')).toContain('applied');
  expect(await tf(0, 'state', 'pull', name)).toMatch(/"colour": ?"red"/);
  expect(await stack.kube.get(configMapKey('by-agent'))).toMatchObject({ data: { colour: 'red' } });
}, 600_000);

it('Jobs apply a configuration with real providers from the mirror that their image names [T7.2] [T8.1]', async () => {
  const { kube, namespace } = stack;
  await createAccount(kube, { namespace, name: 'engine' }, [
    { apiGroups: ['batch'], resources: ['jobs'], verbs: ['create'] },
    { apiGroups: [''], resources: ['pods'], verbs: ['list'] },
  ]);
  const kubelet = await startJobKubelet(kube, namespace, real.workerEnv);
  onTestFinished(kubelet.close);
  const name = await iac.workspace('', {
    ...settingsOf('terraform'),
    executionMode: 'k8s',
    job: { image: 'engine:1' },
    serviceAccountName: 'engine',
    configuration: { files: manyProviders('by-job') },
  });
  const run = await iac.start(name);
  const uid = (await iac.get('TerraformRun', run))?.metadata.uid ?? '';
  await kubelet.runPod(jobName(operationId(uid, { kind: 'plan', n: 1 })));
  await kubelet.runPod(jobName(operationId(uid, { kind: 'apply' })));
  await expectDeployed(run, 'by-job');
}, 600_000);
