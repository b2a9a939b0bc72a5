/** Applies with the real engine: the result of each way an apply can end, and that no state is lost. */
import { execFile } from 'node:child_process';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { pollFor } from '../support/poll.js';
import { fastAndSlowResources, recordingResource } from './support/configurations.js';
import {
  createRunnerTestEnv,
  exists,
  findLocalTerraform,
  waitForProcessExit,
  signalIfAlive,
  getOperationVerdict,
  type TestOperation,
  type PlanCache,
  type RunnerTestEnv,
} from './support/runner-env.js';
import { takeSlot } from './support/runs.js';

let env: RunnerTestEnv;
const plans: PlanCache = new Map();
beforeEach(async () => {
  env = await createRunnerTestEnv(plans);
});
afterEach(() => env.close());

/** Waits until the slow resource is being created and the first one is in a stored state. */
async function waitUntilMidApply(apply: TestOperation): Promise<void> {
  await pollFor('the slow resource', async () => (await env.readLines('created')).includes('slow'));
  await pollFor('a state with the first one', () => {
    const last = apply.seen().states.at(-1);
    return last?.bytes.includes('"name": "first"');
  });
}

async function startSlowApply(seconds = 30): Promise<TestOperation> {
  const apply = await env.prepareApply({ files: fastAndSlowResources(seconds) });
  await apply.start();
  await waitUntilMidApply(apply);
  return apply;
}

/** Lists the resources of the final state with their status. */
const listStateResources = async (): Promise<string[]> =>
  (await env.stateResources()).flatMap(({ name, instances }) =>
    instances.map(({ status }) => `${name} ${status ?? 'whole'}`),
  );

it("a successful apply stores a final state and reports each resource's progress [T8.7] [T8.3] [T4.4]", async () => {
  const apply = await env.prepareApply({ files: fastAndSlowResources(0) });
  await apply.start();
  const result = await apply.result();
  expect(getOperationVerdict(result)).toEqual({ phase: 'applied' });
  expect(await listStateResources()).toEqual(['first whole', 'slow whole']);
  expect(result.state).toMatchObject({ kind: 'whole', digest: (await env.state())!.digest });
  expect(result.moves.map(({ address, action, status }) => `${action} ${address} ${status}`)).toEqual([
    'create terraform_data.first completed',
    'create terraform_data.slow completed',
  ]);
  expect(result.moves.every(({ id }) => id !== undefined)).toBe(true);
  const { syncs } = apply.seen();
  expect(syncs.flatMap(({ moves }) => moves).length).toBeGreaterThanOrEqual(2);
  expect((await apply.record()).state).toBe('ended');
  expect(await exists(apply.paths.result)).toBe(true);
  // No output was sent twice: the stored log equals the engine's output.
  expect(await apply.log()).toBe(await readFile(apply.paths.out, 'utf8'));
});

it('applying the same configuration again produces an empty plan and changes nothing [T8.7]', async () => {
  const files = fastAndSlowResources(0);
  const first = await env.prepareApply({ files });
  await first.start();
  await first.result();
  const again = await env.prepareApply({ files });
  await again.start();
  const result = await again.result();
  expect(getOperationVerdict(result)).toEqual({ phase: 'applied' });
  expect(result.serialGrew).toBe(false);
  expect(await env.readLines('created')).toEqual(['first', 'slow']);
});

it('stores each complete state snapshot while the engine is running [T8.4]', async () => {
  const apply = await startSlowApply(1);
  const serials = apply.seen().states.map(({ serial }) => serial);
  expect(serials).toEqual([...serials].sort((a, b) => a - b));
  expect(getOperationVerdict(await apply.result())).toEqual({ phase: 'applied' });
});

