/** `get`, `describe`, `explain`, `watch`, `version` and `run --dry-run` against a real API server and bridge. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { API_VERSION } from '../../api/core/group.js';
import { drover } from '../support/drover.js';
import { startRecorder, type Recorder } from '../support/recorder.js';
import { http, openStack, type Stack } from '../support/stack.js';

let stack: Stack;
let recorder: Recorder;
beforeAll(async () => {
  [stack, recorder] = await Promise.all([openStack('inspect'), startRecorder()]);
  const drill = { fence: { hosts: [new URL(recorder.url).host] }, default: 'Run' as const };
  const actions = [
    http('real', `${recorder.url}/real`, { drill: 'Skip' }),
    http('switch', `${recorder.url}/switch?delay=1500`),
  ];
  await stack.simplePlan('web', actions, { plan: { drill } });
  await stack.simplePlan('mail', [http('send', `${recorder.url}/mail`)]);
});
afterAll(async () => {
  await recorder.close();
  await stack.close();
});

const cli = (line: string) => drover(...line.split(' '), '-n', stack.namespace);

it('selects by label, and prints names that the other commands accept [O12.1] [O12.2]', async () => {
  const key = { apiVersion: API_VERSION, kind: 'DRPlan', namespace: stack.namespace, name: 'web' };
  await stack.kube.patch(key, { metadata: { labels: { suite: stack.namespace } } }, { kind: 'merge' });
  const name = (await cli(`get plans -A -l suite=${stack.namespace} -o name`)).out.trim();
  expect(name).toBe('drplan.dr.bkbcs.tencent.com/web');
  expect((await cli(`explain ${name}`)).out).toContain('Plan web is Ready');
  expect(await cli(`watch ${name} --timeout 3s`)).toMatchObject({
    code: 124,
    out: expect.stringContaining('plan web: Ready') as string,
  });
  expect(await cli('get plans -l a=(')).toMatchObject({ code: 3 });
  expect((await cli('describe plan/wbe')).err).toContain('did you mean "web"?');
});

it('says that runs are Terraform runs if it finds none [O12.1]', async () => {
  for (const line of ['get runs', 'describe run/web-x7k2p'])
    expect((await cli(line)).err).toContain('the runs of a DR plan are "executions"');
});

it('previews a run with --dry-run, and sends no request [O12.10]', async () => {
  const { code, out, err } = await cli('run mail --dry-run -o json');
  expect(code, err).toBe(0);
  expect(JSON.parse(out)).toMatchObject({ spec: { runMode: 'Preview' }, status: { phase: 'Succeeded' } });
  expect(recorder.of('/mail')).toEqual([]);
});

it('prints the events of a finished drill in order [O12.3]', async () => {
  expect(await cli('drill web --name rehearsal --watch --yes')).toMatchObject({ code: 0 });
  const { code, out } = await cli('watch rehearsal');
  const times = out
    .trim()
    .split('\n')
    .map((line) => Date.parse(line.split(' ')[0] ?? ''));
  expect(code).toBe(0);
  expect(times, out).toEqual(times.toSorted((a, b) => a - b));
  expect(out).toMatch(/real +Skipped[^]*switch +Succeeded[^]*CleanedUp[^]*rehearsal +Succeeded/);
});

it('does not suggest that the requester approves a proposal [O9.2]', async () => {
  expect(
    await cli('run mail --name proposed --approver-group system:authenticated --timeout 5s --yes'),
  ).toMatchObject({ code: 124 });
  await expect
    .poll(async () => (await cli('explain proposed')).out, { timeout: 60_000 })
    .toContain('requested this execution and cannot approve it');
  expect((await cli('get executions')).out).toMatch(/^proposed .*the proposal needs 1 approval/m);
  expect((await cli('explain proposed')).out).not.toContain('approve proposed');
  expect(await cli('cancel proposed --yes')).toMatchObject({ code: 0 });
});

it('prints the versions of the bridge and the worker [O12.8]', async () => {
  const { code, out, err } = await cli('version');
  expect(code, err).toBe(0);
  for (const part of ['client', 'bridge', 'worker'])
    expect(out).toMatch(new RegExp(`^${part}: +\\d+\\.\\d+`, 'm'));
});
