/**
 * Nothing is lost or done twice when the runner or engine is killed at any step, runners are duplicated, or the server
 * is unavailable (T16.2).
 */
import { readFile } from 'node:fs/promises';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { pollFor } from '../support/poll.js';
import { fastAndSlowResources, recordingResource } from './support/configurations.js';
import {
  createRunnerTestEnv,
  exists,
  waitForProcessExit,
  signalIfAlive,
  getOperationVerdict,
  type PlanCache,
  type RunnerTestEnv,
} from './support/runner-env.js';

let env: RunnerTestEnv;
const plans: PlanCache = new Map();
beforeEach(async () => {
  env = await createRunnerTestEnv(plans);
});
afterEach(() => env.close());

const listStateResources = async (): Promise<string[]> =>
  (await env.stateResources()).map(({ name }) => name);

describe('the runner of an apply is killed [T16.2] [T7.4]', () => {
  it.each(['GET state', 'POST begin'])(
    'at %s: the operation has not begun and is revoked',
    async (request) => {
      const apply = await env.prepareApply({ files: recordingResource('first') });
      const killed = env.killAt(apply, request, 'before');
      const pid = await apply.start();
      await killed;
      await waitForProcessExit(pid);
      env.clearFaults();
      expect(await apply.salvage()).toEqual({ kind: 'revoked' });
      expect((await apply.record()).state).toBe('revoked');
      expect(await env.readLines('created')).toEqual([]);
    },
  );

  it('after the server accepts begin: the engine never started, so the apply has no effect [T8.7]', async () => {
    const apply = await env.prepareApply({ files: recordingResource('first') });
    const killed = env.killAt(apply, 'POST begin', 'after');
    const pid = await apply.start();
    await killed;
    await waitForProcessExit(pid);
    env.clearFaults();
    expect(await apply.salvage()).toMatchObject({
      kind: 'over',
      record: { state: 'lost', proof: { kind: 'noProcess' } },
    });
    expect(getOperationVerdict(await apply.result())).toMatchObject({
      phase: 'failed',
      reason: 'NotStarted',
      hasNoEffect: true,
    });
    expect(await env.readLines('created')).toEqual([]);
  });

  it('while the engine is running: the engine continues, its state is recovered, and the outcome is unknown [T8.6] [T8.7]', async () => {
    const apply = await env.prepareApply({ files: fastAndSlowResources(2) });
    const pid = await apply.start();
    await pollFor('the slow one', async () => (await env.readLines('created')).includes('slow'));
    const engine = await apply.engine();
    signalIfAlive(pid, 'SIGKILL');
    await waitForProcessExit(pid);
    const end = await apply.salvage();
    await waitForProcessExit(engine);
    expect(end).toMatchObject({ kind: 'over', record: { state: 'lost' } });
    const result = await apply.result();
    expect(getOperationVerdict(result)).toMatchObject({ phase: 'apply_unknown', reason: 'RunnerLost' });
    expect(await env.readLines('done')).toEqual(['first', 'slow']);
    expect(await listStateResources()).toEqual(['first', 'slow']);
    expect(result.inDoubt).toEqual([]);
    expect(await apply.log()).toBe(await readFile(apply.paths.out, 'utf8'));
  });

  it('together with its engine: the first resource is saved and the slow one is reported as in doubt [T8.9]', async () => {
    const apply = await env.prepareApply({ files: fastAndSlowResources(30) });
    const pid = await apply.start();
    await pollFor('the slow one', async () => (await env.readLines('created')).includes('slow'));
    const engine = await apply.engine();
    signalIfAlive(pid, 'SIGKILL');
    signalIfAlive(engine, 'SIGKILL');
    await waitForProcessExit(pid);
    await apply.salvage();
    const result = await apply.result();
    expect(getOperationVerdict(result)).toMatchObject({ phase: 'apply_unknown', reason: 'RunnerLost' });
    expect(await listStateResources()).toEqual(['first']);
    expect(result.inDoubt).toEqual([{ address: 'terraform_data.slow', action: 'create', why: 'noEnd' }]);
  });

  it('and its engine continues: an interrupt reaches the engine exactly once [T7.7]', async () => {
    const apply = await env.prepareApply({ files: fastAndSlowResources(30) });
    const pid = await apply.start();
    await pollFor('the slow one', async () => (await env.readLines('created')).includes('slow'));
    await apply.engine();
    signalIfAlive(pid, 'SIGKILL');
    await waitForProcessExit(pid);
    await apply.control({ kind: 'interrupt', order: { by: 'request', reason: 'asked' } });
    await apply.salvage();
    expect((await apply.log()).match(/Interrupt received/g)).toHaveLength(1);
    expect(await listStateResources()).toEqual(['first', 'slow']);
  });

  it.each(['POST state', 'PUT result'])(
    'at %s: the result is recovered from the operation directory',
    async (request) => {
      const apply = await env.prepareApply({ files: recordingResource('first') });
      const killed = env.killAt(apply, request, 'before');
      const pid = await apply.start();
      await killed;
      await waitForProcessExit(pid);
      env.clearFaults();
      // Salvage twice, as happens when the worker that does it crashes.
      expect(await apply.salvage()).toMatchObject({ kind: 'over', record: { state: 'ended' } });
      expect(await apply.salvage()).toMatchObject({ kind: 'over', record: { state: 'ended' } });
      expect(getOperationVerdict(await apply.result())).toEqual({ phase: 'applied' });
      expect(await listStateResources()).toEqual(['first']);
      expect(await env.readLines('created')).toEqual(['first']);
    },
  );
});