describe('the interrupt matrix [T7.7] [T8.7]', () => {
  it('a requested interrupt sends one SIGINT, saves the state, taints the slow resource and ends as cancelled', async () => {
    const apply = await startSlowApply();
    await apply.control({ kind: 'interrupt', order: { by: 'request', reason: 'requested by a user' } });
    const result = await apply.result();
    expect(result.end).toEqual({ kind: 'engine', end: { kind: 'exited', code: 1 } });
    expect(getOperationVerdict(result)).toMatchObject({
      phase: 'cancelled',
      message: 'requested by a user',
      isPartial: true,
    });
    expect(await listStateResources()).toEqual(['first whole', 'slow tainted']);
    expect(result.inDoubt).toEqual([]);
  });

  it('a SIGTERM to the runner, as on pod deletion, has the same effect but ends as failed', async () => {
    const apply = await startSlowApply();
    signalIfAlive(await readRunnerPid(apply), 'SIGTERM');
    const result = await apply.result();
    expect(getOperationVerdict(result)).toMatchObject({
      phase: 'failed',
      reason: 'Interrupted',
      isPartial: true,
    });
    expect(await listStateResources()).toEqual(['first whole', 'slow tainted']);
  });

  it('further signals are ignored, because a second SIGINT would lose state', async () => {
    const apply = await startSlowApply();
    const runner = await readRunnerPid(apply);
    // Send many signals while the engine is still handling the first.
    for (let i = 0; i < 40; i += 1) {
      signalIfAlive(runner, i % 2 === 0 ? 'SIGINT' : 'SIGTERM');
      await sleep(5);
    }
    const result = await apply.result();
    expect(result).toMatchObject({
      interrupted: { by: 'outside' },
      end: { kind: 'engine', end: { kind: 'exited', code: 1 } },
    });
    expect((await apply.log()).match(/Interrupt received/g)).toHaveLength(1);
    expect(await apply.log()).not.toContain('Two interrupts received');
    expect(await listStateResources()).toEqual(['first whole', 'slow tainted']);
  });

  it('applyTimeout interrupts the engine and waits for it without killing it', async () => {
    const apply = await env.prepareApply({ files: fastAndSlowResources(30), times: { kill: 100 } });
    // Long enough for the engine to reach the slow resource on a busy machine.
    apply.order.operation.timeoutMs = 10_000;
    await apply.start();
    const engine = await apply.engine();
    // The engine does not handle signals before this point.
    await waitUntilMidApply(apply);
    signalIfAlive(engine, 'SIGSTOP');
    await pollFor('the interrupt', () => exists(apply.paths.interrupted));
    await sleep(500);
    signalIfAlive(engine, 'SIGCONT');
    const result = await apply.result();
    expect(result).toMatchObject({
      interrupted: { by: 'timeout' },
      end: { kind: 'engine', end: { kind: 'exited', code: 1 } },
    });
    expect(getOperationVerdict(result)).toMatchObject({ phase: 'failed', reason: 'ApplyTimeout' });
  });

  it('a kill is sent only after an interrupt, and leaves the slow resource in doubt [T8.9]', async () => {
    const apply = await env.prepareApply({ files: fastAndSlowResources(30), times: { kill: 800 } });
    await apply.start();
    await waitUntilMidApply(apply);
    signalIfAlive(await apply.engine(), 'SIGSTOP');
    await apply.control({ kind: 'interrupt', order: { by: 'request', reason: 'asked' } });
    await apply.control({ kind: 'kill', reason: 'asked too' });
    await pollFor('the interrupt', () => exists(apply.paths.interrupted));
    const interrupted = Date.now();
    const result = await apply.result();
    expect(Date.now() - interrupted).toBeGreaterThanOrEqual(600);
    expect(result.end).toEqual({ kind: 'engine', end: { kind: 'signalled', signal: 'SIGKILL', byUs: true } });
    expect(getOperationVerdict(result)).toMatchObject({ phase: 'apply_unknown', reason: 'EngineKilled' });
    expect(result.inDoubt).toEqual([{ address: 'terraform_data.slow', action: 'create', why: 'noEnd' }]);
    expect(result.leftProcesses).toBeGreaterThan(0);
  });

  it('kill -9 of the engine keeps the first resource, leaves the slow one in doubt, and terminates child processes [T7.6] [T8.6] [T8.9]', async () => {
    const apply = await startSlowApply();
    const runner = await readRunnerPid(apply);
    signalIfAlive(await apply.engine(), 'SIGKILL');
    const result = await apply.result();
    expect(result.end).toEqual({
      kind: 'engine',
      end: { kind: 'signalled', signal: 'SIGKILL', byUs: false },
    });
    expect(getOperationVerdict(result)).toMatchObject({ phase: 'apply_unknown', reason: 'EngineKilled' });
    expect(await listStateResources()).toEqual(['first whole']);
    expect(result.inDoubt).toEqual([{ address: 'terraform_data.slow', action: 'create', why: 'noEnd' }]);
    expect(result.leftProcesses).toBeGreaterThan(0);
    await waitForProcessExit(runner);
    expect(await env.readLines('done')).toEqual(['first']);
  });

  it('a failing provisioner taints its resource, and the other resource is saved', async () => {
    const apply = await env.prepareApply({
      files: recordingResource('first') + recordingResource('bad', { after: 'first', then: 'exit 3' }),
    });
    await apply.start();
    const result = await apply.result();
    expect(getOperationVerdict(result)).toMatchObject({
      phase: 'failed',
      reason: 'ApplyFailed',
      isPartial: true,
      message: expect.stringContaining('local-exec provisioner error'),
    });
    expect(await listStateResources()).toEqual(['bad tainted', 'first whole']);
    expect(result.moves.at(-1)).toMatchObject({ address: 'terraform_data.bad', status: 'failed' });
  });

  it.each([
    ['fails', 'exit 3', { phase: 'failed', reason: 'ApplyFailed' }],
    [
      'is interrupted',
      'echo new > $SCRATCH/created; sleep 30',
      { phase: 'cancelled', reason: 'Interrupted' },
    ],
  ])(
    'a replacement whose create %s leaves a tainted object and nothing in doubt [T8.9]',
    async (how, command, end) => {
      const server = (boot: string): string =>
        `resource "terraform_data" "server" {\n  triggers_replace = "${boot}"\n  provisioner "local-exec" { command = "${boot}" }\n}\n`;
      const first = await env.prepareApply({ files: server('true') });
      await first.start();
      await first.result();
      const apply = await env.prepareApply({ files: server(command) });
      await apply.start();
      if (how === 'is interrupted') {
        await pollFor('the create', async () => (await env.readLines('created')).includes('new'));
        await apply.control({ kind: 'interrupt', order: { by: 'request', reason: 'asked' } });
      }
      expect(getOperationVerdict(await apply.result())).toMatchObject({ ...end, isPartial: true });
      expect(await listStateResources()).toEqual(['server tainted']);
    },
  );

  it("a provisioner's orphaned process is terminated before the result is reported [T7.6]", async () => {
    const apply = await env.prepareApply({
      files: recordingResource('first', {
        then: `(trap '' TERM; sleep 60; echo orphan >> $SCRATCH/done) >/dev/null 2>&1 &`,
      }),
      times: { endSession: 300 },
    });
    await apply.start();
    const result = await apply.result();
    expect(getOperationVerdict(result)).toEqual({ phase: 'applied' });
    expect(result.leftProcesses).toBeGreaterThan(0);
  });
});

