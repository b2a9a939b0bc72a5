/** What commands do and advise when a component or a permission is missing, or a run is in the wrong state. */
import { existsSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { loadKubeConfig } from '../../kube/config.js';
import { drover } from '../support/drover.js';
import { startRecorder, type Recorder } from '../support/recorder.js';
import { servers } from '../support/servers.js';
import { repairStack, stop } from '../support/stack-processes.js';
import { http, openStack, poll, type Stack } from '../support/stack.js';
import { tokenWithRules } from '../support/tokens.js';

let stack: Stack;
let recorder: Recorder;
beforeAll(async () => {
  [stack, recorder] = await Promise.all([openStack('hints'), startRecorder()]);
});
afterAll(() => Promise.all([recorder.close(), stack.close()]));

const cli = (line: string, on = stack) => drover(...line.split(' '), '-n', on.namespace);

it('revert names the next command for a run that is open, is a revert, or has been reverted', async () => {
  const rollback = { http: { url: `${recorder.url}/undo` } };
  await stack.simplePlan('move', [http('a', `${recorder.url}/move?held`, { rollback })]);
  const run = await stack.execute('move', {}, 'move-1');
  expect((await cli('revert move-1 --yes')).err).toMatch(/not finished[^]*watch move-1[^]*cancel move-1/);
  recorder.release('/move');
  const { name } = (await stack.ended(await stack.revert(await stack.ended(run)))).metadata;
  await poll(async () => (await stack.get(run)).status.revertedBy);
  expect((await cli('revert move-1 --yes')).err).toMatch(new RegExp(`already reverted[^]*describe ${name}`));
  expect((await cli(`revert ${name} --yes`)).err).toMatch(/is itself a revert[^]*run move/);
});

it('continue shows the recorded phases if admission cannot say what will run', async () => {
  const own = await openStack('no-admission', { admission: 'disabled' });
  onTestFinished(() => own.close());
  const actions = [http('good', `${recorder.url}/good`), http('bad', `${recorder.url}/bad?status=400`)];
  await own.simplePlan('p', actions);
  await own.ended(await own.execute('p', {}, 'first'));
  const { out, err } = await cli('continue first --yes', own);
  expect(out + err).toMatch(/succeeded.*good[^]*failed.*bad[^]*admission is off/);
});

it('backup says which permissions it needs, and leaves no file', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'drover-hints-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  // The backup reads these before it lists anything.
  const { token } = await tokenWithRules(stack, [
    { apiGroups: ['*'], resources: ['namespaces', 'customresourcedefinitions'], verbs: ['get'] },
  ]);
  const config = loadKubeConfig({ file: servers.kubeconfig });
  config.users = config.users.map(({ name }) => ({ name, token }));
  const [kubeconfig, archive] = ['kubeconfig', 'drover.tar'].map((name) => join(folder, name));
  await writeFile(kubeconfig, config.exportConfig());
  expect(
    await drover(
      'backup',
      archive,
      '--with-secrets',
      '--accept',
      `UnencryptedSecrets:${archive}`,
      '--kubeconfig',
      kubeconfig,
    ),
  ).toMatchObject({
    code: 3,
    err: expect.stringMatching(/missing read permissions[^]*no archive was written[^]*in all namespaces/),
  });
  expect(existsSync(archive)).toBe(false);
});

it('cancel stops a run through Temporal while the bridge is down', async () => {
  onTestFinished(repairStack);
  await stack.simplePlan('slow', [http('a', `${recorder.url}/slow?held`), http('b', `${recorder.url}/next`)]);
  const run = await stack.execute('slow', {}, 'slow-1');
  await poll(() => recorder.of('/slow').length > 0);
  const { status } = await stack.until(run, (now) => now.status?.temporal !== undefined);
  const workflowId = status?.temporal?.workflowId ?? '';
  await stop('bridge');
  expect(await cli('cancel slow-1 --reason mistake --yes')).toMatchObject({ code: 0 });
  const { events } = await stack.temporal.workflow.getHandle(workflowId).fetchHistory();
  expect(
    events.flatMap((event) => event.workflowExecutionSignaledEventAttributes?.signalName ?? []),
  ).toContain('cancel');
  await repairStack();
  expect((await stack.ended(run)).status).toMatchObject({
    phase: 'Cancelled',
    cancelRequest: { reason: 'mistake' },
  });
  expect(recorder.of('/next')).toEqual([]);
});