it('a plan whose runner is killed after it began is reported as lost [T7.4]', async () => {
  const plan = await env.plan({ files: 'output "o" { value = 1 }\n' });
  const killed = env.killAt(plan, 'PUT artefact/planFile', 'before');
  const pid = await plan.start();
  await killed;
  await waitForProcessExit(pid);
  env.clearFaults();
  expect(await plan.salvage()).toMatchObject({ kind: 'over', record: { state: 'lost' } });
  expect(getOperationVerdict(await plan.result())).toMatchObject({ phase: 'lost' });
});

it('only one of several runners executes the operation, and the others exit [T7.3] [T7.4]', async () => {
  const apply = await env.prepareApply({ files: recordingResource('first', { seconds: 1 }) });
  const pids = await Promise.all([apply.start(), apply.start(), apply.start()]);
  const result = await apply.result();
  expect(getOperationVerdict(result)).toEqual({ phase: 'applied' });
  expect(pids).toContain(result.runner.pid);
  for (const pid of pids) await waitForProcessExit(pid);
  const late = await apply.start();
  await waitForProcessExit(late);
  expect(await env.readLines('created')).toEqual(['first']);
  expect(apply.seen().syncs.every(({ runner }) => runner.pid === result.runner.pid)).toBe(true);
  expect(await apply.salvage()).toMatchObject({ kind: 'over' });
});

it('does not salvage a directory that has no runner or a live runner [T7.5]', async () => {
  const apply = await env.prepareApply({ files: recordingResource('first', { seconds: 1 }) });
  await apply.prepare();
  expect(await apply.salvage()).toEqual({ kind: 'free' });
  await apply.start();
  await pollFor('the lock', () => exists(apply.paths.lock));
  expect(await apply.salvage()).toEqual({ kind: 'running' });
  expect(getOperationVerdict(await apply.result())).toEqual({ phase: 'applied' });
});

it('the engine continues while the server is unavailable, and everything is uploaded when it returns [T7.3]', async () => {
  const apply = await env.prepareApply({ files: fastAndSlowResources(1) });
  await apply.start();
  await pollFor('the engine', async () => (await env.readLines('created')).length > 0);
  env.proxy.beforeRequest = () => Promise.resolve('cut');
  await pollFor('the end of the engine', async () => (await env.readLines('done')).includes('slow'));
  await pollFor('the result in the folder', () => exists(apply.paths.result));
  expect(await env.state()).toBeUndefined();
  env.clearFaults();
  expect(getOperationVerdict(await apply.result())).toEqual({ phase: 'applied' });
  expect(await listStateResources()).toEqual(['first', 'slow']);
  expect(await apply.log()).toBe(await readFile(apply.paths.out, 'utf8'));
});

it('the runner exits and keeps its directory if the server is unavailable for too long [T7.3]', async () => {
  const apply = await env.prepareApply({ files: recordingResource('first'), times: { serverAway: 500 } });
  env.proxy.beforeRequest = ({ what }) =>
    Promise.resolve(what === 'POST state' || what === 'PUT result' ? 503 : undefined);
  const pid = await apply.start();
  await waitForProcessExit(pid);
  expect((await apply.record()).state).toBe('started');
  env.clearFaults();
  await apply.salvage();
  expect(getOperationVerdict(await apply.result())).toEqual({ phase: 'applied' });
  expect(await listStateResources()).toEqual(['first']);
});

it('tolerates requests that are temporarily dropped or fail', async () => {
  // Faults are counted per route. A single counter could fall into step with the periodic sync and fail one route
  // forever.
  const faults = new Map<string, ('cut' | 500 | undefined)[]>();
  const syncFaults = Array.from({ length: 30 }, () => ['cut', undefined, 500, undefined] as const).flat();
  env.proxy.beforeRequest = ({ what, operation }) => {
    const route = `${operation} ${what}`;
    const left = faults.get(route) ?? (what === 'POST sync' ? [...syncFaults] : ['cut', 500]);
    faults.set(route, left);
    return Promise.resolve(left.shift());
  };
  const apply = await env.prepareApply({ files: fastAndSlowResources(1) });
  await apply.start();
  expect(getOperationVerdict(await apply.result())).toEqual({ phase: 'applied' });
  expect(await listStateResources()).toEqual(['first', 'slow']);
  expect(await env.readLines('created')).toEqual(['first', 'slow']);
  expect(await apply.log()).toBe(await readFile(apply.paths.out, 'utf8'));
});
