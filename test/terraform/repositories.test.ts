/** What ordinary repositories need from the runner, on both engines and with real providers (T19). */
import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { ENGINE_NAMES, type EngineName } from '../../api/terraform/engine/engine.js';
import { pollFor } from '../support/poll.js';
import { fastAndSlowResources } from './support/configurations.js';
import { ensureRealProviders, type RealProviders } from './support/real-providers.js';
import {
  createRunnerTestEnv,
  getOperationVerdict,
  signalIfAlive,
  waitForProcessExit,
  type RunnerTestEnv,
  type TestOperation,
  type TestOperationOptions,
} from './support/runner-env.js';
import { startSentinelServer } from './support/sentinel-server.js';

let real: RealProviders;
let env: RunnerTestEnv;
beforeAll(async () => {
  real = await ensureRealProviders();
}, 900_000);
beforeEach(async () => {
  env = await createRunnerTestEnv();
});
afterEach(() => env.close());

const APPLIED = { phase: 'applied' };
const NO_CHANGES = { phase: 'planned', hasChanges: false };
const CHANGES = { phase: 'planned', hasChanges: true };

async function finish(operation: TestOperation): Promise<unknown> {
  await waitForProcessExit(await operation.start());
  return getOperationVerdict(await operation.result());
}

async function readOutputs(): Promise<Record<string, unknown>> {
  const { outputs } = JSON.parse((await env.state())!.bytes.toString('utf8')) as {
    outputs: Record<string, { value: unknown }>;
  };
  return Object.fromEntries(Object.entries(outputs).map(([name, { value }]) => [name, value]));
}

function useEngine(name: EngineName) {
  function preparePlan(given: TestOperationOptions): Promise<TestOperation> {
    const engine = real.engines[name];
    return env.plan({
      ...given,
      pin: { engine: { name, version: engine.version }, ...given.pin },
      order: { engine, cliConfigFile: real.cliConfigFile },
    });
  }
  async function prepareApply(given: TestOperationOptions, { isElsewhere = false } = {}) {
    const plan = await preparePlan(given);
    expect(await finish(plan)).toEqual(CHANGES);
    if (isElsewhere) await rm(plan.paths.root, { recursive: true });
    return env.apply(plan);
  }
  return {
    preparePlan,
    prepareApply,
    plan: async (given: TestOperationOptions) => finish(await preparePlan(given)),
    apply: async (...args: Parameters<typeof prepareApply>) => finish(await prepareApply(...args)),
  };
}

