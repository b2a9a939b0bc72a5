import { randomUUID } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import type { NewTask } from '../tasks.js';
import { HOUR_MS, bytesOf, reasonOf, textOf, type StoreTestEnv } from './store-test-env.js';

/** Run task tests for every store backend. */
export function describeTasks(env: StoreTestEnv): void {
  describe('tasks', () => {
    const MINUTE_MS = 60_000;
    const times = { timeoutMs: 10 * MINUTE_MS, maxRunMs: 60 * MINUTE_MS };

    async function newTask(how: Partial<NewTask> = {}): Promise<NewTask> {
      const run = randomUUID();
      await env.store.runs.pin(run, env.workspace, {});
      return { run, id: 'taskrs-1', stage: 'post_plan', task: 'scan', ...times, ...how };
    }
    const statusOf = async (key: NewTask) => (await env.store.tasks.task(key))?.status;
    const keepOutcomes = (text: string) => env.store.contents.keep(env.workspace, bytesOf(text));

    it('are recorded before a request is sent, and are called at most five times within two minutes [T10.3]', async () => {
      const task = await newTask();
      expect(await env.store.tasks.task(task)).toBeUndefined();
      for (const sends of [1, 2, 3, 4, 5]) {
        expect(await env.store.tasks.call(task)).toMatchObject({ maySend: true, row: { sends } });
        await env.reopen();
        const row = await env.store.tasks.notReached(task, { kind: 'again', message: `no ${sends}` });
        expect(row.status).toBe(sends < 5 ? 'pending' : 'unreachable');
      }
      const { row, maySend } = await env.store.tasks.call(task);
      expect(maySend).toBe(false);
      expect(row.message).toMatch(/^scan did not acknowledge 5 requests since .*; last: no 5$/);

      const slow = await newTask();
      await env.store.tasks.call(slow);
      env.advanceClock(2 * MINUTE_MS);
      expect(await env.store.tasks.call(slow)).toMatchObject({
        maySend: false,
        row: { status: 'unreachable', sends: 1 },
      });
    });

    it('are not called again once they have responded, and a late request outcome changes nothing [T10.3]', async () => {
      const task = await newTask();
      await env.store.tasks.call(task);
      await env.store.tasks.callback(task, { status: 'passed', message: 'fine' });
      expect(await env.store.tasks.acknowledge(task)).toMatchObject({ status: 'passed', message: 'fine' });
      expect(await env.store.tasks.notReached(task, { kind: 'error', message: 'no' })).toMatchObject({
        status: 'passed',
      });
      expect(await env.store.tasks.call(task)).toMatchObject({ maySend: false, row: { sends: 1 } });
      const other = await newTask();
      await env.store.tasks.call(other);
      expect(await env.store.tasks.acknowledge(other)).toMatchObject({ status: 'running' });
      expect((await env.store.tasks.call(other)).maySend).toBe(false);
    });

    it('accept a repeat of their final result but reject a different status or different outcomes [T10.4]', async () => {
      const task = await newTask();
      expect(await reasonOf(env.store.tasks.callback(task, { status: 'passed' }))).toBe('NotStored');
      await env.store.tasks.call(task);
      await env.store.tasks.callback(task, { status: 'running', outcomes: await keepOutcomes('[1]') });
      const sendResult = async (status: 'running' | 'passed' | 'failed', text: string) =>
        reasonOf(env.store.tasks.callback(task, { status, url: 'u', outcomes: await keepOutcomes(text) }));
      expect(await sendResult('failed', '[2]')).toBe('done');
      await env.reopen();
      expect(await sendResult('failed', '[2]')).toBe('done');
      expect(await sendResult('failed', '[3]')).toBe('OtherResult');
      expect(await sendResult('passed', '[2]')).toBe('OtherResult');
      expect(await sendResult('running', '[2]')).toBe('OtherResult');
      const row = await env.store.tasks.task(task);
      expect(row).toMatchObject({ status: 'failed', url: 'u', isVerdict: true });
      env.advanceClock(25 * HOUR_MS);
      await env.store.sweep();
      expect(await textOf(env.store.contents.read(env.workspace, row!.outcomes!))).toBe('[2]');
    });

    it('stay alive on heartbeats up to a limit, and time out with a message that names the task [T10.5]', async () => {
      const task = await newTask();
      await env.store.tasks.call(task);
      await env.store.tasks.acknowledge(task);
      for (let minutes = 0; minutes < 54; minutes += 9) {
        env.advanceClock(9 * MINUTE_MS);
        await env.store.tasks.callback(task, { status: 'running', message: `at ${minutes}` });
      }
      env.advanceClock(5 * MINUTE_MS);
      expect(await statusOf(task)).toBe('running');
      env.advanceClock(MINUTE_MS);
      const whole = await env.store.tasks.task(task);
      expect(whole).toMatchObject({ status: 'timeout' });
      expect(whole!.message).toBe('scan did not report a result within 3600 s; last: at 45');
      expect(await reasonOf(env.store.tasks.callback(task, { status: 'passed' }))).toBe('StageOver');

      const silent = await newTask();
      await env.store.tasks.call(silent);
      env.advanceClock(MINUTE_MS);
      await env.store.tasks.callback(silent, { status: 'running' });
      const lastHeartbeat = env.now.toISOString();
      env.advanceClock(10 * MINUTE_MS - 1);
      expect(await statusOf(silent)).toBe('running');
      env.advanceClock(1000);
      // The end time is when the timeout expired, not when the task was first read afterward.
      expect(await env.store.tasks.ofRun(silent.run)).toMatchObject([
        {
          status: 'timeout',
          message: `scan sent no heartbeat for 600 s, since ${lastHeartbeat}`,
          endedAt: new Date(Date.parse(lastHeartbeat) + 10 * MINUTE_MS).toISOString(),
        },
      ]);
      expect(await reasonOf(env.store.tasks.callback(silent, { status: 'running' }))).toBe('StageOver');
    });

    it('time out even if it is unknown whether they received the request [T10.5]', async () => {
      const task = await newTask({ timeoutMs: MINUTE_MS });
      await env.store.tasks.call(task);
      env.advanceClock(2 * MINUTE_MS);
      expect(await statusOf(task)).toBe('pending');
      env.advanceClock(MINUTE_MS);
      expect(await statusOf(task)).toBe('timeout');
    });

    it('are cancelled whether or not they were called, unless they have a result [T10.6]', async () => {
      const task = await newTask();
      const [called, passed] = [
        { ...task, id: 'taskrs-2' },
        { ...task, id: 'taskrs-3' },
      ];
      await env.store.tasks.call(called);
      await env.store.tasks.call(passed);
      await env.store.tasks.callback(passed, { status: 'passed' });
      const rows = await env.store.tasks.cancel(task.run, [task, called, passed], 'no more');
      expect(rows.map(({ status }) => status)).toEqual(['cancelled', 'cancelled', 'passed']);
      expect((await env.store.tasks.call(task)).maySend).toBe(false);
      expect(await reasonOf(env.store.tasks.callback(called, { status: 'passed' }))).toBe('StageOver');
    });

    it('can be overridden once if they did not pass, and keep their result [T10.6]', async () => {
      const task = await newTask();
      const override = () => env.store.tasks.override(task, { by: 'ann', comment: 'seen' });
      expect(await reasonOf(override())).toBe('NotStored');
      await env.store.tasks.call(task);
      expect(await reasonOf(override())).toBe('BadRequest');
      await env.store.tasks.callback(task, { status: 'failed' });
      const row = await override();
      expect(row).toMatchObject({ status: 'failed', override: { by: 'ann', comment: 'seen' } });
      env.advanceClock(1000);
      expect(await env.store.tasks.override(task, { by: 'bob', comment: 'too' })).toEqual(row);
    });

    it('block the permit and the apply until they pass or are overridden, if they are mandatory [T10.6]', async () => {
      const { run, apply } = await env.preparedApply();
      const scan: NewTask = { run, id: 'taskrs-1', stage: 'pre_apply', task: 'scan', ...times };
      const begin = async () =>
        reasonOf(env.store.operations.begin(apply, { ...(await env.beginOf()), gates: [scan] }));
      expect(await begin()).toBe('TasksNotPassed');
      await env.store.tasks.call(scan);
      expect(await begin()).toBe('TasksNotPassed');
      await env.store.tasks.callback(scan, { status: 'failed' });
      expect(await begin()).toBe('TasksNotPassed');
      const other = await newTask();
      const permit = () => reasonOf(env.store.runs.putOnce(other.run, 'permit', {}, [other]));
      expect(await permit()).toBe('TasksNotPassed');
      await env.store.tasks.override(scan, { by: 'ann', comment: 'seen' });
      expect(await begin()).toBe('done');
      await env.store.tasks.call(other);
      await env.store.tasks.callback(other, { status: 'passed' });
      expect(await permit()).toBe('done');
    });

    it('are cancelled when their run finishes and deleted with it [T10.4] [T5.1]', async () => {
      const task = await newTask();
      await env.store.tasks.call(task);
      await env.store.tasks.callback(task, { status: 'running', outcomes: await keepOutcomes('[]') });
      const { outcomes } = (await env.store.tasks.task(task))!;
      await env.store.runs.finish(task.run);
      expect(await statusOf(task)).toBe('cancelled');
      expect(await reasonOf(env.store.tasks.callback(task, { status: 'passed' }))).toBe('StageOver');
      env.advanceClock(7 * 24 * HOUR_MS + 1000);
      await env.store.sweep();
      expect(await reasonOf(env.store.tasks.callback(task, { status: 'passed' }))).toBe('NotStored');
      await expect(textOf(env.store.contents.read(env.workspace, outcomes!))).rejects.toThrow();
    });
  });
}
