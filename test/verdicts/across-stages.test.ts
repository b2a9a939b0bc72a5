/** Stage outputs, finally stages and approval inputs on a real stack, checked against what the target has received. */
import { afterAll, beforeAll, describe, it } from 'vitest';
import type { DRPlanExecution } from '../../api/plan/types.js';
import { createClient } from '../../client/api/index.js';
import { drover } from '../support/drover.js';
import { startRecorder, type Recorder } from '../support/recorder.js';
import { servers } from '../support/servers.js';
import { actionAt, condition, poll, unique, type Stack } from '../support/stack.js';
import { annotate, steer, untilWaiting } from '../support/steering.js';
import { openBench, readReport, type Bench } from './model/bench.js';

const HAS_ENDED = 'runPhase in ["Succeeded", "Failed", "Cancelled"]';

let bench: Bench;
let stack: Stack;
let recorder: Recorder;
beforeAll(async () => {
  [bench, recorder] = await Promise.all([openBench(), startRecorder()]);
  ({ stack } = bench);
});
afterAll(() => Promise.all([recorder.close(), bench.close()]));

/** Starts the stages open, use, check and the finally stage close. `queries` control the recorder's answers. */
async function start({ queries = {}, open = {}, plan = {}, spec = {} } = {}) {
  const id = unique('plan');
  const request = (name: string, body: string) => ({
    method: 'POST',
    url: `${recorder.url}/${id}/${name}?${queries[name] ?? 'body=w1'}`,
    body,
  });
  const post = (name: string, body = '') => ({
    name,
    type: 'HTTP',
    retryPolicy: { limit: 0 },
    http: request(name, body),
    rollback: { http: request(`undo-${name}`, body) },
  });
  const actions = [
    'type' in open
      ? { name: 'open', ...open }
      : { ...post('open'), outputs: { window: 'response.body' }, ...open },
    post('use', '{{ .params.window }}'),
    post('check'),
    { ...post('close', '{{ .runPhase }} {{ .params.window | default "none" }}'), when: HAS_ENDED },
  ];
  const params = [
    { name: 'window', valueFrom: { stageOutput: { stage: 'open', action: 'open', name: 'window' } } },
  ];
  for (const action of actions)
    await stack.workflow(`${id}-${action.name}`, { parameters: [{ name: 'window' }], actions: [action] });
  const stages = actions.map(({ name }) => ({
    name,
    ...(name === 'close' && { finally: true, when: HAS_ENDED }),
    workflows: [{ workflowRef: { name: `${id}-${name}` }, params: name === 'open' ? [] : params }],
  }));
  await stack.plan(id, { stages, ...plan });
  return {
    run: await stack.execute(id, spec),
    log: () =>
      recorder.requests
        .filter(({ path }) => path.startsWith(`/${id}/`))
        .map(({ path, body }) => `${path.split('/')[2]} ${body}`.trim()),
    reach: (name: string) => poll(() => recorder.of(`/${id}/${name}`).length > 0),
    release: (name: string) => recorder.release(`/${id}/${name}`),
  };
}

const revert = async (run: DRPlanExecution) => stack.ended(await stack.revert(run));
const cancel = (run: DRPlanExecution, value = 'true') => annotate(stack.kube, run, 'cancel', value);
const FORWARD = ['open', 'use w1', 'check'];