describe.each(ENGINE_NAMES)('on %s', (name) => {
  const { preparePlan, prepareApply, plan, apply } = useEngine(name);

  it('ephemeral variables reach the apply, from the workspace and from a var-file [T5.4] [T19.3]', async () => {
    const main = `
variable "password" { ephemeral = true }
variable "realm" {
  ephemeral = true
  default   = "unset"
}
resource "null_resource" "session" {
  provisioner "local-exec" {
    command     = "echo $LOGIN > $SCRATCH/login"
    environment = { LOGIN = "\${var.password}@\${var.realm}" }
  }
}`;
    const verdict = await apply({
      files: { 'main.tf': main, 'realm.tfvars': 'realm = "staff"' },
      variables: [{ key: 'password', value: 'open-sesame', sensitive: true }],
      pin: { options: { varFiles: ['realm.tfvars'] } },
    });
    expect(verdict).toEqual(APPLIED);
    expect(await env.readLines('login')).toEqual(['open-sesame@staff']);
  });

  it('a failed replacement is a partial failure, and the next run repairs it [T8.9] [T8.7]', async () => {
    const release = (version: number, command: string) => ({
      files: `resource "terraform_data" "app" {
  triggers_replace = ${version}
  provisioner "local-exec" { command = "${command}" }
}`,
    });
    expect(await apply(release(1, 'exit 0'))).toEqual(APPLIED);
    expect(await apply(release(2, 'exit 3'))).toMatchObject({
      phase: 'failed',
      reason: 'ApplyFailed',
      isPartial: true,
    });
    expect(await env.stateResources()).toMatchObject([{ instances: [{ status: 'tainted' }] }]);
    expect(await apply(release(2, 'exit 0'))).toEqual(APPLIED);
  });

  it('an archive that the plan built exists on another host, and its sources have the modes of a checkout [T8.1] [T5.2]', async () => {
    const main = `
data "archive_file" "site" {
  type        = "tar.gz"
  source_dir  = "\${path.module}/site"
  output_path = "\${path.module}/build/site.tar.gz"
}
resource "terraform_data" "upload" {
  provisioner "local-exec" { command = "tar tvzf \${data.archive_file.site.output_path} > $SCRATCH/listed" }
}`;
    const files = { 'main.tf': main, 'site/index.html': 'welcome' };
    expect(await apply({ files }, { isElsewhere: true })).toEqual(APPLIED);
    expect(await env.readLines('listed')).toEqual([expect.stringMatching(/^-rw-r--r-- .* index\.html$/)]);
  });

  it('terraform.workspace has the configured value, and the state is kept [T19.4]', async () => {
    const given = {
      files: `resource "random_pet" "queue" { prefix = terraform.workspace }
output "queue" { value = random_pet.queue.id }`,
      pin: { options: { terraformWorkspace: 'prod' } },
    };
    expect(await apply(given)).toEqual(APPLIED);
    expect((await readOutputs()).queue).toMatch(/^prod-/);
    expect(await plan(given)).toEqual(NO_CHANGES);
  });

  it('later var-files override earlier ones, variables override both, and auto follows the type [T19.3] [T19.7]', async () => {
    const main = `
variable "tier" {}
variable "region" {}
variable "owner" {}
variable "zones" { type = list(string) }
variable "policy" { type = string }
output "all" { value = [var.tier, var.region, var.owner, var.zones, var.policy] }`;
    const verdict = await apply({
      files: {
        'app/main.tf': main,
        'app/terraform.tfvars': 'region = "automatic"',
        'shared.tfvars': 'tier = "small"\nregion = "north"\nowner = "file"\nzones = []',
        'app/envs/my prod.tfvars.json': '{"tier": "large"}',
      },
      variables: [
        { key: 'owner', value: 'workspace' },
        { key: 'zones', value: '["a", "b"]', valueFormat: 'auto' },
        { key: 'undeclared', value: '["a"]', valueFormat: 'auto' },
        { key: 'policy', value: '{"allow": "${all}"}', valueFormat: 'auto' },
      ],
      pin: { workdir: 'app', options: { varFiles: ['../shared.tfvars', 'envs/my prod.tfvars.json'] } },
    });
    expect(verdict).toEqual(APPLIED);
    expect((await readOutputs()).all).toEqual([
      'large',
      'north',
      'workspace',
      ['a', 'b'],
      '{"allow": "${all}"}',
    ]);
  });

  it.each([
    ['backend', undefined],
    ['cloud', 'prod'],
  ])(
    'a %s block is overridden, even in an override file, and never contacted [T19.1]',
    async (block, terraformWorkspace) => {
      const old = await startSentinelServer();
      onTestFinished(old.close);
      const settings =
        block === 'backend'
          ? `backend "http" { address = "http://${old.host}/state" }`
          : `cloud {\n hostname = "${old.host}"\n organization = "team"\n workspaces { name = "prod" }\n}`;
      const backend = `terraform {\n${settings}\n}\n`;
      const given = (resources: string): TestOperationOptions => ({
        files: { 'backend.tf': backend, 'zz_override.tf': backend, 'main.tf': resources },
        pin: { options: { overrideBackend: true, terraformWorkspace } },
      });
      expect(await apply(given('resource "random_pet" "a" {}'))).toEqual(APPLIED);
      // Only the state now names the provider that the destroy needs.
      expect(await apply(given('resource "terraform_data" "b" {}'), { isElsewhere: true })).toEqual(APPLIED);
      expect(await env.stateResources()).toMatchObject([{ name: 'b' }]);
      expect(old.connections()).toBe(0);
    },
  );

  it('parallelism limits the apply, and the log level reaches the log without secrets [T19.5]', async () => {
    const files = `
variable "secret" {}
resource "terraform_data" "step" {
  count = 3
  provisioner "local-exec" {
    command = "echo start >> $SCRATCH/steps; echo \${var.secret}; sleep 0.3; echo end >> $SCRATCH/steps"
  }
}`;
    const operation = await prepareApply({
      files,
      variables: [{ key: 'secret', value: 'canary-of-the-log', sensitive: true }],
      pin: { options: { parallelism: 1, logLevel: 'debug' } },
    });
    expect(await finish(operation)).toEqual(APPLIED);
    expect((await env.readLines('steps')).join(' ')).toBe('start end start end start end');
    const log = (await env.server.worker('GET', `/ops/v1/${operation.id}/log/err`)).bytes.toString('utf8');
    expect(log).toContain('[DEBUG]');
    expect(log + (await operation.log())).not.toContain('canary-of-the-log');
  });

  it('a refresh-only apply accepts drift and changes no resource [T19.6]', async () => {
    const file = join(env.scratch, 'motd');
    const files = `resource "local_file" "motd" {\n filename = "${file}"\n content = "hello"\n}\n`;
    const refresh = {
      files: `${files}resource "terraform_data" "new" {}`,
      pin: { options: { refreshOnly: true as const } },
    };
    expect(await apply({ files })).toEqual(APPLIED);
    await writeFile(file, 'edited');
    expect(await apply(refresh, { isElsewhere: true })).toEqual(APPLIED);
    // This provider reports an edited file as deleted.
    expect(await env.stateResources()).toEqual([]);
    expect(await readFile(file, 'utf8')).toBe('edited');
    expect(await plan(refresh)).toEqual(NO_CHANGES);
  });

  it('abspath() and path.cwd have the same value in every run, and lead to the files of the run [T19.8]', async () => {
    const module = `
resource "terraform_data" "script" {
  triggers_replace = [abspath(path.module), path.cwd]
  provisioner "local-exec" { command = "cp \${abspath(path.module)}/note $SCRATCH/note" }
}`;
    const given = {
      files: { 'env/main.tf': 'module "m" { source = "../m" }', 'm/main.tf': module, 'm/note': 'found' },
      pin: { workdir: 'env' },
    };
    expect(await apply(given, { isElsewhere: true })).toEqual(APPLIED);
    expect(await env.readLines('note')).toEqual(['found']);
    const again = await preparePlan({ ...given, pin: { ...given.pin, type: 'plan_only' } });
    expect(await finish(again)).toEqual(NO_CHANGES);
    expect(await readdir(join(env.scratch, 'workspaces'))).toEqual([]);
  });
});

