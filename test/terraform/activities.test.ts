/** The activities of hosts on the real engine and server: what a worker that dies at any place leaves, and who goes on. */
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { readFile, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { pollFor } from '../support/poll.js';
import { sweepHost } from '../../activities/terraform/sweep.js';
import { createLog } from '../../runtime/log.js';
import { processesOfSession } from '../../components/terraform/runner/process-session.js';
import { firstAndSlow, noting } from './support/configurations.js';
import { call, openHostBench, type HostBench } from './support/hosts.js';
import { good } from './support/own-server.js';
import { gone, kill } from './support/rig.js';

let bench: HostBench;
let workspace: string;
beforeEach(async () => {
  bench = await openHostBench();
  workspace = randomUUID();
});
afterEach(() => bench.close());

const log = createLog({ component: 'worker', level: 'fatal' });
const happened = async (file: string): Promise<string[]> =>
  (await readFile(join(bench.root, file), 'utf8').catch(() => '')).split('\n').filter((line) => line !== '');
const grant = (run: string) => call(bench.main.tfGrant, { run });

/** Plans a run, and permits what came of it. */
async function planned(run: string): Promise<void> {
  const worker = await bench.worker();
  await worker.start(run, `${run}-plan-1`);
  const { end } = await worker.untilOver(run, `${run}-plan-1`);
  if (end?.verdict.kind !== 'plan' || end.verdict.plan === undefined)
    throw new Error(`no plan: ${JSON.stringify(end)}`);
  const permit = { planDigest: end.verdict.plan.digest, answers: [] };
  await good(bench.server.bridge('PUT', `/runs/v1/${run}/permit`, permit));
}

describe('the slot', () => {
  it('is taken once, by one run; another is told who has it [T3.3] [T3.4]', async () => {
    const first = await bench.run(workspace, '');
    const answer = await grant(first);
    expect(answer).toMatchObject({ kind: 'granted' });
    expect(await grant(first)).toEqual(answer);
    const { turn } = answer as { turn: number };
    expect(await call(bench.main.tfRelease, { run: first, turn })).toEqual({ kind: 'free' });
    const { slots } = bench.server.store;
    await slots.lock(workspace, { id: 'mine', info: '{}', user: 'u', mayMend: false });
    expect(await grant(first)).toMatchObject({ kind: 'held', by: 'user', reason: 'StateLocked' });
    await slots.unlock(workspace, 'mine');
    await slots.describe(workspace, { object: { namespace: 'n', name: 'w' }, locked: { reason: 'a move' } });
    expect(await grant(first)).toMatchObject({
      kind: 'held',
      by: 'lock',
      message: expect.stringMatching(/a move/),
    });
    await slots.describe(workspace, { object: { namespace: 'n', name: 'w' } });
    const second = await bench.run(workspace, '');
    expect(await grant(first)).toMatchObject({
      kind: 'held',
      by: 'run',
      message: expect.stringContaining(second),
    });
  });

  it('is not taken for what nobody has pinned, nor for a run that is over, and nobody asks again [T2.6] [T3.4]', async () => {
    const run = await bench.run(workspace, '', { type: 'plan_only' });
    await good(bench.server.bridge('POST', `/runs/v1/${run}/finish`, {}));
    for (const forged of [randomUUID(), run, `../../state/v1/${workspace}`, '..'])
      await expect(grant(forged)).rejects.toMatchObject({ nonRetryable: true });
  });
});

describe('a run on a host', () => {
  const files = `${noting('first')}
output "shown" { value = "10.0.0.0/8" }
output "hidden" {
  value     = "s3cret-value"
  sensitive = true
}
output "long" { value = "${'x'.repeat(2000)}" }
`;

  it('is planned and applied; what is told is facts, digests and short outputs that are not sensitive [T17.1] [T17.2] [T5.5]', async () => {
    const run = await bench.run(workspace, files);
    const worker = await bench.worker();
    expect(await worker.start(run, `${run}-plan-1`)).toMatchObject({
      kind: 'started',
      hostId: worker.host.id,
    });
    const plan = await worker.untilOver(run, `${run}-plan-1`);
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
    await planned(run);
    await worker.start(run, `${run}-apply`);
    const apply = await worker.untilOver(run, `${run}-apply`);
    expect(apply.end).toMatchObject({
      verdict: { kind: 'apply', verdict: { phase: 'applied' } },
      state: { resourceCount: 1 },
      outputs: { shown: '"10.0.0.0/8"' },
    });
    expect(Object.keys(apply.end!.outputs!)).toEqual(['shown']);
    expect(JSON.stringify([plan, apply])).not.toContain('s3cret-value');
    expect(apply.moves).toEqual([expect.objectContaining({ status: 'completed' })]);
    expect(await happened('created')).toEqual(['first']);
  });

  it('goes on when the worker is killed between any two steps: the next one adopts it [T7.4] [T16.1]', async () => {
    const run = await bench.run(workspace, noting('first'));
    const plan = `${run}-plan-1`;
    // Killed before the runner was there.
    const broken = await bench.worker('one', { program: '/nonexistent' });
    await broken.start(run, plan);
    const next = await bench.worker();
    expect(await next.host.look(plan)).toBe('free');
    expect((await next.untilOver(run, plan)).end?.verdict.kind).toBe('plan');
    // Killed after it was, and before it said so.
    await planned(run);
    const apply = `${run}-apply`;
    for (let i = 0; i < 3; i += 1) await (await bench.worker()).start(run, apply);
    const { end } = await (await bench.worker()).untilOver(run, apply);
    expect(end?.verdict).toMatchObject({ verdict: { phase: 'applied' } });
    // Asked for when it is over.
    expect(await (await bench.worker()).start(run, apply)).toMatchObject({ kind: 'started' });
    expect(await happened('created')).toEqual(['first']);
  });

  it('tells its news from the main queue as well, and nothing of other runs [T16.1] [T2.6]', async () => {
    const run = await bench.run(workspace, '', { type: 'plan_only' });
    const worker = await bench.worker();
    await worker.start(run, `${run}-plan-1`);
    const news = await worker.untilOver(run, `${run}-plan-1`);
    expect(await worker.record(run, `${run}-plan-1`)).toMatchObject({
      revision: news.revision,
      end: news.end,
    });
    await expect(worker.record(randomUUID(), `${run}-plan-1`)).rejects.toMatchObject({ nonRetryable: true });
    const forged = randomUUID();
    expect(await worker.start(forged, `${forged}-plan-1`)).toMatchObject({
      kind: 'refused',
      reason: 'UnknownOperation',
    });
  });

  it('needs an engine that the host has [T2.4]', async () => {
    const pin = { type: 'plan_only', engine: { name: 'terraform', version: '0.0.1' } } as const;
    const run = await bench.run(workspace, '', pin);
    expect(await (await bench.worker()).start(run, `${run}-plan-1`)).toMatchObject({
      kind: 'refused',
      reason: 'EngineNotFound',
      message: expect.stringContaining('1.'),
    });
  });

  it('waits while the host has as many engines as it may have, dead ones not counted [T2.5]', async () => {
    const settings = { maxOperations: 1 };
    const slow = await bench.run(workspace, firstAndSlow(30));
    await planned(slow);
    const worker = await bench.worker('one', settings);
    // The runner of the plan needs a moment to end.
    await pollFor('room', async () => (await worker.start(slow, `${slow}-apply`)).kind === 'started');
    const other = await bench.run(randomUUID(), '', { type: 'plan_only' });
    expect(await worker.start(other, `${other}-plan-1`)).toMatchObject({ kind: 'full' });
    // What it has already it goes on with.
    expect(await worker.start(slow, `${slow}-apply`)).toMatchObject({ kind: 'started' });
    expect(await (await bench.worker('two', settings)).start(other, `${other}-plan-1`)).toMatchObject({
      kind: 'started',
    });
    await bench.runner(`${other}-plan-1`, 'two');
    await (await bench.worker('two')).untilOver(other, `${other}-plan-1`);
    const pid = await bench.runner(`${slow}-apply`);
    await good(
      bench.server.bridge('POST', `/ops/v1/${slow}-apply/control`, {
        kind: 'interrupt',
        order: { by: 'request', reason: 'the test' },
      }),
    );
    await gone(pid);
    const more = await bench.run(randomUUID(), '', { type: 'plan_only' });
    expect(await worker.start(more, `${more}-plan-1`)).toMatchObject({ kind: 'started' });
    await worker.untilOver(more, `${more}-plan-1`);
  });
});

describe('a runner that dies', () => {
  it('in an apply is found dead by whoever watches; the slot stays for a recovery [T7.4] [T8.8] [T16.2]', async () => {
    const run = await bench.run(workspace, firstAndSlow(1));
    await planned(run);
    const apply = `${run}-apply`;
    const worker = await bench.worker();
    await worker.start(run, apply);
    const pid = await bench.runner(apply);
    await pollFor('the first resource', async () => (await happened('done')).includes('first'));
    kill(pid, 'SIGKILL');
    const { end } = await worker.untilOver(run, apply);
    expect(end?.verdict).toMatchObject({ verdict: { phase: 'apply_unknown', reason: 'RunnerLost' } });
    // Its engine went on, and its state is there.
    expect(end?.state?.resourceCount).toBeGreaterThan(0);
    const { turn } = await good(bench.server.worker('GET', `/runs/v1/${run}/slot`));
    expect(await call(bench.main.tfRelease, { run, turn: turn as number })).toEqual({ kind: 'recovery' });
    expect(await happened('created')).toEqual(['first', 'slow']);
  });

  it('before it began is not waited for: the plan is made anew; a stranger who has its number is left alone [T7.4] [T7.5] [T16.2]', async () => {
    const run = await bench.run(workspace, noting('first'));
    const worker = await bench.worker();
    const child = spawn('sh', ['-c', 'sleep 30 & wait'], { detached: true, stdio: 'ignore' });
    const dead = { hostId: worker.host.id, bootId: 'another boot', pid: child.pid!, startTime: '1' };
    await (await bench.worker('one', { program: '/nonexistent' })).start(run, `${run}-plan-1`);
    await writeFile(join(bench.root, 'one', 'ops', `${run}-plan-1`, 'runner.lock'), JSON.stringify(dead));
    const { end } = await worker.untilOver(run, `${run}-plan-1`);
    expect(end?.verdict).toMatchObject({ kind: 'revoked' });
    expect(await processesOfSession(child.pid!)).not.toEqual([]);
    child.kill('SIGKILL');
    await worker.start(run, `${run}-plan-2`);
    expect((await worker.untilOver(run, `${run}-plan-2`)).end?.verdict).toMatchObject({ kind: 'plan' });
  });

  it('is brought home although nobody watches; folders go when their run is over, and no earlier [T16.6] [T7.2]', async () => {
    const run = await bench.run(workspace, noting('first'));
    await planned(run);
    const apply = `${run}-apply`;
    const worker = await bench.worker();
    await worker.start(run, apply);
    await gone(await bench.runner(apply));
    const sweep = () => sweepHost({ server: bench.iac, host: worker.host, log });
    await sweep();
    expect(await readdir(join(bench.root, 'one', 'ops'))).toEqual([apply, `${run}-plan-1`]);
    await good(bench.server.bridge('POST', `/runs/v1/${run}/finish`, {}));
    await sweep();
    expect(await readdir(join(bench.root, 'one', 'ops'))).toEqual([]);
    // A host keeps its name.
    expect((await bench.worker()).host.id).toBe(worker.host.id);
  });
});

describe('revoking', () => {
  it('ends what has not begun, for ever [T15.2]', async () => {
    const run = await bench.run(workspace, noting('first'));
    const plan = `${run}-plan-1`;
    await (await bench.worker('one', { program: '/nonexistent' })).start(run, plan);
    const revoke = () => call(bench.main.tfRevoke, { run, operation: plan, reason: 'cancelled' });
    expect(await revoke()).toEqual({ kind: 'revoked' });
    const worker = await bench.worker();
    expect((await worker.untilOver(run, plan)).end?.verdict).toEqual({
      kind: 'revoked',
      reason: 'cancelled',
    });
    expect(await revoke()).toEqual({ kind: 'revoked' });
    expect(await happened('created')).toEqual([]);
  });

  it('of what has begun says so [T15.2]', async () => {
    const run = await bench.run(workspace, noting('first'));
    await planned(run);
    const operation = `${run}-plan-1`;
    expect(await call(bench.main.tfRevoke, { run, operation, reason: 'late' })).toEqual({ kind: 'begun' });
  });
});