describe.concurrent('across stages', () => {
  it('a value reaches later stages and their revert, which leaves the finally stage [S12.2] [S12.4] [S12.8]', async ({
    expect,
  }) => {
    const { run, log } = await start();
    expect((await stack.ended(run)).status.phase).toBe('Succeeded');
    expect(condition(await revert(run), 'FullyReverted').status).toBe('True');
    expect(log()).toEqual([...FORWARD, 'close Succeeded w1', 'undo-check', 'undo-use w1', 'undo-open']);
  });

  it('the reader of a skipped source fails without an effect [S12.2]', async ({ expect }) => {
    const { run, log } = await start({ open: { when: 'runMode == "Emergency"' } });
    expect(actionAt(await stack.ended(run), 1, 0, 0)).toMatchObject({
      reason: 'UndefinedOutput',
      effect: 'None',
    });
    expect(log()).toEqual(['close Failed none']);
  });

  it('finally follows a rollback, and its failure hides nothing [S12.6] [S12.7]', async ({ expect }) => {
    const { run, log } = await start({
      queries: { check: 'status=400', close: 'status=400' },
      plan: { onFailure: 'Rollback' },
    });
    const ended = await stack.ended(run);
    expect(ended.status.message).toMatch(/^stage "check" failed.*finally stage "close" failed/);
    expect([ended.status.reason, condition(ended, 'RolledBack').status]).toEqual(['StageFailed', 'True']);
    expect(log().slice(-3)).toEqual(['undo-use w1', 'undo-open', 'close Failed w1']);
  });

  it.for(['Rollback', 'Pause'])(
    'a failure of finally causes no %s [S12.7]',
    async (onFailure, { expect }) => {
      const { run, log } = await start({ queries: { close: 'status=400' }, plan: { onFailure } });
      expect((await stack.ended(run)).status.reason).toBe('FinallyFailed');
      expect(log()).toEqual([...FORWARD, 'close Succeeded w1']);
    },
  );

  it.for([
    ['true', ['close Cancelled w1']],
    ['force', []],
  ])('cancel=%s is followed by %j [S12.6]', async ([value, last], { expect }) => {
    const { run, log, reach } = await start({ queries: { check: 'held' } });
    await reach('check');
    expect((await stack.ended(await cancel(run, value))).status.phase).toBe('Cancelled');
    expect(log()).toEqual([...FORWARD, ...last]);
  });

  it('neither a pause nor an ordinary cancel stops a running finally stage [S12.6]', async ({ expect }) => {
    const { run, reach, release } = await start({ queries: { close: 'held' } });
    await reach('close');
    await stack.until(run, ({ status }) => status?.phase === 'Running');
    expect((await steer(stack, run, 'pause')).result).toBe('Refused');
    await stack.until(await cancel(run), ({ status }) => status.cancelRequest !== undefined);
    release('close');
    expect((await stack.ended(run)).status.phase).toBe('Succeeded');
  });

  it('a forced cancel stops a running finally stage [S12.6]', async ({ expect }) => {
    const { run, reach } = await start({ queries: { close: 'held' } });
    await reach('close');
    const { status } = await stack.ended(await cancel(run, 'force'));
    expect(`${status.phase}: ${status.message}`).toMatch(/^Cancelled.*"close" did not finish/);
  });

  it('a preempted run leaves the window to the new run [S12.6]', async ({ expect }) => {
    const { run, log, reach, release } = await start({ queries: { check: 'held' } });
    await reach('check');
    const urgent = await stack.execute(run.spec.planRef, {
      runMode: 'Emergency',
      preempt: true,
      reason: 'site lost',
    });
    await stack.ended(run);
    release('check');
    await stack.ended(urgent);
    expect(log()).toEqual([...FORWARD, ...FORWARD, 'close Succeeded w1']);
  });

  it('a drill runs finally before its clean-up, which undoes it [S12.8]', async ({ expect }) => {
    const drill = { fence: { hosts: [new URL(recorder.url).host] }, default: 'Run' };
    const { run, log } = await start({ plan: { drill }, spec: { runMode: 'Drill' } });
    expect(condition(await stack.ended(run), 'CleanedUp').reason).toBe('Undone');
    expect(log().slice(3, 5)).toEqual(['close Succeeded w1', 'undo-close Succeeded w1']);
  });

  it('a continuation opens and closes a new window, and the revert uses the old value [S12.4] [S12.9]', async ({
    expect,
  }) => {
    const { run, log } = await start({ queries: { open: 'echo=idempotency-key', check: 'fail=1' } });
    await stack.ended(run);
    const next = (more = {}) =>
      stack.execute(run.spec.planRef, { continueExecutionRef: run.metadata.name, ...more });
    await expect(next()).rejects.toThrow('a finally stage may have ended');
    await revert(await stack.ended(await next({ repeatActions: ['open', 'check'], reason: 'repaired' })));
    expect(log().map((line) => line.replace(/idempotency-key.*\//, 'round '))).toEqual([
      'open',
      'use round 0',
      'check',
      'close Failed round 0',
      'open',
      'check',
      'close Succeeded round 1',
      'undo-check',
      'undo-use round 0',
      'undo-open',
    ]);
  });

  it.for(['CLI', 'client'])(
    'a quorum agrees on inputs, by annotation and %s [S12.10]',
    async (way, { expect }) => {
      const approval = {
        message: 'Which?',
        approvers: { users: ['ana'], groups: ['system:authenticated'] },
        quorum: 2,
        excludeRequester: false,
        inputs: [{ name: 'window', type: 'number' }],
      };
      const { run, log } = await start({ open: { type: 'Approval', approval }, plan: { report: {} } });
      const { name, namespace } = (await untilWaiting(stack, run, 'Approval')).metadata;
      const ana = stack.kube.as({ user: 'ana' });
      await expect(annotate(ana, run, 'approve', 'true')).rejects.toThrow('input "window" is missing');
      await annotate(ana, run, 'approve', 'inputs={"window":7} fine');
      await stack.until(run, (now) => actionAt(now, 0, 0, 0).outputs.approval.answers.length === 1);
      const approve = (window: number) =>
        way === 'CLI'
          ? drover('approve', name, '-n', namespace, '--yes', '--input', `window=${window}`).then(
              ({ err }) => err,
            )
          : createClient({ kubeconfig: servers.kubeconfig, namespace })
              .approve(name, { inputs: { window } })
              .then(() => 'sent approve', String);
      expect(await approve(8)).toContain('ana has approved 7');
      expect(await approve(7)).toContain('sent approve');
      const { audit } = await readReport(stack, await stack.ended(run));
      expect(audit.map(({ params }) => params)).toEqual([{ window: 7 }, { window: 7 }]);
      expect(log()).toEqual(['use 7', 'check', 'close Succeeded 7']);
    },
  );
});