describe('an apply has no effect before it passes the fence [T8.1]', () => {
  const files = recordingResource('first');

  it('rejects a state that has changed since the plan', async () => {
    const stale = await env.prepareApply({ files });
    const other = await env.prepareApply({ files });
    await other.start();
    await other.result();
    await stale.start();
    const result = await stale.result();
    expect(getOperationVerdict(result)).toMatchObject({
      phase: 'failed',
      reason: 'StaleState',
      hasNoEffect: true,
      message: expect.stringMatching(
        /created from no state, but the workspace now has lineage .*, serial \d/,
      ),
    });
    expect(await env.readLines('created')).toEqual(['first']);
  });

  it('rejects an engine binary other than the one that created the plan [T6.3]', async () => {
    const apply = await env.prepareApply({ files });
    apply.order.operation.engine.digest = '0'.repeat(64);
    await apply.start();
    expect(getOperationVerdict(await apply.result())).toMatchObject({
      reason: 'EngineNotFound',
      hasNoEffect: true,
    });
    expect(await env.readLines('created')).toEqual([]);
  });

  it.each(['NoPermit', 'NotHolder', 'OtherTurn'] as const)('does not start on %s [T8.2]', async (reason) => {
    const apply = await env.prepareApply({
      files,
      ...(reason === 'NoPermit' && { permitted: 'f'.repeat(64) }),
    });
    if (reason !== 'NoPermit') {
      const { turn } = await env.server.store.slots.slot(env.workspace);
      await env.server.store.slots.release(env.workspace, {
        run: apply.run,
        turn,
        decide: () => ({ kind: 'free' }),
      });
    }
    if (reason === 'OtherTurn') await takeSlot(env.server, apply.run);
    await apply.start();
    expect(getOperationVerdict(await apply.result())).toMatchObject({
      phase: 'failed',
      reason,
      hasNoEffect: true,
    });
    expect(await env.readLines('created')).toEqual([]);
    expect(await exists(apply.paths.spawning)).toBe(false);
  });

  it('treats a server that does not respond in time as a denial [T8.2]', async () => {
    const apply = await env.prepareApply({ files, times: { begin: 600 } });
    env.proxy.beforeRequest = ({ what }) => Promise.resolve(what === 'POST begin' ? 503 : undefined);
    await apply.start();
    expect(getOperationVerdict(await apply.result())).toMatchObject({
      reason: 'NotStarted',
      hasNoEffect: true,
    });
    expect(env.proxy.requests.filter((what) => what === 'POST begin').length).toBeGreaterThan(1);
    expect(await env.readLines('created')).toEqual([]);
  });

  it('retries with the same nonce when a response is lost [T8.2]', async () => {
    const apply = await env.prepareApply({ files });
    let lost = 0;
    env.proxy.afterRequest = ({ what }) =>
      Promise.resolve(what === 'POST begin' && lost++ < 2 ? 'cut' : undefined);
    await apply.start();
    expect(getOperationVerdict(await apply.result())).toEqual({ phase: 'applied' });
    expect(await env.readLines('created')).toEqual(['first']);
  });

  it("reuses the plan's directory if it exists on this host, and recreates it otherwise", async () => {
    const plan = await env.plan({ files });
    await plan.start();
    await plan.result();
    const reused = await env.apply(plan);
    await reused.start();
    expect(getOperationVerdict(await reused.result())).toEqual({ phase: 'applied' });
    expect(reused.seen().syncs.map(({ step }) => step)).not.toContain('init');
    expect(await reused.log()).not.toContain('init_output');
    const recreated = await env.prepareApply({ files: recordingResource('second') });
    await rm(join(env.scratch, 'ops'), { recursive: true });
    await recreated.start();
    expect(getOperationVerdict(await recreated.result())).toEqual({ phase: 'applied' });
    expect(await recreated.log()).toContain('init_output');
  });
});

