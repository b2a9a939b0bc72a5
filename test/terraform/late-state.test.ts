/** The sweep of a host must not remove the only copy of a state (T7.5, T8.6). */
import { mkdir, readFile, realpath, rename, rm, writeFile } from 'node:fs/promises';
import { pino } from 'pino';
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest';
import { openHost } from '../../activities/terraform/host.js';
import { openIacServer } from '../../activities/terraform/iac-server.js';
import { locateStateFiles } from '../../shared/terraform/operation/folder.js';
import { listSessionProcesses } from '../../shared/terraform/operation/process-session.js';
import { sweepHost } from '../../activities/terraform/sweep.js';
import { evaluateApplyResult } from '../../api/terraform/operation/verdict.js';
import { mintServerToken } from '../../runtime/terraform/server-tokens.js';
import { pollFor } from '../support/poll.js';
import { recordingResource } from './support/configurations.js';
import { failFinalStateReads } from './support/failing-reads.js';
import {
  createRunnerTestEnv,
  signalIfAlive,
  waitForProcessExit,
  type RunnerTestEnv,
  type TestOperation,
} from './support/runner-env.js';
import { expectOk } from './support/state-server.js';

let env: RunnerTestEnv;
beforeEach(async () => {
  env = await createRunnerTestEnv(new Map());
});
afterEach(() => env.close());

/** Prepares an apply that will work in the directory of its plan. */
async function planHere(files: string, applyOptions = {}) {
  const plan = await env.plan({ files });
  await waitForProcessExit(await plan.start());
  return { plan, apply: await env.apply(plan, { files, ...applyOptions }) };
}

async function finishRun({ run }: TestOperation) {
  const { turn } = await expectOk(env.server.worker('GET', `/runs/v1/${run}/slot`));
  await expectOk(env.server.worker('POST', `/runs/v1/${run}/release`, { turn }));
  await expectOk(env.server.bridge('POST', `/runs/v1/${run}/finish`, {}));
}

async function applyWithUnreadableState() {
  const fault = await failFinalStateReads(env.scratch, 'EIO', Infinity);
  const { plan, apply } = await planHere(recordingResource('first'), fault);
  await waitForProcessExit(await apply.start());
  expect((await apply.result()).state).toMatchObject({ kind: 'torn' });
  expect(await realpath(apply.paths.work)).toBe(await realpath(plan.paths.work));
  await finishRun(apply);
  return { plan, apply };
}

/** Returns the remaining directories, the warnings, and the number of resources in each late state. */
async function sweep() {
  const warnings: string[] = [];
  const log = pino({ level: 'warn' }, { write: (line) => warnings.push(line) });
  const text = await mintServerToken(env.server.keyring, { purpose: 'worker', id: '' });
  const server = await openIacServer({ url: env.server.url }, { kind: 'text', text });
  onTestFinished(() => server.close());
  const host = await openHost({ workDir: env.scratch, maxOperations: 1, passEnvironment: [], env: {}, log });
  await sweepHost({ server, host, log });
  const versions = await env.server.store.versions.list(env.workspace);
  const late = versions.filter(({ kind }) => kind === 'late').map(({ resourceCount }) => resourceCount);
  return { left: (await host.operations()).toSorted(), warnings, late };
}

it('keeps an unreadable state, and uploads it once it can be read [T8.6]', async () => {
  const { plan, apply } = await applyWithUnreadableState();
  const { file } = locateStateFiles(apply);
  await rename(file, `${file}.hidden`);
  await mkdir(file);
  expect(await sweep()).toEqual({
    left: [apply.id, plan.id],
    warnings: [expect.stringContaining(`${file} may hold an unsaved state: EISDIR`)],
    late: [],
  });
  await rm(file, { recursive: true });
  await rename(`${file}.hidden`, file);
  expect(await sweep()).toEqual({ left: [], warnings: [], late: [1] });
  expect(await env.stateResources()).toEqual([]);
});

it('keeps a state until the server accepts it [T8.6]', async () => {
  const { plan, apply } = await applyWithUnreadableState();
  env.proxy.beforeRequest = ({ what }) => Promise.resolve(what === 'PUT state' ? 503 : undefined);
  expect(await sweep()).toMatchObject({ left: [apply.id, plan.id], late: [] });
  env.clearFaults();
  expect(await sweep()).toEqual({ left: [], warnings: [], late: [1] });
});

it('uploads a state once, while another file stays unreadable [T8.6]', async () => {
  const { plan, apply } = await applyWithUnreadableState();
  await mkdir(locateStateFiles(apply).erroredFile);
  await sweep();
  expect(await sweep()).toMatchObject({ left: [apply.id, plan.id], late: [1] });
});