describe('on either engine', () => {
  const { preparePlan, prepareApply, plan } = useEngine('terraform');

  it.each([
    ['envs/test.tfvars', 'but the configuration has no file "envs/test.tfvars"'],
    ['envs', 'which is a directory'],
    ['../op.json', 'which is outside the configuration'],
  ])('the var-file %s fails the plan before the engine starts [T19.3]', async (file, problem) => {
    const files = { 'main.tf': '', 'envs/prod.tfvars': '' };
    expect(await plan({ files, pin: { options: { varFiles: ['envs/prod.tfvars', file] } } })).toEqual({
      phase: 'failed',
      reason: 'InvalidVarFile',
      message: expect.stringContaining(`spec.varFiles[1] is "${file}", ${problem}`) as string,
    });
  });

  it('a runner does not start with an option that it does not implement [T19.9]', async () => {
    const options = { parallelism: 1, ofALaterRelease: true };
    expect(await plan({ files: '', pin: { options } })).toMatchObject({
      phase: 'failed',
      message: expect.stringContaining('would ignore ofALaterRelease; upgrade') as string,
    });
  });

  it("a crashed runner's state is recovered from the location that the options select [T19.1] [T7.4]", async () => {
    const operation = await prepareApply({
      files: fastAndSlowResources(2),
      pin: { options: { overrideBackend: true, terraformWorkspace: 'prod' } },
    });
    const pid = await operation.start();
    await pollFor('the slow resource', async () => (await env.readLines('created')).includes('slow'));
    signalIfAlive(pid, 'SIGKILL');
    await waitForProcessExit(pid);
    await operation.salvage();
    expect(await env.stateResources()).toMatchObject([{ name: 'first' }, { name: 'slow' }]);
  });

  it('only a configuration that needs the path waits for it, even if its holder crashes [T19.8]', async () => {
    const planOnly = { type: 'plan_only' } as const;
    const wait = 'touch $SCRATCH/holding; until test -e $SCRATCH/go; do sleep 0.1; done; echo {}';
    const holder = await preparePlan({
      files: `data "external" "wait" { program = ["sh", "-c", "${wait}"] }`,
      pin: planOnly,
    });
    const pid = await holder.start();
    await pollFor('the first plan', async () => (await readdir(env.scratch)).includes('holding'));
    const files = 'output "path" { value = abspath(path.root) }';

    expect(await plan({ files: 'output "path" { value = path.root }' })).toEqual(CHANGES);
    const impatient = await preparePlan({ files, pin: planOnly, times: { stablePath: 1 } });
    expect(await finish(impatient)).toEqual(CHANGES);
    expect(await impatient.log()).toContain('this plan may show changes of absolute paths');
    expect(await plan({ files, pin: { planTimeoutMs: 1 } })).toMatchObject({ reason: 'WorkdirBusy' });

    const waiting = await preparePlan({ files });
    await waiting.start();
    await pollFor('the wait', () => waiting.seen().syncs.find((sync) => sync.waiting !== undefined));
    signalIfAlive(pid, 'SIGKILL');
    await writeFile(join(env.scratch, 'go'), '');
    expect(await finish(await env.apply(waiting))).toEqual(APPLIED);
    expect(await readOutputs()).toEqual({ path: join(env.scratch, 'workspaces', env.workspace) });
  });
});