describe('an apply runs on the directory that was planned [T8.1] [T6.3]', () => {
  /** Plans a configuration whose module, outside the configuration, has a script that is changed afterward. */
  async function planThenChangeModule(source: 'git' | 'path', operation = {}): Promise<TestOperation> {
    const module = join(env.scratch, 'module');
    await mkdir(module);
    const run = 'command = "${path.module}/run.sh"';
    await writeFile(
      join(module, 'main.tf'),
      `resource "terraform_data" "x" {\n  provisioner "local-exec" { ${run} }\n}\n`,
    );
    const publish = async (word: string): Promise<void> => {
      await writeFile(join(module, 'run.sh'), `#!/bin/sh\necho ${word} $(cat built) > $SCRATCH/ran\n`, {
        mode: 0o755,
      });
      const script = 'git init -q && git add . && git -c user.name=a -c user.email=a@b commit -qm change';
      await promisify(execFile)('sh', ['-c', script], { cwd: module });
    };
    await publish('reviewed');
    // Like a data source, this engine builds a file during the plan.
    const real = await findLocalTerraform();
    const path = join(env.scratch, 'terraform');
    await writeFile(path, `#!/bin/sh\n[ "$1" = plan ] && echo built > built\nexec ${real.path} "$@"\n`, {
      mode: 0o755,
    });
    const address = source === 'git' ? `git::file://${module}` : module;
    const plan = await env.plan({
      files: { 'env/main.tf': `module "m" { source = "${address}" }\n` },
      operation: { workdir: 'env', ...operation },
      order: { engine: { ...real, path } },
    });
    await waitForProcessExit(await plan.start());
    await publish('unreviewed');
    return plan;
  }

  async function applyPlan(plan: TestOperation): Promise<unknown> {
    const apply = await env.apply(plan);
    await apply.start();
    return getOperationVerdict(await apply.result());
  }

  it('on another host, with the modules and the built files of the plan', async () => {
    const plan = await planThenChangeModule('git');
    await rm(plan.paths.root, { recursive: true });
    expect(await applyPlan(plan)).toEqual({ phase: 'applied' });
    expect(await env.readLines('ran')).toEqual(['reviewed built']);
  });

  it("on the same host, if the plan's directory has changed through a linked module", async () => {
    expect(await applyPlan(await planThenChangeModule('path'))).toEqual({ phase: 'applied' });
    expect(await env.readLines('ran')).toEqual(['reviewed built']);
  });

  it('or not at all, if an earlier release stored the plan without its modules', async () => {
    const plan = await planThenChangeModule('git', { mayBeApplied: undefined });
    await rm(plan.paths.root, { recursive: true });
    expect(await applyPlan(plan)).toMatchObject({ reason: 'StalePlan', hasNoEffect: true });
    expect(await env.readLines('ran')).toEqual([]);
  });
});

