/** Engines rewrite the state in place, so one that dies with its runner can leave an incomplete file (T8.6, T8.9). */
import { mkdir, readFile, rm, truncate, writeFile } from 'node:fs/promises';
import { pino } from 'pino';
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest';
import { openHost } from '../../activities/terraform/host.js';
import { openIacServer } from '../../activities/terraform/iac-server.js';
import { buildOperationUpdate } from '../../activities/terraform/operation-update.js';
import { statePaths } from '../../shared/terraform/operation/local-backend.js';
import { mintServerToken } from '../../runtime/terraform/server-tokens.js';
import { pollFor } from '../support/poll.js';
import { fastAndSlowResources, recordingResource } from './support/configurations.js';
import { failFinalStateReads } from './support/failing-reads.js';
import {
  createRunnerTestEnv,
  signalIfAlive,
  waitForProcessExit,
  type PlanCache,
  type RunnerTestEnv,
  type TestOperation,
} from './support/runner-env.js';

let env: RunnerTestEnv;
const plans: PlanCache = new Map();
beforeEach(async () => {
  env = await createRunnerTestEnv(plans);
});
afterEach(() => env.close());

const listStateResources = async () => (await env.stateResources()).map(({ name }) => name);
const listInDoubt = async (apply: TestOperation) =>
  (await apply.result()).inDoubt.map(({ address, why }) => `${address} ${why}`);
const hasUploadedOneResource = async () =>
  (await env.server.store.versions.list(env.workspace)).some(({ resourceCount }) => resourceCount === 1);
const fileHas = async (path: string, text: string) =>
  (await readFile(path, 'utf8').catch(() => '')).includes(text);

/** Kills the runner and the engine while `slow` is being created, and empties the engine's state file. */
async function crashDuringWrite(apply: TestOperation, isReady: () => Promise<boolean>) {
  const pids = [await apply.start(), await apply.engine()];
  await pollFor('the slow one', async () => (await env.readLines('created')).includes('slow'));
  await pollFor('the moment of the crash', isReady);
  for (const pid of pids) signalIfAlive(pid, 'SIGKILL');
  for (const pid of pids) await waitForProcessExit(pid);
  await truncate(statePaths(apply.paths.work, undefined).file);
  env.clearFaults();
}

/** What the run's workflow is told. */
async function readUpdate(apply: TestOperation, recordFields = {}) {
  const { url, keyring } = env.server;
  const text = await mintServerToken(keyring, { purpose: 'worker', id: '' });
  const server = await openIacServer({ url }, { kind: 'text', text });
  onTestFinished(() => server.close());
  const view = await server.operation(apply.id);
  return buildOperationUpdate(server, { ...view, record: { ...view.record, ...recordFields } }, String);
}

function refuseUploads() {
  env.proxy.beforeRequest = ({ what }) => Promise.resolve(what === 'PUT state' ? 503 : undefined);
}

it("saves the dead runner's copy, although the server has never received it [T8.6]", async () => {
  const apply = await env.prepareApply({ files: fastAndSlowResources(60) });
  refuseUploads();
  await crashDuringWrite(apply, () => fileHas(apply.paths.state, '"first"'));
  await apply.salvage();
  expect(await listStateResources()).toEqual(['first']);
  expect(await listInDoubt(apply)).toEqual(['terraform_data.slow noEnd']);
});

it('lets only one worker at a time recover an apply [T8.6]', async () => {
  const apply = await env.prepareApply({ files: fastAndSlowResources(60) });
  await crashDuringWrite(apply, hasUploadedOneResource);
  let second: unknown;
  env.proxy.beforeRequest = async ({ what }) => {
    if (what !== 'GET state') return undefined;
    env.clearFaults();
    second = await apply.salvage().catch(String);
    return undefined;
  };
  expect(await apply.salvage()).toMatchObject({ kind: 'over' });
  expect(second).toContain('recovery.lock is held');
  expect(await listStateResources()).toEqual(['first']);
  expect(await listInDoubt(apply)).toEqual(['terraform_data.slow noEnd']);
});

it('saves the last uploaded state if the copy is damaged too [T8.6]', async () => {
  const apply = await env.prepareApply({ files: fastAndSlowResources(60) });
  await crashDuringWrite(apply, hasUploadedOneResource);
  await truncate(apply.paths.state);
  await apply.salvage();
  expect(await listStateResources()).toEqual(['first']);
});

