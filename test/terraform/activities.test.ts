/**
 * Host activities on the real engine and server: the state that a worker crash leaves at each step, and how the next
 * worker resumes.
 */
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { readFile, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { pollFor } from '../support/poll.js';
import { sweepHost } from '../../activities/terraform/sweep.js';
import { createLog } from '../../runtime/log.js';
import { listSessionProcesses } from '../../shared/terraform/operation/process-session.js';
import { fastAndSlowResources, recordingResource } from './support/configurations.js';
import { callActivity, openHostTestEnv, type HostTestEnv } from './support/hosts.js';
import { expectOk } from './support/state-server.js';
import { waitForProcessExit, signalIfAlive } from './support/runner-env.js';

let env: HostTestEnv;
let workspace: string;
beforeEach(async () => {
  env = await openHostTestEnv();
  workspace = randomUUID();
});
afterEach(() => env.close());

const log = createLog({ component: 'worker', level: 'fatal' });
const readLines = async (file: string): Promise<string[]> =>
  (await readFile(join(env.root, file), 'utf8').catch(() => '')).split('\n').filter((line) => line !== '');
const grant = (run: string) => callActivity(env.main.tfGrant, { run });

/** Plans a run and permits the resulting plan. */
async function planAndPermit(run: string): Promise<void> {
  const worker = await env.worker();
  await worker.start(run, `${run}-plan-1`);
  const { end } = await worker.waitForEnd(run, `${run}-plan-1`);
  if (end?.verdict.kind !== 'plan' || end.verdict.plan === undefined)
    throw new Error(`no plan: ${JSON.stringify(end)}`);
  const permit = { planDigest: end.verdict.plan.digest, answers: [] };
  await expectOk(env.server.bridge('PUT', `/runs/v1/${run}/permit`, permit));
}

describe('the slot', () => {
  it('is granted once, to one run, and other requests learn who holds it [T3.3] [T3.4]', async () => {
    const first = await env.run(workspace, '');
    const answer = await grant(first);
    expect(answer).toMatchObject({ kind: 'granted' });
    expect(await grant(first)).toEqual(answer);
    const { turn } = answer as { turn: number };
    expect(await callActivity(env.main.tfRelease, { run: first, turn })).toEqual({ kind: 'free' });
    const { slots } = env.server.store;
    await slots.lock(workspace, { id: 'mine', info: '{}', user: 'u', mayRepair: false });
    expect(await grant(first)).toMatchObject({ kind: 'held', by: 'user', reason: 'StateLocked' });
    await slots.unlock(workspace, 'mine');
    await slots.describe(workspace, { object: { namespace: 'n', name: 'w' }, locked: { reason: 'a move' } });
    expect(await grant(first)).toMatchObject({
      kind: 'held',
      by: 'lock',
      message: expect.stringMatching(/a move/),
    });
    await slots.describe(workspace, { object: { namespace: 'n', name: 'w' } });
    const second = await env.run(workspace, '');
    expect(await grant(first)).toMatchObject({
      kind: 'held',
      by: 'run',
      message: expect.stringContaining(second),
    });
  });

  it('is denied to an unpinned or finished run with a non-retryable error [T2.6] [T3.4]', async () => {
    const run = await env.run(workspace, '', { type: 'plan_only' });
    await expectOk(env.server.bridge('POST', `/runs/v1/${run}/finish`, {}));
    for (const forged of [randomUUID(), run, `../../state/v1/${workspace}`, '..'])
      await expect(grant(forged)).rejects.toMatchObject({ nonRetryable: true });
  });
});

describe('a run on a host', () => {
  const files = `${recordingResource('first')}
output "shown" { value = "10.0.0.0/8" }
output "hidden" {
  value     = "s3cret-value"
  sensitive = true
}
output "long" { value = "${'x'.repeat(2000)}" }
`;

  it('is planned and applied, and reports only summaries, digests and short non-sensitive outputs [T17.1] [T17.2] [T5.5]', async () => {
    const run = await env.run(workspace, files);
    const worker = await env.worker();
    expect(await worker.start(run, `${run}-plan-1`)).toMatchObject({
      kind: 'started',
      hostId: worker.host.id,
    });
    const plan = await worker.waitForEnd(run, `${run}-plan-1`);
    expect(plan).toMatchObject({
      state: 'ended',
      host: worker.host.name,
      end: {
        verdict: {
          kind: 'plan',
          verdict: { phase: 'planned', hasChanges: true },
          plan: { digest: expect.stringMatching(/^[0-9a-f]{64}$/), facts: { add: 1 } },
        },
        engine: { name: 'terraform' },
      },
    });
    await planAndPermit(run);
    await worker.start(run, `${run}-apply`);
    const apply = await worker.waitForEnd(run, `${run}-apply`);
    expect(apply.end).toMatchObject({
      verdict: { kind: 'apply', verdict: { phase: 'applied' } },
      state: { resourceCount: 1 },
      outputs: { shown: '"10.0.0.0/8"' },
    });
    expect(Object.keys(apply.end!.outputs!)).toEqual(['shown']);
    expect(JSON.stringify([plan, apply])).not.toContain('s3cret-value');
    expect(apply.moves).toEqual([expect.objectContaining({ status: 'completed' })]);
    expect(await readLines('created')).toEqual(['first']);
  });

  it('is adopted by the next worker if its worker is killed between any two steps [T7.4] [T16.1]', async () => {
    const run = await env.run(workspace, recordingResource('first'));
    const plan = `${run}-plan-1`;
    // The worker is killed before the runner starts.
    const broken = await env.worker('one', { program: '/nonexistent' });
    await broken.start(run, plan);
    const next = await env.worker();
    expect(await next.host.runnerStatus(plan)).toBe('free');
    expect((await next.waitForEnd(run, plan)).end?.verdict.kind).toBe('plan');
    // The worker is killed after the runner starts, but before it reports the start.
    await planAndPermit(run);
    const apply = `${run}-apply`;
    for (let i = 0; i < 3; i += 1) await (await env.worker()).start(run, apply);
    const { end } = await (await env.worker()).waitForEnd(run, apply);
    expect(end?.verdict).toMatchObject({ verdict: { phase: 'applied' } });
    // The start is requested again after the operation has finished.
    expect(await (await env.worker()).start(run, apply)).toMatchObject({ kind: 'started' });
    expect(await readLines('created')).toEqual(['first']);
  });

  it('also reports its progress on the main queue, but not to other runs [T16.1] [T2.6]', async () => {
    const run = await env.run(workspace, '', { type: 'plan_only' });
    const worker = await env.worker();
    await worker.start(run, `${run}-plan-1`);
    const update = await worker.waitForEnd(run, `${run}-plan-1`);
    expect(await worker.record(run, `${run}-plan-1`)).toMatchObject({
      revision: update.revision,
      end: update.end,
    });
    await expect(worker.record(randomUUID(), `${run}-plan-1`)).rejects.toMatchObject({ nonRetryable: true });
    const forged = randomUUID();
    expect(await worker.start(forged, `${forged}-plan-1`)).toMatchObject({
      kind: 'refused',
      reason: 'UnknownOperation',
    });
  });

  it('is rejected if the host does not have its engine version [T2.4]', async () => {
    const pin = { type: 'plan_only', engine: { name: 'terraform', version: '0.0.1' } } as const;
    const run = await env.run(workspace, '', pin);
    expect(await (await env.worker()).start(run, `${run}-plan-1`)).toMatchObject({
      kind: 'refused',
      reason: 'EngineNotFound',
      message: expect.stringContaining('1.'),
    });
  });

  it('waits while the host is at its operation limit, which does not count dead runners [T2.5]', async () => {
    const settings = { maxOperations: 1 };
    const slow = await env.run(workspace, fastAndSlowResources(30));
    await planAndPermit(slow);
    const worker = await env.worker('one', settings);
    // The plan's runner needs a moment to exit.
    await pollFor(
      'free capacity',
      async () => (await worker.start(slow, `${slow}-apply`)).kind === 'started',
    );
    const other = await env.run(randomUUID(), '', { type: 'plan_only' });
    expect(await worker.start(other, `${other}-plan-1`)).toMatchObject({ kind: 'full' });
    // A full host still accepts an operation that it is already running.
    expect(await worker.start(slow, `${slow}-apply`)).toMatchObject({ kind: 'started' });
    expect(await (await env.worker('two', settings)).start(other, `${other}-plan-1`)).toMatchObject({
      kind: 'started',
    });
    await env.runner(`${other}-plan-1`, 'two');
    await (await env.worker('two')).waitForEnd(other, `${other}-plan-1`);
    const pid = await env.runner(`${slow}-apply`);
    await expectOk(
      env.server.bridge('POST', `/ops/v1/${slow}-apply/control`, {
        kind: 'interrupt',
        order: { by: 'request', reason: 'the test' },
      }),
    );
    await waitForProcessExit(pid);
    const more = await env.run(randomUUID(), '', { type: 'plan_only' });
    expect(await worker.start(more, `${more}-plan-1`)).toMatchObject({ kind: 'started' });
    await worker.waitForEnd(more, `${more}-plan-1`);
  });
});

describe('a runner that dies', () => {
  it('is detected by the watcher during an apply, and the slot stays reserved for recovery [T7.4] [T8.8] [T16.2]', async () => {
    const run = await env.run(workspace, fastAndSlowResources(1));
    await planAndPermit(run);
    const apply = `${run}-apply`;
    const worker = await env.worker();
    await worker.start(run, apply);
    const pid = await env.runner(apply);
    await pollFor('the first resource', async () => (await readLines('done')).includes('first'));
    signalIfAlive(pid, 'SIGKILL');
    const { end } = await worker.waitForEnd(run, apply);
    expect(end?.verdict).toMatchObject({ verdict: { phase: 'apply_unknown', reason: 'RunnerLost' } });
    // The engine kept running, and its state was saved.
    expect(end?.state?.resourceCount).toBeGreaterThan(0);
    const { turn } = await expectOk(env.server.worker('GET', `/runs/v1/${run}/slot`));
    expect(await callActivity(env.main.tfRelease, { run, turn: turn as number })).toEqual({
      kind: 'recovery',
    });
    expect(await readLines('created')).toEqual(['first', 'slow']);
  });

  it('is revoked if it had not begun, so the plan is retried, and an unrelated process with its PID is not killed [T7.4] [T7.5] [T16.2]', async () => {
    const run = await env.run(workspace, recordingResource('first'));
    const worker = await env.worker();
    const child = spawn('sh', ['-c', 'sleep 30 & wait'], { detached: true, stdio: 'ignore' });
    const dead = { hostId: worker.host.id, bootId: 'another boot', pid: child.pid!, startTime: '1' };
    await (await env.worker('one', { program: '/nonexistent' })).start(run, `${run}-plan-1`);
    await writeFile(join(env.root, 'one', 'ops', `${run}-plan-1`, 'runner.lock'), JSON.stringify(dead));
    const { end } = await worker.waitForEnd(run, `${run}-plan-1`);
    expect(end?.verdict).toMatchObject({ kind: 'revoked' });
    expect(await listSessionProcesses(child.pid!)).not.toEqual([]);
    child.kill('SIGKILL');
    await worker.start(run, `${run}-plan-2`);
    expect((await worker.waitForEnd(run, `${run}-plan-2`)).end?.verdict).toMatchObject({ kind: 'plan' });
  });

  it('is recovered without a watcher, and its directories are deleted only after the run finishes [T16.6] [T7.2]', async () => {
    const run = await env.run(workspace, recordingResource('first'));
    await planAndPermit(run);
    const apply = `${run}-apply`;
    const worker = await env.worker();
    await worker.start(run, apply);
    await waitForProcessExit(await env.runner(apply));
    const sweep = () => sweepHost({ server: env.iac, host: worker.host, log });
    await sweep();
    expect(await readdir(join(env.root, 'one', 'ops'))).toEqual([apply, `${run}-plan-1`]);
    await expectOk(env.server.bridge('POST', `/runs/v1/${run}/finish`, {}));
    await sweep();
    expect(await readdir(join(env.root, 'one', 'ops'))).toEqual([]);
    // The host ID survives a worker restart.
    expect((await env.worker()).host.id).toBe(worker.host.id);
  });
});

describe('revoking', () => {
  it('permanently ends an operation that has not begun [T15.2]', async () => {
    const run = await env.run(workspace, recordingResource('first'));
    const plan = `${run}-plan-1`;
    await (await env.worker('one', { program: '/nonexistent' })).start(run, plan);
    const revoke = () => callActivity(env.main.tfRevoke, { run, operation: plan, reason: 'cancelled' });
    expect(await revoke()).toEqual({ kind: 'revoked' });
    const worker = await env.worker();
    expect((await worker.waitForEnd(run, plan)).end?.verdict).toEqual({
      kind: 'revoked',
      reason: 'cancelled',
    });
    expect(await revoke()).toEqual({ kind: 'revoked' });
    expect(await readLines('created')).toEqual([]);
  });

  it('reports when the operation has already begun [T15.2]', async () => {
    const run = await env.run(workspace, recordingResource('first'));
    await planAndPermit(run);
    const operation = `${run}-plan-1`;
    expect(await callActivity(env.main.tfRevoke, { run, operation, reason: 'late' })).toEqual({
      kind: 'begun',
    });
  });
});