it('uploads nothing for a failed apply whose state was saved [T8.6]', async () => {
  const { apply } = await planHere(recordingResource('first', { then: 'exit 1' }));
  await waitForProcessExit(await apply.start());
  await finishRun(apply);
  expect(await sweep()).toEqual({ left: [], warnings: [], late: [] });
  expect(await env.stateResources()).toHaveLength(1);
});

it('keeps the directory of the plan while a released apply works in it [T7.5]', async () => {
  const then = 'until [ -e $SCRATCH/go ]; do sleep 0.1; done';
  const { plan, apply } = await planHere(recordingResource('first', { then }));
  const pid = await apply.start();
  await pollFor('the resource', async () => (await env.readLines('created')).includes('first'));
  env.proxy.beforeRequest = () => Promise.resolve(503);
  await env.server.store.operations.lose(apply.id, { proof: { kind: 'released' } });
  await finishRun(apply);
  expect((await sweep()).left).toEqual([apply.id, plan.id]);
  await writeFile(`${env.scratch}/go`, '');
  env.clearFaults();
  await waitForProcessExit(pid);
  expect(await sweep()).toMatchObject({ left: [], late: expect.arrayContaining([1]) });
});

async function applyToEnd(files: string) {
  const { apply } = await planHere(files);
  await waitForProcessExit(await apply.start());
  await finishRun(apply);
  return apply;
}

const BASE = recordingResource('base');

it('saves a fallback file whose serial the engine has not raised [T8.6]', async () => {
  await applyToEnd(BASE);
  const apply = await applyToEnd(BASE + recordingResource('new', { then: 'mkdir terraform.tfstate.backup' }));
  expect(evaluateApplyResult(await apply.result())).toMatchObject({ phase: 'failed', isPartial: true });
  expect(await env.stateResources()).toHaveLength(2);
  expect(await sweep()).toEqual({ left: [], warnings: [], late: [] });
});

it('uploads such a fallback file late if the runner could not read it [T8.6]', async () => {
  await applyToEnd(BASE);
  const { apply } = await planHere(
    BASE + recordingResource('new', { then: 'mkdir terraform.tfstate.backup' }),
    await failFinalStateReads(env.scratch, 'EIO', Infinity, 'errored.tfstate'),
  );
  await waitForProcessExit(await apply.start());
  await finishRun(apply);
  expect(await sweep()).toEqual({ left: [], warnings: [], late: [2] });
});

it('does not take the state from before a released apply for a late one [T7.5]', async () => {
  await applyToEnd(BASE);
  const { apply } = await planHere(BASE + recordingResource('slow', { seconds: 60 }));
  const pid = await apply.start();
  await pollFor('the resource', async () => (await env.readLines('created')).includes('slow'));
  const pids = [pid, await apply.engine(), ...(await listSessionProcesses(pid))];
  for (const each of pids) signalIfAlive(each, 'SIGKILL');
  for (const each of pids) await waitForProcessExit(each);
  await env.server.store.operations.lose(apply.id, { proof: { kind: 'released' } });
  await finishRun(apply);
  const reconcile = await env.prepareApply({
    files: BASE + recordingResource('other'),
    pin: { isReconcile: true },
  });
  await waitForProcessExit(await reconcile.start());
  await finishRun(reconcile);
  expect(await env.stateResources()).toHaveLength(2);
  const digest = await readFile(apply.paths.spawning, 'utf8');
  // A runner that had written its result asks for this too.
  expect(await env.server.store.versions.makeFinal(env.workspace, apply.id, digest)).toMatchObject({
    kind: 'final',
    resourceCount: 1,
  });
  expect(await sweep()).toEqual({ left: [], warnings: [], late: [] });
  expect(await env.stateResources()).toHaveLength(2);
});

it('finishes the interrupted removal of a released apply [T7.5]', async () => {
  const { apply } = await planHere(BASE);
  const killed = env.killAt(apply, 'PUT result', 'before');
  const pid = await apply.start();
  await killed;
  await waitForProcessExit(pid);
  await env.server.store.operations.lose(apply.id, { proof: { kind: 'released' } });
  await finishRun(apply);
  await rm(apply.paths.order);
  expect(await sweep()).toEqual({ left: [], warnings: [], late: [] });
});

it('keeps an apply that the server does not know, and says so [T8.6]', async () => {
  const id = `${crypto.randomUUID()}-apply`;
  await mkdir(`${env.scratch}/ops/${id}`, { recursive: true, mode: 0o700 });
  expect(await sweep()).toEqual({
    left: [id],
    warnings: [expect.stringContaining('does not know')],
    late: [],
  });
});
