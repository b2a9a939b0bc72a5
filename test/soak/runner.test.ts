/** Kills runners and engines at random times and at each request, and tests the largest allowed contents. */
import { readFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { pollFor } from '../support/poll.js';
import {
  createRunnerTestEnv,
  waitForProcessExit,
  signalIfAlive,
  getOperationVerdict,
  type TestOperation,
  type PlanCache,
  type RunnerTestEnv,
} from '../terraform/support/runner-env.js';
import { recordingResource } from '../terraform/support/configurations.js';
import { logResult } from './sizes.js';

const KILLS = 60;
const RESOURCES = 8;
/** Set `DROVER_BIG_SEED` to reproduce a run. */
const SEED = Number(process.env.DROVER_BIG_SEED ?? Date.now() % 1_000_000);

let env: RunnerTestEnv;
const plans: PlanCache = new Map();
beforeEach(async () => {
  env = await createRunnerTestEnv(plans);
});
afterEach(() => env.close());

/** A seeded generator of numbers from 0 to 1. */
function random(seed: number): () => number {
  let state = seed;
  return () => {
    state = (state * 1_103_515_245 + 12_345) % 2_147_483_648;
    return state / 2_147_483_648;
  };
}

/** Resources that are created in sequence, so that a kill can fall between any two of them. */
const chain = Array.from({ length: RESOURCES }, (_, index) =>
  recordingResource(`r${index}`, { seconds: 0.1, ...(index > 0 && { after: `r${index - 1}` }) }),
).join('');

/** Does what a worker does until the operation is over: salvages it, and restarts the runner if it has not begun. */
async function recoverOperation(apply: TestOperation): Promise<void> {
  for (;;) {
    const end = await apply.salvage();
    if (end.kind === 'over' || end.kind === 'revoked') return;
    if (end.kind === 'free') await apply.start();
    await sleep(50);
  }
}

async function checkNothingLost(apply: TestOperation): Promise<string> {
  const record = await apply.record();
  const created = await env.readLines('created');
  expect(created).toEqual([...new Set(created)]);
  if (record.state === 'revoked') {
    expect(created).toEqual([]);
    return 'revoked';
  }
  const result = await apply.result();
  const verdict = getOperationVerdict(result);
  const inState = (await env.stateResources()).map(({ name }) => name);
  const inDoubt = result.inDoubt.map(({ address }) => address.replace('terraform_data.', ''));
  // Every created resource is in the final state or is reported as in doubt.
  for (const name of created) expect([...inState, ...inDoubt]).toContain(name);
  for (const name of inState) expect(created).toContain(name);
  if (verdict.phase === 'applied') expect(inState).toHaveLength(RESOURCES);
  if ('hasNoEffect' in verdict) expect(created).toEqual([]);
  expect(await apply.log()).toBe(await readFile(apply.paths.out, 'utf8').catch(() => ''));
  return verdict.phase === 'applied'
    ? 'applied'
    : `${verdict.phase} ${'reason' in verdict ? verdict.reason : ''}`;
}

it(`loses and repeats nothing in ${KILLS} kills at random times [T8.6] [T8.9] [T16.2]`, async () => {
  logResult(`seed ${SEED}`);
  const next = random(SEED);
  const outcomes: Record<string, number> = {};
  for (let round = 0; round < KILLS; round += 1) {
    await env.close();
    env = await createRunnerTestEnv(plans);
    const apply = await env.prepareApply({ files: chain });
    const pid = await apply.start();
    await sleep(next() * 3000);
    const target = next();
    const engine = await apply.enginePid();
    if (target < 0.4 || engine === undefined) signalIfAlive(pid, 'SIGKILL');
    else if (target < 0.7) signalIfAlive(engine, 'SIGKILL');
    else {
      signalIfAlive(pid, 'SIGKILL');
      signalIfAlive(engine, 'SIGKILL');
    }
    await waitForProcessExit(pid);
    await recoverOperation(apply);
    const end = await checkNothingLost(apply);
    outcomes[end] = (outcomes[end] ?? 0) + 1;
  }
  logResult(JSON.stringify(outcomes));
  expect(Object.keys(outcomes).length).toBeGreaterThan(1);
});

it.each(
  [
    'GET artefact/variables',
    'GET artefact/planDirectory',
    'GET state',
    'GET artefact/planFile',
    'POST begin',
    'POST sync',
    'PUT state',
    'POST state',
    'PUT result',
  ].flatMap((request) => [[request, 'before'] as const, [request, 'after'] as const]),
)('loses nothing if the runner dies at %s, %s the response [T16.2]', async (request, when) => {
  const apply = await env.prepareApply({ files: chain });
  const killed = env.killAt(apply, request, when);
  const pid = await apply.start();
  await killed;
  await waitForProcessExit(pid);
  env.clearFaults();
  await recoverOperation(apply);
  expect(await checkNothingLost(apply)).not.toBe('');
});

it('a plan whose runner dies at any request is lost or revoked, and leaves no engine running [T7.4]', async () => {
  for (const request of [
    'GET artefact/archive',
    'POST begin',
    'PUT artefact/planFile',
    'PUT artefact/planJson',
    'PUT result',
  ]) {
    const plan = await env.plan({ files: chain });
    const killed = env.killAt(plan, request, 'before');
    const pid = await plan.start();
    await killed;
    await waitForProcessExit(pid);
    env.clearFaults();
    await recoverOperation(plan);
    expect(['revoked', 'lost', 'ended']).toContain((await plan.record()).state);
  }
});

it('mirrors and finalizes a state of almost 256 MiB with little runner memory [T8.4]', async () => {
  const apply = await env.prepareApply({
    files: `variable "pad" { default = "" }\n${recordingResource('first')}\nresource "terraform_data" "large" {\n  depends_on = [terraform_data.first]\n  input      = join(terraform_data.first.id, [for i in range(130) : var.pad])\n}\n${recordingResource('last', { seconds: 2, after: 'large' })}`,
    variables: [{ key: 'pad', value: 'x'.repeat(1_000_000) }],
    operation: { timeoutMs: 600_000 },
  });
  const pid = await apply.start();
  let largest = 0;
  const result = await pollFor(
    'the apply to finish',
    async () => {
      const status = await readFile(`/proc/${pid}/status`, 'utf8').catch(() => '');
      largest = Math.max(largest, Number(/VmHWM:\s+(\d+)/.exec(status)?.[1] ?? 0));
      const record = await apply.record();
      return record.state === 'ended' ? record.result : undefined;
    },
    600_000,
  );
  expect(getOperationVerdict(result)).toEqual({ phase: 'applied' });
  expect((await env.state())!.bytes.length).toBeGreaterThan(260_000_000);
  logResult(
    `runner: ${Math.round(largest / 1024)} MB at most, ${apply.seen().states.length} contents stored`,
  );
  expect(largest).toBeGreaterThan(0);
  expect(largest).toBeLessThan(200 * 1024);
});

it('truncates a 9 MB log line and marks it as truncated [T1.6]', async () => {
  // Only an apply prints the values of outputs.
  const apply = await env.prepareApply({
    files: `output "long" {\n  value = join("", [for i in range(9) : var.pad])\n}\nvariable "pad" {}\n`,
    variables: [{ key: 'pad', value: 'x'.repeat(1_000_000) }],
  });
  await apply.start();
  expect(getOperationVerdict(await apply.result())).toEqual({ phase: 'applied' });
  expect(await apply.log()).toMatch(/… \(truncated: the line has 9\d{6} bytes\)\n/);
});
