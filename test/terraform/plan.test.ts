/** Plans with the real engine, with each runner in its own process. */
import { readFile, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { pollFor } from '../support/poll.js';
import { OPERATION_STEPS } from '../../api/terraform/operation/terms.js';
import type { OperationResult } from '../../api/terraform/operation/result.js';
import type { PlanFacts } from '../../api/terraform/plans/facts.js';
import { recordingResource } from './support/configurations.js';
import { expectOk } from './support/state-server.js';
import {
  createRunnerTestEnv,
  listFilesRecursively,
  waitForProcessExit,
  getOperationVerdict,
  type TestOperationOptions,
  type RunnerTestEnv,
} from './support/runner-env.js';

let env: RunnerTestEnv;
beforeEach(async () => {
  env = await createRunnerTestEnv();
});
afterEach(() => env.close());

async function runPlan(options: TestOperationOptions) {
  const plan = await env.plan(options);
  await plan.start();
  const result = await plan.result();
  return { plan, result, verdict: getOperationVerdict(result) };
}

it('a plan is created, stored and read back, and lists its changes [T6.1] [T6.2] [T4.4]', async () => {
  const { plan, result, verdict } = await runPlan({
    files: `resource "terraform_data" "odd" {\n  for_each = toset(["a b", "c/d:e \\"f\\""])\n  input = each.key\n}\noutput "o" { value = 1 }\n`,
  });
  expect(verdict).toEqual({ phase: 'planned', hasChanges: true });
  expect(result).toMatchObject({
    engine: {
      name: 'terraform',
      version: plan.order.engine!.version,
      digest: expect.stringMatching(/^[0-9a-f]{64}$/),
    },
    end: { kind: 'engine', end: { kind: 'exited', code: 2 } },
    plan: { add: 2, change: 0, destroy: 0, outputs: ['o'] },
  });
  expect(result.plan?.resources.map(({ address }) => address)).toEqual([
    'terraform_data.odd["a b"]',
    'terraform_data.odd["c/d:e \\"f\\""]',
  ]);
  const stored = async (name: string): Promise<Buffer> =>
    (await env.server.worker('GET', `/runs/v1/${plan.run}/artefact/${name}`)).bytes;
  expect((await stored('planJson')).toString('utf8')).toContain('"format_version":"1.');
  expect((await stored('planFile')).subarray(0, 2).toString()).toBe('PK');
  expect(await plan.log()).toContain('"type":"change_summary"');
  const steps = plan.seen().syncs.map(({ step }) => OPERATION_STEPS.indexOf(step));
  expect(steps).toEqual([...steps].sort((a, b) => a - b));
  expect(steps.at(-1)).toBe(OPERATION_STEPS.indexOf('saving_plan'));
});

it('only the exit code determines whether a plan has changes, and output changes count [T6.1]', async () => {
  const outputs = await runPlan({ files: 'output "o" { value = 1 }\n' });
  expect(outputs.verdict).toEqual({ phase: 'planned', hasChanges: true });
  expect(outputs.result.plan).toMatchObject({ add: 0, change: 0, destroy: 0, resources: [], outputs: ['o'] });
  const nothing = await runPlan({ files: 'locals {\n  a = 1\n}\n' });
  expect(nothing.verdict).toEqual({ phase: 'planned', hasChanges: false });
});

it('mode, targets and replacements reach the engine', async () => {
  const files = recordingResource('first') + recordingResource('second');
  const apply = await env.prepareApply({ files });
  await apply.start();
  expect(getOperationVerdict(await apply.result())).toEqual({ phase: 'applied' });
  const counts = async (plan: NonNullable<TestOperationOptions['operation']>['plan']) =>
    (await runPlan({ files, operation: { plan } })).result.plan;
  expect(await counts({ mode: 'destroy', targets: [], replace: [] })).toMatchObject({ add: 0, destroy: 2 });
  expect(await counts({ mode: 'destroy', targets: ['terraform_data.first'], replace: [] })).toMatchObject({
    destroy: 1,
  });
  expect(await counts({ mode: 'normal', targets: [], replace: ['terraform_data.first'] })).toMatchObject({
    add: 1,
    destroy: 1,
  });
  expect(await counts({ mode: 'refreshOnly', targets: [], replace: [] })).toMatchObject({
    hasChanges: false,
  });
});

it('a drift check does not report a change of outputs alone [T13.3]', async () => {
  const operation = { plan: { mode: 'refreshOnly' as const, targets: [], replace: [] } };
  const { plan, result, verdict } = await runPlan({ files: 'output "o" { value = 1 }\n', operation });
  expect(result.end).toEqual({ kind: 'engine', end: { kind: 'exited', code: 2 } });
  expect(verdict).toEqual({ phase: 'planned', hasChanges: false });
  const { driftDigest } = (await expectOk(env.server.worker('GET', `/runs/v1/${plan.run}/plan`)))
    .plan as PlanFacts;
  expect(driftDigest).toMatch(/^[0-9a-f]{64}$/);
  // The published digest is keyed, so that values cannot be guessed from it.
  expect([
    result.written?.driftFingerprint,
    await readFile(join(plan.paths.root, 'drift'), 'utf8'),
  ]).not.toContain(driftDigest);
});

/** Configurations that fail to plan: label, files, operation overrides, expected reason and expected message. */
const FAILING_PLANS = [
  ['syntax', { 'main.tf': 'resource "x" {\n' }, {}, 'InitFailed', /init/],
  [
    'an unknown reference',
    { 'main.tf': 'output "o" {\n  value = local.none\n}\n' },
    {},
    'PlanFailed',
    /main\.tf:2: .*Reference to undeclared local value/,
  ],
  ['an unavailable provider', { 'main.tf': 'resource "null_resource" "x" {}\n' }, {}, 'InitFailed', /init: /],
  [
    'a backend',
    { 'main.tf': 'terraform {\n  backend "http" {}\n}\n' },
    {},
    'BackendConflict',
    /main\.tf, line 2/,
  ],
  [
    'a backend in JSON',
    { 'x.tf.json': '{"terraform":[{"backend":{"http":{}}}]}' },
    {},
    'BackendConflict',
    /x\.tf\.json, line 1/,
  ],
  [
    'encryption',
    { 'main.tf': 'terraform {\n  encryption {}\n}\n' },
    {},
    'EncryptionUnsupported',
    /encryption/,
  ],
  [
    'a missing workdir',
    { 'main.tf': '' },
    { workdir: 'env/prod' },
    'InvalidConfiguration',
    /workdir is "env\/prod"/,
  ],
  ['a path that escapes the archive', { '../x.tf': '' }, {}, 'InvalidArchive', /escapes the archive/],
  [
    'a missing engine version',
    { 'main.tf': '' },
    { engine: { name: 'terraform', version: '1.2.3' } },
    'EngineNotFound',
    /cannot find terraform 1\.2\.3/,
  ],
  [
    'an archive that differs from the pinned one',
    { 'main.tf': '' },
    { inputs: { archive: '0'.repeat(64) } },
    'FetchFailed',
    /was stored with digest/,
  ],
  ['no configuration', { 'main.tf': '' }, { inputs: {} }, 'FetchFailed', /has no configuration/],
] as const;

it('a failed plan reports the reason [T5.2] [T5.3] [T2.4]', async () => {
  // Prevents the engine from searching the network for providers.
  const cliConfigFile = join(env.scratch, 'mirror.tfrc');
  await writeFile(
    cliConfigFile,
    `provider_installation {\n  filesystem_mirror {\n    path = "${env.scratch}"\n  }\n}\n`,
  );
  const ends = await Promise.all(
    FAILING_PLANS.map(([, files, operation]) =>
      runPlan({ files: { ...files }, operation: { ...operation }, order: { cliConfigFile } }),
    ),
  );
  expect(ends.map(({ verdict }, index) => [FAILING_PLANS[index]?.[0], verdict])).toEqual(
    FAILING_PLANS.map(([name, , , reason, message]) => [
      name,
      { phase: 'failed', reason, message: expect.stringMatching(message) },
    ]),
  );
  expect(ends.every(({ result }) => result.written === undefined)).toBe(true);
});

it('lets the engine decide whether it can read the state of a newer engine [T5.3]', async () => {
  const newer = {
    version: 4,
    terraform_version: '99.0.0',
    serial: 1,
    lineage: 'l',
    outputs: {},
    resources: [],
  };
  await env.setState(Buffer.from(JSON.stringify(newer)));
  const { verdict } = await runPlan({ files: 'output "o" { value = 1 }\n' });
  expect(verdict).toEqual({ phase: 'planned', hasChanges: true });
});

it('a plan that takes too long is interrupted, then killed, and leaves no plan file [T7.7]', async () => {
  const engine = await createHangingEngine('plan');
  const plan = await env.plan({
    files: 'output "o" { value = 1 }\n',
    operation: { timeoutMs: 300 },
    times: { kill: 300 },
    order: { engine },
  });
  await plan.start();
  const result = await plan.result();
  expect(result).toMatchObject({
    end: { kind: 'engine', end: { kind: 'signalled', signal: 'SIGKILL', byUs: true } },
    interrupted: { by: 'timeout' },
  });
  expect(getOperationVerdict(result)).toMatchObject({ phase: 'failed', reason: 'PlanTimeout' });
  expect(result.leftProcesses).toBe(1);
});

it('a cancelled plan ends immediately, and its output is discarded [T7.7]', async () => {
  const plan = await env.plan({
    files: 'output "o" { value = 1 }\n',
    order: { engine: await createHangingEngine('plan', 'trap "exit 1" INT; sleep 30 & wait') },
  });
  await plan.start();
  await pollFor('the plan', async () => (await plan.record()).state === 'started');
  await plan.control({ kind: 'interrupt', order: { by: 'request', reason: 'requested by a user' } });
  const result = await plan.result();
  expect(getOperationVerdict(result)).toMatchObject({ phase: 'cancelled', message: 'requested by a user' });
  expect(result.end).toEqual({ kind: 'engine', end: { kind: 'exited', code: 1 } });
});

it('an operation that is revoked before it begins never starts [T7.1]', async () => {
  const plan = await env.plan({ files: 'output "o" { value = 1 }\n' });
  const reason = 'cancelled by a user';
  await expectOk(env.server.worker('POST', `/ops/v1/${plan.id}/revoke`, { kind: 'revoke', reason }));
  await waitForProcessExit(await plan.start());
  const { end } = JSON.parse(await readFile(plan.paths.result, 'utf8')) as OperationResult;
  expect(end).toEqual({
    kind: 'refused',
    reason: expect.stringMatching(/^(Revoked|Cancelled)$/),
    message: expect.stringContaining(reason),
  });
  expect(await plan.record()).toMatchObject({ state: 'revoked', reason });
  expect(await plan.log()).not.toContain('change_summary');
});

/** Wraps the real engine so that one subcommand hangs. */
async function createHangingEngine(command: string, how = 'trap "" INT; sleep 30 & wait; wait') {
  const { findLocalTerraform } = await import('./support/runner-env.js');
  const real = await findLocalTerraform();
  const path = join(env.scratch, 'terraform');
  await writeFile(path, `#!/bin/sh\nif [ "$1" = ${command} ]; then ${how}; fi\nexec ${real.path} "$@"\n`, {
    mode: 0o755,
  });
  return { ...real, path };
}

describe("the engine's environment [T5.4]", () => {
  const show = (names: string[]): string => names.map((name) => `echo '${name}='"$${name}"`).join('; ');

  it("contains the workspace's variables and only the host variables that are passed through", async () => {
    const names = ['DROVER_CANARY', 'PASSED', 'OWN', 'TF_IN_AUTOMATION', 'TF_INPUT', 'HOME', 'NODE_OPTIONS'];
    const files = `resource "terraform_data" "x" {\n  provisioner "local-exec" {\n    command = "{ ${show(names).replaceAll('"', '\\"')}; } > '${env.scratch}/env'"\n  }\n}\n`;
    const apply = await env.prepareApply({
      files,
      variables: [{ key: 'OWN', value: 'of the workspace', variableType: 'environment' }],
      order: { passEnvironment: ['PASSED'] },
      env: { DROVER_CANARY: 'of the worker', PASSED: 'of the host', NODE_OPTIONS: '--no-warnings' },
    });
    await apply.start();
    await apply.result();
    expect(await readFile(join(env.scratch, 'env'), 'utf8')).toBe(
      `DROVER_CANARY=\nPASSED=of the host\nOWN=of the workspace\nTF_IN_AUTOMATION=1\nTF_INPUT=0\nHOME=${apply.paths.home}\nNODE_OPTIONS=\n`,
    );
  });

  it("has a temporary directory inside the operation's, with a path short enough for provider sockets", async () => {
    const files = `resource "terraform_data" "x" {\n  provisioner "local-exec" { command = "echo $TMPDIR > $TMPDIR/name" }\n}\n`;
    const apply = await env.prepareApply({ files });
    await apply.start();
    await apply.result();
    const name = (await readFile(join(apply.paths.temp, 'name'), 'utf8')).trim();
    expect(name.length).toBeLessThanOrEqual(70);
    await expect(readFile(join(name, 'name'))).rejects.toThrow('ENOENT');
  });

  it('keeps secrets out of all output that leaves the host, and stores them only in private files [T5.5]', async () => {
    const secret = 'canary-<&>-"quoted"-ümlaut';
    const files = `variable "s" { sensitive = true }\nresource "terraform_data" "x" {\n  provisioner "local-exec" {\n    command = "printenv SECRET; printenv SECRET | base64; printf '%s' '\${nonsensitive(var.s)}'"\n  }\n}\noutput "said" { value = "it is \${nonsensitive(var.s)}" }\n`;
    const apply = await env.prepareApply({
      files,
      variables: [
        { key: 's', value: 'canary-in-a-variable', sensitive: true },
        { key: 'SECRET', value: secret, variableType: 'environment', sensitive: true },
      ],
    });
    await apply.start();
    const result = await apply.result();
    expect(getOperationVerdict(result)).toEqual({ phase: 'applied' });
    const sent = JSON.stringify([
      apply.seen().syncs,
      await apply.record(),
      await env.server.store.operations.ofRun(apply.run),
    ]);
    expect(sent).toContain('[redacted]');
    expect(sent).not.toContain('canary');
    expect(sent).not.toContain(Buffer.from(secret).toString('base64').slice(0, 16));
    const owned = await stat(apply.paths.root);
    expect((owned.mode & 0o777).toString(8)).toBe('700');
    for (const name of await listFilesRecursively(env.scratch)) {
      if (name.startsWith('ops/') || !(await stat(join(env.scratch, name))).isFile()) continue;
      expect(await readFile(join(env.scratch, name), 'utf8')).not.toContain('canary');
    }
  });
});