it('does not take a resource in a damaged copy for saved [T8.9]', async () => {
  const apply = await env.prepareApply({ files: fastAndSlowResources(60) });
  refuseUploads();
  await crashDuringWrite(apply, () => fileHas(apply.paths.state, '"first"'));
  await writeFile(apply.paths.state, (await readFile(apply.paths.state)).subarray(0, -3));
  await apply.salvage();
  expect(await listStateResources()).toEqual([]);
  expect(await listInDoubt(apply)).toEqual(['terraform_data.first notInState', 'terraform_data.slow noEnd']);
});

it('lists a deleted resource if the state from before the apply remains [T8.9]', async () => {
  const first = await env.prepareApply({ files: recordingResource('old') });
  await first.start();
  await first.result();
  const apply = await env.prepareApply({ files: recordingResource('slow', { seconds: 60 }) });
  refuseUploads();
  await crashDuringWrite(apply, () => fileHas(apply.paths.out, 'Destruction complete'));
  await rm(apply.paths.state, { force: true });
  await apply.salvage();
  expect(await listStateResources()).toEqual(['old']);
  expect(await listInDoubt(apply)).toContain('terraform_data.old stillInState');
});

it.each([
  ['lost', (path: string) => truncate(path)],
  ['kept', () => Promise.resolve()],
])('lists each reported change once after a reboot that has %s the log [T8.9]', async (_, damage) => {
  const apply = await env.prepareApply({ files: recordingResource('slow', { seconds: 60 }) });
  await crashDuringWrite(apply, async () => (await readUpdate(apply)).moves.length > 0);
  await damage(apply.paths.out);
  await apply.salvage();
  // A test cannot reboot the host, so it supplies the proof that recovery would have found.
  const { end } = await readUpdate(apply, { proof: { kind: 'otherBoot', was: 'first', is: 'second' } });
  expect(end).toMatchObject({ inDoubt: [{ address: 'terraform_data.slow', why: 'noEnd' }], inDoubtCount: 1 });
});

it('saves the copy if the working directory is gone [T8.6]', async () => {
  const apply = await env.prepareApply({ files: fastAndSlowResources(60) });
  await crashDuringWrite(apply, () => fileHas(apply.paths.state, '"first"'));
  await rm(apply.paths.work, { recursive: true });
  await apply.salvage();
  expect(await listStateResources()).toEqual(['first']);
});

it('does not report a success whose state and log are gone [T8.6]', async () => {
  const apply = await env.prepareApply({ files: recordingResource('first'), times: { serverAway: 500 } });
  refuseUploads();
  await waitForProcessExit(await apply.start());
  env.clearFaults();
  await truncate(statePaths(apply.paths.work, undefined).file);
  await truncate(apply.paths.out);
  await rm(apply.paths.state, { force: true });
  await apply.salvage();
  expect((await readUpdate(apply)).end).toMatchObject({
    verdict: { verdict: { phase: 'apply_unknown' } },
    inDoubt: [{ address: 'terraform_data.first', why: 'notInState' }],
  });
});

it('reports a success whose state only the server has [T8.6]', async () => {
  const apply = await env.prepareApply({ files: recordingResource('first') });
  const killed = env.killAt(apply, 'PUT result', 'before');
  const pid = await apply.start();
  await killed;
  await waitForProcessExit(pid);
  env.clearFaults();
  for (const path of [apply.paths.work, apply.paths.state]) await rm(path, { recursive: true, force: true });
  await apply.salvage();
  expect((await readUpdate(apply)).end).toMatchObject({ verdict: { verdict: { phase: 'applied' } } });
  expect(await listStateResources()).toEqual(['first']);
});

it('saves the copy if a state file cannot be read [T8.6]', async () => {
  const apply = await env.prepareApply({ files: fastAndSlowResources(60) });
  await crashDuringWrite(apply, () => fileHas(apply.paths.state, '"first"'));
  await mkdir(statePaths(apply.paths.work, undefined).erroredFile);
  await apply.salvage();
  expect(await listStateResources()).toEqual(['first']);
});

it('saves the final state although it could never be copied [T8.6]', async () => {
  const apply = await env.prepareApply({ files: recordingResource('first') });
  await mkdir(`${apply.paths.state}.copy`, { recursive: true, mode: 0o700 });
  await apply.start();
  expect((await apply.result()).end).toEqual({ kind: 'engine', end: { kind: 'exited', code: 0 } });
  expect(await listStateResources()).toEqual(['first']);
});