it('passes ephemeral variables to the apply, and unpacks files with the modes of a checkout [T5.2] [T5.4]', async () => {
  const main = `
variable "token" {
  ephemeral = true
  default   = "the default"
}
variable "zones" { type = set(string) }
resource "terraform_data" "login" {
  provisioner "local-exec" {
    command     = "{ echo $TOKEN; stat -c %a . src src/app.py; } > $SCRATCH/seen"
    environment = { TOKEN = var.token }
  }
}
`;
  const plan = await env.plan({
    files: { 'main.tf': main, 'src/app.py': '', 'a.auto.tfvars': 'zones = ["overridden"]' },
    variables: [
      { key: 'token', value: 'of the workspace', sensitive: true },
      { key: 'zones', value: '["b", "a"]', valueFormat: 'hcl' },
      { key: 'undeclared', value: 'x' },
    ],
  });
  await plan.start();
  const apply = await env.apply(plan);
  await apply.start();
  expect(getOperationVerdict(await apply.result())).toEqual({ phase: 'applied' });
  expect(await env.readLines('seen')).toEqual(['of the workspace', '755', '755', '644']);
});

it('preserves numbers in the state that JavaScript cannot represent [T8.5]', async () => {
  const apply = await env.prepareApply({
    files: 'resource "terraform_data" "x" {\n  input = 9007199254740993\n}\n',
  });
  await apply.start();
  await apply.result();
  expect((await env.state())!.bytes.toString('utf8')).toContain('9007199254740993');
  const again = await env.plan({ files: 'resource "terraform_data" "x" {\n  input = 9007199254740993\n}\n' });
  await again.start();
  expect(getOperationVerdict(await again.result())).toEqual({ phase: 'planned', hasChanges: false });
});

async function readRunnerPid({ paths }: TestOperation): Promise<number> {
  return (JSON.parse(await readFile(paths.lock, 'utf8')) as { pid: number }).pid;
}
