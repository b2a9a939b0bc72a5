import { randomUUID } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import type { NewTask } from '../tasks.js';
import { HOUR_MS, bytesOf, reasonOf, textOf, type StoreRig } from './store-rig.js';

/** Run task tests for every store backend. */
export function describeTasks(rig: StoreRig): void {
  describe('tasks', () => {
    const MINUTE_MS = 60_000;
    const times = { timeoutMs: 10 * MINUTE_MS, maxRunMs: 60 * MINUTE_MS };

    async function newTask(how: Partial<NewTask> = {}): Promise<NewTask> {
      const run = randomUUID();
      await rig.store.runs.pin(run, rig.workspace, {});
      return { run, id: 'taskrs-1', stage: 'post_plan', task: 'scan', ...times, ...how };
    }
    const statusOf = async (key: NewTask) => (await rig.store.tasks.task(key))?.status;
    const keepOutcomes = (text: string) => rig.store.contents.keep(rig.workspace, bytesOf(text));

    it('are recorded before a request is sent, and are called at most five times within two minutes [T10.3]', async () => {
      const task = await newTask();
      expect(await rig.store.tasks.task(task)).toBeUndefined();
      for (const sends of [1, 2, 3, 4, 5]) {
        expect(await rig.store.tasks.call(task)).toMatchObject({ mayLeave: true, row: { sends } });
        await rig.reopen();
        const row = await rig.store.tasks.notReached(task, { kind: 'again', message: `no ${sends}` });
        expect(row.status).toBe(sends < 5 ? 'pending' : 'unreachable');
      }
      const { row, mayLeave } = await rig.store.tasks.call(task);
      expect(mayLeave).toBe(false);
      expect(row.message).toMatch(/^scan did not acknowledge 5 requests since .*; last: no 5$/);

      const slow = await newTask();
      await rig.store.tasks.call(slow);
      rig.later(2 * MINUTE_MS);
      expect(await rig.store.tasks.call(slow)).toMatchObject({
        mayLeave: false,
        row: { status: 'unreachable', sends: 1 },
      });
    });

    it('are not called again once they have responded, and a late request outcome changes nothing [T10.3]', async () => {
      const task = await newTask();
      await rig.store.tasks.call(task);
      await rig.store.tasks.callback(task, { status: 'passed', message: 'fine' });
      expect(await rig.store.tasks.acknowledge(task)).toMatchObject({ status: 'passed', message: 'fine' });
      expect(await rig.store.tasks.notReached(task, { kind: 'error', message: 'no' })).toMatchObject({
        status: 'passed',
      });
      expect(await rig.store.tasks.call(task)).toMatchObject({ mayLeave: false, row: { sends: 1 } });
      const other = await newTask();
      await rig.store.tasks.call(other);
      expect(await rig.store.tasks.acknowledge(other)).toMatchObject({ status: 'running' });
      expect((await rig.store.tasks.call(other)).mayLeave).toBe(false);
    });

    it('accept a repeat of their final result but reject a different status or different outcomes [T10.4]', async () => {
      const task = await newTask();
      expect(await reasonOf(rig.store.tasks.callback(task, { status: 'passed' }))).toBe('NotStored');
      await rig.store.tasks.call(task);
      await rig.store.tasks.callback(task, { status: 'running', outcomes: await keepOutcomes('[1]') });
      const say = async (status: 'running' | 'passed' | 'failed', text: string) =>
        reasonOf(rig.store.tasks.callback(task, { status, url: 'u', outcomes: await keepOutcomes(text) }));
      expect(await say('failed', '[2]')).toBe('done');
      await rig.reopen();
      expect(await say('failed', '[2]')).toBe('done');
      expect(await say('failed', '[3]')).toBe('OtherResult');
      expect(await say('passed', '[2]')).toBe('OtherResult');
      expect(await say('running', '[2]')).toBe('OtherResult');
      const row = await rig.store.tasks.task(task);
      expect(row).toMatchObject({ status: 'failed', url: 'u', isVerdict: true });
      rig.later(25 * HOUR_MS);
      await rig.store.sweep();
      expect(await textOf(rig.store.contents.read(rig.workspace, row!.outcomes!))).toBe('[2]');
    });

    it('stay alive on heartbeats up to a limit, and time out with a message that names the task [T10.5]', async () => {
      const task = await newTask();
      await rig.store.tasks.call(task);
      await rig.store.tasks.acknowledge(task);
      for (let minutes = 0; minutes < 54; minutes += 9) {
        rig.later(9 * MINUTE_MS);
        await rig.store.tasks.callback(task, { status: 'running', message: `at ${minutes}` });
      }
      rig.later(5 * MINUTE_MS);
      expect(await statusOf(task)).toBe('running');
      rig.later(MINUTE_MS);
      const whole = await rig.store.tasks.task(task);
      expect(whole).toMatchObject({ status: 'timeout' });
      expect(whole!.message).toBe('scan did not report a result within 3600 s; last: at 45');
      expect(await reasonOf(rig.store.tasks.callback(task, { status: 'passed' }))).toBe('StageOver');

      const silent = await newTask();
      await rig.store.tasks.call(silent);
      rig.later(MINUTE_MS);
      await rig.store.tasks.callback(silent, { status: 'running' });
      const heard = rig.now.toISOString();
      rig.later(10 * MINUTE_MS - 1);
      expect(await statusOf(silent)).toBe('running');
      rig.later(1000);
      // The end time is when the timeout expired, not when the task was first read afterward.
      expect(await rig.store.tasks.ofRun(silent.run)).toMatchObject([
        {
          status: 'timeout',
          message: `scan sent no heartbeat for 600 s, since ${heard}`,
          endedAt: new Date(Date.parse(heard) + 10 * MINUTE_MS).toISOString(),
        },
      ]);
      expect(await reasonOf(rig.store.tasks.callback(silent, { status: 'running' }))).toBe('StageOver');
    });

    it('time out even if it is unknown whether they received the request [T10.5]', async () => {
      const task = await newTask({ timeoutMs: MINUTE_MS });
      await rig.store.tasks.call(task);
      rig.later(2 * MINUTE_MS);
      expect(await statusOf(task)).toBe('pending');
      rig.later(MINUTE_MS);
      expect(await statusOf(task)).toBe('timeout');
    });

    it('are canceled whether or not they were called, unless they have a result [T10.6]', async () => {
      const task = await newTask();
      const [called, passed] = [
        { ...task, id: 'taskrs-2' },
        { ...task, id: 'taskrs-3' },
      ];
      await rig.store.tasks.call(called);
      await rig.store.tasks.call(passed);
      await rig.store.tasks.callback(passed, { status: 'passed' });
      const rows = await rig.store.tasks.cancel(task.run, [task, called, passed], 'no more');
      expect(rows.map(({ status }) => status)).toEqual(['cancelled', 'cancelled', 'passed']);
      expect((await rig.store.tasks.call(task)).mayLeave).toBe(false);
      expect(await reasonOf(rig.store.tasks.callback(called, { status: 'passed' }))).toBe('StageOver');
    });

    it('can be overridden once if they did not pass, and keep their result [T10.6]', async () => {
      const task = await newTask();
      const override = () => rig.store.tasks.override(task, { by: 'ann', comment: 'seen' });
      expect(await reasonOf(override())).toBe('NotStored');
      await rig.store.tasks.call(task);
      expect(await reasonOf(override())).toBe('BadRequest');
      await rig.store.tasks.callback(task, { status: 'failed' });
      const row = await override();
      expect(row).toMatchObject({ status: 'failed', override: { by: 'ann', comment: 'seen' } });
      rig.later(1000);
      expect(await rig.store.tasks.override(task, { by: 'bob', comment: 'too' })).toEqual(row);
    });

    it('block the permit and the apply until they pass or are overridden, if they are mandatory [T10.6]', async () => {
      const { run, apply } = await rig.preparedApply();
      const scan: NewTask = { run, id: 'taskrs-1', stage: 'pre_apply', task: 'scan', ...times };
      const begin = async () =>
        reasonOf(rig.store.operations.begin(apply, { ...(await rig.beginOf()), gates: [scan] }));
      expect(await begin()).toBe('TasksNotPassed');
      await rig.store.tasks.call(scan);
      expect(await begin()).toBe('TasksNotPassed');
      await rig.store.tasks.callback(scan, { status: 'failed' });
      expect(await begin()).toBe('TasksNotPassed');
      const other = await newTask();
      const permit = () => reasonOf(rig.store.runs.putOnce(other.run, 'permit', {}, [other]));
      expect(await permit()).toBe('TasksNotPassed');
      await rig.store.tasks.override(scan, { by: 'ann', comment: 'seen' });
      expect(await begin()).toBe('done');
      await rig.store.tasks.call(other);
      await rig.store.tasks.callback(other, { status: 'passed' });
      expect(await permit()).toBe('done');
    });

    it('are canceled when their run finishes and deleted with it [T10.4] [T5.1]', async () => {
      const task = await newTask();
      await rig.store.tasks.call(task);
      await rig.store.tasks.callback(task, { status: 'running', outcomes: await keepOutcomes('[]') });
      const { outcomes } = (await rig.store.tasks.task(task))!;
      await rig.store.runs.finish(task.run);
      expect(await statusOf(task)).toBe('cancelled');
      expect(await reasonOf(rig.store.tasks.callback(task, { status: 'passed' }))).toBe('StageOver');
      rig.later(7 * 24 * HOUR_MS + 1000);
      await rig.store.sweep();
      expect(await reasonOf(rig.store.tasks.callback(task, { status: 'passed' }))).toBe('NotStored');
      await expect(textOf(rig.store.contents.read(rig.workspace, outcomes!))).rejects.toThrow();
    });
  });
}