it.each(['EMFILE', 'EIO'])('reads the final state again after %s [T8.6]', async (code) => {
  const fault = await failFinalStateReads(env.scratch, code, 2);
  const apply = await env.prepareApply({ files: recordingResource('first'), ...fault });
  await apply.start();
  expect((await apply.result()).end).toEqual({ kind: 'engine', end: { kind: 'exited', code: 0 } });
  expect(await listStateResources()).toEqual(['first']);
});

it('leaves the state to recovery if the runner can never read it [T8.6]', async () => {
  const fault = await failFinalStateReads(env.scratch, 'EMFILE', Infinity);
  const apply = await env.prepareApply({ files: recordingResource('first'), ...fault });
  await waitForProcessExit(await apply.start());
  expect(await apply.record()).toMatchObject({ state: 'started' });
  await apply.salvage();
  expect((await apply.result()).end).toEqual({ kind: 'runnerLost', spawning: true });
  expect(await listStateResources()).toEqual(['first']);
});

it('falls back to what the server has if an older runner reports an error of its own [T8.6] [T8.9]', async () => {
  const apply = await env.prepareApply({ files: fastAndSlowResources(60) });
  await crashDuringWrite(
    apply,
    async () => (await hasUploadedOneResource()) && (await readUpdate(apply)).moves.length === 2,
  );
  const { runner } = apply.seen().syncs[0];
  const result = {
    runner,
    end: { kind: 'runnerLost', spawning: true },
    moves: [],
    inDoubt: [],
    inDoubtCount: 0,
  };
  await env.server.store.operations.end(apply.id, { runner, result, hasBegun: true });
  expect(await listStateResources()).toEqual(['first']);
  expect((await readUpdate(apply)).end).toMatchObject({
    verdict: { verdict: { phase: 'apply_unknown' } },
    inDoubt: [{ address: 'terraform_data.slow', why: 'noEnd' }],
  });
});

it('does not trust the state file of a failed apply if the fallback file is damaged [T8.9]', async () => {
  // The engine goes on writing to the file that it has open, so the new one stays behind.
  const then = 'cp terraform.tfstate old; mv old terraform.tfstate; mkdir errored.tfstate; exit 1';
  const apply = await env.prepareApply({
    files: recordingResource('first') + recordingResource('last', { after: 'first', then }),
  });
  await apply.start();
  expect(await listInDoubt(apply)).toEqual(['terraform_data.last notInState']);
  expect(await listStateResources()).toEqual(['first']);
});

it.each(['out', 'result'] as const)(
  'stays silent until it is released if its %s file is unreadable [T7.5]',
  async (name) => {
    const apply = await env.prepareApply({ files: fastAndSlowResources(60) });
    await crashDuringWrite(apply, hasUploadedOneResource);
    await rm(apply.paths[name], { force: true });
    await mkdir(apply.paths[name]);
    await expect(apply.salvage()).rejects.toThrow('EISDIR');
    // Heartbeats from the retries would keep the run from reporting HostSilent.
    const { length } = apply.seen().syncs;
    await expect(apply.salvage()).rejects.toThrow('EISDIR');
    expect(apply.seen().syncs).toHaveLength(length);
    await env.server.store.operations.lose(apply.id, { proof: { kind: 'released' } });
    expect(await listStateResources()).toEqual(['first']);
  },
);

it('sends no heartbeats while it cannot start to recover the state [T7.5]', async () => {
  const apply = await env.prepareApply({ files: fastAndSlowResources(60) });
  await crashDuringWrite(apply, hasUploadedOneResource);
  await mkdir(`${apply.paths.root}/before.json`);
  await expect(apply.salvage()).rejects.toThrow('EISDIR');
  const { length } = apply.seen().syncs;
  await expect(apply.salvage()).rejects.toThrow('EISDIR');
  expect(apply.seen().syncs).toHaveLength(length);
});

it('admits other operations on a host with an unreadable directory [T2.5]', async () => {
  const apply = await env.prepareApply({ files: fastAndSlowResources(60) });
  await crashDuringWrite(apply, hasUploadedOneResource);
  await mkdir(apply.paths.result);
  const host = await openHost({
    workDir: env.scratch,
    maxOperations: 1,
    passEnvironment: [],
    env: {},
    log: pino({ enabled: false }),
  });
  await expect(host.runnerStatus(apply.id)).rejects.toThrow('EISDIR');
  const wait = { since: 0, waitMs: 0, signal: new AbortController().signal };
  expect(await host.start(`${crypto.randomUUID()}-plan-1`, () => Promise.resolve(undefined), wait)).toBe(
    'none',
  );
});
